// The small ports of a simulated agent: board, inbox, journal, watchdog, peers.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "ports/board.hpp"
#include "ports/inbox.hpp"
#include "ports/journal.hpp"
#include "ports/peers.hpp"
#include "ports/watchdog.hpp"
#include "simulation/network.hpp"
#include "simulation/sim_clock.hpp"

namespace matriarch::simulation {

struct Stage;

class SimBoard : public ports::Board {
 public:
  void publish(std::shared_ptr<const ports::Snapshot> snapshot) override { snapshot_ = std::move(snapshot); }
  std::shared_ptr<const ports::Snapshot> latest() const override { return snapshot_; }
  void publish_lease(model::LeaseState lease) override {
    lease_ = lease;
    if (on_lease) on_lease(lease);
  }
  model::LeaseState lease() const override { return lease_; }
  std::function<void(const model::LeaseState&)> on_lease;

 private:
  std::shared_ptr<const ports::Snapshot> snapshot_;
  model::LeaseState lease_;
};

class SimInbox : public ports::Inbox {
 public:
  void on_request(std::function<void(ports::Request, std::function<void(ports::Reply)>)> callback) override { callback_ = std::move(callback); }
  bool post(ports::Request request, std::function<void(ports::Reply)> reply) {
    if (!callback_) return false;
    callback_(std::move(request), std::move(reply));
    return true;
  }

 private:
  std::function<void(ports::Request, std::function<void(ports::Reply)>)> callback_;
};

class SimJournal : public ports::Journal {
 public:
  explicit SimJournal(std::function<void(std::string)> trace) : trace_(std::move(trace)) {}
  void log(ports::Level, std::string text) override { trace_(std::move(text)); }
  void event(std::string, boost::json::object) override {}

 private:
  std::function<void(std::string)> trace_;
};

// A machine's device: once armed it resets the machine unless it is kept alive, whoever had it open.
struct WatchdogDevice {
  bool is_there = false;
  std::optional<Instant> bites_at = {};  // true time; nothing: disarmed
};

// As runtime/watchdog.cpp, over such a device.
class SimWatchdog : public ports::Watchdog {
 public:
  SimWatchdog(SimClock& clock, WatchdogDevice& device, std::function<void()> armed) : clock_(clock), device_(device), armed_(std::move(armed)) {}

  void apply_settings(const model::WatchdogSettings& settings, const model::Timing& timing) override;
  bool activate() override;
  void keep_alive(model::Instant now, model::Instant lease_until) override;
  void disable() override;
  void note_granted(Milliseconds) override {}  // the simulated store grants what is asked for
  bool is_active() const override { return open_; }
  std::optional<model::Instant> bites_at() const override { return open_ ? std::optional(bites_at_) : std::nullopt; }
  bool is_healthy() const override { return settings_.mode != model::WatchdogMode::kRequired || (!is_too_short() && (open_ || device_.is_there)); }

 private:
  Milliseconds timeout() const { return std::chrono::floor<std::chrono::seconds>(timing_.ttl / 2); }  // safety_margin -1
  bool is_too_short() const { return timeout() < timing_.loop_wait; }
  void arm();

  SimClock& clock_;
  WatchdogDevice& device_;
  std::function<void()> armed_;  // to look when it bites
  model::WatchdogSettings settings_;
  model::Timing timing_;
  bool open_ = false;
  model::Instant bites_at_{};  // by this machine's clock
};

class SimPeers : public ports::Peers {
 public:
  SimPeers(Stage& stage, NodeId node, SimClock& clock) : stage_(stage), node_(node), clock_(clock) {}

  boost::asio::awaitable<void> poll(std::vector<ports::PeerAddress> members, Milliseconds deadline,
                                    std::function<void(model::MemberName, model::PeerStatus)> on_answer,
                                    std::function<void(model::MemberName)>) override;
  boost::asio::awaitable<model::FailsafeRound> ask_failsafe(std::vector<ports::PeerAddress> members, std::string document, Milliseconds deadline) override;
  std::shared_ptr<void> probe(ports::PeerAddress member, Milliseconds interval, std::function<void(Probe)> on_probe) override;
  boost::asio::awaitable<bool> loses_large_packets(ports::PeerAddress member, Milliseconds deadline) override;
  boost::asio::awaitable<bool> another_answers(ports::PeerAddress member, Milliseconds deadline) override;

 private:
  struct Prober;
  void send_probe(const std::shared_ptr<Prober>& prober);
  NodeId node_of(const model::MemberName& name) const;
  std::vector<NodeId> nodes_of(const std::vector<ports::PeerAddress>& members) const;

  Stage& stage_;
  NodeId node_;
  SimClock& clock_;
};

}  // namespace matriarch::simulation
