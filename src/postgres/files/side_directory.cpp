#include "postgres/files/side_directory.hpp"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <vector>

#include <fmt/format.h>

#include "postgres/files/server_state.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

std::string real_path(const std::string& path) {
  std::error_code error;
  auto real = fs::weakly_canonical(path, error).string();
  while (real.size() > 1 && real.ends_with('/')) real.pop_back();
  return error ? path : real;
}

// What has this name is removed without asking, so it is none that people give to a copy of their own, as they do
// "data.old".
std::string aside_of(const std::string& real) {
  return real + ".matriarch-old";
}
constexpr const char* kCopyInPlace = "/.clone";

std::string parent_of(const std::string& path) {
  const auto parent = fs::path(path).parent_path().string();
  return parent.empty() ? "/" : parent;
}

FileResult failed(std::string_view what, const std::string& path) {
  return tl::unexpected(fmt::format("could not {} {}: {}", what, path, std::strerror(errno)));
}

FileResult make_directory(const std::string& path) {
  const auto made = system::make_private_directory(path);
  return made ? FileResult() : tl::unexpected("could not " + made.error().message());
}

std::string reason_for_in_place(const std::string& real) {
  if (is_mount_point(real)) return "it is a mount point";
  if (!mounts_below(real).empty()) return "something is mounted in it";
  if (::access(parent_of(real).c_str(), W_OK | X_OK) != 0) return parent_of(real) + " is not writable";
  if (has_tablespaces_or_linked_wal(real)) return "it has tablespaces or WAL elsewhere";
  return {};
}

bool has_control_file(const std::string& directory) {
  return system::exists(directory + kControlFile);
}

// Where pg_wal leads, or led before an unfinished copy: that is remembered beside the copy.
constexpr const char *kWal = "/pg_wal", *kFormerWal = "/.pg_wal";
std::string linked_wal(const std::string& real) {
  std::error_code error;
  const bool has_wal = fs::exists(fs::symlink_status(real + kWal, error));
  const std::string link = real + (has_wal ? kWal : kFormerWal);
  return fs::is_symlink(link, error) ? real_path(link) : std::string();
}

// False where the new WAL cannot lie there: then it lies with the data.
bool keep_for_wal(const std::string& real, const std::string& wal) {
  if (wal.empty()) return false;
  std::error_code error;
  const bool is_free = !fs::exists(wal, error) || fs::is_empty(wal, error);
  return is_free && !error && ::symlink(wal.c_str(), (real + kFormerWal).c_str()) == 0;
}

FileResult move_up(const std::string& from, const std::string& to);

// What is mounted in the data directory stays, in the place of that entry of the copy. The copy's WAL is on its disk
// already.
FileResult yield_to_mount(const fs::path& entry, const std::string& real) {
  const std::string wal = real + kWal + kCopyInPlace;
  const bool is_wal = entry.filename() == "pg_wal";
  std::error_code error;
  if (is_wal && !fs::is_symlink(entry, error))
    return tl::unexpected(fmt::format("{} is not on the disk at {}{}", entry.string(), real, kWal));
  if (auto moved = is_wal && system::exists(wal) ? move_up(wal, real + kWal) : FileResult(); !moved) return moved;
  return system::remove_tree(entry).map_error([](const auto& failure) { return failure.message(); });
}

// Without global/pg_control a directory is no cluster's.
FileResult move_up(const std::string& from, const std::string& to) {
  const auto move = [&](const std::string& name) -> FileResult {
    // On the way to a tablespace inside the data directory, which was copied to its place at once.
    std::error_code is_free;
    if (fs::is_directory(fs::symlink_status(to + "/" + name, is_free)) &&
        fs::is_directory(fs::symlink_status(from + "/" + name, is_free)))
      return move_up(from + "/" + name, to + "/" + name);
    if (::rename((from + "/" + name).c_str(), (to + "/" + name).c_str()) != 0)
      return failed("rename", from + "/" + name);
    return {};
  };
  std::error_code error;
  std::vector<std::string> names;
  for (fs::directory_iterator entry(from, error), end; !error && entry != end; entry.increment(error))
    names.push_back(entry->path().filename().string());
  if (error) return tl::unexpected(fmt::format("could not read {}: {}", from, error.message()));
  std::erase(names, "global");
  for (const auto& name : names) {
    if (auto moved = mounts_below(to + "/" + name).empty() ? move(name) : yield_to_mount(fs::path(from) / name, to);
        !moved)
      return moved;
  }
  if (auto moved = system::exists(from + "/global") ? move("global") : FileResult(); !moved) return moved;
  if (::rmdir(from.c_str()) != 0) return failed("remove", from);
  if (auto synced = system::sync_path(to); !synced) return tl::unexpected(synced.error().message());
  return {};
}

}  // namespace

model::Result<CopyPlan, std::string> prepare_copy(const std::string& data_directory) {
  const std::string real = real_path(data_directory);
  CopyPlan plan{.target = real + ".clone", .beside = true, .why_in_place = reason_for_in_place(real)};
  if (!plan.why_in_place.empty()) {
    plan.target = real + kCopyInPlace;
    plan.beside = false;
    plan.wal_directory = linked_wal(real);
    // With what an interrupted copy left in tablespaces and WAL elsewhere: its own links lead there.
    if (auto removed = discard_copy(plan); !removed) return tl::unexpected(removed.error());
    if (auto removed = remove_data(real); !removed) return tl::unexpected(removed.error());
    if (auto made = make_directory(real); !made) return tl::unexpected(made.error());
    if (!keep_for_wal(real, plan.wal_directory)) plan.wal_directory.clear();
    if (!mounts_below(real + kWal).empty()) plan.wal_directory = real + kWal + kCopyInPlace;
  } else if (auto removed = discard_copy(plan); !removed) {
    return tl::unexpected(removed.error());
  }
  if (auto made = make_directory(plan.target); !made) return tl::unexpected(made.error());
  return plan;
}

FileResult discard_copy(const CopyPlan& plan) {
  return remove_data(plan.target);
}

FileResult swap_in(const CopyPlan& plan, const std::string& data_directory) {
  const std::string real = real_path(data_directory);
  if (!plan.beside) {
    if (auto moved = move_up(plan.target, real); !moved) return moved;
    if (::unlink((real + kFormerWal).c_str()) != 0 && errno != ENOENT) return failed("remove", real + kFormerWal);
    return {};
  }
  if (::access(real.c_str(), F_OK) != 0) {
    if (auto renamed = system::rename_durably(plan.target, real); !renamed)
      return tl::unexpected(renamed.error().message());
    return {};
  }
  if (::renameat2(AT_FDCWD, plan.target.c_str(), AT_FDCWD, real.c_str(), RENAME_EXCHANGE) != 0) {
    // The file system cannot exchange: for a moment there is no data directory.
    const std::string old = aside_of(real);
    if (auto removed = system::remove_tree(old); !removed) return tl::unexpected(removed.error().message());
    if (::rename(real.c_str(), old.c_str()) != 0) return failed("rename", real);
    if (::rename(plan.target.c_str(), real.c_str()) != 0) {
      const auto why = failed("rename", plan.target);
      ::rename(old.c_str(), real.c_str());
      return why;
    }
    if (::rename(old.c_str(), plan.target.c_str()) != 0) return failed("rename", old);
  }
  if (auto synced = system::sync_path(parent_of(real)); !synced) return tl::unexpected(synced.error().message());
  return discard_copy(plan);
}

FileResult put_aside(const std::string& data_directory) {
  const std::string aside = aside_of(data_directory);
  if (!mounts_below(data_directory).empty()) return tl::unexpected("something is mounted in " + data_directory);
  if (has_tablespaces_or_linked_wal(data_directory))
    return tl::unexpected(data_directory + " has tablespaces or WAL elsewhere");
  if (auto removed = system::remove_tree(aside); !removed) return tl::unexpected(removed.error().message());
  if (auto renamed = system::rename_durably(data_directory, aside); !renamed)
    return tl::unexpected(renamed.error().message());
  return {};
}

FileResult put_back(const std::string& data_directory) {
  if (auto removed = remove_data(data_directory); !removed) return removed;
  if (auto renamed = system::rename_durably(aside_of(data_directory), data_directory); !renamed)
    return tl::unexpected(renamed.error().message());
  return {};
}

FileResult discard_aside(const std::string& data_directory) {
  return remove_data(aside_of(data_directory));
}

model::Result<std::string, std::string> settle_interrupted_work(const std::string& data_directory) {
  const auto removal = [](const std::string& path) {
    return remove_data(path).map(
        [&] { return fmt::format("the removal of {} was interrupted: removed the rest", path); });
  };
  if (is_half_removed(data_directory)) return removal(data_directory);
  const std::string aside = aside_of(data_directory), copy = data_directory + kCopyInPlace;
  const bool is_half_moved = has_control_file(copy) && !system::exists(data_directory + "/global") &&
                             look_at(data_directory).state == model::DataDirectory::kPresent;
  if (is_half_moved) {
    const auto moved =
        swap_in({.target = copy}, data_directory).and_then([&] { return close_to_others(data_directory); });
    return moved.map([&] {
      return fmt::format("the move of the finished copy into {} was interrupted: moved the rest", data_directory);
    });
  }
  if (is_half_removed(aside)) return removal(aside);
  // Not put back: a method may go on writing from another host, and nothing tells how long ago this was.
  if (has_control_file(aside)) {
    return fmt::format(
        "{} holds the data from before a replacement that was interrupted: move it back while the service is stopped, "
        "or remove it. "
        "The next reinit by a replica method of your own removes it",
        aside);
  }
  return std::string();
}

}  // namespace matriarch::postgres
