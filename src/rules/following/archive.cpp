#include "rules/following/archive.hpp"

#include <algorithm>

#include "rules/election/contest.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/following/upstream.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::Milliseconds;

constexpr Milliseconds kPatienceBesideStream{5'000}, kPatienceWithOnlySource{30'000};

bool follows(const Situation& s) {
  return is_standby(s) && (!has_lock(s) || in_standby_cluster(s));
}
bool streams(const Situation& s) {
  return s.seen.postgres.replication_state == model::ReplicationState::kStreaming;
}
bool could_stream(const Situation& s) {
  const auto upstream = upstream_for(s);
  return follows(s) && upstream && !upstream->host.empty();
}

// Stores `stream` in the memory, and reconnects if `is_reason` holds and there is an upstream to connect to.
Plan note(const Situation& s, model::Stream stream, bool is_reason) {
  Plan plan;
  if (is_reason && could_stream(s)) {
    plan.actions.emplace_back(model::Reconnect{});
    stream.awaited_since = stream.reconnected_at = s.seen.now;
  }
  plan.memory = remembering(s, [&](Memory& memory) { memory.standby.stream = stream; });
  return plan;
}

model::UpstreamState upstream_state(const Situation& s) {
  const model::Member* leader = cluster(s).leader_member();
  const auto& upstream = s.seen.postgres.upstream;
  const model::Member* member = upstream && !upstream->name.empty() ? cluster(s).find(upstream->name) : leader;
  if (!leader || !member) return {};
  return {member->name, member->state, leader->timeline, s.seen.store.reachable};
}
bool upstream_moved(const Situation& s) {
  return follows(s) && s.memory.standby.stream.upstream != upstream_state(s);
}
Plan note_upstream(const Situation& s) {
  model::Stream stream = s.memory.standby.stream;
  const bool is_news = stream.upstream.has_value();
  stream.upstream = upstream_state(s);
  stream.awaited_since = s.seen.now;
  return note(s, stream, is_news);
}

bool stream_came_or_went(const Situation& s) {
  return streams(s) != s.memory.standby.stream.is_up;
}
// A WAL receiver that is rejected reports "streaming" for a moment at every attempt.
Plan note_stream(const Situation& s) {
  constexpr Milliseconds kLasted{1'000};
  model::Stream stream = s.memory.standby.stream;
  const bool was_lost = stream.is_up && s.seen.now >= stream.since + kLasted;
  stream.is_up = streams(s);
  stream.since = s.seen.now;
  return note(s, stream, was_lost);
}

// The pauses double, so that an archive that is merely slow eventually delivers its file.
bool gets_no_wal(const Situation& s) {
  constexpr model::Instant::duration kFirstPause = Milliseconds(30'000), kLongestPause = Milliseconds(600'000);
  const auto& node = s.seen.postgres;
  if (!is_standby(s) || streams(s) || !(node.is_starting() || could_stream(s))) return false;
  const auto since = latest(std::max(node.wal_came_at, node.state_since), s.memory.standby.stream.awaited_since);
  const auto last = latest(since, s.memory.standby.stream.reconnected_at);
  return s.seen.now >= last + std::clamp(last - since, kFirstPause, kLongestPause);
}
Plan reconnect_again(const Situation& s) {
  return {.actions = {model::Reconnect{}},
          .memory = remembering(s, [&](Memory& memory) { memory.standby.stream.reconnected_at = s.seen.now; })};
}

}  // namespace

bool has_all_confirmed_wal(const Situation& s) {
  const bool is_switchover = request_is_in_force(s) && cluster(s).failover->is_switchover();
  if (is_switchover && contest(s).has_leaders_last_wal() && !my_tags(s).nostream()) return true;
  // An operator's failover counts no votes.
  return sync_active(s) && cluster(s).sync.is_leader_or_voter(me(s)) &&
         !(was_asked_for(s) &&
           (cluster(s).sync.quorum > 0 || contest(s).me.has == succession::Completeness::kRolledBack));
}

model::ArchiveReading archive_reading(const Situation& s) {
  const auto& node = s.seen.postgres;
  // No client of this cluster is waiting yet, and the other cluster's last commits may exist only in the archive.
  if (node.role == model::PostgresRole::kStandbyLeader) return {.patience = kPatienceWithOnlySource};
  const auto& takeover = as_leader(s).takeover;
  const bool wrote_it_all = node.may_have_own_wal && (!takeover || takeover->from == me(s));
  if (wrote_it_all || (takeover && takeover->has_all_wal)) return {};
  const Milliseconds patience = my_tags(s).nostream() ? kPatienceWithOnlySource : kPatienceBesideStream;
  return {.patience = patience, .limit = std::max(s.seen.dynamic().primary_start_timeout, 2 * patience)};
}

std::vector<Rule> reconnecting_duties() {
  return {
      {"upstream-changed-state", upstream_moved, note_upstream,
       "The upstream server stopped, started or was promoted: reconnect at once, without trying the archive first."},
      {"stream-came-or-went", stream_came_or_went, note_stream,
       "This standby started or stopped streaming. If it stopped, reconnect at once, without trying the archive "
       "first."},
      {"no-wal-comes", gets_no_wal, reconnect_again,
       "No WAL has arrived for 30 s, and restore_command may be hanging: terminate it and try the upstream server. "
       "Repeat at growing intervals."},
  };
}

}  // namespace matriarch::rules
