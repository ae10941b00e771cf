// Keeps leases alive without a disk: a renewal is noted in memory by the Raft leader and by a majority with it, in the
// leader's term. A new leader asks a majority what it has noted before it judges (machine/lease_clock.hpp).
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
  // Call it on the leader. Nothing: this keep-alive cannot be done in memory, and has to be an entry of the log.
  boost::asio::awaitable<std::optional<Kept>> keep_alive(machine::LeaseId id, Moment deadline);
  // To be called when this node has begun to lead.
  boost::asio::awaitable<void> ask_for_lease_times();

  // This member's replies to the leader's two requests.
  membership::Reply answer(const membership::NoteRenewal& note);
  membership::Reply answer(const membership::AskLeaseTimes& ask) const;

 private:
  using Told = std::vector<machine::LeaseClock::Told>;
  // What a majority said, without this node itself; nothing when it did not agree in time.
  boost::asio::awaitable<std::optional<Told>> ask_majority(membership::Request request, Moment deadline);

  boost::asio::any_io_executor executor_;
  raft::Replica& replica_;
  raft::Calls* calls_;
  std::uint64_t own_id_;
};

}  // namespace matriarch::consensus
