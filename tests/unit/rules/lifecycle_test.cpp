// The thin path: a cluster is created, copied, led, lost and led again.
#include "model/timestamp.hpp"
#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

// ---- bootstrap -----------------------------------------------------------------------------------------------------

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
  scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kBootstrap}, .result = TaskResult::kFailed, .error = "initdb: disk full"};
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

// With the configuration in the store comes another ttl, and a new session, before the view shows what was written to /initialize.
TEST(Bootstrap, AClaimOutlivesTheSessionItWasMadeUnder) {
  auto scene = an_empty_node();
  scene.cluster.initialize = "";
  scene.cluster.initialize_session = kMySession;
  scene.cluster.initialize_revision = {4};
  scene.memory = decided(scene).memory;
  ASSERT_TRUE(scene.memory.bootstrap);
  scene.cluster.initialize_session = kMySession - 1;
  EXPECT_THAT(decided(scene), testing::Not(FiredRule("cluster-created-elsewhere")));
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

TEST(Identity, DataOfAnotherClusterIsRefused) {
  auto scene = a_streaming_replica();
  scene.cluster.initialize = "7000000000000000001";
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("other-data"));
  ASSERT_TRUE(has<Exit>(decision));
  EXPECT_FALSE(has<StartTask>(decision));
}

// ---- the race ------------------------------------------------------------------------------------------------------

TEST(StoreUnreachable, WhatWasDemotedIsStartedToBeRead) {
  auto scene = a_crashed_leader();
  scene.seen.store.reachable = false;
  scene.seen.postgres.role = PostgresRole::kDemoted;
  scene.seen.lease = {.outcome = LeaseOutcome::kUnreachable, .session = {kMySession}, .term = 50, .valid_until = scene.seen.now - 1ms};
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
  scene.seen.task = RunningTask{.request = {.kind = TaskKind::kDemote, .demote = DemoteMode::kGraceful}, .phase = TaskPhase::kStopping};
  EXPECT_TRUE(has<DisableWatchdog>(decided(scene)));
}

TEST(Watchdog, WakesBeforeAPrimaryIsStarted) {
  auto scene = a_crashed_leader();
  scene.memory.starts.recovering = true;
  EXPECT_THAT(decided(scene), FiredRule("restart-in-place"));
  EXPECT_TRUE(has<ActivateWatchdog>(decided(scene)));
}

TEST(Race, TheHealthiestStandbyTakesTheLock) {
  auto scene = a_leaderless_cluster();
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("take-lock"));
  EXPECT_THAT(decision, KeepsLease());
  EXPECT_TRUE(has<AcquireLease>(decision));
}

TEST(Race, AsksTheMembersFirst) {
  auto scene = a_leaderless_cluster();
  scene.seen.peers.clear();
  scene.seen.peers_asked_at = {};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("ask-members"));
  EXPECT_THAT(decision.needs.poll_peers, ::testing::UnorderedElementsAre(MemberName("n2"), MemberName("n3")));
  EXPECT_FALSE(has<AcquireLease>(decision));
}

TEST(Race, AnswersFromBeforeTheLeaderWasGoneDoNotCount) {
  auto scene = a_leaderless_cluster();
  scene.memory.role = model::Electing{scene.seen.now - 1ms};
  EXPECT_THAT(decided(scene), FiredRule("ask-members"));
}

TEST(Race, AStandbyAheadIsFollowed) {
  auto scene = a_leaderless_cluster();
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000001}));
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("peer-ahead"));
  EXPECT_THAT(decision, Says("following a different leader because i am not the healthiest node"));
  EXPECT_THAT(decision.notes, Contains("Wal position of n3 is ahead of my wal position"));
}

// It may not lead itself: everybody would wait for it for ever (simulation, seed 300292).
TEST(Race, AMemberAheadButOutsideTheFailsafeTopologyIsNotWaitedFor) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = std::map<MemberName, std::string>{{MemberName("n1"), "http://10.0.0.1:8008/patroni"}};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000001}));
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), Not(FiredRule("peer-ahead")));
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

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

TEST(Race, WalOnABranchThatWasLeftDoesNotCount) {
  auto scene = a_leaderless_cluster();
  scene.cluster.history = HistoryKey{.lines = {{.timeline = {1}, .lsn = Lsn{0x4000000}}}};
  scene.seen.postgres.replica_timeline = scene.seen.postgres.received_timeline = {2};
  auto stale = a_standby_at(scene, Lsn{0x6000000});
  stale.timeline = {1};
  scene.answers("n3", stale);
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

TEST(Race, ALivingPrimaryIsRespected) {
  auto scene = a_leaderless_cluster();
  scene.answers("n2", {.reachable = true, .in_recovery = false, .timeline = {1}});
  EXPECT_THAT(decided(scene), FiredRule("primary-still-alive"));
}

TEST(Race, ALaggingStandbyStandsBack) {
  auto scene = a_leaderless_cluster();
  scene.cluster.status.optime = Lsn{0x5000000 + 1048576};
  EXPECT_THAT(decided(scene), Not(FiredRule("lagging")));
  scene.cluster.status.optime = Lsn{0x5000000 + 1048577};
  EXPECT_THAT(decided(scene), FiredRule("lagging"));
}

TEST(Race, WithEqualWalTheHigherPriorityGoesFirst) {
  auto scene = a_leaderless_cluster();
  auto preferred = a_standby_at(scene, Lsn{0x5000000});
  preferred.tags.custom["failover_priority"] = 2;
  scene.answers("n3", preferred);
  EXPECT_THAT(decided(scene), FiredRule("peer-preferred"));
}

TEST(Race, WithEqualWalWhoeverHasTheLogicalSlotsGoesFirst) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.slots["changes"] = boost::json::object{{"type", "logical"}, {"database", "app"}, {"plugin", "pgoutput"}};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("take-lock")) << "the primary had none either";
  scene.cluster.status.slots["changes"] = Lsn{0x5000000};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("peer-has-slots"));
  scene.cluster.members.at(MemberName("n3")).data["copies_slots"] = true;
  EXPECT_THAT(decided(scene), FiredRule("take-lock")) << "it lacks them too";
  scene.cluster.members.at(MemberName("n3")).data.erase("copies_slots");
  scene.seen.postgres.slots = {{.name = "changes"}};
  EXPECT_THAT(decided(scene), FiredRule("take-lock")) << "they are here";
  scene.seen.postgres.slots.clear();
  scene.seen.now = *scene.memory.leaderless_since() + 500ms;
  EXPECT_THAT(decided(scene), FiredRule("take-lock")) << "it did not";
}

TEST(Race, ASilentOldLeaderIsNotWaitedForLong) {
  auto scene = a_leaderless_cluster();
  scene.seen.peers.erase(MemberName("n2"));
  scene.seen.peers_complete = false;
  EXPECT_THAT(decided(scene), FiredRule("await-members"));
  scene.seen.now += 300ms;
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

// The old leader stepped down in time, but its checkpoint and its stop took long.
TEST(Race, AScheduledSwitchoverGoesToItsCandidateHoweverLongTheLeaderTookToStop) {
  auto scene = a_leaderless_cluster();
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"), .candidate = MemberName("n3"), .scheduled_at = scene.seen.wall_now - 5min, .revision = {70}};
  EXPECT_THAT(decided(scene), Not(FiredRule("take-lock")));
  scene.cluster.failover->candidate = MemberName("n1");
  EXPECT_THAT(decided(scene), FiredRule("candidate-takes-lock"));
}

// The leader died before the time of the switchover: what it published last is no end (simulation, seed 402350).
TEST(Race, TheCandidateOfASwitchoverNeedsVotesWhereAQuorumConfirms) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"), .candidate = MemberName("n1"), .revision = {70}};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000001}));
  EXPECT_THAT(decided(scene), FiredRule("candidate-lacks-votes"));
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("candidate-takes-lock"));
}

// n1 led, and was replaced while it hung. Its timeline has the number of n2's, and more WAL (simulation, seed 92049).
TEST(Race, AFormerPrimaryGetsNoVotesUntilItHasFollowedAgain) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.seen.postgres.may_have_own_wal = true;
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
  scene.seen.postgres.may_have_own_wal = false;
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

// Streaming alone does not tell: also WAL of another timeline with the same number arrives for a moment.
TEST(Race, AFormerPrimaryIsComparedBeforeItsWalCountsAsTheLeaders) {
  auto scene = a_streaming_replica();
  EXPECT_FALSE(has<ForgetOwnWal>(decided(scene)));
  scene.seen.postgres.may_have_own_wal = true;
  const auto first_look = decided(scene);
  EXPECT_TRUE(first_look.needs.divergence_check);
  EXPECT_FALSE(has<ForgetOwnWal>(first_look));

  scene.memory = first_look.memory;
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
  EXPECT_FALSE(has<ForgetOwnWal>(decided(scene)));
  scene.seen.divergence->verdict = DivergenceReport::Verdict::kUnknown;
  EXPECT_FALSE(has<ForgetOwnWal>(decided(scene)));
  scene.seen.divergence->verdict = DivergenceReport::Verdict::kCompatible;
  EXPECT_TRUE(has<ForgetOwnWal>(decided(scene)));
}

TEST(Race, APromotionTellsWhomItReplacedAndHowLongItTook) {
  auto scene = a_healthy_leader();
  auto before = std::make_shared<Cluster>(scene.cluster);
  before->leader = LeaderKey{.name = MemberName("n2")};
  scene.memory.evidence.last_locked_view = before;
  scene.memory.role = model::Electing{scene.seen.now - 40ms};
  scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kPromote}};
  const auto decision = decided(scene);
  const auto events = actions_of<RecordEvent>(decision);
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(events[0].kind, "promoted");
  EXPECT_EQ(boost::json::serialize(events[0].details), R"({"replaces":"n2","because":"no leader","election_ms":40,"promotion_ms":0})");
}

// n2 led for a moment, confirmed a commit, and was gone before it could record its timeline. n1 has more WAL, of the time before
// (simulation, seed 16497).
TEST(Race, ALaterTimelineIsNoVote) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.answers("n3", {.reachable = false});
  auto later = a_standby_at(scene, Lsn{0x4000000});
  later.timeline = {2};
  scene.answers("n2", later);
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));

  // And n2 is not kept from leading again by what n1 has.
  scene.seen.postgres.replica_timeline = scene.seen.postgres.received_timeline = {3};
  scene.cluster.sync.leader = MemberName("n1");
  scene.cluster.sync.voters = {MemberName("n2"), MemberName("n3")};
  scene.answers("n2", a_standby_at(scene, Lsn{0x6000000}));
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

TEST(Race, WhoSaidThatItIsAPrimaryIsAskedAgain) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"), .revision = {70}};
  scene.answers("n2", {.reachable = true, .in_recovery = false, .timeline = {1}});
  EXPECT_THAT(decided(scene), FiredRule("primary-still-alive"));
  scene.seen.now += 10s;
  scene.seen.postgres.observed_at = scene.seen.now;
  EXPECT_THAT(decided(scene).needs.poll_peers, Contains(MemberName("n2")));
}

// n1 gave way to n3, who confirmed commits and died before it could clear the request: n1 needs the others' votes like anybody else.
TEST(Race, WhoGaveWayDoesNotTakeTheLockBackFromAPrimaryThatServed) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n3"), .revision = {70}};
  scene.answers("n2", {.reachable = false});
  scene.answers("n3", {.reachable = false});
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("take-it-back"));
  scene.cluster.sync = {.leader = MemberName("n3"), .voters = {MemberName("n1"), MemberName("n2")}, .quorum = 1, .revision = {71}};
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
}

TEST(Race, NodesOutsideTheSynchronousSetStandBack) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n3")}, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("outside-sync"));
  scene.cluster.sync.voters = {MemberName("N1")};
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
  EXPECT_EQ(actions_of<AcquireLease>(decided(scene)).front().sync_revision, Revision{60});
}

// ---- from the lock to the promotion --------------------------------------------------------------------------------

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
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .scheduled_at = scene.seen.wall_now + 24h, .revision = {70}};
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

// The leader's position runs ahead of what it confirmed. Whoever streamed as a voter has that; whoever was set back to a backup has not.
TEST(Race, AVoterNeedsNoBytesUnlessItWasSetBack) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 2 * 1048576};
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  scene.memory.evidence.kept_up_to = scene.seen.postgres.lsn;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.memory.evidence.kept_up_to.value += 1;
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
}

// What maximum_lag_on_failover allows is for nobody who confirms commits, also after its agent was restarted: the leader published how far it was.
TEST(Race, AVoterThatWasSetBackDoesNotLead) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  scene.cluster.status.slots["n1"] = scene.seen.postgres.lsn;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.cluster.status.slots["n1"].value += 8;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("data-went-back"));
  EXPECT_FALSE(has<AcquireLease>(decision));
  EXPECT_THAT(decision.warnings, Contains(::testing::HasSubstr("a failover to n1 makes it lead all the same")));
  // Also when what the leader published is gone meanwhile.
  auto later = scene;
  later.memory = decision.memory;
  later.cluster.status = {};
  EXPECT_THAT(decided(later), FiredRule("data-went-back"));
  // An operator who names it has his way.
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {70}};
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

// While the store was away nothing was published.
TEST(Race, AVoterThatNeverStreamedLetsTheFormerLeaderGoFirst) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  scene.cluster.status.slots["n1"] = scene.seen.postgres.lsn;
  scene.seen.postgres.received = {};
  EXPECT_THAT(decided(scene), FiredRule("former-leader-first"));
  auto as_far = scene, gone = scene, late = scene;
  as_far.answers("n2", a_standby_at(scene, scene.seen.postgres.lsn));
  gone.cluster.members.erase(MemberName("n2"));
  late.memory.role = model::Electing{late.seen.now - 11s};
  for (const auto& other : {as_far, gone, late}) EXPECT_TRUE(has<AcquireLease>(decided(other)));
}

// ... and the leader of before, for which its own position is published.
TEST(Race, AFormerLeaderThatWasSetBackDoesNotLead) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n3")}, .revision = {60}};
  scene.answers("n3", a_standby_at(scene, Lsn{0x4fffff0}));
  scene.cluster.status.slots["n1"] = scene.seen.postgres.lsn;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.cluster.status.slots["n1"].value += 8;
  EXPECT_THAT(decided(scene), FiredRule("data-went-back"));
}

// A whole page is flushed in the middle of a record; a server that was restarted ends before that record.
TEST(Race, TheBeginningOfARecordIsNoLoss) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  scene.cluster.status.slots["n1"] = Lsn{0x5000000};
  scene.seen.postgres.lsn = Lsn{0x4ffff80};
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

TEST(Race, AVoterThatWasSetBackHasNoVote) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.cluster.status.slots = {{"n1", Lsn{0x5000000}}, {"n3", Lsn{0x5000000}}};
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.cluster.status.slots["n3"].value += 8;
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
}

// The lease of a primary that believes in the pause ends nothing.
TEST(Race, AfterAPauseNobodyLeadsBeforeItsPrimaryWasHeard) {
  auto scene = a_leaderless_cluster();
  Cluster before = *scene.memory.evidence.last_locked_view;
  before.members.at(MemberName("n2")).paused = true;
  scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(before);
  scene.cluster.members.erase(MemberName("n2"));
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("pause-may-go-on"));
  EXPECT_FALSE(has<AcquireLease>(decision));
  // It was cut off before it could say that it had heard of the pause,
  before.members.at(MemberName("n2")).paused = false;
  before.config = ConfigKey{.document = {{"pause", true}}, .valid = true, .revision = {50}};
  scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(before);
  EXPECT_THAT(decided(scene), FiredRule("pause-may-go-on"));
  // also where it can confirm nothing: it still answers reads;
  auto synchronous = scene;
  synchronous.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  synchronous.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  synchronous.seen.now += 3600s;
  EXPECT_THAT(decided(synchronous), FiredRule("pause-may-go-on"));
  // or says that it is a standby,
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  const auto heard = decided(scene);
  EXPECT_THAT(heard, FiredRule("race-after-pause"));  // what others answered before counts no more
  scene.memory.evidence.pause.primary_has_stopped = heard.memory.evidence.pause.primary_has_stopped;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  // but said so before the pause was over;
  scene.memory.evidence.pause = {.ended_at = scene.seen.now};
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  // or it has published since that it knows, and went then.
  scene.add_member("n2", "primary", Lsn{0x5000000}).revision = {41};
  scene.memory.evidence.pause = {.primary_has_stopped = true};
  scene.answers("n2", {.error = "connection refused"});
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

// The pause ends while its primary still counts as the leader: by the members' consent, or because its lock outlasts its member key.
TEST(Race, APauseIsNotForgottenWhileItsPrimaryOutlastsItsKey) {
  for (const bool by_consent : {true, false}) {
    auto scene = a_streaming_replica();
    scene.member("n2").paused = true;
    scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(scene.cluster);
    scene.cluster.members.erase(MemberName("n2"));
    if (by_consent) {
      scene.cluster.leader.reset();
      scene.seen.failsafe = FailsafeRecord{.last_update = scene.seen.now, .name = MemberName("n2"), .conn_url = "postgres://10.0.0.2:5432/postgres"};
    }
    auto later = a_leaderless_cluster();
    later.cluster.members.erase(MemberName("n2"));
    later.memory.evidence.last_locked_view = decided(scene).memory.evidence.last_locked_view;
    EXPECT_THAT(decided(later), FiredRule("pause-may-go-on")) << by_consent;
  }
}

TEST(Race, AKeyFromBeforeAShortPauseDoesNotSayThatItIsOver) {
  auto scene = a_streaming_replica();
  Cluster in_pause = scene.cluster;
  in_pause.config = ConfigKey{.document = {{"pause", true}}, .valid = true, .revision = {50}};
  const auto remembered = scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(in_pause);
  scene.memory.evidence.pause.ended_at = scene.seen.now;
  auto later = a_leaderless_cluster();
  later.add_member("n2", "primary", Lsn{0x5000000});
  later.memory.evidence.last_locked_view = decided(scene).memory.evidence.last_locked_view;
  EXPECT_THAT(decided(later), FiredRule("pause-may-go-on"));
  // It writes its key, or keeps its lock.
  auto written = scene;
  written.member("n2").revision = {51};
  EXPECT_NE(decided(written).memory.evidence.last_locked_view, remembered);
  *scene.memory.evidence.pause.ended_at -= 2 * scene.settings.dynamic.timing.ttl;
  EXPECT_NE(decided(scene).memory.evidence.last_locked_view, remembered);
}

TEST(Follower, ForgetsThePrimaryOfAPauseOnBehalfOfPatroni) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.paused_primary = MemberName("n2");
  scene.settings.dynamic.document = {{"matriarch", {{"paused_primary", "n2"}}}};
  scene.cluster.config = ConfigKey{.document = scene.settings.dynamic.document, .valid = true, .revision = {50}};
  EXPECT_TRUE(has<WriteConfig>(decided(scene)));
  scene.member("n2").data["matriarch_version"] = "1";
  EXPECT_FALSE(has<WriteConfig>(decided(scene)));
}

TEST(Promotion, AnOlderCopyOfTheLastPrimaryLeavesTheLockToAStandbyThatHasMore) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .revision = {60}};
  scene.seen.postgres.received = {};
  scene.seen.postgres.control = ControlData{.cluster_state = "in production", .checkpoint_timeline = scene.seen.postgres.replica_timeline};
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
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.memory.rhythm.status_written_at = {};
  scene.seen.postgres.received = {};
  scene.seen.postgres.state_since = scene.seen.now - Milliseconds(14'000);
  scene.memory.candidacy.asked_at = {};
  scene.seen.postgres.control = ControlData{.cluster_state = "in production", .checkpoint_timeline = scene.seen.postgres.replica_timeline};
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
  EXPECT_FALSE(waits_with([](auto& other) { other.seen.postgres.state_since = other.seen.now - Milliseconds(15'000); }));
  EXPECT_FALSE(waits_with([](auto& other) { other.seen.postgres.control->cluster_state = "shut down"; }));
  EXPECT_FALSE(waits_with([](auto& other) { other.memory.rhythm.status_written_at = other.seen.now; }));
  EXPECT_FALSE(waits_with([](auto& other) { other.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {70}}; }));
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
  for (auto [scene, rule] : {std::pair(a_leaderless_cluster(), "failover-may-be-forgotten"), std::pair(a_winner_before_promotion(), "failover-forgotten-after-all")}) {
    scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
    scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2")}, .revision = {60}};
    scene.cluster.claimed_timeline = scene.seen.postgres.replica_timeline;
    scene.seen.postgres.received = {};
    scene.seen.postgres.control = ControlData{.cluster_state = "shut down", .checkpoint_timeline = scene.seen.postgres.replica_timeline};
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
      return ::testing::Value(other, FiredRule("take-lock")) || ::testing::Value(other, FiredRule("promote")) || ::testing::Value(other, FiredRule("write-sync-first"));
    };
    EXPECT_TRUE(leads_with([](auto& other) { other.answers("n2", a_standby_at(other, other.seen.postgres.lsn)); })) << "the voter stayed: n3 strays";
    EXPECT_TRUE(leads_with([&](auto& other) { other.cluster.claimed_timeline = later.timeline; })) << "the store knows that timeline";
    EXPECT_TRUE(leads_with([](auto& other) { other.seen.peers[MemberName("n3")].lsn.value -= 16; })) << "n3 has less";
    EXPECT_TRUE(leads_with([](auto& other) { other.cluster.sync.voters.clear(); })) << "there was nobody to fail over to";
    EXPECT_FALSE(leads_with([&](auto& other) { other.answers("n2", later); })) << "the voter went on";
    EXPECT_FALSE(leads_with([](auto& other) { other.answers("n2", {.reachable = true}); })) << "the voter's server is down";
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

TEST(PostgresDown, AStandbyStartsForALockHolderThatMayWaitForIt) {
  auto scene = a_streaming_replica();
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  scene.seen.postgres.control = ControlData{.cluster_state = "in archive recovery", .wal_log_hints = true};
  scene.memory.comparison.state = RewindState::kCheck;
  scene.member("n2").role = "replica";
  EXPECT_THAT(decided(scene), FiredRule("leader-not-a-primary-yet"));
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("start-standby"));
  scene.seen.postgres.may_have_own_wal = true;
  EXPECT_THAT(decided(scene), FiredRule("leader-not-a-primary-yet"));
}

// It has all that was published of it, and may be an older copy all the same.
TEST(Race, InASwitchoverWhoHasNotStreamedNeedsTheEndOfTheWal) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"), .revision = {70}};
  scene.add_member("n2", "demoted", Lsn{});
  scene.answers("n2", {.reachable = false});
  scene.seen.postgres.received = {};
  scene.cluster.status.slots["n1"] = scene.cluster.status.optime = scene.seen.postgres.lsn;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.cluster.status.optime.value += 8;
  EXPECT_THAT(decided(scene), FiredRule("former-leader-first"));
}

TEST(Race, WhoGaveWayLeavesTheLockToASuccessorThatServes) {
  auto scene = a_leaderless_cluster();
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .revision = {70}};
  scene.answers("n3", {.reachable = true, .in_recovery = false});
  EXPECT_THAT(decided(scene), FiredRule("successor-serves"));
}

TEST(Promotion, WhoLeftTheFailsafeTopologyGivesTheLockBack) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = std::map<MemberName, std::string>{{MemberName("n2"), "http://10.0.0.2:8008/patroni"}};
  EXPECT_THAT(decided(scene), FiredRule("no-longer-in-failsafe"));
  EXPECT_TRUE(has<ReleaseLease>(decided(scene)));
}

TEST(Follower, NotesThatItKeepsUp) {
  auto scene = a_streaming_replica();
  scene.memory.evidence.kept_up_to = {};
  scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 1};
  EXPECT_FALSE(decided(scene).memory.evidence.kept_up_to.known());
  scene.cluster.status.optime = scene.seen.postgres.lsn;
  EXPECT_EQ(decided(scene).memory.evidence.kept_up_to, scene.seen.postgres.lsn);
}

// Whoever agreed to a primary without store stands back for a ttl: giving way before that would leave nobody.
TEST(Leader, ASwitchoverWaitsUntilTheMembersAreFree) {
  auto scene = a_healthy_leader();
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n2"), .revision = {70}};
  scene.memory.primary.failsafe_asked_at = scene.seen.now - 1s;
  const auto waits = decided(scene);
  EXPECT_THAT(waits, FiredRule("request-awaits-consent"));
  EXPECT_THAT(waits, FiredRule("serve"));
  scene.memory.primary.failsafe_asked_at = scene.seen.now - 31s;
  EXPECT_THAT(decided(scene), FiredRule("give-way"));
}

// Right after a switchover the last answer of the candidate is from before it, and whole WAL files lie between.
TEST(Leader, AnAnswerThatIsOvertakenRefusesNothing) {
  auto scene = a_healthy_leader();
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n2"), .revision = {70}};
  scene.cluster.status.optime = Lsn{0x9000000};
  scene.answers("n2", a_standby_at(scene, Lsn{0x8000000}));
  scene.seen.peers.at(MemberName("n2")).asked_at = scene.seen.now - 1s;
  std::get<Leading>(scene.memory.role).request_seen_on = scene.cluster.failover->revision;
  scene.memory.rhythm.status_written_at = scene.seen.now - 500ms;
  EXPECT_EQ(decided(scene).needs.poll_peers.count(MemberName("n2")), 1u);
  scene.seen.peers.at(MemberName("n2")).asked_at = scene.seen.now - 50ms;
  EXPECT_THAT(decided(scene), FiredRule("request-impossible"));
}

TEST(Leader, ARequestIsNotRefusedForAnAnswerFromBeforeIt) {
  for (const bool is_reachable : {true, false}) {
    auto scene = a_healthy_leader();
    scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n2"), .revision = {70}};
    scene.cluster.status.optime = Lsn{0x9000000};
    scene.answers("n2", a_standby_at(scene, Lsn{0x8000000}));
    auto& answer = scene.seen.peers.at(MemberName("n2"));
    answer.reachable = is_reachable;
    answer.asked_at = scene.seen.now - 50ms;
    EXPECT_THAT(decided(scene), FiredRule("request-asks-members"));
    answer.asked_at = scene.seen.now;
    EXPECT_THAT(decided(scene), FiredRule("request-impossible"));
  }
}

// Once the key was gone somebody else may have led: only the race may create it again (S10, S11).
TEST(Leader, AScheduleIsNotMissedByASecondHoweverShortTheLoopIs) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.timing.loop_wait = 500ms;
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .scheduled_at = scene.seen.wall_now - 9s, .revision = {60}};
  EXPECT_THAT(decided(scene), ::testing::Not(FiredRule("request-stale")));
  scene.cluster.failover->scheduled_at = scene.seen.wall_now - 11s;
  EXPECT_THAT(decided(scene), FiredRule("request-stale"));
}

TEST(OwnKey, OfAnEarlierRunIsBoundAndNeverCreated) {
  auto scene = a_crashed_leader();
  scene.seen.lease = {};
  scene.seen.postgres.state = PostgresState::kCrashed;
  const auto asked = actions_of<AcquireLease>(decided(scene));
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_TRUE(asked.front().only_if_ours);
}

// ---- leading -------------------------------------------------------------------------------------------------------

TEST(Leader, ServesAndKeepsTheLease) {
  const auto decision = decided(a_healthy_leader());
  EXPECT_THAT(decision, Says("no action. I am (n1), the leader with the lock"));
  EXPECT_THAT(decision.actions, Contains(Action(GrantPermit{90s})));
}

// An outage that took the members' keys along must not leave a list of the leader alone (simulation, seed 77).
TEST(Leader, TheFailsafeTopologyKeepsMembersThatHaveNotComeBackYet) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = std::map<MemberName, std::string>{};
  for (const auto& [name, member] : scene.cluster.members) scene.cluster.failsafe->emplace(name, member.api_url);
  scene.cluster.failsafe->insert_or_assign(MemberName("n1"), scene.settings.restapi.api_url());
  scene.cluster.members.erase(MemberName("n3"));
  scene.memory.primary.leads_since = scene.seen.now - 1s;
  EXPECT_FALSE(has<WriteFailsafe>(decided(scene)));
  scene.memory.primary.leads_since = scene.seen.now - 61s;
  ASSERT_TRUE(has<WriteFailsafe>(decided(scene)));
  EXPECT_FALSE(actions_of<WriteFailsafe>(decided(scene)).front().members.contains(MemberName("n3")));
}

TEST(Pause, APromotionThatIsUnderWayKeepsTheLock) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.pause = true;
  scene.seen.postgres.role = PostgresRole::kPromoted;
  EXPECT_THAT(decided(scene), FiredRule("promoting-in-pause"));
  EXPECT_THAT(decided(scene), KeepsLease());
}

TEST(Pause, TheLeaderOfAStandbyClusterIsNotPromotedByARequest) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.pause = true;
  scene.settings.dynamic.standby_cluster = StandbyClusterSettings{.host = "elsewhere", .port = "5432"};
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {9}};
  EXPECT_THAT(decided(scene), Not(FiredRule("promote-in-pause")));
}

TEST(Leader, IsKilledAtOnceWhenTheLeaseRanOut) {
  auto scene = a_healthy_leader();
  scene.seen.lease.valid_until = scene.seen.now - 1ms;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("lease-ran-out"));
  EXPECT_TRUE(has<FencePostgres>(decision));
  EXPECT_THAT(decision, Not(KeepsLease()));
}

TEST(Leader, IsKilledAtOnceWhenAnotherLeads) {
  auto scene = a_healthy_leader();
  scene.led_by("n2");
  scene.seen.lease.outcome = LeaseOutcome::kLost;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("primary-without-lock"));
  EXPECT_TRUE(has<FencePostgres>(decision));
}

// Between the stop and the start of a restart no server runs: what comes up then would be a primary without the lease.
TEST(Leader, ALeaseThatEndsInTheMiddleOfARestartStopsTheRestart) {
  auto scene = a_healthy_leader();
  scene.seen.task = RunningTask{.request = {.kind = TaskKind::kRestart, .name = "restart", .role = PostgresRole::kPrimary}};
  scene.seen.lease.valid_until = scene.seen.now - 1ms;
  scene.seen.postgres.is_running = scene.seen.postgres.is_primary = false;
  EXPECT_THAT(decided(scene), FiredRule("lost-lock-before-start"));
  EXPECT_TRUE(has<CancelTask>(decided(scene)));
  scene.seen.postgres.is_running = true;
  EXPECT_THAT(decided(scene), FiredRule("lost-lock-during-task"));
  EXPECT_TRUE(has<FencePostgres>(decided(scene)));
}

TEST(Leader, AnOldViewDoesNotDemoteTheNewWinner) {
  auto scene = a_healthy_leader();
  scene.led_by("n2");
  scene.seen.lease.term = 150;
  EXPECT_THAT(decided(scene), FiredRule("view-older-than-lease"));
  EXPECT_FALSE(has<FencePostgres>(decided(scene)));
}

// A child of it crashed, and what followed died too: nothing says any more that it is starting.
TEST(Crash, AServerThatEndedWhileItStartedIsDown) {
  auto scene = a_crashed_leader();
  scene.seen.postgres.state = PostgresState::kStarting;
  EXPECT_THAT(decided(scene), FiredRule("postmaster-died"));
}

TEST(Leader, RestartsItsCrashedServerInPlaceWithoutSynchronousMode) {
  const auto decision = decided(a_crashed_leader());
  EXPECT_THAT(decision, Says("starting primary after failure"));
  EXPECT_EQ(task_in(decision)->kind, TaskKind::kStart);
  EXPECT_THAT(decision, KeepsLease());
}

TEST(Leader, HandsOverAfterACrashWhenASynchronousStandbyHasEverything) {
  auto scene = a_crashed_leader();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n3")}, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("ask-before-restart"));
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("give-way-after-crash"));
  EXPECT_TRUE(has<ReleaseLease>(decision));
}

// One of its processes crashed: PostgreSQL recovers by itself, mostly at once.
TEST(Leader, WaitsAMomentForAServerThatRecoversByItself) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.state = PostgresState::kStarting;
  scene.seen.postgres.state_since = scene.seen.now - 900ms;
  scene.seen.postgres.postmaster_start_time = "2030-03-04 10:00:00+00:00";
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n3")}, .revision = {60}};
  const auto waits = decided(scene);
  EXPECT_THAT(waits, FiredRule("still-starting"));
  EXPECT_LE(waits.wake_at, scene.seen.now + 100ms);
  scene.seen.postgres.state_since -= 100ms;
  EXPECT_THAT(decided(scene).needs.poll_peers, Contains(MemberName("n3")));
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("recovery-takes-long"));
  EXPECT_THAT(decision, KeepsLease());
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->demote, DemoteMode::kInPlace);
  scene.memory.starts.recovering = true;
  EXPECT_THAT(decided(scene), FiredRule("still-starting")) << "it was decided already to bring it up here";
  scene.memory.starts.recovering = false;
  scene.seen.postgres.postmaster_start_time.clear();
  EXPECT_THAT(decided(scene), FiredRule("still-starting")) << "an agent that has just begun does not know whether it serves";
  scene.seen.postgres.postmaster_start_time = "2030-03-04 10:00:00+00:00";
  scene.memory.starts.recovering = false;
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOff;
  EXPECT_THAT(decided(scene), FiredRule("still-starting")) << "a standby may lack commits";
}

// A full disk follows the primary from node to node: after three changes in ten minutes it stays.
TEST(Leader, StaysWhereItIsWhenThePrimaryMovedTooOften) {
  auto scene = a_crashed_leader();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n3")}, .revision = {60}};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  scene.cluster.history = HistoryKey{};
  for (std::uint32_t timeline = 1; timeline <= 3; ++timeline) {
    EXPECT_THAT(decided(scene), FiredRule("give-way-after-crash")) << timeline;
    scene.cluster.history->lines.push_back({.timeline = {timeline}, .lsn = {100}, .reason = "", .timestamp = format_timestamp(scene.seen.wall_now - 1min), .new_leader = "n2"});
  }
  EXPECT_THAT(decided(scene), FiredRule("restart-in-place"));
  scene.settings.dynamic.failover_backoff_after = 0;
  EXPECT_THAT(decided(scene), FiredRule("give-way-after-crash"));
  scene.settings.dynamic.failover_backoff_after = 3;
  scene.seen.wall_now += 10min;
  EXPECT_THAT(decided(scene), FiredRule("give-way-after-crash"));
}

TEST(Leader, IsKilledWhenItTakesNoConnections) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.unresponsive_after = 20s;
  scene.seen.postgres.unanswered_since = scene.seen.now - 19s;
  scene.seen.postgres.unanswered = 1;
  const auto waits = decided(scene);
  EXPECT_THAT(waits, FiredRule("serve"));
  EXPECT_LE(waits.wake_at, scene.seen.now + 1s);
  scene.seen.now += 1s;
  EXPECT_THAT(decided(scene), FiredRule("serve")) << "one attempt may fail by chance";
  scene.seen.postgres.unanswered = 2;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("unresponsive-too-long"));
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->demote, DemoteMode::kInPlace);
  scene.settings.dynamic.unresponsive_after = 0s;
  EXPECT_THAT(decided(scene), FiredRule("serve")) << "never";
}

TEST(Leader, IsNotKilledAgainAndAgainWhereThatDoesNotHelp) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.unanswered = 5;
  scene.seen.postgres.unanswered_since = scene.seen.now - 1min;
  scene.memory.starts.unresponsive_at = scene.seen.now - 3min;
  const auto asks = decided(scene);
  EXPECT_THAT(asks, FiredRule("serve"));
  EXPECT_THAT(asks.needs.poll_peers, Contains(MemberName("n2")));
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  const auto killed = decided(scene);
  EXPECT_THAT(killed, FiredRule("unresponsive-too-long"));

  auto down = a_crashed_leader();
  down.memory.starts.unresponsive_again = killed.memory.starts.unresponsive_again;
  down.answers("n2", a_standby_at(down, Lsn{0x5000000}));
  EXPECT_THAT(decided(down), FiredRule("give-way-after-crash"));
}

// The disk hangs, and pg_controldata with it.
TEST(PostgresDown, AHolderWhoseControlFileCannotBeReadGivesTheLockBack) {
  auto scene = a_crashed_leader();
  scene.seen.postgres.control.reset();
  scene.seen.postgres.state = PostgresState::kCrashed;
  scene.seen.postgres.state_since = scene.seen.now - 1s;
  EXPECT_THAT(decided(scene), FiredRule("pg-control-unknown"));
  scene.seen.postgres.state_since = scene.seen.now - 31s;
  EXPECT_TRUE(has<ReleaseLease>(decided(scene)));
}

TEST(Task, AHolderWhoseServerCannotBeLaunchedGivesTheLockBack) {
  auto scene = a_crashed_leader();
  scene.seen.task = RunningTask{.request = {.kind = TaskKind::kStart, .role = PostgresRole::kPrimary}, .started_at = scene.seen.now - 299s};
  EXPECT_THAT(decided(scene), FiredRule("lease-during-task"));
  scene.seen.task->started_at -= 1s;
  EXPECT_TRUE(has<ReleaseLease>(decided(scene)));
  scene.seen.postgres.is_running = true;
  EXPECT_THAT(decided(scene), FiredRule("lease-during-task"));
}

// One slow answer decides nothing, however long it is missing.
TEST(Leader, ServesOnWhileOnlyTheStatusQueryFails) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.query_failed = true;
  scene.seen.postgres.observed_at = scene.seen.now - 1h;
  EXPECT_THAT(decided(scene), FiredRule("serve"));
}

TEST(Leader, GivesTheLockBackWhenItsServerDoesNotStart) {
  auto scene = a_crashed_leader();
  scene.memory.starts.recovering = true;
  scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kStart}, .result = TaskResult::kFailed, .error = "FATAL"};
  EXPECT_THAT(decided(scene), Says("removed leader key after trying and failing to start postgres"));
}

// ---- following -----------------------------------------------------------------------------------------------------

TEST(Follower, StaysWithTheRightUpstream) {
  EXPECT_THAT(decided(a_streaming_replica()), Says("no action. I am (n1), a secondary, and following a leader (n2)"));
}

TEST(Follower, DoesNotTakeAPrimaryWithoutStoreForAKeyThatNeverExpires) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.leader.reset();
  scene.seen.failsafe = FailsafeRecord{.last_update = scene.seen.now - 1s, .name = MemberName("n2"), .conn_url = "postgres://10.0.0.2:5432/postgres",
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
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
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
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kCompatible, .asked_at = scene.seen.now};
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
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n2"), .says = "connection refused", .asked_at = scene.seen.now};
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
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRecovery, .asked_at = scene.seen.now};
  for (int attempt = 0; attempt < 5; ++attempt) {
    auto decision = decided(scene);
    EXPECT_THAT(decision, FiredRule("crash-recovery")) << attempt;
    scene.memory = decision.memory;
    scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kCrashRecovery}, .result = TaskResult::kFailed, .error = "lock file exists"};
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
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
  auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("rewind"));
  scene.memory = decision.memory;
  scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kRewind}, .result = TaskResult::kFailed, .rewind_impossible = true, .error = "permission denied"};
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
    scene.seen.divergence = DivergenceReport{.verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
    const auto task = task_in(decided(scene));
    ASSERT_TRUE(task);
    EXPECT_EQ(task->name, "running pg_rewind from remote member elsewhere");
    EXPECT_TRUE(task->upstream->remote);
  }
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
  scene.seen.postgres.complaint = "FATAL:  no pg_hba.conf entry for replication connection";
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
  scene.seen.postgres.complaint.clear();
  scene.seen.postgres.awaits_other_timeline = false;
  EXPECT_FALSE(task_in(decided(scene))) << "it is on the leader's timeline";
}

// Two nodes were promoted apart from each other, to timelines of the same number.
TEST(Follower, DataOfANamesakeIsNeverMixedIn) {
  auto scene = a_streaming_replica();
  scene.memory.comparison.state = RewindState::kCheck;
  scene.memory.comparison.wanted_at = scene.seen.now - 1s;
  scene.seen.divergence = DivergenceReport{.leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsCopy, .asked_at = scene.seen.now};
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("change-upstream"));
  EXPECT_EQ(actions_of<FollowByReload>(decision).front().upstream.host, "");
  EXPECT_FALSE(has<StartTask>(decision));
  scene.settings.postgresql.remove_data_directory_on_diverged_timelines = true;
  const auto task = task_in(decided(scene));
  ASSERT_TRUE(task);
  EXPECT_EQ(task->kind, TaskKind::kReinitialize);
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

TEST(Maintenance, OfThisMemberLeavesWhatIsStopped) {
  auto scene = a_streaming_replica();
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  scene.seen.postgres.control->cluster_state = "shut down in recovery";
  scene.memory.comparison.state = RewindState::kNotNeeded;
  scene.settings.dynamic.maintenance[MemberName("n1")] = {.by = "root@a"};
  EXPECT_THAT(decided(scene), FiredRule("down-in-maintenance"));
  EXPECT_FALSE(has<StartTask>(decided(scene)));
  scene.seen.postgres.data_directory = DataDirectory::kEmpty;
  EXPECT_THAT(decided(scene), FiredRule("empty-in-maintenance"));
}

TEST(Maintenance, EndsWhenItsTimeIsOver) {
  auto scene = a_healthy_leader();
  auto& dynamic = scene.settings.dynamic;
  dynamic.document = boost::json::parse(R"({"ttl": 30, "pause": true, "matriarch": {"pause": {"by": "a"}, "maintenance": {"n2": {}, "n3": {}}}})").as_object();
  scene.cluster.config = ConfigKey{.document = dynamic.document, .valid = true, .revision = {8}};
  dynamic.pause = true;
  dynamic.pause_note = {.until = scene.seen.wall_now - 1s, .by = "a"};
  dynamic.maintenance = {{MemberName("n2"), {.until = scene.seen.wall_now - 1s}}, {MemberName("n3"), {}}};
  auto decision = decided(scene);
  ASSERT_EQ(actions_of<WriteConfig>(decision).size(), 1u);
  EXPECT_EQ(boost::json::serialize(actions_of<WriteConfig>(decision).front().document), R"({"ttl":30,"matriarch":{"maintenance":{"n3":{}}}})");
  EXPECT_EQ(actions_of<WriteConfig>(decision).front().expected, Revision{8});
  // Patroni's tool ended the pause and left the note.
  dynamic.pause = false;
  dynamic.maintenance.clear();
  dynamic.document = boost::json::parse(R"({"ttl": 30, "matriarch": {"pause": {"by": "a"}}})").as_object();
  scene.cluster.config->document = dynamic.document;
  EXPECT_EQ(boost::json::serialize(actions_of<WriteConfig>(decided(scene)).front().document), R"({"ttl":30})");
}

TEST(Reinitialize, IsPossibleWhereNoSystemIdCanBeRead) {
  auto scene = a_streaming_replica();
  auto& postgres = scene.seen.postgres;
  postgres.is_running = postgres.is_primary = false;
  postgres.state = PostgresState::kStopped;
  postgres.system_id.reset();
  postgres.control.reset();
  EXPECT_THAT(decided(scene), FiredRule("system-id-unreadable"));
  scene.seen.wishes = {model::OperatorWish{.kind = model::OperatorWish::Kind::kReinitialize}};
  EXPECT_THAT(decided(scene), FiredRule("reinitialize"));
}

model::OperatorWish a_wish(model::OperatorWish::Kind kind, bool force = false) { return {.kind = kind, .id = 7, .force = force}; }
using Wish = model::OperatorWish::Kind;

Scene a_node_without_data() {
  auto scene = a_streaming_replica();
  scene.seen.postgres = {};
  scene.seen.postgres.data_directory = DataDirectory::kEmpty;
  return scene;
}

// By force the running copy is cancelled, once, and the new one is the one that was asked for.
TEST(Reinitialize, TakesTheSlotFromAFirstCopyAndFromAnEarlierReinitialization) {
  for (const auto kind : {TaskKind::kClone, TaskKind::kReinitialize}) {
    auto scene = a_node_without_data();
    scene.seen.task = RunningTask{.request = {.kind = kind, .name = "copy"}};
    scene.seen.wishes = {a_wish(Wish::kReinitialize)};
    EXPECT_FALSE(has<CancelTask>(decided(scene)));
    EXPECT_EQ(actions_of<AnswerWish>(decided(scene)).size(), 1u);
    scene.seen.wishes = {a_wish(Wish::kReinitialize, true)};
    EXPECT_TRUE(has<CancelTask>(decided(scene)));
    scene.seen.task->cancelled = true;
    EXPECT_FALSE(has<CancelTask>(decided(scene)));
    scene.seen.task.reset();
    scene.memory.starts.retry_at = scene.seen.now + 10s;
    const auto task = task_in(decided(scene));
    ASSERT_TRUE(task);
    EXPECT_EQ(task->kind, TaskKind::kReinitialize);
  }
}

TEST(Restart, IsRefusedAtOnceWhereThereIsNoData) {
  auto scene = a_node_without_data();
  scene.seen.wishes = {a_wish(Wish::kRestart)};
  EXPECT_THAT(decided(scene), FiredRule("nothing-to-restart"));
  EXPECT_EQ(actions_of<AnswerWish>(decided(scene)).at(0).status, 503);
}

TEST(Restart, StartsAStoppedServerInPause) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.pause = true;
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  EXPECT_FALSE(task_in(decided(scene)));
  scene.seen.wishes = {a_wish(Wish::kRestart)};
  EXPECT_EQ(task_in(decided(scene))->kind, TaskKind::kRestart);
  EXPECT_EQ(task_in(decided(scene))->role, PostgresRole::kReplica);
  // What was a primary comes back as one only if nobody leads.
  scene.seen.postgres.role = PostgresRole::kPrimary;
  EXPECT_EQ(task_in(decided(scene))->role, PostgresRole::kReplica);
  scene.cluster.leader.reset();
  EXPECT_EQ(task_in(decided(scene))->role, PostgresRole::kPrimary);
}

TEST(Restart, OfAStandbyNeedsNoLeader) {
  auto scene = a_leaderless_cluster();
  scene.seen.wishes = {a_wish(Wish::kRestart)};
  EXPECT_EQ(task_in(decided(scene))->kind, TaskKind::kRestart);
  scene.seen.wishes = {a_wish(Wish::kReinitialize)};
  EXPECT_THAT(decided(scene), FiredRule("reinitialize-refused"));
}

// It may have agreed to a primary that lost the store, and does not remember.
TEST(Failsafe, AnAgentThatHasJustStartedLeadsOnlyIfEverybodyAnswers) {
  auto scene = a_leaderless_cluster();
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = std::map<MemberName, std::string>{{MemberName("n1"), "u"}, {MemberName("n2"), "u"}, {MemberName("n3"), "u"}};
  scene.seen.started_at = scene.seen.now - 1s;
  EXPECT_THAT(decided(scene), FiredRule("consent-may-be-forgotten"));
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.answers("n2", {.error = "connection refused"});
  scene.seen.started_at = scene.seen.now - scene.settings.dynamic.timing.ttl;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

// Its agent was stopped, its server was not: in pause nobody else would stop it.
TEST(Pause, ARequestedFailoverWaitsForTheEndOfThePrimaryThatStillStreams) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.pause = true;
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1")};
  scene.seen.postgres.replication_state = ReplicationState::kStreaming;
  EXPECT_THAT(decided(scene), FiredRule("old-primary-still-runs"));
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));  // it has stepped down
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.answers("n2", {.error = "connection refused"});
  scene.seen.postgres.replication_state = ReplicationState::kNone;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

}  // namespace
}  // namespace matriarch::rules::testing
