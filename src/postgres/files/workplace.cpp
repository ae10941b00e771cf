#include "postgres/files/workplace.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <boost/algorithm/string/replace.hpp>

#include "postgres/files/local_files.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/formats/text.hpp"
#include "system/disk_space.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;
using IsOurs = std::function<bool(const std::string& name)>;

// In the data directory, a workplace is named kUnfinished while it is created or filled, and is worthless then. Named
// kWork, it holds the data.
constexpr const char *kWork = ".matriarch-work", *kUnfinished = ".clone";
constexpr std::string_view kOwnConfiguration = "# Tells pg_rewind the restore_command.\n";

IsOurs of_version(const std::string& version) {
  return [version](const std::string& name) { return is_tablespace_of(version, name); };
}

// The target as it is written, without resolving further links, because pg_tablespace_location() shows that.
fs::path target_of(const fs::path& link) {
  const fs::path target = (link.parent_path() / fs::read_symlink(link)).lexically_normal();
  return target.has_filename() ? target : target.parent_path();
}

bool is_lent(const fs::path& entry) {
  return fs::is_symlink(entry) && fs::read_symlink(entry) == kWork / entry.filename();
}

void lend(const fs::path& home, const IsOurs& is_ours) {
  for (const fs::path& entry : entries_of(home)) {
    if (!is_ours(entry.filename())) continue;
    fs::rename(entry, home / kWork / entry.filename());
    fs::create_symlink(kWork / entry.filename(), entry);
  }
}

// Never overwrites a file. The control file is moved last, since a directory without it is not a cluster.
void take_back(const fs::path& work, const fs::path& home, const IsOurs& is_ours) {
  if (!fs::exists(work)) return;  // its disk is not mounted: the links in `home` will still lead to the files
  std::vector<fs::path> entries = entries_of(work);
  std::ranges::partition(entries, [](const fs::path& entry) { return entry.filename() != "global"; });
  for (const fs::path& entry : entries_of(home)) {
    if (is_lent(entry) && !is_there(work / entry.filename())) fs::remove(entry);
  }
  for (const fs::path& entry : entries) {
    const fs::path place = home / entry.filename();
    if (!is_ours(entry.filename())) continue;
    if (is_lent(place)) fs::remove(place);
    if (is_there(place) && fs::is_directory(entry) && !fs::is_empty(place))
      throw model::Failure(
          fmt::format("cannot move {1} into place, because {0} exists and is not empty: move that elsewhere",
                      place.string(), entry.string()));
    fs::rename(entry, place);
  }
  model::must(system::sync_path(home));
}

// Whatever a hidden directory contains besides lent files is an unfinished copy.
void remove_work_in(const fs::path& home) {
  take_back(home / kWork, home, [&](const std::string& name) { return is_lent(home / name); });
  remove_ours(home / kWork);
}

// Creates an empty hidden directory in `home`.
fs::path make_work_in(const fs::path& home, const fs::path& like) {
  remove_work_in(home);
  model::must(system::make_private_directory(home));
  fs::create_directory(home / kWork, like);
  return home / kWork;
}

void require_free(const fs::path& location, const fs::path& data, const std::string& version) {
  const auto there = directories_of_version(location, version);
  const auto is_it = [&](const auto& link) { return link.second == real_path(location); };
  if (there.empty() || std::ranges::any_of(links_of(data), is_it)) return;
  throw model::Failure(
      fmt::format("{} does not belong to the data in {}, but the source has a tablespace in that location. If no "
                  "server uses that directory, move it elsewhere",
                  there.front().string(), data.string()));
}

// `link` is in the workplace, and `own` is its counterpart in the data directory. Returns the directory that can now be
// removed.
fs::path take_back_behind(const fs::path& link, const fs::path& own, const IsOurs& is_ours) {
  const fs::path work = target_of(link), home = work.filename() == kWork ? work.parent_path() : work;
  if (home != work) take_back(work, home, is_ours);
  if (real_path(own) != real_path(home)) {
    fs::remove(own);
    fs::create_directory_symlink(home, own);
  }
  return home != work ? work : fs::path();
}

bool is_unused(const fs::path& work, const std::string& version) {
  return work.filename() == kWork && fs::exists(work) && directories_of_version(work, version).empty() &&
         directories_of_version(work.parent_path(), version).empty();
}

std::vector<fs::path> take_back_tablespaces(const fs::path& data) {
  const fs::path links = data / kWork / "pg_tblspc", own = data / "pg_tblspc";
  if (!fs::exists(links)) return {};
  const std::string version = major_version_in(fs::exists(data / "PG_VERSION") ? data : data / kWork);
  const IsOurs is_ours = of_version(version);
  std::vector<fs::path> spent;
  fs::create_directory(own, links);
  for (const fs::path& link : entries_of(own)) {
    if (!fs::is_symlink(link) || is_there(links / link.filename())) continue;
    take_back(spent.emplace_back(real_path(link) / kWork), real_path(link), is_ours);  // pg_rewind has dropped it
    fs::remove(link);
  }
  for (const fs::path& link : entries_of(links)) {
    const fs::path there = own / link.filename();
    if (!fs::is_symlink(link)) {
      if (!is_there(there)) fs::rename(link, there);
    } else if (!is_there(there) && is_unused(target_of(link), version)) {
      spent.push_back(target_of(link));  // the source's, for a rewind that has not begun
    } else {
      spent.push_back(take_back_behind(link, there, is_ours));
    }
  }
  model::must(system::sync_path(own));
  return spent;
}

fs::path take_back_wal(const fs::path& data) {
  const fs::path wal = data / kWork / "pg_wal";
  if (fs::is_symlink(wal)) return take_back_behind(wal, data / "pg_wal", is_wal_entry);
  if (!fs::exists(wal)) return {};
  fs::create_directory(data / "pg_wal", wal);
  take_back(wal, data / "pg_wal", is_wal_entry);
  return {};
}

void leave(const fs::path& data) {
  const fs::path work = data / kWork;
  if (!fs::exists(work)) return;
  std::vector<fs::path> spent = take_back_tablespaces(data);
  spent.push_back(take_back_wal(data));
  // These come from a source that runs an earlier release and is at work, or whose own copy has just been interrupted.
  for (const char* name : {kUnfinished, kWork, kCopyOwed}) remove_ours(work / name);
  // Removed atomically, by a rename: a tablespace whose link is missing here counts as dropped.
  if (fs::exists(work / "pg_tblspc")) fs::rename(work / "pg_tblspc", work / kUnfinished);
  remove_ours(work / kUnfinished);
  remove_ours(work / "pg_wal");
  std::ranges::for_each(spent, remove_ours);
  if (system::read_file(work / "postgresql.conf", 1U << 16U).value_or("").starts_with(kOwnConfiguration))
    fs::remove(work / "postgresql.conf");
  for (const fs::path& entry : entries_of(work)) {
    // pg_rewind skips such names only below the top level, so it has copied the state files of the source's agent.
    const std::string name = entry.filename();
    if (!is_replaced_by_rewind(name) && !name.starts_with("pgsql_tmp")) take_from_source(entry, data / name, data);
  }
  take_back(work, data, [&](const std::string& name) {
    return is_replaced_by_rewind(name) && (is_lent(data / name) || !is_anchored(data / name));
  });
  remove_ours(work);
  fs::remove(data / kCopyOwed);
}

void enter(const fs::path& data, const Tablespaces& of_source, const std::string& configuration) {
  const fs::path next = data / kUnfinished;
  const std::string version = major_version_in(data);
  remove_ours(next);
  fs::create_directory(next, data);
  fs::create_directory(next / "pg_tblspc", data);
  std::vector<fs::path> homes;
  for (const fs::path& link : entries_of(data / "pg_tblspc")) {
    if (!fs::is_symlink(link)) continue;
    const fs::path work = fs::exists(link) ? make_work_in(homes.emplace_back(target_of(link)), data) : target_of(link);
    fs::create_directory_symlink(work, next / "pg_tblspc" / link.filename());
  }
  for (const auto& [link, location] : of_source) {
    if (is_there(data / "pg_tblspc" / link)) continue;
    require_free(location, data, version);
    fs::create_directory_symlink(make_work_in(location, data), next / "pg_tblspc" / link);
  }
  fs::create_directory_symlink(make_work_in(real_path(data / "pg_wal"), data), next / "pg_wal");
  const std::string quoted = boost::replace_all_copy(boost::replace_all_copy(configuration, "\\", "\\\\"), "'", "''");
  model::must(
      system::write_atomically(next / "postgresql.conf", fmt::format("{}include '{}'\n", kOwnConfiguration, quoted)));
  model::must(system::sync_path(next / "pg_tblspc"));
  model::must(system::rename_durably(next, data / kWork));

  for (const fs::path& entry : entries_of(data / "pg_tblspc")) {
    const bool is_in_place = !fs::is_symlink(entry) && to_number<std::uint32_t>(entry.filename().native());
    if (is_in_place) fs::rename(entry, data / kWork / "pg_tblspc" / entry.filename());
  }
  for (const fs::path& home : homes) lend(home, of_version(version));
  lend(data / "pg_wal", is_wal_entry);
  lend(data, [&](const std::string& name) {
    return is_replaced_by_rewind(name) && name != "pg_wal" && name != "pg_tblspc" && !is_anchored(data / name);
  });
}

// The copy's links show where the rest of it is, but pg_basebackup creates the links to tablespaces last.
void remove_unfinished_copy(const fs::path& data) {
  if (!fs::exists(data / kUnfinished)) return;
  for (const auto& [link, place] : links_of(data / kUnfinished)) {
    if (place.filename() == kWork) remove_work_in(place.parent_path());
  }
  for (const auto& [link, place] : links_of(data)) remove_work_in(place);
  remove_ours(data / kUnfinished);
}

void add_bytes(const fs::path& top, std::map<std::string, std::pair<fs::path, std::uintmax_t>>& by_disk) {
  struct stat status{};
  if (::stat(top.c_str(), &status) != 0) return;
  std::uintmax_t& bytes = by_disk.try_emplace(system::storage_pool_of(top), top, 0).first->second.second;
  std::error_code unreadable;
  for (fs::recursive_directory_iterator one(top, unreadable); one != end(one); one.increment(unreadable)) {
    if (::lstat(one->path().c_str(), &status) == 0) bytes += static_cast<std::uintmax_t>(status.st_size);
  }
}

}  // namespace

model::Result<std::string, std::string> prepare_rewind(const std::string& data_directory, const Tablespaces& of_source,
                                                       const std::string& configuration) {
  fs::path data;
  const FileResult entered = attempt([&] {
    data = real_path(data_directory);
    leave(data);
    enter(data, of_source, fs::absolute(configuration));
  });
  if (entered) return (data / kWork).string();
  const FileResult left = leave_workplace(data_directory);
  return std::unexpected(left ? entered.error() : entered.error() + "; " + left.error());
}

FileResult leave_workplace(const std::string& data_directory) {
  return attempt([&] { leave(real_path(data_directory)); });
}

model::Result<CopyPlan, std::string> prepare_copy(const std::string& data_directory, CopyWishes wishes) {
  CopyPlan plan;
  const FileResult prepared = attempt([&] {
    const fs::path data = real_path(data_directory);
    if (const std::string obstacle = mount_in_the_way(data); !obstacle.empty()) throw model::Failure(obstacle);
    leave(data);
    plan = {.target = data / kUnfinished, .has_made_data_directory = !fs::exists(data)};
    remove_unfinished_copy(data);
    model::must(system::make_private_directory(plan.target));
    // For a source that does not report its tablespaces.
    for (const fs::path& link : wishes.locations.empty() ? entries_of(data / "pg_tblspc") : std::vector<fs::path>()) {
      if (fs::is_symlink(link)) wishes.locations.emplace(target_of(link), target_of(link));
    }
    for (const auto& [of_source, location] : wishes.locations) {
      require_free(location, data, wishes.version);
      plan.moved_tablespaces[of_source] = make_work_in(location, plan.target);
    }
    if (wishes.wal_directory.empty() && is_anchored(data / "pg_wal")) wishes.wal_directory = real_path(data / "pg_wal");
    if (!wishes.wal_directory.empty()) plan.wal_directory = make_work_in(wishes.wal_directory, plan.target);
  });
  if (!prepared) return std::unexpected(prepared.error());
  return plan;
}

bool has_room_for_second_copy(const std::string& data_directory) {
  std::map<std::string, std::pair<fs::path, std::uintmax_t>> by_disk;
  add_bytes(fs::path(data_directory) / "base", by_disk);
  // What cannot be read is not counted: the copy will run into that error itself.
  (void)attempt([&] {
    for (const auto& [link, place] : links_of(data_directory)) {
      for (const fs::path& own : directories_of_version(place, major_version_in(data_directory)))
        add_bytes(own, by_disk);
    }
  });
  return std::ranges::all_of(by_disk, [](const auto& disk) {
    return system::free_space(disk.second.first).value_or(UINT64_MAX) >= disk.second.second;
  });
}

FileResult finish_copy(const CopyPlan& plan, const std::string& data_directory) {
  return remove_data(data_directory).and_then([&] {
    return attempt([&] {
      const fs::path data = real_path(data_directory);
      model::must(system::rename_durably(plan.target, data / kWork));
      leave(data);
      // The tablespaces that the source turned out not to have.
      for (const auto& moved : plan.moved_tablespaces) remove_ours(moved.second);
    });
  });
}

FileResult discard_copy(const CopyPlan& plan) {
  return attempt([&] {
    const fs::path target = plan.target;
    if (fs::exists(target.parent_path() / kWork)) return;  // it was finished
    remove_tablespaces(target);
    for (const auto& moved : plan.moved_tablespaces) remove_ours(moved.second);
    remove_ours(plan.wal_directory);
    remove_ours(target);
    if (plan.has_made_data_directory && fs::is_empty(target.parent_path())) fs::remove(target.parent_path());
  });
}

model::Result<bool, std::string> settle_workplace(const std::string& data_directory) {
  bool was_there = false;
  const FileResult settled = attempt([&] {
    const fs::path data = data_directory;
    // Release 0.4.0 moved a finished copy directly from kUnfinished to the data directory.
    if (fs::exists(data / kUnfinished / "global/pg_control") && !is_there(data / "global") &&
        look_at(data).state == model::DataDirectory::kPresent)
      fs::rename(data / kUnfinished, data / kWork);
    was_there = fs::exists(data / kWork);
    leave(data);
    remove_unfinished_copy(data);
  });
  if (!settled) return std::unexpected(settled.error());
  return was_there;
}

}  // namespace matriarch::postgres
