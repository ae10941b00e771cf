// A new base backup for a held member whose data is unusable. The agent's own reinitialization would replace the whole
// directory; this one replaces only the server's state, and the user's files stay.
#include <boost/algorithm/string/replace.hpp>

#include "operations/steps/places.hpp"
#include "operations/steps/server/server_control.hpp"
#include "operations/steps/server/stopping.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/upgrade/upgrade_files.hpp"
#include "postgres/formats/tool_options.hpp"
#include "postgres/repair/handed_conninfo.hpp"
#include "postgres/repair/source_server.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// pg_basebackup wants empty directories, so it gets one of this name inside each tablespace.
constexpr const char* kScratchInTablespace = "matriarch.copy";

fs::path note_of_tablespaces(const Upgrade& upgrade) {
  return upgrade.node.work() / "tablespaces";
}

// The current data's directory in each tablespace, by OID.
Texts remembered_tablespaces(const Upgrade& upgrade) {
  return json::value_to<Texts>(read_json_file(note_of_tablespaces(upgrade)));
}

void remove_present_state(const Upgrade& upgrade) {
  const fs::path data = upgrade.node.data();
  fs::remove(data / "global/pg_control");  // first, so that what a kill leaves cannot be started
  for (const auto& [oid, directory] : remembered_tablespaces(upgrade)) remove_ours(directory);
  remove_wal(data / "pg_wal");
  for (const fs::path& entry : std::vector<fs::path>(fs::directory_iterator(data), {})) {
    if (is_exchanged(entry)) remove_ours(entry);
  }
  if (!fs::exists(data / "pg_wal")) fs::create_directory(data / "pg_wal", data);
}

void take_base_backup(const Upgrade& upgrade, const fs::path& bin_dir, const ServerFacts& source, const Texts& places,
                      const fs::path& into) {
  const model::Settings& settings = upgrade.node.settings;
  const auto& remote = settings.dynamic.standby_cluster;
  const std::string url = remote && !upgrade.node.store.has_leader
                              ? model::postgres_url(remote->host, remote->port, settings.postgresql.database)
                              : upgrade.node.store.leader_url;
  const auto login = postgres::source_conninfo(settings, {.conn_url = url}, settings.postgresql.replication);
  if (!login) throw Failure("there is no primary to take a base backup from: see `status`");
  ServerControl local(upgrade.node);
  const postgres::HandedConninfo handed = must(local.finish(postgres::hand_to_tool(*local.server(), *login)));
  remove_ours(into);
  remove_ours(upgrade.new_wal());
  postgres::BaseBackup copy{.source = handed.text,
                            .target = into,
                            .wal_directory = upgrade.new_wal(),
                            .knows_manifest = fs::exists(bin_dir / "pg_verifybackup")};  // both came with version 13
  const auto escaped = [](const std::string& path) { return boost::replace_all_copy(path, "=", "\\="); };
  for (const auto& [oid, there] : source.tablespaces) {
    const fs::path scratch = fs::path(places.at(oid)) / kScratchInTablespace;
    remove_ours(scratch);
    copy.options.push_back(fmt::format("--tablespace-mapping={}={}", escaped(there), escaped(scratch)));
  }
  for (const std::string& option : settings.postgresql.basebackup) {
    if (option.starts_with("--max-rate=")) copy.options.push_back(option);
  }
  run(postgres::basebackup_command(bin_dir / "pg_basebackup", copy),
      {.environment = handed.environment, .on_error_line = [](auto line) { tell_progress(std::string(line)); }});
}

void move_copy_in(const Upgrade& upgrade, const Texts& places, const fs::path& copy) {
  const fs::path data = upgrade.node.data();
  if (fs::exists(copy / "pg_tblspc")) {
    for (const auto& [oid, place] : places) {
      const fs::path scratch = fs::path(place) / kScratchInTablespace, link = copy / "pg_tblspc" / oid;
      move_entries(scratch, place, [](const fs::path&) { return true; });
      fs::remove(scratch);
      fs::remove(link);
      fs::create_symlink(place, link);
    }
    must(system::sync_path(copy / "pg_tblspc"));
  }
  fs::remove(copy / "standby.signal");  // the source may be a standby
  must(system::write_atomically(data / "standby.signal", ""));
  // If the member has lost its whole directory, the primary's configuration is better than none.
  if (!fs::exists(data / "postgresql.auto.conf")) {
    move_entries(copy, data, [&](const fs::path& entry) {
      return !is_server_state(entry.filename().native()) && !fs::exists(fs::symlink_status(data / entry.filename()));
    });
  }
  move_state_in(upgrade.node, copy);
}

bool is_fresh_copy_of(const ServerFacts& source, const fs::path& bin_dir, const Upgrade& upgrade) {
  const fs::path data = upgrade.node.data();
  return !fs::exists(note_of_tablespaces(upgrade)) && fs::exists(data / "backup_label") &&
         major_version_in(data) == (bin_dir == upgrade.new_bin ? upgrade.to : upgrade.from) &&
         control_of(bin_dir, data).system_id.text == source.system_id;
}

// Records where this member has its tablespaces. Must be called before their links are removed.
void remember_tablespaces(const Upgrade& upgrade) {
  if (fs::exists(note_of_tablespaces(upgrade))) return;
  const fs::path data = upgrade.node.data();
  const std::string version = major_version_in(data);
  json::object directories;
  for (const auto& [link, place] : links_of(data)) {
    if (link != "pg_wal" && !version.empty())
      directories[fs::path(link).filename().native()] = (place / upgrade.name_in_tablespaces(version)).native();
  }
  must(system::write_atomically(note_of_tablespaces(upgrade), json::serialize(directories)));
}

// Removes the current state first, to free disk space. After a kill it starts again, unless the copy was complete.
void copy_anew(const Upgrade& upgrade, const fs::path& bin_dir, const ServerFacts& source) {
  const fs::path work = upgrade.node.work(), growing = work / "copying", complete = work / "copy";
  if (is_fresh_copy_of(source, bin_dir, upgrade)) return;
  remember_tablespaces(upgrade);
  Texts places = source.tablespaces;
  for (const auto& [oid, directory] : remembered_tablespaces(upgrade)) {
    if (places.contains(oid)) places[oid] = fs::path(directory).parent_path();
  }
  if (!fs::exists(complete)) {
    remove_present_state(upgrade);
    take_base_backup(upgrade, bin_dir, source, places, growing);
    must(system::rename_durably(growing, complete));
  }
  move_copy_in(upgrade, places, complete);
  remove_ours(upgrade.new_wal());
  must(system::rename_durably(complete, growing));
  remove_ours(growing);
  fs::remove(note_of_tablespaces(upgrade));
}

void copy_from_primary(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  const fs::path bin_dir = order.source.version == upgrade.to ? upgrade.new_bin : upgrade.old_bin;
  if (server_runs(node.bin_dir(), node.data()))
    throw Failure("a server is running on this member's data directory: stop it");
  copy_anew(upgrade, bin_dir, order.source);
  upgrade.use_programs(bin_dir);
}

// Moves the data aside before a rollback replaces it with a base backup.
KeptData keep_upgraded_data(const Node& node, const UpgradeOrder& order) {
  const std::string suffix = fmt::format(".before-rollback-{}", order.began);
  remember_tablespaces(Upgrade(node, order));
  move_aside(node, suffix);
  return {node.data().string() + suffix};
}

}  // namespace

std::vector<StepWork> upgrade_copy_steps() {
  return {{step::kCopyFromPrimary, copy_from_primary}, {step::kKeepUpgradedData, keep_upgraded_data}};
}

}  // namespace matriarch::operations
