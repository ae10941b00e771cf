#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Contains;
using ::testing::Not;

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

// Its agent has started anew, so only the store's history tells.
TEST(Race, AStandbyBeyondTheEndOfItsTimelineNeverLeadsByItself) {
  auto scene = a_leaderless_cluster();
  const auto [timeline, replayed] = std::pair(scene.seen.postgres.replica_timeline, scene.seen.postgres.replayed);
  scene.memory.role = model::Electing{scene.seen.now - 1h};
  scene.cluster.history = model::HistoryKey{.lines = {{.timeline = timeline, .lsn = replayed}}};
  EXPECT_THAT(decided(scene), FiredRule("take-lock")) << "it is merely behind";
  scene.cluster.history->lines.front().lsn.value -= 8;
  EXPECT_THAT(decided(scene), FiredRule("data-has-diverged"));
  scene.cluster.failover = model::FailoverKey{.candidate = MemberName("n1")};
  EXPECT_THAT(decided(scene), FiredRule("candidate-takes-lock"));
}

TEST(Race, AStandbyThatLacksATablespaceNeitherLeadsNorHoldsUpAnother) {
  const model::Troubles lacks{{model::TroubleKind::kTablespaceMissing, "it is an older copy"}};
  auto scene = a_leaderless_cluster();
  auto ahead = a_standby_at(scene, Lsn{0x5000001});
  ahead.troubles = lacks;
  scene.answers("n3", ahead);
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
  scene.memory.role = model::Electing{scene.seen.now - 1h};
  scene.seen.postgres.troubles = lacks;
  EXPECT_THAT(decided(scene), FiredRule("tablespace-missing"));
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
  scene.settings.dynamic.slots["changes"] =
      boost::json::object{{"type", "logical"}, {"database", "app"}, {"plugin", "pgoutput"}};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("take-lock")) << "the primary had none either";
  scene.cluster.status.slots["changes"] = Lsn{0x5000000};
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("peer-has-slots"));
  scene.cluster.members.at(MemberName("n3")).notes.copies_slots = true;
  EXPECT_THAT(decided(scene), FiredRule("take-lock")) << "it lacks them too";
  scene.cluster.members.at(MemberName("n3")).notes.copies_slots = false;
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

// n1 led, and was replaced while it hung. Its timeline has the number of n2's, and more WAL (simulation, seed 92049).
TEST(Race, AFormerPrimaryGetsNoVotesUntilItHasFollowedAgain) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {
      .leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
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
  scene.seen.divergence = DivergenceReport{
      .leader = MemberName("n2"), .verdict = DivergenceReport::Verdict::kNeedsRewind, .asked_at = scene.seen.now};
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
  EXPECT_EQ(
      boost::json::serialize(events[0].details),
      R"({"replaces":"n2","because":"no leader","election_ms":40,"promotion_ms":0,"how":"","timeline":1,"may_have_lost":true})");
}

TEST(Race, ASwitchoverInWhichThePrimaryDiedIsAFailover) {
  auto scene = a_healthy_leader();
  auto before = std::make_shared<Cluster>(scene.cluster);
  before->leader = LeaderKey{.name = MemberName("n2")};
  before->members[MemberName("n2")].notes.matriarch_version = "0.3.0";
  scene.memory.evidence.last_locked_view = before;
  scene.memory.role = model::Electing{scene.seen.now - 40ms};
  scene.seen.finished = FinishedTask{.request = {.kind = TaskKind::kPromote}};
  scene.cluster.failover = model::FailoverKey{.leader = MemberName("n2"), .candidate = MemberName("n1")};
  EXPECT_EQ(actions_of<RecordEvent>(decided(scene)).at(0).details.at("how"), "failover");
  scene.cluster.status.planned_ends.insert(scene.cluster.newest_timeline());
  EXPECT_EQ(actions_of<RecordEvent>(decided(scene)).at(0).details.at("how"), "switchover");
}

// n2 led for a moment, confirmed a commit, and was gone before it could record its timeline. n1 has more WAL, of the
// time before (simulation, seed 16497).
TEST(Race, ALaterTimelineIsNoVote) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {
      .leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.answers("n3", {.reachable = false});
  auto later = a_standby_at(scene, Lsn{0x4000000});
  later.timeline = {2};
  scene.answers("n2", later);
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));

  // And n2 is not kept from leading again by what n1 has.
  scene.seen.postgres.replica_timeline = scene.seen.postgres.received_timeline = scene.cluster.claimed_timeline = {3};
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

TEST(Race, NodesOutsideTheSynchronousSetStandBack) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n3")}, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("outside-sync"));
  scene.cluster.sync.voters = {MemberName("N1")};
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
  EXPECT_EQ(actions_of<AcquireLease>(decided(scene)).front().sync_revision, Revision{60});
}

// The leader's position runs ahead of what it confirmed. Whoever streamed as a voter has that; whoever was set back to
// a backup has not.
TEST(Race, AVoterNeedsNoBytesUnlessItWasSetBack) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  scene.cluster.status.optime = Lsn{scene.seen.postgres.lsn.value + 2ULL * 1048576};
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  scene.memory.evidence.kept_up_to = scene.seen.postgres.lsn;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.memory.evidence.kept_up_to.value += 1;
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
}

// What maximum_lag_on_failover allows is for nobody who confirms commits, also after its agent was restarted: the
// leader published how far it was.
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
  EXPECT_THAT(decision.warnings,
              Contains(::testing::HasSubstr("A manual failover to n1 promotes it anyway, and loses them")));
  // Also when what the leader published is gone meanwhile.
  auto later = scene;
  later.memory = decision.memory;
  later.cluster.status = {};
  EXPECT_THAT(decided(later), FiredRule("data-went-back"));
  // An operator who names it has his way.
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {70}};
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

// Its own position is published.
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
  scene.cluster.sync = {
      .leader = MemberName("n2"), .voters = {MemberName("n1"), MemberName("n3")}, .quorum = 1, .revision = {60}};
  scene.cluster.status.slots = {{"n1", Lsn{0x5000000}}, {"n3", Lsn{0x5000000}}};
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.cluster.status.slots["n3"].value += 8;
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
}

// It may have agreed to a primary that lost the store, and does not remember.
TEST(Failsafe, AnAgentThatHasJustStartedLeadsOnlyIfEverybodyAnswers) {
  auto scene = a_leaderless_cluster();
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe =
      std::map<MemberName, std::string>{{MemberName("n1"), "u"}, {MemberName("n2"), "u"}, {MemberName("n3"), "u"}};
  scene.seen.started_at = scene.seen.now - 1s;
  EXPECT_THAT(decided(scene), FiredRule("consent-may-be-forgotten"));
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.answers("n2", {.error = "connection refused"});
  scene.seen.started_at = scene.seen.now - scene.settings.dynamic.timing.ttl;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

TEST(Failsafe, AnAgentThatHasJustStartedDoesNotWaitForALeaderThatHasStopped) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe =
      std::map<MemberName, std::string>{{MemberName("n1"), "u"}, {MemberName("n2"), "u"}, {MemberName("n3"), "u"}};
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"), .candidate = MemberName("n1")};
  scene.seen.started_at = scene.seen.now - 1s;
  scene.seen.peers.erase(MemberName("n2"));
  EXPECT_TRUE(decided(scene).needs.poll_peers.contains(MemberName("n2")));
  scene.answers("n2", {.error = "PostgreSQL on that member is not answering queries", .has_stepped_down = true});
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));

  // Its service has ended. Its last word counts only for the newest timeline.
  scene.answers("n2", {.error = "connection refused"});
  auto before = std::make_shared<Cluster>(*scene.memory.evidence.last_locked_view);
  before->members[MemberName("n2")].notes.matriarch_version = "1";
  scene.memory.evidence.last_locked_view = before;
  scene.cluster.status.planned_ends = {scene.cluster.newest_timeline()};
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.cluster.claimed_timeline = {scene.cluster.newest_timeline().value + 1};
  EXPECT_THAT(decided(scene), FiredRule("consent-may-be-forgotten"));
}

TEST(Race, WithAsManyBytesTheLaterTimelineIsAhead) {
  auto scene = a_leaderless_cluster();
  scene.seen.peers.at(MemberName("n3")).timeline = {2};
  EXPECT_THAT(decided(scene), FiredRule("peer-ahead"));
}

TEST(Race, TheLeaderOnRecordWaitsForItsVotersWhereAFailoverMayBeForgotten) {
  auto scene = a_leaderless_cluster();
  const char* rule = "failover-may-be-forgotten";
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
  const auto leads_with = [&](auto change) {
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
  EXPECT_TRUE(leads_with([](auto& other) { other.cluster.sync.voters.clear(); })) << "there was nobody to fail over to";
  EXPECT_FALSE(leads_with([&](auto& other) { other.answers("n2", later); })) << "the voter went on";
  EXPECT_FALSE(leads_with([](auto& other) { other.answers("n2", {.reachable = true}); }))
      << "the voter's server is down";
  EXPECT_FALSE(leads_with([](auto& other) {
    other.seen.postgres.control->cluster_state = "shut down in recovery";
    other.seen.postgres.may_have_own_wal = true;
  })) << "its service was restarted while it waited";
  scene.memory = decision.memory;
  scene.answers("n3", {.reachable = false});
  EXPECT_THAT(decided(scene), FiredRule(rule)) << "n3 is silent now";
  EXPECT_TRUE(leads_with([](auto& other) { other.cluster.sync.revision = {61}; })) << "that was of another record";
}

TEST(Race, TheFormerPrimarysSiteGoesFirstUnlessItLags) {
  auto scene = a_leaderless_cluster();
  scene.settings.site = "B";
  scene.settings.tags.custom["failover_priority"] = 5;
  scene.member("n3").data["site"] = scene.cluster.status.current_site = "A";
  scene.answers("n3", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("peer-preferred"));
  scene.settings.site = "A";
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
  scene.settings.site = "B";
  scene.answers("n3", a_standby_at(scene, Lsn{0x4FFFF00}));
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

}  // namespace
}  // namespace matriarch::rules::testing
