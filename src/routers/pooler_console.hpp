// The follower's commands to PgBouncer. It has no health checks, and tells no waiting client that its server refuses
// it: so its clients would wait for minutes.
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

// The query_wait_timeout that PgBouncer should have now. A client waits long through a pause or a change of primary
// (`is_held`), and for its turn in a transaction pool. One for whom there is no room, or whom the server refuses, is
// told within 15 s. A site's own value stays. Pure.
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
  // Waits a moment for its logins at the server. PgBouncer takes one that RECONNECT or RELOAD ends for a failed
  // one, and turns the waiting clients away.
  model::Result<void> await_logins();

  // Ends the clients that are at one of these servers, after a RELOAD that has named `primary`. `readers`: databases
  // that may lead there.
  model::Result<void> free_clients_at(const std::vector<model::HostPort>& servers, const model::HostPort& primary,
                                      const std::vector<std::string>& readers);
  // Ends the clients of these users, but for those that have a session of their own: PostgreSQL would leave them too.
  model::Result<void> end_clients_of(const std::set<std::string>& users);
  // Ends the clients that come from there. Before 1.24 it needs CAP_NET_ADMIN.
  model::Result<void> end_clients_from(const std::vector<model::HostPort>& peers);

 private:
  model::Result<void> end_clients(const model::ConsoleTable& clients);

  Client& client_;
  std::string socket_;
  std::uint16_t port_;
  std::unique_ptr<ports::SqlSession> session_;
};

}  // namespace matriarch::routers
