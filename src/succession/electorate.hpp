// What a candidate is measured against: the records in the store, and the fresh answers of the others.
#pragma once

#include <algorithm>

#include "succession/candidate.hpp"
#include "succession/fence.hpp"
#include "succession/waivers.hpp"

namespace matriarch::succession {

// kRequested: an operator asked for another leader. kForced: a failover names this candidate, whatever is lost by it.
enum class Purpose { kAutomatic, kRequested, kForced };

struct Electorate {
  const model::Cluster& cluster;
  const model::DynamicSettings& settings;
  Purpose purpose = Purpose::kAutomatic;
  model::MemberName former_leader;
  std::set<model::MemberName> asked;
  std::vector<Candidate> answered;             // after the leader was gone
  model::Instant::duration waited{0};          // since the leader was gone
  model::Instant::duration waited_running{0};  // the part of `waited` in which the candidate's server was up
  model::Milliseconds ttl{0};
  model::WallTime now{};
  bool is_takeover = false;    // a fast failover: the leader on record may still run
  model::Troubles borne = {};  // faults that the outgoing leader has too: they do not count against a successor

  bool is_synchronous() const { return settings.synchronous() && cluster.sync.active(); }
  // Also while a quorum is still recorded although the configured mode is another.
  bool counts_votes() const {
    return is_synchronous() &&
           (settings.synchronous_mode == model::SynchronousMode::kQuorum || cluster.sync.quorum > 0);
  }
  bool is_in_set(const model::MemberName& name) const {
    return is_synchronous() && cluster.sync.is_leader_or_voter(name);
  }
  bool is_outside_set(const model::MemberName& name) const { return is_synchronous() && !is_in_set(name); }
  bool led_last(const model::MemberName& name) const { return is_synchronous() && cluster.sync.leader == name; }
  const Candidate* first(const auto& holds) const {
    const auto found = std::ranges::find_if(answered, holds);
    return found == answered.end() ? nullptr : &*found;
  }
  bool has_waived(const Waiver& waiver) const { return waited > waiver.after(ttl); }
  // A standby's position proves nothing while the standby may still acknowledge more commits.
  bool needs_cuts() const {
    return is_synchronous() && (is_takeover || (somebody_is_deposed(cluster.sync) && !has_waived(kCut)));
  }
};

}  // namespace matriarch::succession
