// A name or a path as a part of a command that is printed for somebody to run.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::model {

// Unchanged if a shell reads it as one plain word; otherwise in single quotes.
std::string shell_word(std::string_view text);
// Always in single quotes.
std::string quoted_shell_word(std::string_view text);

}  // namespace matriarch::model
