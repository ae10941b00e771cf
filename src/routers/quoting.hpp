// Quotes text from users for files that other programs read.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace matriarch::routers {

// "text" with \\, \" and \n or \x07: a string in YAML, PromQL, and the environment files of systemd.
std::string double_quoted(std::string_view text);

// A command as the value of ExecStart.
std::string unit_line(const std::vector<std::string>& words);

// 'text' with '' for a quote: a value of Pgpool-II.
std::string single_quoted(std::string_view text);

}  // namespace matriarch::routers
