// The router agent's commands to PgBouncer. PgBouncer has no health checks, and does not tell a waiting client that the
// server rejects it, so its clients would otherwise wait for minutes.
#pragma once

#include <set>

#include "model/pooler_tables.hpp"
#include "model/settings.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {

struct PoolerState {
  model::ConsoleRow config;
  std::vector<model::Pool> pools;
  model::ConsoleTable databases;
};

// The query_wait_timeout that PgBouncer should have now. A client waits long during a pause or a change of primary
// (`is_held`), and for its turn in a transaction pool. If no connection is available for it, or the server rejects it,
// the client gets an error within 15 s. A value that the user has set is kept. Pure.
std::string wait_limit_for(const PoolerState& state, bool is_held);

// Over its Unix socket, PgBouncer lets its own user in without a password.
class PoolerConsole {
 public:
  PoolerConsole(Client& client, const std::string& socket_directory, std::uint16_t port);

  bool runs() const;
  model::Result<model::ConsoleTable> ask(const std::string& command);
  model::Result<void> tell(const std::string& command);
  model::Result<PoolerState> state();
  bool is_paused(const PoolerState& state);
  // Waits briefly for PgBouncer's pending connection attempts to the server. If RECONNECT or RELOAD aborts one,
  // PgBouncer counts it as failed, and rejects the waiting clients.
  model::Result<void> await_logins();

  // Disconnects the clients that are connected to one of these servers, after a RELOAD that has named `primary`.
  // `readers`: databases that may still point to those servers.
  model::Result<void> free_clients_at(const std::vector<model::HostPort>& servers, const model::HostPort& primary,
                                      const std::vector<std::string>& readers);
  // Disconnects the clients of these users, except those with a session of their own, which PostgreSQL would keep too.
  model::Result<void> end_clients_of(const std::set<std::string>& users);
  // Disconnects the clients at these addresses. Before 1.24 this needs CAP_NET_ADMIN.
  model::Result<void> end_clients_from(const std::vector<model::HostPort>& peers);

 private:
  model::Result<void> end_clients(const model::ConsoleTable& clients);

  Client& client_;
  std::string socket_;
  std::uint16_t port_;
  std::unique_ptr<ports::SqlSession> session_;
};

}  // namespace matriarch::routers
