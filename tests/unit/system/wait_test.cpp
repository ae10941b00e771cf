#include "system/wait.hpp"

#include <gmock/gmock.h>

#include <vector>

namespace matriarch::system {
namespace {

TEST(Wait, LooksOnceEvenWithoutAnyTime) {
  Wait wait(Wait::Duration(0), std::chrono::hours(1));
  EXPECT_TRUE(wait.again());
  EXPECT_FALSE(wait.again());
}

TEST(Wait, PausesBetweenLooksAndTellsNoLineTwiceInARow) {
  std::vector<std::string> happened;
  Wait wait(
      Wait::Duration::max(), Wait::Duration(5), [&](const std::string& line) { happened.push_back(line); },
      [&](Wait::Duration pause) { happened.push_back(std::to_string(pause.count())); });
  for (const char* line : {"a", "a", "b"}) {
    ASSERT_TRUE(wait.again());
    wait.tell(line);
  }
  EXPECT_THAT(happened, testing::ElementsAre("a", "5", "5", "b"));
}

}  // namespace
}  // namespace matriarch::system
