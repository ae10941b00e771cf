#include "postgres/lifecycle/blockers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <csignal>
#include <string>
#include <vector>

#include "model/backoff.hpp"
#include "model/letter_case.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"
#include "postgres/process/backends.hpp"
#include "postgres/process/fence.hpp"
#include "postgres/process/server_process.hpp"

namespace matriarch::postgres {
namespace {

// ---- sessions -------------------------------------------------------------------------------------------------------

// The first columns of a query over pg_stat_activity, which it calls `a`.
constexpr const char* kSessionColumns = "a.pid, a.usename, a.application_name, a.datname";
constexpr std::size_t kSessionColumnCount = 4;

model::ClientSession session_in(const Row& row) {
  return {.pid = to_number<int>(row[0].value_or("")).value_or(0),
          .user = row[1].value_or(""),
          .application = row[2].value_or(""),
          .database = row[3].value_or("")};
}

// Logs them, and records the event `sessions_ended`.
void tell_sessions_ended(LocalServer& local, const std::vector<model::ClientSession>& sessions,
                         const std::string& reason) {
  if (sessions.empty()) return;
  const std::string who = model::to_text(sessions);
  local.warn(fmt::format("terminating sessions ({}): {}", reason, who));
  local.journal.event("sessions_ended", {{"sessions", who}, {"reason", reason}});
}

// ---- a stop ---------------------------------------------------------------------------------------------------------

// The timeouts of docs/reference/sessions.md.
constexpr model::Milliseconds kForConsumer{100}, kForReceiver{1'000}, kForReceiverAtMost{5'000}, kForOtherSite{10'000};
constexpr model::Milliseconds kForMemberAtMost{30'000};

enum class StopStage { kSessionsEnd, kSendersFinish, kCheckpoint, kCheckpointIsSent };

// Watches one stop.
class StopWatch {
 public:
  StopWatch(LocalServer& local, StopBlockers& blockers) : local_(local), blockers_(blockers) {}

  // One check of the server's processes. Returns the sessions that were told to exit and have not done so in time.
  asio::awaitable<std::vector<model::ClientSession>> look(Backends backends) {
    checkpoint_moved_at_ = note(backends.checkpointer).moved_at;
    end_silent_callers(backends.unnamed);
    bool member_catches_up = false;
    for (const Backend& sender : backends.senders)
      member_catches_up |= age_of(note(sender).moved_at) < kForReceiver && is_of_member(sender);
    std::erase_if(backends.senders, [&](const Backend& sender) { return is_of_member(sender); });
    if (backends.sessions.empty() && !backends.senders.empty()) {
      co_await learn_stage();
      end_late_senders(backends.senders);
    }
    std::vector<model::ClientSession> stuck;
    for (const Backend& session : backends.sessions) {
      // Each session has its own clock, because a connection that is being rejected also exists for a moment.
      Watched& watched = note(session);
      if (!watched.told_at) watched.told_at = now();
      if (has_had_its_time(watched)) stuck.push_back(client_of(session).session);
    }
    for (const Backend& sender : backends.senders) {
      if (has_had_its_time(note(sender))) stuck.push_back(client_of(sender).session);
    }
    if (member_catches_up && age_of(stage_since_) < kForMemberAtMost) stuck.clear();
    co_return stuck;
  }

 private:
  struct Watched {
    std::string progress;
    Deadline moved_at{}, awaited_disk_at{};
    std::optional<Deadline> told_at;
  };
  static Deadline now() { return std::chrono::steady_clock::now(); }
  static Deadline::duration age_of(Deadline moment) { return now() - moment; }

  Watched& note(const Backend& backend) {
    Watched& watched = watched_[backend.process.pid];
    if (backend.process.state == 'D') watched.moved_at = watched.awaited_disk_at = now();
    if (std::exchange(watched.progress, backend.progress) != backend.progress) watched.moved_at = now();
    return watched;
  }

  // A process that has recently waited for the disk is given more time: no signal ends such a wait, and a process that
  // is removing its files is already exiting.
  bool has_had_its_time(const Watched& watched) const {
    const model::DynamicSettings& dynamic = local_.settings->dynamic;
    const auto time = std::max(model::kSessionEndsWithin,
                               dynamic.synchronous() ? dynamic.primary_stop_timeout : model::Milliseconds(0));
    return watched.told_at && age_of(*watched.told_at) >= time &&
           age_of(watched.awaited_disk_at) >= model::Milliseconds(1000);
  }

  ConnectedClient client_of(const Backend& backend) const {
    const auto known = blockers_.clients.find(backend.process.pid);
    return known != blockers_.clients.end() ? known->second : ConnectedClient{.session = {.pid = backend.process.pid}};
  }

  bool is_of_member(const Backend& sender) const {
    const model::ClientSession session = client_of(sender).session;
    const auto is_it = [&](const auto& member) {
      return model::equal_without_case(member.first.text, session.application);
    };
    return session.database.empty() && local_.cluster && std::ranges::any_of(local_.cluster->members, is_it);
  }

  void enter(StopStage stage) {
    if (std::exchange(stage_, stage) != stage) stage_since_ = now();
  }

  asio::awaitable<void> learn_stage() {
    if (stage_ == StopStage::kSessionsEnd) enter(StopStage::kSendersFinish);
    if (stage_ == StopStage::kCheckpointIsSent || age_of(stage_since_) < kForConsumer) co_return;
    const auto read = co_await read_control_data(local_);
    if (!read) co_return;  // the stage stays
    const model::ControlData& control = *local_.board.now().control;
    if (control.was_cleanly_shut_down())
      enter(StopStage::kCheckpointIsSent);
    else if (control.cluster_state == "shutting down")
      enter(StopStage::kCheckpoint);
  }

  // A receiver's time does not run while a checkpoint is written, including one that began before the shutdown.
  bool is_late(const ConnectedClient& client, const Watched& sender) const {
    if (stage_ == StopStage::kCheckpoint) return false;
    if (!client.session.database.empty()) return age_of(stage_since_) >= kForConsumer;
    const Deadline since = std::max(stage_since_, checkpoint_moved_at_);
    const auto silence = age_of(std::max(since, sender.moved_at));
    const bool may_be_a_member = client.session.user.empty();
    if (blockers_.another_site_takes_over || may_be_a_member) return silence >= kForOtherSite;
    if (age_of(since) >= kForReceiverAtMost) return true;
    return stage_ == StopStage::kCheckpointIsSent ? silence >= kForReceiver
                                                  : client.is_behind && silence >= kForConsumer;
  }

  // The postmaster does not signal a connection that arrived after the shutdown began, but waits for it. That takes
  // authentication_timeout if the connection came through a virtual IP that has moved since.
  void end_silent_callers(const std::vector<Backend>& unnamed) {
    for (const Backend& backend : unnamed) {
      if (age_of(note(backend).moved_at) >= kForReceiver) signal_process(backend.process, SIGTERM);
    }
  }

  // No session is left by now, so no commit waits for any of these senders. The signal is repeated, for a sender that
  // blocks while sending its final error.
  void end_late_senders(const std::vector<Backend>& senders) {
    std::vector<model::ClientSession> ended;
    for (const Backend& backend : senders) {
      Watched& sender = note(backend);
      if (!sender.told_at && !is_late(client_of(backend), sender)) continue;
      const bool was_there = signal_process(backend.process, SIGTERM);
      if (!was_there || sender.told_at) continue;
      sender.told_at = now();
      ended.push_back(client_of(backend).session);
    }
    tell_sessions_ended(local_, ended,
                        "PostgreSQL is shutting down, and they have not acknowledged the end of its WAL");
  }

  LocalServer& local_;
  StopBlockers& blockers_;
  StopStage stage_ = StopStage::kSessionsEnd;
  Deadline stage_since_ = now();
  Deadline checkpoint_moved_at_{};
  std::map<int, Watched> watched_;
};

// Whether the server has rows that a kill would lose. If so, this reports which sessions the shutdown waits for.
asio::awaitable<bool> waits_for_unlogged_rows(LocalServer& local, std::vector<model::ClientSession> stuck,
                                              Deadline until) {
  auto look = [path = local.data_directory()] { return has_unlogged_rows(path); };
  const bool has_rows = co_await on_file_thread(local.files, std::move(look));
  if (!has_rows) co_return false;
  const std::string says = fmt::format(
      "the shutdown waits up to {} s more for these sessions to exit, because killing PostgreSQL would empty its "
      "unlogged tables: {}",
      std::chrono::ceil<std::chrono::seconds>(left_until(until)).count(), model::to_text(stuck));
  local.warn(says);
  note_complaint(local, {model::TroubleKind::kStopWaits, says});
  co_return true;
}

// ---- replay ---------------------------------------------------------------------------------------------------------

// For a lock, pg_locks shows the holder; pg_blocking_pids() does not know the startup process. For a snapshot, a buffer
// pin or a tablespace nothing shows the blocker, so the oldest transaction is terminated first. Transactions with the
// same snapshot in the same database conflict alike.
constexpr const char* kBlockersQuery = R"(
WITH startup AS (
  SELECT pid, wait_event_type = 'Lock' AS for_lock, wait_event = 'RecoveryConflictSnapshot' AS for_snapshot
  FROM pg_catalog.pg_stat_get_activity(NULL) WHERE backend_type = 'startup'
  AND (wait_event_type IN ('Lock', 'BufferPin') OR wait_event ~ '^(RecoveryConflict|BufferCleanup)')),
locks AS (SELECT * FROM pg_catalog.pg_locks WHERE locktype = 'relation')
SELECT {}, pg_catalog.pg_last_wal_replay_lsn(),
  for_lock OR a.pid = pg_catalog.first_value(a.pid) OVER oldest OR (for_snapshot
    AND a.backend_xmin = pg_catalog.first_value(a.backend_xmin) OVER oldest
    AND a.datid = pg_catalog.first_value(a.datid) OVER oldest)
FROM startup, pg_catalog.pg_stat_activity a
WHERE a.pid <> pg_catalog.pg_backend_pid() AND a.datid IS NOT NULL AND a.backend_type <> 'parallel worker' AND CASE
  WHEN for_lock THEN a.pid IN (SELECT held.pid FROM locks held JOIN locks wanted USING (database, relation)
    WHERE held.granted AND NOT wanted.granted AND wanted.pid = startup.pid)
  WHEN for_snapshot THEN a.backend_xmin IS NOT NULL
  ELSE a.backend_xmin IS NOT NULL OR a.xact_start IS NOT NULL END
WINDOW oldest AS (ORDER BY pg_catalog.age(a.backend_xmin) DESC NULLS LAST, a.xact_start, a.pid)
ORDER BY pg_catalog.row_number() OVER oldest)";

struct Conflict {
  std::string at;                              // the position of replay
  std::vector<model::ClientSession> suspects;  // all of them, in order
  std::vector<model::ClientSession> next;      // to be ended now
  std::string error;                           // why nothing is known
};

asio::awaitable<Conflict> ask_for_conflict(LocalServer& local, Deadline deadline) {
  const auto rows = co_await local.session.query(fmt::format(kBlockersQuery, kSessionColumns), deadline);
  Conflict conflict;
  if (!rows) {
    conflict.error = rows.error().what;
    co_return conflict;
  }
  for (const Row& row : *rows) {
    conflict.at = row[kSessionColumnCount].value_or("");
    conflict.suspects.push_back(session_in(row));
    if (row[kSessionColumnCount + 1] == "t") conflict.next.push_back(session_in(row));
  }
  co_return conflict;
}

// Between two checks for a conflicting snapshot, the startup process sleeps for up to a second
// (WaitExceedsMaxStandbyDelay). Until it has checked again, its wait event blames a session that may be gone.
asio::awaitable<void> let_replay_look_again(LocalServer& local) {
  const auto startup = local.is_running() ? ServerProcess::startup_of(local.postmaster.process->pid) : std::nullopt;
  if (!startup) co_return;
  startup->wake();
  const Deadline deadline = deadline_in(model::Milliseconds(200));
  do {
    co_await sleep_for(model::Milliseconds(2));
  } while (startup->is_busy() && !has_passed(deadline));
}

// Repeats the signal: a session that cannot send its last message to a client that does not read needs a second one.
// False if some are still there at the deadline.
asio::awaitable<bool> end_sessions(LocalServer& local, std::vector<model::ClientSession> sessions) {
  std::vector<int> pids;
  pids.reserve(sessions.size());
  for (const auto& session : sessions) pids.push_back(session.pid);
  const std::string sql = fmt::format(
      "SELECT pg_catalog.pg_terminate_backend(pid) FROM pg_catalog.pg_stat_get_activity(NULL) WHERE pid IN ({})",
      fmt::join(pids, ","));
  const auto server = local.postmaster.process;
  const Deadline deadline = deadline_in(model::kSessionEndsWithin);
  for (model::Backoff backoff(model::Milliseconds(2), model::Milliseconds(100)); !has_passed(deadline);) {
    if (local.closed || local.postmaster.process != server) co_return true;
    const auto left = co_await local.session.query(sql, deadline_in(model::Milliseconds(1000)));
    if (left && left->empty()) co_return true;
    co_await sleep_for(backoff.after_failure());
  }
  co_return false;
}

// Kills the server if its promotion is blocked by sessions that do not exit, since nothing else removes them. The rules
// then continue as after a crash.
asio::awaitable<void> fence_held_promotion(LocalServer& local, std::string held_at) {
  const Conflict conflict = co_await ask_for_conflict(local, deadline_in(model::Milliseconds(1000)));
  if (conflict.at != held_at || !local.is_running() || local.board.now().role != model::PostgresRole::kPromoted)
    co_return;
  tell_sessions_ended(local, conflict.next, "they block the promotion and do not exit, so PostgreSQL is being killed");
  const auto killed = co_await kill_server(*local.postmaster.process, local.directory.real_path,
                                           deadline_in(model::kSessionEndsWithin));
  if (!killed) local.warn(killed.error());
}

bool streams(const LocalServer& local) {
  return local.board.now().replication_state == model::ReplicationState::kStreaming;
}

// A new stream triggers the rules, and they repeat their request if the stream was not what they needed.
bool is_still_wanted(const LocalServer& local) {
  return !local.closed && local.is_running() && !local.board.now().is_primary &&
         !has_passed(local.freeing_replay->until) && (local.freeing_replay->had_stream || !streams(local));
}

// PostgreSQL has no event for a conflict, so this polls. Sessions are terminated only when replay has checked again,
// and still waits for the same ones.
asio::awaitable<void> keep_replay_free(std::shared_ptr<LocalServer> local) {
  Conflict before;
  while (is_still_wanted(*local)) {
    const Conflict conflict = co_await ask_for_conflict(*local, deadline_in(model::Milliseconds(1000)));
    const bool lasts = conflict.at == before.at && conflict.next == before.next;
    if (!conflict.error.empty() && before.error.empty())
      local->warn("could not determine which sessions block replay, so none was terminated: " + conflict.error);
    before = conflict;
    if (conflict.next.empty()) {
      co_await sleep_for(model::Milliseconds(25));
      continue;
    }
    if (lasts) {
      tell_sessions_ended(*local, conflict.next, "they may be blocking replay, and " + local->freeing_replay->reason);
      const bool have_ended = co_await end_sessions(*local, conflict.next);
      if (!have_ended) co_await fence_held_promotion(*local, conflict.at);
    }
    co_await let_replay_look_again(*local);
  }
  local->freeing_replay.reset();
}

}  // namespace

asio::awaitable<std::map<int, ConnectedClient>> connected_clients(LocalServer& local, Deadline deadline) {
  std::string sql = fmt::format(
      "SELECT {}, CASE WHEN pg_catalog.pg_is_in_recovery() THEN pg_catalog.pg_last_wal_replay_lsn() "
      "ELSE pg_catalog.pg_current_wal_flush_lsn() END - w.sent_lsn > 256 * 1024 "
      "FROM pg_catalog.pg_stat_activity a LEFT JOIN pg_catalog.pg_stat_get_wal_senders() w USING (pid)",
      kSessionColumns);
  const auto rows = co_await local.session.query(std::move(sql), deadline);
  std::map<int, ConnectedClient> clients;
  // Without an answer, the last status at least identifies the members.
  for (const model::WalSender& sender : local.board.now().wal_senders) {
    clients[sender.pid].session = {
        .pid = sender.pid, .user = sender.usename, .application = sender.application_name.text};
  }
  if (!rows) co_return clients;
  for (const Row& row : *rows) {
    const ConnectedClient client{.session = session_in(row), .is_behind = row[kSessionColumnCount] == "t"};
    clients[client.session.pid] = client;
  }
  co_return clients;
}

asio::awaitable<void> keep_stop_free(std::shared_ptr<LocalServer> local, ProcessId postmaster,
                                     std::shared_ptr<StopBlockers> blockers) {
  StopWatch watch(*local, *blockers);
  const Deadline is_long_from = deadline_in(model::Milliseconds(500));
  Deadline kill_from = deadline_in(blockers->to_keep_unlogged_rows);
  bool has_looked_for_rows = false;
  std::vector<model::ClientSession> stuck;
  while (stuck.empty() || !has_passed(kill_from)) {
    co_await sleep_for(model::Milliseconds(has_passed(is_long_from) ? 100 : 20));
    if (local->closed || !local->postmaster.is(postmaster)) co_return;
    Backends backends = backends_of(postmaster.pid);
    stuck = co_await watch.look(std::move(backends));
    if (stuck.empty() || has_passed(kill_from) || std::exchange(has_looked_for_rows, true)) continue;
    const bool waits = co_await waits_for_unlogged_rows(*local, stuck, kill_from);
    if (!waits) kill_from = {};
  }
  if (!local->postmaster.is(postmaster)) co_return;
  // The server is killed instead of signalling the session, because a cancelled wait for a synchronous standby reports
  // COMMIT.
  tell_sessions_ended(*local, stuck, "they block the shutdown and do not exit, so PostgreSQL is being killed");
  blockers->was_fenced = true;
  const auto killed =
      co_await kill_server(postmaster, local->directory.real_path, deadline_in(model::kSessionEndsWithin));
  if (!killed) local->warn(killed.error());
}

asio::awaitable<void> learn_replay_blockers(LocalServer& local, Deadline deadline) {
  Conflict conflict = co_await ask_for_conflict(local, deadline);
  local.board.change([&](model::PostgresNode& node) { node.replay_blockers = std::move(conflict.suspects); });
}

asio::awaitable<void> end_overlong_reports(LocalServer& local) {
  const auto settings = local.settings;
  const auto longest = settings->dynamic.read_only.find(settings->name);
  if (longest == settings->dynamic.read_only.end()) co_return;
  std::string sql = fmt::format(
      "SELECT {}, pg_catalog.pg_terminate_backend(a.pid) FROM pg_catalog.pg_stat_activity a "
      "WHERE pg_catalog.pg_is_in_recovery() AND a.backend_type = 'client backend' "
      "AND a.xact_start < pg_catalog.now() - interval '{} ms'",
      kSessionColumns, longest->second.count());
  const auto rows = co_await local.session.query(std::move(sql), local.tool_deadline());
  if (!rows) co_return local.warn("could not check for reporting queries that have run too long: " + rows.error().what);
  std::vector<model::ClientSession> ended;
  for (const Row& row : *rows) ended.push_back(session_in(row));
  tell_sessions_ended(local, ended,
                      "they have held back vacuum on the primary for longer than `read-only --longest-report`");
}

void free_replay(const std::shared_ptr<LocalServer>& local, std::string reason) {
  const bool is_under_way = local->freeing_replay.has_value();
  local->freeing_replay = FreeingReplay{
      .reason = std::move(reason), .until = deadline_in(model::kFreeReplayFor), .had_stream = streams(*local)};
  if (!is_under_way) asio::co_spawn(local->executor, keep_replay_free(local), asio::detached);
}

}  // namespace matriarch::postgres
