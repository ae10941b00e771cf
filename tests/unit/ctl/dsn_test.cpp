// What `dsn` prints for each driver and way in. tests/site/test_drivers.py gives those strings to the drivers.
#include <gmock/gmock.h>
#include <libpq-fe.h>

#include <memory>

#include "ctl/failure.hpp"
#include "model/json_text.hpp"
#include "routers/driver_needs.hpp"
#include "unit/ctl/desk.hpp"

namespace matriarch::ctl {
namespace {

using model::PoolMode;
using model::RouterKind;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

routers::WayIn two_members(routers::WantedServer wanted = routers::WantedServer::kPrimary) {
  return {.addresses = {{"db1", 5432}, {"db2", 5432}}, .wanted = wanted};
}

std::vector<model::Router> routers_of_site() {
  return {
      {"a-haproxy", RouterKind::kHaproxy, {"a", 5000}},
      {"b-haproxy", RouterKind::kHaproxy, {"b", 6000}},
      {.name = "c-haproxy", .address = {"c", 5000}, .listen = "127.0.0.1"},
      {.name = "a-pgbouncer", .kind = RouterKind::kPgbouncer, .address = {"a", 6432}, .pool = PoolMode::kTransaction},
      {.name = "b-pgbouncer", .kind = RouterKind::kPgbouncer, .address = {"b", 6432}, .has_tls = true},
      {.name = "b-pgbouncer_transaction",
       .kind = RouterKind::kPgbouncer,
       .address = {"b", 6433},
       .pool = PoolMode::kTransaction},
      {"a-direct", RouterKind::kDirect, {"a", 0}}};
}

routers::WayIn through(const char* name, std::optional<PoolMode> pool = {},
                       routers::WantedServer wanted = routers::WantedServer::kPrimary) {
  return routers::way_in_named(name, pool, routers_of_site(), two_members(wanted));
}

std::vector<std::string> notes_for(const routers::SqlClient& client, const routers::WayIn& way) {
  std::vector<std::string> codes;
  for (const routers::DriverNote& note : routers::needs_of(client, way).notes) codes.push_back(note.code);
  return codes;
}

std::map<std::string, std::string> read_by_libpq(const std::string& text) {
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options(PQconninfoParse(text.c_str(), nullptr),
                                                                               PQconninfoFree);
  std::map<std::string, std::string> values;
  for (const PQconninfoOption* one = options.get(); one != nullptr && one->keyword != nullptr; ++one) {
    if (one->val != nullptr) values[one->keyword] = one->val;
  }
  return values;
}

TEST(Dsn, NamesAllRoutersOfAProgramThatOtherHostsReach) {
  EXPECT_THAT(routers::connection_string({}, through("haproxy")), StartsWith("host=a,b port=5000,6000 "));
  EXPECT_THAT(routers::connection_string({}, through("c-haproxy")), StartsWith("host=127.0.0.1 port=5000 "));
  EXPECT_THAT(routers::connection_string({}, through("b-haproxy", {}, routers::WantedServer::kStandby)),
              StartsWith("host=b port=6001 target_session_attrs=any"));
  EXPECT_THAT(routers::connection_string({.use = routers::Use::kJdbc}, through("direct")),
              HasSubstr("//db1:5432,db2:5432/"));
  EXPECT_THROW(through("pgbouncer", {}, routers::WantedServer::kStandby), Failure);
  EXPECT_THROW(routers::connection_string({.use = routers::Use::kSubscription}, through("pgbouncer")), Failure);
  EXPECT_THROW(through("vip"), Failure);
}

TEST(Dsn, NeverMixesPoolsAndPrefersSessions) {
  EXPECT_THAT(routers::connection_string({}, through("pgbouncer")),
              AllOf(StartsWith("host=b port=6432 "), HasSubstr("sslmode=require")));
  EXPECT_THAT(routers::connection_string({}, through("pgbouncer", PoolMode::kTransaction)),
              StartsWith("host=a,b port=6432,6433 "));
  const std::vector only_transactions{routers_of_site().at(3)};
  EXPECT_TRUE(routers::way_in_named("pgbouncer", {}, only_transactions, two_members()).pools_transactions());
  EXPECT_THROW(routers::way_in_named("pgbouncer", PoolMode::kSession, only_transactions, two_members()), Failure);
  EXPECT_THROW(through("haproxy", PoolMode::kSession), Failure);
}

TEST(Dsn, NoStringLimitsAQueryOrABatchWhereTheWayFreesItsClients) {
  for (const std::string_view name : routers::names_of_uses()) {
    for (const char* way : {"haproxy", "direct"}) {
      const routers::SqlClient client{.use = routers::parse_use(name).value_or(routers::Use::kApp)};
      if (client.use == routers::Use::kNode && through(way).kind == routers::WayIn::kMembers) continue;
      EXPECT_THAT(routers::connection_string(client, through(way)),
                  AllOf(Not(HasSubstr("tcp_user")), Not(HasSubstr("socketT"))));
      EXPECT_THAT(notes_for(client, through(way)), Not(testing::Contains("hangs_at_lost_host")));
    }
  }
}

TEST(Dsn, TurnsPreparedStatementsOffOnlyInATransactionPool) {
  const auto said = [](routers::Use use, PoolMode pool) {
    const routers::WayIn way = through("pgbouncer", pool);
    return routers::connection_string({.use = use}, way) +
           model::write_json(routers::needs_of({.use = use}, way).arguments);
  };
  for (const auto& [use, need] : {std::pair(routers::Use::kJdbc, "prepareThreshold=0"),
                                  {routers::Use::kPsycopg, "prepare_threshold"},
                                  {routers::Use::kAsyncpg, "statement_cache_size"},
                                  {routers::Use::kDjango, "DISABLE_SERVER_SIDE_CURSORS"},
                                  {routers::Use::kPgx, "default_query_exec_mode=cache_describe"},
                                  {routers::Use::kPgx4, "statement_cache_mode=describe"}}) {
    EXPECT_THAT(said(use, PoolMode::kTransaction), HasSubstr(need));
    EXPECT_THAT(said(use, PoolMode::kSession), Not(HasSubstr(need)));
  }
}

TEST(Dsn, LibpqReadsEveryNameBackFromKeywordsAndFromAUrl) {
  routers::WayIn way = two_members();
  for (const char* second_host : {"db2", "fd00::2"}) {
    way.addresses.back().host = second_host;
    for (int byte = 1; byte < 256; ++byte) {
      const std::string name = std::string("a%2F") + static_cast<char>(byte) + "b";
      for (const routers::Use use : {routers::Use::kApp, routers::Use::kUrl}) {
        auto read = read_by_libpq(
            routers::connection_string({.use = use, .user = name, .database = name, .authority = name}, way));
        EXPECT_THAT((std::vector{read["user"], read["dbname"], read["sslrootcert"]}), testing::Each(name));
        EXPECT_EQ(read["host"], std::string("db1,") + second_host);
      }
    }
  }
}

TEST(Dsn, AStringThatMayLackTheCaCertificateStillDemandsTls) {
  const routers::WayIn way{.addresses = {{"db1", 5432}}};
  const auto string_for = [&](routers::Use use) {
    return routers::connection_string({.use = use, .authority = "/ca.crt", .may_lack_authority = true}, way);
  };
  EXPECT_THAT(string_for(routers::Use::kApp), testing::EndsWith(" sslmode=require sslrootcert=/ca.crt"));
  EXPECT_THAT(string_for(routers::Use::kJdbc), testing::EndsWith("&sslmode=require"));
}

TEST(Dsn, JdbcGetsALimitOnlyIfItIsNamed) {
  Desk desk;
  EXPECT_EQ(desk.run({"dsn", "--for", "jdbc"}), 0);
  EXPECT_THAT(desk.out, Not(HasSubstr("socketTimeout")));
  EXPECT_THAT(desk.err, HasSubstr("host fails, a statement can hang for 2 hours"));
  EXPECT_EQ(desk.run({"dsn", "--for", "jdbc", "--query-limit", "2min"}), 0);
  EXPECT_THAT(desk.out, HasSubstr("&socketTimeout=120&"));
  EXPECT_EQ(desk.err, "");
  EXPECT_EQ(desk.run({"dsn", "--for", "jdbc", "--query-limit", "0"}), 2);
  EXPECT_EQ(desk.run({"dsn", "--for", "app", "--query-limit", "5"}), 2);
}

TEST(Dsn, NodeIsRefusedAListOfMembers) {
  Desk desk;
  EXPECT_EQ(desk.run({"dsn", "--for", "node"}), 1);
  EXPECT_THAT(desk.err, HasSubstr("accepts only one address"));
  EXPECT_EQ(desk.run({"dsn", "--for", "node", "-m", "pg-d", "--user", "a@b", "--database", "shop", "--ca-file", "/ca"}),
            0);
  EXPECT_EQ(desk.out, "postgresql://a%40b@192.0.2.14:5432/shop?sslmode=verify-full&sslrootcert=/ca\n");
}

}  // namespace
}  // namespace matriarch::ctl
