// Replication slots of a simulated server: the product's plan, carried out on invented ones.
#include <fmt/format.h>
#include <algorithm>

#include "simulation/sim_postgres.hpp"

namespace matriarch::simulation {

namespace asio = boost::asio;
using ports::PostgresResult;

namespace {

// A new slot keeps WAL from the last checkpoint on.
constexpr std::uint64_t kBetweenCheckpoints = 5'000;
std::uint64_t last_checkpoint(std::uint64_t lsn) {
  return lsn - lsn % kBetweenCheckpoints;
}

std::unexpected<ports::PostgresError> not_copied(std::string what) {
  return std::unexpected(ports::PostgresError{.what = std::move(what)});
}

}  // namespace

void SimInstance::create_slot(const std::string& name, bool logical) {
  const std::uint64_t now = disk_.position.lsn;
  disk_.slots.try_emplace(name, SimSlot{.logical = logical, .lsn = logical ? now : last_checkpoint(now)});
}

void SimInstance::drop_slot(const std::string& name) {
  if (!is_slot_active(name)) disk_.slots.erase(name);
}

// PostgreSQL moves none past what it has replayed.
void SimInstance::advance_slot(const std::string& name, std::uint64_t lsn) {
  SimSlot& slot = disk_.slots[name];
  slot.lsn = std::max(slot.lsn, std::min(lsn, replayed().value));
}

void SimPostgres::learn_slots(model::PostgresNode& node) const {
  node.slots.clear();
  for (const auto& [name, slot] : instance().disk().slots) {
    node.slots.push_back({.name = name,
                          .logical = slot.logical,
                          .database = slot.logical ? "postgres" : "",
                          .plugin = slot.logical ? "pgoutput" : "",
                          .restart_lsn = {slot.lsn},
                          .confirmed_flush_lsn = {slot.logical ? slot.lsn : 0},
                          .active = instance().is_slot_active(name),
                          .has_xmin = slot.has_xmin});
  }
}

asio::awaitable<PostgresResult<void>> SimPostgres::sync_slots(std::shared_ptr<const model::Cluster> view) {
  co_await takes(Milliseconds(1), Milliseconds(10));
  look();
  if (!view || !instance().accepts_connections() || seen_->query_failed) co_return PostgresResult<void>{};
  const postgres::SlotInputs inputs{.cluster = *view,
                                    .settings = *settings_,
                                    .role = seen_->role,
                                    .is_primary = seen_->is_primary,
                                    .version = server_version_,
                                    .may_have_own_wal = seen_->may_have_own_wal};
  std::vector<postgres::SlotRow> rows;
  for (const auto& slot : seen_->slots) rows.push_back({slot, {}, "reserved"});
  const auto plan = postgres::plan_slots(inputs, postgres::wanted_slots(inputs).slots, rows, seen_->replayed);
  change_slots(plan, *view);
  look();
  auto node = std::make_shared<model::PostgresNode>(*seen_);
  node->slots_to_copy = plan.copy_logical;
  seen_ = std::move(node);
  co_return PostgresResult<void>{};
}

void SimPostgres::change_slots(const postgres::SlotPlan& plan, const model::Cluster& view) {
  const std::uint64_t checkpoint = last_checkpoint(instance().disk().position.lsn);
  if (slot_bugs_.renews_absent) {
    for (const auto& name : view.status.retain_slots) renew_slot(name, view);
  }
  for (const auto& name : plan.drop) instance().drop_slot(name);
  for (const auto& name : plan.create_physical) instance().create_slot(name, false);
  for (const auto& name : plan.create_logical) instance().create_slot(name, true);
  for (const auto* moves : {&plan.advance_physical, &plan.advance_logical}) {
    for (const auto& [name, lsn] : *moves) instance().advance_slot(name, lsn.value);
  }
  for (const auto& [name, lsn] : plan.renew_physical) {
    if (checkpoint <= lsn.value) renew_slot(name, view);
  }
}

// Whoever is away goes on from what its slot keeps: what lies before it is gone.
void SimPostgres::renew_slot(const std::string& name, const model::Cluster& view) {
  auto& disk = instance().disk();
  const auto slot = disk.slots.find(name);
  if (slot == disk.slots.end() || !slot->second.has_xmin || instance().is_slot_active(name)) return;
  const std::uint64_t before = std::exchange(slot->second, SimSlot{.lsn = last_checkpoint(disk.position.lsn)}).lsn;
  const NodeId owner = names_.node_of(name);
  if (owner < 0 || owner == node_ || view.is_led_by(model::MemberName(name))) return;
  const Position there = all_[static_cast<std::size_t>(owner)]->disk().position;
  if (!wal_.includes(disk.position, there) || before > there.lsn || slot->second.lsn <= there.lsn) return;
  violation_(fmt::format("the slot of {} was made anew at {}, and it has no more than {}: it needs a new copy", name,
                         slot->second.lsn, there.lsn));
}

asio::awaitable<PostgresResult<void>> SimPostgres::copy_logical_slots(ports::Source leader,
                                                                      std::vector<std::string> names) {
  co_await takes(Milliseconds(5), Milliseconds(50));
  const auto* source = reachable(leader);
  if (!source || source->in_recovery()) co_return not_copied("the leader cannot be asked");
  std::map<std::string, SimSlot> copies;
  for (const auto& name : names) {
    const auto found = source->disk().slots.find(name);
    if (found != source->disk().slots.end()) copies.insert(*found);
  }
  const auto has_all = [&] {
    return std::all_of(copies.begin(), copies.end(),
                       [&](const auto& copy) { return copy.second.lsn <= instance().disk().position.lsn; });
  };
  const bool is_complete = co_await until(has_all, Milliseconds(5'000));
  if (copies.empty() || !is_complete) co_return not_copied("there is nothing to copy, or too early");
  const auto role = seen_->role;
  const auto upstream = instance().disk().upstream;
  ports::StopRequest request;
  auto stopped = co_await stop(std::move(request));
  if (!stopped) co_return std::unexpected(stopped.error());
  instance().disk().slots.merge(copies);
  auto node = std::make_shared<model::PostgresNode>(*seen_);
  node->slots_to_copy.clear();
  seen_ = std::move(node);
  co_return co_await start(role, upstream, std::nullopt);
}

}  // namespace matriarch::simulation
