#include "checks/lost_members.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checks/words.hpp"
#include "model/member_view.hpp"

namespace matriarch::checks {

std::vector<LostMember> lost_members(const model::Cluster& cluster, const std::optional<StoreMembers>& store) {
  std::vector<LostMember> lost;
  for (const auto& [name, entry] : cluster.roster.entries) {
    if (!entry.is_removed()) lost.push_back({name.text, entry.last_seen, model::address_of_conn_url(entry.conn_url)});
  }
  for (const StoreMember& member : store ? store->all : std::vector<StoreMember>()) {
    const bool is_listed = std::ranges::find(lost, member.name, &LostMember::name) != lost.end();
    if (!member.is_alive && !member.is_witness && !member.name.empty() && !is_listed) lost.push_back({member.name});
  }
  std::erase_if(lost,
                [&](const LostMember& member) { return cluster.members.contains(model::MemberName(member.name)); });
  std::ranges::sort(lost, {}, &LostMember::name);
  return lost;
}

std::vector<std::string> members_away(const model::Cluster& cluster) {
  std::vector<std::string> names = cluster.status.retain_slots;
  for (const auto& [name, member] : cluster.members) std::erase(names, model::slot_name_of(name));
  for (const auto& [name, entry] : cluster.roster.entries) {
    if (entry.is_removed()) std::erase(names, model::slot_name_of(name));
  }
  for (const auto& lost : lost_members(cluster, std::nullopt)) {
    std::erase(names, model::slot_name_of(model::MemberName(lost.name)));
    names.push_back(lost.name);
  }
  return names;
}

std::string last_seen_text(const LostMember& member) {
  if (!member.last_seen) return "last seen at an unknown time";
  return "last seen " + time_text(*member.last_seen);
}

model::Result<std::string> member_to_replace(const model::Cluster& cluster, const StoreMembers& store,
                                             const std::string& newcomer) {
  std::set<std::string> names;
  for (const LostMember& member : lost_members(cluster, store)) names.insert(member.name);
  for (const StoreMember& member : store.all) {
    if (member.is_witness && !member.is_alive) names.insert(member.name);
  }
  if (names.contains(newcomer)) return newcomer;
  if (names.empty()) return std::unexpected(std::string("there is no lost member to replace: join without --replace"));
  return std::unexpected(
      fmt::format("name the member to replace after --replace (lost members: {})", fmt::join(names, ", ")));
}

}  // namespace matriarch::checks
