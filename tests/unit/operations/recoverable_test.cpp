#include "operations/recoverable.hpp"

#include <gmock/gmock.h>

#include "model/timestamp.hpp"

namespace matriarch::operations {
namespace {

// Timeline 3 leaves timeline 1 inside its file 5. The second backup is of what was given up there.
Contents after_a_restore() {
  const auto at = [](const char* time) { return model::parse_timestamp(time).value_or(model::WallTime()); };
  return {.backups = {{"early", "full", at("2030-01-01 00:00Z"), {1}, {0x3000028}, {0x3000100}},
                      {"given up", "full", at("2030-01-02 00:00Z"), {1}, {0x7000028}, {0x7000100}},
                      {"late", "full", at("2030-01-03 00:00Z"), {3}, {0x6000028}, {0x6000100}}},
          .timeline = {3},
          .history = {{.timeline = {1}, .lsn = {0x5000500}}},
          .wal_files = {"000000010000000000000003", "000000010000000000000004", "000000010000000000000009",
                        "000000030000000000000005", "000000030000000000000006"}};
}

std::string chosen_for(const Contents& contents, const Target& target) {
  const auto found = backups_for(contents, target);
  if (!found) return found.error();
  std::string labels;
  for (const Backup& backup : *found) labels += backup.label + ";";
  return labels;
}

TEST(Recoverable, TakesTheNewestBackupOnTheWayToTheTarget) {
  EXPECT_EQ(chosen_for(after_a_restore(), {"time", "2030-01-02 12:00Z"}), "early;");
  EXPECT_EQ(chosen_for(after_a_restore(), {"lsn", "0/6000100"}), "late;");
  EXPECT_EQ(chosen_for(after_a_restore(), {"name", "release"}), "late;early;");
  EXPECT_THAT(chosen_for(after_a_restore(), {"lsn", "0/30000FF"}), testing::HasSubstr("before the oldest backup"));
}

TEST(Recoverable, ARestoreToBeforeAFailoverGivesThatUp) {
  Contents contents = after_a_restore();
  contents.history = {{.timeline = {1}, .lsn = {0xA000000}}, {.timeline = {2}, .lsn = {0x5000500}}};
  EXPECT_EQ(chosen_for(contents, {"name", "release"}), "late;early;");
  EXPECT_EQ(gap_after(contents, contents.backups.front()), "");
}

TEST(Recoverable, FindsAGapOnlyOnTheWay) {
  Contents contents = after_a_restore();
  EXPECT_EQ(gap_after(contents, contents.backups.front()), "");
  contents.wal_files.erase("000000010000000000000004");
  EXPECT_EQ(gap_after(contents, contents.backups.back()), "");
  EXPECT_EQ(chosen_for(contents, {"lsn", "0/3000200"}), "early;");
  EXPECT_THAT(chosen_for(contents, {"lsn", "0/5000200"}), testing::HasSubstr("lacks 000000010000000000000004"));
}

}  // namespace
}  // namespace matriarch::operations
