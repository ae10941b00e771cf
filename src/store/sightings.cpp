#include "store/sightings.hpp"

#include <algorithm>
#include <vector>

namespace matriarch::store {
namespace {

using EntryState = model::RosterEntry::State;

// A member's loss may be recorded by an agent that was down itself, and has only the time of the last renewal. An agent
// that saw the member later corrects the time. But agents that all watched also differ by a few seconds, which needs no
// correction.
constexpr std::chrono::minutes kLeastCorrection{1};

// Removed members are dropped before lost ones.
void forget_oldest(model::Roster& roster) {
  std::vector<std::tuple<bool, model::WallTime, model::MemberName>> absent;
  for (const auto& [name, entry] : roster.entries) {
    if (entry.state != EntryState::kPresent) absent.emplace_back(!entry.is_removed(), entry.last_seen, name);
  }
  std::sort(absent.begin(), absent.end());
  for (std::size_t i = 0; i + kMostAbsentMembers < absent.size(); ++i)
    roster.entries.erase(std::get<model::MemberName>(absent[i]));
}

bool needs_no_write(const model::Roster& stored, const model::Roster& next) {
  return std::ranges::equal(stored.entries, next.entries, [](const auto& before, const auto& after) {
    model::RosterEntry renewed = before.second;
    renewed.last_seen = after.second.last_seen;
    const bool is_lost = renewed.state == EntryState::kLost;
    return before.first == after.first && renewed == after.second &&
           renewed.last_seen < before.second.last_seen + (is_lost ? kLeastCorrection : kRosterRenewal);
  });
}

}  // namespace

void Sightings::note(const model::Cluster& cluster, model::WallTime now, model::Milliseconds ttl,
                     model::Milliseconds time_to_leave) {
  const bool is_first_view = !watching_since_;
  if (is_first_view) watching_since_ = now;
  // A store that starts gives every session a new ttl, also those of hosts that stayed off. Consul gives twice that.
  const bool stale_keys_are_gone = now > *watching_since_ + 2 * ttl;
  for (const auto& [name, member] : cluster.members) {
    Sighting& sighting = seen_[name];
    if (is_first_view) sighting.first_revision = member.revision;
    if (!cluster.sync.has_deposed(name) && (stale_keys_are_gone || member.revision != sighting.first_revision))
      sighting.at = std::chrono::floor<std::chrono::seconds>(now);
  }
  std::erase_if(seen_, [&](const auto& one) {
    return !cluster.members.contains(one.first) && !cluster.roster.entries.contains(one.first);
  });
  for (auto& [name, sighting] : seen_) {
    const bool lingers = cluster.members.contains(name) && cluster.roster.has_removed(name);
    sighting.back_at = lingers ? std::optional(sighting.back_at.value_or(now + time_to_leave)) : std::nullopt;
  }
}

std::optional<model::Roster> Sightings::next_roster(const model::Cluster& cluster, model::WallTime now) const {
  if (!cluster.system_id()) return std::nullopt;  // the cluster is not created yet, or was erased
  model::Roster next = cluster.roster;
  for (const auto& [name, member] : cluster.members) {
    if (now < seen_.at(name).back_at.value_or(now)) continue;
    const model::RosterEntry newcomer{.last_seen = std::chrono::floor<std::chrono::seconds>(now)};
    model::RosterEntry& entry = next.entries.try_emplace(name, newcomer).first->second;
    entry = {.last_seen = entry.last_seen,
             .conn_url = member.conn_url,
             .api_url = member.api_url,
             .unit = member.notes.unit};
  }
  for (auto& [name, entry] : next.entries) {
    const auto seen = seen_.find(name);
    if (entry.state == EntryState::kLost && seen != seen_.end() &&
        seen->second.at >= entry.last_seen + kLeastCorrection)
      entry.last_seen = seen->second.at;
    if (entry.state != EntryState::kPresent) continue;
    if (seen != seen_.end()) entry.last_seen = std::max(entry.last_seen, seen->second.at);
    if (!cluster.members.contains(name)) entry.state = EntryState::kLost;
  }
  forget_oldest(next);
  if (needs_no_write(cluster.roster, next)) return std::nullopt;
  return next;
}

}  // namespace matriarch::store
