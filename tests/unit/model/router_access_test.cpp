#include "model/router_access.hpp"

#include <gmock/gmock.h>

#include <boost/json/parse.hpp>

namespace matriarch::model {
namespace {

// On the host of db1, whose name leads to 127.0.1.1 there.
Router router_beside_db1(RouterKind kind) {
  return {.name = "db1-" + std::string(to_text(kind)),
          .kind = kind,
          .address = {"10.0.0.1", 5000},
          .edition = kRouterEdition,
          .sources = {{"db1", "127.0.0.1"}, {"db2", "10.0.0.1"}},
          .beside = "db1"};
}

std::string trust_at(const char* member, const std::string& lines, const Router& router) {
  const auto found = RouterAccess(router, member, true).trusting_lines(parse_hba({lines}));
  return found.empty() ? "no" : found.front().is_certain ? "yes" : "perhaps";
}

TEST(Router, IsSetUpAgainThroughTheApiWhereNoNodeRuns) {
  EXPECT_EQ(router_beside_db1(RouterKind::kHaproxy).route_again().text(), "on db1: {matriarch} route haproxy");
  const NextStep step = Router{.name = "app-haproxy"}.route_again();
  EXPECT_EQ(step.without_remark().text(), "on app: matriarch -d https://MEMBER:8008 route haproxy");
  EXPECT_EQ(step.kind, NextStep::Kind::kIncomplete);
}

TEST(RouterAccess, FindsTheLinesThatAskForNoSecret) {
  struct {
    const char *member, *lines, *by_haproxy, *by_pgbouncer;
  } const rows[] = {
      {"db1", "host all all 127.0.0.1/32 trust", "yes", "yes"},
      {"db2", "host all all 127.0.0.1/32 trust", "no", "no"},
      {"joined later", "host all all 10.0.0.0/24 ident", "yes", "yes"},
      {"db1", "local all all trust", "no", "no"},
      {"db1", "host all all samehost trust", "yes", "yes"},
      {"db2", "host all all samehost trust", "no", "no"},
      {"db2", "host all all samenet trust", "yes", "yes"},
      {"db2", "host all all app.example.org trust", "perhaps", "perhaps"},
      {"db2", "host replication all all trust", "yes", "no"},
      {"db2", "host all all 10.0.0.1/32 md5\nhost all all all trust", "no", "no"},
      {"db2", "host shop all 10.0.0.1/32 md5\nhost all all all trust", "yes", "yes"},
      {"db2", "hostssl all all all scram-sha-256\nhost all all all trust", "yes", "no"},
      {"db2", "hostssl all all all trust clientcert=verify-full\nhostssl all all all cert", "no", "no"},
  };
  for (const auto& row : rows) {
    EXPECT_EQ(trust_at(row.member, row.lines, router_beside_db1(RouterKind::kHaproxy)), row.by_haproxy) << row.lines;
    EXPECT_EQ(trust_at(row.member, row.lines, router_beside_db1(RouterKind::kPgbouncer)), row.by_pgbouncer)
        << row.lines;
    EXPECT_EQ(trust_at(row.member, row.lines, router_beside_db1(RouterKind::kDirect)), "no");
  }
}

TEST(RouterAccess, AnAcceptedLineExcusesNoOther) {
  Router router = router_beside_db1(RouterKind::kHaproxy);
  router.trusted_lines = {"host shop shop 10.0.0.0/24 trust # why"};
  EXPECT_EQ(trust_at("db2", "host shop shop 10.0.0.0 255.255.255.0 trust", router), "no");
  EXPECT_EQ(trust_at("db2", "host shop all 10.0.0.0/24 trust", router), "yes");
}

TEST(RouterAccess, KnowsWhatPgbouncerItselfNeeds) {
  const Router router = router_beside_db1(RouterKind::kPgbouncer);
  const auto says = [&](const std::string& lines) {
    return RouterAccess(router, "db2", true).own_login(parse_hba({lines})).kind;
  };
  EXPECT_EQ(says("hostssl all matriarch_pgbouncer all scram-sha-256"), HbaVerdict::kRefused);
  EXPECT_EQ(says("hostssl all all all cert\nhost all all all md5"), HbaVerdict::kRefused);
  const std::string line = RouterAccess(router, "db2", true).line_for_own_login();
  EXPECT_EQ(says("host all +staff all reject\n" + line), HbaVerdict::kAdmitted);
}

TEST(RouterAccess, MissesADatabaseThatIsLeftToOtherAddresses) {
  const auto lost = [](const std::string& lines) {
    const std::string own = "hostssl all rewinder all md5\n";
    return RouterAccess(router_beside_db1(RouterKind::kHaproxy), "db2", true)
        .databases_lost(parse_hba({own + "hostssl all all all md5"}), parse_hba({own + lines}), {"rewinder"});
  };
  EXPECT_THAT(lost("hostssl shop shop 10.9.0.0/16 md5"), testing::ElementsAre("shop"));
  EXPECT_THAT(lost("hostssl all +staff 10.9.0.0/16 md5"), testing::ElementsAre("*"));
  EXPECT_THAT(lost("hostssl shop shop 10.0.0.0/24 md5"), testing::IsEmpty());
  EXPECT_THAT(lost("hostssl shop shop all md5\nhostssl shop admin 10.9.9.9/32 md5"), testing::IsEmpty());
  EXPECT_THAT(lost("hostssl shop shop all md5\nhost logs all 127.0.0.1/32 md5"), testing::IsEmpty());
}

TEST(RouterAccess, MissesItsLastLine) {
  const RouterAccess access(router_beside_db1(RouterKind::kHaproxy), "db2", true);
  const std::string shop = "hostssl shop app 10.0.0.1/32 md5", logs = "hostssl logs app all md5";
  EXPECT_THAT(access.databases_lost(parse_hba({shop, logs}), parse_hba({logs}), {}), testing::ElementsAre("shop"));
  EXPECT_THAT(access.databases_lost(parse_hba({"host all all all md5"}), {}, {}), testing::ElementsAre("*"));
}

TEST(Routers, AnEntryOfTheFirstEditionOpensAndIsReplacedWhole) {
  auto dynamic = boost::json::parse(R"({"matriarch":{"routers":{"db1-haproxy":
      {"program":"haproxy","host":"10.0.0.1","port":5000,"leaving":{"port":1}}}}})")
                     .as_object();
  ASSERT_EQ(routers_in(dynamic).size(), 1U);
  EXPECT_EQ(routers_in(dynamic).front().edition, 1);
  const Router router = router_beside_db1(RouterKind::kHaproxy);
  enter_router(dynamic, router.name, entry_of(router));
  EXPECT_TRUE(routers_in(dynamic) == std::vector{router});
  EXPECT_EQ(dynamic["matriarch"].at("routers").at(router.name), entry_of(router));
  enter_router(dynamic, router.name, nullptr);
  EXPECT_TRUE(routers_in(dynamic).empty());
}

}  // namespace
}  // namespace matriarch::model
