// Reads a command's input, up to a size limit: a file named by mistake may be a dump or a device.
#pragma once

#include <istream>
#include <string>

namespace matriarch::ctl {

inline constexpr std::size_t kLongestConfiguration = 1u << 20, kLongestStatements = 64u << 20;

// Both throw a Failure that names the source and the cause.
std::string read_input_file(const std::string& path, std::size_t most);
// The path "-" stands for `in`.
std::string read_input(const std::string& path, std::istream& in, std::size_t most);
// Like `read_input`, but strips a byte order mark and the trailing line break.
std::string read_password(const std::string& path, std::istream& in);

}  // namespace matriarch::ctl
