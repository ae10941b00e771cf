#include "runtime/journal.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "system/file.hpp"
#include "unit/system/a_directory.hpp"

namespace matriarch::runtime {
namespace {

unsigned mode_of(const std::string& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0 ? info.st_mode & 0777u : 0u;
}

TEST(Journal, TheFileGetsTheModeThatIsAskedFor) {
  const system::ADirectory directory;
  for (const unsigned mode : {0600u, 0644u}) {
    const Journal journal({.dir = directory.path(), .mode = mode});
    EXPECT_EQ(mode_of(directory / "patroni.log"), mode);
  }
}

// The names of Python's handler: log shippers look for them.
TEST(Journal, KeepsNoPassword) {
  const system::ADirectory directory;
  {
    Journal journal({.format = "%(message)s", .dir = directory.path()});
    journal.log(ports::Level::kError, "failed: PGPASSWORD=hunter2 push");
    journal.event("copy_failed", {{"reason", "host=a password=hunter2"}});
    EXPECT_EQ(journal.events_after(0).at(0).details.at("reason"), "host=a password=***");
  }
  EXPECT_EQ(system::read_file(directory / "patroni.log", 100).value(), "failed: PGPASSWORD=*** push\n");
}

TEST(Journal, OldFilesAreNumberedAtTheEnd) {
  const system::ADirectory directory;
  {
    Journal journal({.dir = directory.path(), .file_size = 200, .file_num = 2});
    for (int i = 0; i < 50; ++i) journal.log(ports::Level::kInfo, "a line of some length");
  }
  for (const char* name : {"patroni.log", "patroni.log.1", "patroni.log.2"}) {
    ASSERT_TRUE(std::filesystem::exists(directory / name)) << name;
    EXPECT_LT(std::filesystem::file_size(directory / name), 200u);
  }
  EXPECT_FALSE(std::filesystem::exists(directory / "patroni.log.3"));
}

TEST(Journal, NothingIsRotatedWithoutOldFiles) {
  const system::ADirectory directory;
  {
    Journal journal({.dir = directory.path(), .file_size = 100, .file_num = 0});
    for (int i = 0; i < 50; ++i) journal.log(ports::Level::kInfo, "a line of some length");
  }
  EXPECT_FALSE(std::filesystem::exists(directory / "patroni.log.1"));
  EXPECT_TRUE(std::filesystem::exists(directory / "patroni.log"));
}

}  // namespace
}  // namespace matriarch::runtime
