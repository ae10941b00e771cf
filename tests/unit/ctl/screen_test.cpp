#include "ctl/showing/screen.hpp"

#include <gtest/gtest.h>

#include <sstream>

namespace matriarch::ctl {
namespace {

TEST(Screen, BreaksLinesBetweenWords) {
  EXPECT_EQ(wrapped("  because  the second node is gone\n", 30, 11),
            "  because  the second node is\n"
            "           gone\n");
  EXPECT_EQ(wrapped("short\n\nlast\n", 30, 11), "short\n\nlast\n");
  EXPECT_EQ(wrapped("of any length where nobody looks\n", 0, 11), "of any length where nobody looks\n");
  // A word alone may be longer than the line.
  EXPECT_EQ(wrapped("a 0123456789012345678901234567890123456789 b\n", 20, 2),
            "a 0123456789012345678901234567890123456789\n  b\n");
}

TEST(Screen, ColoursTheVerdictOnATerminalAlone) {
  const auto printed = [](Screen screen) {
    std::ostringstream out;
    print_report(out, "OK  OK       primary db1\n", Verdict::kOk, screen);
    return out.str();
  };
  EXPECT_EQ(printed({}), "OK  OK       primary db1\n");
  std::ostringstream narrow;
  print_report(narrow, "a  OK  b c d e f g\n  next     1. matriarch restart main db1\n", Verdict::kOk, {.width = 15});
  EXPECT_EQ(narrow.str(), "a  OK  b c d e\n           f g\n  next     1. matriarch restart main db1\n");
  EXPECT_EQ(printed({.width = 80, .has_colours = true}), "OK  \x1b[1;32mOK\x1b[0m       primary db1\n");
  std::istringstream in;
  std::ostringstream out;
  EXPECT_FALSE(screen_of({.in = in, .out = out, .err = out}, {{"TERM", "xterm"}}).has_colours);
  const Streams terminal{.in = in, .out = out, .err = out, .out_is_terminal = true};
  EXPECT_TRUE(screen_of(terminal, {{"TERM", "xterm"}}).has_colours);
  EXPECT_FALSE(screen_of(terminal, {{"TERM", "xterm"}, {"NO_COLOR", "1"}}).has_colours);
  EXPECT_FALSE(screen_of(terminal, {}).has_colours);
}

}  // namespace
}  // namespace matriarch::ctl
