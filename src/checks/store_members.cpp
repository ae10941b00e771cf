#include "checks/store_members.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/store_status.hpp"

namespace matriarch::checks {
namespace {

void add_member(const model::StoreMemberStatus& member, StoreMembers& members) {
  if (member.votes())
    ++members.voters;
  else
    members.without_vote.push_back(member.name);
  members.all.push_back({.name = member.name,
                         .id = member.id,
                         .address = member.address,
                         .votes = member.votes(),
                         .is_witness = member.witness,
                         .is_alive = member.alive.value_or(true),
                         .site = member.site.value_or(""),
                         .disk_trouble = member.disk_trouble.value_or(""),
                         .leads = member.leader});
  if (members.all.back().is_alive) return;
  (member.votes() ? members.silent_voters : members.silent_others)
      .push_back(member.name.empty() ? member.address : fmt::format("{} ({})", member.name, member.address));
}

}  // namespace

const StoreMember* StoreMembers::find(const std::string& name_id_or_address) const {
  for (const StoreMember& member : all) {
    if (member.name == name_id_or_address || member.id == name_id_or_address || member.address == name_id_or_address)
      return &member;
  }
  return nullptr;
}

StoreMembers read_store_status(const boost::json::value& document) {
  const auto status = model::decode<model::StoreStatus>(document);
  StoreMembers members{
      .answered = document.is_object(), .has_leader = status.has_leader, .error = status.obstacle.value_or("")};
  if (const auto& seen = status.leader_seen)
    members.leader_elsewhere = fmt::format("{} reaches the store's leader, {}", seen->member, seen->leader);
  for (const auto& rival : status.other_cluster) members.other_cluster.push_back(rival.name);
  if (status.fsync_ms) members.slow_write_ms = status.fsync_ms->p99;
  // A store that has just joined learns of the others one after the other, and of itself last.
  if (status.node && std::ranges::count(status.members, status.node->id, &model::StoreMemberStatus::id) == 0)
    return members;
  for (const auto& member : status.members) add_member(member, members);
  return members;
}

std::string describe(const StoreMembers& members) {
  if (!members.answered) return members.error.empty() ? "this node's store process is not responding" : members.error;
  if (!members.error.empty()) return fmt::format("this node's store has not joined a cluster yet: {}", members.error);
  if (!members.leader_elsewhere.empty())
    return "this node is isolated from the embedded store: " + members.leader_elsewhere;
  if (members.silent_voters.empty())
    return members.has_leader ? "the embedded store has a quorum" : "the embedded store has no leader";
  return fmt::format(
      "{}: {} of its {} voting members {} unreachable: {}",
      members.has_leader ? "the embedded store is available" : "this node cannot reach a quorum of the embedded store",
      members.silent_voters.size(), members.voters, members.silent_voters.size() == 1 ? "is" : "are",
      fmt::join(members.silent_voters, ", "));
}

}  // namespace matriarch::checks
