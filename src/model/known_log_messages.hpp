// The messages of PostgreSQL's log that are known to hold no data of its users.
#pragma once

#include <string_view>

namespace matriarch::model {

// The longest beginning of the text that follows a known message; empty if there is none. A function can log any
// text, also from a background worker, so neither the prefix nor the severity of a line says whose words these are.
std::string_view known_beginning_of(std::string_view text);

}  // namespace matriarch::model
