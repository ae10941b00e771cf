#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Not;

// ... nor left the lock to (simulation, seed 13148).
TEST(Race, WhoGaveWayTakesTheLockBackFromThoseOutsideTheFailsafeTopology) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = std::map<MemberName, std::string>{{MemberName("n1"), "http://10.0.0.1:8008/patroni"}};
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .revision = {70}};
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("take-it-back"));
}

// The old leader stepped down in time, but its checkpoint and its stop took long.
TEST(Race, AScheduledSwitchoverGoesToItsCandidateHoweverLongTheLeaderTookToStop) {
  auto scene = a_leaderless_cluster();
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"),
                                       .candidate = MemberName("n3"),
                                       .scheduled_at = scene.seen.wall_now - 5min,
                                       .revision = {70}};
  EXPECT_THAT(decided(scene), Not(FiredRule("take-lock")));
  scene.cluster.failover->candidate = MemberName("n1");
  EXPECT_THAT(decided(scene), FiredRule("candidate-takes-lock"));
}

// The leader died before the time of the switchover: what it published last is no end (simulation, seed 402350).
TEST(Race, TheCandidateOfASwitchoverNeedsVotesWhereAQuorumConfirms) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {
      .leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"), .candidate = MemberName("n1"), .revision = {70}};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000001}));
  EXPECT_THAT(decided(scene), FiredRule("candidate-lacks-votes"));
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("candidate-takes-lock"));
}

// n1 gave way to n3, who confirmed commits and died before it could clear the request: n1 needs the others' votes like
// anybody else.
TEST(Race, WhoGaveWayDoesNotTakeTheLockBackFromAPrimaryThatServed) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n3"), .revision = {70}};
  scene.answers("n2", {.reachable = false});
  scene.answers("n3", {.reachable = false});
  scene.cluster.sync = {
      .leader = MemberName("n1"), .voters = {MemberName("n2"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("take-it-back"));
  scene.cluster.sync = {
      .leader = MemberName("n3"), .voters = {MemberName("n1"), MemberName("n2")}, .quorum = 1, .revision = {71}};
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
}

TEST(Race, WhoGaveWayLeavesTheLockToASuccessorThatServes) {
  auto scene = a_leaderless_cluster();
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .revision = {70}};
  scene.answers("n3", {.reachable = true, .in_recovery = false});
  EXPECT_THAT(decided(scene), FiredRule("successor-serves"));
}

}  // namespace
}  // namespace matriarch::rules::testing
