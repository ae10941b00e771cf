#include "postgres/lifecycle/start.hpp"

#include <signal.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fmt/format.h>

#include <filesystem>

#include "postgres/archive/archive_gate.hpp"
#include "postgres/configuration/commit_library.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/files/stand_ins.hpp"
#include "postgres/files/timeline_ends.hpp"
#include "postgres/formats/divergence.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/complaint.hpp"
#include "postgres/health/disk.hpp"
#include "postgres/lifecycle/lock_files.hpp"
#include "postgres/lifecycle/manual_work.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/process/fence.hpp"
#include "postgres/repair/transfer.hpp"
#include "system/process.hpp"
#include "postgres/files/data_directory.hpp"

extern char** environ;  // NOLINT: as POSIX declares it

namespace matriarch::postgres {
namespace {

bool starts_with_any(std::string_view text, std::initializer_list<std::string_view> beginnings) {
  for (const auto beginning : beginnings) {
    if (text.starts_with(beginning)) return true;
  }
  return false;
}

// Ours without what is meant for us alone.
std::vector<std::string> postmaster_environment(const Found& found, const std::string& replication_password) {
  constexpr std::string_view kArenaMax = "PG_MALLOC_ARENA_MAX=";
  std::vector<std::string> environment = environment_despite(found);
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    if (starts_with_any(text, {"NOTIFY_SOCKET=", "PATRONI_", "KUBERNETES_", "MATRIARCH_"})) continue;
    // gettext would prefer it to lc_messages, and causes are read from the server's log.
    if (text.starts_with("LANGUAGE=")) continue;
    // The WAL receiver would prefer it to its password file.
    if (text.starts_with("PGPASSWORD=") && !replication_password.empty() && text != "PGPASSWORD=" + replication_password) continue;
    environment.emplace_back(text.starts_with(kArenaMax) ? text.substr(3) : text);
  }
  return environment;
}

asio::awaitable<Outcome> prepare_signal_files(Site& site, const StartRequest& request) {
  if (request.keeps_recovery) co_return Outcome();
  const bool is_primary = request.role == model::PostgresRole::kPrimary;
  site.configuration.is_standby = !is_primary;
  site.configuration.upstream = is_primary ? std::nullopt : request.upstream;
  site.configuration.recovery.clear();
  if (is_primary) co_return Outcome();
  const auto control = site.board.now().control;
  if (control && position_from(*control).in_recovery) {
    auto hide = [path = site.data_directory(), from = control->checkpoint_timeline, replayed = site.board.now().replayed] {
      return hide_abandoned_wal(path, from, replayed);
    };
    const auto hidden = co_await on_file_thread(site.files, std::move(hide));
    if (!hidden) site.warn("the server may be unable to switch to the new timeline: " + hidden.error());
  }
  auto make = [path = site.data_directory(), from = control ? control->checkpoint_timeline : model::Timeline{}]() -> FileResult {
    if (auto removed = remove_newest_stand_ins(path, from); !removed) return removed;
    if (auto completed = complete_timeline_beginnings(path, from); !completed) return completed;
    return make_standby_signal(path);
  };
  const auto made = co_await on_file_thread(site.files, std::move(make));
  if (!made) co_return failure(made.error());
  site.board.change([](model::PostgresNode& node) { node.has_recovery_signal = true; });
  co_return Outcome();
}

// Until it runs, has ended, or the time is over. A standby without hot_standby never accepts connections.
asio::awaitable<Outcome> await_running(std::shared_ptr<Site> site, ProcessId process, Deadline deadline) {
  for (;;) {
    const std::uint64_t seen = site->postmaster.state_changed.count();
    if (!site->postmaster.is(process)) co_return failure("PostgreSQL exited during startup");
    if (!site->board.now().is_starting()) co_return Outcome();
    const bool changed = co_await site->postmaster.state_changed.wait_beyond(seen, deadline);
    if (!changed) co_return std::unexpected(ports::PostgresError{.what = "PostgreSQL is still starting", .still_starting = true});
  }
}

// What the server said, or, where that is not known, says of its configuration when it is asked to check it.
asio::awaitable<std::string> why_it_did_not_start(std::shared_ptr<Site> shared, std::vector<std::string> arguments) {
  Site& site = *shared;
  co_await learn_why_it_ended(std::move(shared));
  if (const auto said = to_text(site.board.now().troubles, model::Topic::kServer); !said.empty()) co_return ": " + said;
  std::vector<std::string> check{"-D", site.data_directory(), "-C", "port", "--config-file=" + site.paths().conf()}, environment{"LC_ALL=C"};
  check.insert(check.end(), arguments.begin(), arguments.end());
  const auto outcome = co_await run_tool(site, "postgres", std::move(check), std::move(environment), site.tool_deadline());
  co_return outcome && !outcome->success() ? ": " + std::string(trim(outcome->errors)) : "; see its log for the cause";
}

// Only the server knows what its other files, or its build, say of sockets. Asking takes a process: a start that works does without.
asio::awaitable<void> clear_locks_for_next_start(Site& site) {
  std::vector<std::string> ask{"-D", site.data_directory(), "-C", "unix_socket_directories", "--config-file=" + site.paths().conf()}, environment;
  const auto told = co_await run_tool(site, "postgres", std::move(ask), std::move(environment), site.tool_deadline());
  if (told && told->success()) (void)co_await clear_lock_files(site, told->output);  // a failure shows in node()
}

// A process that is being made cannot be called back.
struct Birth {
  std::optional<model::Result<ProcessId, std::string>> outcome;
  bool is_awaited = true;
};

struct Expecting {
  std::shared_ptr<Birth> birth;
  ~Expecting() { birth->is_awaited = false; }
};

asio::awaitable<void> make_postmaster(std::shared_ptr<Site> site, std::shared_ptr<Birth> birth, LaunchRequest request) {
  const std::uint64_t fences = site->fences;
  const auto log = co_await open_server_log(site);
  if (!birth->is_awaited) co_return;  // given up while the disk stood still
  request.log_fd = log->get();
  auto launched = co_await site->launcher.launch(std::move(request));
  if (launched && (!birth->is_awaited || fences != site->fences)) {
    // Whoever wanted it was cancelled, or the fence came and could not see it.
    const auto killed = co_await kill_server(*launched, site->directory.real_path, deadline_in(model::Milliseconds(1000)));
    launched = std::unexpected(killed ? std::string("PostgreSQL was killed during startup") : "the start was cancelled, but PostgreSQL has not exited: " + killed.error());
  }
  birth->outcome = std::move(launched);
  site->postmaster.state_changed.notify_all();
}

asio::awaitable<model::Result<ProcessId, std::string>> launch(std::shared_ptr<Site> site, std::vector<std::string> arguments, Found found,
                                                             std::optional<Preload> preload) {
  LaunchRequest request{.argv = {site->program("postgres"), "-D", site->data_directory(), "--config-file=" + site->paths().conf()},
                        .environment = postmaster_environment(found, site->postgresql().replication.password), .working_directory = site->directory.real_path};
  request.argv.insert(request.argv.end(), arguments.begin(), arguments.end());
  if (preload) {
    request.argv.push_back(preload->argument);
    request.environment.push_back(preload->variable);
  }
  const auto birth = std::make_shared<Birth>();
  const Expecting expecting{birth};
  asio::co_spawn(site->executor, make_postmaster(site, birth, std::move(request)), asio::detached);
  while (!birth->outcome) {
    const std::uint64_t seen = site->postmaster.state_changed.count();
    co_await site->postmaster.state_changed.wait_beyond(seen, kNever);
  }
  co_return *birth->outcome;
}

// A backup may lack the WAL that makes it consistent; any other data has it.
bool can_start_without_archive(const Site& site, const StartRequest& request) {
  const bool can_stream = request.upstream && !request.upstream->host.empty();
  return request.role != model::PostgresRole::kPrimary && !request.keeps_recovery && (can_stream || !site.directory.has_backup_label);
}

struct Attempt {
  Outcome outcome;
  bool gave_up = false;  // the server ended by itself, and for all we know because of its memory or its libraries
};

// A server writes to pg_control only once it has its memory and its libraries.
asio::awaitable<std::filesystem::file_time_type> control_written_at(Site& site) {
  auto look = [path = site.data_directory() + "/global/pg_control"] {
    std::error_code unknown;  // is a time like any other
    return std::filesystem::last_write_time(path, unknown);
  };
  co_return co_await on_file_thread(site.files, std::move(look));
}

asio::awaitable<Attempt> attempt_start(std::shared_ptr<Site> site, const StartRequest& request, std::vector<std::string> arguments, std::optional<Preload> preload) {
  const std::uint64_t fences = site->fences;
  const auto written_before = co_await control_written_at(*site);
  const Found found = co_await look_for_postmaster(*site);
  const auto launched = co_await launch(site, arguments, found, std::move(preload));
  if (!launched) co_return Attempt{failure(fmt::format("could not start {}: {}", site->program("postgres"), launched.error()))};
  const Deadline deadline = deadline_in(request.timeout.value_or(std::max(site->postgresql().pg_ctl_timeout, model::Milliseconds(1))));
  auto outcome = Outcome();
  bool was_stopped = false;
  if (follow_postmaster(site, *launched)) {
    if (can_start_without_archive(*site, request)) skip_archive(site);
    outcome = co_await await_running(site, *launched, deadline);
    was_stopped = site->postmaster.end_expected;
  } else {
    const auto how = site->launcher.exit_of(*launched);
    outcome = failure(fmt::format("PostgreSQL exited immediately ({})", how.value_or("exit status unknown")));
  }
  if (outcome || outcome.error().still_starting) co_return Attempt{outcome};
  const bool was_killed = site->launcher.exit_of(*launched) == system::describe({.by_signal = true, .value = SIGKILL});
  outcome.error().what += co_await why_it_did_not_start(site, std::move(arguments));
  co_await clear_locks_for_next_start(*site);
  // Were such a cause to end between two attempts, the server would run on with less than it should have.
  const auto written_after = co_await control_written_at(*site);
  const bool has_other_cause = written_after != written_before || !troubles_of(site->board.now().troubles, model::Topic::kDisks).empty();
  co_return Attempt{outcome, !was_stopped && !was_killed && !has_other_cause && fences == site->fences};
}

// The host may refuse the shared memory: huge pages that are too few, a strict overcommit, a limit of the address space.
// The server's words would tell, but not in every language. So this tries, and keeps the small buffers only if they help.
asio::awaitable<Attempt> attempt_with_small_buffers(std::shared_ptr<Site> site, const StartRequest& request, std::optional<Preload> preload, Attempt failed) {
  site->configuration.buffers_trouble = failed.outcome.error().what;
  const auto written = co_await write_configuration(*site, request.role, true);
  if (written) {
    site->set_state(request.state);
    const Attempt small = co_await attempt_start(site, request, written->arguments, std::move(preload));
    if (small.outcome || small.outcome.error().still_starting) {
      site->warn(fmt::format("PostgreSQL is running with shared_buffers={}. With the derived value, {}", model::kSafeSharedBuffers, failed.outcome.error().what));
      site->journal.event("small_buffers", {{"reason", failed.outcome.error().what}});
    }
    if (!small.gave_up) co_return small;
  }
  site->configuration.buffers_trouble.clear();
  const auto restored = co_await write_configuration(*site, request.role, true);
  if (!restored) co_return Attempt{failure(restored.error())};
  co_return failed;
}

// PostgreSQL refuses both if a group may write to them, and a kubelet allows that whenever it applies fsGroup.
asio::awaitable<void> put_modes_right(Site& site) {
  const auto& parameters = site.postgresql().parameters;
  const auto named = parameters.find("ssl_key_file");
  const auto key = std::filesystem::path(site.data_directory()) / (named == parameters.end() ? "server.key" : named->second);
  auto close = [data = site.data_directory(), key] { return close_to_others(data).and_then([&] { return close_own_key(key); }); };
  const auto closed = co_await on_file_thread(site.files, std::move(close));
  if (!closed) site.warn(closed.error());
}

asio::awaitable<Outcome> launch_and_wait(std::shared_ptr<Site> site, const StartRequest& request) {
  co_await look_at_directory(*site);
  if (site->major_version() == 0) co_return failure(fmt::format("{} is not a valid data directory: PG_VERSION is missing or cannot be read", site->data_directory()));
  co_await put_modes_right(*site);
  const auto unlocked = co_await clear_lock_files(*site);
  if (!unlocked) co_return unlocked;
  const auto has_disks = co_await prepare_disks(*site);
  if (!has_disks) co_return has_disks;
  const auto known = co_await learn_version(*site);
  if (!known) co_return failure(known.error());

  auto look = [path = site->data_directory()] { return is_half_rewound(path); };
  const bool half_rewound = co_await on_file_thread(site->files, std::move(look));
  if (half_rewound) co_return failure(fmt::format("{} is inconsistent after an interrupted rewind, and cannot be started; it will be reinitialized", site->data_directory()));

  const bool is_primary = request.role == model::PostgresRole::kPrimary;
  if (!is_primary || request.keeps_recovery) {
    const auto control = co_await read_control_data(*site);
    if (!control) co_return control;
    // Also of a copy; from here on nothing else tells.
    auto noted = Outcome();
    if (!is_primary && site->board.now().control->was_primary()) noted = co_await note_own_wal(*site);
    if (!noted) co_return noted;
  }
  const auto reviewed = co_await review_archive(site);
  if (!reviewed) co_return reviewed;
  const auto prepared = co_await prepare_signal_files(*site, request);
  if (!prepared) co_return prepared;
  // From here on whoever starts this data gets a standby. A server that somebody has started before, as `pg_ctl restart` does, may be a
  // primary: were it to read a file without synchronous_standby_names, it would confirm the commits that wait.
  const Found found = co_await look_for_postmaster(*site);
  if (found.postmaster) co_return failure("PostgreSQL has meanwhile been started outside Matriarch");
  if (!is_primary) site->configuration.note_standby();
  site->configuration.host.reset();
  site->configuration.buffers_trouble.clear();
  const auto written = co_await write_configuration(*site, request.role, true);
  if (!written) co_return failure(written.error());
  site->board.change([&](model::PostgresNode& node) { node.pending_restart = written->pending_restart; });

  const std::optional<Preload> preload = co_await prepare_commit_library(*site);
  const bool derives = site->settings->dynamic.derive_parameters;
  Attempt with;
  // Twice, for the first cause may have passed: somebody's `pg_ctl restart` that held the lock file, or the port.
  for (int tries = 0; tries < 2; ++tries) {
    with = co_await attempt_start(site, request, written->arguments, preload);
    if ((!preload && !derives) || !with.gave_up) co_return with.outcome;
    site->set_state(request.state);
  }
  if (derives) with = co_await attempt_with_small_buffers(site, request, preload, with);
  if (!preload || !with.gave_up) co_return with.outcome;
  // The site's own libraries are in our argument. If one of those was the cause, it may have been taken out meanwhile.
  if (const auto anew = co_await prepare_commit_library(*site); anew && anew != preload) co_return with.outcome;
  site->set_state(request.state);
  note_library_trouble(*site, "with the module loaded, " + with.outcome.error().what);
  const Attempt without = co_await attempt_start(site, request, written->arguments, std::nullopt);
  // It fails either way, so the library is not the cause.
  if (!without.outcome && !without.outcome.error().still_starting) site->board.change([](model::PostgresNode& node) { node.library_trouble.clear(); });
  co_return without.outcome;
}

}  // namespace

// Who was a primary and comes back as a standby has changed its role; at the agent's first start there is nothing to compare with.
bool changes_role(const Site& site, model::PostgresRole wanted) {
  using Role = model::PostgresRole;
  const Role now = site.board.now().role;
  const bool was_primary = now == Role::kPrimary || now == Role::kPromoted || now == Role::kDemoted;
  const bool is_standby = wanted == Role::kReplica || wanted == Role::kStandbyLeader;
  return site.callbacks.had_event && is_standby && (was_primary || (now != wanted && now != Role::kUninitialized));
}

asio::awaitable<Outcome> start_server(std::shared_ptr<Site> site, StartRequest request) {
  site->session.close();
  const Found found = co_await look_for_postmaster(*site);
  if (!site->is_running()) {
    const auto spared = co_await spare_manual_work(*site, found, request.upstream && !request.upstream->host.empty());
    if (!spared) co_return spared;
  }
  if (site->is_running() || found.postmaster) {
    site->log(ports::Level::kError, "Cannot start PostgreSQL because one is already running.");
    site->set_state(request.state);
    if (!site->is_running()) {
      const auto followed = follow_postmaster(site, *found.postmaster);
      if (!followed) co_return failure(followed.error());
    }
    site->postmaster.stirred.notify_all();
    co_return Outcome();
  }

  site->callbacks.once_running = request.callback == "on_start" && changes_role(*site, request.role) ? "on_role_change" : request.callback;
  site->observed.status.reset();
  site->observed.upstream = {};
  site->board.change([](model::PostgresNode& node) {
    node.upstream.reset();
    node.has_unlogged_rows = false;
  });
  site->board.set_role(request.role);
  site->set_state(request.state);
  co_await bring_own_files_back(*site);  // after a rewind or copy that was cut short
  auto outcome = co_await launch_and_wait(site, request);
  if (!outcome && !outcome.error().still_starting && !site->is_running()) site->set_state(model::PostgresState::kStartFailed);
  co_return outcome;
}

asio::awaitable<bool> adopt_running(std::shared_ptr<Site> site) {
  const Found found = co_await look_for_postmaster(*site);
  co_await look_for_manual_work(*site, found);
  if (site->is_running()) co_return true;  // another look was faster
  if (!found.postmaster || site->board.now().manual_work) co_return false;
  const auto adopted = co_await site->launcher.adopt(*found.postmaster);
  if (!adopted) site->warn(fmt::format("the postmaster (pid {}) is running, but the guardian could not adopt it: {}", found.postmaster->pid, adopted.error()));
  // What was told to promote ended; whether this one leaves recovery its status will show.
  if (site->board.now().role == model::PostgresRole::kPromoted) site->board.set_role(model::PostgresRole::kReplica);
  site->set_state(model::PostgresState::kStarting);
  const auto followed = follow_postmaster(site, *found.postmaster);
  co_return followed.has_value();
}

}  // namespace matriarch::postgres
