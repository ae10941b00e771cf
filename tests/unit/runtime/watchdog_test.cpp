// The kernel's watchdog by a stand-in: a file that shows what the device would have been told.
#include "runtime/watchdog.hpp"

#include <gmock/gmock.h>

#include "system/file.hpp"
#include "unit/system/a_directory.hpp"

namespace matriarch::runtime {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class WatchdogTest : public testing::Test {
 protected:
  WatchdogTest() { EXPECT_TRUE(system::write_atomically(device_, "")); }
  void apply(std::string driver, model::WatchdogMode mode = model::WatchdogMode::kRequired,
             model::Milliseconds margin = 5s) {
    watchdog_.apply_settings({.mode = mode, .device = device_, .driver = std::move(driver), .safety_margin = margin},
                             {.ttl = 30s, .loop_wait = 10s, .retry_timeout = 10s});
  }
  std::string told() { return *system::read_file(device_, 1000); }

  system::ADirectory directory_;
  std::string device_ = directory_ / "watchdog", warnings_;
  Watchdog watchdog_{[this](const std::string& text) { warnings_ += text + "\n"; }};
};

TEST_F(WatchdogTest, TheTestingDriverTellsItsFileTheTimeout) {
  apply("testing");
  EXPECT_TRUE(watchdog_.activate());
  EXPECT_EQ(told(), "Ctimeout=25\n");
  EXPECT_TRUE(watchdog_.bites_at());
  watchdog_.keep_alive(model::Instant(0s), model::Instant(30s));
  watchdog_.disable();
  EXPECT_EQ(told(), "Ctimeout=25\n1V");
  EXPECT_FALSE(watchdog_.is_active());
  apply("testing", model::WatchdogMode::kRequired, -1s);
  EXPECT_TRUE(watchdog_.activate());
  EXPECT_THAT(told(), HasSubstr("Ctimeout=15\n"));
}

TEST_F(WatchdogTest, EveryRenewalPingsItInTimeWhateverIsGranted) {
  for (const auto granted : {2s, 10s, 15s, 20s, 30s}) {
    for (const auto margin : {-1s, 0s, 5s, 20s}) {
      apply("testing", model::WatchdogMode::kRequired, margin);
      watchdog_.note_granted(granted);
      ASSERT_TRUE(watchdog_.activate());
      const model::Instant now(100s), lease_until = now + granted - 300ms;
      watchdog_.keep_alive(now, lease_until);
      EXPECT_GT(watchdog_.bites_at(), now + model::Milliseconds(granted) / 4) << told();
      EXPECT_LT(watchdog_.bites_at(), lease_until) << told();
      watchdog_.disable();
    }
  }
}

TEST_F(WatchdogTest, ADeviceWithoutATimeoutIsRefusedWhereOneIsRequired) {
  apply("default");
  EXPECT_FALSE(watchdog_.activate());
  EXPECT_FALSE(watchdog_.is_active());
  EXPECT_FALSE(watchdog_.is_healthy());
  EXPECT_THAT(warnings_, HasSubstr("can be neither set nor read"));
  EXPECT_EQ(told(), "V") << "it is not left armed";
  apply("default", model::WatchdogMode::kAutomatic);
  EXPECT_TRUE(watchdog_.activate());
  EXPECT_FALSE(watchdog_.is_active());
}

TEST_F(WatchdogTest, ALeaseThatIsTooShortIsNamedOnlyWhereADeviceIsOrIsRequired) {
  const auto is_named = [&](model::WatchdogMode mode) {
    warnings_.clear();
    apply("default", mode, 25s);
    EXPECT_EQ(watchdog_.activate(), mode != model::WatchdogMode::kRequired);
    return warnings_.starts_with("Watchdog not supported");
  };
  EXPECT_TRUE(is_named(model::WatchdogMode::kAutomatic));
  std::filesystem::remove(device_);
  EXPECT_TRUE(is_named(model::WatchdogMode::kRequired));
  EXPECT_FALSE(is_named(model::WatchdogMode::kAutomatic));
}

TEST(WatchdogDevice, TheKernelTellsWhichOneCannotBeDisarmed) {
  const system::ADirectory directory;
  const std::string list = directory / "class";
  for (const auto& [name, value] : {std::pair("watchdog0", "1\n"), std::pair("watchdog1", "0\n")}) {
    std::filesystem::create_directories(list + "/" + name);
    ASSERT_TRUE(system::write_atomically(list + "/" + name + "/nowayout", value));
  }
  EXPECT_TRUE(system::has_no_way_out("/no/such/watchdog", list));
  EXPECT_TRUE(system::has_no_way_out("/no/such/watchdog0", list));
  EXPECT_FALSE(system::has_no_way_out("/no/such/watchdog1", list));
  EXPECT_FALSE(system::has_no_way_out("/no/such/watchdog2", list));
}

}  // namespace
}  // namespace matriarch::runtime
