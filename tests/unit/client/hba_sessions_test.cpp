#include "client/configuring/hba_sessions.hpp"

#include <gmock/gmock.h>

namespace matriarch::client {
namespace {

ClusterHba two_members_with(const char* key, const model::HbaLines& lines) {
  boost::json::object postgresql{{"pg_hba", boost::json::array(1, "host all all all trust")}};
  postgresql[key] = boost::json::value_from(lines);
  return {.shared = {{"postgresql", postgresql}}, .members = {{"db1", {}}, {"db2", {}}}};
}

// Of the user shop, who is in the group staff and has come by TLS from 10.0.0.20 to the primary db1.
std::string fate_of_session(const char* before, const char* after, const char* key = "pg_hba") {
  const boost::json::object session{{"user", "shop"},
                                    {"database", "shop"},
                                    {"address", "10.0.0.20"},
                                    {"tls", true},
                                    {"groups", boost::json::array{"shop", "staff"}}};
  const auto found =
      sessions_locked_out(two_members_with(key, {before}), two_members_with(key, {after}), {{"db1", {session}}});
  if (found.empty()) return "stays";
  EXPECT_THAT(found.front().text, testing::StartsWith("pg_hba on db1, db2 "));
  return found.front().is_certain ? "is out" : "may be out";
}

TEST(HbaSessions, AreJudgedAsTheyHaveLoggedIn) {
  const char* everybody = "host all all all md5";
  EXPECT_EQ(fate_of_session(everybody, "hostssl shop +staff 10.0.0.0/24 scram-sha-256"), "stays");
  EXPECT_EQ(fate_of_session(everybody, "hostssl shop +clerks all md5"), "is out");
  EXPECT_EQ(fate_of_session(everybody, "hostnossl all all all md5"), "is out");
  EXPECT_EQ(fate_of_session(everybody, "host all all 10.0.1.0/24 md5"), "is out");
  EXPECT_EQ(fate_of_session(everybody, "hostssl all all all cert"), "is out");
  EXPECT_EQ(fate_of_session(everybody, "host all all app.example.org md5"), "may be out");
  EXPECT_EQ(fate_of_session("host all all app.example.org md5", "local all all peer"), "is out");
  EXPECT_EQ(fate_of_session("host all all all trust", everybody), "may be out");
}

TEST(HbaSessions, CountOnlyWhereAChangeMakesItWorseInTheirServersRole) {
  EXPECT_EQ(fate_of_session("local all all peer", "local all all trust"), "stays");
  EXPECT_EQ(fate_of_session("host all all all md5", "local all all peer", "pg_hba_replica"), "stays");
  EXPECT_EQ(fate_of_session("host all all all md5", "local all all peer", "pg_hba_primary"), "is out");
}

}  // namespace
}  // namespace matriarch::client
