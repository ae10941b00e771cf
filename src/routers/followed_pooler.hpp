// The part of the router agent that manages a PgBouncer through its console: the wanted state, and the commands that
// establish it.
#pragma once

#include "routers/following.hpp"
#include "routers/pooler_console.hpp"
#include "routers/pooler_users.hpp"
#include "routers/written_file.hpp"

namespace matriarch::routers {

// What a router agent needs at its start, before the server has answered.
struct PoolerMemory {
  bool pools_transactions = false;
  bool has_seen_guard = false;
  std::string tracked_parameters;
  std::int64_t connections = 0;
  bool has_transaction_pool = false;  // anywhere in the cluster
  std::string console_verifier;       // from a secret rotation; empty: its own file has the password
  Roles roles;                        // Applied::roles
};
BOOST_DESCRIBE_STRUCT(PoolerMemory, (),
                      (pools_transactions, has_seen_guard, tracked_parameters, connections, has_transaction_pool,
                       console_verifier, roles))

class FollowedPooler {
 public:
  // REQUIRES: what.console.
  FollowedPooler(Client& client, const Following& what, Applied& applied);

  bool runs() const { return console_.runs(); }
  // Records what PgBouncer and the server have reported since the last call.
  model::Result<void> learn_state(bool has_primary, Wanted& wanted, Applied& applied);
  model::Result<void> learn_users(Wanted& wanted, const Applied& applied);
  model::Result<void> remember(const Applied& applied);

  PoolerDuties duties() const;
  std::string hba_file(const std::vector<model::AdmissionRule>& rules) const;
  // nullopt until the server has reported its lines.
  std::optional<model::HbaLines> hba() const;
  bool reads_users() const { return watch_.has_value(); }
  bool lacks_users() const;
  // Whether a test connection has shown that new clients get the server's current settings. An error means that they
  // keep getting outdated ones.
  model::Result<bool> greets_as_server() const;

  // These are steps of the plan.
  model::Result<void> write_users(const std::string& text);
  model::Result<void> see_users_loaded();
  model::Result<void> renew_connections(const std::string& command);  // RECONNECT or RELOAD
  PoolerConsole& console() { return console_; }

 private:
  const Following& what_;
  PoolerConsole console_;
  OwnLogins own_;
  std::optional<UsersWatch> watch_;
  AuthFile auth_file_;
  std::optional<KeptFile> memory_file_;
  PoolerMemory memory_;
  bool has_seen_state_ = false;
  std::string stamp_;  // of the users that are wanted
  std::string mark_;   // of those that were written
  std::chrono::steady_clock::time_point state_due_, held_until_, memory_due_;
};

}  // namespace matriarch::routers
