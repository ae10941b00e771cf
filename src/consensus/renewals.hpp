// Keeps leases alive without disk writes: a renewal is recorded in memory by a majority that includes the Raft leader,
// in the leader's term. A new leader asks a majority what it has recorded before it expires any lease
// (machine/lease_clock.hpp).
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <optional>
#include <vector>

#include "consensus/bell.hpp"
#include "consensus/membership/messages.hpp"
#include "consensus/raft/calls.hpp"
#include "consensus/raft/replica.hpp"

namespace matriarch::consensus {

class Renewals {
 public:
  // `calls` is null for a cluster of one.
  Renewals(boost::asio::any_io_executor executor, raft::Replica& replica, raft::Calls* calls, std::uint64_t own_id)
      : executor_(std::move(executor)), replica_(replica), calls_(calls), own_id_(own_id) {}

  using Kept = std::expected<machine::Outcome, raft::SubmitError>;
  // Call it on the leader. Returns nothing if this keep-alive cannot be done in memory, and has to be a log entry.
  boost::asio::awaitable<std::optional<Kept>> keep_alive(machine::LeaseId id, Moment deadline);
  // Call it when this node has become the leader.
  boost::asio::awaitable<void> ask_for_lease_times();

  // This member's replies to the leader's two requests.
  membership::Reply answer(const membership::NoteRenewal& note);
  membership::Reply answer(const membership::AskLeaseTimes& ask) const;

 private:
  using Told = std::vector<machine::LeaseClock::Told>;
  // The answers of a majority, without this node's own; nothing if no majority agreed in time.
  boost::asio::awaitable<std::optional<Told>> ask_majority(membership::Request request, Moment deadline);

  boost::asio::any_io_executor executor_;
  raft::Replica& replica_;
  raft::Calls* calls_;
  std::uint64_t own_id_;
};

}  // namespace matriarch::consensus
