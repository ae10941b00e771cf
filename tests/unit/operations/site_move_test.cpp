// The table of a move between two modelled sites, with each fault at each of its orders, and with pairs of faults.
#include <gmock/gmock.h>

#include "model/authorship.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"
#include "model/member_view.hpp"
#include "operations/driver/record.hpp"
#include "operations/machines/next.hpp"
#include "operations/machines/site_pair.hpp"
#include "store/layout/public_view.hpp"

namespace matriarch::operations {
namespace {

using namespace std::chrono_literals;

model::PostgresSettings own_users() {
  model::PostgresSettings users;
  users.superuser.username = users.database = "postgres";
  users.replication.username = "replicator";
  return users;
}

// One member. It takes writes as the rules would let it.
struct ModelSite {
  std::string name;
  json::object configuration = {}, record = {};
  std::uint64_t wal = 100;
  std::uint32_t timeline = 1;
  bool writes = false;

  bool follows() const { return model::modes_of(configuration).standby_cluster; }
  bool may_write() const {
    const model::OtherSite other = model::other_site_in(configuration);
    return !follows() && other.closed == model::Closed::kNo && wal >= other.promote_from.value;
  }
  model::Cluster view() const {
    model::Cluster cluster;
    model::Member& member = cluster.members[model::MemberName(name)];
    member = {.name = model::MemberName(name),
              .conn_url = "postgres://" + name + ":5432/postgres",
              .api_url = "https://" + name + ":8008/patroni",
              .state = "running",
              .role = writes ? "primary" : "standby_leader",
              .lsn = {wal}};
    member.set_document({{"conn_url", member.conn_url},
                         {"api_url", member.api_url},
                         {"state", member.state},
                         {"role", member.role},
                         {"replication_state", follows() ? "streaming" : ""}});
    cluster.leader.emplace().name = member.name;
    cluster.initialize = "7412345678901234567";
    cluster.config = {.document = configuration, .valid = true};
    cluster.operation.document = record;
    return cluster;
  }
};

enum class Fault {
  kLineCut,
  kLineBlinks,
  kAnswerLost,
  kRequestLate,
  kStreamStalls,
  kDriverLost,
  kPrimaryCrashes,
  kRollback
};
constexpr int kFaults = 8, kOrdersOfMove = 20;

class ModelMove {
 public:
  explicit ModelMove(std::multimap<int, Fault> faults) : faults_(std::move(faults)) {
    first_.configuration = patch_for_second_site("pair", members_of_site(second_.view()).front());
    second_.configuration = configuration_of_second_site(first_.view(), own_users());
    first_.writes = true;
  }

  // Returns the site that takes writes in the end.
  std::string run() {
    for (int order = 0; order < 1'000 && operation_.state != State::kEnded; ++order) {
      if (order == 3 * kOrdersOfMove) line_is_back_at_ = stream_is_back_at_ = {};
      Reports reports{.cluster = std::make_shared<model::Cluster>(first_.view()), .now = now_};
      const std::optional<Order> next_order = advance(reports);
      first_.record = write_record(operation_);
      if (next_order && strike(order, reports)) carry_out(*next_order);
      pass_time();
    }
    EXPECT_EQ(operation_.state, State::kEnded) << joined(operation_.lines, "\n");
    line_is_back_at_ = stream_is_back_at_ = {};
    for (const Call& late : late_) answer(second_.name, late);
    for (int i = 0; i < 3; ++i) pass_time();
    EXPECT_NE(first_.writes, second_.writes);
    return first_.writes ? first_.name : second_.name;
  }

 private:
  std::optional<Order> advance(Reports& reports) {
    while (operation_.state == State::kRunning) {
      reports.by_member = by_member_;
      reports.waited = std::chrono::duration_cast<model::Milliseconds>(now_ - row_began_at_);
      Move move = next(machine_of(operation_), operation_, reports);
      operation_ = std::move(move.operation);
      if (move.order) return move.order;
      by_member_.clear();
      row_began_at_ = now_;
    }
    return std::nullopt;
  }

  // Whether the order is still carried out by this driver.
  bool strike(int order, const Reports& reports) {
    bool goes_on = true;
    loses_answer_ = delays_request_ = false;
    for (auto [at, end] = faults_.equal_range(order); at != end; ++at) {
      if (at->second == Fault::kLineCut) line_is_back_at_ = now_ + 24h;
      if (at->second == Fault::kLineBlinks) line_is_back_at_ = now_ + 3s;
      if (at->second == Fault::kStreamStalls) stream_is_back_at_ = now_ + 24h;
      loses_answer_ |= at->second == Fault::kAnswerLost;
      delays_request_ |= at->second == Fault::kRequestLate;
      if (at->second == Fault::kPrimaryCrashes && first_.writes) has_crashed_ = true;
      const bool turns = at->second == Fault::kRollback && operation_.way == Way::kForward;
      if (turns) operation_ = after({.what = Word::What::kRollback}, operation_, reports);
      if (turns || at->second == Fault::kDriverLost) {
        operation_ = read_record(write_record(operation_)).value_or(Operation());
        const Stage* stage = machine_of(operation_).find(operation_.way, operation_.phase);
        if (stage != nullptr && stage->begins_anew) operation_.row.clear();
        by_member_.clear();
        goes_on = false;
      }
    }
    return goes_on;
  }

  void carry_out(const Order& order) {
    by_member_.clear();
    if (const auto* write = std::get_if<WriteConfig>(&order)) first_.configuration = write->document;
    if (const auto* wait = std::get_if<Wait>(&order)) now_ += std::max<model::Milliseconds>(wait->pause, 2s);
    if (const auto* run = std::get_if<RunStep>(&order)) by_member_[first_.name] = run_step(run->step);
    if (const auto* calls = std::get_if<CallMembers>(&order)) {
      for (const auto& [member, call] : calls->calls) {
        const bool is_far = member == second_.name;
        by_member_[member] = {.outcome = Report::Outcome::kFailed, .text = "timeout"};
        if (is_far && delays_request_) late_.push_back(call);
        if (is_far && (delays_request_ || now_ < line_is_back_at_)) continue;
        if (Report report = answer(member, call); !is_far || !loses_answer_) by_member_[member] = std::move(report);
      }
    }
  }

  Report run_step(const std::string& name) const {
    if (name != step::kAwaitLastCheckpoint.name) return {Report::Outcome::kDone};
    if (has_crashed_) return {.outcome = Report::Outcome::kFailed, .text = "it has crashed"};
    return {Report::Outcome::kDone, encode(LastCheckpoint{first_.timeline, {first_.wal - 1}})};
  }

  Report answer(const std::string& member, const Call& call) {
    ModelSite& site = member == first_.name ? first_ : second_;
    Report report{Report::Outcome::kDone, {}, 200};
    if (call.method == "PUT" && call.endpoint.ends_with(model::checksum_of(site.configuration)))
      site.configuration = model::read_json_object(call.body);
    else if (call.method == "PUT")
      report.status = 409;
    if (call.endpoint == "primary" && !site.writes) report.status = 503;
    if (call.endpoint == "matriarch/cluster") report.result = store::layout::public_view(site.view(), true);
    if (call.endpoint == "matriarch/status" && !site.writes) report.result["task"].emplace_object()["kind"] = "demote";
    if (call.endpoint == "patroni") {
      report.result = {{"patroni", json::object()},
                       {"state", "running"},
                       {"timeline", site.timeline},
                       {"role", site.writes ? "primary" : "replica"}};
      report.result["xlog"].emplace_object()[site.writes ? "location" : "replayed_location"] = site.wal;
    }
    return report;
  }

  // Applications write, WAL streams, the rules open and close the sites, and the leaders ask each other.
  void pass_time() {
    now_ += 10ms;
    const bool is_linked = now_ >= line_is_back_at_;
    for (const auto& [site, other] : {std::pair(&first_, &second_), std::pair(&second_, &first_)}) {
      if (site->may_write() && !site->writes) {
        EXPECT_GE(site->wal, confirmed_) << site->name << " opens without a confirmed commit";
        site->timeline = std::max(first_.timeline, second_.timeline) + 1;
      }
      if (site->writes) site->wal += 10;  // a commit, or the last checkpoint
      site->writes = site->may_write();
      if (site->writes) confirmed_ = site->wal;
      if (other->follows() && is_linked && now_ >= stream_is_back_at_) other->wal = std::max(other->wal, site->wal);
      const model::Cluster theirs = other->view();
      site->configuration = configuration_beside(site->view(), is_linked ? &theirs : nullptr, own_users());
    }
    EXPECT_FALSE(first_.writes && second_.writes);
  }

  std::multimap<int, Fault> faults_;
  ModelSite first_{"a1"}, second_{"b1"};
  Operation operation_{SiteMove()};
  std::map<std::string, Report> by_member_;
  std::vector<Call> late_;
  model::WallTime now_ = model::WallTime(1'000h), row_began_at_ = now_, line_is_back_at_, stream_is_back_at_;
  std::uint64_t confirmed_ = 0;
  bool loses_answer_ = false, delays_request_ = false, has_crashed_ = false;
};

TEST(SiteMove, MovesThePrimary) {
  EXPECT_EQ(ModelMove({}).run(), "b1");
}

TEST(SiteMove, LosesNoCommitAndNeverOpensBothWhateverFails) {
  std::map<std::string, int> outcomes;
  for (int one = 0; one < kOrdersOfMove * kFaults && !HasFailure(); ++one) {
    // A second fault follows soon, where the first has left the most in doubt.
    for (int two = -1; two < 2 * kFaults; ++two) {
      std::multimap<int, Fault> faults{{one / kFaults, static_cast<Fault>(one % kFaults)}};
      if (two >= 0) faults.emplace(one / kFaults + 1 + two / kFaults, static_cast<Fault>(two % kFaults));
      SCOPED_TRACE(fmt::format("faults {} and {}", one, two));
      ++outcomes[ModelMove(faults).run()];
    }
  }
  EXPECT_GT(outcomes["a1"], 100);
  EXPECT_GT(outcomes["b1"], 100);
}

// ---- what the sites keep of each other ----

std::pair<ModelSite, ModelSite> two_sites(const char* more) {
  ModelSite first{"10.0.0.1"}, second{"10.0.0.4"};
  first.configuration = patch_for_second_site("pair", members_of_site(second.view()).front());
  model::merge_patch(first.configuration, json::parse(more).as_object());
  second.configuration = configuration_of_second_site(first.view(), own_users());
  return {first, second};
}

void let_ask(ModelSite& site, const ModelSite& other) {
  const model::Cluster theirs = other.view();
  site.configuration = configuration_beside(site.view(), &theirs, own_users());
}

TEST(SitePair, TheLaterPromotionWinsWhicheverSiteAsksFirst) {
  auto [first, second] = two_sites("{}");
  for (int round = 0; round < 4; ++round, std::swap(first, second)) {
    second.configuration.erase("standby_cluster");
    let_ask(second, first);
    let_ask(first, second);
    let_ask(second, first);
    EXPECT_TRUE(second.may_write());
    EXPECT_FALSE(first.may_write());
    first.configuration["standby_cluster"] = section_to_follow(model::other_site_in(first.configuration));
    let_ask(first, second);
  }
}

TEST(SitePair, TheSecondSiteTakesTheParametersButNotTheArchive) {
  auto [first, second] =
      two_sites(R"({"postgresql": {"parameters": {"work_mem": "1MB", "archive_mode": "on", "jit": "off"}}})");
  model::merge_patch(first.configuration,
                     json::parse(R"({"postgresql": {"parameters": {"work_mem": "2MB", "jit": null}}})").as_object());
  let_ask(second, first);
  EXPECT_EQ(*model::find_by_path(second.configuration, "postgresql.parameters"), json::parse(R"({"work_mem": "2MB"})"));
}

TEST(SitePair, ANarrowedHbaGetsLinesForTheHostsOfBothSitesUntilTheyPart) {
  auto [first, second] = two_sites(R"({"postgresql": {"pg_hba": ["host all all all reject"]}})");
  let_ask(first, second);
  const json::value lines = *model::find_by_path(first.configuration, "postgresql.pg_hba");
  EXPECT_EQ(lines, *model::find_by_path(second.configuration, "postgresql.pg_hba"));
  EXPECT_THAT(json::serialize(lines),
              ::testing::ContainsRegex("replicator.* 10.0.0.1/32.*replicator.* 10.0.0.4/32.*reject"));
  EXPECT_THAT(json::serialize(without_other_site(first.configuration)),
              ::testing::AllOf(::testing::HasSubstr("10.0.0.1/32"), ::testing::Not(::testing::HasSubstr("10.0.0.4"))));
}

TEST(SitePair, NoMaskTakesThePlaceOfASecret) {
  auto [first, second] = two_sites(R"({"postgresql": {"pg_hba": ["host a a all ldap ldapbindpasswd=one"]}})");
  model::merge_patch(
      first.configuration,
      json::parse(R"({"postgresql": {"pg_hba": ["host b b all ldap ldapbindpasswd=two"]}})").as_object());
  ModelSite masked = first;
  masked.configuration = model::with_masks(first.configuration);
  let_ask(second, masked);
  EXPECT_THAT(json::serialize(second.configuration), ::testing::HasSubstr("ldapbindpasswd=one"));
  let_ask(second, first);
  EXPECT_THAT(json::serialize(second.configuration), ::testing::HasSubstr("ldapbindpasswd=two"));
}

TEST(SitePair, APauseDoesNotKeepASecondPrimary) {
  auto [first, second] = two_sites(R"({"pause": true})");
  first.writes = true;
  let_ask(first, second);
  EXPECT_TRUE(model::modes_of(first.configuration).paused);
  second.configuration.erase("standby_cluster");
  let_ask(first, second);
  EXPECT_FALSE(model::modes_of(first.configuration).paused);
}

TEST(SitePair, ASiteDoesNotTakeItselfForTheOther) {
  const auto [first, second] = two_sites("{}");
  const model::OtherSite other = model::other_site_in(first.configuration);
  EXPECT_NO_THROW(read_other_site(store::layout::public_view(second.view()), other));
  EXPECT_THROW(read_other_site(store::layout::public_view(first.view()), other), Failure);
}

bool opens_after_it_was_forgotten(bool by_promoted_site) {
  auto [first, second] = two_sites("{}");
  if (by_promoted_site) second.configuration.erase("standby_cluster");
  second.configuration = without_other_site(second.configuration);
  second.configuration.erase("standby_cluster");
  try {
    read_other_site(store::layout::public_view(second.view()), model::other_site_in(first.configuration));
  } catch (const Forgotten& forgotten) {
    first.configuration = configuration_once_forgotten(first.view(), forgotten, own_users());
  }
  return first.may_write();
}

TEST(SitePair, AForgottenSiteClosesOnlyIfTheOtherLedInItsPlace) {
  EXPECT_FALSE(opens_after_it_was_forgotten(true));
  EXPECT_TRUE(opens_after_it_was_forgotten(false));
}

TEST(SitePair, InStrictModeASingleMemberCannotTakeOver) {
  const auto obstacle = [](const char* mode) {
    const auto [first, second] = two_sites(mode);
    return why_site_cannot_lead(second.view(), first.view());
  };
  EXPECT_EQ(obstacle(R"({"synchronous_mode": true})"), "");
  EXPECT_NE(obstacle(R"({"synchronous_mode": true, "synchronous_mode_strict": true})"), "");
}

}  // namespace
}  // namespace matriarch::operations
