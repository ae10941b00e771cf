#include "rules/sync/leave_sync.hpp"

#include "rules/engine/facts.hpp"

namespace matriarch::rules {
namespace {

using model::Instant;
using model::Memory;
using model::Milliseconds;

// Commits must not hang on a standby that is stopped or restarted, so it first asks the primary to release it.
bool is_waited_for(const Situation& s) {
  const auto& sync = cluster(s).sync;
  return sync_active(s) && s.seen.postgres.is_running && !holds_lease(s) && !my_tags(s).nosync() &&
         cluster(s).is_led_by(sync.leader) && sync.is_voter(me(s));
}

// The primary removes a standby from /sync first, and from synchronous_standby_names after that (S9), so commits wait
// for the standby a little longer.
constexpr Milliseconds kNamesFollowWithin{1000};

}  // namespace

bool must_leave_sync_first(const Situation& s) {
  const model::Moment since = s.memory.standby.leaving_sync_since, left = s.memory.standby.left_sync_at;
  if (is_waited_for(s)) return !since || s.seen.now < since + 2 * loop_wait(s);
  return since && (!left || s.seen.now < left + kNamesFollowWithin);
}
Plan leave_sync(const Situation& s) {
  const Instant since = s.memory.standby.leaving_sync_since.value_or(s.seen.now);
  const model::Moment left = is_waited_for(s) ? model::Moment() : s.memory.standby.left_sync_at.value_or(s.seen.now);
  return {.says = "Waiting for primary to release us from synchronous standby",
          .wake_at = left ? left + kNamesFollowWithin : since + 2 * loop_wait(s),
          .memory = remembering(s, [&](Memory& memory) {
            memory.standby.leaving_sync_since = since;
            memory.standby.left_sync_at = left;
          })};
}

}  // namespace matriarch::rules
