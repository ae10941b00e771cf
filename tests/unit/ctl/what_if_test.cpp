#include "checks/outlook.hpp"

#include <gmock/gmock.h>

namespace matriarch::ctl {
namespace {

using namespace checks;
using model::MemberName;

MemberFacts member(const std::string& name, bool primary, std::uint64_t position) {
  MemberFacts facts{.name = name};
  facts.stored = {.name = MemberName(name), .conn_url = "postgres://" + name + ":5432/postgres", .api_url = "http://" + name + ":8008/patroni", .state = "running",
                  .role = primary ? "primary" : "replica", .version = "4.1.4", .lsn = {position}, .timeline = {1}};
  facts.live.there = facts.live.is_matriarch = true;
  static_cast<model::MemberState&>(facts.live) = {.state = "running", .role = facts.stored.role, .has_positions = true, .in_recovery = !primary,
                .location = {primary ? position : 0}, .received = {primary ? 0 : position}, .replayed = {primary ? 0 : position}, .timeline = 1, .system_id = "7391420058212345678",
                .server_version = 150004};
  return facts;
}

Facts a_cluster() {
  Facts facts{.cluster_name = "orders", .store_kind = "etcd3"};
  facts.members = {member("n1", true, 5000), member("n2", false, 5000), member("n3", false, 4000)};
  for (const auto& one : facts.members) facts.cluster.members[one.stored.name] = one.stored;
  facts.cluster.leader = model::LeaderKey{.name = MemberName("n1"), .revision = {5}, .session = 5};
  facts.cluster.initialize = "7391420058212345678";
  facts.cluster.revision = {10};
  facts.cluster.status.optime = {5000};
  facts.cluster.config = model::ConfigKey{.document = {{"ttl", 30}}, .valid = true, .revision = {3}};
  return facts;
}

std::string who_leads(const Outlook& outlook) {
  for (const auto& one : outlook.members) {
    if (one.leads) return one.name;
  }
  return "nobody";
}

TEST(WhatIf, TheFurthestStandbyTakesOver) {
  const auto outlook = without_members(a_cluster(), {"n1"});
  EXPECT_EQ(who_leads(outlook), "n2");
  EXPECT_EQ(outlook.lost_leader, "n1");
  EXPECT_EQ(outlook.loss_bytes, 0u);
  ASSERT_EQ(outlook.members.size(), 2u);
  EXPECT_EQ(outlook.members[1].rule, "peer-ahead");
}

TEST(WhatIf, TheNextOneLosesWhatItHasNot) {
  const auto outlook = without_members(a_cluster(), {"n1", "n2"});
  EXPECT_EQ(who_leads(outlook), "n3");
  EXPECT_EQ(outlook.loss_bytes, 1000u);
}

TEST(WhatIf, NobodyLeadsWithoutWhatWasConfirmed) {
  auto facts = a_cluster();
  facts.cluster.config->document["synchronous_mode"] = true;
  facts.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2")}, .revision = {9}};
  EXPECT_EQ(who_leads(without_members(facts, {"n1"})), "n2");
  const auto outlook = without_members(facts, {"n1", "n2"});
  EXPECT_EQ(who_leads(outlook), "nobody");
  EXPECT_EQ(outlook.members.front().rule, "outside-sync");
}

TEST(WhatIf, AStandbyThatIsNotCompleteLeadsAfterTheWait) {
  auto facts = a_cluster();
  facts.cluster.config->document["synchronous_mode"] = true;
  facts.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2")}, .revision = {9}};
  facts.members[1].live.is_complete = false;
  const auto outlook = without_members(facts, {"n1"});
  EXPECT_EQ(who_leads(outlook), "n2");
  EXPECT_TRUE(outlook.members.front().awaits_absent);
}

TEST(WhatIf, ALeaderThatIsNotAmongThemGoesOn) { EXPECT_EQ(who_leads(without_members(a_cluster(), {"n2"})), "n1"); }

TEST(WhatIf, TheEmbeddedStoreNeedsItsMajority) {
  auto facts = a_cluster();
  facts.store_kind = "embedded";
  facts.store_members = StoreMembers{.answered = true, .has_leader = true, .voters = 3};
  EXPECT_TRUE(without_members(facts, {"n2"}).store_has_majority);
  const auto outlook = without_members(facts, {"n2", "n3"});
  EXPECT_FALSE(outlook.store_has_majority);
  EXPECT_EQ(who_leads(outlook), "nobody");
}

}  // namespace
}  // namespace matriarch::ctl
