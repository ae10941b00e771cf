#include "runtime/watchdog.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "model/watchdog_timeout.hpp"
#include "system/clock.hpp"
#include "system/file.hpp"

namespace matriarch::runtime {

using std::chrono::duration_cast;
using std::chrono::seconds;

namespace {

constexpr int kShortestTimeout = 1;  // assumed of a device that does not tell it
constexpr std::chrono::milliseconds kShortestPause{100};

}  // namespace

void Watchdog::apply_settings(const model::WatchdogSettings& settings, const model::Timing& timing) {
  bool switch_off = false;
  {
    const std::lock_guard lock(mutex_);
    if (settings != settings_ || timing != timing_) said_unsupported_ = is_unsafe_ = false;
    switch_off = device_ && settings.mode == model::WatchdogMode::kOff;
    // The next look opens the new one.
    if (device_ && !switch_off && (settings.device != settings_.device || settings.driver != settings_.driver)) {
      switch_off = !has_no_way_out_ && ::access(settings.device.c_str(), W_OK) == 0;
      if (!switch_off) {
        warn_(fmt::format("watchdog.device: the currently open device stays in use, because {}",
                          has_no_way_out_ ? "it cannot be disabled before the host restarts" : settings.device + " is missing or not writable"));
      }
    }
    // A running device takes a new timeout with its next ping, together with a fresh lease.
    settings_ = settings;
    timing_ = timing;
  }
  if (switch_off) disable();
}

seconds Watchdog::configured_timeout() const {
  return model::watchdog_timeout(timing_.ttl, settings_.safety_margin);
}

// The same share of the lease that is granted. Pings come with the renewals, four to a lease, and only while more than the timeout is left.
seconds Watchdog::wanted_timeout() const {
  constexpr model::Milliseconds kRenewalTakes{500};
  const auto granted = granted_.load();
  const auto lease = granted.count() > 0 ? std::min(granted, timing_.ttl) : timing_.ttl;
  const seconds share = configured_timeout() * lease.count() / timing_.ttl.count();
  return std::min(std::max(share, std::chrono::ceil<seconds>(lease / 3)), duration_cast<seconds>(lease * 99 / 100 - kRenewalTakes));
}

bool Watchdog::slack_is_negative() const { return configured_timeout() < timing_.loop_wait || wanted_timeout() < seconds(kShortestTimeout); }

bool Watchdog::fail(const std::string& why) {
  if (settings_.mode == model::WatchdogMode::kRequired) warn_(why);
  return settings_.mode != model::WatchdogMode::kRequired;
}

bool Watchdog::activate() {
  const std::lock_guard lock(mutex_);
  if (settings_.mode == model::WatchdogMode::kOff) return true;
  if (is_unsafe_) return settings_.mode != model::WatchdogMode::kRequired;
  if (device_ && !is_idle_) return true;
  if (slack_is_negative()) {
    const bool is_missed = settings_.mode == model::WatchdogMode::kRequired || system::exists(settings_.device);
    if (is_missed && !std::exchange(said_unsupported_, true)) {
      warn_(fmt::format("Watchdog not supported because leader TTL {} s is less than 2x loop_wait {} s, or too short for safety_margin: the device would have to reset the host after {} s, sooner than the next loop. Set watchdog.safety_margin to -1 to use half of the ttl",
                        std::chrono::duration<double>(timing_.ttl).count(), std::chrono::duration<double>(timing_.loop_wait).count(), std::max<std::int64_t>(std::min(configured_timeout(), wanted_timeout()).count(), 0)));
    }
    return settings_.mode != model::WatchdogMode::kRequired;
  }
  if (!device_) {
    const bool is_stand_in = settings_.driver == "testing";
    auto opened = system::WatchdogDevice::open(settings_.device, is_stand_in ? system::WatchdogDevice::Driver::kTesting : system::WatchdogDevice::Driver::kKernel);
    if (!opened) return fail(fmt::format("Could not open watchdog device {}: {}", settings_.device, opened.error().message()));
    device_.emplace(std::move(*opened));
    has_no_way_out_ = !is_stand_in && system::has_no_way_out(settings_.device);
    tell_how_it_ends();
  }
  is_idle_ = false;
  auto timeout = device_->set_timeout(wanted_timeout());
  if (!timeout) timeout = device_->timeout();
  actual_timeout_ = timeout ? *timeout : std::chrono::seconds(kShortestTimeout);
  bites_at_ = model::Instant(system::boot_time()) + actual_timeout_;
  if (timeout && actual_timeout_ <= wanted_timeout()) return true;
  // It would reset the machine after the lease's end, or, since it is not pinged then, although all is well.
  const std::string why = timeout ? fmt::format("Watchdog timeout {} seconds does not ensure safe termination within {} seconds", actual_timeout_.count(), wanted_timeout().count())
                                  : fmt::format("Watchdog {} is not used: its timeout can be neither set nor read ({})", settings_.device, timeout.error().message());
  if (settings_.mode == model::WatchdogMode::kRequired || !std::exchange(said_unsupported_, true)) warn_(why);
  is_unsafe_ = true;
  drop_device();
  return settings_.mode != model::WatchdogMode::kRequired;
}

void Watchdog::tell_how_it_ends() {
  const auto info = device_->info();
  if (has_no_way_out_) {
    warn_(fmt::format("Watchdog {} can't be disabled (nowayout): the machine resets when this service ends", settings_.device));
  } else if (info && !info->has_magic_close) {
    warn_(fmt::format("Watchdog {} is disabled whenever this process exits, even by a crash: it only protects against a host that hangs", settings_.device));
  }
}

// Conditional, so that the reset can never come after the lease's end (docs/reference/invariants.md S21). The keeper waits for nobody: a
// ping is left out while the other thread opens or closes the device.
void Watchdog::keep_alive(model::Instant now, model::Instant lease_until) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock || !device_ || is_idle_) return;
  // A new timeout is a ping as well.
  if (actual_timeout_ != wanted_timeout() && lease_until - now > wanted_timeout()) {
    if (auto changed = device_->set_timeout(wanted_timeout())) actual_timeout_ = *changed;
  }
  if (lease_until - now <= actual_timeout_) return;
  bites_at_ = now + actual_timeout_;
  if (auto pinged = device_->keep_alive(); !pinged) warn_("watchdog: " + pinged.error().message());
}

void Watchdog::disable() {
  const std::lock_guard lock(mutex_);
  drop_device();
}

void Watchdog::drop_device() {
  bites_at_.reset();
  if (!device_) return;
  if (has_no_way_out_) return keep_quiet();
  if (auto disarmed = device_->disarm(); !disarmed) warn_("watchdog stays armed, the machine will reset: " + disarmed.error().message());
  device_.reset();
}

void Watchdog::keep_quiet() {
  is_idle_ = true;
  if (quieter_.joinable()) return;
  quieter_ = std::jthread([this](const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    while (!stop.stop_requested()) {
      if (is_idle_ && device_) {
        if (auto pinged = device_->keep_alive(); !pinged) warn_("watchdog: " + pinged.error().message());
      }
      woken_.wait_for(lock, stop, std::max<std::chrono::milliseconds>(actual_timeout_ / 3, kShortestPause), [] { return false; });
    }
  });
}

bool Watchdog::is_active() const {
  const std::lock_guard lock(mutex_);
  return device_ && !is_unsafe_ && !is_idle_;
}

std::optional<model::Instant> Watchdog::bites_at() const {
  const std::lock_guard lock(mutex_);
  return bites_at_;
}

bool Watchdog::is_healthy() const {
  std::string device;
  {
    const std::lock_guard lock(mutex_);
    if (settings_.mode != model::WatchdogMode::kRequired) return true;
    if (slack_is_negative() || is_unsafe_) return false;
    if (device_ && !is_idle_) return true;
    device = settings_.device;
  }
  return ::access(device.c_str(), W_OK) == 0;
}

}  // namespace matriarch::runtime
