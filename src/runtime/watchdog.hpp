#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "ports/watchdog.hpp"
#include "system/watchdog_device.hpp"

namespace matriarch::runtime {

// /dev/watchdog. Activated and disabled by the agent, pinged by the keeper: the two are serialised here.
class Watchdog : public ports::Watchdog {
 public:
  explicit Watchdog(std::function<void(std::string)> warn) : warn_(std::move(warn)) {}

  void apply_settings(const model::WatchdogSettings& settings, const model::Timing& timing) override;
  void note_granted(model::Milliseconds ttl) override { granted_ = ttl; }
  bool activate() override;
  void keep_alive(model::Instant now, model::Instant lease_until) override;
  void disable() override;
  bool is_active() const override;
  std::optional<model::Instant> bites_at() const override;
  bool is_healthy() const override;

 private:
  std::chrono::seconds configured_timeout() const;
  std::chrono::seconds wanted_timeout() const;
  bool slack_is_negative() const;
  bool fail(const std::string& why);
  void tell_how_it_ends();
  void drop_device();
  // Of one that cannot be disarmed and guards nothing now: as long as this process lives the machine must not reset for it.
  void keep_quiet();

  mutable std::mutex mutex_;
  std::function<void(std::string)> warn_;
  model::WatchdogSettings settings_;
  model::Timing timing_;
  std::optional<system::WatchdogDevice> device_;
  std::chrono::seconds actual_timeout_{0};
  std::atomic<model::Milliseconds> granted_{model::Milliseconds(0)};
  std::optional<model::Instant> bites_at_;
  bool said_unsupported_ = false;  // once for these settings, not at every look
  bool is_unsafe_ = false;         // with these settings the device would reset after the lease's end
  bool has_no_way_out_ = false;
  bool is_idle_ = false;           // open only because it cannot be disarmed
  std::condition_variable_any woken_;
  std::jthread quieter_;           // last: it uses the others
};

}  // namespace matriarch::runtime
