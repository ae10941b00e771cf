// Where file systems are mounted.
#pragma once

#include <filesystem>
#include <set>
#include <string>

namespace matriarch::system {

// The mount points in a file like /etc/fstab, each with a trailing slash.
std::set<std::filesystem::path> mount_points(const std::string& table);

}  // namespace matriarch::system
