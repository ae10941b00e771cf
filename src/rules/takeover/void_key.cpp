#include "rules/takeover/void_key.hpp"

#include "rules/election/contest.hpp"
#include "rules/engine/facts.hpp"
#include "rules/modes/failsafe.hpp"

namespace matriarch::rules {
namespace {

bool is_void(const Situation& s, const model::LeaderKey& key) {
  const model::SyncKey& record = cluster(s).sync;
  if (record.has_deposed(key.name)) return has_committed(s);
  if (sync_requested(s)) return record.is_sealed() && record.leader == key.name;
  return s.seen.fenced_by_command == key && s.memory.suspicion.since && !in_standby_cluster(s);
}

}  // namespace

std::optional<model::Observation> view_without_void_key(const Situation& s) {
  if (!s.seen.store.cluster || unlocked(s) || !is_void(s, *cluster(s).leader)) return std::nullopt;
  if (has_lock(s) || paused(s) || may_write(s) || may_be_bound_by_consent(s)) return std::nullopt;
  auto free = std::make_shared<model::Cluster>(cluster(s));
  model::Observation seen = s.seen;
  seen.store.void_key = std::exchange(free->leader, std::nullopt);
  free->failover.reset();  // no request waives the votes
  seen.store.cluster = std::move(free);
  return seen;
}

}  // namespace matriarch::rules
