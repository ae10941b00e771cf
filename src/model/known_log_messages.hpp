// The messages of PostgreSQL's log that are known to hold no data of its users.
#pragma once

#include <string_view>

namespace matriarch::model {

// The longest prefix of the text that matches a known message; empty if there is none. A function can log any text,
// also from a background worker, so neither the line's prefix nor its severity shows who wrote the text.
std::string_view known_beginning_of(std::string_view text);

}  // namespace matriarch::model
