#include "postgres/formats/standstill.hpp"

#include <gtest/gtest.h>

namespace matriarch::postgres {
namespace {

struct EachSecond {
  std::uint64_t received = 0, replayed = 0, work = 0;
  model::ReplayHold hold = model::ReplayHold::kNothing;
};

// The second in which it first counts as standing still; 0: never.
int stands_after(const EachSecond& step) {
  Standstill standstill;
  model::PostgresNode node{.received = {2'000}, .replayed = {1'000}, .replay_hold = step.hold};
  std::uint64_t work = 7;
  for (int second = 1; second < 100; ++second) {
    node.observed_at += std::chrono::seconds(1);
    node.received.value += step.received;
    node.replayed.value += step.replayed;
    work += step.work;
    if (standstill.look(node)) standstill.note_work(node, work);
    if (standstill.stands(node)) return second;
  }
  return 0;
}

TEST(Standstill, IsToldTenSecondsAfterTheLastSignOfWork) {
  EXPECT_EQ(stands_after({.received = 100}), 12);
}

TEST(Standstill, ASlowReplayIsNone) {
  EXPECT_EQ(stands_after({.received = 100, .replayed = 1}), 0);
  EXPECT_EQ(stands_after({.received = 100, .work = 1}), 0) << "one record, as of CREATE DATABASE";
}

TEST(Standstill, NorIsOneThatWaitsWithGoodReason) {
  EXPECT_EQ(stands_after({}), 0) << "for the rest of its last record";
  EXPECT_EQ(stands_after({.received = 100, .hold = model::ReplayHold::kSessions}), 0);
  EXPECT_EQ(stands_after({.received = 100, .hold = model::ReplayHold::kDelay}), 0);
}

}  // namespace
}  // namespace matriarch::postgres
