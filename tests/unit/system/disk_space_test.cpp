#include "system/disk_space.hpp"

#include <gtest/gtest.h>

namespace matriarch::system {
namespace {

struct statvfs half_full() {
  struct statvfs counts{};
  counts.f_frsize = 4096;
  counts.f_blocks = 1000;
  counts.f_bfree = counts.f_bavail = 500;
  counts.f_files = 100;
  counts.f_ffree = counts.f_favail = 90;
  return counts;
}

TEST(DiskSpace, CountsBytesAndInodes) {
  const DiskSpace space = disk_space_in(half_full());
  EXPECT_EQ(space.bytes.percent(), 50);
  EXPECT_EQ(space.inodes, (Usage{100, 10, 90}));
}

// As ceph_statfs() in Linux's fs/ceph/super.c fills them in.
TEST(DiskSpace, CephFsHasNoLimitOfInodes) {
  auto counts = half_full();
  counts.f_ffree = counts.f_favail = static_cast<fsfilcnt_t>(-1);
  EXPECT_EQ(disk_space_in(counts).inodes, std::nullopt);
}

TEST(DiskSpace, AQuotaCountsWhereItLeavesLessThanTheDisk) {
  constexpr Usage kDisk{1000, 500, 500};
  EXPECT_EQ(within_quota(kDisk, 90, 100), (Usage{100, 90, 10}));
  EXPECT_EQ(within_quota(kDisk, 110, 100).available, 0U);
  EXPECT_EQ(within_quota(kDisk, 90, 2000), kDisk);
  EXPECT_EQ(within_quota(kDisk, 90, 0), kDisk);
}

TEST(DiskSpace, DatasetsOfAPoolAndSubvolumesShareTheirSpace) {
  constexpr std::string_view kMounts =
      "3 1 0:50 / /data rw shared:1 - zfs tank/pg/data rw,xattr\n"
      "30 1 0:51 / /wal rw - zfs tank/wal rw\n"
      "31 1 0:52 / /other rw - zfs fast rw\n"
      "40 1 0:60 /@a /a rw - btrfs /dev/sdb rw,subvol=/@a\n"
      "41 1 0:60 /@b /b rw - btrfs /dev/sdb rw,subvol=/@b\n"
      "50 1 0:70 / /tmp rw - tmpfs none rw\n";
  EXPECT_EQ(shared_pool_in(kMounts, 3), "zfs tank");
  EXPECT_EQ(shared_pool_in(kMounts, 30), "zfs tank");
  EXPECT_EQ(shared_pool_in(kMounts, 31), "zfs fast");
  EXPECT_EQ(shared_pool_in(kMounts, 40), "btrfs /dev/sdb");
  EXPECT_EQ(shared_pool_in(kMounts, 41), "btrfs /dev/sdb");
  EXPECT_EQ(shared_pool_in(kMounts, 50), "");
  EXPECT_EQ(storage_pool_of("/proc/sys"), storage_pool_of("/proc/self"));
  EXPECT_NE(storage_pool_of("/proc"), storage_pool_of("/"));
}

}  // namespace
}  // namespace matriarch::system
