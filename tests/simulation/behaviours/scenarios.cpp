// What PostgreSQL does, as far as an invariant of docs/reference/invariants.md rests on it. Each scenario runs on the
// simulator's model and on real servers; the comment above it names those invariants.
#include "simulation/behaviours/servers.hpp"

namespace matriarch::behaviours {
namespace {

// ---- who confirms a commit -----------------------------------------------------------------------------------------

// S2, S3: so only the lease stops such a primary.
TEST_P(Behaviour, WithoutNamesACommitWaitsForNobody) {
  pg_->stop_immediately(kB);
  pg_->stop_immediately(kC);
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kA)));
}

// S5, S32
TEST_P(Behaviour, ACommitWaitsForEveryStandbyOfAFullList) {
  pg_->set_names(kA, "2 (b,c)");
  pg_->suspend(kC, Processes::kAll);
  const auto commit = pg_->commit(kA);
  EXPECT_TRUE(pg_->has(kB, commit));
  EXPECT_TRUE(pg_->waits(commit));
  pg_->resume(kC);
  EXPECT_TRUE(pg_->is_acknowledged(commit));
}

// S5, S9
TEST_P(Behaviour, TheFirstOfTheListThatIsConnectedConfirms) {
  pg_->set_names(kA, "1 (c,b)");
  EXPECT_EQ(pg_->synchronous_standbys(kA), "c");
  pg_->suspend(kC, Processes::kAll);
  EXPECT_TRUE(pg_->waits(pg_->commit(kA)));
  pg_->resume(kC);
  pg_->stop_immediately(kC);
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kA)));
}

// S6, S32
TEST_P(Behaviour, AQuorumIsAnyOfTheNamedAndNoFewer) {
  pg_->set_names(kA, "ANY 1 (b,c)");
  EXPECT_EQ(pg_->synchronous_standbys(kA), "bc");
  pg_->suspend(kB, Processes::kAll);
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kA)));
  pg_->set_names(kA, "ANY 2 (b,c)");
  EXPECT_TRUE(pg_->waits(pg_->commit(kA)));
}

// S5: the placeholder of strict mode. S9
TEST_P(Behaviour, ANameThatNobodyBearsHoldsCommitsUntilAStandbyIsNamed) {
  pg_->set_names(kA, "nobody");
  const auto commit = pg_->commit(kA);
  EXPECT_TRUE(pg_->waits(commit));
  pg_->set_names(kA, "b");
  EXPECT_TRUE(pg_->is_acknowledged(commit));
}

// S5, S6: why a star is never written.
TEST_P(Behaviour, AStarLetsAnyStandbyConfirm) {
  pg_->stop_immediately(kB);
  pg_->set_names(kA, "*");
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kA)));
}

// S5, S6
TEST_P(Behaviour, AStandbyThatCascadesConfirmsNothing) {
  pg_->follow(kC, kB, "");
  ASSERT_TRUE(pg_->streams(kC));
  pg_->set_names(kA, "c");
  const auto commit = pg_->commit(kA);
  EXPECT_TRUE(pg_->has(kC, commit));
  EXPECT_TRUE(pg_->waits(commit));
}

// S5, S6, S31
TEST_P(Behaviour, WhatAStandbyHasConfirmedOutlastsItsCrash) {
  pg_->set_names(kA, "b");
  pg_->hold_replay(kB);
  const auto commit = pg_->commit(kA);
  ASSERT_TRUE(pg_->is_acknowledged(commit));
  pg_->stop_immediately(kB);
  pg_->stop_immediately(kA);
  pg_->follow(kB, kA, "");
  pg_->promote(kB, 0);
  EXPECT_TRUE(pg_->has(kB, commit));
}

// S5: why a member is listed only once it streams, and reports no more than it was sent. PostgreSQL does this only
// while the old timeline ends in the WAL file that the standby asks for; the model does it always.
TEST_P(Behaviour, AStandbyThatIsAheadConfirmsCommitsThatItLacks) {
  ASSERT_TRUE(pg_->cut_stream(kB));
  for (int i = 0; i < 5; ++i) pg_->commit(kA);
  ASSERT_TRUE(pg_->streams(kC));
  pg_->stop_immediately(kA);
  pg_->set_names(kB, "c");
  pg_->promote(kB, 0);
  const auto commit = pg_->commit(kB);
  EXPECT_TRUE(pg_->waits(commit));
  pg_->follow(kC, kB, "");
  EXPECT_TRUE(pg_->is_acknowledged(commit));
  EXPECT_FALSE(pg_->streams(kC));
  EXPECT_FALSE(pg_->has(kC, commit));
  // Its position goes on counting when it has left, and under other names.
  pg_->stop_immediately(kC);
  pg_->set_names(kB, "nobody");
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kB)));
}

// ---- a reload of the names -----------------------------------------------------------------------------------------

// S5, S6, S9
TEST_P(Behaviour, CommitsWaitOnlyOnceTheCheckpointerHasReadTheNames) {
  pg_->suspend(kA, Processes::kCheckpointer);
  pg_->set_names(kA, "nobody");
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kA)));
  pg_->resume(kA);
  EXPECT_TRUE(pg_->waits(pg_->commit(kA)));
}

// S5, S6, S9. In the model a sender may also confirm a new commit under the old names, until it has read the new ones.
TEST_P(Behaviour, EachWalSenderGoesByTheNamesThatItHasRead) {
  pg_->set_names(kA, "b");
  pg_->suspend(kA, Processes::kWalSenders);
  pg_->set_names(kA, "c");
  EXPECT_EQ(pg_->synchronous_standbys(kA), "b");
  const auto commit = pg_->commit(kA);
  EXPECT_TRUE(pg_->waits(commit));
  EXPECT_FALSE(pg_->has(kC, commit));
  pg_->resume(kA);
  EXPECT_EQ(pg_->synchronous_standbys(kA), "c");
  EXPECT_TRUE(pg_->is_acknowledged(commit));
}

// S9, S32: why the record changes first.
TEST_P(Behaviour, EmptyNamesAcknowledgeWhatNobodyHasConfirmed) {
  pg_->set_names(kA, "nobody");
  const auto commit = pg_->commit(kA);
  pg_->suspend(kA, Processes::kCheckpointer);
  pg_->set_names(kA, "");
  EXPECT_TRUE(pg_->waits(commit));
  pg_->resume(kA);
  EXPECT_TRUE(pg_->is_acknowledged(commit));
}

// ---- a wait that is ended ------------------------------------------------------------------------------------------

// S5, S6, S32. The client is told of success, with a warning: that is no promise, and the model counts no ack.
TEST_P(Behaviour, ACancelEndsTheWaitAndLeavesTheCommit) {
  pg_->set_names(kA, "b");
  pg_->stop_immediately(kB);
  const auto commit = pg_->commit(kA);
  pg_->cancel(commit);
  EXPECT_FALSE(pg_->is_acknowledged(commit));
  EXPECT_TRUE(pg_->has(kA, commit));
}

// S2, S5, S8, S15. Each time the commit is there afterwards, and the next one waits again.
TEST_P(Behaviour, NeitherAStopNorACrashAcknowledgesACommitThatWaits) {
  pg_->set_names(kA, "nobody");
  for (const auto end : {&Servers::stop_fast, &Servers::stop_immediately, &Servers::crash_a_child}) {
    const auto commit = pg_->commit(kA);
    EXPECT_TRUE(pg_->waits(commit));
    (*pg_.*end)(kA);
    EXPECT_FALSE(pg_->is_acknowledged(commit));
    // NOLINTNEXTLINE(bugprone-compare-pointer-to-member-virtual-function): both are of the same class
    if (end != &Servers::crash_a_child) pg_->start_as_primary(kA);
    EXPECT_TRUE(pg_->has(kA, commit));
  }
  EXPECT_TRUE(pg_->waits(pg_->commit(kA)));
}

// S2, S8: why a fence kills every process. In the model the WAL senders live on too, and go on confirming.
TEST_P(Behaviour, ASessionOutlivesAKilledPostmasterAndAcknowledges) {
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit_after_postmaster_is_killed(kA)));
  pg_->start_as_primary(kA);
  pg_->set_names(kA, "nobody");
  EXPECT_FALSE(pg_->is_acknowledged(pg_->commit_after_postmaster_is_killed(kA)));
  pg_->start_as_primary(kA);
}

// ---- the end of a stream -------------------------------------------------------------------------------------------

// S32
TEST_P(Behaviour, AStandbyConfirmsUntilItsCutIsProvenAndNothingAfterwards) {
  pg_->set_names(kA, "b");
  pg_->hold_replay(kB);
  EXPECT_FALSE(pg_->cut_stream(kB));
  const auto before = pg_->commit(kA);
  EXPECT_TRUE(pg_->is_acknowledged(before));
  pg_->free_replay(kB);
  EXPECT_TRUE(pg_->cut_stream(kB));
  EXPECT_TRUE(pg_->has(kB, before));
  EXPECT_TRUE(pg_->waits(pg_->commit(kA)));
}

// S32, L9
TEST_P(Behaviour, AStandbyWhoseReplayIsHeldStaysWithItsOldUpstream) {
  pg_->set_names(kA, "b");
  pg_->hold_replay(kB);
  pg_->follow(kB, kC, "");
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kA)));
  pg_->free_replay(kB);
  EXPECT_TRUE(pg_->streams(kB));
  EXPECT_TRUE(pg_->waits(pg_->commit(kA)));
}

// S8, L4
TEST_P(Behaviour, AFastStopSendsEverythingSoThatTheOldPrimaryCanFollow) {
  const auto commit = pg_->commit(kA);
  pg_->stop_fast(kA);
  pg_->promote(kB, 0);
  EXPECT_TRUE(pg_->has(kB, commit));
  pg_->follow(kA, kB, "");
  EXPECT_TRUE(pg_->streams(kA));
}

// ---- promotion -----------------------------------------------------------------------------------------------------

// S4, S5, S31, S32
TEST_P(Behaviour, APromotionReplaysAllThatWasConfirmedAndEndsTheStream) {
  pg_->set_names(kA, "b");
  pg_->hold_replay(kB);
  pg_->promote(kB, 0);
  const auto commit = pg_->commit(kA);
  EXPECT_TRUE(pg_->is_acknowledged(commit));
  EXPECT_EQ(pg_->timeline(kB), 0);
  pg_->free_replay(kB);
  EXPECT_EQ(pg_->timeline(kB), 2);
  EXPECT_TRUE(pg_->has(kB, commit));
  EXPECT_TRUE(pg_->waits(pg_->commit(kA)));
}

// S5, S7'
TEST_P(Behaviour, NamesOfAStandbyHoldFromItsPromotionOnAlsoForWhoCascaded) {
  pg_->follow(kC, kB, "");
  ASSERT_TRUE(pg_->streams(kC));
  pg_->set_names(kB, "c");
  pg_->promote(kB, 0);
  EXPECT_TRUE(pg_->is_acknowledged(pg_->commit(kB)));
  pg_->suspend(kC, Processes::kAll);
  EXPECT_TRUE(pg_->waits(pg_->commit(kB)));
}

// S29, S11, L9
TEST_P(Behaviour, APromotionSkipsNumbersThatHaveAHistoryFileAndIsFollowed) {
  ASSERT_TRUE(pg_->cut_stream(kC));
  pg_->commit(kA);
  pg_->promote(kB, 5);
  EXPECT_EQ(pg_->timeline(kB), 5);
  const auto commit = pg_->commit(kB);
  pg_->follow(kC, kB, "");
  EXPECT_TRUE(pg_->streams(kC));
  EXPECT_TRUE(pg_->has(kC, commit));
}

// S29. The model forgets the history files of timelines that a standby could not follow, so more numbers collide.
TEST_P(Behaviour, AStandbyThatHasHeardOfATimelineTakesTheNextNumber) {
  pg_->promote(kB, 0);
  pg_->commit(kA);
  ASSERT_TRUE(pg_->streams(kC));
  pg_->follow(kC, kB, "");
  ASSERT_FALSE(pg_->streams(kC));
  pg_->promote(kC, 0);
  EXPECT_EQ(pg_->timeline(kC), pg_->is_model() ? 2 : 3);
}

// ---- rewind --------------------------------------------------------------------------------------------------------

// S11, S18, S27
TEST_P(Behaviour, APrimaryThatWentOnFollowsOnlyAfterARewindWhichTakesItsCommitsAndSlots) {
  pg_->create_slot(kA, "slot", SlotKind::kPhysical);
  pg_->promote(kB, 0);
  const auto lost = pg_->commit(kA);
  const auto kept = pg_->commit(kB);
  pg_->stop_immediately(kA);
  pg_->follow(kA, kB, "");
  EXPECT_FALSE(pg_->streams(kA));
  pg_->stop_fast(kA);
  pg_->checkpoint(kB);
  pg_->rewind(kA, kB);
  pg_->follow(kA, kB, "");
  EXPECT_TRUE(pg_->streams(kA));
  EXPECT_TRUE(pg_->has(kA, kept));
  EXPECT_FALSE(pg_->has(kA, lost));
  EXPECT_FALSE(pg_->has_slot(kA, "slot"));
}

// S23: why checkpoint_after_promote is published.
TEST_P(Behaviour, Before16ARewindDoesNothingUntilItsSourceHasMadeACheckpoint) {
  if (pg_->major_version() < 19) pg_->suspend(kB, Processes::kCheckpointer);  // 19 would not end its promotion
  pg_->promote(kB, 0);
  pg_->commit(kA);
  pg_->stop_fast(kA);
  pg_->rewind(kA, kB);
  pg_->follow(kA, kB, "");
  EXPECT_EQ(pg_->streams(kA), pg_->major_version() >= 16);
}

// S18, S27
TEST_P(Behaviour, ARewindLeavesAloneWhatHasNotDiverged) {
  pg_->create_slot(kA, "slot", SlotKind::kPhysical);
  pg_->stop_fast(kA);
  pg_->promote(kB, 0);
  const auto commit = pg_->commit(kB);
  pg_->checkpoint(kB);
  pg_->rewind(kA, kB);
  pg_->start_as_primary(kA);
  EXPECT_FALSE(pg_->has(kA, commit));
  EXPECT_TRUE(pg_->has_slot(kA, "slot"));
}

// S18, S29
TEST_P(Behaviour, TwoPromotionsTakeOneNumberAndARewindTakesThemForEqual) {
  pg_->create_slot(kC, "slot", SlotKind::kPhysical);
  pg_->promote(kB, 0);
  const auto own = pg_->commit(kA);
  ASSERT_TRUE(pg_->streams(kC));
  pg_->promote(kC, 0);
  EXPECT_EQ(pg_->timeline(kB), 2);
  EXPECT_EQ(pg_->timeline(kC), 2);
  pg_->checkpoint(kB);
  pg_->stop_fast(kC);
  pg_->rewind(kC, kB);
  pg_->start_as_primary(kC);
  EXPECT_TRUE(pg_->has(kC, own));
  EXPECT_TRUE(pg_->has_slot(kC, "slot"));
}

// ---- slots ---------------------------------------------------------------------------------------------------------

// S27
TEST_P(Behaviour, ASlotKeepsWhatItsStandbyLacksAndIsDroppedOnlyWhileIdle) {
  pg_->create_slot(kA, "b", SlotKind::kPhysical);
  pg_->stop_fast(kB);
  pg_->follow(kB, kA, "b");
  ASSERT_TRUE(pg_->streams(kB));
  EXPECT_FALSE(pg_->slot_keeps(kA, "b", pg_->commit(kA)));
  pg_->drop_slot(kA, "b");
  pg_->stop_immediately(kB);
  EXPECT_TRUE(pg_->slot_keeps(kA, "b", pg_->commit(kA)));
  pg_->drop_slot(kA, "b");
  EXPECT_FALSE(pg_->has_slot(kA, "b"));
}

// S27, L9, L10
TEST_P(Behaviour, AStandbyStreamsOnlyOnceItsSlotIsThere) {
  pg_->stop_fast(kB);
  pg_->follow(kB, kA, "b");
  EXPECT_FALSE(pg_->streams(kB));
  pg_->create_slot(kA, "b", SlotKind::kPhysical);
  EXPECT_TRUE(pg_->streams(kB));
}

// S27
TEST_P(Behaviour, ASlotMovesNeitherBackNorPastWhatIsReplayed) {
  pg_->create_slot(kB, "slot", SlotKind::kPhysical);
  const auto first = pg_->commit(kA), replayed = pg_->commit(kA);
  pg_->hold_replay(kB);
  const auto received = pg_->commit(kA);
  pg_->advance_slot(kB, "slot", received);
  pg_->advance_slot(kB, "slot", first);
  EXPECT_FALSE(pg_->slot_keeps(kB, "slot", replayed));
  EXPECT_TRUE(pg_->slot_keeps(kB, "slot", received));
}

// S27: why logical slots are copied beforehand, and a lost one is not made anew.
TEST_P(Behaviour, NeitherStreamNorCopyBringsASlotAndANewOneMissesWhatCameBefore) {
  pg_->create_slot(kA, "changes", SlotKind::kLogical);
  const auto commit = pg_->commit(kA);
  EXPECT_TRUE(pg_->slot_keeps(kA, "changes", commit));
  pg_->stop_fast(kC);
  pg_->copy(kC, kA);
  pg_->follow(kC, kA, "");
  EXPECT_FALSE(pg_->has_slot(kC, "changes"));
  pg_->promote(kB, 0);
  EXPECT_FALSE(pg_->has_slot(kB, "changes"));
  pg_->create_slot(kB, "changes", SlotKind::kLogical);
  EXPECT_FALSE(pg_->slot_keeps(kB, "changes", commit));
}

}  // namespace
}  // namespace matriarch::behaviours
