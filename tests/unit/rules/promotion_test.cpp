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

TEST(Promotion, OnlyARequestThatIsInForceExcusesALag) {
  auto scene = a_winner_before_promotion();
  scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 2 * 1048576};
  scene.cluster.failover =
      FailoverKey{.candidate = MemberName("n1"), .scheduled_at = scene.seen.wall_now + 24h, .revision = {70}};
  EXPECT_THAT(decided(scene), FiredRule("lags-after-all"));
  scene.cluster.failover->scheduled_at = scene.seen.wall_now - 1ms;
  EXPECT_THAT(decided(scene), Not(FiredRule("lags-after-all")));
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

TEST(Promotion, AnOlderCopyOfTheLastPrimaryLeavesTheLockToAStandbyThatHasMore) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .revision = {60}};
  scene.seen.postgres.received = {};
  scene.seen.postgres.control =
      ControlData{.cluster_state = "in production", .checkpoint_timeline = scene.seen.postgres.replica_timeline};
  scene.seen.peers.clear();
  EXPECT_THAT(decided(scene), FiredRule("ask-for-heir"));
  for (const char* name : {"n2", "n3"}) scene.answers(name, a_standby_at(scene, scene.seen.postgres.lsn));
  EXPECT_THAT(decided(scene), FiredRule("promote"));
  scene.answers("n3", a_standby_at(scene, Lsn{scene.seen.postgres.lsn.value + 8}));
  const auto decision = decided(scene);
  ASSERT_THAT(decision, FiredRule("standby-has-what-was-lost"));
  EXPECT_THAT(actions_of<WriteSync>(decision).front().voters, ::testing::ElementsAre(MemberName("n3")));
  // Not where its own WAL may still be replayed.
  auto replaying = scene;
  replaying.seen.postgres.control->cluster_state = "in archive recovery";
  EXPECT_THAT(decided(replaying), FiredRule("promote"));
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n3")}, .revision = {61}};
  EXPECT_TRUE(has<ReleaseLease>(decided(scene)));
}

TEST(Promotion, TheLastPrimaryThatIsBackAfterACrashWaitsForItsVoters) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {
      .leader = MemberName("n1"), .voters = {MemberName("n2"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.memory.rhythm.status_written_at = {};
  scene.seen.postgres.received = {};
  scene.seen.postgres.state_since = scene.seen.now - Milliseconds(14'000);
  scene.memory.candidacy.asked_at = {};
  scene.seen.postgres.control =
      ControlData{.cluster_state = "in production", .checkpoint_timeline = scene.seen.postgres.replica_timeline};
  scene.answers("n2", a_standby_at(scene, scene.seen.postgres.lsn));
  scene.answers("n3", {.reachable = false});
  EXPECT_THAT(decided(scene), FiredRule("standbys-are-silent"));
  const auto waits_with = [&](auto change) {
    auto changed = scene;
    change(changed);
    return ::testing::Value(decided(changed), FiredRule("standbys-are-silent"));
  };
  EXPECT_TRUE(waits_with([](auto& other) { other.answers("n3", {.reachable = true}); })) << "its server is down";
  EXPECT_FALSE(waits_with([](auto& other) { other.answers("n3", a_standby_at(other, other.seen.postgres.lsn)); }));
  EXPECT_FALSE(waits_with([](auto& other) { other.cluster.sync.quorum = 0; })) << "each voter has every commit";
  EXPECT_FALSE(waits_with([](auto& other) { other.cluster.sync.voters.clear(); }));
  EXPECT_FALSE(
      waits_with([](auto& other) { other.seen.postgres.state_since = other.seen.now - Milliseconds(15'000); }));
  EXPECT_FALSE(waits_with([](auto& other) { other.seen.postgres.control->cluster_state = "shut down"; }));
  EXPECT_FALSE(waits_with([](auto& other) { other.memory.rhythm.status_written_at = other.seen.now; }));
  EXPECT_FALSE(waits_with(
      [](auto& other) { other.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {70}}; }));
}

TEST(Promotion, ACopyFromBeforeThePromotionLeavesTheLockToAStandbyOnItsTimeline) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .revision = {60}};
  scene.memory.evidence.sync_revision_won_on = scene.cluster.sync.revision;
  scene.memory.rhythm.status_written_at = {};
  scene.seen.postgres.state_since = scene.seen.now;
  scene.cluster.claimed_timeline = {scene.seen.postgres.replica_timeline.value + 1};
  scene.answers("n2", a_standby_at(scene, scene.seen.postgres.lsn));
  scene.answers("n3", {.reachable = false});
  EXPECT_THAT(decided(scene), FiredRule("standbys-are-silent"));
  auto just_elected = scene;
  just_elected.memory.candidacy.asked_at = scene.seen.now;
  just_elected.memory.evidence.sync_revision_won_on = {59};
  EXPECT_THAT(decided(just_elected), FiredRule("promote"));
  auto later = a_standby_at(scene, Lsn{scene.seen.postgres.lsn.value + 8});
  later.timeline = scene.cluster.claimed_timeline;
  scene.answers("n3", later);
  EXPECT_THAT(decided(scene), FiredRule("standby-has-what-was-lost"));
  scene.member("n3").data["own_wal"] = true;
  EXPECT_THAT(decided(scene), FiredRule("promote"));
}

TEST(Promotion, TheLeaderOnRecordWaitsForItsVotersWhereAFailoverMayBeForgotten) {
  for (auto [scene, rule] : {std::pair(a_leaderless_cluster(), "failover-may-be-forgotten"),
                             std::pair(a_winner_before_promotion(), "failover-forgotten-after-all")}) {
    scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
    scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2")}, .revision = {60}};
    scene.cluster.claimed_timeline = scene.seen.postgres.replica_timeline;
    scene.seen.postgres.received = {};
    scene.seen.postgres.control =
        ControlData{.cluster_state = "shut down", .checkpoint_timeline = scene.seen.postgres.replica_timeline};
    scene.answers("n2", {.reachable = false});
    auto later = a_standby_at(scene, Lsn{scene.seen.postgres.lsn.value + 8});
    later.timeline = {scene.cluster.claimed_timeline.value + 1};
    scene.answers("n3", later);
    const auto decision = decided(scene);
    EXPECT_THAT(decision, FiredRule(rule));
    EXPECT_FALSE(has<AcquireLease>(decision) || has<WriteSync>(decision));
    const auto leads_with = [&, &scene = scene](auto change) {
      auto changed = scene;
      change(changed);
      const auto other = decided(changed);
      return ::testing::Value(other, FiredRule("take-lock")) || ::testing::Value(other, FiredRule("promote")) ||
             ::testing::Value(other, FiredRule("write-sync-first"));
    };
    EXPECT_TRUE(leads_with([](auto& other) { other.answers("n2", a_standby_at(other, other.seen.postgres.lsn)); }))
        << "the voter stayed: n3 strays";
    EXPECT_TRUE(leads_with([&](auto& other) { other.cluster.claimed_timeline = later.timeline; }))
        << "the store knows that timeline";
    EXPECT_TRUE(leads_with([](auto& other) { other.seen.peers[MemberName("n3")].lsn.value -= 16; })) << "n3 has less";
    EXPECT_TRUE(leads_with([](auto& other) { other.cluster.sync.voters.clear(); }))
        << "there was nobody to fail over to";
    EXPECT_FALSE(leads_with([&](auto& other) { other.answers("n2", later); })) << "the voter went on";
    EXPECT_FALSE(leads_with([](auto& other) { other.answers("n2", {.reachable = true}); }))
        << "the voter's server is down";
    EXPECT_FALSE(leads_with([](auto& other) {
      other.seen.postgres.control->cluster_state = "shut down in recovery";
      other.seen.postgres.may_have_own_wal = true;
    })) << "its service was restarted while it waited";
    if (has<ReleaseLease>(decision)) continue;
    scene.memory = decision.memory;
    scene.answers("n3", {.reachable = false});
    EXPECT_THAT(decided(scene), FiredRule(rule)) << "n3 is silent now";
    EXPECT_TRUE(leads_with([](auto& other) { other.cluster.sync.revision = {61}; })) << "that was of another record";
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
