#include "checks/store_members.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <boost/json.hpp>

#include "model/json_text.hpp"

namespace matriarch::checks {
namespace {

namespace json = boost::json;

bool flag_of(const json::object& object, std::string_view key, bool fallback) {
  const auto* value = object.if_contains(key);
  return value && value->is_bool() ? value->get_bool() : fallback;
}

void read_member(const json::object& member, StoreMembers& members) {
  const bool votes = model::text_at(member, "role") == "voter";
  if (votes)
    ++members.voters;
  else
    members.without_vote.push_back(model::text_at(member, "name"));
  const auto name = model::text_at(member, "name"), address = model::text_at(member, "address");
  members.all.push_back({.name = name,
                         .id = model::text_at(member, "id"),
                         .address = address,
                         .votes = votes,
                         .is_witness = flag_of(member, "witness", false),
                         .is_alive = flag_of(member, "alive", true),
                         .site = model::text_at(member, "site"),
                         .disk_trouble = model::text_at(member, "disk_trouble")});
  if (members.all.back().is_alive) return;
  (votes ? members.silent_voters : members.silent_others)
      .push_back(name.empty() ? address : fmt::format("{} ({})", name, address));
}

void read_others(const json::object& status, StoreMembers& members) {
  if (const auto* seen = status.if_contains("leader_seen"); seen != nullptr && seen->is_object())
    members.leader_elsewhere = fmt::format("{} reaches its leader, {}", model::text_at(seen->get_object(), "member"),
                                           model::text_at(seen->get_object(), "leader"));
  const auto* others = status.if_contains("other_cluster");
  for (const auto& other : others != nullptr && others->is_array() ? others->get_array() : json::array()) {
    if (other.is_object()) members.other_cluster.push_back(model::text_at(other.get_object(), "name"));
  }
}

// A store that has just joined learns of the others one after the other, and of itself last.
bool knows_itself(const json::object& status, const json::array& rows) {
  const auto* node = status.if_contains("node");
  if (!node || !node->is_object()) return true;
  const auto id = model::text_at(node->get_object(), "id");
  return std::any_of(rows.begin(), rows.end(),
                     [&](const auto& row) { return row.is_object() && model::text_at(row.get_object(), "id") == id; });
}

}  // namespace

const StoreMember* StoreMembers::find(const std::string& name_id_or_address) const {
  for (const StoreMember& member : all) {
    if (member.name == name_id_or_address || member.id == name_id_or_address || member.address == name_id_or_address)
      return &member;
  }
  return nullptr;
}

StoreMembers read_store_status(const json::value& status) {
  StoreMembers members;
  const auto* object = status.if_object();
  if (!object) return members;
  members.answered = true;
  members.has_leader = flag_of(*object, "has_leader", false);
  members.error = model::text_at(*object, "obstacle");
  read_others(*object, members);
  const auto* times = object->if_contains("fsync_ms");
  const auto* slow = times && times->is_object() ? times->get_object().if_contains("p99") : nullptr;
  if (slow && slow->is_number()) members.slow_write_ms = slow->to_number<double>();
  const auto* rows = object->if_contains("members");
  if (!rows || !rows->is_array() || !knows_itself(*object, rows->get_array())) return members;
  for (const auto& row : rows->get_array()) {
    if (row.is_object()) read_member(row.get_object(), members);
  }
  return members;
}

std::string describe(const StoreMembers& members) {
  if (!members.answered) return members.error.empty() ? "the store of this node does not answer" : members.error;
  if (!members.error.empty())
    return fmt::format("the store of this node is no member of a cluster yet: {}", members.error);
  if (!members.leader_elsewhere.empty())
    return "this node is cut off from the embedded store: " + members.leader_elsewhere;
  if (members.silent_voters.empty())
    return members.has_leader ? "the embedded store has a majority" : "the embedded store has no leader";
  return fmt::format(
      "{}: {} of its {} voting members {} not answer: {}",
      members.has_leader ? "the embedded store works" : "this node reaches no majority of the embedded store",
      members.silent_voters.size(), members.voters, members.silent_voters.size() == 1 ? "does" : "do",
      fmt::join(members.silent_voters, ", "));
}

}  // namespace matriarch::checks
