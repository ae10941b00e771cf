// Who may log in through PgBouncer, as the primary reports it. With the users in auth_file, a failed login never
// reaches the server, and none of the user's databases needs a function of ours.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "model/hba_rules.hpp"
#include "model/names.hpp"
#include "routers/auth_file.hpp"
#include "routers/plan.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {

struct ServerUsers {
  std::string stamp;  // of all this
  Passwords passwords;
  Access access;
  std::string loaded;                  // pg_hba as of the last reload, to be passed back with the next query
  std::optional<model::HbaLines> hba;  // with groups and patterns expanded; nullopt: not reported
  PoolerLogin console;                 // with a verifier; empty: not reported
  std::int64_t connections = 0;        // that the server has for ordinary users
  bool guards_pools = false;
  bool has_transaction_pool = false;  // in addition to a session pool
};

// Connects through PgBouncer, as PgBouncer's own role. This connection also shows `status` that PgBouncer works.
std::unique_ptr<ports::SqlSession> session_for_users(Client& client, const std::string& socket_directory,
                                                     std::uint16_t port, const PoolerLogin& role);
model::Result<ServerUsers> read_users_once(Client& client, ports::SqlSession& session);

// Polls the users whenever the client's `io` runs. Every few seconds it reconnects, and so sees what a new client sees.
class UsersWatch {
 public:
  using OpenSession = std::function<std::unique_ptr<ports::SqlSession>()>;
  UsersWatch(Client& client, OpenSession open);

  // The last answer.
  const std::optional<ServerUsers>& known() const;
  std::chrono::steady_clock::duration unanswered_for() const;
  // The error of the last query. Empty if it succeeded, or is still waiting.
  const std::string& failure() const;

  // It changes whenever PgBouncer has to forget its greeting.
  std::string stamp_of_defaults() const;
  // A recent login was greeted with the server's present settings.
  bool has_verified_greeting() const;
  // What was wrong in the greeting, if several consecutive connections have found a fault. Otherwise empty.
  std::string lasting_fault_of_greeting() const;
  // Call this after PgBouncer was told to open new server connections.
  void log_in_again();

  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace matriarch::routers
