// What rows ask of a situation: the derived facts of the field, each said once.
#pragma once

#include <optional>
#include <string>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

inline bool always(const Situation&) { return true; }
// The plan of a row that leaves everything to the table it names.
inline Plan hand_over(const Situation&) { return {}; }

// ---- configuration -------------------------------------------------------------------------------------------------
bool paused(const Situation& s);
bool in_standby_cluster(const Situation& s);
bool sync_requested(const Situation& s);    // a synchronous mode, and this is not a standby cluster
bool quorum_requested(const Situation& s);
model::Milliseconds ttl(const Situation& s);  // granted by the store if known, else configured
model::Milliseconds loop_wait(const Situation& s);
model::Milliseconds permit_for(const Situation& s);  // max(loop_wait + 2 retry_timeout, 3 ttl)
const model::Tags& my_tags(const Situation& s);

// ---- the store's view ----------------------------------------------------------------------------------------------
const model::Cluster& cluster(const Situation& s);
const model::MemberName& me(const Situation& s);
bool unlocked(const Situation& s);
bool has_lock(const Situation& s);
std::string leader_name(const Situation& s);  // empty: none
model::MemberName former_leader(const Situation& s);  // by the synchronous record, else by the last view that had one
bool under_way(const Situation& s, model::WriteKind kind);
bool store_is_unreachable(const Situation& s);  // the keeper could not renew, or the view is not fed any more
bool sync_active(const Situation& s);         // requested, and /sync has a leader
// Votes decide the race: also while a quorum is still recorded although the configured mode no longer is quorum.
bool votes_are_counted(const Situation& s);

// ---- the lease -----------------------------------------------------------------------------------------------------
// The view is older than our own acquisition: it proves nothing against it.
bool view_predates_lease(const Situation& s);
// What /status says is this leader's own word, and not that of the one before.
bool published_in_this_term(const Situation& s);
void note_status(const Situation& s, model::Lsn optime, model::Memory& memory);
bool another_holds_the_lock(const Situation& s);
// A take-over has replaced this node, and it has not won a race since.
bool is_deposed(const Situation& s);
// The lease is ours by the clock and nothing newer contradicts it.
bool holds_lease(const Situation& s);
// The leader key carries our name, and an earlier run of this node may have made it. One that appeared since, and not by us, is that of another
// node with a copy of our configuration file.
bool own_key_may_be_mine(const Situation& s);
// This node held a lease since the agent started: what it had may be lost, not merely never asked for.
bool had_a_lease(const Situation& s);
model::Milliseconds lease_left(const Situation& s);

// ---- the local server ----------------------------------------------------------------------------------------------
bool may_write(const Situation& s);  // a postmaster runs that is out of recovery, or may be any moment
bool is_standby(const Situation& s); // a postmaster runs and is in recovery
model::Timeline standby_timeline(const Situation& s);  // received, else replayed; unknown where the server does not run, or cannot tell
bool may_be_older_copy(const Situation& s);  // commits were confirmed synchronously, and this server is not complete
bool runs_task(const Situation& s, model::TaskKind kind);
bool system_id_is_known(const Situation& s);
bool data_belongs_to_another_cluster(const Situation& s);  // by the system identifier that the store had last
bool new_copy_is_asked(const Situation& s);  // by an operator (reinitialize), and another node leads
std::vector<std::string> missing_slots(const Situation& s);  // permanent logical slots that are configured, and are not on this standby

// ---- memory --------------------------------------------------------------------------------------------------------
// Empty in the other roles.
const model::Leading& as_leader(const Situation& s);
// REQUIRES: the leader key names this node.
inline model::Leading& as_leader(model::Memory& memory) { return std::get<model::Leading>(memory.role); }
model::Instant::duration time_without_leader(const Situation& s);

template <typename Change>
model::Memory remembering(const Situation& s, Change change) {
  model::Memory memory = s.memory;
  change(memory);
  return memory;
}

// In place of none, or of one that cannot be used: an operator's that comes meanwhile stays.
model::WriteConfig write_own_config(const Situation& s);

std::optional<model::Instant> earliest(std::optional<model::Instant> a, std::optional<model::Instant> b);

}  // namespace matriarch::rules
