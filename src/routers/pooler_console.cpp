#include "routers/pooler_console.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "host/addresses.hpp"
#include "net/blocking.hpp"
#include "routers/connections.hpp"
#include "routers/files.hpp"
#include "system/file.hpp"

namespace matriarch::routers {
namespace {

using model::cell_of;
using model::number_of;

// Seconds, as SHOW CONFIG prints them. The first is PgBouncer's default, and no user is likely to choose the second.
constexpr std::string_view kLongWait = "120", kShortWait = "12.5";

model::HostPort peer_in(const model::ConsoleRow& row) {
  return {cell_of(row, "addr"), static_cast<std::uint16_t>(number_of(row, "port"))};
}

// Whether the pool, or the pools of its database or user together, have reached their limit of server connections.
bool waits_its_turn(const model::Pool& pool, const model::ConsoleRow& database, const PoolerState& state) {
  const auto is_used_up = [&](std::int64_t limit, std::string model::Pool::* shared) {
    std::int64_t taken = 0;
    for (const model::Pool& other : state.pools) taken += other.*shared == pool.*shared ? other.servers : 0;
    return limit > 0 && taken >= limit - limit / 10;  // server connections come and go meanwhile
  };
  const std::int64_t size = number_of(database, "pool_size");
  return (size > 0 && pool.servers >= size - size / 10) ||
         is_used_up(number_of(database, "max_connections"), &model::Pool::database) ||
         is_used_up(number_of(state.config, "max_user_connections"), &model::Pool::user);
}

}  // namespace

std::string wait_limit_for(const PoolerState& state, bool is_held) {
  std::string present = cell_of(state.config, "query_wait_timeout");
  if (present != kLongWait && present != kShortWait) return present;
  bool waits_in_vain = false;
  for (const model::Pool& pool : state.pools) {
    const auto database = std::ranges::find(state.databases, pool.database,
                                            [](const model::ConsoleRow& row) { return cell_of(row, "name"); });
    if (pool.waiting == 0 || database == state.databases.end()) continue;
    is_held = is_held || cell_of(*database, "paused") == "1";
    waits_in_vain = waits_in_vain || model::pools_sessions(state.config) || !waits_its_turn(pool, *database, state);
  }
  return std::string(waits_in_vain && !is_held ? kShortWait : kLongWait);
}

PoolerConsole::PoolerConsole(Client& client, const std::string& socket_directory, std::uint16_t port)
    : client_(client),
      socket_(fmt::format("{}/.s.PGSQL.{}", socket_directory, port)),
      port_(port),
      session_(client.open_session({{"host", socket_directory},
                                    {"port", std::to_string(port)},
                                    {"user", "pgbouncer"},
                                    {"dbname", "pgbouncer"}})) {}

bool PoolerConsole::runs() const {
  return system::exists(socket_);
}

model::Result<model::ConsoleTable> PoolerConsole::ask(const std::string& command) {
  auto answer = net::result_of(client_.io(), session_->ask(command, std::chrono::seconds(5)));
  if (!answer) return std::unexpected(fmt::format("{} failed in PgBouncer's console: {}", command, answer.error()));
  return std::move(*answer);
}

model::Result<void> PoolerConsole::tell(const std::string& command) {
  return ask(command).transform([](const model::ConsoleTable&) {});
}

model::Result<PoolerState> PoolerConsole::state() {
  std::vector<model::ConsoleTable> tables;
  for (const char* command : {"SHOW CONFIG", "SHOW POOLS", "SHOW DATABASES"}) {
    auto table = ask(command);
    if (!table) return std::unexpected(table.error());
    tables.push_back(std::move(*table));
  }
  return PoolerState{model::by_key(tables[0]), model::pools_in(tables[1]), std::move(tables[2])};
}

bool PoolerConsole::is_paused(const PoolerState& state) {
  const auto said = ask(model::question_of_pause(state.config));
  return said ? model::says_paused(*said) : model::says_paused(said.error());
}

model::Result<void> PoolerConsole::await_logins() {
  const auto logs_in = [](const model::ConsoleRow& pool) { return number_of(pool, "sv_login") > 0; };
  for (auto wait = client_.waiting(std::chrono::milliseconds(500), std::chrono::milliseconds(2)); wait.again();) {
    const auto pools = ask("SHOW POOLS");
    if (!pools) return std::unexpected(pools.error());
    if (std::ranges::none_of(*pools, logs_in)) break;
  }
  return {};
}

// The column `id` came with KILL_CLIENT, in 1.24. That command fails for a client that has already left, so a failure
// counts only if the client is still listed.
model::Result<void> PoolerConsole::end_clients(const model::ConsoleTable& clients) {
  std::map<std::string, std::string> failures;  // by id
  for (const model::ConsoleRow& client : clients) {
    if (client.contains("id")) {
      if (const auto ended = tell("KILL_CLIENT " + client.at("id")); !ended) failures[client.at("id")] = ended.error();
    } else if (cell_of(client, "addr") != "unix") {
      if (auto ended = end_connection_from(peer_in(client), port_); !ended) return ended;
    }
  }
  if (failures.empty()) return {};
  const auto left = ask("SHOW CLIENTS");
  if (!left) return std::unexpected(left.error());
  for (const model::ConsoleRow& client : *left) {
    if (failures.contains(cell_of(client, "id"))) return std::unexpected(failures.at(cell_of(client, "id")));
  }
  return {};
}

model::Result<void> PoolerConsole::end_clients_from(const std::vector<model::HostPort>& peers) {
  auto clients = ask("SHOW CLIENTS");
  if (!clients) return std::unexpected(clients.error());
  std::erase_if(*clients, [&](const model::ConsoleRow& row) { return !std::ranges::contains(peers, peer_in(row)); });
  return end_clients(*clients);
}

model::Result<void> PoolerConsole::free_clients_at(const std::vector<model::HostPort>& servers,
                                                   const model::HostPort& primary,
                                                   const std::vector<std::string>& readers) {
  auto stuck = ask("SHOW SERVERS");
  if (!stuck) return std::unexpected(stuck.error());
  // SHOW SERVERS shows addresses. For a server that is known by name, only the reload's close_needed mark identifies
  // it.
  std::erase_if(*stuck, [&](const model::ConsoleRow& row) {
    const auto may_be_it = [&](const model::HostPort& server) {
      return host::is_ip_address(server.host) ? peer_in(row) == server : peer_in(row) != primary;
    };
    return cell_of(row, "close_needed") != "1" || cell_of(row, "link").empty() ||
           std::ranges::contains(readers, cell_of(row, "database")) || std::ranges::none_of(servers, may_be_it);
  });
  if (stuck->empty()) return {};
  client_.tell("disconnecting {} clients from the former primary", stuck->size());
  std::set<std::string> links, databases;
  std::vector<model::HostPort> addresses;
  for (const model::ConsoleRow& server : *stuck) {
    links.insert(cell_of(server, "link"));
    databases.insert(cell_of(server, "database"));
    if (!std::ranges::contains(addresses, peer_in(server))) addresses.push_back(peer_in(server));
  }
  if (!stuck->front().contains("id")) {
    for (const model::HostPort& address : addresses) {
      if (const auto ended = end_connections_to(address); !ended) return std::unexpected(ended.error());
    }
    return {};
  }
  if (databases.contains(std::string(kLoginsDatabase))) {  // KILL_CLIENT finds no client that is logging in
    auto ended = tell(fmt::format("KILL {}", kLoginsDatabase));
    if (ended) ended = tell(fmt::format("RESUME {}", kLoginsDatabase));
    if (!ended) return ended;
  }
  auto clients = ask("SHOW CLIENTS");
  if (!clients) return std::unexpected(clients.error());
  std::erase_if(*clients, [&](const model::ConsoleRow& client) { return !links.contains(cell_of(client, "ptr")); });
  return end_clients(*clients);
}

model::Result<void> PoolerConsole::end_clients_of(const std::set<std::string>& users) {
  const auto config = ask("SHOW CONFIG");
  auto clients = config ? ask("SHOW CLIENTS") : config;
  if (!clients) return std::unexpected(clients.error());
  const bool has_sessions = model::pools_sessions(model::by_key(*config));
  std::erase_if(*clients, [&](const model::ConsoleRow& client) {
    return !users.contains(cell_of(client, "user")) || cell_of(client, "database") == "pgbouncer" ||
           (has_sessions && !cell_of(client, "link").empty());
  });
  if (!clients->empty()) client_.tell("disconnecting {} clients whose roles can no longer log in", clients->size());
  return end_clients(*clients);
}

}  // namespace matriarch::routers
