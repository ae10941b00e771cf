// Each file of stories/ must read as it is played. With --rewrite it is written anew.
#include "simulation/story.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace matriarch::simulation {
namespace {

bool rewrites = false;

TEST(Stories, ReadAsTheyArePlayed) {
  int stories = 0;
  for (const auto& file : std::filesystem::recursive_directory_iterator(MATRIARCH_STORIES)) {
    if (file.path().extension() != ".txt") continue;
    SCOPED_TRACE(file.path());
    ++stories;
    Story story;
    std::string written, played;
    std::ifstream lines(file.path());
    bool is_outcome = false;
    for (std::string line; std::getline(lines, line);) {
      written += line + '\n';
      if (is_outcome && !line.empty()) continue;
      played += line + '\n';
      is_outcome = line == "----";
      if (is_outcome) {
        played += story.told();
      } else if (!line.empty() && line.front() != '#') {
        EXPECT_NO_THROW(story.play(line)) << line;
      }
    }
    EXPECT_EQ(story.violations(), std::vector<std::string>());
    if (rewrites) std::ofstream(file.path()) << (written = played);
    EXPECT_EQ(written, played) << "if that is meant: test_stories --rewrite";
  }
  EXPECT_GE(stories, 12);
}

}  // namespace
}  // namespace matriarch::simulation

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  matriarch::simulation::rewrites = argc == 2 && std::string_view(argv[1]) == "--rewrite";
  return RUN_ALL_TESTS();
}
