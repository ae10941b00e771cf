#include <fcntl.h>
#include <unistd.h>

#include <fstream>

#include "operations/catalogs.hpp"
#include "operations/places.hpp"
#include "operations/steps.hpp"
#include "operations/upgrade.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

void remove_from_tablespaces(const fs::path& data, const std::string& version) {
  for (const auto& [link, place] : links_of(data)) {
    for (const auto& entry : fs::directory_iterator(place)) {
      if (is_directory_of_version(entry.path(), version)) fs::remove_all(entry.path());
    }
  }
}

void sync_file_systems(const fs::path& data) {
  auto places = links_of(data);
  places["."] = data;
  for (const auto& [link, place] : places) {
    const system::Fd directory(::open(place.c_str(), O_RDONLY | O_CLOEXEC));
    if (::syncfs(directory.get()) != 0) throw Failed(place.string() + " cannot be written to its disk");
  }
}

// REQUIRES: the new server has never run. Then the old data is as it was, but for the name of its control file.
void discard_new_data(const Upgrade& upgrade) {
  const fs::path data = upgrade.node.data();
  if (major_version_in(data) != upgrade.from) throw Failed(data.string() + " is not of PostgreSQL " + upgrade.from);
  stop_server(upgrade.new_bin, upgrade.new_data(), "immediate");
  fs::remove(upgrade.node.work() / "untouched");
  fs::remove(upgrade.node.work() / "catalogs");
  fs::remove_all(upgrade.new_data());
  fs::remove_all(upgrade.new_wal());
  remove_from_tablespaces(data, upgrade.to);
  if (fs::exists(data / "global/pg_control.old"))
    must(system::rename_durably(data / "global/pg_control.old", data / "global/pg_control"));
}

json::object prepare(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  discard_new_data(upgrade);
  upgrade.initdb(upgrade.new_data(), upgrade.new_wal());
  sync_file_systems(upgrade.new_data());
  must(system::write_atomically(node.work() / "untouched", ""));
  return {};
}

json::object upgrade_primary(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  stop_server(upgrade.old_bin, node.data());
  // An earlier attempt may have started the old server, so only the first can tell that nobody else has.
  if (!fs::exists(node.work() / "untouched"))
    prepare(node, arguments);
  else if (control_of(upgrade.old_bin, node.data()).checkpoint_lsn !=
           model::parse_lsn(text_at(arguments, "checkpoint")))
    throw Failed("the primary has run again since it was stopped");
  fs::remove(node.work() / "untouched");
  must(system::sync_path(node.work()));
  tell_progress("pg_upgrade");
  upgrade.pg_upgrade(upgrade.new_data(), false);
  std::ofstream catalogs(node.work() / "catalogs", std::ios::binary);
  pack_catalogs(node.data(), upgrade.new_data(), catalogs);
  return {{"system_id", control_of(upgrade.new_bin, upgrade.new_data()).system_id.text}};
}

void fetch_catalogs(const Node& node) {
  std::ofstream file(node.work() / "catalogs", std::ios::binary);
  for (std::string part = node.read_catalogs(0); !part.empty();
       part = node.read_catalogs(static_cast<std::uint64_t>(file.tellp()))) {
    if (!(file << part).flush()) throw Failed("cannot write to " + node.work().string());
  }
}

// "needs_copy": why its files are of no use. Nothing but their names is compared, so it must have stopped where the
// primary has.
json::object upgrade_standby(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  discard_new_data(upgrade);
  const model::ControlData control = control_of(upgrade.old_bin, node.data());
  if (control.cluster_state != "shut down in recovery" ||
      control.checkpoint_lsn != model::parse_lsn(text_at(arguments, "checkpoint")))
    return {{"needs_copy", fmt::format("it has not stopped at the primary's last checkpoint, but is {} at {}",
                                       control.cluster_state, control.checkpoint_lsn)}};
  fetch_catalogs(node);
  fs::create_directory(upgrade.new_data(), node.data());
  fs::create_directory(upgrade.new_data() / "pg_tblspc");
  if (!upgrade.new_wal().empty()) fs::create_directory(upgrade.new_wal());
  for (const auto& [link, place] : links_of(node.data()))
    fs::create_symlink(link == "pg_wal" ? upgrade.new_wal() : place, upgrade.new_data() / link);
  std::ifstream catalogs(node.work() / "catalogs", std::ios::binary);
  unpack_catalogs(catalogs, node.data(), upgrade.new_data());
  must(system::write_atomically(upgrade.new_data() / "standby.signal", ""));
  sync_file_systems(upgrade.new_data());
  return {};
}

// Configuration, certificates and whatever else a site keeps there. Hard links take no time, however long the logs are.
void carry_over(const Upgrade& upgrade) {
  for (const auto& entry : fs::directory_iterator(upgrade.node.data())) {
    const std::string name = entry.path().filename();
    const fs::path there = upgrade.new_data() / name;
    const bool is_of_server = name == "base" || name == "global" || name == "PG_VERSION" ||
                              (entry.is_directory() && name.starts_with("pg_") && name != "pg_log") ||
                              name.starts_with("postmaster.") || name.starts_with("backup_") ||
                              name.starts_with("tablespace_map") || name.starts_with("matriarch");
    if (is_of_server || entry.is_other()) continue;
    fs::remove_all(there);
    const auto how = name.ends_with("log") ? fs::copy_options::create_hard_links : fs::copy_options::none;
    fs::copy(entry.path(), there, how | fs::copy_options::recursive | fs::copy_options::copy_symlinks);
  }
  sync_file_systems(upgrade.new_data());
}

json::object exchange(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  if (!fs::exists(upgrade.old_data())) {
    carry_over(upgrade);
    must(system::rename_durably(node.data(), upgrade.old_data()));
  }
  if (fs::exists(upgrade.new_data())) must(system::rename_durably(upgrade.new_data(), node.data()));
  must(setup::rewrite(upgrade.file_with(upgrade.new_bin)));
  return {};
}

json::object undo(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  if (fs::exists(upgrade.old_data())) {
    if (!is_held(node.settings)) throw Failed("the new server may have run here: the old data is of no use");
    if (fs::exists(node.data())) must(system::rename_durably(node.data(), upgrade.new_data()));
    must(system::rename_durably(upgrade.old_data(), node.data()));
  }
  if (is_held(node.settings)) stop_server(upgrade.old_bin, node.data());
  discard_new_data(upgrade);
  if (node.bin_dir() != upgrade.old_bin) must(setup::rewrite(upgrade.file_with(upgrade.old_bin)));
  return {};
}

// Its agent copies it anew. What is left of a kill is found again, because the links go last.
json::object empty_for_copy(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  const auto empty = [](const fs::path& directory) {
    for (const auto& entry : fs::directory_iterator(directory)) {
      if (entry.path().filename() != "lost+found") fs::remove_all(entry.path());
    }
  };
  for (const auto& [link, place] : links_of(node.data())) empty(place);
  empty(node.data());
  must(setup::rewrite(upgrade.file_with(arguments.contains("goes_back") ? upgrade.old_bin : upgrade.new_bin)));
  return {};
}

json::object keep_upgraded_data(const Node& node, const json::object& arguments) {
  const std::string suffix = fmt::format(".before-rollback-{}", arguments.at("began").to_number<std::uint64_t>());
  move_aside(node, suffix);
  return {{"kept_in", node.data().string() + suffix}};
}

json::object remove_old_data(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  if (major_version_in(node.data()) != upgrade.to) return {};
  remove_from_tablespaces(node.data(), upgrade.from);
  if (fs::is_symlink(upgrade.old_data() / "pg_wal")) fs::remove_all(real_path(upgrade.old_data() / "pg_wal"));
  fs::remove_all(upgrade.old_data());
  fs::remove(node.work() / "catalogs");
  if (fs::exists(node.work()) && fs::is_empty(node.work())) fs::remove(node.work());
  return {};
}

json::object analyze(const Node& node, const json::object& arguments) {
  const bool kept_statistics = std::stoi(text_at(arguments, "to")) >= 18;
  run({node.bin_dir() / "vacuumdb", "--all", "--quiet", "--jobs=2",
       kept_statistics ? "--analyze-only" : "--analyze-in-stages"},
      {.environment = node.environment()});
  return {};
}

json::object update_extensions(const Node& node, const json::object& /*arguments*/) {
  json::array failures;
  for (const std::string& database : node.databases()) {
    const Login login = node.login(database);
    for (const Words& row : ask(login,
                                "SELECT format('ALTER EXTENSION %I UPDATE', name) FROM pg_available_extensions WHERE "
                                "installed_version <> default_version")) {
      if (const std::string failure = failure_of([&] { ask(login, row[0]); }); !failure.empty())
        failures.emplace_back(fmt::format("{} in {}: {}", row[0], database, failure));
    }
  }
  return {{"failures", failures}};
}

}  // namespace

std::vector<Step> upgrade_steps() {
  using enum Step::Kind;
  return {{"describe-for-upgrade", kRoutine, describe_for_upgrade},
          {"check-upgrade", kOnFiles, check_upgrade},
          {"prepare-upgrade", kOfOperation, prepare},
          {"upgrade-primary", kOnData, upgrade_primary},
          {"upgrade-standby", kOnData, upgrade_standby},
          {"exchange-data", kOnData, exchange},
          {"undo-upgrade", kOfOperation, undo},
          {"empty-for-copy", kOnData, empty_for_copy},
          {"keep-upgraded-data", kOnData, keep_upgraded_data},
          {"remove-old-data", kOfOperation, remove_old_data},
          {"analyze", kOfOperation, analyze},
          {"update-extensions", kOfOperation, update_extensions}};
}

}  // namespace matriarch::operations
