// A primary, deposed or not. It changes names and record in any way that docs/reference/invariants.md S9 allows, which
// is more than the planner does.
#include <algorithm>

#include "model/steps.hpp"

namespace takeover_model {
namespace {

// How many of the voters may lack a commit that these names let through.
int may_miss(NodeSet voters, Names names) {
  return voters.size() - std::max(0, names.needed - (names.members - voters).size());
}

NodeSet confirming(const Role& role, Count position) {
  NodeSet set;
  for (NodeId id = 0; id < kMostNodes; ++id) {
    if (role.confirmed[id] >= position) set = set.with(id);
  }
  return set & role.names.members;
}

bool a_successor_lacks(const State& state, Wal commit) {
  return std::ranges::any_of(
      state.first_commit, [&](Wal first) { return first.timeline() > commit.timeline() && !first.contains(commit); });
}

void change_names(Steps& steps, NodeId id, NodeSet members) {
  const Role& role = steps.now.nodes[id].role;
  if (steps.doubts_record(id) && !steps.has(Bug::kNamesDuringUnknownWrite)) return;
  const Count least = steps.options.quorum_mode && !members.empty() ? Count{1} : members.size();
  for (Names names{members, least}; names.needed <= members.size(); ++names.needed) {
    if (names == role.names) continue;
    if (may_miss(role.known.voters, names) > role.known.quorum && !steps.has(Bug::kNamesBeforeRecord)) continue;
    Node& node = steps.add({id, "waits for # of $", names.needed, members}).nodes[id];
    node.role.names = names;
    node.role.names_set_at = node.wal.length();
  }
}

void write_record(Steps& steps, NodeId id, Record record) {
  State& next = steps.add({id, "records voters $, quorum #", record.quorum, record.voters});
  steps.write_sync(
      next,
      {.leader = id, .record = record, .fenced = next.sync.fenced.without(id), .has_offer = !record.voters.empty()},
      id);
  next.nodes[id].role.known = record;
}

void give_write_up(Steps& steps, NodeId id, Record record) {
  State& next = steps.add({id, "sends voters $, quorum #, and gives the request up", record.quorum, record.voters});
  next.has_late_write = true;
  next.late_record = record;
}

void change_record(Steps& steps, NodeId id, NodeSet voters) {
  const Role& role = steps.now.nodes[id].role;
  const Record& before = steps.now.sync.record;
  int behind = (voters - confirming(role, role.names_set_at)).size();
  if ((voters - before.voters).empty()) behind = std::min<int>(behind, before.quorum);
  const int most = steps.options.quorum_mode ? std::max(0, voters.size() - 1) : 0;
  for (int quorum = std::max(behind, may_miss(voters, role.names)); quorum <= most; ++quorum) {
    const Record record{voters, static_cast<Count>(quorum)};
    write_record(steps, id, record);
    if (steps.options.late_sync && !steps.now.has_late_write) give_write_up(steps, id, record);
  }
}

void lift_fences(Steps& steps, NodeId id) {
  for (const NodeId other : steps.ids()) {
    Sync sync = steps.now.sync;
    if (!sync.deposed().contains(other)) continue;
    if (!steps.now.nodes[other].is_standby() && !steps.has(Bug::kFenceLiftedEarly)) continue;
    sync.fenced = sync.fenced.without(other);
    steps.write_sync(steps.add({id, "lifts the fence of #", other}), sync, id);
  }
}

void read_sync(Steps& steps, NodeId id) {
  Role& role = steps.add({id, "reads /sync"}).nodes[id].role;
  role.knows_version = true;
  role.known = steps.now.sync.record;
}

// On Kubernetes its check of /sync may be of any age. A key that it gets when deposed is not its own again.
void take_key_again(Steps& steps, NodeId id) {
  if (steps.now.key != kNobody || (steps.now.sync.leader != id && !steps.options.kubernetes)) return;
  State& next = steps.add({id, "takes the free key as a running primary"});
  steps.write_key(next, id);
  next.nodes[id].role.outlived_key = next.sync.leader != id;
}

void write_commit(Steps& steps, NodeId id) {
  State& next = steps.add({id, "writes a commit"});
  Node& node = next.nodes[id];
  node.wal = node.wal.with_commit(node.role.timeline);
  ++next.commits;
}

}  // namespace

void acknowledge(State& state, NodeId primary) {
  const Role& role = state.nodes[primary].role;
  Wal commit = state.nodes[primary].wal;
  while (commit.length() > 0 && confirming(role, commit.length()).size() < role.names.needed)
    commit = commit.without_last();
  if (commit.length() == 0 || commit.timeline() != role.timeline || state.violation != Violation::kNone) return;
  if (commit.contains(state.acknowledged)) state.acknowledged = commit;
  if (!state.acknowledged.contains(commit) || a_successor_lacks(state, commit))
    state.violation = Violation::kAcknowledgedBesideSuccessor;
  state.last_acknowledging = std::max(state.last_acknowledging, role.timeline);
}

void primary_steps(Steps& steps, NodeId id) {
  const State& now = steps.now;
  const Role& role = now.nodes[id].role;
  const bool leads_sync = now.sync.leader == id;
  if (steps.options.late_acknowledgements) acknowledge(steps.add({id, "acknowledges"}), id);
  if (role.outlived_key) take_key_again(steps, id);
  if (leads_sync && !role.knows_version) read_sync(steps, id);
  if (leads_sync && role.knows_version) lift_fences(steps, id);
  if (!leads_sync && now.key == id && steps.has(Bug::kDeposedReclaimsSync)) write_record(steps, id, {});
  if (!steps.may_promote() && role.timeline == now.last_claimed) return;  // it will have no successor
  if (now.commits < steps.options.commits) write_commit(steps, id);
  for (int bits = 0; bits < steps.subsets(); ++bits) {
    const NodeSet standbys(bits);
    if (standbys.contains(id)) continue;
    change_names(steps, id, standbys);
    if (leads_sync && role.knows_version && !now.sync.is_sealed()) change_record(steps, id, standbys);
  }
}

}  // namespace takeover_model
