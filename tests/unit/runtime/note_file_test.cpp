#include "runtime/note_file.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <thread>

#include "system/file.hpp"
#include "unit/system/a_directory.hpp"

namespace matriarch::runtime {
namespace {

struct CountingJournal final : ports::Journal {
  void log(ports::Level /*level*/, std::string /*text*/) override { ++lines; }
  void event(std::string /*kind*/, boost::json::object /*details*/) override {}
  std::atomic<int> lines = 0;
};

TEST(NoteFile, ANoteThatCouldNotBeWrittenIsWrittenLater) {
  const system::ADirectory directory;
  const std::string path = directory / "run/note.json";
  CountingJournal journal;
  NoteFile file(path, journal);
  const auto keep_until = [&](const auto& is_done) {
    for (int look = 0; look < 1000 && !is_done(); ++look) {
      file.keep(7);
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  };
  keep_until([&] { return journal.lines > 0; });
  std::filesystem::create_directory(directory / "run");
  keep_until([&] { return system::exists(path); });
  EXPECT_EQ(system::read_file(path, 10).value_or(""), "7");
  EXPECT_EQ(journal.lines, 1);
}

}  // namespace
}  // namespace matriarch::runtime
