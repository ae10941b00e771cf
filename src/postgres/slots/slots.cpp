#include "postgres/slots/slots.hpp"

#include <signal.h>

#include <algorithm>

#include <fmt/format.h>

#include "model/slots.hpp"
#include "postgres/archive/archive_upkeep.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/slot_plan.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/observe.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

using Wanted = std::map<std::string, WantedSlot>;

SlotInputs inputs_of(const Site& site, const model::Cluster& cluster) {
  const auto& node = site.board.now();
  return {.cluster = cluster, .settings = *site.settings, .role = node.role, .is_primary = node.is_primary, .version = site.version(),
          .may_have_own_wal = node.may_have_own_wal, .withheld = site.slot_losses.withheld(), .retired = site.slot_losses.retired()};
}

bool has_told_its_slots(const Site& site) {
  return site.board.now().state == model::PostgresState::kRunning && !site.board.now().query_failed && site.observed.status;
}

std::size_t slots_beside_archive(const Site& site, const model::Cluster& cluster) {
  Wanted slots = wanted_slots(inputs_of(site, cluster)).slots;
  for (const auto& slot : site.observed.status->slots) slots.try_emplace(slot.name);
  slots.erase(model::kArchiveSlot);
  return slots.size();
}

asio::awaitable<bool> run(Site& site, std::string sql, std::vector<std::string> parameters, std::string what) {
  const auto rows = co_await site.session.query(std::move(sql), std::move(parameters), deadline_in(model::Milliseconds(3000)));
  if (!rows) site.log(ports::Level::kError, fmt::format("{}: {}", what, rows.error().what));
  co_return rows.has_value();
}

void look_for_losses(Site& site, const model::Cluster& cluster) {
  auto news = site.slot_losses.look(*site.observed.status, cluster, site.settings->dynamic);
  for (auto& event : news.events) site.journal.event(std::move(event.kind), std::move(event.details));
  for (const model::Harm& harm : news.cleared) {
    if (harm.check == model::kConsumerAhead) site.observed.consumers.forget(harm.subject);
  }
}

// Not one that an operator has taken out of `slots`, or defined otherwise.
bool is_missed_when_dropped(const Site& site, const std::string& name) {
  const auto& node = site.board.now();
  const auto slot = std::ranges::find(node.slots, name, &model::PhysicalOrLogicalSlot::name);
  return node.is_primary && slot != node.slots.end() && slot->logical && !model::copies_a_table(*slot) &&
         !site.settings->dynamic.slots.contains(name) && !site.slot_losses.retired().contains(name);
}

asio::awaitable<void> drop(Site& site, const std::string& name) {
  const bool is_missed = is_missed_when_dropped(site, name);
  // One statement: a slot that somebody takes meanwhile is not dropped.
  std::string sql =
      "WITH slot AS (SELECT slot_name, active FROM pg_catalog.pg_replication_slots WHERE slot_name = $1), dropped AS (SELECT "
      "pg_catalog.pg_drop_replication_slot(slot_name) FROM slot WHERE NOT active) SELECT (SELECT active FROM slot), (SELECT count(*) FROM dropped)";
  std::vector<std::string> parameters{name};
  const auto rows = co_await site.session.query(std::move(sql), std::move(parameters), deadline_in(model::Milliseconds(3000)));
  if (rows && !rows->empty() && rows->front()[0] == "t") {
    site.warn(fmt::format("Unable to drop replication slot '{}', slot is active", name));
  } else if (!rows) {
    site.log(ports::Level::kError, fmt::format("Failed to drop replication slot '{}': {}", name, rows.error().what));
  } else {
    site.info(fmt::format("Dropped replication slot '{}'", name));
    if (is_missed && rows->front()[1] == "1") site.journal.event(model::kSlotDropped, {{"slot", name}, {"reason", "the slot was inactive, and not permanent"}});
  }
}

// By one that begins no later than `lsn`, where its owner is; else the old one stays. A new slot keeps WAL from the last checkpoint on: while
// another is under way only a slot that is there shows from where. One message, so that our own end never falls between its steps.
asio::awaitable<void> renew(Site& site, const std::string& name, model::Lsn lsn) {
  constexpr const char* kNew = "matriarch_renewal";
  const Deadline deadline = deadline_in(model::Milliseconds(3000));
  std::string ask = "SELECT redo_lsn <= $1::pg_lsn FROM pg_catalog.pg_control_checkpoint()";
  std::vector<std::string> parameters{model::format_lsn(lsn)};
  const auto may = co_await site.session.query(std::move(ask), std::move(parameters), deadline);
  if (!may || may->empty() || may->front()[0] != "t") co_return;
  std::string sql = fmt::format(
      "SELECT pg_catalog.pg_create_physical_replication_slot('{0}', true, true);"
      "SELECT pg_catalog.pg_drop_replication_slot(old.slot_name) FROM pg_catalog.pg_replication_slots old, pg_catalog.pg_replication_slots new "
      "WHERE old.slot_name = '{1}' AND NOT old.active AND new.slot_name = '{0}' AND new.restart_lsn <= '{2}';"
      "SELECT pg_catalog.pg_copy_physical_replication_slot('{0}', '{1}', false) WHERE NOT EXISTS (SELECT FROM pg_catalog.pg_replication_slots WHERE "
      "slot_name = '{1}');"
      "SELECT pg_catalog.pg_drop_replication_slot('{0}')",
      kNew, name, model::format_lsn(lsn));
  const auto renewed = co_await site.session.query(std::move(sql), deadline);
  if (!renewed) site.log(ports::Level::kDebug, fmt::format("replication slot '{}' keeps its xmin: {}", name, renewed.error().what));
}

asio::awaitable<void> change_physical(Site& site, const SlotPlan& plan) {
  for (const auto& name : plan.create_physical) {
    std::string sql =
        "SELECT pg_catalog.pg_create_physical_replication_slot($1, true) WHERE NOT EXISTS (SELECT 1 FROM pg_catalog.pg_replication_slots WHERE "
        "slot_type = 'physical' AND slot_name = $1)";
    std::vector<std::string> parameters{name};
    const bool created = co_await run(site, std::move(sql), std::move(parameters), fmt::format("Failed to create physical replication slot '{}'", name));
    if (created) site.info(fmt::format("Created replication slot '{}'", name));
  }
  for (const auto& [name, lsn] : plan.advance_physical) {
    std::string sql = "SELECT pg_catalog.pg_replication_slot_advance($1, $2)";
    std::vector<std::string> parameters{name, model::format_lsn(lsn)};
    co_await run(site, std::move(sql), std::move(parameters), fmt::format("Failed to advance physical replication slot '{}'", name));
  }
  for (const auto& [name, lsn] : plan.renew_physical) co_await renew(site, name, lsn);
}

// Logical slots belong to a database: a connection for each.
asio::awaitable<void> change_logical_in(std::shared_ptr<Site> site, const std::string& database, const SlotPlan& plan, const Wanted& wanted) {
  const Deadline deadline = site->tool_deadline();
  Conninfo conninfo = unhurried_conninfo(*site->settings, site->postmaster.file, database);
  const auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!connection) {
    site->log(ports::Level::kError, fmt::format("Failed to connect to database {} for its replication slots: {}", database, connection.error().what));
    co_return;
  }
  for (const auto& name : plan.create_logical) {
    if (wanted.at(name).database != database) continue;
    std::string sql =
        "SELECT (pg_catalog.pg_create_logical_replication_slot($1, $2)).lsn WHERE NOT EXISTS (SELECT 1 FROM pg_catalog.pg_replication_slots WHERE slot_type = "
        "'logical' AND slot_name = $1)";
    std::vector<std::string> parameters{name, wanted.at(name).plugin};
    const auto created = co_await (*connection)->query(std::move(sql), std::move(parameters), deadline);
    if (!created) site->log(ports::Level::kError, fmt::format("Failed to create logical replication slot '{}': {}", name, created.error().what));
    if (!created || created->empty()) continue;
    site->info(fmt::format("Created replication slot '{}'", name));
    const std::string begins_at = created->front()[0].value_or("");
    site->observed.consumers.note_new_slot(name, model::parse_lsn(begins_at).value_or(model::Lsn{}));
    site->journal.event("slot_made", {{"slot", name}, {"lsn", begins_at}});
    const model::Lsn before = wanted.at(name).lsn;
    if (!before.known()) continue;
    site->warn(fmt::format("Replication slot '{}' was at {} before, and this node had no copy of it. Its consumer will miss the changes made since then, and must be resynchronized", name, before));
  }
  for (const auto& [name, lsn] : plan.advance_logical) {
    if (wanted.at(name).database != database) continue;
    std::string sql = "SELECT pg_catalog.pg_replication_slot_advance($1, $2)";
    std::vector<std::string> parameters{name, model::format_lsn(lsn)};
    const auto advanced = co_await (*connection)->query(std::move(sql), std::move(parameters), deadline);
    if (advanced) continue;
    site->log(ports::Level::kError, fmt::format("Failed to advance logical replication slot '{}': {}", name, advanced.error().what));
    // undefined_file: the WAL it needs is gone here, though not on the primary. Without it a new copy is made.
    if (advanced.error().sqlstate == "58P01") co_await drop(*site, name);
  }
}

asio::awaitable<void> change_logical(std::shared_ptr<Site> site, const SlotPlan& plan, const Wanted& wanted) {
  std::set<std::string> databases;
  for (const auto& name : plan.create_logical) databases.insert(wanted.at(name).database);
  for (const auto& slot : plan.advance_logical) databases.insert(wanted.at(slot.first).database);
  for (const auto& database : databases) co_await change_logical_in(site, database, plan, wanted);
}

// idle_replication_slot_timeout (from version 18) is meant for slots whose consumer has gone. Those that we move for a consumer of another
// server are idle whenever that has nothing to read: an advance to where they are counts as use.
asio::awaitable<void> keep_from_expiring(Site& site, const Wanted& wanted, SlotPlan& plan) {
  if (site.version() < 180000 || wanted.empty()) co_return;
  std::string sql =
      "SELECT slot_name, COALESCE(confirmed_flush_lsn, restart_lsn) FROM pg_catalog.pg_replication_slots, "
      "CAST(pg_catalog.current_setting('idle_replication_slot_timeout') AS interval) AS timeout WHERE timeout > '0' AND wal_status <> 'lost' "
      "AND NOT active AND NOT failover AND inactive_since + timeout / 2 < pg_catalog.now() + $1::interval";
  std::vector<std::string> parameters{fmt::format("{} ms", site.settings->dynamic.timing.loop_wait.count())};
  const auto rows = co_await site.session.query(std::move(sql), std::move(parameters), site.tool_deadline());
  if (!rows) co_return site.warn("could not determine which replication slots are idle: " + rows.error().what);
  for (const auto& row : *rows) {
    const auto slot = wanted.find(row[0].value_or(""));
    const auto lsn = model::parse_lsn(row[1].value_or(""));
    if (slot == wanted.end() || !lsn) continue;
    const bool is_read_here = slot->second.logical ? site.board.now().is_primary : slot->second.expected_active;
    auto& advances = slot->second.logical ? plan.advance_logical : plan.advance_physical;
    if (!is_read_here && slot->second.lsn.known()) advances.emplace(advances.begin(), slot->first, *lsn);
  }
}

// The copy of a failover slot is finished when the original has moved past where the copy began. That takes new records of
// the running transactions, which come every 15 s at most, and a look of the standby's worker, which sleeps for up to 30 s.
asio::awaitable<void> hasten_synchronised_copies(Site& site, const model::Cluster& cluster) {
  const auto& node = site.board.now();
  const auto lacks_slots = [&](const auto& member) { return !member.second.notes.lacks_slots.empty() && (node.is_primary || member.first == site.settings->name); };
  if (std::ranges::none_of(cluster.members, lacks_slots)) co_return;
  const bool is_read = std::ranges::any_of(node.slots, [](const auto& slot) { return slot.failover && slot.active; });
  if (node.is_primary && is_read) {
    std::string sql = "SELECT pg_catalog.pg_log_standby_snapshot()";
    std::vector<std::string> parameters;
    co_await run(site, std::move(sql), std::move(parameters), "Failed to log the running transactions");
  } else if (!node.is_primary && node.syncs_slots) {
    std::string sql = "SELECT pid FROM pg_catalog.pg_stat_get_activity(NULL) WHERE backend_type = 'slotsync worker'";
    const auto rows = co_await site.session.query(std::move(sql), deadline_in(model::Milliseconds(3000)));
    if (!rows || rows->empty()) co_return;  // it is about to start, and then looks at once
    const auto worker = system::open_pidfd(to_number<int>(rows->front().front().value_or("")).value_or(0));
    if (worker) (void)system::send_signal(*worker, SIGHUP);  // ESRCH: the same
  }
}

asio::awaitable<void> follow_feedback_rule(std::shared_ptr<Site> site, bool needed) {
  if (site->configuration.hot_standby_feedback == needed) co_return;
  site->configuration.hot_standby_feedback = needed;
  const auto done = co_await reload_configuration(site, false);
  if (!done) site->warn("hot_standby_feedback: " + done.error().what);
}

}  // namespace

asio::awaitable<Outcome> sync_slots(std::shared_ptr<Site> site, std::shared_ptr<const model::Cluster> view) {
  // An advance may read much WAL: whoever comes meanwhile waits, and then looks at what is there by then.
  const auto turn = co_await site->of_slots.turn.take(site->tool_deadline());
  if (!turn || !view || !has_told_its_slots(*site)) co_return Outcome();
  const std::size_t other_slots = slots_beside_archive(*site, *view);
  const auto for_archive = co_await keep_up_archive(site, view, other_slots);
  if (!has_told_its_slots(*site)) co_return Outcome();
  look_for_losses(*site, *view);
  const auto& node = site->board.now();
  WantedSlots wanted = wanted_slots(inputs_of(*site, *view));
  if (for_archive) wanted.slots.try_emplace(model::kArchiveSlot, WantedSlot{.lsn = *for_archive});
  if (wanted.complaints != site->of_slots.complaints) {
    for (const auto& complaint : wanted.complaints) site->log(ports::Level::kError, complaint);
    site->of_slots.complaints = wanted.complaints;
  }
  SlotPlan plan = plan_slots(inputs_of(*site, *view), wanted.slots, site->observed.status->slots, node.replayed);
  const bool needs_feedback = needs_hot_standby_feedback(inputs_of(*site, *view));
  for (const auto& name : plan.drop) co_await drop(*site, name);
  co_await keep_from_expiring(*site, wanted.slots, plan);
  co_await change_physical(*site, plan);
  co_await change_logical(site, plan, wanted.slots);
  co_await follow_feedback_rule(site, needs_feedback);
  co_await configure_for_members(*site);
  co_await hasten_synchronised_copies(*site, *view);
  // Not before the primary is told to keep what their decoding needs.
  site->board.change([&](model::PostgresNode& n) { n.slots_to_copy = plan.copy_logical; });
  const bool changed = !plan.drop.empty() || !plan.create_physical.empty() || !plan.create_logical.empty();
  if (!changed) co_return Outcome();
  co_return co_await query_status(site, site->tool_deadline());
}

}  // namespace matriarch::postgres
