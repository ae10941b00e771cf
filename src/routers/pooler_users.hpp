// Who may log in through PgBouncer, as the primary tells it. With the users in its auth_file, a login that fails never
// reaches the server, and no database needs a function of ours.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "model/hba_rules.hpp"
#include "model/names.hpp"
#include "routers/plan.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {

// Empty for what cannot stand in that file.
std::string line_of_users(const std::string& name, const std::string& password);
struct PoolerLogin {
  std::string name, password;
};
// PgBouncer's own two, from the lines that line_of_users has written: its role in the server, and its console's user.
struct OwnLogins {
  PoolerLogin role, console;
};
OwnLogins own_logins_in(const std::string& lines);

struct ServerUsers {
  std::string stamp;  // of all this
  std::string lines;  // of an auth_file
  Access access;
  std::string loaded;                  // pg_hba as of the last reload, to be handed back with the next question
  std::optional<model::HbaLines> hba;  // with groups and patterns expanded. Nothing: it is not told
  PoolerLogin console;                 // with a verifier; empty: it is not told
  std::int64_t connections = 0;        // that the server has for ordinary users
  bool guards_pools = false;
  bool has_transaction_pool = false;  // beside one of sessions
};

// The whole file. `database_lines`: those of ServerUsers.
std::string users_file(const std::string& database_lines, const OwnLogins& own);
std::string database_lines_in(const std::string& users_file);

// Asks through PgBouncer, as its own role. That login also shows `status` that it works.
std::unique_ptr<ports::SqlSession> session_for_users(Client& client, const std::string& socket_directory,
                                                     std::uint16_t port, const PoolerLogin& role);
model::Result<ServerUsers> read_users_once(Client& client, ports::SqlSession& session);

// Asks again and again, whenever the world's `io` runs.
class UsersWatch {
 public:
  UsersWatch(Client& client, std::unique_ptr<ports::SqlSession> session);

  // The last answer.
  const std::optional<ServerUsers>& known() const;
  std::chrono::steady_clock::duration unanswered_for() const;
  // Of the last question; empty: it was answered, or still waits.
  const std::string& failure() const;

  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace matriarch::routers
