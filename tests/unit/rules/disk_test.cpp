// What a disk that is full or hangs, and WAL that nobody has any more, mean for who leads and who is copied.
#include <fmt/format.h>

#include "succession/obstacles.hpp"
#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Contains;
using ::testing::Not;

TEST(Disk, APrimaryWhoseDiskStandsStillGivesWayToAMemberThatCanWrite) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.troubles = {{TroubleKind::kDiskStalled, "nothing was written for 10 s"}};
  const auto asks = decided(scene);
  EXPECT_THAT(asks, FiredRule("serve"));
  EXPECT_THAT(asks.needs.poll_peers, Contains(MemberName("n2")));

  auto answer = a_standby_at(scene, Lsn{0x5000000});
  answer.troubles = {{TroubleKind::kDiskHangs, "nothing was written for 10 s"}};
  scene.answers("n2", answer);
  EXPECT_THAT(decided(scene), FiredRule("serve")) << "one storage below all nodes: nobody could do better";

  answer.troubles.clear();
  scene.answers("n2", answer);
  const auto gives_way = decided(scene);
  EXPECT_THAT(gives_way, FiredRule("disk-stalls-and-successor-ready"));
  ASSERT_TRUE(task_in(gives_way));
  EXPECT_EQ(task_in(gives_way)->demote, DemoteMode::kImmediate);
}

TEST(Disk, ATaskThatWaitsForItDoesNotKeepTheLease) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.troubles = {{TroubleKind::kDiskStalled, "nothing was written for 10 s"}};
  for (const TaskRequest& task : {TaskRequest{.kind = TaskKind::kRestart}, TaskRequest{.kind = TaskKind::kPromote},
                                  TaskRequest{.kind = TaskKind::kDemote, .demote = DemoteMode::kGraceful}}) {
    auto busy = scene;
    busy.seen.task = RunningTask{.request = task, .started_at = scene.seen.now};
    EXPECT_THAT(decided(busy), FiredRule("lease-during-task"));
    EXPECT_THAT(decided(busy).needs.poll_peers, Contains(MemberName("n2")));
    busy.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
    const auto gives_way = decided(busy);
    EXPECT_THAT(gives_way, FiredRule("task-stalls-and-successor-ready"));
    ASSERT_TRUE(task_in(gives_way));
    auto stopped = busy;
    stopped.seen.postgres.is_running = false;
    EXPECT_THAT(decided(stopped), FiredRule("task-stalls-and-successor-ready")) << "files are read after the stop too";
    busy.seen.task->request = *task_in(gives_way);
    EXPECT_THAT(decided(busy), FiredRule("lease-during-task")) << "until the server is dead";
  }
}

TEST(Disk, WithoutSynchronousReplicationTheSuccessorMustHaveEverything) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.troubles = {{TroubleKind::kDiskStalled, "nothing was written for 10 s"}};
  auto answer = a_standby_at(scene, Lsn{scene.seen.postgres.lsn.value - 1});
  scene.answers("n2", answer);
  scene.answers("n3", answer);
  EXPECT_THAT(decided(scene), FiredRule("serve"));
}

TEST(Disk, AStandbyThatCannotWriteLeavesTheLeadToOneThatCan) {
  auto scene = a_leaderless_cluster();
  scene.seen.postgres.troubles = {{TroubleKind::kDiskFull, "only 3 MB are free"}};
  EXPECT_THAT(decided(scene).notes, Contains("disk: only 3 MB are free"));
  auto late = scene;
  late.memory.role = model::Electing{scene.seen.now - scene.settings.dynamic.timing.ttl};
  EXPECT_THAT(decided(late), Not(FiredRule("disk-in-trouble"))) << "something keeps the other one from leading";
  auto ahead = scene;
  for (auto& [name, answer] : ahead.seen.peers) answer.lsn = Lsn{ahead.seen.postgres.lsn.value - 1};
  EXPECT_THAT(decided(ahead), FiredRule("take-lock")) << "the others have less";
  for (auto& [name, answer] : scene.seen.peers) answer.troubles = {{TroubleKind::kDiskFull, "only 4 MB are free"}};
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

TEST(Disk, AStandbyWhoseLeaderLacksItsWalIsCopiedAnew) {
  auto scene = a_streaming_replica();
  scene.seen.postgres.replication_state = ReplicationState::kNone;
  scene.seen.postgres.upstream_lacks_wal = true;
  scene.seen.postgres.wal_came_at = scene.seen.now - 9s;
  for (auto& [name, member] : scene.cluster.members) member.replication_state = "streaming";
  scene.memory.comparison.state = RewindState::kNotNeeded;
  scene.memory.comparison.with = fmt::format("n2@{}", scene.member("n2").timeline);
  scene.memory.comparison.wanted_at = scene.seen.now;
  EXPECT_FALSE(task_in(decided(scene)));
  scene.seen.postgres.wal_came_at -= 1s;
  EXPECT_FALSE(task_in(decided(scene))) << "data are not replaced without consent";
  scene.settings.postgresql.remove_data_directory_on_diverged_timelines = true;
  scene.seen.postgres.upstream = Upstream{.name = MemberName("n2")};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("upstream-lacks-wal"));
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->kind, TaskKind::kReinitialize);
  const auto turns_beside = [&](const char* other, const char* state) {
    auto two = scene;
    two.cluster.members[MemberName(other)].state = state;
    std::string turns;
    for (int half = 0; half < 8; ++half) {
      two.seen.wall_now = WallTime(half * 2 * scene.settings.dynamic.timing.loop_wait);
      turns += task_in(decided(two)) ? 'x' : '.';
    }
    return turns;
  };
  EXPECT_EQ(turns_beside("z", "running"), "x...x...");
  EXPECT_EQ(turns_beside("a", "stopped"), "..x...x.");
  EXPECT_EQ(turns_beside("z", "creating replica"), "........");
  scene.memory.standby.copied_at = scene.seen.now - 70s;
  EXPECT_TRUE(task_in(decided(scene))) << "the last copy went on for some time";
  scene.memory.standby.copied_at = scene.seen.now - 29s;
  EXPECT_FALSE(task_in(decided(scene)));
  scene.memory.standby.copied_at = scene.seen.now - 70s;
  scene.seen.postgres.wal_came_at = scene.seen.now - 60s;
  EXPECT_FALSE(task_in(decided(scene))) << "the last copy could not keep up, and the next one will not either";
}

TEST(Disk, MoreBytesOnAnotherTimelineAreNotEverything) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.troubles = {{TroubleKind::kDiskStalled, "nothing was written for 10 s"}};
  scene.seen.postgres.timeline = {2};
  for (const std::uint32_t timeline : {1U, 2U, 3U}) {
    auto answer = a_standby_at(scene, Lsn{scene.seen.postgres.lsn.value + 8});
    answer.timeline = {timeline};
    scene.answers("n2", answer);
    EXPECT_THAT(decided(scene), FiredRule(timeline == 2 ? "disk-stalls-and-successor-ready" : "serve"));
  }
}

TEST(Disk, AStopThatHangsGivesWayOnlyToOneThatTheRaceLetsLead) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2")}};
  scene.cluster.status.slots["n2"] = Lsn{1000};
  for (const std::uint64_t lsn : {900U, 1000U}) {
    succession::Electorate all{scene.cluster, scene.settings.dynamic};
    all.answered = {succession::candidate_of(MemberName("n2"), a_standby_at(scene, {lsn}), scene.cluster)};
    EXPECT_EQ(succession::can_take_over({}, all), lsn == 1000);
  }
}

}  // namespace
}  // namespace matriarch::rules::testing
