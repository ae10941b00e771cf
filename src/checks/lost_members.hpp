// The members that belong to the cluster and have no key in the store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checks/store_members.hpp"
#include "model/cluster.hpp"
#include "model/settings.hpp"

namespace matriarch::checks {

struct LostMember {
  std::string name;
  std::optional<model::WallTime> last_seen = {};  // nothing if only the embedded store's list has it
  std::optional<model::HostPort> address = {};    // of its PostgreSQL
};

// Sorted by name, without witnesses.
std::vector<LostMember> lost_members(const model::Cluster& cluster, const std::optional<StoreMembers>& store);

// The names of the lost members. A member that is not in the roster yet is known only by the slot that is kept for it,
// so it is listed under the slot's name.
std::vector<std::string> members_away(const model::Cluster& cluster);

// "last seen 2030-03-04 10:52:27 UTC".
std::string last_seen_text(const LostMember& member);

// The member that a host replaces when it joins with --replace and gives no name: the lost member or witness with the
// host's own name. No other member is guessed, because it may only be rebooting.
model::Result<std::string> member_to_replace(const model::Cluster& cluster, const StoreMembers& store,
                                             const std::string& newcomer);

}  // namespace matriarch::checks
