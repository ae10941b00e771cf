#include "postgres/health/complaint.hpp"

#include <fcntl.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "model/server_log.hpp"
#include "postgres/formats/log_formats.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/formats/recovery_settings.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

using model::Topic;
using model::TroubleKind;

using Complaint = std::string (*)(std::string_view log);

asio::awaitable<std::string> read_complaint(LocalServer& local, Complaint complaint) {
  auto read = [log = local.server_log.log, data = local.data_directory(), complaint] {
    return complaint(log.end(data));
  };
  co_return co_await on_file_thread(local.files, std::move(read));
}

struct Diagnosis {
  std::string text;
  TroubleKind kind = TroubleKind::kReceivesNothing;
  bool lacks_wal = false, awaits_other_timeline = false;
};

void show_diagnosis(LocalServer& local, const char* event, const Diagnosis& found) {
  if (!found.text.empty() && std::exchange(local.server_log.last_told, found.text) != found.text)
    local.journal.event(event, {{"reason", found.text}});
  note_complaint(local, {found.kind, found.text});
  const auto& now = local.board.now();
  if (now.upstream_lacks_wal == found.lacks_wal && now.awaits_other_timeline == found.awaits_other_timeline) return;
  local.board.change([&](model::PostgresNode& node) {
    node.upstream_lacks_wal = found.lacks_wal;
    node.awaits_other_timeline = found.awaits_other_timeline;
  });
}

// The upstream's answer takes precedence. The log adds what only the server knows, and is used while there is no
// answer.
Diagnosis diagnose_streaming(const UpstreamAnswer& answer, const std::string& logged) {
  Diagnosis found{.text = logged.empty() ? answer.says : logged,
                  .kind = kind_of_complaint(logged, TroubleKind::kReceivesNothing),
                  .lacks_wal = tells_of_missing_wal(logged),
                  .awaits_other_timeline = tells_of_other_timeline(logged)};
  switch (answer.kind) {
    case UpstreamAnswer::Kind::kUnknown:
      break;
    case UpstreamAnswer::Kind::kSilent:
      found.kind = TroubleKind::kUpstreamSilent;
      break;
    case UpstreamAnswer::Kind::kServes:
      found.lacks_wal = found.lacks_wal && found.awaits_other_timeline;
      break;
    case UpstreamAnswer::Kind::kOtherHistory:
      found.awaits_other_timeline = true;
      break;
    case UpstreamAnswer::Kind::kLacksWal:
      if (!std::exchange(found.lacks_wal, true)) found.text = answer.says;
      break;
  }
  return found;
}

asio::awaitable<void> run_probe(std::shared_ptr<LocalServer> local, std::shared_ptr<UpstreamProbe> probe) {
  constexpr model::Milliseconds kBetweenProbes{5'000};
  Conninfo conninfo = upstream_conninfo(*local->settings, probe->upstream, local->major_version());
  const model::Timeline timeline = local->board.now().replica_timeline;
  probe->answer = co_await probe_upstream(std::move(conninfo), timeline, probe->position, local->tool_deadline());
  probe->again_at = deadline_in(kBetweenProbes);
  if (!local->closed && local->observed.probe == probe) co_await learn_why_it_receives_nothing(local);
}

// The last answer for this upstream and position. The next one is fetched in the background, because health checks wait
// for the caller.
UpstreamAnswer answer_of_upstream(const std::shared_ptr<LocalServer>& local) {
  const auto& node = local->board.now();
  // Until a receiver was started, the archive may have all that is needed.
  if (!node.upstream || node.upstream->host.empty() || !node.received.known() || !node.replica_timeline.known())
    return {};
  auto& probe = local->observed.probe;
  if (!probe || probe->upstream != *node.upstream || probe->position != node.lsn) {
    probe = std::make_shared<UpstreamProbe>(UpstreamProbe{.upstream = *node.upstream, .position = node.lsn});
  }
  if (has_passed(probe->again_at)) {
    probe->again_at = kNever;
    asio::co_spawn(local->executor, run_probe(local, probe), asio::detached);
  }
  return probe->answer;
}

// The server's last lines may still be on their way through the process that copies its log.
asio::awaitable<void> await_last_words(std::shared_ptr<LocalServer> local) {
  if (!local->server_log.copier) co_return;
  asio::posix::stream_descriptor end(local->executor, ::fcntl(local->server_log.copier->get(), F_DUPFD_CLOEXEC, 0));
  (void)co_await wait_ready(end, asio::posix::stream_descriptor::wait_read, deadline_in(model::Milliseconds(300)));
}

std::optional<system::LogPlace> place_of_log(const model::Settings& settings) {
  const auto size = static_cast<std::uint64_t>(settings.dynamic.server_log_size);
  if (size == 0) return std::nullopt;
  return system::LogPlace{.directory = model::server_log_directory(settings), .most_bytes = size};
}

}  // namespace

asio::awaitable<std::shared_ptr<system::Fd>> open_server_log(std::shared_ptr<LocalServer> local) {
  if (local->server_log.copier) (void)system::try_reap(*local->server_log.copier);  // it ended with the last server
  local->server_log.copier.reset();
  const auto place = place_of_log(*local->settings);
  auto open = [log = local->server_log.log, place] { return std::make_shared<ServerLog::Opened>(log.open(place)); };
  const auto opened = co_await on_file_thread(local->files, std::move(open));
  if (!opened->trouble.empty())
    local->warn("cannot keep the most recent lines of PostgreSQL's log, so `matriarch status` cannot show them: " +
                opened->trouble);
  if (opened->copier.pidfd && place) local->info("PostgreSQL logs to " + place->directory + ": see `matriarch logs`");
  if (opened->copier.pidfd) local->server_log.copier = std::move(opened->copier.pidfd);
  co_return std::make_shared<system::Fd>(std::move(opened->stderr_of_server));
}

asio::awaitable<bool> resume_server_log(LocalServer& local) {
  if (!local.postmaster.process) co_return false;
  auto resume = [log = local.server_log.log, pid = local.postmaster.process->pid,
                 place = place_of_log(*local.settings)] {
    return std::make_shared<system::SystemResult<system::Child>>(log.resume(pid, place));
  };
  const auto resumed = co_await on_file_thread(local.files, std::move(resume));
  if (!*resumed)
    local.warn("PostgreSQL's log output is being lost, because a process to write it could not be started: " +
               resumed->error().message());
  if (!*resumed || !(*resumed)->pidfd) co_return false;
  local.warn("the process that writes PostgreSQL's log had exited and was restarted; some lines may be missing");
  if (local.server_log.copier) (void)system::try_reap(*local.server_log.copier);
  local.server_log.copier = std::move((*resumed)->pidfd);
  co_return true;
}

asio::awaitable<void> learn_why_it_ended(std::shared_ptr<LocalServer> local) {
  co_await await_last_words(local);
  const std::string logged = co_await read_complaint(*local, complaint_in);
  show_diagnosis(*local, "postgres_said", {.text = logged, .kind = kind_of_complaint(logged, TroubleKind::kEnded)});
}

asio::awaitable<void> learn_why_it_receives_nothing(std::shared_ptr<LocalServer> local) {
  const std::string logged = co_await read_complaint(*local, complaint_about_streaming_in);
  const auto& status = local->observed.status;
  if (!status || !status->in_recovery) co_return;
  if (status->replay_held_by.empty())
    co_return show_diagnosis(*local, "receives_nothing", diagnose_streaming(answer_of_upstream(local), logged));
  const std::string held =
      "replay is waiting (" + status->replay_held_by + "): streaming resumes once the local WAL has been replayed";
  show_diagnosis(*local, "receives_nothing", {.text = held});
}

asio::awaitable<void> learn_what_it_refuses(LocalServer& local, Deadline deadline) {
  // A setting that waits for a restart also shows as an error ("could not be applied"), and is left out.
  std::string sql =
      "SELECT COALESCE(f.name || ' = ' || pg_catalog.quote_literal(f.setting), f.sourcefile || ' line ' || "
      "f.sourceline, 'postgresql.conf') || ': ' || f.error FROM pg_catalog.pg_file_settings f "
      "WHERE f.error IS NOT NULL AND NOT EXISTS (SELECT FROM pg_catalog.pg_settings s WHERE s.context = 'postmaster' "
      "AND (pg_catalog.lower(s.name) = pg_catalog.lower(f.name) OR f.error LIKE '%\"' || s.name || '\"%')) "
      "UNION ALL SELECT 'pg_hba.conf line ' || line_number || ': ' || COALESCE(error, 'see the log of PostgreSQL') "
      "FROM pg_catalog.pg_hba_file_rules WHERE type IS NULL LIMIT 1";
  const auto rows = co_await local.session.query(std::move(sql), deadline);
  if (!rows) co_return local.warn("could not check PostgreSQL's configuration files for errors: " + rows.error().what);
  std::string cause = rows->empty() ? "" : rows->front().front().value_or("");
  if (cause.empty()) cause = local.configuration.rejected_alteration;
  if (const std::string login = local.session.refusal_of_new_login(); cause.empty() && !login.empty()) {
    cause = "the agent's new connection settings (postgresql.authentication.superuser, use_unix_socket): " + login;
  }
  const std::string refused =
      cause.empty() ? describe_rejected(local.configuration.rejected) : "the next start would fail because of " + cause;
  const bool is_new = std::exchange(local.of_configuration.refused, refused) != refused;
  if (is_new && !refused.empty()) local.journal.event("setting_refused", {{"reason", refused}});
  note_troubles(local, Topic::kNextStart, {{TroubleKind::kSettingRefused, refused}});
}

// Class 57 comes from a server that is starting or stopping, and class 40 from a recovery conflict. Both are transient.
void note_if_not_let_in(LocalServer& local, const QueryError& error) {
  const std::string& code = error.sqlstate;
  const std::string said = plain_message(error.what);
  if (code.empty() || code.starts_with("57") || code.starts_with("40") || !said.starts_with("FATAL:")) return;
  const TroubleKind kind = code == kTooManyConnections ? TroubleKind::kNoFreeConnection
                           : code == kNoSuchDatabase   ? TroubleKind::kNoDatabase
                                                       : TroubleKind::kNotLetIn;
  note_complaint(local, {kind, "PostgreSQL refuses the agent's connection: " + said});
}

void forget_complaint(LocalServer& local) {
  local.observed.probe.reset();
  const auto& now = local.board.now();
  if (now.is_primary || now.replication_state == model::ReplicationState::kStreaming)
    local.server_log.last_told.clear();
  show_diagnosis(local, "", {});
}

}  // namespace matriarch::postgres
