// The names at the top of a data directory that are the server's. All others are the user's, including the
// configuration.
#pragma once

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <vector>

#include "system/mounts.hpp"

namespace matriarch::postgres {

// "Database File Layout" in PostgreSQL's manual, 12 to 19; then the files of backups and recoveries, and our own.
inline constexpr std::array kServerState{"PG_VERSION",        "base",
                                         "current_logfiles",  "global",
                                         "pg_commit_ts",      "pg_dynshmem",
                                         "pg_logical",        "pg_multixact",
                                         "pg_notify",         "pg_replslot",
                                         "pg_serial",         "pg_snapshots",
                                         "pg_stat",           "pg_stat_tmp",
                                         "pg_subtrans",       "pg_tblspc",
                                         "pg_twophase",       "pg_wal",
                                         "pg_xact",           "postmaster.opts",
                                         "postmaster.pid",    "backup.manifest",
                                         "backup_label",      "backup_label.old",
                                         "backup_manifest",   "promote",
                                         "recovery.signal",   "standby.signal",
                                         "tablespace_map",    "tablespace_map.old",
                                         "matriarch.own_wal", "matriarch.removing"};

inline bool is_server_state(std::string_view name) {
  return std::ranges::contains(kServerState, name);
}

// For an entry of a tablespace, such as PG_15_202209061. A copy that somebody has made next to it has another name.
inline bool is_tablespace_of(std::string_view version, std::string_view name) {
  constexpr std::size_t kDigitsOfCatalogVersion = 9;
  const std::string first = "PG_" + std::string(version) + "_";
  return name.starts_with(first) && name.size() == first.size() + kDigitsOfCatalogVersion &&
         name.find_first_not_of("0123456789", first.size()) == std::string_view::npos;
}

// The mount points at and below that path, including bind mounts. Links are followed, except in the last component.
inline std::vector<std::filesystem::path> mounts_below(const std::filesystem::path& path) {
  const std::filesystem::path named = path.has_filename() ? path : path.parent_path();
  std::error_code has_none;
  const std::filesystem::path top =
      std::filesystem::weakly_canonical(named.parent_path(), has_none) / named.filename() / "";
  std::vector<std::filesystem::path> below;
  for (const std::filesystem::path& point : system::mount_points("/proc/self/mounts")) {
    if (!has_none && point.native().starts_with(top.native())) below.push_back(point.parent_path());
  }
  return below;
}

// Why the server's state cannot be replaced in that directory; empty: it can. A mount at pg_wal or pg_stat_tmp is
// allowed.
inline std::string mount_in_the_way(const std::filesystem::path& data) {
  for (const std::filesystem::path& mount : mounts_below(data)) {
    const std::filesystem::path inside = mount.lexically_relative(data);
    if (is_server_state(inside.begin()->native()) && inside != "pg_wal" && inside != "pg_stat_tmp")
      return mount.string() +
             " is a mount point among PostgreSQL's own files: move its contents to the file system of the data "
             "directory, or into a tablespace";
  }
  return {};
}

}  // namespace matriarch::postgres
