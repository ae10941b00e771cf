#include "rules/engine/facts.hpp"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>

#include "model/slots.hpp"
#include "succession/electorate.hpp"

namespace matriarch::rules {

using model::Instant;
using model::Milliseconds;
using model::SynchronousMode;

// ---- configuration -------------------------------------------------------------------------------------------------

bool paused(const Situation& s) { return s.seen.dynamic().pause; }
bool in_standby_cluster(const Situation& s) { return s.seen.dynamic().standby_cluster.has_value(); }
bool sync_requested(const Situation& s) { return s.seen.dynamic().synchronous(); }
bool quorum_requested(const Situation& s) {
  return sync_requested(s) && s.seen.dynamic().synchronous_mode == SynchronousMode::kQuorum;
}

Milliseconds ttl(const Situation& s) {
  const Milliseconds granted = s.seen.lease.ttl_granted;
  return granted.count() > 0 ? granted : s.seen.dynamic().timing.ttl;
}
Milliseconds loop_wait(const Situation& s) { return s.seen.dynamic().timing.loop_wait; }

Milliseconds permit_for(const Situation& s) {
  return std::max<Milliseconds>(loop_wait(s) + 2 * s.seen.dynamic().timing.retry_timeout, 3 * ttl(s));
}

const model::Tags& my_tags(const Situation& s) { return s.seen.settings->tags; }

// ---- the store's view ----------------------------------------------------------------------------------------------

const model::Cluster& cluster(const Situation& s) { return *s.seen.store.cluster; }
const model::MemberName& me(const Situation& s) { return s.seen.me(); }
bool unlocked(const Situation& s) { return cluster(s).is_unlocked(); }
bool has_lock(const Situation& s) { return s.seen.has_lock(); }
std::string leader_name(const Situation& s) { return cluster(s).leader ? cluster(s).leader->name.text : std::string(); }
model::MemberName former_leader(const Situation& s) {
  if (sync_active(s)) return cluster(s).sync.leader;
  const auto& view = s.memory.evidence.last_locked_view;
  return view && view->leader ? view->leader->name : model::MemberName();
}
bool under_way(const Situation& s, model::WriteKind kind) { return s.seen.store.under_way.contains(kind); }
bool sync_active(const Situation& s) { return succession::Electorate{cluster(s), s.seen.dynamic()}.is_synchronous(); }
bool votes_are_counted(const Situation& s) { return succession::Electorate{cluster(s), s.seen.dynamic()}.counts_votes(); }

bool store_is_unreachable(const Situation& s) {
  const bool renewal_failed = s.seen.lease.outcome == model::LeaseOutcome::kUnreachable && s.seen.lease.term != 0;
  return !s.seen.store.reachable || (renewal_failed && (s.seen.is_leader() || may_write(s)));
}

// ---- the lease -----------------------------------------------------------------------------------------------------

bool view_predates_lease(const Situation& s) {
  const auto revision = cluster(s).revision.value;
  return s.seen.is_leader() && (revision < 0 || static_cast<std::uint64_t>(revision) < s.seen.lease.term);
}

bool published_in_this_term(const Situation& s) {
  const auto& rhythm = s.memory.rhythm;
  return rhythm.status_term == s.seen.lease.term && rhythm.status_optime == cluster(s).status.optime;
}
void note_status(const Situation& s, model::Lsn optime, model::Memory& memory) {
  memory.rhythm.status_written_at = s.seen.now;
  memory.rhythm.status_term = s.seen.lease.term;
  memory.rhythm.status_optime = optime;
}

bool another_holds_the_lock(const Situation& s) { return !unlocked(s) && !has_lock(s) && !view_predates_lease(s); }
bool is_deposed(const Situation& s) { return cluster(s).sync.has_deposed(me(s)) && s.memory.evidence.sync_revision_won_on != cluster(s).sync.revision; }
bool holds_lease(const Situation& s) { return s.seen.is_leader() && !another_holds_the_lock(s) && !is_deposed(s); }

bool own_key_may_be_mine(const Situation& s) {
  const auto& key = cluster(s).leader;
  return has_lock(s) && !is_deposed(s) && (key->session == 0 || key->session == s.seen.lease.session.value || key->revision <= s.seen.started_on);
}

bool had_a_lease(const Situation& s) {
  const auto outcome = s.seen.lease.outcome;
  return s.seen.lease.term != 0 || outcome == model::LeaseOutcome::kLost || outcome == model::LeaseOutcome::kReleased;
}

Milliseconds lease_left(const Situation& s) {
  return std::chrono::floor<Milliseconds>(s.seen.lease.valid_until - s.seen.now);
}

// ---- the local server ----------------------------------------------------------------------------------------------

bool may_write(const Situation& s) {
  const auto& node = s.seen.postgres;
  return node.is_running && (node.is_primary || node.role == model::PostgresRole::kPromoted);
}
bool is_standby(const Situation& s) { return s.seen.postgres.is_running && !may_write(s); }
model::Timeline standby_timeline(const Situation& s) {
  const auto& node = s.seen.postgres;
  return node.received_timeline.known() ? node.received_timeline : node.replica_timeline;
}
bool may_be_older_copy(const Situation& s) { return sync_active(s) && !succession::is_complete(s.seen.postgres, s.memory.evidence); }
bool runs_task(const Situation& s, model::TaskKind kind) { return s.seen.task && s.seen.task->request.kind == kind; }
bool system_id_is_known(const Situation& s) { return s.seen.postgres.system_id && s.seen.postgres.system_id->valid(); }

bool data_belongs_to_another_cluster(const Situation& s) {
  const auto expected = cluster(s).system_id();
  return expected && system_id_is_known(s) && *expected != *s.seen.postgres.system_id;
}
bool new_copy_is_asked(const Situation& s) {
  return !unlocked(s) && (!has_lock(s) || in_standby_cluster(s)) && std::any_of(s.seen.wishes.begin(), s.seen.wishes.end(), [](const model::OperatorWish& wish) {
    return wish.kind == model::OperatorWish::Kind::kReinitialize;
  });
}

std::vector<std::string> missing_slots(const Situation& s) {
  const auto& dynamic = s.seen.dynamic();
  std::vector<std::string> missing;
  if (!is_standby(s) || in_standby_cluster(s) || !dynamic.use_slots || my_tags(s).nostream()) return missing;
  const auto& present = s.seen.postgres.slots;
  for (const auto& slot : dynamic.slots) {
    const auto definition = model::read_permanent_slot(slot.value());
    const bool is_wanted = definition && definition->logical && definition->cluster_type != "standby";
    const bool is_here =
        std::any_of(present.begin(), present.end(), [&](const auto& one) { return one.name == slot.key() && one.is_lasting; });
    if (is_wanted && !is_here) missing.emplace_back(slot.key());
  }
  return missing;
}

// ---- small parts ---------------------------------------------------------------------------------------------------

const model::Leading& as_leader(const Situation& s) {
  static const model::Leading nothing;
  const auto* leading = std::get_if<model::Leading>(&s.memory.role);
  return leading ? *leading : nothing;
}
Instant::duration time_without_leader(const Situation& s) { return s.seen.now - s.memory.leaderless_since().value_or(s.seen.now); }

model::WriteConfig write_own_config(const Situation& s) {
  return {.document = s.seen.dynamic().document, .expected = cluster(s).config ? cluster(s).config->revision : model::Revision{}};
}

std::optional<Instant> earliest(std::optional<Instant> a, std::optional<Instant> b) {
  if (!a) return b;
  if (!b) return a;
  return std::min(*a, *b);
}

}  // namespace matriarch::rules
