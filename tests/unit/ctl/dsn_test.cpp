// What `dsn` prints for each driver and way in. tests/site/test_drivers.py gives those strings to the drivers.
#include <gmock/gmock.h>
#include <libpq-fe.h>

#include <memory>

#include "ctl/failure.hpp"
#include "ctl/routing/driver_needs.hpp"
#include "model/json_text.hpp"
#include "unit/ctl/desk.hpp"

namespace matriarch::ctl {
namespace {

using model::PoolMode;
using model::RouterKind;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

WayIn two_members(Wanted wanted = Wanted::kPrimary) {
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

WayIn through(const char* name, std::optional<PoolMode> pool = {}, Wanted wanted = Wanted::kPrimary) {
  return way_in_named(name, pool, routers_of_site(), two_members(wanted));
}

std::vector<std::string> notes_for(const SqlClient& client, const WayIn& way) {
  std::vector<std::string> codes;
  for (const DriverNote& note : needs_of(client, way).notes) codes.push_back(note.code);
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
  EXPECT_THAT(connection_string({}, through("haproxy")), StartsWith("host=a,b port=5000,6000 "));
  EXPECT_THAT(connection_string({}, through("c-haproxy")), StartsWith("host=127.0.0.1 port=5000 "));
  EXPECT_THAT(connection_string({}, through("b-haproxy", {}, Wanted::kStandby)),
              StartsWith("host=b port=6001 target_session_attrs=any"));
  EXPECT_THAT(connection_string({.use = Use::kJdbc}, through("direct")), HasSubstr("//db1:5432,db2:5432/"));
  EXPECT_THROW(through("pgbouncer", {}, Wanted::kStandby), Failure);
  EXPECT_THROW(connection_string({.use = Use::kSubscription}, through("pgbouncer")), Failure);
  EXPECT_THROW(through("vip"), Failure);
}

TEST(Dsn, NeverMixesPoolsAndPrefersSessions) {
  EXPECT_THAT(connection_string({}, through("pgbouncer")),
              AllOf(StartsWith("host=b port=6432 "), HasSubstr("sslmode=require")));
  EXPECT_THAT(connection_string({}, through("pgbouncer", PoolMode::kTransaction)),
              StartsWith("host=a,b port=6432,6433 "));
  const std::vector only_transactions{routers_of_site().at(3)};
  EXPECT_TRUE(way_in_named("pgbouncer", {}, only_transactions, two_members()).pools_transactions());
  EXPECT_THROW(way_in_named("pgbouncer", PoolMode::kSession, only_transactions, two_members()), Failure);
  EXPECT_THROW(through("haproxy", PoolMode::kSession), Failure);
}

TEST(Dsn, NoStringLimitsAQueryOrABatchWhereTheWayFreesItsClients) {
  for (const std::string_view name : names_of_uses()) {
    for (const char* way : {"haproxy", "direct"}) {
      const SqlClient client{.use = parse_use(name).value_or(Use::kApp)};
      if (client.use == Use::kNode && through(way).kind == WayIn::kMembers) continue;
      EXPECT_THAT(connection_string(client, through(way)),
                  AllOf(Not(HasSubstr("tcp_user")), Not(HasSubstr("socketT"))));
      EXPECT_THAT(notes_for(client, through(way)), Not(testing::Contains("hangs_at_lost_host")));
    }
  }
}

TEST(Dsn, TurnsPreparedStatementsOffOnlyInATransactionPool) {
  const auto said = [](Use use, PoolMode pool) {
    const WayIn way = through("pgbouncer", pool);
    return connection_string({.use = use}, way) + model::write_json(needs_of({.use = use}, way).arguments);
  };
  for (const auto& [use, need] : {std::pair(Use::kJdbc, "prepareThreshold=0"),
                                  {Use::kPsycopg, "prepare_threshold"},
                                  {Use::kAsyncpg, "statement_cache_size"},
                                  {Use::kDjango, "DISABLE_SERVER_SIDE_CURSORS"},
                                  {Use::kPgx, "default_query_exec_mode=cache_describe"},
                                  {Use::kPgx4, "statement_cache_mode=describe"}}) {
    EXPECT_THAT(said(use, PoolMode::kTransaction), HasSubstr(need));
    EXPECT_THAT(said(use, PoolMode::kSession), Not(HasSubstr(need)));
  }
}

TEST(Dsn, LibpqReadsEveryNameBackFromKeywordsAndFromAUrl) {
  WayIn way = two_members();
  for (const char* second_host : {"db2", "fd00::2"}) {
    way.addresses.back().host = second_host;
    for (int byte = 1; byte < 256; ++byte) {
      const std::string name = std::string("a%2F") + static_cast<char>(byte) + "b";
      for (const Use use : {Use::kApp, Use::kUrl}) {
        auto read =
            read_by_libpq(connection_string({.use = use, .user = name, .database = name, .authority = name}, way));
        EXPECT_THAT((std::vector{read["user"], read["dbname"], read["sslrootcert"]}), testing::Each(name));
        EXPECT_EQ(read["host"], std::string("db1,") + second_host);
      }
    }
  }
}

TEST(Dsn, JdbcGetsALimitOnlyIfItIsNamed) {
  Desk desk;
  EXPECT_EQ(desk.run({"dsn", "--for", "jdbc"}), 0);
  EXPECT_THAT(desk.out, Not(HasSubstr("socketTimeout")));
  EXPECT_THAT(desk.err, HasSubstr("whose host is lost can hang for 2 hours"));
  EXPECT_EQ(desk.run({"dsn", "--for", "jdbc", "--query-limit", "2min"}), 0);
  EXPECT_THAT(desk.out, HasSubstr("&socketTimeout=120&"));
  EXPECT_EQ(desk.err, "");
  EXPECT_EQ(desk.run({"dsn", "--for", "jdbc", "--query-limit", "0"}), 2);
  EXPECT_EQ(desk.run({"dsn", "--for", "app", "--query-limit", "5"}), 2);
}

TEST(Dsn, NodeIsRefusedAListOfMembers) {
  Desk desk;
  EXPECT_EQ(desk.run({"dsn", "--for", "node"}), 1);
  EXPECT_THAT(desk.err, HasSubstr("takes one address"));
  EXPECT_EQ(desk.run({"dsn", "--for", "node", "-m", "pg-d", "--user", "a@b", "--database", "shop", "--ca-file", "/ca"}),
            0);
  EXPECT_EQ(desk.out, "postgresql://a%40b@192.0.2.14:5432/shop?sslmode=verify-full&sslrootcert=/ca\n");
}

}  // namespace
}  // namespace matriarch::ctl
