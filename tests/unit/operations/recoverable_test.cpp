#include "operations/steps/backup/recoverable.hpp"

#include <gmock/gmock.h>

namespace matriarch::operations {
namespace {

using std::chrono::days;

// Timeline 3 leaves timeline 1 inside its file 5. The second backup is of what was given up there.
Contents after_a_restore() {
  return {.backups = {{"early", "full", {}, {1}, {0x3000028}, {0x3000100}},
                      {"given up", "full", {}, {1}, {0x7000028}, {0x7000100}},
                      {"late", "full", {}, {3}, {0x6000028}, {0x6000100}}},
          .wal_files = {"000000010000000000000003", "000000010000000000000004", "000000010000000000000009",
                        "000000030000000000000005", "000000030000000000000006"}};
}
Line third_timeline() {
  return {{3}, {{.timeline = {1}, .lsn = {0x5000500}}}};
}

TEST(Recoverable, TheLastPrimarysTimelineIsKnownByWhereItBeganAndNotByItsNumber) {
  const model::HistoryLine former{.timeline = {7}, .lsn = {0x23000000}};
  const Line own{{9}, {former}}, promoted_by_hand{{8}, {{.timeline = {7}, .lsn = {0x22000000}}}}, unused{{8}, {}};
  EXPECT_EQ(timeline_after(former, {promoted_by_hand, own}).value, 9U);
  EXPECT_EQ(timeline_after(former, {unused, own}).value, 9U);
  EXPECT_EQ(timeline_after(former, {{{8}, {former}}, {{9}, promoted_by_hand.history}}).value, 8U);
  EXPECT_EQ(timeline_after(former, {promoted_by_hand}).value, 7U) << "its own is not archived yet";
  EXPECT_EQ(timeline_after(former, {}).value, 8U);
  EXPECT_EQ(timeline_after(former, {{{8}, {former}}, own}, {8}).value, 8U)
      << "two standbys were promoted at one position";
  EXPECT_EQ(timeline_after(former, {{{8}, {former}}, own}, {9}).value, 9U);
  EXPECT_EQ(timeline_after(former, {promoted_by_hand, own}, {8}).value, 9U);
}

TEST(Recoverable, ARestoreToBeforeAFailoverGivesThatUp) {
  const Contents contents = after_a_restore();
  const Line line{{3}, {{.timeline = {1}, .lsn = {0xA000000}}, {.timeline = {2}, .lsn = {0x5000500}}}};
  EXPECT_TRUE(is_on_the_way(line, contents.backups[0]));
  EXPECT_FALSE(is_on_the_way(line, contents.backups[1]));
  EXPECT_EQ(gap_after(contents, line, contents.backups.front()), "");
}

TEST(Recoverable, FindsAGapOnlyOnTheWay) {
  Contents contents = after_a_restore();
  EXPECT_EQ(gap_after(contents, third_timeline(), contents.backups.front()), "");
  contents.wal_files.erase("000000010000000000000004");
  EXPECT_EQ(gap_after(contents, third_timeline(), contents.backups.back()), "");
  EXPECT_EQ(gap_after(contents, third_timeline(), contents.backups.front()), "000000010000000000000004");
}

TEST(Recoverable, WhatThePrimaryHasArchivedMustBeThere) {
  const Contents contents = after_a_restore();
  EXPECT_EQ(gap_after(contents, third_timeline(), contents.backups.back(), {0x7000000}), "");
  EXPECT_EQ(gap_after(contents, third_timeline(), contents.backups.back(), {0x9000000}), "000000030000000000000007");
}

TEST(Recoverable, TellsTheSizeOfSegmentsByTheirNames) {
  const Backup backup{.timeline = {1}, .start = {0x8000028}, .first_file = "000000010000000000000002"};
  EXPECT_EQ(segment_size_of({backup}, 16U << 20U), 64U << 20U);
}

// One a day, the last of them today: F is a sound full backup, X a damaged one, d a differential one.
std::size_t kept_of(std::string_view daily, int keep, Retention retention = {}) {
  const model::WallTime now{days(100)};
  std::vector<Backup> backups;
  backups.reserve(daily.size());
  for (std::size_t i = 0; i < daily.size(); ++i)
    backups.push_back({.type = daily[i] == 'd' ? "diff" : "full",
                       .ended = now - days(daily.size() - 1 - i),
                       .has_damaged_pages = daily[i] == 'X'});
  return fulls_to_keep(backups, keep, retention, now);
}

TEST(Retention, DamagedBackupsCountForNothing) {
  EXPECT_EQ(kept_of("FFdF", 2), 2U);
  EXPECT_EQ(kept_of("FFXXF", 2), 4U);
  EXPECT_GE(kept_of("XXF", 2), 3U);
  EXPECT_EQ(kept_of("FFXFF", 0, {.days = 2}), 4U);
}

TEST(Retention, ABackupThatARestoreHasGivenUpCountsForNothing) {
  const auto serves = [](const Backup& one) { return is_on_the_way(third_timeline(), one); };
  EXPECT_EQ(fulls_to_keep(after_a_restore().backups, 2, {}, {}, serves), 3U);
}

TEST(Retention, TheLongerOfTheTwoSettingsCounts) {
  EXPECT_EQ(kept_of("FFFFF", 0), 0U);
  EXPECT_EQ(kept_of("FFFFF", 2, {.fulls = 4}), 4U);
  EXPECT_EQ(kept_of("FFFFF", 4, {.fulls = 2}), 4U);
  EXPECT_EQ(kept_of("FFFFF", 2, {.days = 3}), 4U);
  EXPECT_EQ(kept_of("FFFFF", 2, {.days = 30}), 5U);
}

}  // namespace
}  // namespace matriarch::operations
