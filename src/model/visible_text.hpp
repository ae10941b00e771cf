// Escapes untrusted text (names, reasons, answers, requests) for use within ours. It is read as UTF-8, and cannot act
// as control sequences on a terminal or in a log.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::model {

// What would move the cursor or forge a line is written as an escape: \n, \x1b, \u202e. Tabs stay.
std::string on_one_line(std::string_view text);

// The same for text that has lines of its own, and may be data for another program: control characters only.
std::string with_its_lines(std::string_view text);

}  // namespace matriarch::model
