#include "model/state.hpp"

#include <cstring>
#include <type_traits>

namespace takeover_model {
namespace {

using Numbering = std::array<NodeId, kMostNodes>;

// Depends on no node's number. Ties cost states, not correctness.
std::uint64_t rank(const State& state, NodeId id) {
  const Node& node = state.nodes[id];
  std::uint64_t value = node.wal.bits();
  const auto append = [&](auto... parts) { ((value = value << 3 | static_cast<std::uint64_t>(parts)), ...); };
  append(node.role.phase, node.role.timeline, node.vote, node.is_incomplete, node.cut_from.size());
  append(state.key == id, state.sync.leader == id, state.sync.record.voters.contains(id),
         state.sync.fenced.contains(id));
  value <<= 16;
  for (const Node& other : state.nodes) {
    const Role& role = other.role;
    value += (role.confirmed[id] * 2U + role.names.members.contains(id)) << 4 * role.timeline;
  }
  return value;
}

Numbering by_rank(const State& state, NodeId nodes) {
  std::array<std::pair<std::uint64_t, NodeId>, kMostNodes> ranks;
  for (NodeId id = 0; id < kMostNodes; ++id) ranks[id] = {id < nodes ? rank(state, id) : UINT64_MAX, id};
  Numbering numbers{};
  for (NodeId id = 0; id < kMostNodes; ++id) {
    for (NodeId other = 0; other < id; ++other) ++numbers[ranks[other] < ranks[id] ? id : other];
  }
  return numbers;
}

void renumber(NodeSet& set, const Numbering& numbers) {
  if (set.empty()) return;
  int bits = 0;
  for (NodeId id = 0; id < kMostNodes; ++id) bits |= int{set.contains(id)} << numbers[id];
  set = NodeSet(bits);
}

State renumbered(const State& state, const Numbering& numbers) {
  State result = state;
  for (NodeId id = 0; id < kMostNodes; ++id) {
    Node& node = result.nodes[numbers[id]] = state.nodes[id];
    for (NodeSet* set : {&node.cut_from, &node.role.known.voters, &node.role.names.members}) renumber(*set, numbers);
    for (NodeId other = 0; other < kMostNodes; ++other)
      node.role.confirmed[numbers[other]] = state.nodes[id].role.confirmed[other];
  }
  for (NodeSet* set : {&result.sync.record.voters, &result.sync.fenced, &result.late_record.voters})
    renumber(*set, numbers);
  result.sync.leader = numbers[state.sync.leader];
  if (state.key != kNobody) result.key = numbers[state.key];
  return result;
}

std::uint64_t mixed(std::uint64_t value) {
  value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9;
  value = (value ^ value >> 27) * 0x94d049bb133111eb;
  return value ^ value >> 31;
}

}  // namespace

State initial_state() {
  State state;
  state.nodes[0].role = {.phase = Phase::kPrimary, .timeline = 1, .knows_version = true};
  return state;
}

std::uint64_t fingerprint(const State& state, NodeId nodes) {
  static_assert(std::has_unique_object_representations_v<State>, "padding would be hashed");
  const State canonical = renumbered(state, by_rank(state, nodes));
  std::array<std::uint64_t, (sizeof(State) + 7) / 8> words{};
  std::memcpy(words.data(), &canonical, sizeof canonical);
  std::uint64_t hash = 1;
  for (const std::uint64_t word : words) hash = mixed(hash ^ word);
  return hash == 0 ? 1 : hash;
}

}  // namespace takeover_model
