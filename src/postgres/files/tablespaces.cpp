#include "postgres/files/tablespaces.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <thread>

#include "postgres/files/server_state.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

// Its state is "tables", "empty" or "incomplete". One that is empty may be for temporary files, and wiped at each boot.
struct NotedTablespace {
  std::string state;
  ino_t inode = 0;
  bool operator==(const NotedTablespace&) const = default;
};
using TablespaceRecord = std::map<std::string, NotedTablespace>;

std::string tablespace_record_in(const std::string& data_directory) {
  return data_directory + "/pgsql_tmp.matriarch.tablespaces";
}

TablespaceRecord read_tablespace_record(const std::string& data_directory) {
  TablespaceRecord record;
  std::ifstream file(tablespace_record_in(data_directory));
  NotedTablespace noted;
  for (std::string link; file >> link >> noted.state >> noted.inode;) record[link] = noted;
  return record;
}

model::Trouble trouble_of(const std::string& data_directory, const std::string& link, const std::string& state) {
  return {model::TroubleKind::kTablespaceMissing,
          fmt::format("the tablespace {}/pg_tblspc/{} {}", data_directory, link,
                      state == "tables" ? "is missing, or closed to PostgreSQL" : "was missing, and may lack files")};
}

// Behind a tablespace that hangs, commits to other tables may go on. So it has twice the time of the other disks, and
// one without tables never counts as stalled.
model::Troubles trouble_of_long_look(const std::string& data_directory, std::chrono::steady_clock::duration time,
                                     model::Milliseconds patience) {
  if (time < (patience.count() > 0 ? patience : model::Milliseconds(30'000))) return {};
  const bool may_have_tables = std::ranges::any_of(read_tablespace_record(data_directory),
                                                   [](const auto& noted) { return noted.second.state != "empty"; });
  const bool stalls = patience.count() > 0 && time >= 2 * patience && may_have_tables;
  return {{stalls ? model::TroubleKind::kDiskStalled : model::TroubleKind::kDiskHangs,
           fmt::format("a tablespace in {}/pg_tblspc does not answer", data_directory)}};
}

bool is_all_digits(const std::filesystem::path& path) {
  return path.filename().string().find_first_not_of("0123456789") == std::string::npos;
}

// Databases and tables are named by numbers. Temporary tables have other names.
bool has_tables(const std::filesystem::path& directory) {
  std::error_code failed;
  for (std::filesystem::directory_iterator one(directory, failed); one != end(one); one.increment(failed)) {
    if (is_all_digits(one->path()) && (!one->is_directory(failed) || has_tables(one->path()))) return true;
  }
  return false;
}

}  // namespace

struct TablespaceWatch::Shared {
  std::mutex mutex;
  std::optional<std::chrono::steady_clock::time_point> began_at;  // the look under way
  FileSystemLook found;

  // Of the thread that looks.
  struct Known {
    ino_t inode = 0;  // while it was there
    int misses = 0;   // in a row; one may be DROP TABLESPACE at work
  };
  std::map<std::string, Known> known;

  FileSystemLook look(const std::string& data_directory, bool is_standby) {
    const TablespaceRecord before = read_tablespace_record(data_directory);
    TablespaceRecord record;
    FileSystemLook last;
    std::string text;
    auto earlier = std::exchange(known, {});
    for (const auto& [link, seen] : look_at_tablespaces(data_directory)) {
      NotedTablespace& noted = record[link] = before.contains(link) ? before.at(link) : NotedTablespace{"tables"};
      std::string& state = noted.state;
      if (seen.inode != 0) noted.inode = seen.inode;
      const Known was = earlier[link];
      const bool is_another = is_standby && was.inode != 0 && seen.inode != 0 && seen.inode != was.inode;
      if (is_another && state == "tables") state = "incomplete";
      if (seen.inode != 0 && state != "incomplete") state = seen.has_tables ? "tables" : "empty";
      known[link] = seen.inode != 0 ? Known{seen.inode, 0} : Known{was.inode, std::min(was.misses + 1, 2)};
      text += fmt::format("{} {} {}\n", link, state, noted.inode);
      // Temporary files may fill one for a moment, and on any member.
      if (seen.has_tables && are_on_two_devices(data_directory, seen.directory))
        last.add(look_at_file_system(seen.directory, Holds::kTablespace));
      if (state == "empty" || (state == "tables" && known[link].misses < 2)) continue;
      last.troubles.push_back(trouble_of(data_directory, link, state));
    }
    if (record == before) return last;
    const auto written = system::write_atomically(tablespace_record_in(data_directory), text);
    if (!written) {
      last.troubles.push_back(
          {model::TroubleKind::kDiskUnknown, "the tablespaces cannot be noted: " + written.error().message()});
    }
    return last;
  }
};

std::map<std::string, SeenTablespace> look_at_tablespaces(const std::string& data_directory) {
  namespace fs = std::filesystem;
  std::string version;
  std::ifstream(data_directory + "/PG_VERSION") >> version;
  std::map<std::string, SeenTablespace> found;
  if (version.empty()) return found;
  std::error_code failed;
  for (fs::directory_iterator link(data_directory + "/pg_tblspc", failed); link != end(link); link.increment(failed)) {
    if (!is_all_digits(link->path())) continue;
    SeenTablespace& seen = found[link->path().filename()];
    for (fs::directory_iterator one(link->path(), failed); one != end(one); one.increment(failed)) {
      struct stat status {};
      if (is_tablespace_of(version, one->path().filename().native()) &&
          ::access(one->path().c_str(), R_OK | W_OK | X_OK) == 0 && ::stat(one->path().c_str(), &status) == 0)
        seen = {status.st_ino, has_tables(one->path()), one->path()};
    }
  }
  return found;
}

std::string missing_tablespace(const std::string& data_directory) {
  TablespaceRecord record = read_tablespace_record(data_directory);
  if (record.empty()) return {};
  for (const auto& [link, seen] : look_at_tablespaces(data_directory)) {
    // A directory with another inode counts if it has tables: the tablespace was moved.
    const bool is_there = seen.inode != 0 && (seen.has_tables || seen.inode == record[link].inode);
    if (is_there || record[link].state != "tables") continue;
    return fmt::format(
        "the tablespace {}/pg_tblspc/{} is missing, or closed to PostgreSQL: mount its disk. If that is lost, reinit "
        "this "
        "member; or, to start without those tables, remove {}",
        data_directory, link, tablespace_record_in(data_directory));
  }
  return {};
}

TablespaceWatch::TablespaceWatch() : shared_(std::make_shared<Shared>()) {}

FileSystemLook TablespaceWatch::look(const std::string& data_directory, bool is_standby,
                                     model::Milliseconds patience) const {
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard held(shared_->mutex);
  if (shared_->began_at) {
    FileSystemLook found = shared_->found;
    found.add({trouble_of_long_look(data_directory, now - *shared_->began_at, patience)});
    return found;
  }
  std::error_code none;
  if (shared_->known.empty() && std::filesystem::is_empty(data_directory + "/pg_tblspc", none)) return {};
  // Until the first look has ended, what was known before a restart holds.
  for (const auto& [link, noted] :
       shared_->known.empty() ? read_tablespace_record(data_directory) : TablespaceRecord()) {
    if (noted.state == "incomplete") shared_->found = {{trouble_of(data_directory, link, noted.state)}};
  }
  try {
    std::thread([shared = shared_, data_directory, is_standby] {
      FileSystemLook found = shared->look(data_directory, is_standby);
      const std::lock_guard telling(shared->mutex);
      shared->found = std::move(found);
      shared->began_at.reset();
    }).detach();
    shared_->began_at = now;
  } catch (const std::system_error&) {
    return shared_->found;  // no thread is to be had now: the next look tries again
  }
  return shared_->found;
}

}  // namespace matriarch::postgres
