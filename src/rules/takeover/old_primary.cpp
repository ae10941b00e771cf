#include "rules/takeover/old_primary.hpp"

#include "model/lease_times.hpp"
#include "rules/engine/facts.hpp"
#include "rules/sync/record.hpp"
#include "succession/patience.hpp"
#include "succession/proof.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::WriteKind;

// A holder that has won an election as a standby lifts its fence with its first /sync record. Without synchronous mode
// it writes no record, so it has to veto too.
bool holder_is_fenced(const Situation& s) {
  const model::SyncKey& record = cluster(s).sync;
  return record.fenced.contains(me(s)) && holds_lease(s) && (record.leader == me(s) || !sync_requested(s)) &&
         !under_way(s, WriteKind::kSync);
}
Plan veto(const Situation& s) {
  return {.actions = {record_with_fence(s, me(s), false)},
          .warnings = {"a standby found this host unreachable and started a fast failover: vetoing it"}};
}

// ---- replaced ----

bool deposed_primary_runs(const Situation& s) {
  const bool is_being_killed = s.seen.task && s.seen.task->request.demote == model::DemoteMode::kImmediateNoLock;
  return is_deposed(s) && !paused(s) && may_write(s) && !is_being_killed;
}
// The doubt is set here too: an agent that has just started has none yet, and would give the virtual IP back to this
// host.
Plan kill_server(const Situation& s) {
  const std::string why = fmt::format("{} has taken over", cluster(s).sync.leader);
  return {.actions = {model::FencePostgres{why}},
          .says = "demoting self because " + why,
          .memory = remembering(s, [&](Memory& memory) {
            memory.primary.doubted_at = s.seen.now;
            memory.primary.may_be_replaced = true;
          })};
}

bool deposed_with_lease(const Situation& s) {
  return is_deposed(s) && s.seen.is_leader() && (paused(s) || (!may_write(s) && !s.seen.task)) &&
         !under_way(s, WriteKind::kReleaseLease);
}
Plan give_lease_up(const Situation& s) {
  return {.actions = {model::ReleaseLease{.reason = fmt::format("{} has taken over", cluster(s).sync.leader)}}};
}

// ---- in doubt ----

// A third of takeover_after for the probes, and the rest for the store: health checks fail when a successor may serve.
model::Milliseconds interval(const Situation& s) {
  return s.seen.dynamic().takeover_after * 2 / 3;
}
model::Milliseconds between_probes(const Situation& s) {
  return 2 * succession::probe_interval(s.seen.dynamic());
}
bool is_silent(const Situation& s, const model::HostState& host) {
  return host.is_silent() && host.missed >= s.seen.dynamic().takeover_after / 3 / between_probes(s);
}
bool offers_takeover(const Situation& s) {
  return cluster(s).sync.offer != 0 && has_lock(s) && s.seen.is_leader() && !paused(s);
}
Plan probe_standbys(const Situation& s) {
  return {.needs = {.probing = {cluster(s).sync.voters, between_probes(s)}}};
}

// True if enough synchronous standbys are unreachable to elect another primary. No commit is acknowledged then anyway.
bool standbys_could_take_over(const Situation& s) {
  const auto silent = std::ranges::count_if(
      s.seen.hosts, [&](const auto& host) { return host.second.was_reached && is_silent(s, host.second); });
  return offers_takeover(s) && succession::could_elect(silent, cluster(s).sync);
}
// With a short ttl the lease expires before this time anyway.
model::Instant doubt_is_borne_until(const Situation& s) {
  constexpr model::Milliseconds kLeast{5'000};
  return s.memory.primary.doubted_at.value_or(s.seen.now) +
         std::max(model::silence_of_store_borne(s.seen.dynamic().timing), kLeast);
}
Plan ask_store(const Situation& s) {
  Plan plan{.wake_at = s.seen.now + interval(s), .memory = s.memory};
  model::AsPrimary& primary = plan.memory->primary;
  for (const auto& [name, host] : s.seen.hosts) {
    if (is_silent(s, host) && !primary.doubted_at) plan.actions.emplace_back(model::SuspectHost{name});
  }
  const bool is_due = s.seen.now >= primary.doubted_at + interval(s);
  primary.may_be_replaced = is_due && s.seen.store.read_at < primary.doubted_at;
  plan.needs.linearizable_view = is_due;
  if (primary.may_be_replaced) {
    plan.warnings = {
        "the synchronous standbys and the store are unreachable: another member may have become the primary, so this "
        "member's health checks now fail"};
    if (s.seen.now < doubt_is_borne_until(s)) plan.wake_at = earliest(plan.wake_at, doubt_is_borne_until(s));
    return plan;
  }
  if (is_due) primary.doubted_at = s.seen.now;
  plan.wake_at = primary.doubted_at + interval(s);
  return plan;
}

// The doubt outlasts the outage: that hosts answer again does not tell what they have done meanwhile. Their consent in
// failsafe mode does tell.
bool is_in_doubt(const Situation& s) {
  if (is_deposed(s)) return false;  // no doubt is left, and the store's answer must not reopen this host
  return standbys_could_take_over(s) || (s.memory.primary.may_be_replaced && offers_takeover(s) &&
                                         s.memory.primary.failsafe_extended_from < s.memory.primary.doubted_at);
}
bool doubt_is_over(const Situation& s) {
  return s.memory.primary.doubted_at && !is_in_doubt(s) && (holds_lease(s) || !s.seen.is_leader());
}
Plan forget_doubt(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) {
            memory.primary.doubted_at.reset();
            memory.primary.may_be_replaced = false;
          })};
}

// Once the hosts answer again, the store will soon answer too. The primary waits for that as long as the lease allows.
bool is_cut_off_too_long(const Situation& s) {
  return s.memory.primary.may_be_replaced && standbys_could_take_over(s) && s.seen.now >= doubt_is_borne_until(s) &&
         holds_lease(s) && may_write(s) && !s.seen.task && !s.seen.shutting_down;
}
// This needs a shutdown: if only the sessions were terminated, others would see the rows of commits that wait for a
// standby.
Plan send_clients_away(const Situation&) {
  return {
      .actions = {model::StartTask{
          {.kind = model::TaskKind::kDemote, .name = "isolated: demote", .demote = model::DemoteMode::kOffline}}},
      .says =
          "stopping PostgreSQL so that its clients reconnect elsewhere: another member has probably become the primary",
      .keep_lease = true};
}

}  // namespace

std::vector<Rule> old_primary_duties() {
  return {
      {"veto", holder_is_fenced, veto,
       "The lock holder is fenced in /sync, but no other member has taken over yet: lift the fence, which vetoes the "
       "fast failover (S32)."},
      {"deposed-with-lease", deposed_with_lease, give_lease_up, "Another member has taken over: release the lease."},
      {"probe-standbys", offers_takeover, probe_standbys,
       "This primary allows a fast failover: probe the hosts of the standbys that could take over."},
      {"may-be-replaced", is_in_doubt, ask_store,
       "Enough synchronous standbys are unreachable to have elected another primary: read the store. While the store "
       "is unreachable too, fail health checks and remove the virtual IP."},
      {"doubt-over", doubt_is_over, forget_doubt, "It is known again which member is the primary."},
  };
}

Rule cut_off_verdict() {
  return {"cut-off", is_cut_off_too_long, send_clients_away,
          "The store and the standbys that could take over have been unreachable for too long: stop PostgreSQL, and "
          "keep the lease."};
}

Rule deposed_verdict() {
  return {"deposed", deposed_primary_runs, kill_server,
          "/sync fences this primary and names another leader: kill the server at once (S32)."};
}

}  // namespace matriarch::rules
