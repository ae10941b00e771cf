#include <gmock/gmock.h>
#include <sys/wait.h>

#include <cstdlib>
#include <random>

#include "postgres/formats/archive_backlog.hpp"
#include "postgres/formats/interruptible.hpp"
#include "postgres/formats/wal_file.hpp"

namespace matriarch::postgres {
namespace {

constexpr std::uint64_t kSegment = 16 << 20;

std::string segment_file(std::uint32_t timeline, std::uint64_t segment) {
  return wal_file_name({timeline}, {segment * kSegment}, kSegment);
}

std::vector<std::string> owed_names(const Backlog& backlog) {
  std::vector<std::string> names;
  names.reserve(backlog.files.size());
  for (const OwedFile& file : backlog.files) names.push_back(file.name);
  return names;
}

// Timeline 1 ended inside segment 5, timeline 2 exactly behind segment 6; 3 and 4 were skipped.
WalFiles after_two_promotions() {
  return {
      .segment_size = kSegment,
      .names = {segment_file(1, 4), segment_file(1, 5), segment_file(2, 5), segment_file(2, 6), segment_file(5, 7),
                "00000002.history", "00000003.history", "00000004.history", "00000005.history"},
      .history = {.timeline = {5},
                  .lines = {{.timeline = {1}, .lsn = {5 * kSegment + 100}}, {.timeline = {2}, .lsn = {7 * kSegment}}}}};
}

TEST(ArchiveBacklog, HoldsOnlyCompleteFilesOfThisHistory) {
  const Backlog backlog = inherited_backlog(after_two_promotions(), {4 * kSegment});
  EXPECT_THAT(owed_names(backlog), testing::ElementsAre("00000004.history", "00000003.history", "00000002.history",
                                                        segment_file(1, 4), segment_file(2, 5), segment_file(2, 6)));
  EXPECT_EQ(backlog.lost, "");
  EXPECT_EQ(archived_up_to(after_two_promotions(), backlog, {9 * kSegment}).value, 4 * kSegment);
}

TEST(ArchiveBacklog, WithholdsTheEndOfATimelineAndWhatLiesBeyond) {
  WalFiles wal = after_two_promotions();
  wal.names.insert({segment_file(1, 6), segment_file(1, 5) + ".partial", segment_file(5, 8)});
  wal.unmarked = {segment_file(1, 5), segment_file(5, 7), segment_file(5, 8)};
  wal.ready = {segment_file(1, 6), segment_file(1, 5) + ".partial"};
  EXPECT_THAT(inherited_backlog(wal, {}).withheld, testing::ElementsAre(segment_file(1, 5), segment_file(1, 6)));
}

TEST(ArchiveBacklog, AFileWithoutAMarkIsOwedOnceUnlessTheArchiveIsPastIt) {
  WalFiles wal = after_two_promotions();
  wal.unmarked = {segment_file(1, 4), segment_file(2, 6)};
  const Backlog known = inherited_backlog(wal, {6 * kSegment});
  EXPECT_THAT(known.withheld, testing::ElementsAre(segment_file(1, 4)));
  EXPECT_THAT(owed_names(known), testing::ElementsAre("00000004.history", "00000003.history", segment_file(2, 6)));
  const Backlog unknown = inherited_backlog(wal, {});
  EXPECT_THAT(unknown.withheld, testing::IsEmpty());
  EXPECT_THAT(owed_names(unknown),
              testing::ElementsAre("00000004.history", "00000003.history", segment_file(1, 4), segment_file(2, 6)));
}

TEST(ArchiveBacklog, NamesTheNewestFileThatIsGone) {
  EXPECT_EQ(inherited_backlog(after_two_promotions(), {kSegment}).lost, segment_file(1, 3));
}

TEST(ArchiveBacklog, IsEmptyOnceTheArchiveIsPastTheLastPromotion) {
  EXPECT_THAT(owed_names(inherited_backlog(after_two_promotions(), {8 * kSegment})), testing::IsEmpty());
}

TEST(ArchiveBacklog, WithoutAPositionOnlySkippedTimelinesAreOwed) {
  EXPECT_THAT(owed_names(inherited_backlog(after_two_promotions(), {})),
              testing::ElementsAre("00000004.history", "00000003.history"));
}

TEST(ArchiveBacklog, TheArchiveEndsBeforeTheFirstFileThatWaits) {
  WalFiles wal = after_two_promotions();
  EXPECT_EQ(archived_up_to(wal, {}, {9 * kSegment + 5}).value, 9 * kSegment);
  wal.ready = {segment_file(5, 7), "00000005.history"};
  EXPECT_EQ(archived_up_to(wal, {}, {9 * kSegment + 5}).value, 7 * kSegment);
}

TEST(ArchiveBacklog, AStandbySendsNeitherAbandonedWalNorWhatTheLeaderIsStillAt) {
  WalFiles wal = after_two_promotions();
  wal.ready = wal.names;
  EXPECT_THAT(owed_names(leftover_backlog(wal, {6 * kSegment})),
              testing::ElementsAre("00000002.history", segment_file(1, 4), segment_file(2, 5)));
}

TEST(ArchiveBacklog, APrimaryThatIsBackSoonClearsItsOldMarks) {
  WalFiles wal = after_two_promotions();
  wal.ready = {segment_file(1, 4), segment_file(5, 7), "00000005.history"};
  EXPECT_THAT(owed_names(inherited_backlog(wal, {8 * kSegment})), testing::ElementsAre(segment_file(1, 4)));
}

TEST(ArchiveBacklog, NamesAndPositionsAgreeForEverySizeOfSegment) {
  std::mt19937_64 random(7);
  for (int round = 0; round < 1000; ++round) {
    const std::uint64_t size = std::uint64_t{1} << (20 + random() % 11), position = random();
    ASSERT_EQ(start_of_wal_file(wal_file_name({1}, {position}, size), size).value, position - position % size);
  }
}

TEST(Interruptible, TheShellMakesTheSameOfTheCommand) {
  for (const char* command : {"true", "exit 3", "test 'a b' = \"a b\" # it's so", "false ||\nexit 4\n",
                              "exec sh -c 'exit 5'", "x=6; exit $x;", "exit 127"}) {
    const std::string wrapped = interruptible(RecoveryCommand::kRestore, command);
    EXPECT_TRUE(is_interruptible(RecoveryCommand::kRestore, wrapped));
    EXPECT_FALSE(is_interruptible(RecoveryCommand::kCleanup, wrapped));
    EXPECT_EQ(interruptible(RecoveryCommand::kRestore, wrapped), wrapped);
    // NOLINTNEXTLINE(bugprone-command-processor): as PostgreSQL runs them
    EXPECT_EQ(std::system(wrapped.c_str()), std::system(command)) << wrapped;
  }
}

TEST(Interruptible, NoCommandAndOneThatWouldBeCutOffStay) {
  for (const std::string& command : {std::string(), std::string(950, 'x')})
    EXPECT_EQ(interruptible(RecoveryCommand::kRestore, command), command);
}

}  // namespace
}  // namespace matriarch::postgres
