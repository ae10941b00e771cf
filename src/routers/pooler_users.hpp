// Who may log in through PgBouncer, as the primary tells it. With the users in its auth_file, a login that fails never
// reaches the server, and no database needs a function of ours.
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
  std::string loaded;                  // pg_hba as of the last reload, to be handed back with the next question
  std::optional<model::HbaLines> hba;  // with groups and patterns expanded. Nothing: it is not told
  PoolerLogin console;                 // with a verifier; empty: it is not told
  std::int64_t connections = 0;        // that the server has for ordinary users
  bool guards_pools = false;
  bool has_transaction_pool = false;  // beside one of sessions
};

// Asks through PgBouncer, as its own role. That login also shows `status` that it works.
std::unique_ptr<ports::SqlSession> session_for_users(Client& client, const std::string& socket_directory,
                                                     std::uint16_t port, const PoolerLogin& role);
model::Result<ServerUsers> read_users_once(Client& client, ports::SqlSession& session);

// Asks again and again, whenever the world's `io` runs. Every few seconds it logs in anew, and so sees what a new
// client sees.
class UsersWatch {
 public:
  using OpenSession = std::function<std::unique_ptr<ports::SqlSession>()>;
  UsersWatch(Client& client, OpenSession open);

  // The last answer.
  const std::optional<ServerUsers>& known() const;
  std::chrono::steady_clock::duration unanswered_for() const;
  // Of the last question; empty: it was answered, or still waits.
  const std::string& failure() const;

  // It changes whenever PgBouncer has to forget its greeting.
  std::string stamp_of_defaults() const;
  // A recent login was greeted with the server's present settings.
  bool has_verified_greeting() const;
  // What was wrong in the greeting, if several logins in a row have found that. Otherwise empty.
  std::string lasting_fault_of_greeting() const;
  // After PgBouncer was told to make new server connections.
  void log_in_again();

  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace matriarch::routers
