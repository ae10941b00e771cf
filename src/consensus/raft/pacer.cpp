#include "consensus/raft/pacer.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "consensus/raft/bridge.h"

namespace matriarch::consensus::raft {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kPaceSpreads{1};  // every member has applied what changed the pace
constexpr std::chrono::seconds kHaste{1};        // then the pace of any election will do
constexpr unsigned kPatienceOfLeader = 3;  // election timeouts
constexpr unsigned kFirstTurnMs = 10;
constexpr unsigned kTurnMs = 40;  // longer than it takes to hear of the same end, and to ask for votes

unsigned ms(milliseconds time) { return static_cast<unsigned>(time.count()); }

}  // namespace

Pacer::Pacer(boost::asio::any_io_executor executor, bridge* raft, std::uint64_t id, Pace fastest)
    : raft_(raft), id_(id), fastest_(fastest), pace_(fastest), timer_(std::move(executor)) {
  apply();  // each member looks at its timers at moments of its own from the start
}

// Every member comes to the same pace, but not at the same moment: for a while the leader is heard of as often as either of the
// two needs, and its silence borne as long.
void Pacer::follow_leases(const machine::Machine& machine) {
  std::optional<milliseconds> shortest;
  for (const auto& [id, lease] : machine.leases()) {
    const milliseconds ttl(lease.ttl_ms);
    shortest = shortest ? std::min(*shortest, ttl) : ttl;
  }
  const Pace wanted = stretched(fastest_, shortest);
  if (wanted == pace_) {
    timer_.cancel();
    return;
  }
  set({.election_timeout = std::max(pace_.election_timeout, wanted.election_timeout), .heartbeat = std::min(pace_.heartbeat, wanted.heartbeat)});
  timer_.expires_after(kPaceSpreads);
  timer_.async_wait([this, wanted, alive = std::weak_ptr(life_)](auto error) {
    if (!error && !alive.expired()) set(wanted);
  });
}

void Pacer::set(Pace fresh) {
  if (std::exchange(pace_, fresh) != fresh) apply();
}

// A follower answers an entry only when it has written it, and a tick may carry one: on busy disks a leader hears nothing for
// two ticks in a row. It gives up only to let others lead; nothing that it confirms depends on that.
void Pacer::apply() const { bridge_set_pace(raft_, ms(pace_.election_timeout) * (leads_ ? kPatienceOfLeader : 1), ms(pace_.heartbeat)); }

// In turns: who still believes in the leader refuses its vote, and who stands at the same moment as another splits the votes.
void Pacer::suspect(std::uint64_t leader) {
  if (suspicion_ && steady_clock::now() < suspicion_->since + milliseconds(suspicion_->round_ms)) return;  // told by several: the turn stays
  std::vector<bridge_server> servers(bridge_members(raft_, nullptr, 0));
  bridge_members(raft_, servers.data(), static_cast<unsigned>(servers.size()));
  Suspicion fresh{.since = steady_clock::now()};
  for (const auto& server : servers) {
    if (server.role != BRIDGE_VOTER || server.id == leader) continue;
    fresh.round_ms += kTurnMs;
    if (server.id < id_) fresh.my_turn_ms += kTurnMs;
  }
  suspicion_ = fresh;
  bridge_suspect_leader(raft_, kFirstTurnMs + fresh.my_turn_ms);
}

// The first round fails when those who stood last lack entries. Haste ends with a leader, or when votes are cast: what has to be
// written to a slow disk must not be hurried.
void Pacer::watch(const ReplicaStatus& before, const ReplicaStatus& now) {
  const bool leads = now.state == State::kLeader;
  if (std::exchange(leads_, leads) != leads) apply();
  if (!suspicion_) return;
  const bool has_leader = now.leader_id != 0 && now.leader_id != before.leader_id;
  if (has_leader || now.term != before.term || steady_clock::now() - suspicion_->since > kHaste) {
    suspicion_.reset();
    apply();
  } else if (now.state != before.state) {
    bridge_set_pace(raft_, suspicion_->round_ms, kFirstTurnMs);
  }
}

}  // namespace matriarch::consensus::raft
