// Checks that the disk for a node's data is mounted, usable and fast. All functions block if the disk hangs.
#pragma once

#include <chrono>
#include <optional>

#include "host/programs.hpp"

namespace matriarch::host {

// Returns a mount point at or above `path` that `wanted` lists and `mounted` does not. Anything written to `path` in
// that state goes to another disk, and is hidden once the right disk is mounted. The mounts of process 1 are used
// because, inside a service, ReadWritePaths= can make any directory a mount point.
std::optional<std::string> missing_mount(const std::string& path, const std::string& wanted = "/etc/fstab",
                                         const std::string& mounted = "/proc/1/mounts");
// The same for a data directory. If the directory contains a cluster, /etc/fstab is ignored.
std::optional<std::string> missing_data_disk(const std::string& data_dir);

// For `create` and `join`: fails if the service could not keep its data in `path`. Changes nothing.
Result<void> check_data_directory(const std::string& path);
// Creates the empty directory and makes the service's user its owner: a new disk and its parent directories often
// belong to root.
// REQUIRES: the path is absolute.
Result<void> prepare_data_directory(const std::string& path);
// Creates the directory with access for the service's user only. An existing directory is left unchanged.
Result<void> prepare_log_directory(const std::string& path);
// For `doctor`: the reason why the current user could not run PostgreSQL in this directory.
std::optional<std::string> data_directory_is_unusable(const std::string& directory);

// Returns the slowest of up to 20 synchronous page writes, made within one second on the disk that holds or would hold
// this directory. Leaves no file behind.
Result<std::chrono::duration<double, std::milli>> longest_fsync(const std::string& directory);

}  // namespace matriarch::host
