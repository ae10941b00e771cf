// Each file of stories/ must read as it is played. With --rewrite it is written anew.
#include "simulation/story.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "simulation/hunt.hpp"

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

// With a bug a story may take another turn: then what has happened until there counts.
bool breaks_a_promise(const std::filesystem::path& file, const Bugs& bugs, std::uint64_t first_seed) {
  Story story(bugs, first_seed);
  std::ifstream lines(file);
  bool is_outcome = false;
  try {
    for (std::string line; std::getline(lines, line);) {
      is_outcome = line == "----" || (is_outcome && !line.empty());
      if (line == "----") story.told();
      if (!is_outcome && !line.empty() && line.front() != '#') story.play(line);
    }
  } catch (const std::runtime_error&) {
    return !story.violations().empty();
  }
  return !story.violations().empty();
}

bool catches(const std::filesystem::path& file, const std::string& bug) {
  for (std::uint64_t first_seed = 1; first_seed < 200; first_seed += 10) {
    if (breaks_a_promise(file, bugs_named(bug), first_seed)) return !breaks_a_promise(file, {}, first_seed);
  }
  return false;
}

TEST(Stories, CatchTheBugsThatTheyName) {
  constexpr std::string_view kMark = "# catches: ";
  std::set<std::string> named;
  for (const auto& file : std::filesystem::recursive_directory_iterator(MATRIARCH_STORIES)) {
    if (file.path().extension() != ".txt") continue;
    std::ifstream lines(file.path());
    for (std::string line; std::getline(lines, line);) {
      if (!line.starts_with(kMark)) continue;
      named.insert(line.substr(kMark.size()));
      EXPECT_TRUE(catches(file.path(), line.substr(kMark.size()))) << line;
    }
  }
  for (const NamedBug& bug : deliberate_bugs())
    EXPECT_EQ(bug.caught_by == kByAStory, named.contains(bug.name)) << bug.name;
}

}  // namespace
}  // namespace matriarch::simulation

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  matriarch::simulation::rewrites = argc == 2 && std::string_view(argv[1]) == "--rewrite";
  return RUN_ALL_TESTS();
}
