// Synchronous replication: what a serving primary writes where, and in which order.
#include "rules/sync/sync_names.hpp"
#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Contains;
using ::testing::Not;
using Set = std::set<MemberName>;

Set names(std::initializer_list<const char*> texts) {
  Set result;
  for (const char* text : texts) result.insert(MemberName(text));
  return result;
}

// ---- the text ------------------------------------------------------------------------------------------------------

TEST(SyncNames, AreWrittenAsPostgresReadsThem) {
  EXPECT_EQ(sync_names_text(names({"a"}), 1, false), "a");
  EXPECT_EQ(sync_names_text(names({"b", "a"}), 2, false), "2 (a,b)");
  EXPECT_EQ(sync_names_text(names({"a"}), 1, true), "ANY 1 (a)");
  EXPECT_EQ(sync_names_text(names({"n-1"}), 1, false), "\"n-1\"");
  EXPECT_EQ(sync_names_text(names({"first"}), 1, false), "\"first\"");
  EXPECT_EQ(sync_names_text(names({"a\"b"}), 1, false), "\"a\"\"b\"");
  EXPECT_EQ(sync_names_text({}, 0, false), "");
  EXPECT_EQ(sync_names_text({}, 1, false), kNobody);
  EXPECT_EQ(sync_names_text(names({"*"}), 1, false), kNobody);
}

// ---- priority mode -------------------------------------------------------------------------------------------------

Scene a_synchronous_leader(std::initializer_list<const char*> voters, const std::string& text) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = names(voters), .revision = {60}};
  scene.seen.postgres.sync_names = parse_sync_names(text);
  for (const char* name : {"n2", "n3"}) {
    const bool is_listed = scene.seen.postgres.sync_names.members.contains(MemberName(name));
    const Lsn lsn{0x5000000};
    scene.seen.postgres.wal_senders.push_back({.pid = 1, .application_name = MemberName(name), .sync_state = is_listed ? SyncState::kSync : SyncState::kAsync, .write = lsn, .flush = lsn, .replay = lsn});
  }
  scene.memory.sync = {.text = text, .changed_at = scene.seen.now - 10s, .flush_at_change = Lsn{0x4000000}};
  for (const auto& name : scene.seen.postgres.sync_names.members) scene.memory.sync.ready.insert(name);
  return scene;
}

void disconnect(Scene& scene, const std::string& name) {
  std::erase_if(scene.seen.postgres.wal_senders, [&](const WalSender& sender) { return sender.application_name.text == name; });
}

TEST(Protection, IsToldOnlyWhenAStandbyConfirmsAgain) {
  const auto tells = [](Scene scene) {
    scene.memory.primary.is_unprotected = true;
    return std::ranges::contains(actions_of<RecordEvent>(decided(scene)), "protected", &RecordEvent::kind);
  };
  EXPECT_TRUE(tells(a_synchronous_leader({"n2"}, "n2")));
  auto scene = a_synchronous_leader({}, "");
  scene.seen.postgres.wal_senders.clear();
  EXPECT_FALSE(tells(scene));
  scene.seen.postgres.is_primary = false;
  EXPECT_FALSE(tells(scene)) << "it has stepped down";
  scene.seen.postgres.is_primary = true;
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOff;
  EXPECT_FALSE(tells(scene)) << "it is only no longer asked for";
}

TEST(Priority, PrefersAStandbyWhoseNameNoStrangerBears) {
  auto scene = a_synchronous_leader({}, "");
  auto& senders = scene.seen.postgres.wal_senders;
  senders.front().slot = "n2";
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"n2"})));
  senders.push_back({.pid = 2, .application_name = MemberName("N2"), .flush = senders.front().flush});
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"n3"})));
}

TEST(Priority, AStrangerDoesNotStandInForAMemberThatIsAway) {
  auto scene = a_synchronous_leader({}, "");
  disconnect(scene, "n3");
  scene.seen.postgres.slots = {{.name = "n2"}};
  scene.cluster.members.at(MemberName("n2")).data = {{"state", "running"}};
  EXPECT_FALSE(has<SetSyncNames>(decided(scene)));
}

TEST(Priority, AVoterWhoseNameAStrangerBearsLeavesTheRecordBeforeItsReplacementIsNamed) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  auto& senders = scene.seen.postgres.wal_senders;
  senders.front().slot = "n2";
  senders.push_back({.pid = 2, .application_name = MemberName("n2"), .flush = senders.front().flush});
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
}

TEST(Priority, BeginsWithARecordOfTheLeaderAlone) {
  auto scene = a_synchronous_leader({}, "");
  scene.cluster.sync = {};
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1")})));
}

TEST(Priority, CommitsWaitForAStandbyBeforeItIsRecorded) {
  auto scene = a_synchronous_leader({}, "");
  const auto decision = decided(scene);
  EXPECT_THAT(decision.actions, Contains(Action(SetSyncNames{"n2"})));
  EXPECT_FALSE(has<WriteSync>(decision));
}

TEST(Priority, AStandbyIsRecordedOnlyAfterItCaughtUp) {
  auto scene = a_synchronous_leader({}, "n2");
  scene.memory.sync.ready.clear();
  scene.memory.sync.flush_at_change = Lsn{0x5000001};
  EXPECT_FALSE(has<WriteSync>(decided(scene)));
  scene.seen.postgres.wal_senders[0].flush = Lsn{0x5000001};
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .voters = names({"n2"}), .expected = {60}})));
}

// The setting is in effect, but the server may not make commits wait for it yet: what is confirmed meanwhile waited for nobody.
TEST(Priority, NoProofBeginsBeforeCommitsWait) {
  auto scene = a_synchronous_leader({}, "n2");
  scene.memory.sync.ready.clear();
  scene.memory.sync.flush_at_change = Lsn{};
  scene.seen.postgres.observed_at = scene.seen.now;
  scene.seen.postgres.sync_names_pending = true;
  EXPECT_THAT(decided(scene), Not(FiredRule("sync-flush-measured")));
  EXPECT_TRUE(decided(scene).needs.fresh_positions);
  scene.seen.postgres.sync_names_pending = false;
  EXPECT_THAT(decided(scene), FiredRule("sync-flush-measured"));
}

TEST(Priority, TheProofIsEarnedAnewAfterEveryChangeOfNames) {
  auto scene = a_synchronous_leader({}, "n2");
  scene.memory.sync.text = "n3";
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("sync-names-in-effect"));
  EXPECT_FALSE(has<WriteSync>(decision));
  EXPECT_TRUE(decision.memory.sync.ready.empty());
}

TEST(Priority, ADeadStandbyLeavesTheRecordFirstAndTheNamesThen) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  disconnect(scene, "n2");
  auto decision = decided(scene);
  EXPECT_THAT(decision.actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
  EXPECT_FALSE(has<SetSyncNames>(decision)) << "commits must not be confirmed without n2 while it may be promoted";
  scene.cluster.sync.voters.clear();
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"n3"})));
}

// A new primary finds the names in force that make its commits wait, and says so too; but not while its standbys still turn to it.
TEST(Strict, ItIsSaidOnceThatNobodyMayConfirm) {
  const auto warns = [](const Decision& decision) {
    return std::any_of(decision.warnings.begin(), decision.warnings.end(), [](const auto& text) {
      return text.starts_with("No active replication connections from Patroni members and synchronous_mode_strict is requested");
    });
  };
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.settings.dynamic.synchronous_mode_strict = true;
  EXPECT_FALSE(warns(decided(scene)));
  for (const char* name : {"n2", "n3"}) disconnect(scene, name);
  scene.memory.primary.promoted_at = scene.seen.now;
  EXPECT_FALSE(warns(decided(scene)));
  scene.seen.now += 1h;
  scene.seen.lease.valid_until = scene.seen.now + 25s;
  const auto decision = decided(scene);
  EXPECT_TRUE(warns(decision));
  scene.memory = decision.memory;
  EXPECT_FALSE(warns(decided(scene)));
}

// It may come back as an older copy of itself: what it had is published at once, and stays published as long as it may be promoted.
TEST(Status, KeepsHowFarAVoterWas) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.memory.primary.leads_since = scene.seen.now - 1s;
  scene.seen.postgres.slots = {{.name = "n2", .restart_lsn = Lsn{0x5000000}}};
  scene.cluster.status.slots = {{"n1", Lsn{0x5000000}}, {"n2", Lsn{0x4ffff00}}};
  scene.cluster.status.retain_slots = {"n1", "n2"};
  EXPECT_FALSE(has<WriteStatus>(decided(scene))) << "positions alone are written once a loop_wait";
  disconnect(scene, "n2");
  const auto left = actions_of<WriteStatus>(decided(scene));
  ASSERT_EQ(left.size(), 1u);
  EXPECT_EQ(left.front().status.slots.at("n2"), Lsn{0x5000000});
  scene.cluster.status = left.front().status;
  scene.seen.postgres.slots.front().restart_lsn = Lsn{0x3000000};
  scene.memory.rhythm.status_written_at = scene.seen.now - 1s;
  scene.memory.rhythm.status_term = scene.seen.lease.term;
  scene.memory.rhythm.status_optime = scene.cluster.status.optime;
  scene.seen.postgres.lsn = Lsn{0x5000100};
  scene.seen.now += 1min;
  scene.seen.lease.valid_until = scene.seen.now + 25s;
  const auto later = actions_of<WriteStatus>(decided(scene));
  ASSERT_EQ(later.size(), 1u);
  EXPECT_EQ(later.front().status.slots.at("n2"), Lsn{0x5000000});
}

TEST(Status, SaysHowFarAVoterIsAlsoWithoutPublishedSlots) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.memory.rhythm.status_written_at = scene.seen.now - 1h;
  scene.cluster.status.slots.clear();
  for (auto& sender : scene.seen.postgres.wal_senders) sender.flush = Lsn{0x4ffff80};
  scene.seen.postgres.slots = {{.name = "n2", .restart_lsn = Lsn{0x4ffff00}}};
  const auto published = [&] { return actions_of<WriteStatus>(decided(scene)).at(0).status.slots.at("n2"); };
  scene.settings.dynamic.member_slots_ttl = 0ms;
  EXPECT_EQ(published(), Lsn{0x4ffff00});
  scene.settings.dynamic.use_slots = false;
  EXPECT_EQ(published(), Lsn{0x4ffff80}) << "a slot that is left over stands still";
}

TEST(Priority, AStandbyWhoseDiskIsFullMakesWayForASoundOne) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.cluster.members[MemberName("n3")] = scene.member("n2");
  scene.member("n3").name = MemberName("n3");
  auto sender = scene.seen.postgres.wal_senders.front();
  sender.application_name = MemberName("n3");
  sender.sync_state = SyncState::kAsync;
  scene.seen.postgres.wal_senders.push_back(sender);
  const auto changes = [&] { return has<WriteSync>(decided(scene)) || has<SetSyncNames>(decided(scene)); };
  EXPECT_FALSE(changes());
  scene.member("n2").notes.disk_trouble = true;
  EXPECT_TRUE(changes());
  scene.member("n3").notes.disk_trouble = true;
  EXPECT_FALSE(changes());
  scene.member("n2").notes.lacks_slots = "changes";
  EXPECT_TRUE(changes()) << "of two alike, the one with the logical slots";
}

// Nothing ends the connection of a standby whose machine is gone.
TEST(Priority, AStandbyThatNeitherConfirmsNorAnswersIsNotWaitedForLong) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.seen.postgres.commits_hang_since = scene.seen.now - 500ms;
  scene.seen.postgres.lsn = Lsn{0x5000100};
  const auto asks = decided(scene);
  EXPECT_THAT(asks, FiredRule("commits-hang"));
  EXPECT_THAT(asks.needs.poll_peers, ::testing::ElementsAre(MemberName("n2")));
  EXPECT_THAT(asks, Not(FiredRule("standby-is-mute")));

  scene.seen.peers_asked_at = scene.seen.now;
  scene.seen.peers_awaited = {MemberName("n2")};
  EXPECT_THAT(decided(scene), Not(FiredRule("standby-is-mute"))) << "it has a moment to answer";
  scene.seen.now += 400ms;
  auto gone = decided(scene);
  EXPECT_THAT(gone, FiredRule("standby-is-mute"));
  EXPECT_THAT(gone.actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}}))) << "the record first";

  // It stays out as long as its position does not move, though its connection is still there.
  scene.memory = gone.memory;
  scene.seen.postgres.commits_hang_since = {};
  scene.cluster.sync.voters.clear();
  scene.seen.postgres.sync_names = parse_sync_names("n3");
  EXPECT_THAT(decided(scene), Not(FiredRule("assign-sync-names")));

  // The next one within ten minutes, and the ones after it, are borne for longer.
  EXPECT_EQ(scene.memory.sync.patience, 0ms);
  EXPECT_FALSE(scene.memory.sync.silent.empty());
  scene.seen.postgres.wal_senders.front().flush = Lsn{0x5000100};
  scene.seen.postgres.wal_senders.back().flush = Lsn{0x5000100};
  EXPECT_TRUE(decided(scene).memory.sync.silent.empty()) << "it moves again";
}

// Its agent is down, its machine is not: a server that had died there would have been noticed.
TEST(Priority, AMachineThatRefusesIsNotMute) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.seen.postgres.commits_hang_since = scene.seen.now - 5s;
  scene.seen.postgres.lsn = Lsn{0x5000100};
  scene.answers("n2", {.error = "connection refused"});
  EXPECT_THAT(decided(scene), Not(FiredRule("standby-is-mute")));
  scene.answers("n2", {.error = "no answer", .silent = true});
  EXPECT_THAT(decided(scene), FiredRule("standby-is-mute"));
  scene.memory.sync.patience = 8s;
  EXPECT_THAT(decided(scene), Not(FiredRule("standby-is-mute"))) << "it was silent lately, too";
}

TEST(Priority, AStandbyThatAnswersIsWaitedFor) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.seen.postgres.commits_hang_since = scene.seen.now - 5s;
  scene.seen.postgres.lsn = Lsn{0x5000100};
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), Not(FiredRule("standby-is-mute")));
}

TEST(Priority, AStandbyThatAnswersIsJudgedByItsProgress) {
  for (const bool moves : {true, false}) {
    auto scene = a_synchronous_leader({"n2"}, "n2");
    auto& senders = scene.seen.postgres.wal_senders;
    scene.seen.postgres.commits_hang_since = scene.seen.now;
    scene.seen.postgres.lsn = Lsn{0x5000100};
    for (auto& sender : senders) sender.flush = sender.application_name == MemberName("n2") ? Lsn{0x5000000} : Lsn{0x5000100};
    scene.memory = decided(scene).memory;
    scene.seen.postgres.observed_at = scene.seen.now += 700ms;
    scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
    if (moves) senders.front().flush = Lsn{0x5000008};
    EXPECT_EQ(decided(scene).memory.sync.silent.contains(MemberName("n2")), !moves);
  }
}

TEST(Priority, NamesThatCouldNotBeWrittenKeepNoStandbyOutForEver) {
  auto scene = a_synchronous_leader({}, "n2");
  disconnect(scene, "n3");
  scene.memory.sync.asked = "";
  scene.memory.sync.asked_at = scene.seen.now - 5s;
  const auto decision = decided(scene);
  EXPECT_THAT(decision.actions, Contains(Action(SetSyncNames{"n2"})));
  EXPECT_FALSE(has<WriteSync>(decision));
  scene.memory = decision.memory;
  EXPECT_TRUE(has<WriteSync>(decided(scene)));
}

TEST(Priority, WaitsForAWriteThatIsUnderWay) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  disconnect(scene, "n2");
  scene.writes_under_way(WriteKind::kSync);
  const auto decision = decided(scene);
  EXPECT_FALSE(has<WriteSync>(decision));
  EXPECT_FALSE(has<SetSyncNames>(decision));
}

TEST(Priority, AReplacementIsWaitedForBeforeTheOldOneGoes) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.member("n3").tags.custom["sync_priority"] = 5;
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"2 (n2,n3)"})));
  EXPECT_FALSE(has<WriteSync>(decided(scene)));
}

TEST(Priority, WithoutAnyStandbyCommitsGoOnUnlessStrict) {
  auto scene = a_synchronous_leader({}, "n2");
  disconnect(scene, "n2");
  disconnect(scene, "n3");
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{""})));
  scene.settings.dynamic.synchronous_mode_strict = true;
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{kNobody})));
}

TEST(Priority, StrictModeKeepsTheDeadStandbyOnRecord) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.settings.dynamic.synchronous_mode_strict = true;
  disconnect(scene, "n2");
  disconnect(scene, "n3");
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("strict-wait"));
  EXPECT_FALSE(has<WriteSync>(decision));
  EXPECT_FALSE(has<SetSyncNames>(decision));
}

TEST(Priority, StrictModeNamesAStandbyOnRecordOnlyOnceItStreams) {
  auto scene = a_synchronous_leader({"n2"}, kNobody);
  scene.settings.dynamic.synchronous_mode_strict = true;
  disconnect(scene, "n3");
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"n2"})));
  EXPECT_FALSE(has<WriteSync>(decided(scene)));
  disconnect(scene, "n2");
  EXPECT_FALSE(has<SetSyncNames>(decided(scene)));
  EXPECT_FALSE(has<WriteSync>(decided(scene)));
}

TEST(Priority, AnOverrideThatNoLookHasSeenVoidsRecordAndProof) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.seen.postgres.sync_overrides_ended = 1;
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
  scene.cluster.sync.voters.clear();
  scene.seen.postgres.lsn = Lsn{0x6000000};
  for (int look = 0; look < 3; ++look) {
    const auto decision = decided(scene);
    EXPECT_FALSE(has<WriteSync>(decision));
    scene.memory = decision.memory;
    scene.seen.postgres.observed_at = scene.seen.now += 200ms;
  }
  scene.seen.postgres.wal_senders.front().flush = scene.seen.postgres.lsn;
  EXPECT_THAT(decided(scene), FiredRule("add-voters"));
}

TEST(Priority, WithoutTheModeAnOverrideIsNotFoughtByReloads) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.sync_names = parse_sync_names("barman");
  scene.seen.postgres.sync_names_overridden = true;
  scene.memory = decided(scene).memory;
  scene.seen.now += 2s;
  EXPECT_FALSE(has<SetSyncNames>(decided(scene)));
}

TEST(Priority, ANosyncStandbyIsNeverWaitedFor) {
  auto scene = a_synchronous_leader({}, "");
  scene.member("n2").tags.custom["nosync"] = true;
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"n3"})));
}

TEST(Priority, TurnedOffTheRecordGoesFirstThenTheNames) {
  auto scene = a_synchronous_leader({"n2"}, "n2");
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOff;
  auto decision = decided(scene);
  EXPECT_TRUE(has<DeleteSync>(decision));
  EXPECT_FALSE(has<SetSyncNames>(decision));
  scene.cluster.sync = {};
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{""})));
}

TEST(Priority, AtTheGoalNothingIsWritten) {
  const auto decision = decided(a_synchronous_leader({"n2"}, "n2"));
  EXPECT_THAT(decision, FiredRule("sync-settled"));
  EXPECT_FALSE(has<WriteSync>(decision));
  EXPECT_FALSE(has<SetSyncNames>(decision));
}

// ---- quorum mode ---------------------------------------------------------------------------------------------------

TEST(Quorum, WaitsForAnyOfAllStandbys) {
  auto scene = a_synchronous_leader({}, "");
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"ANY 1 (n2,n3)"})));
}

TEST(Quorum, RecordsTheVotersWhenOneOfThemHasCaughtUp) {
  auto scene = a_synchronous_leader({}, "ANY 1 (n2,n3)");
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .voters = names({"n2", "n3"}), .quorum = 1, .expected = {60}})));
}

Scene a_new_primary_of_a_quorum() {
  auto scene = a_synchronous_leader({"n2", "n3"}, kNobody);
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync.quorum = 1;
  scene.memory.primary.promoted_at = scene.seen.now - 1s;
  return scene;
}

TEST(Quorum, ANewPrimaryKeepsItsVotersForAMoment) {
  auto scene = a_new_primary_of_a_quorum();
  disconnect(scene, "n2");
  disconnect(scene, "n3");
  EXPECT_THAT(decided(scene), FiredRule("await-standbys-of-new-primary"));
  scene.memory.primary.promoted_at = scene.seen.now - 1h;
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
  EXPECT_FALSE(has<SetSyncNames>(decided(scene)));
  scene.cluster.sync = {.leader = MemberName("n1"), .revision = {61}};
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{""})));
}

TEST(Quorum, ANewPrimaryNamesOnlyVotersThatStreamAndNeedsNoStoreForIt) {
  auto scene = a_new_primary_of_a_quorum();
  disconnect(scene, "n2");
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{"ANY 1 (n3)"})));
  EXPECT_FALSE(has<WriteSync>(decided(scene)));
}

TEST(Quorum, APlainListIsReachedByWayOfVotes) {
  auto scene = a_synchronous_leader({"n2", "n3"}, "ANY 1 (n2,n3)");
  scene.cluster.sync.quorum = 1;  // and the mode is "on" by now
  const auto decision = decided(scene);
  EXPECT_THAT(decision, Not(FiredRule("sync-by-list")));
  EXPECT_TRUE(has<WriteSync>(decision) || has<SetSyncNames>(decision));
}

// Who comes back with an older copy of its data is told by what was published; a leader publishes that once a loop_wait.
TEST(Quorum, APromotionFirstSaysHowFarTheLeaderOfBeforeWas) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = names({"n1", "n3"}), .quorum = 1, .revision = {60}};
  scene.memory.evidence.sync_revision_won_on = {60};
  const Lsn here = scene.seen.postgres.lsn;
  scene.cluster.status = {.optime = Lsn{here.value - 100}, .slots = {{"n2", Lsn{here.value - 100}}, {"n3", Lsn{here.value + 100}}}};
  const auto decision = decided(scene);
  const auto writes = actions_of<WriteStatus>(decision);
  ASSERT_EQ(writes.size(), 1u);
  EXPECT_FALSE(has<WriteSync>(decision));
  EXPECT_EQ(writes.front().status.slots, (std::map<std::string, Lsn>{{"n2", here}, {"n3", here}}));
  scene.memory = decision.memory;
  scene.cluster.status = writes.front().status;
  EXPECT_TRUE(has<WriteSync>(decided(scene)));
}

TEST(Quorum, APromotionKeepsTheVotersAndTheirNumber) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = names({"n1", "n3"}), .quorum = 1, .revision = {60}};
  scene.memory.evidence.sync_revision_won_on = {60};
  scene.cluster.status = {.optime = scene.seen.postgres.lsn, .slots = {{"n2", scene.seen.postgres.lsn}}};
  scene.memory.rhythm.status_term = scene.seen.lease.term;
  scene.memory.rhythm.status_optime = scene.seen.postgres.lsn;
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .voters = names({"n2", "n3"}), .quorum = 1, .expected = {60}})));
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = names({"n2", "n3"}), .quorum = 1, .revision = {61}};
  ASSERT_TRUE(task_in(decided(scene)));
  EXPECT_EQ(task_in(decided(scene))->sync_names_before_start.text, kNobody) << "either may be ahead of this node";
}

TEST(Quorum, AFormerPrimaryKeepsOnlyVotersThatGetItsWal) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = names({"n2", "n3"}), .quorum = 1, .revision = {60}};
  scene.seen.postgres.may_have_own_wal = true;
  scene.memory.candidacy.asked_at = scene.seen.postgres.state_since = scene.seen.now;
  EXPECT_THAT(decided(scene), FiredRule("own-wal-only-here"));
  auto received = scene;
  received.seen.postgres.wal_senders = {{.application_name = MemberName("n2"), .flush = scene.seen.postgres.lsn}};
  ASSERT_TRUE(task_in(decided(received)));
  EXPECT_FALSE(has<WriteSync>(decided(received)));
  EXPECT_EQ(task_in(decided(received))->sync_names_before_start.text, kNobody);
  scene.memory.candidacy.asked_at = scene.seen.postgres.state_since = scene.seen.now - Milliseconds(1'000);
  EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
}

TEST(Quorum, VotesCountedOnAnotherVersionAreWorthNothing) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = names({"n1", "n3"}), .quorum = 1, .revision = {61}};
  scene.memory.evidence.sync_revision_won_on = {60};
  EXPECT_THAT(decided(scene), FiredRule("votes-for-another-version"));
}

TEST(Quorum, TheRaceNeedsVotes) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = names({"n1", "n3"}), .quorum = 1, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("take-lock"));
  scene.answers("n3", {.error = "timeout"});
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
}

// Patroni lets it lead with one vote more. Equal positions prove nothing of one that may have a history of its own (simulation, seed 92049).
TEST(Quorum, NobodyOutsideTheSetLeads) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = names({"n3", "n4"}), .quorum = 1, .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
  scene.add_member("n4", "replica", Lsn{0x5000000});
  scene.answers("n4", a_standby_at(scene, Lsn{0x5000000}));
  EXPECT_THAT(decided(scene), FiredRule("votes-missing"));
}

// ---- a write that may still arrive ---------------------------------------------------------------------------------

// The write that adds n2 got no answer, and n2 is gone: commits would stop waiting for one whom it then lets lead.
TEST(LateWrite, TheRecordGetsANewVersionBeforeTheNamesChange) {
  for (const auto mode : {SynchronousMode::kOn, SynchronousMode::kQuorum}) {
    auto scene = a_synchronous_leader({}, mode == SynchronousMode::kOn ? "n2" : "ANY 1 (n2)");
    scene.settings.dynamic.synchronous_mode = mode;
    disconnect(scene, "n2");
    EXPECT_TRUE(has<SetSyncNames>(decided(scene)));
    scene.seen.store.sync_is_in_doubt = true;
    EXPECT_FALSE(has<SetSyncNames>(decided(scene)));
    EXPECT_THAT(decided(scene).actions, Contains(Action(WriteSync{.leader = MemberName("n1"), .expected = {60}})));
  }
}

TEST(LateWrite, DoesNotKeepCommitsFromBeginningToWait) {
  auto scene = a_synchronous_leader({}, "");
  scene.seen.store.sync_is_in_doubt = true;
  EXPECT_TRUE(has<SetSyncNames>(decided(scene)));
}

TEST(LateWrite, WhoLeadsAgainWritesTheSameRecordBeforeItsPromotion) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n1"), .revision = {60}};
  EXPECT_THAT(decided(scene), FiredRule("promote"));
  scene.seen.store.sync_is_in_doubt = true;
  EXPECT_THAT(decided(scene), FiredRule("write-sync-first"));
}

// n2 is beside the primary, n3 is not.
Scene in_two_sites(Scene scene, CrossSite policy) {
  scene.settings.dynamic.synchronous_cross_site = policy;
  scene.member("n2").data["site"] = scene.settings.site = "A";
  scene.member("n3").data["site"] = "B";
  return scene;
}

TEST(CrossSite, SaysWhoIsWaitedFor) {
  using enum CrossSite;
  const auto waited_for = [](const Scene& scene) {
    const auto set = actions_of<SetSyncNames>(decided(scene));
    return set.empty() ? "" : set.front().text;
  };
  for (const auto& [policy, first, second] : {std::tuple(kLocalOnly, "n2", ""), {kRemoteOnly, "n3", ""}, {kPreferLocal, "n2", "n3"}, {kPreferRemote, "n3", "n2"}}) {
    auto scene = in_two_sites(a_synchronous_leader({}, ""), policy), by_quorum = scene;
    by_quorum.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
    EXPECT_EQ(waited_for(scene), first);
    EXPECT_EQ(waited_for(by_quorum), "ANY 1 (" + std::string(first) + ")");
    disconnect(scene, first);
    EXPECT_EQ(waited_for(scene), second);
  }
}

TEST(CrossSite, BalancedTakesOneOfEachRemoteSiteFirst) {
  auto scene = in_two_sites(a_synchronous_leader({}, ""), CrossSite::kBalanced);
  for (const auto& [name, site] : {std::pair("n4", "B"), {"n5", "C"}}) {
    auto member = scene.member("n3");
    auto sender = scene.seen.postgres.wal_senders.back();
    sender.application_name = member.name = MemberName(name);
    member.data["site"] = site;
    scene.cluster.members.emplace(member.name, member);
    scene.seen.postgres.wal_senders.push_back(sender);
  }
  const auto waited_for = [&](int count) {
    scene.settings.dynamic.synchronous_node_count = count;
    return actions_of<SetSyncNames>(decided(scene)).at(0).text;
  };
  EXPECT_EQ(waited_for(1), "n3");
  EXPECT_EQ(waited_for(2), "2 (n3,n5)");
  EXPECT_EQ(waited_for(3), "3 (n2,n3,n5)");
  disconnect(scene, "n3");
  EXPECT_EQ(waited_for(2), "2 (n4,n5)");
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kQuorum;
  EXPECT_EQ(waited_for(1), "ANY 1 (n4,n5)");
}

TEST(CrossSite, InStrictModeNoBarredStandbyGoesOnConfirming) {
  auto scene = in_two_sites(a_synchronous_leader({"n2"}, "n2"), CrossSite::kRemoteOnly);
  scene.settings.dynamic.synchronous_mode_strict = true;
  disconnect(scene, "n3");
  EXPECT_THAT(decided(scene), FiredRule("strict-barred-site"));
  scene.cluster.sync.voters.clear();
  EXPECT_THAT(decided(scene).actions, Contains(Action(SetSyncNames{std::string(kNobody)})));
}

}  // namespace
}  // namespace matriarch::rules::testing
