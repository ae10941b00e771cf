#include "postgres/health/disk.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "postgres/files/tablespaces.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/health/wal_flush.hpp"
#include "postgres/local_server.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

constexpr model::Milliseconds kBetweenLooks(2'000), kLeastBetweenLooks(200);

using model::TroubleKind;

struct Look : FileSystemLook {
  std::string ballast_error = {};
  bool lacks_files() const { return has_trouble(troubles, TroubleKind::kFilesUnusable); }
};

// What is kept between checks, during one run of the server. The first two belong to the disk thread.
struct Watches {
  TablespaceWatch tablespaces;
  SharedMemoryWatch shared_memory;
  WalFlushWatch wal_flush;
};

// The directory of a database that the server may not enter. Empty: there is none.
std::string one_of_closed_databases(const std::string& data_directory) {
  std::error_code failed;
  for (std::filesystem::directory_iterator one(data_directory + "/base", failed); one != end(one);
       one.increment(failed)) {
    const std::string name = one->path().filename();
    if (name.find_first_not_of("0123456789") != std::string::npos) continue;
    if (::access(one->path().c_str(), X_OK) != 0 && errno != ENOENT) return "base/" + name;
  }
  return {};
}

constexpr std::array kDirectoriesOfCommits{"pg_xact", "pg_subtrans", "pg_multixact/offsets", "pg_multixact/members"};

model::Trouble cannot_use(const std::string& path, int why) {
  return {TroubleKind::kFilesUnusable,
          fmt::format("PostgreSQL cannot use {}: {}", path, std::generic_category().message(why))};
}

// Checks the files that connections, commits and checkpoints need, with the server's own permissions. A lack of
// descriptors or memory says nothing about these files.
void look_at_files(const std::string& data_directory, Look& look) {
  std::vector<std::pair<std::string, int>> needed{{"PG_VERSION", R_OK},
                                                  {"global/pg_control", R_OK | W_OK},
                                                  {"global/pg_filenode.map", R_OK},
                                                  {"base", X_OK},
                                                  {"pg_wal", W_OK | X_OK},
                                                  {one_of_closed_databases(data_directory), X_OK}};
  for (const char* name : kDirectoriesOfCommits) needed.emplace_back(name, W_OK | X_OK);
  for (const auto& [name, rights] : needed) {
    const std::string path = fmt::format("{}/{}", data_directory, name);
    if (::access(path.c_str(), rights) == 0) continue;
    const int why = errno;
    if (why != ENOENT && why != ENOTDIR && why != EACCES && why != EPERM && why != EROFS && why != EIO) continue;
    look.troubles.push_back(cannot_use(path, why));
    return;
  }
}

// A released ballast counts as a fault: the space that it has freed does not make a full disk healthy.
void look_at_ballast(const std::string& wal, std::int64_t size, Look& look) {
  const auto free = system::free_space(wal);
  if (!free) return;
  const auto ballast = trim_ballast(wal, static_cast<std::uint64_t>(size), *free);
  if (!ballast) look.ballast_error = ballast.error().message();
  if (ballast == Ballast::kReleased) {
    look.troubles.push_back(
        {TroubleKind::kDiskFull,
         fmt::format("{} is full: its reserved space was released, and {} MB must be free to clear this", wal,
                     (kLeastFreeBytes + 2 * static_cast<std::uint64_t>(size)) >> 20)});
  }
}

Look look_at(const std::string& data_directory, std::int64_t ballast, std::atomic<bool>& wal_writes) {
  Look look;
  const std::string wal = data_directory + "/pg_wal";
  look_at_files(data_directory, look);
  if (look.lacks_files()) return look;
  look_at_ballast(wal, ballast, look);
  look.add(look_at_file_system(wal, Holds::kWal));
  wal_writes = true;
  if (are_on_two_devices(data_directory, wal))
    look.add(look_at_file_system(data_directory, Holds::kData));
  else if (!look.disks.empty())
    look.disks.front().path = data_directory;
  return look;
}

struct UnderWay {
  std::optional<Look> look;
  Event ended;
  std::shared_ptr<std::atomic<bool>> wal_writes = std::make_shared<std::atomic<bool>>(false);
};

asio::awaitable<void> look(std::shared_ptr<LocalServer> local, std::shared_ptr<UnderWay> under_way,
                           std::shared_ptr<Watches> watches) {
  auto work = [data = local->data_directory(), settings = local->settings, node = local->board.node(),
               conf = local->paths().conf(), postmaster = local->postmaster.process, wal_writes = under_way->wal_writes,
               watches] {
    Look found = look_at(data, settings->dynamic.ballast, *wal_writes);
    if (found.lacks_files()) return found;
    found.add(watches->tablespaces.look(data, !node->is_primary, settings->dynamic.storage_stall_after));
    for (const std::string& file : {conf, settings->postgresql.pgpass}) {
      if (are_on_two_devices(file, data)) found.add({look_at_config_file(file)});
    }
    if (postmaster && node->state == model::PostgresState::kRunning)
      found.add(watches->shared_memory.look(postmaster->pid, node->server_version >= 150000));
    return found;
  };
  under_way->look = co_await on_file_thread(local->disk_thread, std::move(work));
  under_way->ended.notify_all();
}

void tell(LocalServer& local, const FileSystemLook& look) {
  if (local.board.now().disk_used != look.used || local.board.now().disks != look.disks) {
    local.board.change([&](model::PostgresNode& node) {
      node.disk_used = look.used;
      node.disks = look.disks;
    });
  }
  note_troubles(local, model::Topic::kDisks, look.troubles);
}

// If all nodes share one storage system, the others must have reported their fault before the primary counts as
// stalled, or it would step down in vain. So a check that hangs is reported after half of `storage_stall_after`, and
// checks are at most a fifth of that time apart.
model::Milliseconds between_looks(const model::DynamicSettings& dynamic) {
  const auto usual = std::max(dynamic.timing.loop_wait, kBetweenLooks);
  const auto patience = dynamic.storage_stall_after;
  return patience.count() > 0 ? std::clamp(patience / 5, kLeastBetweenLooks, usual) : usual;
}

// While the data disk hangs, commits may continue from memory into a healthy pg_wal. Such a server has not stalled.
asio::awaitable<void> await_look(LocalServer& local, UnderWay& under_way) {
  const model::Milliseconds patience = local.settings->dynamic.storage_stall_after;
  const auto tell_of = [&](model::Milliseconds time, bool stalls) {
    const std::string trouble =
        fmt::format("writing to {}{} has been blocked for {} s", local.data_directory(),
                    *under_way.wal_writes ? "" : "/pg_wal", std::chrono::duration<double>(time).count());
    tell(local,
         {{{stalls ? TroubleKind::kDiskStalled : TroubleKind::kDiskHangs, trouble}}, local.board.now().disk_used});
  };
  model::Lsn before = local.board.now().lsn;
  for (int halves = 1; !under_way.look && !local.closed; ++halves) {
    const Deadline half_over = patience.count() > 0 ? deadline_in(patience / 2) : kNever;
    const bool in_time = co_await under_way.ended.wait_beyond(0, half_over);
    if (in_time) co_return;
    // An earlier check may still hang.
    if (halves == 1) tell_of(patience / 2, has_trouble(local.board.now().troubles, TroubleKind::kDiskStalled));
    if (halves % 2 != 0) continue;
    const bool wal_stands = std::exchange(before, local.board.now().lsn) == local.board.now().lsn;
    tell_of(patience, !*under_way.wal_writes || wal_stands);
  }
}

// A server that cannot use its files for `storage_stall_after` counts as stalled. That leaves time to undo a mistaken
// chown or mv.
bool has_lacked_files_for_long(LocalServer& local, const Look& look) {
  if (!look.lacks_files()) local.lacks_files_since.reset();
  if (!look.lacks_files()) return false;
  if (!local.lacks_files_since) local.lacks_files_since = boot_now();
  const model::Milliseconds patience = local.settings->dynamic.storage_stall_after;
  return patience.count() > 0 && boot_now() >= *local.lacks_files_since + patience;
}

// Returns nothing if the agent exits meanwhile.
asio::awaitable<std::optional<Look>> look_and_tell(std::shared_ptr<LocalServer> local,
                                                   std::shared_ptr<Watches> watches) {
  const auto under_way = std::make_shared<UnderWay>();
  asio::co_spawn(local->executor, look(local, under_way, watches), asio::detached);
  co_await await_look(*local, *under_way);
  if (!under_way->look) co_return std::nullopt;
  if (has_lacked_files_for_long(*local, *under_way->look))
    under_way->look->troubles.push_back(
        {TroubleKind::kDiskStalled, "PostgreSQL's files have been unusable for longer than storage_stall_after"});
  if (local->is_running()) {
    const model::Troubles of_flush = co_await watches->wal_flush.look(*local);
    under_way->look->add({of_flush});
  }
  tell(*local, *under_way->look);
  co_return under_way->look;
}

asio::awaitable<void> look_while_down(std::shared_ptr<LocalServer> local, std::weak_ptr<void> wanted) {
  const auto watches = std::make_shared<Watches>();
  for (;;) {
    co_await sleep_for(kBetweenLooks);
    if (wanted.expired() || local->closed) co_return;
    if (!local->is_running()) co_await look_and_tell(local, watches);
  }
}

// pg_rewind copies all of pg_wal, except for what is named like a temporary file (filemap.c).
constexpr const char* kBallastName = "/pgsql_tmp.matriarch-ballast";

system::SystemResult<Ballast> make_ballast(const std::string& file, std::uint64_t size) {
  const system::Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
  if (!fd) return system::failed("create", file);
  if (::fallocate(fd.get(), 0, 0, static_cast<off_t>(size)) == 0) return Ballast::kCarried;
  const int why = errno;
  ::unlink(file.c_str());
  return system::failed_with(why, "reserve disk space for " + file);
}

}  // namespace

std::shared_ptr<void> watch_disk_without_server(const std::shared_ptr<LocalServer>& local) {
  auto wanted = std::make_shared<Done>();
  asio::co_spawn(local->executor, look_while_down(local, wanted), asio::detached);
  return wanted;
}

asio::awaitable<Outcome> prepare_disks(LocalServer& local) {
  auto work = [data = local.data_directory(), size = local.settings->dynamic.ballast] {
    const std::string wal = data + "/pg_wal";
    Look look;
    if (system::free_space(wal).value_or(kLeastFreeBytes) < kLeastFreeBytes) look_at_ballast(wal, size, look);
    look.troubles.clear();
    if (std::string missing = missing_tablespace(data); !missing.empty())
      look.troubles = {{TroubleKind::kTablespaceMissing, std::move(missing)}};
    // Such a server would accept connections before it exits, again and again, and libpq would then try no other host.
    for (const char* name : kDirectoriesOfCommits) {
      const std::string path = fmt::format("{}/{}", data, name);
      if (::access(data.c_str(), X_OK) == 0 && ::access(path.c_str(), W_OK | X_OK) != 0 && errno == EACCES)
        look.troubles = {cannot_use(path, EACCES)};
    }
    return look;
  };
  const Look look = co_await on_file_thread(local.files, std::move(work));
  if (!look.ballast_error.empty()) local.warn(look.ballast_error);
  if (look.troubles.empty()) co_return Outcome();
  tell(local, look);
  co_return failure(to_text(look.troubles));
}

asio::awaitable<void> watch_disk(std::shared_ptr<LocalServer> local, ProcessId process) {
  std::string ballast_error;
  const auto watches = std::make_shared<Watches>();
  local->lacks_files_since.reset();
  while (local->postmaster.is(process) && !local->closed) {
    const auto seen = co_await look_and_tell(local, watches);
    if (!seen) co_return;
    const std::string before = std::exchange(ballast_error, seen->ballast_error);
    if (!ballast_error.empty() && ballast_error != before)
      local->warn(
          fmt::format("could not reserve disk space (set matriarch.health.ballast to 0 to disable the reserve): {}",
                      ballast_error));
    co_await sleep_for(between_looks(local->settings->dynamic));
  }
}

// An empty file records that the ballast was released, for the next agent too.
system::SystemResult<Ballast> trim_ballast(const std::string& wal_directory, std::uint64_t size, std::uint64_t free) {
  const std::string file = wal_directory + kBallastName;
  struct stat found{};
  const bool exists = ::stat(file.c_str(), &found) == 0;
  const auto carried = static_cast<std::uint64_t>(found.st_size);
  if (size == 0) {
    if (exists && ::unlink(file.c_str()) != 0) return system::failed("remove", file);
    return Ballast::kNone;
  }
  if (carried > 0 && free < kLeastFreeBytes) {
    if (::truncate(file.c_str(), 0) != 0) return system::failed("release", file);
    return Ballast::kReleased;
  }
  if (carried != size && free + carried >= kLeastFreeBytes + 2 * size) return make_ballast(file, size);
  if (!exists) return Ballast::kNone;
  return carried > 0 ? Ballast::kCarried : Ballast::kReleased;
}

}  // namespace matriarch::postgres
