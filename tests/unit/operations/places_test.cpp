#include "operations/steps/places.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// A server with its WAL and a tablespace on other disks, which others use too.
class Places : public testing::Test {
 protected:
  using Files = std::map<std::string, std::string>;
  static constexpr const char* kSuffix = ".before-restore-1";

  void SetUp() override {
    write_server("before");
    write("data/server.key", "of the site");
    write("wal/notes", "of the site");
    write("fast/PG_14_202107181/5/16385", "of another server");
    node_.settings.postgresql.data_dir = root_ / "data";
    fs::create_directories(node_.work());
  }
  void TearDown() override { fs::remove_all(root_); }

  void write(const fs::path& file, const std::string& content) const {
    fs::create_directories((root_ / file).parent_path());
    std::ofstream(root_ / file) << content;
  }
  void write_server(const std::string& content) const {
    write("data/PG_VERSION", "15\n");
    for (const char* file : {"data/global/pg_control", "data/base/5/16384", "wal/000000010000000000000001",
                             "fast/PG_15_202209061/5/16385"})
      write(file, content);
    fs::create_directories(root_ / "data/pg_tblspc");
    if (!fs::is_symlink(root_ / "data/pg_wal")) fs::create_symlink(root_ / "wal", root_ / "data/pg_wal");
    fs::create_symlink(root_ / "fast", root_ / "data/pg_tblspc/16400");
  }
  std::string read(const fs::path& file) const { return system::read_file(root_ / file, 1000).value_or("missing"); }
  Files files() const {
    Files all;
    for (const auto& entry : fs::recursive_directory_iterator(root_)) {
      const fs::path name = entry.path().lexically_relative(root_);
      if (entry.is_symlink())
        all[name] = "-> " + fs::read_symlink(entry).string();
      else if (entry.is_regular_file())
        all[name] = read(name);
    }
    return all;
  }
  const fs::path& root() const { return root_; }
  const Node& node() const { return node_; }

 private:
  const fs::path root_ = fs::canonical(testing::TempDir()) / fmt::format("places-{}", ::getpid());
  Node node_;
};

TEST_F(Places, TheCopyAsideIsWholeAndOthersFilesStay) {
  move_aside(node(), kSuffix);
  const fs::path kept = std::string("data") + kSuffix;
  for (const char* file :
       {"base/5/16384", "pg_wal/000000010000000000000001", "pg_tblspc/16400/PG_15_202209061/5/16385"})
    EXPECT_EQ(read(kept / file), "before") << file;
  EXPECT_FALSE(fs::exists(root() / "fast/PG_15_202209061"));
  EXPECT_EQ(read("fast/PG_14_202107181/5/16385"), "of another server");
  EXPECT_EQ(read("wal/notes"), "of the site");
  EXPECT_EQ(read("data/server.key"), "of the site");
}

TEST_F(Places, TheWayBackRemovesTheRestoredDataAndNothingElse) {
  const Files before = files();
  move_aside(node(), kSuffix);
  write_server("restored");
  write("wal/000000020000000000000001", "restored");
  write("fast/PG_15_202209061/5/20000", "restored");
  move_back(node(), kSuffix);
  remove_discarded(node());
  EXPECT_EQ(files(), before);
  move_back(node(), kSuffix);
  remove_discarded(node());
  EXPECT_EQ(files(), before) << "a step may be repeated";
}

TEST_F(Places, AMoveThatIsRepeatedDoesNotPutTheRestoredDataOverTheCopy) {
  const Files before = files();
  move_aside(node(), kSuffix);
  write_server("restored");
  move_aside(node(), kSuffix);
  move_back(node(), kSuffix);
  remove_discarded(node());
  EXPECT_EQ(files(), before);
}

}  // namespace
}  // namespace matriarch::operations
