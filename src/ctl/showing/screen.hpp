// Prints a report on a terminal, with lines that fit and the verdict in colour. Other output is left unchanged.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "checks/check.hpp"
#include "ctl/streams.hpp"

namespace matriarch::ctl {

using checks::Verdict;

struct Screen {
  std::size_t width = 0;  // 0: lines may have any length
  bool has_colours = false;
  std::size_t height = 0;  // 0: not known
};
Screen screen_of(const Streams& streams, const std::map<std::string, std::string>& environment);

// The lines under this label are not broken, so that they can be copied.
inline constexpr const char* kLabelOfSteps = "next";

// Breaks lines between words. Continuation lines are indented by `indent` columns, to align with the text above.
std::string wrapped(const std::string& text, std::size_t width, std::size_t indent);

// `report` has the verdict as a word of its first line.
void print_report(std::ostream& out, const std::string& report, Verdict verdict, const Screen& screen);

}  // namespace matriarch::ctl
