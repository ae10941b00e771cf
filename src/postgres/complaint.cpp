#include "postgres/complaint.hpp"

#include <fcntl.h>

#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

using Complaint = std::string (*)(std::string_view log);

asio::awaitable<void> learn(std::shared_ptr<Site> site, Complaint complaint) {
  auto read = [log = site->server_log.log, data = site->data_directory(), complaint] {
    return complaint(log.end(data));
  };
  std::string text = co_await on_file_thread(site->files, std::move(read));
  const bool is_of_streaming = complaint == complaint_about_streaming_in;
  const bool lacks_wal = is_of_streaming && tells_of_missing_wal(text);
  const bool awaits_other = is_of_streaming && tells_of_other_timeline(text);
  const auto& now = site->board.now();
  if (now.complaint == text && now.upstream_lacks_wal == lacks_wal && now.awaits_other_timeline == awaits_other)
    co_return;
  if (!text.empty() && std::exchange(site->server_log.last_told, text) != text)
    site->journal.event(is_of_streaming ? "receives_nothing" : "postgres_said", {{"reason", text}});
  site->board.change([&](model::PostgresNode& node) {
    node.complaint = std::move(text);
    node.upstream_lacks_wal = lacks_wal;
    node.awaits_other_timeline = awaits_other;
  });
}

// What was written last may still be on its way through the process that copies it.
asio::awaitable<void> await_last_words(std::shared_ptr<Site> site) {
  if (!site->server_log.copier) co_return;
  asio::posix::stream_descriptor end(site->executor, ::fcntl(site->server_log.copier->get(), F_DUPFD_CLOEXEC, 0));
  (void)co_await wait_ready(end, asio::posix::stream_descriptor::wait_read, deadline_in(model::Milliseconds(300)));
}

}  // namespace

asio::awaitable<std::shared_ptr<system::Fd>> open_server_log(std::shared_ptr<Site> site) {
  if (site->server_log.copier) (void)system::try_reap(*site->server_log.copier);  // it ended with the last server
  site->server_log.copier.reset();
  auto open = [log = site->server_log.log] { return std::make_shared<ServerLog::Opened>(log.open()); };
  const auto opened = co_await on_file_thread(site->files, std::move(open));
  if (!opened->trouble.empty())
    site->warn("the end of PostgreSQL's log is not kept, so that status cannot show it: " + opened->trouble);
  if (opened->copier.pidfd) site->server_log.copier = std::move(opened->copier.pidfd);
  co_return std::make_shared<system::Fd>(std::move(opened->stderr_of_server));
}

asio::awaitable<void> learn_why_it_ended(std::shared_ptr<Site> site) {
  co_await await_last_words(site);
  co_await learn(site, complaint_in);
}

asio::awaitable<void> learn_why_it_receives_nothing(std::shared_ptr<Site> site) {
  return learn(std::move(site), complaint_about_streaming_in);
}

asio::awaitable<void> learn_what_it_refuses(Site& site, Deadline deadline) {
  // What waits for a restart "could not be applied" either.
  std::string sql =
      "SELECT COALESCE(f.name || ' = ' || pg_catalog.quote_literal(f.setting), f.sourcefile || ' line ' || "
      "f.sourceline, 'postgresql.conf') || ': ' || f.error FROM pg_catalog.pg_file_settings f "
      "WHERE f.error IS NOT NULL AND NOT EXISTS (SELECT FROM pg_catalog.pg_settings s WHERE s.context = 'postmaster' "
      "AND (pg_catalog.lower(s.name) = pg_catalog.lower(f.name) OR f.error LIKE '%\"' || s.name || '\"%')) "
      "UNION ALL SELECT 'pg_hba.conf line ' || line_number || ': ' || error FROM pg_catalog.pg_hba_file_rules "
      "WHERE error IS NOT NULL AND type IS NULL LIMIT 1";
  const auto rows = co_await site.session.query(std::move(sql), deadline);
  if (!rows) co_return site.warn("could not ask whether the server takes its files: " + rows.error().what);
  std::string cause = rows->empty() ? "" : rows->front().front().value_or("");
  if (const std::string login = site.session.refusal_of_new_login(); cause.empty() && !login.empty()) {
    cause = "the agent's new login (postgresql.authentication.superuser, use_unix_socket): " + login;
  }
  const std::string refused = cause.empty() ? "" : "the next start would fail because of " + cause;
  if (std::exchange(site.of_configuration.refused, refused) == refused) co_return;
  if (!refused.empty()) site.journal.event("setting_refused", {{"reason", refused}});
  forget_complaint(site);
}

void note_if_not_let_in(Site& site, std::string_view error) {
  const auto words = error.find("FATAL:");
  const bool is_passing = error.find("the database system is") != std::string_view::npos ||
                          error.find("terminating ") != std::string_view::npos;
  if (words == std::string_view::npos || is_passing) return;
  const std::string_view said = error.substr(words, error.find('\n', words) - words);
  site.board.change(
      [&](model::PostgresNode& node) { node.complaint = "the agent is not let in: " + std::string(said); });
}

void forget_complaint(Site& site) {
  const auto& now = site.board.now();
  if (now.is_primary || now.replication_state == model::ReplicationState::kStreaming) site.server_log.last_told.clear();
  if (site.board.now().complaint == site.of_configuration.refused) return;
  site.board.change([&](model::PostgresNode& node) {
    node.complaint = site.of_configuration.refused;
    node.upstream_lacks_wal = node.awaits_other_timeline = false;
  });
}

}  // namespace matriarch::postgres
