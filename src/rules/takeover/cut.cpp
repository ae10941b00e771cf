#include "rules/takeover/cut.hpp"

#include "rules/election/contest.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;

// A task may start the server with the upstream that it was given before. In a pause a primary needs no key.
bool must_cut(const Situation& s) {
  if (cluster(s).sync.fenced.empty() || !unlocked(s) || s.seen.is_leader() || has_committed(s)) return false;
  const auto& server = s.seen.postgres;
  const bool nobody_races =
      paused(s) && (!request_is_in_force(s) || server.replication_state == model::ReplicationState::kStreaming);
  return is_standby(s) && !server.is_starting() && !s.seen.task && s.seen.store.reachable && !nobody_races &&
         contest(s).all.needs_cuts() && !contest(s).me.has_cut;
}
Plan cut(const Situation& s) {
  if (s.seen.now < end_of_grace(s)) return {.wake_at = end_of_grace(s)};
  return {.needs = {.cut = cluster(s).sync.revision}, .memory = remembering(s, [&](Memory& memory) {
                                                        memory.standby.follow_asked.clear();
                                                        auto& times =
                                                            std::get<model::Electing>(memory.role).before_lease_end;
                                                        if (times && !times->cut_began_at)
                                                          times->cut_began_at = s.seen.now;
                                                      })};
}

bool cut_is_proven(const Situation& s) {
  return s.seen.store.void_key && contest(s).me.has_cut &&
         !std::get<model::Electing>(s.memory.role).before_lease_end->cut_at;
}
Plan note_cut(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            std::get<model::Electing>(memory.role).before_lease_end->cut_at = s.seen.now;
          })};
}

}  // namespace

std::vector<Rule> cut_duties() {
  return {
      {"cut-stream", must_cut, cut,
       "A member is fenced, and a leader is needed: end the stream, once the primary has had time to object (S32)."},
      {"cut-proven", cut_is_proven, note_cut, "This standby confirms nothing any more: its position is its vote."},
  };
}

}  // namespace matriarch::rules
