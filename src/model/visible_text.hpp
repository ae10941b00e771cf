// Text of others (names, reasons, answers, requests) as a part of ours: it is read as UTF-8, and on a terminal and in a
// log it stays text.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::model {

// What would move the cursor or forge a line is written as an escape: \n, \x1b, \u202e. Tabs stay.
std::string on_one_line(std::string_view text);

// The same for text that has lines of its own, and may be data for another program: control characters only.
std::string with_its_lines(std::string_view text);

}  // namespace matriarch::model
