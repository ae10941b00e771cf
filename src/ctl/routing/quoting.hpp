// Texts of users as parts of files that other programs read.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/settings.hpp"

namespace matriarch::ctl {

// "text" with \\, \" and \n or \x07: a string in YAML, PromQL, and the environment files of systemd.
std::string double_quoted(std::string_view text);

// A command as the value of ExecStart.
std::string unit_line(const std::vector<std::string>& words);

// 'text' with '' for a quote: a value of Pgpool-II.
std::string single_quoted(std::string_view text);

// "10.0.0.1:5432", "[fd00::1]:5432"
std::string host_and_port(const model::HostPort& address);

// An IPv6 address in brackets; any other host as it is.
std::string bracketed(const std::string& host);

}  // namespace matriarch::ctl
