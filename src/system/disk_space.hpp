// How much of a file system this user can still fill, and which directories draw on the same space.
#pragma once

#include <sys/statvfs.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "system/error.hpp"

namespace matriarch::system {

struct Usage {
  std::uint64_t size = 0, used = 0, available = 0;  // what is reserved for root is neither used nor available
  int percent() const;
  bool operator==(const Usage&) const = default;
};

struct DiskSpace {
  Usage bytes;
  std::optional<Usage> inodes;  // nothing: the file system makes them as they are needed
};

// Within this user's quota, which statvfs() does not show. May wait for the disk.
SystemResult<DiskSpace> disk_space(const std::string& path);

// Names the space that `path` draws on. Datasets of one ZFS pool share theirs, and so do the subvolumes of one btrfs,
// although each has a device number of its own. Empty if there is no such path.
std::string storage_pool_of(const std::string& path);

// ---- the pure parts ----

DiskSpace disk_space_in(const struct statvfs& counts);
// A `limit` of 0 is none.
Usage within_quota(Usage of_disk, std::uint64_t used, std::uint64_t limit);
// Parses the text of /proc/self/mountinfo. Empty for a mount that its device number identifies.
std::string shared_pool_in(std::string_view mountinfo, std::uint64_t mount_id);

}  // namespace matriarch::system
