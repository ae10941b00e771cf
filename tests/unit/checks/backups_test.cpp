#include "checks/backups.hpp"

#include <gtest/gtest.h>

#include "model/timestamp.hpp"

namespace matriarch::checks {
namespace {

TEST(Schedule, AGapInTheArchiveMakesABackupDue) {
  using std::chrono::hours;
  const model::WallTime now(hours(500'000));
  const std::string lately = model::format_timestamp(now - hours(1));
  BackupLedger ledger{.last_at = lately, .newest_at = lately};
  const model::BackupSettings daily{.every = hours(24)};
  EXPECT_FALSE(backup_is_due(ledger, daily, now));
  ledger.gap = "000000010000000000000007";
  EXPECT_TRUE(backup_is_due(ledger, daily, now));
  EXPECT_FALSE(backup_is_due(ledger, {}, now)) << "there is no schedule";
  ledger.newest_at = model::format_timestamp(now - std::chrono::minutes(30));
  EXPECT_FALSE(backup_is_due(ledger, daily, now))
      << "one with damaged pages has followed, and the next would have them too";
}

}  // namespace
}  // namespace matriarch::checks
