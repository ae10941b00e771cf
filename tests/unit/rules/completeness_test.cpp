#include "succession/candidate.hpp"
#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::ElementsAre;

Scene restarted(Scene scene, const std::string& leader, const std::string& standby = {}) {
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName(leader), .revision = {60}};
  if (!standby.empty()) scene.cluster.sync.voters.emplace(standby);
  scene.seen.postgres.postmaster_start_time = "again";
  scene.seen.postgres.may_have_own_wal = leader == "n1";
  scene.memory.evidence.has_served = false;
  return scene;
}

PeerStatus unproven(const Scene& scene, int bytes_ahead = 0) {
  PeerStatus answer = a_standby_at(scene, {scene.seen.postgres.lsn.value + static_cast<std::uint64_t>(bytes_ahead)});
  answer.is_complete = false;
  return answer;
}

Scene leaderless_for(Scene scene, Milliseconds time) {
  scene.memory.role = Electing{scene.seen.now - time};
  return scene;
}

bool becomes_complete(Scene& scene) {
  scene.memory = decided(scene).memory;
  return succession::is_complete(scene.seen.postgres, scene.memory.evidence);
}

TEST(Completeness, NeedsTheLeadersPositionThenTheStoreAndLastsUntilARestart) {
  auto scene = restarted(a_streaming_replica(), "n2", "n1");
  EXPECT_THAT(decided(scene).needs.poll_peers, ElementsAre(MemberName("n2")));
  scene.answers("n2", {.reachable = true, .in_recovery = false, .timeline = {1}, .written = scene.seen.postgres.lsn});
  scene.seen.store.read_at = scene.seen.now - 1ms;
  EXPECT_TRUE(decided(scene).needs.linearizable_view);
  EXPECT_FALSE(becomes_complete(scene)) << "the store was read before the answer";
  scene.seen.store.read_at = scene.seen.now;
  auto replaced = scene, behind = scene;
  replaced.led_by("n3");
  replaced.member("n3").role = "primary";
  EXPECT_FALSE(becomes_complete(replaced));
  behind.seen.postgres.lsn.value -= 8;
  EXPECT_FALSE(becomes_complete(behind));
  EXPECT_TRUE(becomes_complete(scene));
  scene.seen.postgres.received_timeline = {2};
  EXPECT_TRUE(becomes_complete(scene));
  scene.seen.postgres.postmaster_start_time = "once more";
  scene.seen.postgres.state_since = scene.seen.now;
  EXPECT_FALSE(becomes_complete(scene));
}

TEST(Completeness, APrimaryKeepsItThroughACrashButNotThroughAStopInAPause) {
  auto scene = restarted(a_healthy_leader(), "n1");
  EXPECT_TRUE(becomes_complete(scene));
  scene.seen.postgres = a_crashed_leader().seen.postgres;
  EXPECT_THAT(decided(scene), FiredRule("restart-in-place"));
  scene.settings.dynamic.pause = true;
  EXPECT_FALSE(becomes_complete(scene));
}

TEST(Completeness, AKeyOfAnEarlierRunSparesNoRace) {
  EXPECT_THAT(decided(restarted(a_crashed_leader(), "n1")), FiredRule("start-read-only"));
  auto scene = restarted(a_winner_before_promotion(), "n1");
  EXPECT_THAT(decided(scene), FiredRule("promote"));
  scene.memory.role = Following{};
  EXPECT_THAT(decided(scene), FiredRule("not-elected"));
  scene.seen.postgres.role = PostgresRole::kStandbyLeader;
  EXPECT_THAT(decided(scene), FiredRule("promote"));
}

TEST(Completeness, NorDoesAKeyThatARestoredStoreBringsBack) {
  auto scene = a_winner_before_promotion();
  scene.memory.role = Following{};
  scene.seen.postgres.upstream = Upstream{.name = MemberName("n2"), .host = "n2"};
  EXPECT_THAT(decided(scene), FiredRule("not-elected"));
}

TEST(Completeness, ARestartedStandbyWaitsForTheFormerLeaderAndYieldsIfThatHasMore) {
  auto scene = restarted(a_leaderless_cluster(), "n2", "n1");
  EXPECT_THAT(decided(leaderless_for(scene, 14s)), FiredRule("await-every-member"));
  EXPECT_THAT(decided(leaderless_for(scene, 15s)), FiredRule("take-lock"));
  scene.answers("n2", unproven(scene, 8));
  EXPECT_THAT(decided(leaderless_for(scene, 15s)), FiredRule("not-the-furthest"));
  scene.answers("n2", unproven(scene));
  scene.answers("n3", {});
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

TEST(Completeness, TheCandidateOfASwitchoverNeedsACompleteVote) {
  auto scene = restarted(a_leaderless_cluster(), "n2", "n1");
  scene.cluster.failover = FailoverKey{.leader = MemberName("n2"), .candidate = MemberName("n1"), .revision = {70}};
  EXPECT_THAT(decided(scene), FiredRule("candidate-lacks-votes"));
  auto forced = scene;
  forced.cluster.failover->leader = {};
  EXPECT_THAT(decided(forced), FiredRule("candidate-takes-lock"));
  scene.answers("n2", a_standby_at(scene, scene.seen.postgres.lsn));
  EXPECT_THAT(decided(scene), FiredRule("candidate-takes-lock"));
}

TEST(Completeness, ALonePrimaryWaitsForLostMembersAndNotForRemovedOnes) {
  auto scene = restarted(a_leaderless_cluster(), "n1");
  scene.answers("n2", unproven(scene));
  scene.cluster.roster.entries[MemberName("n4")].state = RosterEntry::State::kLost;
  EXPECT_THAT(decided(scene), Says("waiting up to 15 s for these members to report their WAL positions: n4"));
  scene.cluster.roster.entries[MemberName("n4")].state = RosterEntry::State::kRemoved;
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

TEST(Completeness, APrimaryHasItFromItsFirstAnswerOn) {
  auto scene = restarted(a_healthy_leader(), "n1", "n2");
  scene.seen.postgres.query_failed = true;
  EXPECT_FALSE(becomes_complete(scene));
  scene.seen.postgres.query_failed = false;
  EXPECT_TRUE(becomes_complete(scene));
  scene.seen.postgres.query_failed = true;
  EXPECT_TRUE(becomes_complete(scene));
}

TEST(Completeness, APrimaryThatIsShownToBeAnOlderCopyNeverLeads) {
  for (const std::uint32_t timeline : {1U, 2U}) {
    auto scene = restarted(a_leaderless_cluster(), "n1");
    auto further = unproven(scene, 8);
    further.timeline = scene.cluster.claimed_timeline = {timeline};
    further.tags.custom["nofailover"] = true;
    scene.answers("n3", further);
    EXPECT_THAT(decided(scene).warnings, ::testing::Contains(::testing::HasSubstr("remove its nofailover tag")));
    scene.memory = decided(scene).memory;
    scene.answers("n3", {});
    EXPECT_THAT(decided(leaderless_for(scene, 10min)), FiredRule("leader-is-older-copy"));
    scene.member("n3").notes.own_wal = true;
    EXPECT_THAT(decided(leaderless_for(scene, 15s)), FiredRule("take-lock")) << "it wrote that itself";
  }
}

TEST(Completeness, FromOutsideTheSetOnlyTheFurthestLeadsAndOnlyWithoutCompleteVotes) {
  auto scene = restarted(a_leaderless_cluster(), "n2");
  scene.seen.postgres.lsn.value += 16;
  for (const PeerStatus& answer : {PeerStatus{}, unproven(scene), a_standby_at(scene, unproven(scene, -8).lsn)}) {
    scene.answers("n2", answer);
    EXPECT_THAT(decided(leaderless_for(scene, 10min)), FiredRule("outside-sync"));
  }
  scene.answers("n2", unproven(scene, -8));
  ASSERT_THAT(decided(scene), FiredRule("take-lock"));
  auto winner = restarted(a_winner_before_promotion(), "n2");
  winner.memory = decided(scene).memory;
  EXPECT_THAT(decided(winner), FiredRule("write-sync-first"));
  winner.cluster.sync.revision = {61};
  EXPECT_THAT(decided(winner), FiredRule("no-longer-in-sync-set"));
}

TEST(Completeness, APositionThatMayBeTooLowProvesNothing) {
  auto scene = restarted(a_leaderless_cluster(), "n2", "n3");
  scene.seen.postgres.lsn.value += 16;
  auto replaying = unproven(scene, -8);
  replaying.may_have_unread_wal = true;
  scene.answers("n3", replaying);
  EXPECT_THAT(decided(leaderless_for(scene, 10min)), FiredRule("outside-sync"));
  EXPECT_THAT(decided(restarted(scene, "n1", "n3")), FiredRule("await-every-member"));
  scene.cluster.sync.voters.emplace("n1");
  scene.cluster.sync.quorum = 1;
  EXPECT_THAT(decided(leaderless_for(scene, 10min)), FiredRule("votes-missing"));
}

// The last leader may be a snapshot that only this standby gives away (simulation, seed 726949972).
TEST(Completeness, AStandbyThatHasNotReplayedWhatItHadIsWaitedFor) {
  auto scene = restarted(a_leaderless_cluster(), "n1", "n3");
  scene.cluster.status.slots["n3"] = scene.seen.postgres.lsn;
  auto behind = unproven(scene, -8);
  scene.answers("n3", behind);
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
  behind.may_have_unread_wal = true;
  scene.answers("n3", behind);
  EXPECT_THAT(decided(scene), FiredRule("await-every-member"));
}

TEST(Completeness, TheRestOfAnUnfinishedRecordShowsNoOlderCopy) {
  auto scene = restarted(a_leaderless_cluster(), "n1", "n3");
  auto answer = a_standby_at(scene, unproven(scene, 1 << 20).lsn);
  answer.replay = Replay{.position = scene.seen.postgres.lsn};
  answer.tags.custom["nofailover"] = true;
  scene.answers("n3", answer);
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

TEST(Completeness, NobodyYieldsToAPatroniOutsideTheSet) {
  auto scene = leaderless_for(restarted(a_leaderless_cluster(), "n2", "n1"), 15s);
  scene.answers("n3", unproven(scene, 8));
  EXPECT_THAT(decided(scene), FiredRule("not-the-furthest"));
  scene.seen.peers.at(MemberName("n3")).is_complete.reset();
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
}

}  // namespace
}  // namespace matriarch::rules::testing
