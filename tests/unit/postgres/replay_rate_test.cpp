#include "postgres/formats/replay_rate.hpp"

#include <gtest/gtest.h>

namespace matriarch::postgres {
namespace {

using namespace std::chrono_literals;

class AStandbyWithABacklog : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kMegabyte = 1 << 20;

  // The estimate in seconds, after so many seconds in each of which it has replayed `megabytes`.
  double after(int seconds, std::uint64_t megabytes, bool awaits_wal = false) {
    model::Milliseconds estimate{0};
    for (int second = 0; second < seconds; ++second) {
      node_.observed_at += 1s;
      node_.replayed.value += megabytes * kMegabyte;
      estimate = rate_.estimate(node_, awaits_wal);
    }
    return std::chrono::duration<double>(estimate).count();
  }

  ReplayRate rate_;
  model::PostgresNode node_{.lsn = {65 * kMegabyte}, .replayed = {kMegabyte}};
};

TEST_F(AStandbyWithABacklog, NeedsThatDividedByItsRate) {
  EXPECT_NEAR(after(14, 1), 50, 0.1);
  EXPECT_NEAR(after(11, 3), 17.0 / 3, 0.1) << "the rate is that of the last ten seconds";
  EXPECT_EQ(after(1, 17), 0);
}

TEST_F(AStandbyWithABacklog, IsNotSlowForAConflictOrAnIntendedDelay) {
  for (const auto hold : {model::ReplayHold::kSessions, model::ReplayHold::kDelay, model::ReplayHold::kPause}) {
    node_.replay_hold = hold;
    EXPECT_NEAR(after(30, 0), 1, 0.1);
  }
}

TEST_F(AStandbyWithABacklog, IsNotSlowWhileItAwaitsTheRestOfARecord) {
  EXPECT_NEAR(after(30, 0, true), 1, 0.1);
}

TEST_F(AStandbyWithABacklog, IsNotJudgedByOneSlowMoment) {
  EXPECT_LE(after(2, 0), 1.1);
  EXPECT_LE(after(1, 1), 10);
}

TEST_F(AStandbyWithABacklog, ExpectsAnEndlessRecordToTakeAsLongAgain) {
  EXPECT_NEAR(after(31, 0), 30, 0.1);
}

}  // namespace
}  // namespace matriarch::postgres
