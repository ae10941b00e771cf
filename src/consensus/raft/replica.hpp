// One member's copy of the store: Raft, the machine it feeds, and the judge of leases. Lives on one thread.
//
// Commands that are submitted while a batch is under way wait and go together in the next one; reads that must be
// linearizable wait for the next batch too (an empty one if need be): whatever was acknowledged before the read began
// is then in the machine, because an entry submitted after that moment has been committed and applied here.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "consensus/log.hpp"
#include "consensus/machine/lease_clock.hpp"
#include "consensus/machine/machine.hpp"
#include "consensus/raft/disks.hpp"
#include "consensus/raft/member.hpp"

namespace matriarch::consensus::raft {

enum class SubmitError {
  kNotLeader,  // certainly not done
  kLost,       // leadership was lost on the way: it may still be done
  kNoSpace,    // a majority has no room for the entry: certainly not done
  kTooLate,    // a keep-alive that waited longer than its lease lasts: dropped
};
enum class ChangeError { kNotLeader, kLost, kBusy, kRefused, kNoSpace };

class Replica {
 public:
  using Submitted = std::function<void(std::expected<machine::Outcome, SubmitError>)>;
  using Reached = std::function<void(std::expected<void, SubmitError>)>;
  using Changed = std::function<void(std::expected<void, ChangeError>)>;
  // libraft wants a stream to a member; answer with connected() once, later.
  using Connect = std::function<void(std::uint64_t token, std::uint64_t id, std::string address)>;

  struct Hooks {
    Log log;
    Connect connect;
    // After commands were applied; `keys_changed` when the revision moved.
    std::function<void(bool keys_changed)> applied;
    // Term, leader or state changed.
    std::function<void(const ReplicaStatus&)> status_changed;
    // This program cannot go on (the reason says what to do); called at most once.
    std::function<void(std::string)> failed;
  };

  // Opens the directory and loads what it holds; the error names the file and what can be done.
  static std::expected<std::unique_ptr<Replica>, std::string> open(boost::asio::any_io_executor executor,
                                                                  ReplicaSettings settings, Hooks hooks);
  ~Replica();

  // Only on the leader; the handler is called once, later or at once. `waited` is how long the command has been on
  // its way already.
  void submit(machine::Command command, std::chrono::nanoseconds waited, Submitted done);
  // When `done` is called without an error, the machine holds everything acknowledged before this call.
  void read_barrier(Reached done);

  // Membership, one change at a time; only on the leader. A member is added as a spare.
  void add(std::uint64_t id, std::string address, Changed done);
  void assign(std::uint64_t id, Role role, Changed done);
  void remove(std::uint64_t id, Changed done);
  void transfer(std::uint64_t id, Changed done);

  void connected(std::uint64_t token, int fd);
  void accepted(std::uint64_t id, const std::string& address, int fd);
  // A connection of that member to this one has ended. If it led, and its process ended, a successor is elected at once.
  void hung_up(std::uint64_t id);

  const machine::Machine& machine() const;
  const machine::LeaseClock& leases() const;
  machine::LeaseClock& leases();
  // Whether a keep-alive may be confirmed without an entry: this node leads, knows which leases there are, and the members stay as they are.
  bool may_renew_in_memory() const;
  DiskTimes::Summary disk_times() const;
  // On the leader: whether its disk and that member's have been quick for a while, so that an election between them is too.
  bool may_elect_quickly(std::uint64_t id) const;
  void judge_leases();  // again: something was learnt of them
  ReplicaStatus status() const;
  Pace pace() const;  // in force
  bool leads() const { return status().state == State::kLeader; }
  std::vector<Member> members() const;
  std::uint64_t match_index(std::uint64_t id) const;
  std::uint64_t term_of(std::uint64_t index) const;  // of an entry; 0 when it is not in the log
  // The log has gone back: see bridge_bind.
  void bind(std::uint64_t term, std::uint64_t index);
  static std::chrono::nanoseconds now();  // the clock of the lease judge

 private:
  struct Impl;
  explicit Replica(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace matriarch::consensus::raft
