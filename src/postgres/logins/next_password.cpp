#include "postgres/logins/next_password.hpp"

#include <boost/asio/co_spawn.hpp>

#include "postgres/connection/connection.hpp"
#include "postgres/formats/recovery_settings.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

asio::awaitable<std::optional<std::string>> accepted_password(Conninfo conninfo, bool for_replication,
                                                              Deadline deadline) {
  if (for_replication) conninfo["replication"] = "1";
  conninfo["application_name"] = "Matriarch probe";  // no commit waits for this name
  const auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!connection) co_return std::nullopt;
  co_return (*connection)->password();
}

bool streams_with_two_passwords(const LocalServer& local) {
  const auto& upstream = local.configuration.upstream;
  return !local.closed && local.postgresql().replication.other.contains(kNextPassword) &&
         local.configuration.is_standby && upstream && !upstream->host.empty();
}

asio::awaitable<void> try_upstream(LocalServer& local, model::Upstream upstream, RewriteFiles rewrite) {
  Conninfo conninfo = upstream_conninfo(*local.settings, upstream, local.major_version());
  const auto accepted = co_await accepted_password(std::move(conninfo), true, deadline_in(model::Milliseconds(2'000)));
  if (!accepted || *accepted == local.configuration.upstream_takes || !streams_with_two_passwords(local)) co_return;
  local.configuration.upstream_takes = *accepted;
  if (!local.is_running()) co_return;  // the next start writes it
  const auto written = co_await rewrite(local);
  if (written) co_return;
  local.configuration.upstream_takes.clear();
  local.warn("could not apply the new password file: " + written.error().what);
}

// No event reports that another server has replayed an ALTER ROLE, so this polls. It does so rarely while the standby
// streams, since an open stream needs no password.
asio::awaitable<void> keep_trying_upstream(std::shared_ptr<LocalServer> local, RewriteFiles rewrite) {
  std::optional<model::Upstream> tried;
  Deadline tried_at{};
  while (streams_with_two_passwords(*local)) {
    const bool streams = local->board.now().replication_state == model::ReplicationState::kStreaming;
    const bool is_due = has_passed(tried_at + std::chrono::seconds(streams ? 60 : 1));
    if (local->is_running() && (is_due || tried != local->configuration.upstream)) {
      tried = local->configuration.upstream;
      model::Upstream upstream = tried.value_or(model::Upstream());
      tried_at = std::chrono::steady_clock::now();
      co_await try_upstream(*local, std::move(upstream), rewrite);
    }
    co_await sleep_for(model::Milliseconds(100));
  }
}

}  // namespace

asio::awaitable<Conninfo> with_accepted_password(LocalServer& local, Conninfo conninfo) {
  if (!conninfo.contains(kNextPassword)) co_return conninfo;
  const bool may_replicate =
      conninfo.contains("user") && conninfo.at("user") == local.postgresql().replication.username;
  const auto accepted = co_await accepted_password(conninfo, may_replicate, local.tool_deadline());
  if (accepted) conninfo["password"] = *accepted;
  co_return conninfo;
}

void watch_upstream_password(LocalServer& local, RewriteFiles rewrite) {
  if (!streams_with_two_passwords(local) || std::exchange(local.configuration.tries_passwords, true)) return;
  const auto shared = local.shared_from_this();
  // It throws only when the instance is closed.
  asio::co_spawn(local.executor, keep_trying_upstream(shared, rewrite),
                 [shared](const std::exception_ptr&) { shared->configuration.tries_passwords = false; });
}

Conninfo for_wal_receiver(const LocalServer& local, const Conninfo& conninfo) {
  const auto next = with_next_password(conninfo);
  return next && next->at("password") == local.configuration.upstream_takes ? *next : conninfo;
}

}  // namespace matriarch::postgres
