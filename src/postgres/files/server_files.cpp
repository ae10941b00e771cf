#include "postgres/files/server_files.hpp"

#include <fmt/format.h>

#include <fstream>

#include "postgres/files/local_files.hpp"
#include "postgres/files/tablespaces.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

// The control file is renamed to this when a removal begins, and is removed last. A rename works on a full disk too.
constexpr const char* kRemovalFile = "matriarch.removing";

bool is_ours_in_wal(const fs::path& entry) {
  const std::string name = entry.filename();
  return is_wal_entry(name) || name.starts_with("pgsql_tmp") || name.starts_with("xlogtemp.") ||
         name == "matriarch.probe";
}

void move_aside(const fs::path& path, const std::string& suffix) {
  const fs::path target = fs::path(path) += suffix;
  remove_ours(target);
  fs::rename(path, target);
}

void remove_all_files_of_server(const fs::path& data) {
  if (const std::string obstacle = mount_in_the_way(data); !obstacle.empty()) throw model::Failure(obstacle);
  // Data whose control file is missing or cannot be renamed is removed anyway. The only cost is that the operator must
  // finish an interrupted removal.
  (void)system::rename_durably(data.string() + kControlFile, data / kRemovalFile);
  // A tablespace that cannot be removed must not prevent removing the rest. The base backup will report it.
  (void)attempt([&] { remove_tablespaces(data); });
  forget_tablespaces(data);
  for (const fs::path& entry : entries_of(data / "pg_wal")) {
    if (is_ours_in_wal(entry)) remove_ours(entry);
  }
  for (const fs::path& entry : entries_of(data)) {
    const std::string name = entry.filename();
    if (name == kRemovalFile || !mounts_below(entry).empty()) continue;
    if (is_configuration_of_server(name)) model::must(keep_replaced_file(data, entry));
    if (is_replaced_with_data(name) && !is_anchored(entry)) remove_ours(entry);
  }
  model::must(system::write_atomically(data / kCopyOwed, ""));
  fs::remove(data / kRemovalFile);
  if (entries_of(data).size() > 1) return;
  fs::remove(data / kCopyOwed);
  std::error_code is_mount_point_or_not_ours;
  fs::remove(data, is_mount_point_or_not_ours);
}

}  // namespace

FileResult attempt(const std::function<void()>& work) {
  try {
    work();
    return {};
  } catch (const fs::filesystem_error& error) {
    return std::unexpected(fmt::format("{}: {}", error.path1().string(), error.code().message()));
  } catch (const std::runtime_error& error) {
    return std::unexpected(error.what());
  }
}

fs::path real_path(const fs::path& path) {
  fs::path real = fs::weakly_canonical(path);
  if (!real.has_filename()) real = real.parent_path();
  return fs::is_symlink(real) ? real_path(real.parent_path() / fs::read_symlink(real)) : real;
}

bool is_there(const fs::path& path) {
  return fs::exists(fs::symlink_status(path));
}

std::vector<fs::path> entries_of(const fs::path& directory) {
  if (!fs::exists(directory)) return {};
  return {fs::directory_iterator(directory), fs::directory_iterator()};
}

bool is_wal_entry(std::string_view name) {
  constexpr std::size_t kLengthOfName = 24;
  const std::string_view end = name.substr(std::min(kLengthOfName, name.size()));
  const bool is_of_postgres = end.empty() || end == ".partial" || end == ".tmp" || end.ends_with(".backup");
  return (is_wal_file(name.substr(0, kLengthOfName)) && is_of_postgres) || timeline_of_history_file(name) ||
         name == "archive_status" || name == "summaries" || name == "RECOVERYXLOG" || name == "RECOVERYHISTORY";
}

bool is_anchored(const fs::path& entry) {
  const bool is_wal = entry.filename() == "pg_wal";
  if (!is_wal && entry.filename() != "pg_stat_tmp") return false;
  return fs::is_symlink(entry) || !mounts_below(entry).empty() ||
         (is_wal && !std::ranges::all_of(entries_of(entry), is_ours_in_wal));
}

std::map<std::string, fs::path> links_of(const fs::path& data) {
  std::map<std::string, fs::path> links;
  if (fs::is_symlink(data / "pg_wal")) links["pg_wal"] = real_path(data / "pg_wal");
  for (const fs::path& entry : entries_of(data / "pg_tblspc")) {
    if (fs::is_symlink(entry)) links[entry.lexically_relative(data)] = real_path(entry);
  }
  return links;
}

std::string major_version_in(const fs::path& data) {
  std::string version;
  std::ifstream(data / "PG_VERSION") >> version;
  return version;
}

std::vector<fs::path> directories_of_version(const fs::path& tablespace, const std::string& version) {
  std::vector<fs::path> found = entries_of(tablespace);
  std::erase_if(found, [&](const fs::path& entry) { return !is_tablespace_of(version, entry.filename().native()); });
  return found;
}

// An unlogged relation has an init fork, from which PostgreSQL recreates it.
bool has_unlogged_rows(const fs::path& data) {
  constexpr std::string_view kEnding = "_init";
  constexpr auto kOptions =
      fs::directory_options::follow_directory_symlink | fs::directory_options::skip_permission_denied;
  for (const char* place : {"base", "pg_tblspc"}) {
    std::error_code error;
    for (fs::recursive_directory_iterator at(data / place, kOptions, error), end; !error && at != end;
         at.increment(error)) {
      const std::string& path = at->path().native();
      const bool is_of_site = place == std::string_view("pg_tblspc") && at.depth() == 1 &&
                              !at->path().filename().native().starts_with("PG_");
      if (is_of_site) at.disable_recursion_pending();
      std::error_code is_gone;
      if (path.ends_with(kEnding) && fs::file_size(path.substr(0, path.size() - kEnding.size()), is_gone) > 0 &&
          !is_gone)
        return true;
    }
  }
  return false;
}

void remove_ours(const fs::path& path) {
  if (path.empty()) return;
  if (const auto mounts = mounts_below(path); !mounts.empty())
    throw model::Failure(fmt::format("cannot remove {}, because a file system is mounted at {}: unmount it",
                                     path.string(), mounts.front().string()));
  fs::remove_all(path);
}

void remove_wal(const fs::path& wal_directory) {
  for (const fs::path& entry : entries_of(wal_directory)) {
    if (is_wal_entry(entry.filename().native())) remove_ours(entry);
  }
}

void remove_tablespaces(const fs::path& data, const fs::path& spared) {
  const std::string version = major_version_in(data);
  for (const auto& [link, place] : links_of(data)) {
    if (link == "pg_wal" || (!spared.empty() && fs::exists(spared / link))) continue;
    for (const fs::path& directory : directories_of_version(place, version)) remove_ours(directory);
  }
}

void remove_server_state(const fs::path& data) {
  fs::remove(data / "global/pg_control");  // first: what is left after a kill cannot be started
  if (is_anchored(data / "pg_wal")) remove_wal(data / "pg_wal");
  for (const fs::path& entry : entries_of(data)) {
    if (is_server_state(entry.filename().native()) && !is_anchored(entry)) remove_ours(entry);
  }
}

FileResult remove_data(const std::string& data_directory) {
  return attempt([&] {
    if (fs::exists(data_directory)) remove_all_files_of_server(real_path(data_directory));
  });
}

bool is_half_removed(const std::string& data_directory) {
  std::error_code error;
  return system::exists(fs::path(data_directory) / kRemovalFile) && !fs::exists(data_directory + kControlFile, error) &&
         !error;
}

FileResult rename_data(const std::string& data_directory, const std::string& suffix) {
  return attempt([&] {
    if (!fs::is_directory(data_directory)) return;
    const fs::path data = real_path(data_directory);
    const std::string version = major_version_in(data);
    forget_tablespaces(data);
    for (const auto& [link, place] : links_of(data)) {
      std::vector<fs::path> own = link == "pg_wal" ? entries_of(place) : directories_of_version(place, version);
      if (link == "pg_wal") std::erase_if(own, std::not_fn(is_ours_in_wal));
      if (!fs::exists(place) || own.size() < entries_of(place).size()) {
        std::ranges::for_each(own, remove_ours);
        continue;
      }
      move_aside(place, suffix);
      fs::remove(data / link);
      fs::create_directory_symlink(place.string() + suffix, data / link);
    }
    move_aside(data, suffix);
  });
}

}  // namespace matriarch::postgres
