// The rest of an upgrade, after the cluster is online again.
#include <set>

#include "host/debian_cluster.hpp"
#include "operations/steps/backup/backup_tool.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/upgrade/extension_updates.hpp"
#include "operations/steps/upgrade/stale_repair.hpp"
#include "operations/steps/upgrade/upgrade_files.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// A standby has no file for an unlogged table, and a temporary table belongs to its session.
constexpr const char* kRelationsWithoutFile = R"(
SELECT format('%s in database %s (%s)', oid::regclass, current_database(), pg_relation_filepath(oid)) FROM pg_class
WHERE (relpersistence = 'p' OR relpersistence = 'u' AND NOT pg_is_in_recovery())
  AND pg_relation_filepath(oid) IS NOT NULL AND (pg_stat_file(pg_relation_filepath(oid), true)).size IS NULL)";

// The file with the last checkpoint has no commit: a server that archives begins a new one for it.
std::set<std::string> unarchived_files(const fs::path& wal, model::Lsn checkpoint, std::uint64_t segment_size) {
  std::set<std::string> files;
  if (!fs::exists(wal / "archive_status")) return files;
  for (const auto& entry : fs::directory_iterator(wal / "archive_status")) {
    const std::string name = entry.path().stem();
    if (entry.path().extension() != ".ready" || !fs::exists(wal / name)) continue;
    if (!postgres::is_wal_file(name) ||
        postgres::start_of_wal_file(name, segment_size).value + segment_size <= checkpoint.value)
      files.insert(name);
  }
  return files;
}

// Classes 58 and XX of "PostgreSQL Error Codes": a file is missing or unreadable, or its content is wrong. No code
// means that the session has crashed.
bool tells_of_damage(const QueryFailed& failure) {
  return failure.sqlstate.empty() || failure.sqlstate.starts_with("XX") || failure.sqlstate.starts_with("58");
}

void analyze_table_by_table(const Node& node, const std::string& which, Aftercare& found) {
  for (const std::string& database : node.databases()) {
    Session session(node.login(database));
    session.ask("SET synchronous_commit = local");
    for (const std::string& table :
         session.ask_column("SELECT oid::regclass FROM pg_class WHERE relpersistence <> 't' AND " + which)) {
      try {
        session.ask("ANALYZE " + table, kLongestStep);
      } catch (const QueryFailed& failure) {
        (tells_of_damage(failure) ? found.damage : found.failures)
            .push_back(fmt::format("{} in database {}: {}", table, database, failure.what()));
        if (failure.sqlstate.empty()) return;
      }
    }
  }
}

void await_own_server(const Node& node) {
  std::string failure;
  for (auto wait = waiting(30s, 200ms); wait.again();) {
    failure = failure_of([&] { ask(node.login(), "SELECT"); });
    if (failure.empty()) return;
  }
  throw Failure("the old data is kept until the new server is running on this member (run `why` for the reason): " +
                failure);
}

// Archives the old version's remaining WAL, up to its shutdown checkpoint.
// REQUIRES: the new system identifier is not registered in the repository yet, which would then reject the old WAL.
void archive_old_wal(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  const fs::path data = upgrade.former_data(), wal = upgrade.former_wal();
  if (!fs::exists(data)) return;
  const auto files = unarchived_files(wal, order.checkpoint, upgrade.wal_segment_size());
  if (files.empty()) return;
  const fs::path stand_in = upgrade.with_old_control_file(data);
  const auto tool = backup_tool(node);
  for (const std::string& file : files) {
    tell_progress("archiving " + file);
    const fs::path mark = wal / "archive_status" / file;
    if (const std::string failure = failure_of([&] { tool->push_wal(wal / file, stand_in); }); !failure.empty())
      throw Failure(
          fmt::format("could not archive the last WAL of PostgreSQL {}. Fix the error, or discard that WAL by removing "
                      "the *.ready files in {}: {}: {}",
                      upgrade.from, mark.parent_path().string(), file, failure));
    must(system::rename_durably(mark.string() + ".ready", mark.string() + ".done"));
  }
}

// A standby may still be taking its base backup, so no commit waits for one.
void analyze_all(const Upgrade& upgrade, const std::string& options) {
  Words environment = upgrade.node.environment();
  for (std::string& variable : environment) {
    if (variable.starts_with("PGOPTIONS=")) variable += " -c synchronous_commit=local" + options;
  }
  run({upgrade.new_bin / "vacuumdb", "--all", "--quiet", "--jobs=2", "--analyze-only"}, {.environment = environment});
}

// From a small sample, so that queries get plans at once. From 18 on, pg_upgrade has kept the statistics.
void analyze_roughly(const Node& node, const UpgradeOrder& order) {
  if (std::stoi(order.to) < 18) analyze_all(Upgrade(node, order), " -c default_statistics_target=10");
}

// vacuumdb gives up at its first error, and does not report the error's class. Before 19 it skips partitioned tables,
// as autovacuum does.
Aftercare analyze(const Node& node, const UpgradeOrder& order) {
  Aftercare found;
  const bool has_passed = failure_of([&] { analyze_all(Upgrade(node, order), ""); }).empty();
  analyze_table_by_table(node, has_passed ? "relkind = 'p' AND NOT relispartition" : "relkind IN ('r', 'm', 'p')",
                         found);
  return found;
}

Words relations_without_file(const Node& node) {
  Words missing;
  for (const std::string& database : node.databases()) {
    const Words first = ask_column(node.login(database), kRelationsWithoutFile);
    if (first.empty()) continue;
    // A relation that was dropped or rewritten during the first query does not appear in the second.
    for (const std::string& relation : ask_column(node.login(database), kRelationsWithoutFile)) {
      if (has(first, relation) && missing.size() < 10) missing.push_back(relation);
    }
  }
  return missing;
}

// Asks this member's server, and waits a while for one that starts. A standby restarts about now to copy logical slots.
void require_file_of_each_relation(const Node& node) {
  constexpr int kMostTries = 3;
  Words missing;
  for (int tries = 1;; ++tries) {
    await_own_server(node);
    const std::string failure = failure_of([&] { missing = relations_without_file(node); });
    if (failure.empty()) break;
    if (tries == kMostTries) throw Failure(failure);
  }
  if (!missing.empty())
    throw Failure(
        fmt::format("these relations have no file, so the old data is kept in {} and in the tablespaces. Copy the "
                    "files back from there, or drop the relations; on a standby, use `reinit`: {}",
                    node.work().string(), fmt::join(missing, "; ")));
}

// The relations are not checked in a rollback to the standby that was kept back, since that standby has the old data.
void remove_old_data(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  if (major_version_in(node.data()) != upgrade.to) return;
  if (is_exchange_begun(upgrade) && !order.goes_back) require_file_of_each_relation(node);
  if (!order.goes_back) must(host::take_off_list(node.data(), upgrade.from));
  remove_former_data(upgrade);
  remove_notes_of_upgrade(node);
}

}  // namespace

std::vector<StepWork> upgrade_aftercare_steps() {
  return {{step::kArchiveOldWal, archive_old_wal},
          {step::kRemoveOldData, remove_old_data},
          {step::kRebuildConstraints, repair_closed_databases},
          {step::kRebuildIndexes, repair_the_rest},
          {step::kAnalyzeRoughly, analyze_roughly},
          {step::kAnalyze, analyze},
          {step::kUpdateExtensions, update_extensions}};
}

}  // namespace matriarch::operations
