// Disks that should be there.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>

namespace matriarch::system {

// Of a table like /etc/fstab. Each has a slash at its end.
std::set<std::filesystem::path> mount_points(const std::string& table);

// A mount point at or above `path` that `wanted` lists and `mounted` does not. What is written to `path` meanwhile
// lands on another disk, and is hidden once this one comes. The mounts of process 1 count: ReadWritePaths= makes any
// directory a mount point for a service.
std::optional<std::string> missing_mount(const std::string& path, const std::string& wanted = "/etc/fstab",
                                         const std::string& mounted = "/proc/1/mounts");

}  // namespace matriarch::system
