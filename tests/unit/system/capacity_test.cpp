#include "system/capacity.hpp"

#include <gtest/gtest.h>

#include <fstream>

#include "unit/system/a_directory.hpp"

namespace matriarch::system {
namespace {

class AHostWith8Gigabytes : public ::testing::Test {
 protected:
  AHostWith8Gigabytes() { write("proc/meminfo", "MemTotal:        8388608 kB\nMemFree: 1 kB\n"); }
  void write(const std::string& file, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ / file).parent_path());
    std::ofstream(root_ / file) << text;
  }
  Capacity measured() const { return measure_capacity(root_.path()).value(); }

  ADirectory root_;
};

TEST_F(AHostWith8Gigabytes, HasThemWithoutALowerLimit) {
  write("proc/self/cgroup", "4:memory:/\n0::/a\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  write("sys/fs/cgroup/a/memory.max", "max\n");
  write("sys/fs/cgroup/a/cpu.max", "max 100000\n");
  EXPECT_EQ(measured().memory, 8ULL << 30U);
  EXPECT_FALSE(measured().is_memory_limited);
  EXPECT_GE(measured().cores, 1);
}

TEST_F(AHostWith8Gigabytes, TheLowestLimitAboveUsCounts) {
  write("proc/self/cgroup", "0::/system.slice/a:b.service/agent\n");
  write("sys/fs/cgroup/system.slice/memory.max", "4294967296\n");
  write("sys/fs/cgroup/system.slice/a:b.service/memory.high", "1073741824\n");
  write("sys/fs/cgroup/system.slice/a:b.service/cpu.max", "25000 100000\n");
  EXPECT_EQ(measured().memory, 1ULL << 30U);
  EXPECT_TRUE(measured().is_memory_limited);
  EXPECT_EQ(measured().cores, 1);
}

TEST_F(AHostWith8Gigabytes, AContainerOfVersion1SeesOnlyItsOwnGroup) {
  write("proc/self/cgroup", "4:memory:/docker/f00\n3:cpu,cpuacct:/docker/f00\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "536870912\n");
  write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "100000\n");
  write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  EXPECT_EQ(measured().memory, 512ULL << 20U);
  EXPECT_EQ(measured().cores, 1);
}

TEST_F(AHostWith8Gigabytes, ItsCacheGrowsOnlyWithinTheControlGroup) {
  write("proc/meminfo", "MemTotal: 8388608 kB\nMemFree: 100 kB\nMemAvailable: 600 kB\nInactive(file): 200 kB\n");
  EXPECT_EQ(measure_cache_room(root_.path()).value().all, 600 * 1024);
  EXPECT_EQ(measure_cache_room(root_.path()).value().idle, 300 * 1024);
  write("proc/self/cgroup", "0::/a\n");
  write("sys/fs/cgroup/a/memory.max", "10000\n");
  write("sys/fs/cgroup/a/memory.current", "9000\n");
  write("sys/fs/cgroup/a/memory.stat", "anon 4000\ninactive_file 2000\nactive_file 3000\n");
  EXPECT_EQ(measure_cache_room(root_.path()).value().all, 6000);
  EXPECT_EQ(measure_cache_room(root_.path()).value().idle, 3000);
}

TEST(Capacity, IsNotGuessed) {
  EXPECT_FALSE(measure_capacity(ADirectory().path()));
}

}  // namespace
}  // namespace matriarch::system
