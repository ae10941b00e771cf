#include "postgres/health/dead_clients.hpp"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "postgres/local_server.hpp"
#include "system/silent_peers.hpp"

namespace matriarch::postgres {
namespace {

// Only a session that waits for its client: one that waits for a standby must not be ended, or its commit would show
// before the standby has it.
constexpr const char* kEndSilentSessions = R"(
SELECT host(client_addr), count(*) FILTER (WHERE pg_terminate_backend(pid)) FROM pg_stat_get_activity(NULL)
WHERE backend_type = 'client backend' AND wait_event_type = 'Client'
  AND (client_addr, client_port) IN (SELECT * FROM unnest($1::inet[], $2::int[]))
GROUP BY client_addr)";

asio::awaitable<Outcome> end_dead_clients(LocalServer& local, model::Milliseconds after) {
  auto look = [port = local.postgresql().port, after] { return system::silent_peers(port, after); };
  const auto peers = co_await on_file_thread(local.files, std::move(look));  // it may wait for a lock of the kernel
  if (!peers) co_return failure(peers.error().message());
  if (peers->empty()) co_return Outcome();
  std::vector<std::string> addresses, ports;
  for (const system::SilentPeer& peer : *peers) {
    addresses.push_back(peer.address);
    ports.push_back(std::to_string(peer.port));
  }
  const auto as_array = [](const auto& words) { return fmt::format("{{{}}}", fmt::join(words, ",")); };
  std::vector<std::string> parameters{as_array(addresses), as_array(ports)};
  const auto rows = co_await local.session.query(kEndSilentSessions, std::move(parameters), local.tool_deadline());
  if (!rows) co_return failure(rows.error().what);
  for (const Row& row : *rows)
    local.info(fmt::format("terminated {} sessions from {}, which no longer responds (matriarch.dead_client_after)",
                           row.at(1).value_or(""), row.at(0).value_or("")));
  co_return Outcome();
}

asio::awaitable<void> keep_ending_dead_clients(std::shared_ptr<LocalServer> local, model::Milliseconds after) {
  for (bool has_failed = false;;) {
    co_await sleep_for(std::max(after / 2, model::Milliseconds(1'000)));
    if (local->closed || local->settings->dynamic.dead_client_after != after) co_return;
    if (local->board.now().state != model::PostgresState::kRunning || local->settings->dynamic.pause) continue;
    const Outcome ended = co_await end_dead_clients(*local, after);
    if (!ended && !has_failed)
      local->warn("could not terminate the sessions of unreachable clients: " + ended.error().what);
    has_failed = !ended;
  }
}

}  // namespace

void watch_for_dead_clients(const std::shared_ptr<LocalServer>& local) {
  if (const auto after = local->settings->dynamic.dead_client_after; after > model::Milliseconds::zero())
    asio::co_spawn(local->executor, keep_ending_dead_clients(local, after), asio::detached);
}

}  // namespace matriarch::postgres
