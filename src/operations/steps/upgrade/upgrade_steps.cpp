// The steps of a major upgrade that create the new data, put it in place, or undo that.
#include <fcntl.h>
#include <unistd.h>

#include <fstream>

#include "operations/steps/places.hpp"
#include "operations/steps/server/stopping.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/upgrade/catalogs.hpp"
#include "operations/steps/upgrade/pg_upgrade.hpp"
#include "operations/steps/upgrade/stale_repair.hpp"
#include "operations/steps/upgrade/upgrade_files.hpp"
#include "operations/steps/upgrade/upgrade_replication.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

void sync_file_systems(const fs::path& data) {
  auto places = links_of(data);
  places["."] = data;
  for (const auto& [link, place] : places) {
    const system::Fd directory(::open(place.c_str(), O_RDONLY | O_CLOEXEC));
    if (::syncfs(directory.get()) != 0) throw Failure(place.string() + " could not be synced to disk");
  }
}

// The settings for the new server, as prepare() has noted them while the old one still ran.
Texts settings_noted_for(const Upgrade& upgrade) {
  return json::value_to<Texts>(read_json_file(upgrade.node.work() / "settings"));
}

// The file "untouched" marks the new cluster as empty, until pg_upgrade begins.
void make_empty_cluster(const Upgrade& upgrade) {
  discard_new_data(upgrade);
  require_free_places(upgrade);
  upgrade.initdb(upgrade.new_data(), upgrade.new_wal());
  sync_file_systems(upgrade.new_data());
  must(system::write_atomically(upgrade.node.work() / "untouched", ""));
}

void prepare(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  remove_notes_of_upgrade(node);
  make_empty_cluster(upgrade);
  must(system::write_atomically(node.work() / "settings",
                                json::serialize(json::value_from(settings_of_quiet_server(upgrade)))));
}

// Sets `objection` if logical replication cannot be carried over.
Stopped stop_for_upgrade(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  drain_and_stop(upgrade, order.member_names);
  Stopped stopped = where_it_stopped(node);
  if (stopped.state != "shut down") return stopped;
  stopped.counters = counters_of(upgrade.old_bin, node.data());
  stopped.objection = objection_to_drain(upgrade);
  return stopped;
}

Upgraded upgrade_primary(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  stop_server(upgrade.old_bin, node.data());
  // An earlier attempt may have started the old server. prove_that_nothing_wrote() detects any write since then.
  if (!fs::exists(node.work() / "untouched"))
    make_empty_cluster(upgrade);
  else if (control_of(upgrade.old_bin, node.data()).checkpoint_lsn != order.checkpoint)
    throw Failure("the primary has been started again since it was stopped");
  require_free_places(upgrade);
  fs::remove(node.work() / "untouched");
  must(system::sync_path(node.work()));
  const Texts settings = settings_noted_for(upgrade);
  move_drained_slots_to_the_end(upgrade);
  tell_progress("pg_upgrade");
  run_pg_upgrade(upgrade, settings);
  const Texts connection_limits = mark_stale_objects(upgrade, order, settings);
  carry_replication_over(upgrade, settings);
  sync_file_systems(upgrade.new_data());
  prove_that_nothing_wrote(upgrade, order);
  std::ofstream catalogs(node.work() / "catalogs", std::ios::binary);
  pack_catalogs(node.data(), upgrade.new_data(), catalogs);
  const model::ControlData control = control_of(upgrade.new_bin, upgrade.new_data());
  return {control.system_id.text, control.checkpoint_lsn, connection_limits};
}

// A clean shutdown of the old server keeps the rows of its unlogged tables.
void stop_servers_of_pg_upgrade(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  stop_server(upgrade.new_bin, upgrade.new_data(), "immediate");
  stop_server(upgrade.old_bin, node.data());
}

void fetch_catalogs(const Node& node) {
  std::ofstream file(node.work() / "catalogs", std::ios::binary);
  for (std::string part = node.read_catalogs(0); !part.empty();
       part = node.read_catalogs(static_cast<std::uint64_t>(file.tellp()))) {
    if (!(file << part).flush()) throw Failure("could not write to " + node.work().string());
  }
}

// Why this standby cannot keep its files; empty if it can. Only their names are compared, and the standby gets the
// primary's control file. Of the properties recorded there, only the checksums can differ, through pg_checksums.
std::string why_files_are_of_no_use(const Upgrade& upgrade, model::Lsn checkpoint) {
  const model::ControlData control = control_of(upgrade.old_bin, upgrade.node.data());
  if (control.cluster_state != "shut down in recovery" || control.checkpoint_lsn != checkpoint)
    return fmt::format("it did not stop at the primary's shutdown checkpoint, but is {} at {}", control.cluster_state,
                       control.checkpoint_lsn);
  if (control.data_checksums != (upgrade.old.checksums == "on"))
    return "its data checksum setting differs from the primary's";
  return {};
}

UpgradedStandby upgrade_standby(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  discard_new_data(upgrade);
  if (const std::string why = why_files_are_of_no_use(upgrade, order.checkpoint); !why.empty()) return {why};
  fetch_catalogs(node);
  require_free_places(upgrade);
  for (const fs::path& directory : {upgrade.new_data(), upgrade.new_data() / "pg_tblspc", upgrade.new_wal()})
    fs::create_directory(directory, node.data());
  auto links = links_of(node.data());
  links["pg_wal"] = upgrade.new_wal();
  for (const auto& [link, place] : links) fs::create_symlink(place, upgrade.new_data() / link);
  std::ifstream catalogs(node.work() / "catalogs", std::ios::binary);
  unpack_catalogs(catalogs, node.data(), upgrade.new_data());
  must(system::write_atomically(upgrade.new_data() / "standby.signal", ""));
  sync_file_systems(upgrade.new_data());
  return {};
}

void exchange(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  exchange_data(upgrade);
  upgrade.use_programs(upgrade.new_bin);
}

NewData look_at_new_data(const Node& node, const UpgradeOrder& order) {
  return {new_server_has_run(Upgrade(node, order), order.new_checkpoint)};
}

// The old server still runs if it was never stopped.
Server undo(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  if (is_exchange_begun(upgrade)) {
    if (!is_held(node.settings) || new_server_has_run(upgrade, order.new_checkpoint))
      throw Failure("the new server may have run on this member, so the old data is no longer usable");
    exchange_back(upgrade);
  }
  if (is_held(node.settings)) stop_server(upgrade.old_bin, node.data());
  discard_new_data(upgrade);
  remove_notes_of_upgrade(node);
  if (node.bin_dir() != upgrade.old_bin) upgrade.use_programs(upgrade.old_bin);
  return {.runs = server_runs(upgrade.old_bin, node.data())};
}

}  // namespace

std::vector<StepWork> upgrade_steps() {
  return {{step::kLookAtNewData, look_at_new_data},
          {step::kPrepareUpgrade, prepare},
          {step::kStopForUpgrade, stop_for_upgrade},
          {step::kUpgradePrimary, upgrade_primary, stop_servers_of_pg_upgrade},
          {step::kUpgradeStandby, upgrade_standby},
          {step::kExchangeData, exchange},
          {step::kUndoUpgrade, undo}};
}

}  // namespace matriarch::operations
