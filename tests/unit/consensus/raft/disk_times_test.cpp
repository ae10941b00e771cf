#include "consensus/raft/disks.hpp"

#include <gtest/gtest.h>

namespace matriarch::consensus::raft {
namespace {

using namespace std::chrono_literals;

TEST(DiskTimes, AreThoseBetweenAppendingAndKeeping) {
  DiskTimes times;
  EXPECT_EQ(times.summary().writes, 0u);
  EXPECT_FALSE(times.watch(7, 7, 0ms)) << "nothing was written";
  EXPECT_FALSE(times.watch(8, 7, 10ms));
  EXPECT_FALSE(times.watch(9, 8, 12ms)) << "more came meanwhile";
  EXPECT_EQ(times.watch(9, 9, 15ms), 5ms);
  EXPECT_FALSE(times.watch(9, 9, 20ms));
  for (int i = 0; i < 98; ++i) {
    times.watch(10, 9, 100ms);
    times.watch(10, 10, 101ms);
  }
  times.watch(11, 10, 200ms);
  EXPECT_EQ(times.watch(11, 11, 2200ms), 2s);
  const auto summary = times.summary();
  EXPECT_EQ(summary.writes, 100u);
  EXPECT_EQ(summary.median, 1ms);
  EXPECT_EQ(summary.p99, 2s);
  EXPECT_EQ(summary.longest, 2s);
}

TEST(DiskTimes, OfLatelyIncludeTheWriteUnderWay) {
  DiskTimes times;
  times.watch(1, 0, 0s);
  times.watch(1, 1, 3s);
  times.watch(2, 1, 9s);
  times.watch(2, 2, 10s);
  EXPECT_EQ(times.longest_since(3s, 10s), 3s);
  EXPECT_EQ(times.longest_since(4s, 11s), 1s);
  EXPECT_EQ(times.longest_since(11s, 12s), 0s);
  times.watch(3, 2, 12s);
  EXPECT_EQ(times.longest_since(4s, 17s), 5s);
}

}  // namespace
}  // namespace matriarch::consensus::raft
