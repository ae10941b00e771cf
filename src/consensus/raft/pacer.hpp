// Keeps one member's times of elections: the pace that the leases allow, and haste when the leader has hung up.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>

#include "consensus/machine/machine.hpp"
#include "consensus/raft/pace.hpp"
#include "consensus/raft/member.hpp"

struct bridge;

namespace matriarch::consensus::raft {

class Pacer {
 public:
  // `raft` lives longer and has been started; `id` is this member's.
  Pacer(boost::asio::any_io_executor executor, bridge* raft, std::uint64_t id, Pace fastest);

  Pace pace() const { return pace_; }  // in force
  // After leases came, went or changed.
  void follow_leases(const machine::Machine& machine);

  // The leader's connection has ended, and most likely its process: to wait for an election timeout would cost a lease that is
  // renewed through it half of its time. The voters stand for election one after the other, beginning at once.
  void suspect(std::uint64_t leader);
  // To be told of every look at Raft's state.
  void watch(const ReplicaStatus& before, const ReplicaStatus& now);

 private:
  struct Suspicion {
    std::chrono::steady_clock::time_point since;
    unsigned my_turn_ms = 0;  // after the first voter's
    unsigned round_ms = 0;    // until each has had its turn
  };
  void set(Pace fresh);
  void apply() const;

  bridge* raft_;
  std::uint64_t id_;
  Pace fastest_;
  Pace pace_;
  bool leads_ = false;
  std::optional<Suspicion> suspicion_;
  boost::asio::steady_timer timer_;
  // A timer that has run out cannot be called back: its handler may come after the end of this object.
  std::shared_ptr<bool> life_ = std::make_shared<bool>(true);
};

}  // namespace matriarch::consensus::raft
