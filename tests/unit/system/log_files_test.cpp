// A log's way into its files, and out of them.
#include "system/log_files.hpp"

#include <gmock/gmock.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <filesystem>
#include <fstream>

#include "system/log_lines.hpp"
#include "system/log_pages.hpp"

namespace matriarch::system {
namespace {

namespace fs = std::filesystem;

std::string stamp_at(int second) {
  return log_stamp(std::chrono::system_clock::time_point(std::chrono::seconds(second)));
}

struct LogOnDisk {
  LogOnDisk() = default;
  LogOnDisk(const LogOnDisk&) = delete;
  LogOnDisk& operator=(const LogOnDisk&) = delete;
  ~LogOnDisk() { fs::remove_all(directory); }

  void append(std::string_view lines) { EXPECT_TRUE(writer.append(lines)); }
  std::string read(std::string_view since = {}) const {
    std::string all;
    for (LogPage page{.lines = {}, .next = {}, .has_more = true}; page.has_more; all += page.lines)
      page = read_log_page(directory, page.next, since).value();
    return all;
  }

  std::string directory = testing::TempDir() + "log_files_" + std::to_string(::getpid());
  LogFileWriter writer{{.directory = directory, .most_bytes = kLeastLogSize}};
};

TEST(LogFiles, OfPostgresqlsOwnCollectorAreLeftAlone) {
  LogOnDisk log;
  fs::create_directories(log.directory);
  fs::permissions(log.directory, fs::perms::owner_all);
  const std::string older = log.directory + "/postgresql-20300303.log";
  std::ofstream(older) << "theirs\n";
  fs::resize_file(older, kLeastLogSize);
  log.append(stamp_at(1) + " ours\n");
  ASSERT_TRUE(fs::exists(older));
  EXPECT_EQ(fs::file_size(older), kLeastLogSize);
  EXPECT_EQ(log.read(), stamp_at(1) + " ours\n");
}

TEST(LogLines, OurTimeTakesThePlaceOfTheServers) {
  EXPECT_EQ(LogStamper().take("2030-03-04 11:52:27.123 CET [7] LOG:  a\n\tb\n2030-03-04 11:52:27 +03:x\n"
                              "2030-03-04 11:52:27.123 P00   INFO: c\nhalf",
                              stamp_at(86'401)),
            "1970-01-02 00:00:01.000 UTC [7] LOG:  a\n\tb\n1970-01-02 00:00:01.000 UTC :x\n"
            "1970-01-02 00:00:01.000 UTC 2030-03-04 11:52:27.123 P00   INFO: c\n");
}

TEST(LogLines, AVeryLongOneIsContinued) {
  LogStamper stamper;
  const std::string full(kLongestLogLine, 'x');
  EXPECT_EQ(stamper.take(full + "yz", "T"), "T " + full + "\n");
  EXPECT_EQ(stamper.finish("T"), "\tyz\n");
}

RC_GTEST_PROP(LogLines, AreTheSameHoweverTheyArrive, (const std::vector<std::string>& lines)) {
  std::string log;
  for (const std::string& line : lines) log += line + "\n";
  const std::size_t cut = *rc::gen::inRange<std::size_t>(0, log.size() + 1);
  LogStamper stamper;
  const std::string first = stamper.take(log.substr(0, cut), "T");
  RC_ASSERT(first + stamper.take(log.substr(cut), "T") == LogStamper().take(log, "T"));
}

RC_GTEST_PROP(LogFiles, AreReadFromTheFirstLineOfATime, ()) {
  LogOnDisk log;
  const int since = *rc::gen::inRange(0, 40);
  std::string expected;
  int second = 0;
  for (int entries = *rc::gen::inRange(1, 40); entries > 0; --entries) {
    second += *rc::gen::inRange(0, 3);
    std::string entry = stamp_at(second) + " said\n";
    for (int more = *rc::gen::inRange(0, 3); more > 0; --more)
      entry += "\t" + stamp_at(99) + std::string(*rc::gen::element<std::size_t>(0, 16'330, 100'000), ' ') + "\n";
    log.append(entry);
    if (second >= since) expected += entry;
  }
  RC_ASSERT(log.read(stamp_at(since)) == expected);
}

TEST(LogFiles, AReaderLearnsThatRotationHasOvertakenIt) {
  LogOnDisk log;
  log.append("first\n");
  const LogPage first = read_log_page(log.directory, {}, "").value();
  for (int round = 0; round < 40; ++round) log.append(std::string(500'000, 'x') + "\n");
  std::uintmax_t size = 0;
  for (const auto& file : fs::directory_iterator(log.directory)) size += file.file_size();
  EXPECT_LE(size, kLeastLogSize);
  EXPECT_FALSE(first.has_gap);
  EXPECT_TRUE(read_log_page(log.directory, first.next, "").value().has_gap);
}

TEST(LogFiles, GoOnAfterLogrotateHasRenamedTheNewest) {
  LogOnDisk log;
  log.append(stamp_at(1) + " before\n");
  fs::rename(path_of_log_file(log.directory, 1), path_of_log_file(log.directory, 1) + ".1");
  log.append(stamp_at(2) + " after\n");
  EXPECT_EQ(log.read(), stamp_at(2) + " after\n");
}

TEST(LogFiles, HalfALineFromAPowerCutStaysApart) {
  LogOnDisk log;
  fs::create_directory(log.directory);
  std::ofstream(path_of_log_file(log.directory, 7)) << "whole\nhal";
  EXPECT_EQ(log.read(), "whole\n");
  log.append("next\n");
  EXPECT_EQ(log.read(), "whole\nhal\nnext\n");
}

TEST(LogFiles, TheGroupReadsThemIfItMayReadTheDirectory) {
  LogOnDisk log;
  fs::create_directory(log.directory);
  fs::permissions(log.directory, fs::perms(0755));
  log.append("line\n");
  EXPECT_EQ(fs::status(path_of_log_file(log.directory, 1)).permissions(), fs::perms(0640));
}

}  // namespace
}  // namespace matriarch::system
