#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Contains;
using ::testing::Not;

TEST(Bootstrap, TheFirstNodeClaimsTheCluster) {
  auto scene = an_empty_node();
  EXPECT_THAT(decided(scene), FiredRule("claim-initialize"));
  EXPECT_THAT(decided(scene).actions, Contains(Action(CreateInitialize{})));
}

TEST(Bootstrap, OnlyTheNodeWhoseClaimItIsCreatesTheCluster) {
  auto scene = an_empty_node();
  scene.cluster.initialize = "";
  scene.cluster.initialize_session = kMySession + 1;
  EXPECT_THAT(decided(scene), FiredRule("wait-for-leader"));
  scene.cluster.initialize_session = kMySession;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("bootstrap-cluster"));
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->kind, TaskKind::kBootstrap);
  EXPECT_TRUE(decision.memory.bootstrap);
}

TEST(Bootstrap, ANofailoverNodeNeverCreatesTheCluster) {
  auto scene = an_empty_node();
  scene.settings.tags.custom["nofailover"] = true;
  EXPECT_THAT(decided(scene), FiredRule("wait-for-leader"));
}

TEST(Bootstrap, GoesFromTheNewServerToTheLeaderLock) {
  auto scene = an_empty_node();
  scene.cluster.initialize = "";
  scene.cluster.initialize_session = kMySession;
  scene.memory.bootstrap = {.has_ended = true};
  scene.seen.postgres = a_healthy_leader().seen.postgres;
  EXPECT_EQ(task_in(decided(scene))->kind, TaskKind::kPostBootstrap);

  scene.memory.bootstrap->post_bootstrap_ok = true;
  EXPECT_THAT(decided(scene), FiredRule("write-new-system-id"));
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetInitialize{kSystemId})));

  scene.cluster.initialize = kSystemId;
  EXPECT_THAT(decided(scene), FiredRule("take-the-lease"));
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));

  scene.seen.lease = a_healthy_leader().seen.lease;
  scene.led_by("n1");
  const auto done = decided(scene);
  EXPECT_THAT(done, Says("initialized a new cluster"));
  EXPECT_FALSE(done.memory.bootstrap);
}

TEST(Bootstrap, AFailureWithdrawsTheClaimAndKeepsTheDataAside) {
  auto scene = an_empty_node();
  scene.cluster.initialize = "";
  scene.cluster.initialize_session = kMySession;
  scene.memory.bootstrap.emplace();
  scene.seen.finished = FinishedTask{
      .request = {.kind = TaskKind::kBootstrap}, .result = TaskResult::kFailed, .error = "initdb: disk full"};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("bootstrap-failed"));
  EXPECT_TRUE(has<CancelInitialize>(decision));
  ASSERT_TRUE(has<Exit>(decision));
  EXPECT_TRUE(actions_of<Exit>(decision).front().set_data_aside);
}

TEST(Bootstrap, AServerThatMayBeAPrimaryIsNotLeftAloneWithoutACluster) {
  auto scene = a_streaming_replica();
  scene.cluster = {};
  scene.memory.starts.role_event_seen = false;
  for (const bool is_starting : {false, true}) {
    if (is_starting) scene.seen.postgres.state = PostgresState::kStarting;
    const auto exits = actions_of<Exit>(decided(scene));
    ASSERT_EQ(exits.size(), 1u);
    EXPECT_EQ(exits.front().stop_postgres, is_starting);
  }
}

// With the configuration in the store comes another ttl, and a new session, before the view shows what was written to
// /initialize.
TEST(Bootstrap, AClaimOutlivesTheSessionItWasMadeUnder) {
  auto scene = an_empty_node();
  scene.cluster.initialize = "";
  scene.cluster.initialize_session = kMySession;
  scene.cluster.initialize_revision = {4};
  scene.memory = decided(scene).memory;
  ASSERT_TRUE(scene.memory.bootstrap);
  scene.cluster.initialize_session = kMySession - 1;
  EXPECT_THAT(decided(scene), Not(FiredRule("cluster-created-elsewhere")));
  scene.cluster.initialize_revision = {9};
  EXPECT_THAT(decided(scene), FiredRule("cluster-created-elsewhere"));
}

TEST(Bootstrap, AnEmptyNodeCopiesTheLeader) {
  auto scene = an_empty_node();
  scene.cluster = a_streaming_replica().cluster;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, Says("trying to bootstrap from leader 'n2'"));
  EXPECT_EQ(task_in(decision)->source, MemberName("n2"));
  EXPECT_EQ(task_in(decision)->upstream->host, "10.0.0.2");
}

TEST(Bootstrap, AnEmptyNodePrefersAMemberThatOffersItself) {
  auto scene = an_empty_node();
  scene.cluster = a_streaming_replica().cluster;
  scene.member("n3").tags.custom["clonefrom"] = true;
  EXPECT_THAT(decided(scene), Says("trying to bootstrap from replica 'n3'"));
}

TEST(Bootstrap, ACopyComesFromTheOwnSite) {
  auto scene = an_empty_node();
  scene.cluster = a_streaming_replica().cluster;
  scene.member("n3").tags.custom["clonefrom"] = true;
  scene.member("n2").data["site"] = "A";
  scene.member("n3").data["site"] = "B";
  for (const auto& [site, source] : {std::pair("A", "n2"), {"B", "n3"}, {"C", "n3"}}) {
    scene.settings.site = site;
    EXPECT_EQ(task_in(decided(scene)).value().source, MemberName(source)) << site;
  }
}

// The offer may lag: promoted as a voter, the copy would lack what was confirmed (simulation, seed 218).
TEST(Bootstrap, AVoterWithoutDataCopiesTheLeaderAlone) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {7}};
  scene.member("n3").tags.custom["clonefrom"] = true;
  scene.seen.postgres = {};
  ASSERT_TRUE(task_in(decided(scene)));
  EXPECT_EQ(task_in(decided(scene))->source, MemberName("n2"));
  scene.cluster.sync.voters = {MemberName("n3")};
  EXPECT_EQ(task_in(decided(scene))->source, MemberName("n3"));
}

Scene a_standby_cluster_without_data() {
  auto scene = an_empty_node();
  scene.settings.dynamic.standby_cluster = StandbyClusterSettings{.host = "elsewhere", .port = "5432"};
  scene.cluster.initialize = kSystemId;
  scene.add_member("n2", "uninitialized", {});
  return scene;
}

TEST(Bootstrap, AStandbyClusterWithoutDataIsCopiedFromTheOtherSiteOnce) {
  auto scene = a_standby_cluster_without_data();
  const auto decision = decided(scene);
  ASSERT_THAT(decision, FiredRule("copy-remote-primary"));
  EXPECT_EQ(task_in(decision).value().upstream.value().host, "elsewhere");

  scene.add_member("n0", "uninitialized", {});
  EXPECT_THAT(decided(scene), FiredRule("wait-for-leader"));
  scene.member("n0").tags.custom["nofailover"] = true;
  EXPECT_THAT(decided(scene), FiredRule("copy-remote-primary"));
}

TEST(Bootstrap, TheOtherSiteIsNotCopiedWhileAMemberHasDataOrCreatesTheCluster) {
  auto scene = a_standby_cluster_without_data();
  scene.member("n2").role = "replica";
  EXPECT_THAT(decided(scene), FiredRule("wait-for-leader"));

  scene = a_standby_cluster_without_data();
  scene.cluster.initialize = "";
  scene.cluster.initialize_session = kMySession + 1;
  EXPECT_THAT(decided(scene), FiredRule("wait-for-leader"));
}

}  // namespace
}  // namespace matriarch::rules::testing
