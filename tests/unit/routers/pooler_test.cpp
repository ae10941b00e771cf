#include <gmock/gmock.h>

#include "routers/auth_file.hpp"
#include "routers/files.hpp"
#include "routers/pooler_console.hpp"

namespace matriarch::routers {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(PoolerUsers, NoUserSpoilsTheFileForOthers) {
  EXPECT_EQ(line_of_users("a\" \"b", "c"), "\"a\"\" \"\"b\" \"c\"\n");
  EXPECT_EQ(line_of_users("a\n\"matriarch_console", "c"), "");
  EXPECT_EQ(line_of_users("a", "SCRAM-SHA-256$4096:" + std::string(3200, 'A')), "");
}

TEST(PoolerUsers, ItsOwnLoginsAreReadAsTheyWereWritten) {
  const OwnLogins own = own_logins_in(line_of_users("role", "a#b") + line_of_users("the admin", "\"c\", d\\"));
  EXPECT_EQ(own.role.password, "a#b");
  EXPECT_EQ(own.console.name, "the admin");
  EXPECT_EQ(own.console.password, "\"c\", d\\");
  AuthFile file("", "sixteen bytes or more");
  file.take({{"x; PgBouncer's own", "p"}}, {});
  EXPECT_EQ(AuthFile(file.text(own), "sixteen bytes or more").text(own), file.text(own));
}

TEST(PoolerUsers, ARemovedUserHasAnUnknownHashUntilEarlierLoginsHaveTimedOut) {
  const AuthFile::Moment start, later = start + 2 * AuthFile::kKeepsRemovedUsers;
  const auto has_hash = testing::ContainsRegex("^\"ana\" \"md5[0-9a-f]{32}\"\n");
  AuthFile file("", "sixteen bytes or more");
  file.take({{"ana", "SCRAM-SHA-256$hers"}}, start);
  file.take({}, start);
  EXPECT_THAT(file.text({}), has_hash);
  AuthFile after_restart(file.text({}), "sixteen other bytes");
  after_restart.take({}, later);
  EXPECT_THAT(after_restart.text({}), has_hash);
  file.take({}, later);
  EXPECT_THAT(file.text({}), has_hash) << "PgBouncer has not loaded it yet";
  file.note_loaded(start);
  file.take({}, later);
  EXPECT_THAT(file.text({}), Not(HasSubstr("ana")));
}

// PgBouncer 1.18 skips a line with `all` for its address, and never matches a network with bits beyond its prefix.
TEST(PoolerHba, HasOnlyWhatEveryVersionReads) {
  const auto lines = model::parse_hba({"host all \"a \"\"b\",\"all\",sameuser 10.1.2.3/16 reject",
                                       "hostssl sameuser,replication all all scram-sha-256"});
  EXPECT_THAT(pgbouncer_hba(model::admission_by(lines, {}).rules, "role", "admin"),
              testing::EndsWith("\nhost all \"a \"\"b\",\"all\",\"sameuser\" 10.1.0.0/16 reject\n"
                                "hostssl sameuser all 0.0.0.0/0 md5\n"
                                "hostssl sameuser all ::/0 md5\n"));
}

TEST(PoolerHba, AScramLineRefusesMd5Hashes) {
  const auto lines = model::parse_hba({"host all ana,bob 10.0.0.0/8 scram-sha-256", "host all all 10.0.0.0/8 md5"});
  EXPECT_THAT(pgbouncer_hba(model::admission_by(lines, {}).rules, "role", "admin", {"bob", "cy"}),
              testing::EndsWith("\nhost all \"bob\" 10.0.0.0/8 reject\nhost all \"ana\",\"bob\" 10.0.0.0/8 md5\n"
                                "host all all 10.0.0.0/8 md5\n"));
}

TEST(PoolerFile, ResetAndGuardComeTogether) {
  const auto file = [](bool resets) {
    return pgbouncer_file("s", {{"db1", 5432}}, {.duties = {.resets_transactions = resets}});
  };
  for (const char* part : {"server_reset_query_always = 1", "connect_query='SET matriarch.transaction_pool = ''"}) {
    EXPECT_THAT(file(true), HasSubstr(part));
    EXPECT_THAT(file(false), Not(HasSubstr(part)));
  }
  EXPECT_THAT(file(false), HasSubstr("pool_mode = session\n"));
}

TEST(PoolerFile, NoReloadEndsASession) {
  EXPECT_THAT(pgbouncer_file("s", {{"db1", 5432}}, {}), HasSubstr("server_fast_close = 0\n"));
}

TEST(HaproxyFile, ChangesOnlyWithWhoGetsIn) {
  const auto file = [](const model::HbaLines& lines) {
    const RoutedCluster cluster{.scope = "s", .members = {{"a", {"db1", 5432}, {"db1", 8008}}}};
    return haproxy_file(cluster, {.admission = model::admission_by(model::parse_hba(lines), {}).rules});
  };
  const std::string all = "host all all all md5", some = "host all all 10.1.0.0/16 md5",
                    none = "host all all 10.0.0.0/8 reject";
  EXPECT_EQ(file({some, all}), file({all}));
  EXPECT_EQ(file({all, none}), file({all}));
  EXPECT_EQ(file({none, some, all}), file({none, all}));
  EXPECT_THAT(file({some, none, all}), testing::ContainsRegex(R"(int\(1\).*10.1.0.0/16.*int\(0\).*10.0.0.0/8)"));
}

PoolerState with_one_waiting(const char* mode, std::int64_t servers) {
  return {.config = {{"pool_mode", mode}, {"query_wait_timeout", "120"}},
          .pools = {{.database = "shop", .user = "app", .waiting = 1, .servers = servers}},
          .databases = {{{"name", "shop"}, {"pool_size", "20"}, {"max_connections", "87"}}}};
}

TEST(WaitLimit, IsShortOnlyForWhoWaitsInVain) {
  EXPECT_EQ(wait_limit_for(with_one_waiting("session", 87), false), "12.5");
  EXPECT_EQ(wait_limit_for(with_one_waiting("transaction", 0), false), "12.5");
  EXPECT_EQ(wait_limit_for(with_one_waiting("transaction", 20), false), "120");
  EXPECT_EQ(wait_limit_for(with_one_waiting("session", 0), true), "120");
  PoolerState state = with_one_waiting("session", 0);
  state.databases[0]["paused"] = "1";
  EXPECT_EQ(wait_limit_for(state, false), "120");
  state.config["query_wait_timeout"] = "30";
  EXPECT_EQ(wait_limit_for(state, false), "30");
}

}  // namespace
}  // namespace matriarch::routers
