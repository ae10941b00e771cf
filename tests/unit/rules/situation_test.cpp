#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

TEST(Identity, DataOfAnotherClusterIsRefused) {
  auto scene = a_streaming_replica();
  scene.cluster.initialize = "7000000000000000001";
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("other-data"));
  ASSERT_TRUE(has<Exit>(decision));
  EXPECT_FALSE(has<StartTask>(decision));
}

TEST(StoreUnreachable, WhatWasDemotedIsStartedToBeRead) {
  auto scene = a_crashed_leader();
  scene.seen.store.reachable = false;
  scene.seen.postgres.role = PostgresRole::kDemoted;
  scene.seen.lease = {
      .outcome = LeaseOutcome::kUnreachable, .session = {kMySession}, .term = 50, .valid_until = scene.seen.now - 1ms};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("read-only-without-store"));
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->role, PostgresRole::kReplica);
  EXPECT_FALSE(task_in(decision)->upstream);
}

TEST(Watchdog, SleepsOnAStandbyThatGaveTheLockBack) {
  auto scene = a_leaderless_cluster();
  scene.seen.watchdog_active = true;
  EXPECT_TRUE(has<DisableWatchdog>(decided(scene)));
  scene.seen.postgres.role = PostgresRole::kPromoted;
  EXPECT_FALSE(has<DisableWatchdog>(decided(scene)));
}

TEST(Watchdog, SleepsWhenTheStoreGoesInTheMiddleOfAHandOver) {
  auto scene = a_crashed_leader();
  scene.seen.watchdog_active = true;
  scene.seen.store.reachable = false;
  scene.seen.task = RunningTask{.request = {.kind = TaskKind::kDemote, .demote = DemoteMode::kGraceful},
                                .phase = TaskPhase::kStopping};
  EXPECT_TRUE(has<DisableWatchdog>(decided(scene)));
}

TEST(Watchdog, WakesBeforeAPrimaryIsStarted) {
  auto scene = a_crashed_leader();
  scene.memory.starts.recovering = true;
  EXPECT_THAT(decided(scene), FiredRule("restart-in-place"));
  EXPECT_TRUE(has<ActivateWatchdog>(decided(scene)));
}

TEST(Task, AHolderWhoseServerCannotBeLaunchedGivesTheLockBack) {
  auto scene = a_crashed_leader();
  scene.seen.task = RunningTask{.request = {.kind = TaskKind::kStart, .role = PostgresRole::kPrimary},
                                .started_at = scene.seen.now - 299s};
  EXPECT_THAT(decided(scene), FiredRule("lease-during-task"));
  scene.seen.task->started_at -= 1s;
  EXPECT_TRUE(has<ReleaseLease>(decided(scene)));
  scene.seen.postgres.is_running = true;
  EXPECT_THAT(decided(scene), FiredRule("lease-during-task"));
}

TEST(Shutdown, ASynchronousStandbyIsReleasedBeforeItStops) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}};
  scene.seen.shutting_down = true;
  auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("leave-sync-before-stop"));
  EXPECT_FALSE(has<Exit>(decision));
  // Off the record; the primary's own list follows.
  scene.memory = decision.memory;
  scene.cluster.sync.voters = {MemberName("n3")};
  decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("leave-sync-before-stop"));
  scene.memory = decision.memory;
  scene.seen.now += 1s;
  EXPECT_THAT(decided(scene), FiredRule("shutting-down"));
  EXPECT_TRUE(has<Exit>(decided(scene)));
}

}  // namespace
}  // namespace matriarch::rules::testing
