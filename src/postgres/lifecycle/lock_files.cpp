#include "postgres/lifecycle/lock_files.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <filesystem>

#include <fmt/format.h>

#include "postgres/formats/text.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"

namespace matriarch::postgres {
namespace {

// A server that starts makes its lock file first and then fills it.
constexpr model::Milliseconds kLockIsFilledWithin{500};

struct LockPlaces {
  std::string data_directory, program;
  std::vector<std::string> sockets;
  std::optional<pid_t> excused;  // see environment_despite()
};

LockPlaces lock_places(const LocalServer& local, std::string_view socket_directories) {
  LockPlaces places{.data_directory = local.directory.real_path,
                    .program = std::filesystem::path(local.program("postgres")).filename(),
                    .sockets = {},
                    .excused = local.postmaster.stale};
  for (auto directory : split(socket_directories, ',')) {
    directory = trim(directory);
    if (directory.size() > 1 && directory.starts_with('"')) directory = directory.substr(1, directory.size() - 2);
    if (directory.empty() || directory.starts_with('@')) continue;  // an abstract socket has no lock file
    places.sockets.push_back(std::filesystem::path(places.data_directory) / directory /
                             fmt::format(".s.PGSQL.{}", local.postgresql().port));
  }
  return places;
}

bool may_be_a_server(pid_t pid, const LockPlaces& places) {
  const auto executable = system::process_executable(pid);
  if (!executable) return executable.error().code != ENOENT;  // a zombie has none
  const std::string name = std::filesystem::path(*executable).filename();
  return name.contains("postgres") || name.starts_with("postmaster") || name.starts_with(places.program);
}

// A file that cannot be read is left for the server to report.
std::vector<std::string> refused_lock_files(const LockPlaces& places) {
  std::vector<std::string> refused;
  const auto judge = [&](const std::string& path, bool is_of_socket) {
    const auto content = system::read_file(path, 1 << 20);
    if (!content) return;
    const auto file = parse_postmaster_file(*content);
    if (!file || (is_of_socket && file->pid != places.excused && system::process_stat(file->pid) &&
                  !may_be_a_server(file->pid, places)))
      refused.push_back(path);
  };
  judge(places.data_directory + "/postmaster.pid", false);
  for (const auto& socket : places.sockets) judge(socket + ".lock", true);
  return refused;
}

// This also finds the server of another directory, user or container.
bool may_have_a_listener(const std::string& socket) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket.size() >= sizeof address.sun_path) return system::exists(socket);
  socket.copy(address.sun_path, socket.size());
  const system::Fd client(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (::connect(client.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return true;
  return errno != ECONNREFUSED && errno != ENOENT;
}

// Every process of a server has the data directory as its working directory, even before the lock files are created.
std::optional<std::string> sign_of_a_server(const LockPlaces& places) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), last; !error && entry != last;
       entry.increment(error)) {
    const auto pid = to_number<int>(entry->path().filename().string());
    if (pid && system::process_directory(*pid).value_or("") == places.data_directory && may_be_a_server(*pid, places))
      return fmt::format("PostgreSQL process {} is using the data directory: stop it", *pid);
  }
  if (error) return "/proc cannot be read: " + error.message();
  for (const auto& socket : places.sockets) {
    if (may_have_a_listener(socket)) return fmt::format("a server may be listening on {}: stop it", socket);
  }
  return std::nullopt;
}

// Removes those of the suspects that would still be refused, and returns them. Fails if a server may be using them.
model::Result<std::vector<std::string>> remove_unused_locks(const LockPlaces& places,
                                                            const std::vector<std::string>& suspects) {
  const auto sign = sign_of_a_server(places);
  auto files = refused_lock_files(places);
  std::erase_if(files, [&](const auto& file) { return !std::ranges::contains(suspects, file); });
  for (const auto& file : files) {
    if (sign)
      return std::unexpected(fmt::format("the lock file {} does not name a running server, but {}", file, *sign));
    if (const auto removed = system::remove_tree(file); !removed)
      return std::unexpected(fmt::format("could not remove the stale lock file {}; remove it manually: {}", file,
                                         removed.error().message()));
  }
  return files;
}

}  // namespace

asio::awaitable<Outcome> clear_lock_files(LocalServer& local, std::string socket_directories) {
  const LockPlaces places = lock_places(local, socket_directories);
  auto look = [places] { return refused_lock_files(places); };
  const auto suspects = co_await on_file_thread(local.files, std::move(look));
  if (suspects.empty()) co_return Outcome();
  co_await sleep_for(kLockIsFilledWithin);
  auto remove = [places, suspects] { return remove_unused_locks(places, suspects); };
  const auto removed = co_await on_file_thread(local.files, std::move(remove));
  if (!removed) {
    note_complaint(local, {model::TroubleKind::kEnded, removed.error()});
    co_return failure(removed.error());
  }
  for (const auto& file : *removed)
    local.warn(
        fmt::format("removed the stale lock file {}: it did not name a running server, and no server uses it", file));
  co_return Outcome();
}

asio::awaitable<Outcome> clear_lock_files(LocalServer& local) {
  const auto& parameters = local.postgresql().parameters;
  const auto directories = parameters.find("unix_socket_directories");
  return clear_lock_files(local, directories == parameters.end() ? std::string() : directories->second);
}

}  // namespace matriarch::postgres
