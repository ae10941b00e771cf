#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Contains;
using ::testing::Not;

TEST(Promotion, NeedsTheGuardianThenAFreshViewThenPromotes) {
  auto scene = a_winner_before_promotion();
  EXPECT_EQ(task_in(decided(scene))->kind, TaskKind::kPromote);
  scene.seen.store.fresh = false;
  EXPECT_THAT(decided(scene), FiredRule("view-not-fresh"));
  EXPECT_TRUE(decided(scene).needs.linearizable_view);
  scene.seen.lease.armed = false;
  EXPECT_THAT(decided(scene), FiredRule("guardian-not-armed"));
  EXPECT_FALSE(has<StartTask>(decided(scene)));
}

TEST(Promotion, GivesTheLockBackWhenItIsNotInTheSynchronousSetAnyMore) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n3")}, .revision = {60}};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("no-longer-in-sync-set"));
  EXPECT_TRUE(has<ReleaseLease>(decision));
  EXPECT_THAT(decision, Not(KeepsLease()));
}

TEST(Promotion, WritesTheSynchronousRecordFirst) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .revision = {60}};
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
  EXPECT_FALSE(has<StartTask>(decided(scene)));
  scene.cluster.sync = {.leader = MemberName("n1"), .revision = {61}};
  EXPECT_EQ(task_in(decided(scene))->kind, TaskKind::kPromote);
}

// The commits of the coming term do not wait for the standby of an earlier one: it must not be electable any more (S5).
TEST(Promotion, ASyncRecordOfItsOwnEarlierTermIsRewrittenFirst) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n3")}, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("write-sync-first"));
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
  EXPECT_FALSE(has<StartTask>(decided(scene)));
}

TEST(Promotion, AGuardianThatNeverWatchesTheLeaseCostsTheLock) {
  auto scene = a_winner_before_promotion();
  scene.seen.lease.armed = false;
  scene.memory.candidacy.asked_at = scene.seen.now - 1s;
  EXPECT_THAT(decided(scene), FiredRule("guardian-not-armed"));
  scene.memory.candidacy.asked_at = scene.seen.now - 3 * scene.settings.dynamic.timing.ttl;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("guardian-never-armed"));
  EXPECT_TRUE(has<ReleaseLease>(decision));
}

TEST(Promotion, InAPauseOneThatFailedIsTriedAgainOnlyAfterAWhile) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.pause = true;
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {70}};
  scene.memory = decided(scene).memory;
  scene.memory.candidacy.failed_promotions = 1;
  scene.memory.starts.retry_at = scene.seen.now + 1s;
  EXPECT_THAT(decided(scene), FiredRule("promotion-failed-in-pause"));
  scene.memory.starts.retry_at = scene.seen.now;
  EXPECT_THAT(decided(scene), FiredRule("promote"));
}

TEST(Promotion, OnlyARequestThatIsInForceExcusesALag) {
  auto scene = a_winner_before_promotion();
  scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 2ULL * 1048576};
  scene.cluster.failover =
      FailoverKey{.candidate = MemberName("n1"), .scheduled_at = scene.seen.wall_now + 24h, .revision = {70}};
  EXPECT_THAT(decided(scene), FiredRule("lags-after-all"));
  scene.cluster.failover->scheduled_at = scene.seen.wall_now - 1ms;
  EXPECT_THAT(decided(scene), Not(FiredRule("lags-after-all")));
}

// If it lost the store right after its promotion, it would be the only one on record, and too far behind to lead.
TEST(Promotion, ALaggingCandidateOfAFailoverPublishesItsPositionFirst) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .revision = {60}};
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {70}};
  scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 4096};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("mark-own-position"));
  const auto writes = actions_of<WriteStatus>(decision);
  ASSERT_EQ(writes.size(), 1U);
  EXPECT_EQ(writes.front().status.optime, scene.seen.postgres.lsn);
}

TEST(Promotion, WhoBeginsTheSynchronousRecordWithALagIsNoOlderCopy) {
  for (const auto& [has_slots, has_kept_up] : {std::pair{true, false}, {false, false}, {false, true}}) {
    auto scene = a_winner_before_promotion();
    scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
    scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 4096};
    if (has_kept_up) scene.memory.evidence.kept_up_to = scene.seen.postgres.lsn;
    if (has_slots) scene.cluster.status.slots["n1"] = scene.cluster.status.optime;
    const auto decision = decided(scene);
    EXPECT_THAT(decision, FiredRule("mark-own-position"));
    const auto writes = actions_of<WriteStatus>(decision);
    ASSERT_EQ(writes.size(), 1u);
    scene.memory = decision.memory;
    scene.cluster.status = writes.front().status;
    EXPECT_THAT(decided(scene), FiredRule("write-sync-first"));
    scene.cluster.sync = {.leader = MemberName("n1"), .revision = {60}};
    scene.memory.evidence.kept_up_to = {};  // as after a restart of the agent
    EXPECT_THAT(decided(scene), FiredRule("promote"));
  }
}

TEST(Promotion, WhoLeftTheFailsafeTopologyGivesTheLockBack) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = std::map<MemberName, std::string>{{MemberName("n2"), "http://10.0.0.2:8008/patroni"}};
  EXPECT_THAT(decided(scene), FiredRule("no-longer-in-failsafe"));
  EXPECT_TRUE(has<ReleaseLease>(decided(scene)));
}

}  // namespace
}  // namespace matriarch::rules::testing
