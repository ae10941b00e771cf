#include "operations/steps/upgrade/upgrade_files.hpp"

#include "operations/steps/places.hpp"
#include "operations/steps/server/stopping.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// The old state while it is being moved out or back. This directory's name shows which version the files in the data
// directory belong to.
fs::path moving_data(const Upgrade& upgrade) {
  return upgrade.node.work() / "moving";
}

void move_wal_files(const fs::path& from, const fs::path& to) {
  if (!fs::exists(from)) return;
  if (!fs::exists(to)) fs::create_directory(to, from);
  move_entries(from, to, [](const fs::path& entry) { return is_wal_entry(entry.filename().native()); });
}

void remove_new_directories(const Upgrade& upgrade) {
  remove_ours(upgrade.new_wal());
  remove_ours(upgrade.new_data());
  for (const char* note : {"untouched", "catalogs", "old-control"}) remove_ours(upgrade.node.work() / note);
}

}  // namespace

void try_directory(const fs::path& directory) {
  std::error_code error;
  if (!fs::create_directory(directory, error))
    throw Failure(error ? fmt::format("could not create {} ({}): give PostgreSQL's user write access there",
                                      directory.string(), error.message())
                        : directory.string() + " already exists: move it away");
  fs::remove(directory);
}

void require_free_places(const Upgrade& upgrade) {
  Words reasons;
  for (const fs::path& directory : upgrade.in_tablespaces(upgrade.node.data(), upgrade.to)) {
    if (fs::exists(fs::symlink_status(directory)))
      reasons.push_back(
          fmt::format("{} already exists, and the upgrade needs that name: if it is left over from a test upgrade, "
                      "remove it or move it away",
                      directory.string()));
  }
  refuse_for(reasons);
}

void try_places(const Upgrade& upgrade, const fs::path& scratch) {
  const fs::path data = upgrade.node.data();
  for (const fs::path& left : {upgrade.former_data(), moving_data(upgrade)}) {
    if (fs::exists(left)) throw Failure(left.string() + " is left over from another upgrade: remove it");
  }
  require_free_places(upgrade);
  for (const fs::path& directory : upgrade.in_tablespaces(data, upgrade.to)) try_directory(directory);
  for (const fs::path& directory : upgrade.in_tablespaces(data, upgrade.from)) {
    if (const auto mounts = mounts_below(directory); !mounts.empty())
      throw Failure(mounts.front().string() +
                    " is a mount point among PostgreSQL's own files: mount that disk at the tablespace's directory");
  }
  try_directory(upgrade.former_wal());
  // A database directory that links to another disk would be recreated on this disk, where its files cannot be
  // hard-linked.
  for (const fs::path& entry : fs::directory_iterator(data / "base")) {
    if (!fs::exists(entry / "PG_VERSION")) continue;
    std::error_code error;
    fs::create_hard_link(entry / "PG_VERSION", scratch / "link", error);
    if (error)
      throw Failure(
          fmt::format("the files of {} cannot be hard-linked to {} ({}): move them to the data directory's disk, or "
                      "into a tablespace",
                      entry.string(), scratch.string(), error.message()));
    fs::remove(scratch / "link");
  }
}

bool is_exchanged(const fs::path& entry) {
  return is_server_state(entry.filename().native()) && entry.filename() != "pg_wal" && !is_anchored(entry);
}

void move_state_in(const Node& node, const fs::path& data) {
  move_wal_files(data / "pg_wal", node.data() / "pg_wal");
  move_entries(data, node.data(), [&](const fs::path& entry) {
    return is_exchanged(entry) && !is_anchored(node.data() / entry.filename());
  });
}

void exchange_data(const Upgrade& upgrade) {
  const fs::path data = upgrade.node.data(), moving = moving_data(upgrade);
  if (!fs::exists(upgrade.former_data())) {
    if (major_version_in(upgrade.new_data()) != upgrade.to) throw Failure("this member has no upgraded data");
    must(system::make_private_directory(moving));
    must(system::sync_path(upgrade.node.work()));
    move_wal_files(data / "pg_wal", upgrade.former_wal());
    move_entries(data, moving, is_exchanged);
    must(system::rename_durably(moving, upgrade.former_data()));
  }
  move_state_in(upgrade.node, upgrade.new_data());
}

bool is_exchange_begun(const Upgrade& upgrade) {
  return fs::exists(upgrade.former_data()) || fs::exists(moving_data(upgrade));
}

bool new_server_has_run(const Upgrade& upgrade, model::Lsn after_upgrade) {
  const fs::path data = upgrade.node.data();
  // Without the old state next to it, new data can only be from an upgrade that has been completed.
  if (!fs::exists(upgrade.former_data())) return major_version_in(data) == upgrade.to;
  if (!fs::exists(data / "global/pg_control")) return false;  // it is being moved in or out
  if (server_runs(upgrade.new_bin, data)) return true;
  const model::ControlData control = control_of(upgrade.new_bin, data);
  return control.cluster_state != "shut down" || control.checkpoint_lsn != after_upgrade;
}

void exchange_back(const Upgrade& upgrade) {
  const fs::path data = upgrade.node.data(), moving = moving_data(upgrade);
  if (fs::exists(upgrade.former_data())) {
    move_wal_files(data / "pg_wal", upgrade.new_data() / "pg_wal");
    move_entries(data, upgrade.new_data(), is_exchanged);
    must(system::rename_durably(upgrade.former_data(), moving));
  }
  if (!fs::exists(moving)) return;
  move_wal_files(upgrade.former_wal(), data / "pg_wal");
  move_entries(moving, data, is_exchanged);
  fs::remove(upgrade.former_wal());
  fs::remove(moving);
  must(system::sync_path(upgrade.node.work()));
}

void discard_new_data(const Upgrade& upgrade) {
  const fs::path data = upgrade.node.data();
  if (major_version_in(data) != upgrade.from)
    throw Failure(data.string() + " is not a data directory of PostgreSQL " + upgrade.from);
  stop_server(upgrade.new_bin, upgrade.new_data(), "immediate");
  if (fs::exists(upgrade.new_data()) && !fs::exists(upgrade.node.work() / "untouched")) {
    for (const fs::path& directory : upgrade.in_tablespaces(data, upgrade.to)) remove_ours(directory);
  }
  remove_new_directories(upgrade);
  if (fs::exists(data / "global/pg_control.old"))
    must(system::rename_durably(data / "global/pg_control.old", data / "global/pg_control"));
}

void remove_former_data(const Upgrade& upgrade) {
  if (fs::exists(upgrade.former_data())) {
    for (const fs::path& directory : upgrade.in_tablespaces(upgrade.former_data(), upgrade.from))
      remove_ours(directory);
  }
  remove_new_directories(upgrade);
  remove_ours(upgrade.former_wal());
  remove_ours(upgrade.former_data());
}

void remove_notes_of_upgrade(const Node& node) {
  for (const char* note : {"settings", "replication"}) fs::remove(node.work() / note);
  if (fs::exists(node.work()) && fs::is_empty(node.work())) fs::remove(node.work());
}

}  // namespace matriarch::operations
