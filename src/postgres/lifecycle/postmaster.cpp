#include "postgres/lifecycle/postmaster.hpp"

#include <fcntl.h>
#include <signal.h>

#include <algorithm>
#include <filesystem>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/system/system_error.hpp>
#include <fmt/format.h>

#include "postgres/configuration/commit_library.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/configuration/overrides.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/complaint.hpp"
#include "postgres/health/crashes.hpp"
#include "postgres/health/disk.hpp"
#include "postgres/health/health_command.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/process/fence.hpp"
#include "system/clock.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

std::string base_name(const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  constexpr std::string_view kDeleted = " (deleted)";  // the program was replaced by an upgrade while it runs
  return name.ends_with(kDeleted) ? name.substr(0, name.size() - kDeleted.size()) : name;
}

// Seconds since 1970 at which a process began.
std::int64_t wall_start(const system::ProcessStat& stat) {
  const auto since_boot = std::chrono::duration<double>(static_cast<double>(stat.start_ticks) / static_cast<double>(::sysconf(_SC_CLK_TCK)));
  const auto now = std::chrono::duration<double>(system::realtime() - system::boot_time());
  return static_cast<std::int64_t>((now + since_boot).count());
}

bool is_our_postmaster(const PostmasterFile& file, const system::ProcessStat& stat, const std::string& data_directory, const std::string& program) {
  if (stat.has_ended() || file.pid == ::getpid() || file.pid == ::getppid()) return false;
  const bool began_then = file.start_time != 0 && std::abs(wall_start(stat) - file.start_time) < 3;
  const auto executable = system::process_executable(file.pid);
  if (!executable) return began_then;
  const std::string name = base_name(*executable);
  const auto directory = system::process_directory(file.pid);
  const bool is_postgres = name == base_name(program) || name == "postgres" || name == "postmaster";
  const bool works_there = !directory || *directory == data_directory;
  // A container that restarts at once gives the same numbers at nearly the same times, so the time alone proves nothing.
  return began_then ? is_postgres || works_there : is_postgres && works_there;
}

// ---- its end -------------------------------------------------------------------------------------------------------

// Backends outlive a postmaster that was killed, and would go on serving.
void kill_orphans(Site& site) {
  for (const auto& orphan : orphans_of(site.directory.real_path)) {
    const auto stat = system::process_stat(orphan.pid);
    if (!stat || stat->start_ticks != orphan.start_ticks) continue;
    if (const auto pidfd = system::open_pidfd_of(*stat)) (void)system::send_signal(*pidfd, SIGKILL);  // ESRCH: it has ended
  }
}

void on_end(Site& site) {
  const ProcessId process = *site.postmaster.process;
  const auto how = site.launcher.exit_of(process);
  // One that served before and restarted its backends is no start.
  const bool was_starting = site.board.now().is_starting() && site.board.now().postmaster_start_time.empty();
  site.postmaster.process.reset();
  site.session.close();
  site.observed.forget_processes();
  site.names_to_read.reset();
  site.of_configuration.refused.clear();
  if (!site.postmaster.end_expected) {
    kill_orphans(site);
    site.warn(fmt::format("the postmaster (pid {}) has exited: {}", process.pid, how.value_or("exit status unknown")));
    if (!was_starting) note_crash(site);
    if (!was_starting) asio::co_spawn(site.executor, learn_why_it_ended(site.shared_from_this()), asio::detached);
  }
  site.board.change([&](model::PostgresNode& node) {
    node.is_running = false;
    node.is_primary = false;
    node.unanswered_since = node.commits_hang_since = {};
    node.unanswered = 0;
    node.postmaster_start_time.clear();
    node.wal_senders.clear();
    node.archive = {};
    node.replication_state = model::ReplicationState::kNone;
    node.received_timeline = {};
    node.control.reset();  // of the past: to be read again
  });
  if (was_starting) site.set_state(model::PostgresState::kStartFailed);
  site.postmaster.stirred.notify_all();
  site.postmaster.state_changed.notify_all();
  site.board.tell(fmt::format("postmaster ended{}", how ? ": " + *how : ""));
}

// ---- its file ------------------------------------------------------------------------------------------------------

asio::awaitable<void> read_file_of_postmaster(Site& site, ProcessId process) {
  auto read = [path = site.data_directory()] {
    auto told = parse_postmaster_file(system::read_file(path + "/postmaster.pid", 64 << 10).value_or(""));
    for (const auto& [name, value] : parse_postmaster_options(system::read_file(path + "/postmaster.opts", 1 << 20).value_or(""))) {
      if (told && name == "listen_addresses") told->listen_addresses = value;
    }
    if (told) told->major_version = look_at(path).major_version;
    return told;
  };
  const auto file = co_await on_file_thread(site.files, std::move(read));
  if (!file || file->pid != process.pid || !site.postmaster.is(process)) co_return;
  site.postmaster.file = *file;
}

asio::awaitable<void> save_backups(std::shared_ptr<Site> site) {
  if (site->configuration.custom_bootstrap) co_return;
  auto save = [paths = site->paths()] { return save_config_backups(paths); };
  const auto saved = co_await on_file_thread(site->files, std::move(save));
  if (!saved && !site->closed) site->warn("could not back up the configuration files: " + saved.error());
}

// The server says it is ready: connect, learn everything, and tell everybody.
asio::awaitable<void> become_running(std::shared_ptr<Site> site, ProcessId process) {
  site->session.point_to(local_conninfo(*site->settings, site->postmaster.file, "heartbeat"));
  const auto answered = co_await query_status(site, deadline_in(model::Milliseconds(2000)));
  if (!site->postmaster.is(process) || !site->board.now().is_starting()) co_return;
  if (!answered) {
    const Welcome welcome = co_await knock(*site);
    if (welcome != Welcome::kAccepted || !site->postmaster.is(process)) co_return;
    site->warn(fmt::format("PostgreSQL accepts connections, but the agent could not query it: {}", answered.error().what));
  }
  forget_complaint(*site);
  site->set_state(model::PostgresState::kRunning);
  asio::co_spawn(site->executor, save_backups(site), asio::detached);
  if (!site->callbacks.are_held) run_callback(*site, site->callbacks.once_running.empty() ? "on_start" : site->callbacks.once_running);
  site->callbacks.once_running.clear();
  site->board.tell("accepts connections");
}

// The file tells how far a start is. After the crash of a child it says "ready" throughout: then only asking helps, and each question is a line in the
// server's log. So the questions become rarer the longer it takes, a tenth of that time at the most.
model::Milliseconds until_next_question(std::chrono::steady_clock::time_point asked_first) {
  const auto taken = std::chrono::duration_cast<model::Milliseconds>(std::chrono::steady_clock::now() - asked_first);
  return std::clamp(taken / 10, model::Milliseconds(50), model::Milliseconds(2'000));
}

asio::awaitable<void> follow(std::shared_ptr<Site> site, ProcessId process) {
  const auto stir = [weak = std::weak_ptr(site)] {
    if (const auto alive = weak.lock()) alive->postmaster.stirred.notify_all();
  };
  const Watching files = co_await watch_file(site->files, site->data_directory(), stir);
  std::optional<std::chrono::steady_clock::time_point> asked_first;  // since it has been starting
  bool has_written_options = false;                                  // it does so before it tells a status
  while (site->postmaster.is(process) && !site->closed) {
    const std::uint64_t seen = site->postmaster.stirred.count();
    co_await read_file_of_postmaster(*site, process);
    if (!site->postmaster.is(process)) break;
    if (site->postmaster.file.status != PostmasterStatus::kUnknown && !std::exchange(has_written_options, true))
      asio::co_spawn(site->executor, take_library_out_of_options(site), asio::detached);
    const bool says_ready = site->postmaster.file.status == PostmasterStatus::kReady;
    const bool was_starting = site->board.now().is_starting();
    if (!was_starting || !says_ready) asked_first.reset();
    else if (!asked_first) asked_first = std::chrono::steady_clock::now();
    if (asked_first) co_await become_running(site, process);
    const bool is_starting = site->board.now().is_starting();
    const auto pause = !is_starting ? model::Milliseconds(5'000) : asked_first ? until_next_question(*asked_first) : model::Milliseconds(50);
    co_await site->postmaster.stirred.wait_beyond(seen, deadline_in(pause));
  }
}

}  // namespace

model::Result<void, std::string> follow_postmaster(const std::shared_ptr<Site>& site, ProcessId process) {
  const auto stat = system::process_stat(process.pid);
  if (!stat || stat->start_ticks != process.start_ticks) return std::unexpected(std::string("the postmaster has exited"));
  auto pidfd = system::open_pidfd_of(*stat);
  if (!pidfd) return std::unexpected(pidfd.error().message());

  Postmaster& postmaster = site->postmaster;
  system::Fd end(::fcntl(pidfd->get(), F_DUPFD_CLOEXEC, 0));
  postmaster.process = process;
  postmaster.pidfd = std::move(*pidfd);
  postmaster.file = {};
  postmaster.end_expected = false;
  site->board.change([](model::PostgresNode& node) {
    node.is_running = true;
    node.manual_work.reset();
  });
  postmaster.end = Watching(site->executor, std::move(end), [weak = std::weak_ptr(site), process] {
    if (const auto alive = weak.lock(); alive && alive->postmaster.is(process)) on_end(*alive);
    return false;
  });
  asio::co_spawn(site->executor, follow(site, process), asio::detached);
  asio::co_spawn(site->executor, watch_replication(site, process), asio::detached);
  asio::co_spawn(site->executor, watch_connecting(site, process), asio::detached);
  asio::co_spawn(site->executor, watch_overrides(site, process), asio::detached);
  asio::co_spawn(site->executor, watch_health(site, process), asio::detached);
  asio::co_spawn(site->executor, watch_disk(site, process), asio::detached);
  return {};
}

Found find_postmaster(const std::string& data_directory, const std::string& program) {
  Found found;
  const auto content = system::read_file(data_directory + "/postmaster.pid", 64 << 10);
  const auto file = content ? parse_postmaster_file(*content) : std::nullopt;
  if (!file) return found;
  const auto stat = system::process_stat(file->pid);
  if (!stat) {
    // A free number may be taken before the server looks: a restarted container gives out the same ones at the same steps.
    if (::kill(file->pid, 0) != 0 && errno == ESRCH) found.stale = file->pid;
    return found;
  }
  std::error_code error;
  const auto real = std::filesystem::canonical(data_directory, error);
  found.file = *file;
  if (is_our_postmaster(*file, *stat, error ? data_directory : real.string(), program)) {
    found.postmaster = ProcessId{.pid = file->pid, .start_ticks = stat->start_ticks};
  } else {
    found.stale = file->pid;
  }
  return found;
}

asio::awaitable<Found> look_for_postmaster(Site& site) {
  auto look = [data = site.data_directory(), program = site.program("postgres")] { return find_postmaster(data, program); };
  Found found = co_await on_file_thread(site.files, std::move(look));
  // Single-user recovery removes postmaster.pid; the lock file of the socket still has the number.
  if (found.stale) site.postmaster.stale = found.stale;
  else if (!found.postmaster) found.stale = site.postmaster.stale;
  co_return found;
}

std::vector<std::string> environment_despite(const Found& found) {
  if (!found.stale) return {};
  return {fmt::format("PG_GRANDPARENT_PID={}", *found.stale)};
}

model::Result<bool, std::string> signal_postmaster(Site& site, int signal) {
  if (!site.is_running()) return false;
  const auto sent = system::send_signal(site.postmaster.pidfd, signal);
  if (sent) return true;
  if (sent.error().code == ESRCH) return false;
  return std::unexpected(fmt::format("could not signal the postmaster: {}", sent.error().message()));
}

asio::awaitable<bool> await_end(Site& site, Deadline deadline) {
  const auto process = site.postmaster.process;
  while (process && site.postmaster.process == process) {
    const std::uint64_t seen = site.postmaster.stirred.count();
    const bool stirred = co_await site.postmaster.stirred.wait_beyond(seen, deadline);
    if (!stirred) co_return !(site.postmaster.process == process);
  }
  co_return true;
}

}  // namespace matriarch::postgres
