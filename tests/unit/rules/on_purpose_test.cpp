// What an operator did on purpose stays.
#include <gtest/gtest.h>

#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

Scene a_standby_stopped_in_pause() {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.pause = true;
  scene.settings.postgresql.use_pg_rewind = true;
  auto& node = scene.seen.postgres;
  node.is_running = false;
  node.state = PostgresState::kStopped;
  node.replication_state = ReplicationState::kNone;
  node.control = ControlData{.cluster_state = "shut down in recovery", .wal_log_hints = true};
  return scene;
}

TEST(OnPurpose, AServerStoppedInPauseIsNeitherStartedNorComparedNorRewound) {
  for (const auto state : {RewindState::kInitial, RewindState::kCheck, RewindState::kNeeded, RewindState::kSucceeded}) {
    auto scene = a_standby_stopped_in_pause();
    scene.memory.comparison.state = state;
    const auto decision = decided(scene);
    EXPECT_THAT(decision, FiredRule("down-in-pause"));
    EXPECT_FALSE(decision.needs.divergence_check);
  }
}

TEST(OnPurpose, AStandbyPromotedByHandInPauseKeepsItsDataWhateverItWasComparedAs) {
  for (const bool may_be_rewound : {true, false}) {
    auto scene = a_streaming_replica();
    scene.settings.dynamic.pause = true;
    scene.settings.postgresql.use_pg_rewind = may_be_rewound;
    scene.settings.postgresql.remove_data_directory_on_diverged_timelines = true;
    scene.member("n2").checkpoint_after_promote_done = true;
    scene.memory.comparison.state = RewindState::kNeeded;
    scene.seen.postgres.is_primary = true;
    scene.seen.postgres.replication_state = ReplicationState::kNone;
    const auto decision = decided(scene);
    EXPECT_THAT(decision, FiredRule("as-it-is-in-pause"));
    EXPECT_FALSE(has<StartTask>(decision));
  }
}

TEST(OnPurpose, TheOldPrimaryOfASwitchoverInPauseComesBackOnce) {
  auto scene = a_standby_stopped_in_pause();
  scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kDemote, .demote = DemoteMode::kGraceful}};
  EXPECT_THAT(decided(scene), FiredRule("comparison-before-start"));
  scene.memory = decided(scene).memory;
  scene.seen.finished.reset();
  scene.seen.divergence = DivergenceReport{
      .leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kCompatible, .asked_at = scene.seen.now};
  EXPECT_THAT(decided(scene), FiredRule("start-standby"));

  scene.seen.postgres.is_running = true;
  scene.memory = decided(scene).memory;
  scene.seen.postgres.is_running = false;
  EXPECT_THAT(decided(scene), FiredRule("down-in-pause"));
}

TEST(OnPurpose, ARestoreIsStartedOnlyWhereItLosesNothing) {
  auto scene = a_standby_stopped_in_pause();
  scene.settings.dynamic.pause = false;
  scene.memory.comparison.state = RewindState::kNeeded;
  scene.seen.postgres.manual_work = ManualWork{.what = "to a target"};
  EXPECT_THAT(decided(scene), FiredRule("manual-work"));
  scene.memory.comparison.state = RewindState::kNotNeeded;
  scene.seen.postgres.manual_work = ManualWork{.what = "to the end", .may_follow = true};
  EXPECT_THAT(decided(scene), FiredRule("start-standby"));
  scene.cluster.leader.reset();
  EXPECT_THAT(decided(scene), FiredRule("manual-work")) << "it would be promoted half way";
}

TEST(OnPurpose, ARestoreKeepsTheLockFromNobody) {
  auto scene = a_crashed_leader();
  scene.seen.postgres.manual_work = ManualWork{.what = "to a target"};
  EXPECT_TRUE(has<ReleaseLease>(decided(scene)));
  EXPECT_FALSE(task_in(decided(scene)));
}

TEST(OnPurpose, AStandbyWhoseReplayIsHeldIsNotRestartedForANewTimeline) {
  auto scene = a_streaming_replica();
  auto& node = scene.seen.postgres;
  scene.member("n2").timeline = Timeline{3};
  node.replication_state = ReplicationState::kNone;
  node.received_timeline = {};
  node.replica_timeline = scene.memory.standby.last_timeline = Timeline{1};
  scene.memory.comparison.state = RewindState::kNotNeeded;
  scene.memory.comparison.with = "n2@3";
  scene.memory.comparison.wanted_at = scene.seen.now;
  node.replay_busy_at = node.observed_at = scene.seen.now - 5s;
  EXPECT_FALSE(task_in(decided(scene))) << "it was held when it was last asked";
  node.observed_at = scene.seen.now;
  EXPECT_THAT(decided(scene), FiredRule("abandoned-timeline"));
  node.replay_paused = true;
  EXPECT_FALSE(task_in(decided(scene)));
}

TEST(OnPurpose, APausedReplayIsLookedAtOnceALoopWait) {
  auto scene = a_streaming_replica();
  scene.seen.postgres.replay_paused = true;
  scene.seen.postgres.server_version = 150000;
  const auto looks = [&](Milliseconds later) {
    scene.seen.now += later;
    const Decision decision = decided(scene);
    scene.memory = decision.memory;
    return std::ranges::contains(decision.duties, "resume-replay");
  };
  const Milliseconds loop_wait = scene.settings.dynamic.timing.loop_wait;
  EXPECT_TRUE(looks(loop_wait));
  EXPECT_FALSE(looks(1ms));
  EXPECT_TRUE(looks(loop_wait));
}

TEST(OnPurpose, AScheduledRestartIsReadBackWholeOrNotAtAll) {
  ScheduledRestart restart{.time = {.at = WallTime{1772503200s}, .text = "2026-03-03T03:00:00+01:00"}};
  EXPECT_EQ(read_scheduled_restart(to_json(restart)), restart);
  restart.postmaster_start_time = "then";
  for (const int version : {90624, 150004, 180000}) {
    restart.conditions = {
        .role = PostgresRole::kReplica, .older_than = version, .only_if_pending = true, .timeout = 90s};
    EXPECT_EQ(read_scheduled_restart(to_json(restart)), restart);
  }
  for (const char* key : {"schedule", "role", "postgres_version", "timeout", "restart_pending", "another_condition"}) {
    auto damaged = to_json(restart);
    damaged[key] = "1.x";
    EXPECT_FALSE(read_scheduled_restart(damaged)) << key;
  }
}

}  // namespace
}  // namespace matriarch::rules::testing
