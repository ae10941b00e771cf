// Each of these is done in one way (CONTRIBUTING.md, "One way to do each thing"). A second one fails here.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <string>
#include <vector>

namespace {

struct Way {
  std::string name;
  std::string sign;     // of another way, in a line of the source
  std::string planted;  // such a line
  std::string within;   // the files that are looked at
  std::string except;   // those that are the way itself, or have a reason
};

const std::vector<Way> kWays{
    {"RunningAProgram", R"(\b(popen|posix_spawnp?|fork|system)\(|system::spawn\()",
     "auto child = system::spawn(options);", ".*",
     "guardian/.*|system/.*|"
     // These start what goes on running: a postmaster, the copier of its log, pgBackRest's server.
     "postgres/process/(direct_launcher|server_log|server_process)|"
     "operations/steps/(server/private_server|backup/pgbackrest_lending)"},
    {"QuotingForAShell", R"("\(?'\\\\?'')", R"(replace_all(word, "'", "'\\''");)", ".*", "model/shell_word"},
    {"Waiting", R"((this_thread::|(context|client)_?\.)sleep_for\(|\b(usleep|nanosleep)\()", "context.sleep_for(1s);",
     ".*",
     "system/wait|"
     "ctl/(commands/(events|logs)|showing/watch)|routers/router_agent|"  // loops without an end
     "operations/steps/(backup/pgbackrest|restore/recovery)|"            // a pause before another attempt
     "pod/reconciler|"                                                   // for a reload, of which nothing tells
     "runtime/(guarded_postmaster|journal)|system/interface_address"},
    {"BlockingOnACoroutine", R"(\.run_one\(\))", "while (!result) io.run_one();", ".*",
     "net/blocking|"
     "consensus/survivors|client/(client|operations/command_services)"},  // these wait for several, or for a time
    {"BackingOff", R"(std::(min|clamp)(<[\w:]+>)?\((2 \* [\w>-]*(pause|rest|delay)|[\w>-]*(pause|rest|delay)_? \* 2))",
     "rest = std::min(rest * 2, kLongest);", ".*", "model/backoff"},
    {"ReadingAField",
     R"(return .*value->is_(string|object|array|bool)\(\) \? (std::string\()?value->(get|as)_\w+\(\)\)? : (std::string\(\)|""|\w+;))",
     "return value && value->is_object() ? value->get_object() : none;", ".*", "model/json_fields"},
    {"FindingASection",
     R"(!= nullptr (&& \w+->is_object\(\) \? &|\? \w+->if_object\(\))|\.get_object\(\) : \w+\.emplace_object)",
     "return section != nullptr ? section->if_object() : nullptr;", ".*", "model/json_fields"},
    {"DecodingUtf8", R"(>> [345] == 0x|& 0x3[Ff]u?\b)", "point = (point << 6) | (byte & 0x3Fu);", ".*", ""},
    {"FieldsInRulesAndChecks",
     R"(\b(text|flag|value|object|array|field)_at[(<]|\b(data|document|details|own)(\.|->)(contains|if_contains|at)\()",
     R"(member.data.contains("disk_trouble"))", "rules/.*|succession/.*|checks/.*",
     // The first edits the dynamic configuration, which is the user's document. The others read for the checks.
     "rules/modes/maintenance|checks/(backups|facts|operation)"},
    {"WorkingOnTheHost", R"re(\{"(systemctl|setpriv|useradd|apt-get|dnf|pg_ctlcluster)"|"/etc/systemd/)re",
     R"(run({"systemctl", "daemon-reload"}))", ".*", "host/.*"},
    {"ReadingControlData", R"("pg_controldata"\s*[,}])", R"(run({bin_dir / "pg_controldata", data});)",
     "postgres/.*|operations/.*", "postgres/site|operations/steps/node"},
    {"NamingTheHostOfAStep", R"("on \{+(member)?\}+: )", R"(Steps{{"on {member}: make room"}})",
     "checks/.*|postgres/.*", ""},
    // Decide on types and codes. The names of states, as pg_controldata and Patroni print them, are codes with a blank.
    {"SearchingASentence",
     R"re((\b(starts_with|ends_with|r?find|contains|has|says)\(|\bmentions\([^",]*, |[=!]= ))re"
     R"re("(?!(shut down|shut down in recovery|shutting down|in production|in (archive|crash) recovery|creating replica)"))re"
     R"re([^"]*([A-Za-z]{2}:? | [A-Za-z])[^"]*")re",
     R"(complaint.starts_with("the rewind failed"))", ".*",
     // The readers of foreign messages. Of Patroni and OpenSSL:
     "model/patroni_words|net/(assertion|renewed_tls)|consensus/raft/link|"
     // of PostgreSQL, its tools and its processes' titles:
     "postgres/formats/.*|postgres/process/(server_log|backends)|postgres/repair/(clone|rewind|transfer)|"
     "model/log_redaction|postgres/rehearsal/logins|node/examination/start_trial|guardian/marks|system/command|"
     "operations/steps/(server/server_steps|upgrade/(upgrade_check|pg_upgrade)|import/definitions|restore/"
     "recover(y|ed))|"
     "operations/steps/backup/archived_(wal|line)|operations/model/operation|"
     // of pgBackRest, PgBouncer, the stores, systemd and the kernel:
     "operations/steps/(node|backup/pgbackrest(_output)?)|poolers/pgbouncers|"
     "store/(etcd/(failure|client)|consul/(wire|service))|client/store_members|host/systemd|system/cgroup|"
     // of what an operator must type, and of the documented values of `status --json`:
     "ctl/commands/remove|rest/commands"},
    {"TalkingToTheOperator", R"(\bstd::(cin|cout|cerr|[io]stream)\b|fmt::print\(|\b(isatty|f?printf|f?puts)\()",
     R"(fmt::print(stderr, "Warning: {}", why);)", "client/.*|setup/.*|routers/.*|node_files/.*|host/.*", ""},
    {"ThrowingAFailure", R"(\bthrow (std::|"))", R"(throw std::runtime_error("it is mounted");)", ".*", ""},
    // What keeps a node running returns its failures, so that none can pass a caller unseen.
    {"ReturningAFailure", R"(\bthrow (model::)?Failure\b|\bmodel::must\b)", "model::must(written);", ".*",
     "model/failure|(client|ctl|main|operations|pod|routers|setup)/.*|"
     // These catch what they throw, and return it.
     "postgres/files/(kept_wal|server_files|side_directory|workplace)|postgres/configuration/parameter_trial|"
     "postgres/cache/.*|consensus/membership/identity"},
    {"TakingABaseBackup", R"("--pgdata=" \+ .*"(--wal-method|-X))", R"({"--pgdata=" + into, "-X", "stream"})", ".*",
     "postgres/formats/tool_options"},
};

void PrintTo(const Way& way, std::ostream* out) {  // NOLINT(readability-identifier-naming): GoogleTest looks for it
  *out << way.name;
}

class OneWay : public testing::TestWithParam<Way> {};

TEST_P(OneWay, NoFileHasAnother) {
  const std::regex sign(GetParam().sign), within(GetParam().within), except(GetParam().except);
  EXPECT_TRUE(std::regex_search(GetParam().planted, sign));
  int files = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(MATRIARCH_SOURCE_DIR)) {
    const std::string name = entry.path().lexically_relative(MATRIARCH_SOURCE_DIR).replace_extension();
    if (!entry.path().string().ends_with("pp") || !std::regex_match(name, within) || std::regex_match(name, except))
      continue;
    ++files;
    std::ifstream file(entry.path());
    for (std::string line; std::getline(file, line);)
      EXPECT_FALSE(std::regex_search(line.substr(0, line.find("// ")), sign)) << entry.path() << ": " << line;
  }
  EXPECT_GT(files, 50) << "the sources were not found";
}

INSTANTIATE_TEST_SUITE_P(Architecture, OneWay, testing::ValuesIn(kWays),
                         [](const auto& way) { return way.param.name; });

}  // namespace
