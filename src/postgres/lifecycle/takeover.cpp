#include "postgres/lifecycle/takeover.hpp"

#include "postgres/archive/archive_gate.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/connection/accepting.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/local_server.hpp"
#include "postgres/process/backends.hpp"
#include "postgres/process/server_process.hpp"

namespace matriarch::postgres {
namespace {

using model::Milliseconds;

// The startup process may have requested a WAL receiver before it read the configuration. A postmaster handles such a
// request before it accepts a later connection. So no request is outstanding if there is no receiver both before and
// after a connection.
asio::awaitable<bool> end_receiver(LocalServer& local, pid_t postmaster) {
  if (!dismiss_wal_receiver(postmaster)) co_return false;
  const auto& file = local.postmaster.file;
  Conninfo address = to_address(local_address(*local.settings, file, !file.socket_directory.empty()));
  const Reception reception = co_await knock_without_a_word(std::move(address), local.tool_deadline());
  if (reception != Reception::kAnswer) co_return false;
  co_return dismiss_wal_receiver(postmaster);
}

// Waits for one of two proofs that this standby no longer acknowledges commits. Less proves nothing: a WAL receiver
// keeps acknowledging while replay is blocked, and has no row in pg_stat_wal_receiver while it connects.
//
// 1. The startup process is in RecoveryRetrieveRetryInterval. There it has stopped its receiver and replayed
//    everything, and it reads the configuration before it starts another (WaitForWALToBecomeAvailable).
// 2. It has a backlog, and so would not get there for a long time. But it reads the configuration before each record,
//    and the third position that is seen after our signal belongs to a record that began after the signal. Then we
//    terminate the receiver.
asio::awaitable<Outcome> await_proof(LocalServer& local, pid_t postmaster) {
  constexpr Milliseconds kPatience{3'000}, kForFirstProof{50};
  constexpr int kPositionsNeeded = 3;
  const Deadline second_proof_from = deadline_in(kForFirstProof);
  Deadline deadline = deadline_in(kPatience);
  std::optional<std::string> replayed;
  int positions = 0;
  for (Milliseconds pause{1};; pause = std::min(pause + Milliseconds(1), Milliseconds(20))) {
    std::string sql =
        "SELECT pg_catalog.current_setting('primary_conninfo') = '', wait_event, pg_catalog.pg_last_wal_replay_lsn() "
        "FROM pg_catalog.pg_stat_get_activity(NULL) WHERE backend_type = 'startup'";
    const auto rows = co_await local.session.query(std::move(sql), local.tool_deadline());
    if (!rows) co_return failure(rows.error().what);
    if (rows->size() != 1) co_return failure("the server is no longer in recovery");
    const bool is_loaded = rows->front()[0] == "t";
    const std::string waits_for = rows->front()[1].value_or("more WAL to replay");
    if (std::exchange(replayed, rows->front()[2]) != rows->front()[2] && ++positions <= kPositionsNeeded)
      deadline = deadline_in(kPatience);
    bool is_proven = is_loaded && waits_for == "RecoveryRetrieveRetryInterval";
    if (!is_proven && is_loaded && positions >= kPositionsNeeded && has_passed(second_proof_from) &&
        !local.configuration.upstream)
      is_proven = co_await end_receiver(local, postmaster);
    if (local.configuration.upstream) co_return failure("the disconnection from the primary was cancelled");
    if (is_proven) co_return Outcome();
    if (left_until(deadline) <= pause)
      co_return failure(is_loaded ? "replay has not finished, waiting for: " + waits_for
                                  : "the server has not cleared its primary_conninfo");
    co_await sleep_for(pause);
  }
}

}  // namespace

asio::awaitable<Outcome> cut_stream(std::shared_ptr<LocalServer> local) {
  const auto process = local->postmaster.process;
  if (!local->is_running()) co_return failure("PostgreSQL is not running");
  local->configuration.upstream.reset();
  skip_archive(local);  // what the old primary archives from now on was never acknowledged
  const auto reloaded = co_await rewrite_and_reload(*local);
  if (!reloaded) co_return reloaded;
  // The postmaster may pass the SIGHUP on to our backend before the startup process, so we signal the startup process
  // too.
  const auto startup = ServerProcess::startup_of(process->pid);
  if (!startup) co_return failure("the startup process was not found");
  startup->wake();
  const auto proven = co_await await_proof(*local, process->pid);
  const auto measured = co_await query_status(local, local->tool_deadline());
  if (local->postmaster.process != process) co_return failure("the server was restarted");
  co_return proven ? measured : proven;
}

asio::awaitable<Outcome> run_fence_command(std::shared_ptr<LocalServer> local, model::MemberName against) {
  auto words = split_shell_words(local->settings->fence_command);
  if (!words || words->empty()) co_return failure("could not parse fence_command as a command line");
  words->push_back(against.text);
  words->push_back(local->settings->scope);
  Command request{.argv = *words, .captures_output = false, .grace = Milliseconds(50)};
  const auto outcome =
      co_await run_child(local->files, std::move(request), deadline_in(local->settings->fence_timeout));
  if (!outcome) co_return failure("fence_command could not be started: " + outcome.error());
  if (!outcome->success()) co_return failure("fence_command " + outcome->describe());
  co_return Outcome();
}

}  // namespace matriarch::postgres
