#include "postgres/files/data_directory.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#include <filesystem>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "postgres/formats/history_file.hpp"
#include "postgres/formats/version.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

constexpr const char* kOwnWalFile = "/matriarch.own_wal";

std::unexpected<std::string> failed(std::string_view what, const std::string& path, const std::error_code& error) {
  return std::unexpected(fmt::format("could not {} {}: {}", what, path, error.message()));
}

FileResult remove_file(const std::string& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return failed("remove", path, std::error_code(errno, std::generic_category()));
}

FileResult create_empty(const std::string& path, mode_t mode) {
  const system::Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, mode));
  if (!fd) return failed("create", path, std::error_code(errno, std::generic_category()));
  return {};
}

std::string without_trailing_slashes(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

}  // namespace

DirectoryLook look_at(const std::string& data_directory) {
  DirectoryLook look{.real_path = without_trailing_slashes(data_directory)};
  std::error_code error;
  if (!fs::exists(data_directory, error) && !error) return look;
  bool has_content = false;
  for (fs::directory_iterator entry(data_directory, error), end; !error && entry != end && !has_content;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    has_content = !name.starts_with('.') && name != "lost+found";
  }
  if (error) {
    look.state = model::DataDirectory::kInaccessible;
    look.error = error.message();
    return look;
  }
  if (const auto real = fs::canonical(data_directory, error); !error) look.real_path = real.string();
  const bool is_given_up = system::exists(data_directory + "/" + kCopyOwed) && !fs::exists(data_directory + kControlFile, error) && !error;
  if (!has_content || is_given_up) return look;
  look.state = model::DataDirectory::kPresent;
  if (const auto version = system::read_file(data_directory + "/PG_VERSION", 64))
    look.major_version = parse_major_version(*version).value_or(0);
  look.has_standby_signal = system::exists(data_directory + "/standby.signal");
  look.has_recovery_signal = look.has_standby_signal || system::exists(data_directory + "/recovery.signal");
  look.has_backup_label = system::exists(data_directory + "/backup_label");
  look.may_have_own_wal = system::exists(data_directory + kOwnWalFile);
  return look;
}

mode_t file_mode_in(const std::string& data_directory) {
  struct stat info {};
  const bool group_reads = ::stat(data_directory.c_str(), &info) == 0 && (info.st_mode & 0750) == 0750;
  return group_reads ? 0640 : 0600;
}

namespace {

constexpr const char* kRewindAttribute = "user.matriarch.rewinding";

std::string rewind_file(const std::string& data_directory) {
  return without_trailing_slashes(data_directory) + ".rewinding";
}

// What tells this directory from another one of its name. Without the device: its number may differ after a reboot.
std::string identity_of(const std::string& data_directory) {
  struct stat status {};
  return ::stat(data_directory.c_str(), &status) == 0 ? std::to_string(status.st_ino) : std::string();
}

bool mark_by_attribute(const std::string& data_directory) {
  const system::Fd directory(::open(data_directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return directory && ::fsetxattr(directory.get(), kRewindAttribute, "1", 1, 0) == 0 && ::fsync(directory.get()) == 0;
}

}  // namespace

FileResult mark_rewinding(const std::string& data_directory) {
  if (mark_by_attribute(data_directory)) return {};
  if (auto written = system::write_atomically(rewind_file(data_directory), identity_of(data_directory)); !written) {
    return std::unexpected(written.error().message());
  }
  return {};
}

FileResult unmark_rewinding(const std::string& data_directory) {
  if (::removexattr(data_directory.c_str(), kRewindAttribute) != 0 && errno != ENODATA && errno != ENOTSUP &&
      errno != ENOENT) {
    return failed("remove the unfinished-rewind attribute from", data_directory,
                  std::error_code(errno, std::generic_category()));
  }
  return remove_file(rewind_file(data_directory));
}

bool is_half_rewound(const std::string& data_directory) {
  if (::getxattr(data_directory.c_str(), kRewindAttribute, nullptr, 0) >= 0) return true;
  const auto mark = system::read_file(rewind_file(data_directory), 256);
  return mark && !mark->empty() && *mark == identity_of(data_directory);
}

FileResult mark_own_wal(const std::string& data_directory) {
  if (auto created = create_empty(data_directory + kOwnWalFile, file_mode_in(data_directory)); !created) return created;
  if (auto synced = system::sync_path(data_directory); !synced) return std::unexpected(synced.error().message());
  return {};
}

FileResult unmark_own_wal(const std::string& data_directory) {
  return remove_file(data_directory + kOwnWalFile);
}

FileResult make_standby_signal(const std::string& data_directory) {
  if (auto removed = remove_file(data_directory + "/recovery.signal"); !removed) return removed;
  return create_empty(data_directory + "/standby.signal", file_mode_in(data_directory));
}

FileResult make_recovery_signal(const std::string& data_directory) {
  if (auto removed = remove_file(data_directory + "/standby.signal"); !removed) return removed;
  return create_empty(data_directory + "/recovery.signal", file_mode_in(data_directory));
}

FileResult remove_signal_files(const std::string& data_directory) {
  for (const char* name : {"/recovery.conf", "/standby.signal", "/recovery.signal"}) {
    if (auto removed = remove_file(data_directory + name); !removed) return removed;
  }
  return {};
}

bool create_promote_file(const std::string& data_directory) {
  return create_empty(data_directory + "/promote", file_mode_in(data_directory)).has_value();
}

model::HistoryFile read_history_file(const std::string& data_directory, model::Timeline timeline) {
  const std::string path = data_directory + "/pg_wal/" + history_file_name(timeline);
  const auto content = system::read_file(path, 1 << 20);
  struct stat info {};
  if (!content || ::stat(path.c_str(), &info) != 0) return {.timeline = timeline};
  tm local{};
  ::localtime_r(&info.st_mtim.tv_sec, &local);
  const long offset = local.tm_gmtoff / 60;
  return {.timeline = timeline,
          .lines = parse_history_file(*content),
          .written_at = fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:06}{}{:02}:{:02}", local, info.st_mtim.tv_nsec / 1000,
                                    offset < 0 ? '-' : '+', std::abs(offset) / 60, std::abs(offset) % 60)};
}

FileResult close_own_key(const std::string& file) {
  struct stat status {};
  const bool is_open = ::stat(file.c_str(), &status) == 0 && status.st_uid == ::geteuid() && (status.st_mode & 0077) != 0;
  if (!is_open || ::chmod(file.c_str(), status.st_mode & 0700) == 0) return {};
  return std::unexpected(fmt::format("could not change the mode of {}: {}", file, std::generic_category().message(errno)));
}

FileResult close_to_others(const std::string& data_directory) {
  constexpr mode_t kOthersAndWritingGroup = 0027;
  struct stat status {};
  const bool is_open = ::stat(data_directory.c_str(), &status) == 0 && (status.st_mode & kOthersAndWritingGroup) != 0;
  if (!is_open || ::chmod(data_directory.c_str(), 0700) == 0) return {};
  return std::unexpected(
      fmt::format("could not change the mode of {}: {}", data_directory, std::generic_category().message(errno)));
}

}  // namespace matriarch::postgres
