#include "host/disks.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include "host/files.hpp"
#include "host/users.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"
#include "system/mounts.hpp"

namespace matriarch::host {
namespace {

namespace fs = std::filesystem;

std::string with_errno(const std::string& path) {
  return fmt::format("{}: {}", path, std::generic_category().message(errno));
}

// If the file system lacks O_TMPFILE, the file briefly has a name, chosen so that PostgreSQL's tools ignore it.
system::Fd nameless_file_in(const std::string& directory) {
  system::Fd file(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (file) return file;
  std::string name = directory + "/pgsql_tmp.doctor.XXXXXX";
  file.reset(::mkostemp(name.data(), O_CLOEXEC));
  if (file) ::unlink(name.c_str());
  return file;
}

}  // namespace

// Examines only `path` and its parent directories, because any other mount may hang.
std::optional<std::string> missing_mount(const std::string& path, const std::string& wanted,
                                         const std::string& mounted) {
  const auto listed = system::mount_points(wanted);
  auto present = system::mount_points(mounted);
  if (present.empty()) present = system::mount_points("/proc/self/mounts");  // hidepid
  std::error_code error;
  for (auto above : {fs::path(path), fs::weakly_canonical(path, error)}) {
    for (; above.has_relative_path(); above = above.parent_path()) {
      if (listed.contains(above / "") && !present.contains(fs::weakly_canonical(above, error) / "")) return above;
    }
  }
  return std::nullopt;
}

std::optional<std::string> missing_data_disk(const std::string& data_dir) {
  const auto disk = missing_mount(data_dir);
  return disk && !system::exists(data_dir + "/PG_VERSION") ? disk : std::nullopt;
}

Result<void> check_data_directory(const std::string& path) {
  if (const auto disk = missing_mount(path))
    return std::unexpected(*disk + " is listed in /etc/fstab but is not mounted");
  std::error_code error;
  const fs::path above = nearest_existing(fs::path(path).parent_path());
  if (!fs::is_directory(above, error)) return std::unexpected(above.string() + " is not a directory");
  // Only root can test access as another user.
  if (::geteuid() == 0 && !output_of(as_service_user({"test", "-x", above})))
    return std::unexpected(fmt::format("user {} has no permission to enter {}", kServiceUser, above.string()));
  return {};
}

Result<void> prepare_data_directory(const std::string& path) {
  std::error_code error;
  if (fs::exists(path, error)) return fs::is_empty(path, error) ? give_to_service(path) : Result<void>();
  // The agent creates and removes the data directory itself, so it must also own any parent directory created here.
  const std::string above = fs::path(path).parent_path();
  if (!fs::exists(above, error)) {
    if (auto prepared = prepare_data_directory(above); !prepared) return prepared;
  }
  fs::create_directory(path, error);
  if (error) return std::unexpected(fmt::format("{}: {}", path, error.message()));
  return give_to_service(path);
}

Result<void> prepare_log_directory(const std::string& path) {
  if (std::error_code error; fs::exists(fs::symlink_status(path, error))) return {};
  const auto made = system::make_private_directory(path);
  return made ? give_to_service(path) : std::unexpected(made.error().message());
}

std::optional<std::string> data_directory_is_unusable(const std::string& directory) {
  const std::string place = nearest_existing(fs::absolute(directory));
  struct stat found{};
  if (::access(place.c_str(), W_OK | X_OK) != 0 || ::stat(place.c_str(), &found) != 0)
    return "postgresql.data_dir: " + with_errno(place);
  // Root may write anywhere, and the service never runs as root.
  if (::geteuid() == 0 && found.st_uid == 0 && (found.st_mode & (S_IWGRP | S_IWOTH)) == 0)
    return fmt::format("postgresql.data_dir: {} is writable only by root", place);
  if (system::exists(directory + "/PG_VERSION") && (found.st_mode & (S_IWGRP | S_IRWXO)) != 0)
    return fmt::format("postgresql.data_dir: PostgreSQL requires mode 0700 or 0750 for {}", directory);
  return std::nullopt;
}

Result<std::chrono::duration<double, std::milli>> longest_fsync(const std::string& directory) {
  using std::chrono::steady_clock;
  constexpr int kWrites = 20;
  const std::string place = nearest_existing(fs::absolute(directory)), page(8192, 'x');
  const system::Fd file = nameless_file_in(place);
  const auto deadline = steady_clock::now() + std::chrono::seconds{1};
  steady_clock::duration longest{};
  for (int i = 0; i < kWrites && steady_clock::now() < deadline; ++i) {
    const auto began = steady_clock::now();
    if (!file || ::pwrite(file.get(), page.data(), page.size(), 0) < 0 || ::fdatasync(file.get()) != 0)
      return std::unexpected("cannot write to " + with_errno(place));
    longest = std::max(longest, steady_clock::now() - began);
  }
  return longest;
}

}  // namespace matriarch::host
