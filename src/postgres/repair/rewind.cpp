#include "postgres/repair/rewind.hpp"

#include <algorithm>
#include <array>
#include <exception>
#include <vector>

#include <boost/system/system_error.hpp>
#include <fmt/format.h>

#include "postgres/archive/archive_gate.hpp"
#include "postgres/archive/wal_archive.hpp"
#include "postgres/files/kept_wal.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/formats/archive_command.hpp"
#include "postgres/formats/divergence.hpp"
#include "postgres/formats/tool_options.hpp"
#include "postgres/health/disk.hpp"
#include "postgres/lifecycle/lock_files.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/lifecycle/single_user.hpp"
#include "postgres/lifecycle/stop.hpp"
#include "postgres/repair/clone.hpp"
#include "postgres/repair/handed_conninfo.hpp"
#include "postgres/repair/source_server.hpp"
#include "postgres/repair/transfer.hpp"
#include "postgres/slots/slot_copies.hpp"

namespace matriarch::postgres {
namespace {

constexpr int kMaxFetches = 1000;

asio::awaitable<bool> can_rewind(Site& site) {
  std::vector<std::string> arguments{"--help"}, environment;
  const auto outcome = co_await run_tool(site, "pg_rewind", std::move(arguments), std::move(environment), site.tool_deadline());
  const auto& control = site.board.now().control;
  co_return outcome && outcome->success() && control && (control->wal_log_hints || control->data_checksums);
}

// Before 16 pg_rewind takes the timeline of the last checkpoint for the data's (getTimelineHistory). A standby that has replayed the beginning
// of another is then "not in need of a rewind", and never starts again. Recovered alone, it gets a checkpoint on that timeline.
bool hides_its_timeline(const Site& site) {
  const auto& control = site.board.now().control;
  return site.major_version() < 160000 && control && !control->was_primary() && control->min_recovery_timeline > control->checkpoint_timeline;
}

// pg_rewind can run restore_command itself.
std::vector<std::string> restore_options(const Site& site, const std::string& restore_command) {
  if (restore_command.empty() || site.major_version() < 130000) return {};
  if (restore_command.find('\n') != std::string::npos) return {};  // it would read the first line alone
  return {"--restore-target-wal"};
}

// Told of by pg_rewind's own output. Shared: who is cancelled wants to know it too.
using HasBegun = std::shared_ptr<bool>;

asio::awaitable<model::Result<CommandResult, std::string>> run_rewind(Site& site, const ports::Source& source, Conninfo conninfo, std::string target,
                                                                     const std::vector<std::string>& restore, HasBegun has_begun) {
  const auto handed = co_await hand_to_tool(site, std::move(conninfo));
  if (!handed) co_return std::unexpected(handed.error());
  Command request{.argv = {site.program("pg_rewind"), "--progress", "-D", std::move(target), "--source-server", handed->text}};
  request.argv.insert(request.argv.end(), restore.begin(), restore.end());
  const model::Options& wanted = site.postgresql().rewind_options;
  request.argv.insert(request.argv.end(), wanted.begin(), wanted.end());
  request.on_error_line = [has_begun, alive = site.weak_from_this()](std::string_view line) {
    if (!is_point_of_no_return(line)) return;
    *has_begun = true;
    if (const auto same = alive.lock()) same->board.change([](model::PostgresNode& node) { node.is_being_rewound = true; });
  };
  request.environment = {"LANG=C", "LC_ALL=C"};
  request.environment.insert(request.environment.end(), handed->environment.begin(), handed->environment.end());
  auto outcome = co_await run_transfer(site, Transfer::kRewind, source, std::move(request));
  if (!outcome) co_return std::unexpected(fmt::format("could not run {}: {}", site.program("pg_rewind"), outcome.error()));
  co_return outcome;
}

// The files are back in their places afterwards, also if it is cancelled.
asio::awaitable<model::Result<CommandResult, std::string>> rewind_in_workplace(Site& site, const ports::Source& source, Conninfo conninfo,
                                                                              const std::vector<std::string>& restore, HasBegun has_begun) {
  const auto tablespaces = co_await compare_tablespaces(site, source);
  if (!tablespaces) co_return std::unexpected(fmt::format("Can not use {} for rewind: {}", source.name, tablespaces.error()));
  model::Result<CommandResult, std::string> outcome;
  std::exception_ptr cancelled;
  try {
    auto prepare = [paths = site.paths(), of_source = *tablespaces] { return prepare_rewind(paths.data_directory, of_source, paths.conf()); };
    const auto target = co_await on_file_thread(site.files, std::move(prepare));
    if (!target) co_return std::unexpected("could not protect your own files in the data directory from pg_rewind: " + target.error());
    outcome = co_await run_rewind(site, source, std::move(conninfo), *target, restore, has_begun);
  } catch (const boost::system::system_error&) {
    cancelled = std::current_exception();
  }
  co_await asio::this_coro::throw_if_cancelled(false);
  auto leave = [path = site.data_directory()] { return leave_workplace(path); };
  const auto left = co_await on_file_thread(site.files, std::move(leave));
  co_await asio::this_coro::throw_if_cancelled(true);
  if (cancelled) std::rethrow_exception(cancelled);
  if (!left) co_return std::unexpected("could not move the files back from pg_rewind's working directory: " + left.error());
  co_return outcome;
}

// Repeats pg_rewind while the archive has what it lacks.
asio::awaitable<model::Result<CommandResult, std::string>> rewind_with_archive(Site& site, const ports::Source& source, Conninfo conninfo, HasBegun has_begun) {
  const std::string restore_command = co_await configured(site, "restore_command");
  const auto options = restore_options(site, restore_command);
  std::string last;
  for (int attempt = 0;; ++attempt) {
    auto outcome = co_await rewind_in_workplace(site, source, conninfo, options, has_begun);
    if (!outcome || outcome->success() || !options.empty() || restore_command.empty() || attempt >= kMaxFetches) co_return outcome;
    std::string missing = missing_wal_file(outcome->errors);
    if (missing.empty()) missing = missing_wal_file(outcome->output);
    if (missing.empty() || missing == last) co_return outcome;
    const bool fetched = co_await fetch_wal(site, restore_command, missing);
    if (!fetched) co_return outcome;
    last = missing;
  }
}

// Marked as half rewound while pg_rewind runs. Who is cancelled, or fails, before the first file is changed leaves the data as it was.
asio::awaitable<model::Result<CommandResult, std::string>> rewind_under_mark(Site& site, const ports::Source& source, Conninfo conninfo, HasBegun has_begun) {
  auto mark = [path = site.data_directory()] { return mark_rewinding(path); };
  const auto marked = co_await on_file_thread(site.files, std::move(mark));
  if (!marked) co_return std::unexpected("could not mark the data directory as being rewound: " + marked.error());
  model::Result<CommandResult, std::string> outcome;
  std::exception_ptr cancelled;
  try {
    outcome = co_await rewind_with_archive(site, source, std::move(conninfo), has_begun);
  } catch (const boost::system::system_error&) {
    cancelled = std::current_exception();
  }
  co_await asio::this_coro::throw_if_cancelled(false);
  const bool is_whole = !*has_begun || (outcome && outcome->success() && !cancelled);
  auto unmark = [path = site.data_directory()] { return unmark_rewinding(path); };
  if (is_whole) {
    const auto unmarked = co_await on_file_thread(site.files, std::move(unmark));
    if (!unmarked) site.warn(unmarked.error());
  }
  site.board.change([](model::PostgresNode& node) { node.is_being_rewound = false; });
  co_await asio::this_coro::throw_if_cancelled(true);
  if (cancelled) std::rethrow_exception(cancelled);
  co_return outcome;
}

// What only this member has written. Returns the details of the event `wal_kept`; none if nothing was kept. A member
// that lacks the room is rewound all the same.
asio::awaitable<boost::json::object> keep_own_wal(Site& site, const Remote& leader) {
  auto keep = [path = site.data_directory(), control = *site.board.now().control, leader]() -> model::Result<boost::json::object> {
    const model::Timeline own = std::max(control.checkpoint_timeline, control.min_recovery_timeline);
    const auto fork = fork_of(own, read_history_file(path, own).lines, leader.timeline, leader.history);
    KeptWal kept;
    const auto done = attempt([&] { if (fork) kept = keep_wal(path, *fork, std::max(control.checkpoint_lsn, control.min_recovery_lsn)); });
    if (!done) return std::unexpected(done.error());
    if (kept.files == 0) return boost::json::object();
    return boost::json::object{{"directory", kept.directory.string()}, {"from", model::format_lsn(fork->lsn)},
                               {"files", fmt::format("{} of {}", kept.files, kept.files + kept.left_out)}};
  };
  const auto kept = co_await on_file_thread(site.files, std::move(keep));
  if (!kept) site.warn("could not save the WAL that the rewind will discard: " + kept.error());
  co_return kept.value_or(boost::json::object());
}

// Nobody knows how far that rewind came. The data may be untouched, so it stays until the copy is complete.
asio::awaitable<Outcome> replace_by_a_copy(std::shared_ptr<Site> site, ports::Source source) {
  site->warn("an earlier rewind did not finish, so the data directory may be inconsistent: reinitializing it");
  std::vector<ports::Source> sources{std::move(source)};
  const auto copied = co_await clone_data(site, std::move(sources), nullptr);
  if (!copied) co_return failure("an earlier rewind did not finish, and the new base backup failed: " + copied.error().what);
  co_return Outcome();
}

// Data between two histories must never serve, and another pg_rewind cannot know what the first one changed: it is removed, a copy replaces
// it. Always an error, `impossible`.
asio::awaitable<Outcome> give_up_half_rewound(Site& site, std::string what) {
  site.log(ports::Level::kError, what + ": the partly rewound data directory is inconsistent, and is being removed so that it can be reinitialized");
  auto remove = [path = site.data_directory()]() -> FileResult {
    if (auto removed = remove_data(path); !removed) return removed;
    return unmark_rewinding(path);
  };
  const auto removed = co_await on_file_thread(site.files, std::move(remove));
  co_await look_at_directory(site);
  if (!removed) co_return failure(what + "; could not remove the data directory: " + removed.error());
  site.board.set_role(model::PostgresRole::kUninitialized);
  site.board.change([](model::PostgresNode& node) {
    node.control.reset();
    node.system_id.reset();
  });
  co_return impossible(what);
}

}  // namespace

bool is_point_of_no_return(std::string_view line) { return line.find("need to copy ") != std::string_view::npos; }

asio::awaitable<bool> an_earlier_rewind_did_not_end(Site& site) {
  auto look = [path = site.data_directory()] { return is_half_rewound(path); };
  const bool half_rewound = co_await on_file_thread(site.files, std::move(look));
  co_return half_rewound;
}

asio::awaitable<Outcome> rewind_data(std::shared_ptr<Site> site, ports::Source source) {
  if (site->is_running()) {
    StopOptions stop{.request = {.mode = ports::StopMode::kFast}};
    const auto stopped = co_await stop_server(site, std::move(stop));
    if (!stopped) co_return failure(stopped.error().what);
  }
  begin_transfer(*site, model::PostgresState::kStopped);
  co_await look_at_directory(*site);
  (void)co_await read_control_data(*site);  // can_rewind() sees whether it is there
  const auto compared = co_await compare_tablespaces(*site, source);
  if (!compared) co_return failure(fmt::format("Can not use {} for rewind: {}", source.name, compared.error()));
  const bool half_rewound = co_await an_earlier_rewind_did_not_end(*site);
  if (half_rewound) co_return co_await replace_by_a_copy(site, std::move(source));
  const bool possible = co_await can_rewind(*site);
  if (!possible) co_return impossible("cannot use pg_rewind: the program is missing, or neither wal_log_hints nor data checksums were enabled");
  const bool had_checksums = site->board.now().control->data_checksums;
  auto healthy = co_await check_not_in_recovery(*site, source, site->tool_deadline());
  if (!healthy) co_return failure(fmt::format("Can not use {} for rewind: {}", source.name, healthy.error()));
  if (source.remote) healthy = co_await checkpoint_at(*site, source, site->tool_deadline());
  if (!healthy) co_return failure(fmt::format("Can not use {} for rewind: leader has not run a checkpoint yet: {}", source.name, healthy.error()));
  const auto leader = co_await ask_leader(*site, source, {}, site->tool_deadline());
  if (!leader) co_return failure(fmt::format("Can not use {} for rewind: {}", source.name, leader.error()));
  const auto has_checksums = co_await has_data_checksums(*site, source, site->tool_deadline());
  if (!has_checksums) co_return failure(fmt::format("Can not use {} for rewind: {}", source.name, has_checksums.error()));
  // pg_rewind brings the source's control file, by which every page that it does not copy would count as damaged.
  if (*has_checksums && !had_checksums) co_return impossible(fmt::format("cannot use pg_rewind: {} has data checksums enabled, but this member does not", source.name));
  const auto unlocked = co_await clear_lock_files(*site);
  if (!unlocked) co_return unlocked;
  const auto has_disks = co_await prepare_disks(*site);
  if (!has_disks) co_return has_disks;
  const auto reopened = co_await reopen_archive(site);
  if (!reopened) co_return reopened;
  co_await archive_leftovers(*site, *leader, source.archives_from);
  // pg_rewind would recover a server that died by itself, but its workplace is no place to replay CREATE TABLESPACE in.
  if (hides_its_timeline(*site) || !site->board.now().control->was_cleanly_shut_down()) {
    const auto recovered = co_await recover_single_user(site);
    if (!recovered) co_return failure("crash recovery before the rewind failed: " + recovered.error().what);
  }
  auto conninfo = source_conninfo(*site->settings, source, rewind_user(*site));
  (*conninfo)["target_session_attrs"] = "read-write";
  MemberSlots slots = co_await read_member_slots(*site, source);
  const auto has_begun = std::make_shared<bool>(false);
  boost::json::object kept_wal = co_await keep_own_wal(*site, *leader);
  const auto outcome = co_await rewind_under_mark(*site, source, *conninfo, has_begun);
  co_await look_at_directory(*site);
  const auto control = co_await read_control_data(*site);
  if (outcome && outcome->success()) {
    if (*has_begun && !kept_wal.empty()) site->journal.event("wal_kept", std::move(kept_wal));
    if (!slots) slots = co_await read_member_slots(*site, source);
    const auto copied = co_await place_member_slots(*site, std::move(slots));
    if (!copied) site->warn(fmt::format("could not copy the replication slots of {}, so a member that is down may later not find its WAL here: {}", source.name, copied.error().what));
    co_return Outcome();
  }
  const bool stalled = outcome && outcome->timed_out;
  const std::string what = outcome ? "pg_rewind " + (stalled ? kStalled : outcome->describe()) : outcome.error();
  if (*has_begun) co_return co_await give_up_half_rewound(*site, what);
  site->log(ports::Level::kError, what);
  if (!control) co_return impossible(what + " (the control file can no longer be read)");
  const bool may_copy = site->postgresql().remove_data_directory_on_rewind_failure || site->postgresql().remove_data_directory_on_diverged_timelines;
  if (!outcome) co_return failure(what);  // it has not run
  if (stalled && !may_copy) co_return failure(what);  // a new connection may do: no need for the long pause
  healthy = co_await check_not_in_recovery(*site, source, site->tool_deadline());
  if (healthy) co_return impossible(what);
  co_return failure(what);
}

}  // namespace matriarch::postgres
