// Parts of a text. They live as long as it does.
#pragma once

#include <string_view>
#include <vector>

namespace matriarch::model {

// Without white space at its ends.
std::string_view trimmed(std::string_view text);
// Empty parts are kept, so there is at least one.
std::vector<std::string_view> split(std::string_view text, char separator);

}  // namespace matriarch::model
