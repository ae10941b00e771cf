#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Not;

TEST(Follower, NotesThatItKeepsUp) {
  auto scene = a_streaming_replica();
  scene.memory.evidence.kept_up_to = {};
  scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 1};
  EXPECT_FALSE(decided(scene).memory.evidence.kept_up_to.known());
  scene.cluster.status.optime = scene.seen.postgres.lsn;
  EXPECT_EQ(decided(scene).memory.evidence.kept_up_to, scene.seen.postgres.lsn);
}

TEST(Follower, StaysWithTheRightUpstream) {
  EXPECT_THAT(decided(a_streaming_replica()), Says("no action. I am (n1), a secondary, and following a leader (n2)"));
}

TEST(Follower, DoesNotTakeAPrimaryWithoutStoreForAKeyThatNeverExpires) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.leader.reset();
  scene.seen.failsafe = FailsafeRecord{.last_update = scene.seen.now - 1s,
                                       .name = MemberName("n2"),
                                       .conn_url = "postgres://10.0.0.2:5432/postgres",
                                       .api_url = "http://10.0.0.2:8008/patroni"};
  EXPECT_THAT(decided(scene), FiredRule("follow"));
  EXPECT_THAT(decided(scene), Not(FiredRule("leader-without-lease")));
}

TEST(Follower, TurnsToTheNewLeader) {
  auto scene = a_streaming_replica();
  scene.led_by("n3");
  scene.member("n3").role = "primary";
  scene.member("n3").timeline = {9};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("change-upstream"));
  EXPECT_EQ(actions_of<FollowByReload>(decision).front().upstream.host, "10.0.0.3");
  EXPECT_EQ(decision.memory.comparison.state, RewindState::kCheck);
}

// What it receives would overwrite the WAL that tells two timelines of one number apart.
TEST(Follower, WhoMayHaveOwnWalIsComparedBeforeItFollows) {
  auto scene = a_streaming_replica();
  scene.led_by("n3");
  scene.member("n3").role = "primary";
  scene.member("n3").timeline = Timeline{2};
  scene.seen.postgres.received_timeline = scene.seen.postgres.replica_timeline = Timeline{2};
  scene.seen.postgres.may_have_own_wal = true;
  auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("compare-before-following"));
  EXPECT_THAT(actions_of<FollowByReload>(decision), ::testing::IsEmpty());
  ASSERT_TRUE(decision.needs.divergence_check);
  EXPECT_EQ(decision.needs.divergence_check->name, MemberName("n3"));

  // No answer is not enough here: the number of the leader's timeline is its own.
  scene.memory = decision.memory;
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n3"), .asked_at = scene.seen.now};
  EXPECT_THAT(decided(scene), FiredRule("compare-before-following"));

  scene.seen.divergence->verdict = DivergenceReport::Verdict::kCompatible;
  decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("change-upstream"));
}

TEST(Follower, ALeaderThatCannotBeAskedIsFollowedOnAnotherTimeline) {
  auto scene = a_streaming_replica();
  scene.led_by("n3");
  scene.member("n3").role = "primary";
  scene.member("n3").timeline = Timeline{3};
  scene.seen.postgres.received_timeline = scene.seen.postgres.replica_timeline = Timeline{2};
  scene.seen.postgres.may_have_own_wal = true;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("compare-before-following"));
  scene.memory = decision.memory;
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n3"), .asked_at = scene.seen.now};
  EXPECT_THAT(decided(scene), FiredRule("change-upstream"));
}

// Its promotion may get the number that this standby knows already, when the store has lost it.
TEST(Follower, ALeaderThatHasNotSaidItsTimelineIsNotFollowedYet) {
  auto scene = a_streaming_replica();
  scene.led_by("n3");
  scene.member("n3").timeline = Timeline{};
  scene.seen.postgres.received_timeline = scene.seen.postgres.replica_timeline = Timeline{5};
  for (const std::string role : {"replica", "primary"}) {
    scene.member("n3").role = role;
    EXPECT_THAT(decided(scene), FiredRule("compare-before-following")) << role;
  }
}

TEST(Follower, StopsStreamingWhenItsTagSaysSo) {
  auto scene = a_streaming_replica();
  scene.settings.tags.custom["nostream"] = true;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("change-upstream"));
  EXPECT_EQ(actions_of<FollowByReload>(decision).front().upstream, Upstream{});
  scene.seen.postgres.upstream.reset();
  EXPECT_THAT(decided(scene), FiredRule("keep-following"));
}

// A primary led for a moment, and this server had turned to its timeline.
TEST(Follower, AServerThatClingsToAnAbandonedTimelineIsRestartedOnce) {
  auto scene = a_streaming_replica();
  scene.member("n2").timeline = Timeline{3};
  scene.seen.postgres.replication_state = ReplicationState::kNone;
  scene.seen.postgres.received_timeline = {};
  scene.seen.postgres.replica_timeline = Timeline{1};
  scene.seen.postgres.wal_came_at = scene.seen.now - 2s;
  scene.memory.standby.last_timeline = Timeline{1};
  scene.memory.comparison.state = RewindState::kNotNeeded;
  scene.memory.comparison.with = "n2@3";
  scene.memory.comparison.wanted_at = scene.seen.now;
  EXPECT_FALSE(task_in(decided(scene))) << "it may still find its way";
  scene.seen.postgres.wal_came_at -= 1s;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("abandoned-timeline"));
  scene.seen.postgres.troubles = {
      {TroubleKind::kUpstreamRejects, "FATAL:  no pg_hba.conf entry for replication connection"}};
  EXPECT_FALSE(task_in(decided(scene))) << "a restart is no remedy";
  scene.seen.postgres.awaits_other_timeline = true;
  EXPECT_TRUE(task_in(decided(scene)));
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->kind, TaskKind::kFollow);
  scene.memory.standby.restarted_to_stream_from = decision.memory.standby.restarted_to_stream_from;
  EXPECT_FALSE(task_in(decided(scene))) << "something else keeps it from streaming";
  scene.memory.standby.restarted_to_stream_from.clear();
  scene.seen.postgres.replica_timeline = Timeline{3};
  scene.seen.postgres.upstream->name = MemberName("n3");
  EXPECT_FALSE(task_in(decided(scene))) << "the standby that it streams from is catching up";
  scene.seen.postgres.upstream->name = MemberName("n2");
  EXPECT_TRUE(task_in(decided(scene))) << "it asks for the leader's timeline, at a position that is not on it";
  scene.seen.postgres.troubles.clear();
  scene.seen.postgres.awaits_other_timeline = false;
  EXPECT_FALSE(task_in(decided(scene))) << "it is on the leader's timeline";
}

TEST(Follower, AStoppedStandbyIsStarted) {
  auto scene = a_streaming_replica();
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  scene.seen.postgres.control->cluster_state = "shut down in recovery";
  scene.memory.comparison.state = RewindState::kNotNeeded;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, Says("starting as a secondary"));
  EXPECT_EQ(task_in(decision)->upstream->host, "10.0.0.2");
}

}  // namespace
}  // namespace matriarch::rules::testing
