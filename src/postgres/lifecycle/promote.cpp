#include "postgres/lifecycle/promote.hpp"

#include <signal.h>

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fmt/format.h>

#include "postgres/archive/archive_gate.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/files/stand_ins.hpp"
#include "postgres/files/timeline_ends.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/process/server_process.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

// As pg_ctl promote does, without its process: the file, then the signal. Needs no connection of the server's.
asio::awaitable<Outcome> request_promotion(Site& site) {
  const auto asked = site.postmaster.process;
  auto create = [path = site.data_directory()] { return create_promote_file(path); };
  const bool created = co_await on_file_thread(site.files, std::move(create));
  if (!created) co_return failure(fmt::format("could not create {}/promote", site.data_directory()));
  const auto cancellation = co_await asio::this_coro::cancellation_state;
  const bool is_called_off = cancellation.cancelled() != asio::cancellation_type::none;
  if (is_called_off || site.postmaster.process != asked) {  // the disk took so long: the request must meet no server
    auto remove = [path = site.data_directory()] { return system::remove_tree(path + "/promote").has_value(); };
    co_await asio::this_coro::throw_if_cancelled(false);
    const bool removed = co_await on_file_thread(site.files, std::move(remove));
    co_await asio::this_coro::throw_if_cancelled(true);
    const std::string why = is_called_off ? "the promotion was cancelled" : "PostgreSQL has exited";
    co_return failure(removed ? why : why + ", and the promote signal file could not be removed");
  }
  const auto sent = signal_postmaster(site, SIGUSR1);
  if (!sent) co_return failure(sent.error());
  if (!*sent) co_return failure("PostgreSQL has exited");
  co_return Outcome();
}

// A lower bound is enough: what is there already stays.
model::Timeline timeline_begun_from(const Site& site) {
  const auto& control = site.board.now().control;
  return control ? control->checkpoint_timeline : model::Timeline{};
}

// PostgreSQL must find all WAL that it has, and take no number that another server was given.
asio::awaitable<Outcome> prepare_timelines(Site& site, model::Timeline timeline) {
  auto make = [path = site.data_directory(), from = timeline_begun_from(site), timeline] {
    return complete_timeline_beginnings(path, from).and_then([&] { return make_stand_ins(path, from, timeline); });
  };
  co_return outcome_of(co_await on_file_thread(site.files, std::move(make)));
}

struct Recovery {
  bool is_over = false;
  model::Lsn replayed;  // 0: the server did not answer
};
asio::awaitable<Recovery> ask_recovery(Site& site, Deadline deadline) {
  std::string sql = "SELECT pg_catalog.pg_is_in_recovery(), pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_last_wal_replay_lsn(), '0/0')";
  const auto rows = co_await site.session.query(std::move(sql), deadline);
  if (!rows || rows->size() != 1) co_return Recovery();
  co_return Recovery{.is_over = rows->front()[0] == "f", .replayed = {to_number<std::uint64_t>(rows->front()[1].value_or("")).value_or(0)}};
}

asio::awaitable<std::optional<system::Fd>> find_startup_process(Site& site, Deadline deadline) {
  std::string sql = "SELECT pid FROM pg_catalog.pg_stat_get_activity(NULL) WHERE backend_type = 'startup'";
  const auto rows = co_await site.session.query(std::move(sql), deadline);
  if (!rows || rows->size() != 1) co_return std::nullopt;
  const auto stat = system::process_stat(to_number<int>(rows->front().front().value_or("")).value_or(0));
  if (!stat || !site.postmaster.process || stat->parent != site.postmaster.process->pid) co_return std::nullopt;
  auto pidfd = system::open_pidfd_of(*stat);
  if (!pidfd) co_return std::nullopt;
  co_return std::move(*pidfd);
}

// A startup process that gets the request while it tries to stream sleeps out wal_retrieve_retry_interval before it acts
// (WaitForWALToBecomeAvailable). The signal by which the postmaster passed the request on wakes it again.
void wake(const std::optional<system::Fd>& startup_process) {
  if (startup_process) (void)system::send_signal(*startup_process, SIGUSR2);  // ESRCH: recovery is over
}

void note_primary(Site& site) {
  site.configuration.is_standby = false;
  site.configuration.upstream.reset();
  site.observed.upstream = {};
  site.board.change([](model::PostgresNode& node) {
    node.is_primary = true;
    node.has_recovery_signal = false;
    node.upstream.reset();
    node.role = model::PostgresRole::kPrimary;
  });
}

// Beside the first commits: for standbys that come back later.
asio::awaitable<void> prepare_for_latecomers(std::shared_ptr<Site> site, model::Timeline timeline) {
  auto restore = [path = site->data_directory(), timeline] { return restore_timeline_ends(path, timeline); };
  const auto made = co_await on_file_thread(site->files, std::move(restore));
  if (!made) co_return site->warn("a standby that missed two promotions may have to be reinitialized: " + made.error());
  for (const auto& name : *made) site->info(fmt::format("recreated WAL file {}, for standbys that missed two promotions", name));
}

}  // namespace

asio::awaitable<Outcome> run_pre_promote(std::shared_ptr<Site> site) {
  const std::string& command = site->postgresql().pre_promote;
  if (command.empty()) co_return Outcome();
  const auto words = split_shell_words(command);
  if (!words || words->empty()) co_return impossible(fmt::format("could not parse pre_promote as a command line: {}", command));
  Command request{.argv = *words, .captures_output = false, .grace = model::Milliseconds(50)};
  // The lease decides how long there is time; this only bounds a script that never ends.
  const auto outcome = co_await run_child(site->files, std::move(request), deadline_in(model::Milliseconds(600'000)));
  if (!outcome) co_return failure("pre_promote script could not be started: " + outcome.error());
  if (!outcome->success()) co_return failure("pre_promote script " + outcome->describe());
  co_return Outcome();
}

asio::awaitable<void> stay_standby(Site& site) {
  auto remove = [path = site.data_directory(), from = timeline_begun_from(site)] { return remove_newest_stand_ins(path, from); };
  const auto removed = co_await on_file_thread(site.files, std::move(remove));
  if (!removed) site.warn(removed.error());
}

asio::awaitable<ports::PostgresResult<model::Timeline>> newest_timeline(std::shared_ptr<Site> site) {
  auto look = [path = site->data_directory()] { return newest_history_file(path); };
  const auto newest = co_await on_file_thread(site->files, std::move(look));
  const auto& node = site->board.now();
  co_return std::max({newest, node.timeline, node.replica_timeline, node.received_timeline, timeline_begun_from(*site), site->archive_gate.newest_timeline});
}

asio::awaitable<Outcome> promote_server(std::shared_ptr<Site> site, model::Timeline timeline, model::Milliseconds timeout) {
  const auto role = site->board.now().role;
  const bool is_done = site->board.now().is_primary && !site->board.now().query_failed;
  if (is_done && (role == model::PostgresRole::kPrimary || role == model::PostgresRole::kPromoted)) co_return Outcome();
  Deadline deadline = deadline_in(timeout);
  // It may be cut short when the new timeline has begun, and the control file still tells of a standby.
  const auto noted = co_await note_own_wal(*site);
  if (!noted) co_return noted;
  auto requested = co_await prepare_timelines(*site, timeline);
  if (requested) requested = co_await request_promotion(*site);
  if (!requested) {
    co_await stay_standby(*site);
    co_return requested;
  }
  site->board.set_role(model::PostgresRole::kPromoted);
  if (role != model::PostgresRole::kPromoted) run_callback(*site, "on_role_change");

  std::optional<system::Fd> startup_process;
  model::Lsn replayed;
  while (std::chrono::steady_clock::now() < deadline) {
    const Recovery recovery = co_await ask_recovery(*site, deadline);
    if (!site->is_running()) co_return failure("PostgreSQL exited during the promotion; see its log for the cause");
    if (recovery.is_over) {
      interrupt_cleanup(*site);
      note_primary(*site);
      (void)co_await query_status(site, deadline);  // its failure shows in node(); that recovery is over stands
      site->board.tell("promoted");
      asio::co_spawn(site->executor, prepare_for_latecomers(site, std::max(timeline, site->board.now().timeline)), asio::detached);
      co_return Outcome();
    }
    if (recovery.replayed > replayed) deadline = deadline_in(timeout);
    replayed = std::max(replayed, recovery.replayed);
    if (!startup_process) startup_process = co_await find_startup_process(*site, deadline);
    wake(startup_process);
    pace_archive(site, recovery.replayed);
    co_await sleep_for(model::Milliseconds(5));
  }
  co_return std::unexpected(ports::PostgresError{.what = fmt::format("the promotion has not finished, and no WAL was replayed for {} ms", timeout.count()), .still_starting = true});
}

void interrupt_recovery_end(Site& site) {
  const auto startup = site.is_running() ? ServerProcess::startup_of(site.postmaster.process->pid) : std::nullopt;
  if (startup && startup->interrupt(RecoveryCommand::kCleanup)) site.warn("interrupted recovery_end_command, because it was delaying the promotion");
}

}  // namespace matriarch::postgres
