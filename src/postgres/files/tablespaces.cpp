#include "postgres/files/tablespaces.hpp"

#include <fcntl.h>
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
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

// Its state is "tables", "empty" or "incomplete". An empty tablespace may be for temporary files, and wiped at each
// boot.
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

constexpr const char* kStamp = "pgsql_tmp.matriarch.stamp.";

// Next to the server's own directory, because DROP TABLESPACE tolerates no unknown file inside it. Another cluster may
// share the location.
std::string stamp_in_tablespace(const std::string& data_directory, const std::string& link) {
  return fmt::format("{0}/pg_tblspc/{1}/{2}{1}", data_directory, link, kStamp);
}

std::string stamp_in_data(const std::string& data_directory, const std::string& link) {
  return fmt::format("{}/{}{}", data_directory, kStamp, link);
}

// 0: there is none.
std::uint64_t read_stamp(const std::string& path) {
  std::uint64_t stamp = 0;
  std::ifstream(path) >> stamp;
  return stamp;
}

// In place, which works on a full disk, too.
bool write_stamp(const std::string& path, std::uint64_t stamp) {
  const std::string text = fmt::format("{:20}\n", stamp);
  const bool is_new = read_stamp(path) == 0;
  const system::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640));
  return file && ::pwrite(file.get(), text.data(), text.size(), 0) == std::ssize(text) &&
         ::fdatasync(file.get()) == 0 && (!is_new || system::sync_path(std::filesystem::path(path).parent_path()));
}

// The tablespace's stamp is written first, so that a crash never leaves it behind. If a write fails, both stay valid.
void advance_stamps(const std::string& data_directory, const std::string& link) {
  std::error_code is_gone;
  if (!std::filesystem::is_symlink(data_directory + "/pg_tblspc/" + link, is_gone)) return;  // an in-place tablespace
  const std::string there = stamp_in_tablespace(data_directory, link), here = stamp_in_data(data_directory, link);
  const std::uint64_t next = std::max(read_stamp(there), read_stamp(here)) + 1;
  if (write_stamp(there, next)) write_stamp(here, next);
}

// A stamp that stays in a tablespace is harmless: the next stamp is higher.
void remove_stamps(const std::string& data_directory, const std::string& link, const std::filesystem::path& location) {
  std::error_code stays;
  std::filesystem::remove(stamp_in_data(data_directory, link), stays);
  if (location.is_absolute()) std::filesystem::remove(location / (kStamp + link), stays);
}

// `may_have_moved`: somebody may have copied the server's directory alone to another place.
bool has_gone_back(const std::string& data_directory, const std::string& link, bool may_have_moved) {
  const std::uint64_t expected = read_stamp(stamp_in_data(data_directory, link));
  const std::uint64_t found = read_stamp(stamp_in_tablespace(data_directory, link));
  return found < expected && (found != 0 || !may_have_moved);
}

model::Trouble trouble_of(const std::string& data_directory, const std::string& link, const std::string& state) {
  return {model::TroubleKind::kTablespaceMissing,
          fmt::format("the tablespace {}/pg_tblspc/{} {}", data_directory, link,
                      state == "tables" ? "is missing, or not accessible to PostgreSQL"
                                        : "was missing or outdated, and may lack files")};
}

// While a tablespace hangs, commits to other tables may continue. So it gets twice the timeout of the other disks, and
// a tablespace without tables never counts as stalled.
model::Troubles trouble_of_long_look(const std::string& data_directory, std::chrono::steady_clock::duration time,
                                     model::Milliseconds patience) {
  if (time < (patience.count() > 0 ? patience : model::Milliseconds(30'000))) return {};
  const bool may_have_tables = std::ranges::any_of(read_tablespace_record(data_directory),
                                                   [](const auto& noted) { return noted.second.state != "empty"; });
  const bool stalls = patience.count() > 0 && time >= 2 * patience && may_have_tables;
  return {{stalls ? model::TroubleKind::kDiskStalled : model::TroubleKind::kDiskHangs,
           fmt::format("a tablespace in {}/pg_tblspc does not respond", data_directory)}};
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
  std::optional<std::chrono::steady_clock::time_point> began_at;  // of the running check
  FileSystemLook found;

  // Used only by the checking thread.
  struct Known {
    ino_t inode = 0;  // while it was there
    int misses = 0;   // in a row; one may be DROP TABLESPACE at work
    std::filesystem::path location = {};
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
      const Known was = earlier[link];
      const bool is_older = seen.inode != 0 && before.contains(link) && state != "empty" &&
                            has_gone_back(data_directory, link, was.inode == 0 && seen.inode != noted.inode);
      if (seen.inode != 0) noted.inode = seen.inode;
      const bool is_another = is_standby && was.inode != 0 && seen.inode != 0 && seen.inode != was.inode;
      if ((is_another || is_older) && state == "tables") state = "incomplete";
      if (seen.inode != 0 && state != "incomplete") state = seen.has_tables ? "tables" : "empty";
      if (seen.inode != 0 && state == "tables") advance_stamps(data_directory, link);
      known[link] = seen.inode != 0 ? Known{seen.inode, 0} : Known{was.inode, std::min(was.misses + 1, 2)};
      std::error_code is_no_link;
      known[link].location =
          std::filesystem::read_symlink(fmt::format("{}/pg_tblspc/{}", data_directory, link), is_no_link);
      text += fmt::format("{} {} {}\n", link, state, noted.inode);
      // Temporary files may fill a tablespace without tables for a moment, and on any member.
      if (seen.has_tables && are_on_two_devices(data_directory, seen.directory))
        last.add(look_at_file_system(seen.directory, Holds::kTablespace));
      if (state == "empty" || (state == "tables" && known[link].misses < 2)) continue;
      last.troubles.push_back(trouble_of(data_directory, link, state));
    }
    for (const auto& [link, was] : earlier) {
      if (!record.contains(link)) remove_stamps(data_directory, link, was.location);
    }
    if (record == before) return last;
    const auto written = system::write_atomically(tablespace_record_in(data_directory), text);
    if (!written) {
      last.troubles.push_back({model::TroubleKind::kDiskUnknown,
                               "could not record the state of the tablespaces: " + written.error().message()});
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
      struct stat status{};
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
    const std::string& state = record[link].state;
    const bool is_older = is_there && (state == "tables" || state == "incomplete") &&
                          has_gone_back(data_directory, link, seen.inode != record[link].inode);
    if (!is_older && (is_there || state != "tables")) continue;
    return fmt::format(
        "the tablespace {}/pg_tblspc/{} {}: mount its disk. If the disk is lost, reinitialize this member; or, to "
        "start {}, remove {}",
        data_directory, link, is_older ? "is an outdated copy" : "is missing, or not accessible to PostgreSQL",
        is_older ? "with the outdated tables" : "without those tables", tablespace_record_in(data_directory));
  }
  return {};
}

void forget_tablespaces(const std::string& data_directory) {
  std::error_code is_gone;
  std::filesystem::remove(tablespace_record_in(data_directory), is_gone);
  for (std::filesystem::directory_iterator link(data_directory + "/pg_tblspc", is_gone); link != end(link);
       link.increment(is_gone))
    remove_stamps(data_directory, link->path().filename(), std::filesystem::absolute(link->path()));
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
  // Until the first check has ended, what was known before a restart holds.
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
    return shared_->found;  // no thread is available: the next check tries again
  }
  return shared_->found;
}

}  // namespace matriarch::postgres
