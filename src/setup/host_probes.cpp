#include "setup/host_probes.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <list>

#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

std::string nearest_existing(const std::string& directory) {
  auto path = std::filesystem::absolute(directory);
  while (!system::exists(path) && path.has_relative_path()) path = path.parent_path();
  return path;
}

std::string with_errno(const std::string& path) {
  return fmt::format("{}: {}", path, std::generic_category().message(errno));
}

// Where the file system has no O_TMPFILE it has a name for a moment, one that PostgreSQL's tools pass over.
system::Fd nameless_file_in(const std::string& directory) {
  system::Fd file(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (file) return file;
  std::string name = directory + "/pgsql_tmp.doctor.XXXXXX";
  file.reset(::mkostemp(name.data(), O_CLOEXEC));
  if (file) ::unlink(name.c_str());
  return file;
}

}  // namespace

model::Result<std::chrono::duration<double, std::milli>, std::string> longest_fsync(const std::string& directory) {
  using std::chrono::steady_clock;
  constexpr int kWrites = 20;
  const std::string place = nearest_existing(directory), page(8192, 'x');
  const system::Fd file = nameless_file_in(place);
  const auto deadline = steady_clock::now() + std::chrono::seconds{1};
  steady_clock::duration longest{};
  for (int i = 0; i < kWrites && steady_clock::now() < deadline; ++i) {
    const auto began = steady_clock::now();
    if (!file || ::pwrite(file.get(), page.data(), page.size(), 0) < 0 || ::fdatasync(file.get()) != 0)
      return tl::unexpected("cannot write in " + with_errno(place));
    longest = std::max(longest, steady_clock::now() - began);
  }
  return longest;
}

std::map<std::string, std::string> closed_ports(const std::map<std::string, model::HostPort>& ports) {
  using boost::asio::ip::tcp;
  std::map<std::string, std::string> closed;
  boost::asio::io_context io;
  tcp::resolver resolver(io);
  std::list<tcp::socket> sockets;
  for (const auto& [what, address] : ports) {
    boost::system::error_code unknown;
    const auto found = resolver.resolve(address.host, std::to_string(address.port), unknown);
    closed[what] = unknown ? unknown.message() : "no answer";
    if (unknown) continue;
    boost::asio::async_connect(sockets.emplace_back(io), found,
                               [&closed, key = what](const boost::system::error_code& failed, const tcp::endpoint&) {
                                 if (failed)
                                   closed[key] = failed.message();
                                 else
                                   closed.erase(key);
                               });
  }
  io.run_for(std::chrono::seconds{2});
  return closed;
}

std::optional<std::string> watchdog_is_unusable(const model::WatchdogSettings& watchdog) {
  if (watchdog.mode == model::WatchdogMode::kOff) return "watchdog.mode is off";
  if (::access(watchdog.device.c_str(), W_OK) != 0) return with_errno(watchdog.device);
  return std::nullopt;
}

std::optional<std::string> data_directory_is_unusable(const std::string& directory) {
  const std::string place = nearest_existing(directory);
  struct stat found {};
  if (::access(place.c_str(), W_OK | X_OK) != 0 || ::stat(place.c_str(), &found) != 0)
    return "postgresql.data_dir: " + with_errno(place);
  // Root may write anywhere, and the service never runs as root.
  if (::geteuid() == 0 && found.st_uid == 0 && (found.st_mode & (S_IWGRP | S_IWOTH)) == 0)
    return fmt::format("postgresql.data_dir: only root may write in {}", place);
  if (system::exists(directory + "/PG_VERSION") && (found.st_mode & (S_IWGRP | S_IRWXO)) != 0)
    return fmt::format("postgresql.data_dir: PostgreSQL wants mode 0700 or 0750 for {}", directory);
  return std::nullopt;
}

}  // namespace matriarch::setup
