#include "operations/driver/record.hpp"

#include <gmock/gmock.h>

#include <random>

#include "checks/operation.hpp"
#include "operations/machines/manual.hpp"
#include "operations/machines/next.hpp"

namespace matriarch::operations {
namespace {

using testing::HasSubstr;

std::vector<Operation> one_of_each_kind() {
  std::vector<Operation> all;
  for (const Operation::Kind& kind : std::vector<Operation::Kind>{
           RollingRestart(), Restore(), MajorUpgrade(), BackupRun(), Rotation(), StoreMove(), Import(), Renewal()})
    all.emplace_back(kind);
  return all;
}

Operation read_text(const std::string& text) {
  return read_record(json::parse(text).as_object()).value_or(Operation());
}

// As release 0.2.0 has left it.
std::string upgrade_of_format_1(const std::string& position) {
  return R"({"kind":"upgrade-major","primary":"a","members":{"a":"http://a:8008/patroni","b":"http://b:8008/patroni"},"began":1790000000,"to":"17",)"
         R"("keep_back":"b","has_backups":true,"old":{"version":"15","lc-collate":"C.UTF-8","wal-segsize":"16","slots":["b"],"libraries":""},)"
         R"("bin_dirs":{"a":{"old":"/15","new":"/17"}},"checkpoint":"0/3000028","standbys":{"b":{}},"runner":"f00","host":"db1","pid":"7",)" +
         position + "}";
}

// The keys that every kind has, in the order in which releases have written them.
constexpr std::string_view kWholeProgress =
    R"("id":"f00","actor":"ann","began":1790000000,"resumed_ms":1790000001000,"state":"stopped","way":"forward",)"
    R"("phase":"roll","row":"restart","sequence":7,"endings":2,"turned_at":"check","primary":"a",)"
    R"("without_primary":true,"members":{"a":"url-a","b":"url-b"},"late":["b"],"unstarted":["c"],)"
    R"("checkpoint":"1/13000028","starts_in_pause":true,"finishes":true,"accepts_loss":true,"is_dry_run":true,)"
    R"("is_attached":true,"driver":"d","runner":"f00-7","beat_at":"then","doing":"restarting b","stopped":"why",)"
    R"("missing":["e"],"cause":"first failure","failure":"second failure","refusal":"no way back",)"
    R"("stopped_before":"earlier failure","needs_consent":true,"exit_code":4,"was_seen":true,"said":3,)"
    R"("lines":["one","two"],"progress":{"b":"half"},"seconds_left":9,"answers":{"b":{"status":200,"text":"ok"}})";

Operation with_every_field_set() {
  Operation operation(RollingRestart{.to = "15.7"});
  static_cast<Identity&>(operation) = {"f00", "ann", 1'790'000'000, 1'790'000'001'000};
  static_cast<Position&>(operation) = {State::kStopped, Way::kForward, Phase::kRoll, "restart", 7, 2, Phase::kCheck};
  static_cast<Participants&>(operation) = {
      "a", true, Texts{{"a", "url-a"}, {"b", "url-b"}}, Words{"b"}, Words{"c"}, model::Lsn{0x1'1300'0028}, true};
  static_cast<Choices&>(operation) = {true, true, true, true};
  static_cast<StatusLine&>(operation) = {"restarting b", "why", Words{"e"}};
  static_cast<Transcript&>(operation) = {3, Words{"one", "two"}};
  operation.lease = {.driver = "d", .runner = "f00-7", .beat_at = "then"};
  operation.trouble = {.cause = "first failure", .failure = "second failure"};
  operation.rollback = {.refusal = "no way back", .stopped_before = "earlier failure", .needs_consent = true};
  operation.ending = {.exit_code = 4, .was_seen = true};
  operation.news.progress["b"] = "half";
  operation.news.seconds_left = 9;
  operation.news.answers["b"] = {200, "ok"};
  return operation;
}

TEST(Record, KeepsTheBytesThatReleasesHaveWritten) {
  const std::string expected =
      R"({"format":2,"kind":"upgrade-minor","step":"of a later version",)" + std::string(kWholeProgress) +
      R"(,"to":"15.7","says":"restarting b","steps":["restart the standbys one at a time, then switch over"],)"
      R"("number":1,"command":"upgrade-minor --to 15.7","needs_command":true,"host":"d"})";
  EXPECT_EQ(json::serialize(write_record(with_every_field_set())), expected);
  EXPECT_EQ(json::serialize(write_record(read_text(expected))), expected);
  EXPECT_EQ(json::serialize(write_record(read_text(R"({"unknown":1,)" + expected.substr(1)))), expected);
}

TEST(Record, IsReadAsItWasWrittenAtEveryRow) {
  for (Operation operation : one_of_each_kind()) {
    operation.members = {{"a", "http://a:8008"}, {"b", ""}};
    operation.checkpoint = {0x1'0300'0028};
    operation.say("l'été\n\"100 %\"");
    for (const Stage& stage : machine_of(operation).stages) {
      for (const Row& row : stage.rows.rows) {
        operation.way = stage.way;
        operation.phase = stage.phase;
        operation.row = row.name;
        EXPECT_EQ(write_record(read_text(json::serialize(write_record(operation)))), write_record(operation));
        EXPECT_EQ(machine_of(operation).find(stage.way, stage.phase), &stage);
        EXPECT_EQ(std::ranges::count(stage.rows.rows, row.name, &Row::name), 1) << row.name;
      }
    }
  }
}

TEST(Record, HasNothingThatIsUnwritten) {
  for (Operation operation : one_of_each_kind()) {
    operation.unwritten = {.secret = "hush",
                           .passwords = {{"postgres", "hush"}},
                           .repository_options = {"key=hush"},
                           .environment = {{"KEY", "hush"}},
                           .options = {{"secret", "hush"}},
                           .lines = {"hush"}};
    operation.say("ERROR: [039]: 403\n*** Path/Query ***:\nGET /?sig=hush");
    EXPECT_THAT(json::serialize(write_record(operation)), testing::Not(HasSubstr("hush")));
  }
}

TEST(Record, StaysSmallHoweverMuchIsSaid) {
  Operation operation;
  for (std::size_t i = 0; i < 500; ++i) operation.say(std::string(i * 100, 'x'));
  EXPECT_LT(json::serialize(write_record(operation)).size(), 32U << 10U);
  EXPECT_EQ(operation.said, 500);
}

TEST(Record, OfAnUpgradeInFormat1IsShownButNotResumed) {
  const std::string text = upgrade_of_format_1(R"("step":"exchange","stopped":"b is silent")");
  const checks::OperationNote note = checks::read_operation(json::parse(text).as_object());
  EXPECT_EQ(note.state, checks::OperationNote::State::kStopped);
  EXPECT_EQ(note.kind + ", " + note.kept_back + ", " + note.stopped, "upgrade-major, b, b is silent");
  EXPECT_THAT([&] { read_text(text); },
              testing::ThrowsMessage<Failure>(HasSubstr("0.4.0 is the last release that can finish it")));
}

TEST(Record, OfARollingRestartInFormat1GoesOnByItsCommand) {
  const Operation read = read_text(R"({"kind":"rolling-restart","step":"roll","stopped":"why","runner":"f00"})");
  EXPECT_TRUE(read.id == "f00" && read.state == State::kStopped && read.phase == Phase::kRoll);
  EXPECT_TRUE(needs_command(read));
}

TEST(Record, OfALaterVersionIsRefused) {
  for (const char* text : {R"({"format":3,"kind":"restore"})", R"({"format":2,"kind":"resharding"})",
                           R"({"format":2,"kind":"restore","phase":"dance"})",
                           R"({"format":2,"kind":"restore","way":"back","phase":"cross"})"})
    EXPECT_THAT([&] { read_text(text); }, testing::ThrowsMessage<Failure>(HasSubstr("another version of Matriarch")))
        << text;
}

TEST(Record, WithAnyValueUnderAnyKeyIsReadOrRefused) {
  const json::array values =
      json::parse(R"([null,true,-1,1e99,7,"","x","back",[],[1],["a"],{},{"a":1},{"a":{"b":[]}}])").as_array();
  for (unsigned seed = 0; seed < 2'000; ++seed) {
    std::mt19937 random(seed);
    const Operation operation = one_of_each_kind().at(seed % 6);
    json::object record = write_record(operation);
    json::object keys = json::parse("{" + std::string(kWholeProgress) + "}").as_object();
    for (const auto& entry : std::visit([](const auto& kind) { return encode(kind); }, operation.kind))
      keys.insert(entry);
    if (seed % 4 == 0) record.erase("format");
    record[(keys.begin() + random() % keys.size())->key()] = values.at(random() % values.size());
    try {
      const json::object again = write_record(read_record(record).value_or(Operation()));
      EXPECT_EQ(again.at("format"), 2) << seed;
    } catch (const Failure& failure) {
      EXPECT_THAT(failure.what(), HasSubstr("another version of Matriarch")) << seed;
    }
  }
}

TEST(Machines, ArePrintedWithEveryPhase) {
  const std::string text = tables_in_markdown();
  for (const Operation& operation : one_of_each_kind()) {
    const auto begin = text.find(fmt::format("\n## {}\n", operation.name()));
    ASSERT_NE(begin, std::string::npos) << operation.name();
    const std::string section = text.substr(begin, text.find("\n## ", begin + 1) - begin);
    for (const Stage& stage : machine_of(operation).stages)
      EXPECT_THAT(section, HasSubstr(fmt::format(" | {} | ", stage.says))) << operation.name();
  }
}

}  // namespace
}  // namespace matriarch::operations
