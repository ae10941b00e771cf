#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::HasSubstr;

TEST(Follower, ADivergedNodeRewindsBeforeItStarts) {
  auto scene = a_streaming_replica();
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  scene.seen.postgres.role = PostgresRole::kDemoted;
  scene.seen.postgres.control->cluster_state = "shut down";
  scene.memory.comparison.state = RewindState::kCheck;
  scene.memory.comparison.wanted_at = scene.seen.now - 1s;
  EXPECT_THAT(decided(scene), FiredRule("comparison-before-start"));
  EXPECT_EQ(decided(scene).needs.divergence_check->name, MemberName("n2"));
  scene.seen.divergence = DivergenceReport{
      .leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
  EXPECT_THAT(decided(scene), Says("running pg_rewind from n2"));
  scene.member("n2").checkpoint_after_promote_done = false;
  EXPECT_THAT(decided(scene), FiredRule("leader-not-ready-for-rewind"));
}

// Its data say that it runs: a primary that died, and what it wrote last nobody else may have.
Scene a_dead_former_primary() {
  auto scene = a_streaming_replica();
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  scene.seen.postgres.role = PostgresRole::kDemoted;
  scene.seen.postgres.control->cluster_state = "in production";
  scene.seen.postgres.may_have_own_wal = true;
  scene.memory.comparison.state = RewindState::kCheck;
  scene.memory.comparison.wanted_at = scene.seen.now - 1s;
  return scene;
}

TEST(Follower, AFormerPrimaryThatDiedIsComparedBeforeAnythingElse) {
  auto scene = a_dead_former_primary();
  EXPECT_THAT(decided(scene), FiredRule("comparison-before-start"));
  scene.seen.divergence = DivergenceReport{
      .leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kCompatible, .asked_at = scene.seen.now};
  EXPECT_THAT(decided(scene), FiredRule("start-standby"));
  // Only then is it recovered: pg_rewind needs a clean shutdown.
  scene.seen.divergence->verdict = DivergenceReport::Verdict::kNeedsRewind;
  EXPECT_THAT(decided(scene), FiredRule("recover-before-rewind"));
  scene.seen.postgres.control->cluster_state = "shut down";
  EXPECT_THAT(decided(scene), FiredRule("rewind"));
}

TEST(Follower, AFormerPrimaryWaitsForALeaderThatCannotBeAsked) {
  auto scene = a_dead_former_primary();
  scene.seen.postgres.control->cluster_state = "shut down";
  scene.seen.divergence =
      DivergenceReport{.leader = MemberName("n2"), .says = "connection refused", .asked_at = scene.seen.now};
  EXPECT_THAT(decided(scene), FiredRule("comparison-before-start"));
  scene.seen.now += 10s;
  EXPECT_THAT(decided(scene), FiredRule("start-standby"));
}

TEST(Follower, AFormerPrimaryStreamsFromNobodyWhileNobodyLeads) {
  auto scene = a_dead_former_primary();
  scene.seen.postgres.control->cluster_state = "shut down";
  scene.cluster.leader.reset();
  const auto started = actions_of<StartTask>(decided(scene));
  ASSERT_EQ(started.size(), 1U);
  EXPECT_EQ(started.front().request.upstream, Upstream{});
}

TEST(Follower, RecoveryThatFailedIsTriedAgain) {
  auto scene = a_dead_former_primary();
  scene.seen.divergence = DivergenceReport{
      .leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRecovery, .asked_at = scene.seen.now};
  for (int attempt = 0; attempt < 5; ++attempt) {
    auto decision = decided(scene);
    EXPECT_THAT(decision, FiredRule("crash-recovery")) << attempt;
    scene.memory = decision.memory;
    scene.seen.finished = FinishedTask{
        .request = {.kind = TaskKind::kCrashRecovery}, .result = TaskResult::kFailed, .error = "lock file exists"};
    decision = decided(scene);
    EXPECT_THAT(decision, FiredRule("start-failed-lately"));
    scene.memory = decision.memory;
    scene.seen.finished.reset();
    scene.seen.now = *scene.memory.starts.retry_at;
    scene.seen.divergence->asked_at = scene.seen.now;
  }
}

TEST(Follower, AFailedRewindLeavesTheServerStoppedAndIsTriedAgain) {
  auto scene = a_dead_former_primary();
  scene.seen.postgres.control->cluster_state = "shut down";
  scene.seen.divergence = DivergenceReport{
      .leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
  auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("rewind"));
  scene.memory = decision.memory;
  scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kRewind},
                                     .result = TaskResult::kFailed,
                                     .rewind_impossible = true,
                                     .error = "permission denied"};
  decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("rewind-failed-lately"));
  EXPECT_THAT(decision.says, HasSubstr("permission denied"));
  scene.memory = decision.memory;
  scene.seen.finished.reset();
  scene.seen.now += 30s;
  decision = decided(scene);
  EXPECT_TRUE(decision.needs.divergence_check);
  scene.memory = decision.memory;
  scene.seen.divergence->asked_at = scene.seen.now;
  EXPECT_THAT(decided(scene), FiredRule("rewind"));
}

// The whole cluster outside is the measure for every member, also for the standby leader.
TEST(Follower, AStandbyClusterIsRepairedFromThePrimaryOutside) {
  for (const bool leads : {false, true}) {
    auto scene = a_streaming_replica();
    scene.settings.dynamic.standby_cluster = StandbyClusterSettings{.host = "elsewhere", .port = "5432"};
    if (leads) {
      const Scene leader = a_healthy_leader();
      scene.cluster.leader = leader.cluster.leader;
      scene.seen.lease = leader.seen.lease;
      scene.seen.store.fresh = true;
    }
    scene.seen.postgres.replication_state = ReplicationState::kNone;
    scene.seen.postgres.upstream = Upstream{.host = "elsewhere", .port = "5432", .remote = true};
    scene.memory.comparison.state = RewindState::kNotNeeded;
    scene.memory.comparison.wanted_at = scene.seen.now - 1min;
    const auto decision = decided(scene);
    EXPECT_THAT(decision, FiredRule("does-not-stream"));
    ASSERT_EQ(decision.memory.comparison.state, RewindState::kCheck);
    scene.memory = decision.memory;
    ASSERT_TRUE(decision.needs.divergence_check);
    EXPECT_EQ(decision.needs.divergence_check->host, "elsewhere");
    scene.seen.divergence =
        DivergenceReport{.verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
    const auto task = task_in(decided(scene));
    ASSERT_TRUE(task);
    EXPECT_EQ(task->name, "running pg_rewind from remote member elsewhere");
    EXPECT_TRUE(task->upstream->remote);
  }
}

// Two nodes were promoted apart from each other, to timelines of the same number.
TEST(Follower, DataOfANamesakeIsNeverMixedIn) {
  auto scene = a_streaming_replica();
  scene.memory.comparison.state = RewindState::kCheck;
  scene.memory.comparison.wanted_at = scene.seen.now - 1s;
  scene.seen.divergence = DivergenceReport{
      .leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsCopy, .asked_at = scene.seen.now};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("change-upstream"));
  EXPECT_EQ(actions_of<FollowByReload>(decision).front().upstream.host, "");
  EXPECT_FALSE(has<StartTask>(decision));
  scene.settings.postgresql.remove_data_directory_on_diverged_timelines = true;
  const auto task = task_in(decided(scene));
  ASSERT_TRUE(task);
  EXPECT_EQ(task->kind, TaskKind::kReinitialize);
}

}  // namespace
}  // namespace matriarch::rules::testing
