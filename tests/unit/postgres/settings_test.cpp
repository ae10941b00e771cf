// From settings to what PostgreSQL reads.
#include <gmock/gmock.h>

#include "postgres/formats/config_text.hpp"
#include "postgres/formats/conninfo.hpp"
#include "model/guc_check.hpp"
#include "model/guc_table.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/recovery_settings.hpp"
#include "postgres/formats/server_parameters.hpp"
#include "postgres/formats/setting_text.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;

model::Settings some_settings() {
  model::Settings settings;
  settings.scope = "demo";
  settings.name = model::MemberName("pg2");
  settings.postgresql.listen_addresses = "0.0.0.0,::1";
  settings.postgresql.port = 5433;
  settings.postgresql.config_dir = "/data/pg";
  settings.postgresql.pgpass = "/var/lib/postgresql/pgpass";
  settings.postgresql.replication = {.username = "replicator", .password = "secret", .other = {}};
  return settings;
}

ServerParameters compute(const model::Settings& settings, model::PostgresRole role, int version = 150000, const model::ControlData* control = nullptr,
                         const std::optional<std::string>& sync_names = std::nullopt) {
  return compute_parameters({.settings = settings, .role = role, .major_version = version, .control = control, .sync_names = sync_names});
}

// ---- the table -----------------------------------------------------------------------------------------------------

// With a line that is no assignment no server starts, and the configuration reaches every node.
TEST(CheckSettings, ANameThatCannotBeAssignedIsLeftOut) {
  const auto checked = model::check_settings({{"auto_explain.log min_duration", "0"}, {"a.b = 'c'\nport", "1"}, {".x", "1"}, {"x.", "1"}, {"", "1"}, {"pg_x.y$1", "1"}}, 150000, nullptr);
  EXPECT_THAT(checked.accepted, ElementsAre(Pair("pg_x.y$1", "1")));
  EXPECT_EQ(checked.complaints.size(), 5u);
}

TEST(GucTable, IsSortedAndWithoutContradictions) {
  const auto table = model::known_gucs();
  EXPECT_GT(table.size(), 400u);
  for (std::size_t i = 1; i < table.size(); ++i) {
    EXPECT_LE(to_lower(table[i - 1].name), to_lower(table[i].name));
    EXPECT_LE(table[i].min, table[i].max) << table[i].name;
  }
  for (const auto& guc : table) {
    for (const int version : {120000, 130000, 140000, 150000, 160000, 170000, 180000}) {
      const auto rows = std::count_if(table.begin(), table.end(), [&](const model::Guc& other) { return other.name == guc.name && other.exists_in(version); });
      EXPECT_LE(rows, 1) << guc.name << " in " << version;
    }
  }
}

TEST(GucCheck, FollowsTheVersion) {
  const std::map<std::string, std::string> settings{{"stats_temp_directory", "x"}, {"wal_compression", "zstd"}, {"huge_page_size", "2MB"}};
  const std::set<std::string> none;
  EXPECT_THAT(model::check_settings(settings, 140005, &none).accepted, ElementsAre(Pair("huge_page_size", "2MB"), Pair("stats_temp_directory", "x")));
  EXPECT_THAT(model::check_settings(settings, 150002, &none).accepted, ElementsAre(Pair("huge_page_size", "2MB"), Pair("wal_compression", "zstd")));
  EXPECT_THAT(model::check_settings(settings, 120010, &none).accepted, ElementsAre(Pair("stats_temp_directory", "x")));
}

TEST(GucCheck, ClampsNumbersAndDropsWhatCannotBeRead) {
  const std::set<std::string> none;
  const auto checked = model::check_settings({{"work_mem", "1kB"}, {"max_connections", "lots"}, {"random_page_cost", "-1"}, {"fsync", "perhaps"}, {"jit", "False"},
                                       {"wal_sync_method", "FSYNC"}, {"log_min_messages", "debug"}, {"huge_pages", "try"}, {"checkpoint_timeout", "2d"}},
                                      150000, &none);
  EXPECT_THAT(checked.accepted, ElementsAre(Pair("checkpoint_timeout", "86400"), Pair("huge_pages", "try"), Pair("jit", "False"), Pair("log_min_messages", "debug"),
                                            Pair("random_page_cost", "0"), Pair("wal_sync_method", "FSYNC"), Pair("work_mem", "64")));
  EXPECT_THAT(checked.complaints, Contains("Value=1kB of parameter=work_mem is too low, increasing to 64kB"));
  EXPECT_THAT(checked.complaints, Contains("Removing integer parameter=max_connections from the config due to the invalid value=lots"));
}

// "invalid value for parameter: Requires a Boolean value", and no node of the cluster starts.
TEST(GucCheck, BlanksAroundAWordDoNotKeepTheServerFromStarting) {
  const std::set<std::string> none;
  const auto checked = model::check_settings({{"log_connections", "on "}, {"jit", "\toff\n"}, {"log_min_messages", " Warning "}, {"synchronous_commit", "remote_apply\n"},
                                              {"work_mem", " 16 MB "}, {"archive_command", " x "}, {"wal_compression", "t"}}, 150000, &none);
  EXPECT_THAT(checked.accepted, ElementsAre(Pair("archive_command", " x "), Pair("jit", "off"), Pair("log_connections", "on"), Pair("log_min_messages", "Warning"),
                                            Pair("synchronous_commit", "remote_apply"), Pair("work_mem", "16 MB")));
  EXPECT_EQ(checked.complaints.size(), 1u) << "an enumeration has no short forms of its booleans";
}

TEST(GucCheck, UnknownNamesAreLookedUpInTheServer) {
  const std::map<std::string, std::string> settings{{"my.extension", "x"}, {"brand_new", "1"}, {"nonsense", "2"}, {"primary_conninfo", "evil"}};
  EXPECT_THAT(model::check_settings(settings, 150000, nullptr).unknown, ElementsAre("brand_new", "nonsense"));
  const std::set<std::string> known{"brand_new"};
  const auto checked = model::check_settings(settings, 150000, &known);
  EXPECT_THAT(checked.accepted, ElementsAre(Pair("brand_new", "1"), Pair("my.extension", "x")));
  EXPECT_THAT(checked.complaints, ElementsAre("Removing unexpected parameter=nonsense value=2 from the config"));
}

TEST(SettingText, HumanUnitsLoseNothing) {
  EXPECT_EQ(to_human("16384", "8kB"), "128MB");
  EXPECT_EQ(to_human("300", "s"), "5min");
  EXPECT_EQ(to_human("0", "s"), "0");
  EXPECT_EQ(to_human("100", ""), "100");
  EXPECT_EQ(to_human("hello", "kB"), "hello");
}

TEST(SettingText, ValuesAreComparedByMeaning) {
  EXPECT_TRUE(same_setting("bool", "", "on", "True"));
  EXPECT_TRUE(same_setting("integer", "8kB", "16384", "128MB"));
  EXPECT_FALSE(same_setting("integer", "8kB", "16384", "129MB"));
  EXPECT_TRUE(same_setting("enum", "", "replica", "REPLICA"));
  EXPECT_FALSE(same_setting("string", "", "a", "A"));
  EXPECT_FALSE(same_setting("integer", "", "1", "one"));
}

// ---- parameters ----------------------------------------------------------------------------------------------------

TEST(Parameters, ControlledOnesHaveDefaultsAndAnOrder) {
  const auto parameters = compute(some_settings(), model::PostgresRole::kPrimary);
  EXPECT_THAT(command_line_parameters(parameters.values),
              ElementsAre("--listen_addresses=0.0.0.0,::1", "--port=5433", "--cluster_name=demo", "--wal_level=replica", "--hot_standby=on", "--max_connections=100",
                          "--max_wal_senders=10", "--max_prepared_transactions=0", "--max_locks_per_transaction=64", "--track_commit_timestamp=off",
                          "--max_replication_slots=10", "--max_worker_processes=8", "--wal_log_hints=on"));
  EXPECT_EQ(parameters.values.at("wal_keep_size"), "128MB");
  EXPECT_FALSE(parameters.values.contains("wal_retrieve_retry_interval"));
}

TEST(Parameters, WhatIsSetForARoleCountsInIt) {
  auto settings = some_settings();
  settings.postgresql.parameters = {{"max_wal_senders", "20"}, {"port", "1"}, {"wal_retrieve_retry_interval", "3s"}};
  settings.postgresql.role_parameters["primary"] = {{"work_mem", "8MB"}};
  const auto parameters = compute(settings, model::PostgresRole::kPrimary);
  EXPECT_EQ(parameters.values.at("max_wal_senders"), "20");
  EXPECT_EQ(parameters.values.at("port"), "5433");
  EXPECT_EQ(parameters.values.at("work_mem"), "8MB");
  EXPECT_EQ(parameters.values.at("wal_retrieve_retry_interval"), "3s");
  EXPECT_THAT(compute(settings, model::PostgresRole::kReplica).values, Not(Contains(Pair("work_mem", "8MB"))));
}
TEST(Parameters, WalKeepIsTranslated) {
  auto settings = some_settings();
  settings.postgresql.parameters = {{"wal_keep_segments", "10"}};
  EXPECT_EQ(compute(settings, model::PostgresRole::kPrimary, 150000).values.at("wal_keep_size"), "160MB");
  settings.postgresql.parameters = {{"wal_keep_size", "1GB"}};
  EXPECT_EQ(compute(settings, model::PostgresRole::kPrimary, 120000).values.at("wal_keep_segments"), "64");
}

TEST(Parameters, AStandbyNeedsWhatThePrimaryHad) {
  model::ControlData control;
  control.settings = {{"max_connections", "200"}, {"max_prepared_xacts", "0"}, {"max_locks_per_xact", "64"}, {"max_worker_processes", "8"}, {"max_wal_senders", "5"}};
  const auto standby = compute(some_settings(), model::PostgresRole::kReplica, 150000, &control);
  EXPECT_EQ(standby.values.at("max_connections"), "200");
  EXPECT_EQ(standby.values.at("max_wal_senders"), "10");
  EXPECT_THAT(standby.pending_restart, ElementsAre(Pair("max_connections", Pair("200", "100"))));
  EXPECT_EQ(compute(some_settings(), model::PostgresRole::kPrimary, 150000, nullptr).values.at("max_connections"), "100");
}

TEST(Parameters, TheSlotsOfSynchronousStandbysAreNamedOnRequest) {
  auto settings = some_settings();
  settings.postgresql.parameters["synchronized_standby_slots"] = "users_own";
  settings.dynamic.manage_synchronized_standby_slots = true;
  const auto slots = [&](int version, const char* names) {
    return compute(settings, model::PostgresRole::kPrimary, version, nullptr, names).values.at("synchronized_standby_slots");
  };
  EXPECT_EQ(slots(170000, ""), "users_own");
  settings.dynamic.synchronous_mode = model::SynchronousMode::kQuorum;
  EXPECT_EQ(slots(170000, R"(ANY 1 ("pg-1",pg2))"), "pg_1,pg2");
  EXPECT_EQ(slots(170000, ""), "");
  EXPECT_EQ(slots(160000, "pg2"), "users_own");
}

TEST(Parameters, SynchronousNamesBelongToTheSynchronousMode) {
  auto settings = some_settings();
  settings.postgresql.parameters["synchronous_standby_names"] = "users_own";
  EXPECT_EQ(compute(settings, model::PostgresRole::kPrimary).values.at("synchronous_standby_names"), "users_own");
  settings.dynamic.synchronous_mode = model::SynchronousMode::kOn;
  EXPECT_FALSE(compute(settings, model::PostgresRole::kPrimary).values.contains("synchronous_standby_names"));
  EXPECT_EQ(compute(settings, model::PostgresRole::kPrimary, 150000, nullptr, "pg1").values.at("synchronous_standby_names"), "pg1");
  settings.dynamic.synchronous_mode = model::SynchronousMode::kOff;
  EXPECT_EQ(compute(settings, model::PostgresRole::kPrimary, 150000, nullptr, "pg1").values.at("synchronous_standby_names"), "pg1");
  EXPECT_EQ(compute(settings, model::PostgresRole::kPrimary, 150000, nullptr, "").values.at("synchronous_standby_names"), "users_own");
  settings.dynamic.synchronous_mode = model::SynchronousMode::kOn;
  settings.dynamic.synchronous_mode_strict = true;
  EXPECT_EQ(compute(settings, model::PostgresRole::kPrimary).values.at("synchronous_standby_names"), kStrictPlaceholder);
  EXPECT_FALSE(compute(settings, model::PostgresRole::kReplica).values.contains("synchronous_standby_names"));
}

// ---- files ---------------------------------------------------------------------------------------------------------

TEST(PostgresqlConfText, WhatWasWrittenIsReadAgain) {
  const std::string text = render({.include = "base.conf", .parameters = {{"archive_command", "cp '%p' \\x"}, {"synchronous_standby_names", "FIRST 1 (\"n'2\")"}}});
  EXPECT_EQ(written_parameter(text, "synchronous_standby_names"), "FIRST 1 (\"n'2\")");
  EXPECT_EQ(written_parameter(text, "archive_command"), "cp '%p' \\x");
  EXPECT_EQ(written_parameter(text, "work_mem"), "");
  EXPECT_EQ(written_parameter("# work_mem = '1'\nwork_mem = '\nwork_mem", "work_mem"), "");
}

// With blanks in place of its line ends a command that begins with a comment does nothing, and succeeds.
TEST(PostgresqlConfText, TextOfSeveralLinesKeepsThem) {
  for (const std::string command : {"# keep a copy\ncp %p /wal/%f\n", "a\r\nb", "printf '\\n'\t\"$x\"", "\\", "''\n'"}) {
    const std::string text = render({.include = "base.conf", .parameters = {{"archive_command", command}}, .recovery = {{"restore_command", command}}});
    EXPECT_EQ(written_parameter(text, "archive_command"), command);
    EXPECT_EQ(written_parameter(text, "restore_command"), command);
    EXPECT_EQ(lines_of(text).size(), 8u);
  }
}

TEST(ConfigText, QuotesAndSorts) {
  const std::string text = render({.include = "postgresql.base.conf", .parameters = {{"port", "5433"}, {"archive_command", "cp '%p' \\x"}}, .hba_file = "/data/pg/pg_hba.conf",
                                   .ident_file = "/data/pg/pg_ident.conf", .recovery = {{"restore_command", "a\nport = 1"}}});
  EXPECT_THAT(text, HasSubstr("\ninclude 'postgresql.base.conf'\n\narchive_command = 'cp ''%p'' \\\\x'\nport = '5433'\nhba_file = '/data/pg/pg_hba.conf'\n"));
  EXPECT_THAT(text, HasSubstr("ident_file = '/data/pg/pg_ident.conf'\n\n# recovery\nrestore_command = 'a\\nport = 1'\n"));
}

TEST(ConfigText, AutoConfLosesRecoverySettings) {
  EXPECT_EQ(without_recovery_settings("# c\nPrimary_Conninfo = 'x'\nwork_mem = '1MB'\nrestore_command 'y'\n"), "# c\nwork_mem = '1MB'\n");
  EXPECT_FALSE(without_recovery_settings("work_mem = '1MB'\n"));
}

TEST(Conninfo, IsRenderedInOrderWithoutThePassword) {
  const Conninfo conninfo{{"host", "10.0.0.1"}, {"port", "5432"}, {"user", "rep user"}, {"password", "secret"}, {"dbname", "it's"}, {"channel_binding", "prefer"}, {"sslmode", "prefer"}};
  EXPECT_EQ(render(conninfo, 150000), "dbname=it\\'s user=rep\\ user host=10.0.0.1 port=5432 sslmode=prefer channel_binding=prefer");
  EXPECT_EQ(render(conninfo, 120000), "dbname=it\\'s user=rep\\ user host=10.0.0.1 port=5432 sslmode=prefer");
  EXPECT_EQ(parse_conninfo(render(conninfo, 150000))->at("dbname"), "it's");
  const Conninfo odd{{"user", ""}, {"host", "h"}, {"sslkey", "a\tb\nc"}};
  EXPECT_EQ(parse_conninfo(render(odd, 150000))->at("host"), "h") << "an empty value does not swallow the next keyword";
  EXPECT_EQ(parse_conninfo(render(odd, 150000))->at("sslkey"), "a\tb\nc");
  EXPECT_EQ(parse_conninfo("postgres://[::1]:5433/db")->at("host"), "::1");
  EXPECT_FALSE(parse_conninfo("no such keyword"));
}

TEST(Conninfo, PassfileHasALineForEachHost) {
  EXPECT_EQ(passfile_content({{"host", "a,/tmp"}, {"port", "5432"}, {"user", "u:v"}, {"password", "p\\w"}}),
            "a:5432:*:u\\:v:p\\\\w\n/tmp:5432:*:u\\:v:p\\\\w\nlocalhost:5432:*:u\\:v:p\\\\w\n");
  EXPECT_EQ(passfile_content({{"password", "p"}}), "*:*:*:*:p\n");
  EXPECT_EQ(passfile_content({{"host", "a,b"}, {"port", "1,2"}, {"user", "u"}, {"password", "p"}}), "a:1:*:u:p\nb:2:*:u:p\n");
  EXPECT_EQ(passfile_content({{"host", "a,b"}, {"port", "1"}, {"user", "u"}, {"password", "p"}}), "a:1:*:u:p\nb:1:*:u:p\n");
  EXPECT_FALSE(passfile_content({{"host", "a"}}));
}

TEST(LocalAddress, IsWhatTheServerListensOn) {
  auto settings = some_settings();
  EXPECT_EQ(local_address(settings, {}, false), (LocalAddress{.host = "localhost", .hostaddr = "127.0.0.1", .port = "5433"}));
  settings.postgresql.listen_addresses = "10.0.0.5,10.0.0.6";
  EXPECT_EQ(local_address(settings, {}, false).host, "10.0.0.5");
  EXPECT_EQ(local_address(settings, {}, true).host, "");
  EXPECT_EQ(local_address(settings, {.pid = 1, .port = 6000, .socket_directory = "/run/x", .listen_address = "10.0.0.5"}, true),
            (LocalAddress{.host = "/run/x", .hostaddr = "", .port = "6000"}));
  settings.postgresql.listen_addresses = "";
  EXPECT_EQ(local_address(settings, {.pid = 1, .port = 6000, .socket_directory = "/run/x"}, false).host, "/run/x");
}

// ---- standby ---------------------------------------------------------------------------------------------------------

const model::Upstream kUpstream{.name = model::MemberName("pg1"), .host = "10.0.0.1", .port = "5432", .slot = "pg2"};

TEST(Recovery, WantsWhatTheDocumentSays) {
  auto settings = some_settings();
  settings.postgresql.recovery_conf = {{"restore_command", "cp /archive/%f %p"}, {"recovery_target_time", "2026"}, {"primary_slot_name", "evil"}};
  const auto wanted = wanted_recovery_settings(settings, kUpstream, 150000);
  EXPECT_EQ(wanted.at("primary_conninfo"),
            "dbname=postgres user=replicator passfile=/var/lib/postgresql/pgpass host=10.0.0.1 port=5432 sslmode=prefer application_name=pg2 "
            "gssencmode=prefer channel_binding=prefer keepalives_idle=7 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=10000 "
            "options=-c\\ tcp_keepalives_idle=7\\ -c\\ tcp_keepalives_interval=1\\ -c\\ tcp_keepalives_count=3\\ -c\\ tcp_user_timeout=10000");
  EXPECT_EQ(wanted.at("primary_slot_name"), "pg2");
  EXPECT_EQ(wanted.at("recovery_target_timeline"), "latest");
  EXPECT_EQ(wanted.at("recovery_target_time"), "");
  EXPECT_EQ(wanted.at("restore_command"), "cp /archive/%f %p");
  EXPECT_FALSE(wanted_recovery_settings(settings, std::nullopt, 150000).contains("primary_conninfo"));
}

}  // namespace
}  // namespace matriarch::postgres
