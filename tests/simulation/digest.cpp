#include "simulation/digest.hpp"

#include <boost/container_hash/hash.hpp>

namespace matriarch::simulation {
namespace {

struct Digester {
  std::size_t digest;

  void add(const auto&... values) { (boost::hash_combine(digest, values), ...); }
  void add_names(const std::set<model::MemberName>& names) {
    for (const auto& name : names) add(name.text);
  }

  void operator()(const model::AcquireLease& lease) {
    const model::Revision none{-1};
    add(lease.only_if_ours, lease.sync_revision.value_or(none).value, lease.failover_revision.value_or(none).value);
  }
  void operator()(const model::WriteSync& write) {
    add(write.quorum, write.expected.value);
    add_names(write.voters);
  }
  void operator()(const model::WriteStatus& write) {
    add(write.status.optime.value);
    for (const auto& [slot, position] : write.status.slots) add(slot, position.value);
  }
  void operator()(const model::StartTask& start) {
    add(start.request.kind, start.request.demote, start.request.role, start.request.archive.patience.count());
  }
  void operator()(const model::SetSyncNames& names) { add(names.text); }
  // What the others carry shows in the decisions that follow.
  void operator()(const auto&) {}
};

}  // namespace

std::uint64_t digest_with(std::uint64_t digest, int node, model::Instant now, const model::Decision& decision) {
  Digester all{digest};
  all.add(node, now.time_since_epoch().count(), decision.path,
          decision.wake_at.value_or(now).time_since_epoch().count());
  for (const model::Action& action : decision.actions) {
    all.add(action.index());
    std::visit(all, action);
  }
  const model::Needs& needs = decision.needs;
  all.add_names(needs.poll_peers);
  all.add(needs.control_data, needs.divergence_check.has_value(), needs.fresh_positions, needs.history.has_value(),
          needs.linearizable_view, needs.failsafe_round);
  return all.digest;
}

}  // namespace matriarch::simulation
