#include "operations/steps/data_files.hpp"

#include <algorithm>
#include <set>

#include "postgres/formats/history_file.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"
#include "system/mounts.hpp"

namespace matriarch::operations {
namespace {

bool is_at_or_below(const fs::path& path, const fs::path& top) {
  return (path / "").native().starts_with((top / "").native());
}

// A listing does not say what it yields once the directory changes.
std::vector<fs::path> entries_of(const fs::path& directory) {
  if (!fs::exists(directory)) return {};
  return {fs::directory_iterator(directory), fs::directory_iterator()};
}

}  // namespace

bool is_wal_entry(std::string_view name) {
  constexpr std::size_t kLengthOfName = 24;  // ".partial" and ".00000028.backup" may follow
  return postgres::is_wal_file(name.substr(0, kLengthOfName)) || postgres::timeline_of_history_file(name) ||
         name == "archive_status" || name == "summaries" || name == "RECOVERYXLOG" || name == "RECOVERYHISTORY";
}

bool is_anchored(const fs::path& entry) {
  return (entry.filename() == "pg_wal" || entry.filename() == "pg_stat_tmp") &&
         (fs::is_symlink(entry) || !mounts_below(entry).empty());
}

void require_no_mount_in_state(const fs::path& data) {
  if (const std::string obstacle = postgres::mount_in_the_way(data); !obstacle.empty()) throw Failed(obstacle);
}

bool share_a_mount(const fs::path& one, const fs::path& other) {
  const fs::path first = real_path(one), second = real_path(other);
  return std::ranges::all_of(system::mount_points("/proc/self/mounts"), [&](const fs::path& point) {
    return is_at_or_below(first, point) == is_at_or_below(second, point);
  });
}

void remove_ours(const fs::path& path) {
  if (path.empty()) return;
  if (const auto mounts = mounts_below(path); !mounts.empty())
    throw Failed(fmt::format("{} is not removed, because something is mounted at {}: unmount it", path.string(),
                             mounts.front().string()));
  fs::remove_all(path);
}

void move_entries(const fs::path& from, const fs::path& to, const std::function<bool(const fs::path&)>& is_meant) {
  if (!fs::exists(from)) return;
  for (const fs::path& entry : entries_of(from)) {
    if (!is_meant(entry)) continue;
    const fs::path there = to / entry.filename();
    if (fs::exists(fs::symlink_status(there)))
      throw Failed(fmt::format("{} is in the way of {}: move it away", there.string(), entry.string()));
    fs::rename(entry, there);
  }
  must(system::sync_path(to));
  must(system::sync_path(from));
}

void move_server_state(const fs::path& from, const fs::path& to) {
  move_entries(from, to, [&](const fs::path& entry) {
    return is_server_state(entry.filename().native()) && !is_anchored(entry) && !is_anchored(to / entry.filename());
  });
}

void remove_wal(const fs::path& wal_directory) {
  for (const fs::path& entry : entries_of(wal_directory)) {
    if (is_wal_entry(entry.filename().native())) remove_ours(entry);
  }
}

void remove_server_state(const fs::path& data) {
  fs::remove(data / "global/pg_control");  // first: what is left after a kill cannot be started
  if (is_anchored(data / "pg_wal")) remove_wal(data / "pg_wal");
  for (const fs::path& entry : entries_of(data)) {
    if (is_server_state(entry.filename().native()) && !is_anchored(entry)) remove_ours(entry);
  }
}

}  // namespace matriarch::operations
