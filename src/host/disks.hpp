// The place of a node's data: whether its disk is there, fit and fast. All of it blocks on a disk that hangs.
#pragma once

#include <chrono>
#include <optional>

#include "host/programs.hpp"

namespace matriarch::host {

// A mount point at or above `path` that `wanted` lists and `mounted` does not. What is written to `path` meanwhile
// lands on another disk, and is hidden once this one comes. The mounts of process 1 count: ReadWritePaths= makes any
// directory a mount point for a service.
std::optional<std::string> missing_mount(const std::string& path, const std::string& wanted = "/etc/fstab",
                                         const std::string& mounted = "/proc/1/mounts");
// The same for a data directory. Data that are there count, whatever /etc/fstab says.
std::optional<std::string> missing_data_disk(const std::string& data_dir);

// For `create` and `join`: why the service could not keep data there. Changes nothing.
Result<void> check_data_directory(const std::string& path);
// Makes the empty directory, and gives it to the service: a new disk, and what lies above it, often belongs to root.
// REQUIRES: the path is absolute.
Result<void> prepare_data_directory(const std::string& path);
// For the service's user alone. One that exists stays as it is.
Result<void> prepare_log_directory(const std::string& path);
// For `doctor`: why this user could not run PostgreSQL there.
std::optional<std::string> data_directory_is_unusable(const std::string& directory);

// The slowest of up to 20 writes of a page within a second, on the disk where this directory is or would be made.
// Leaves nothing behind.
Result<std::chrono::duration<double, std::milli>> longest_fsync(const std::string& directory);

}  // namespace matriarch::host
