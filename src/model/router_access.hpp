// Which clients can connect through a router. Behind a router, pg_hba sees only the router's address, whoever the
// client is. Used by `route`, by each change of pg_hba, and by `status`. Pure.
#pragma once

#include <set>

#include "model/hba_rules.hpp"
#include "model/routers.hpp"

namespace matriarch::model {

class RouterAccess {
 public:
  // As seen by the server of `member`. `member_users`: the users for replication and rewind, unless they are the
  // superuser.
  RouterAccess(Router router, const std::string& member, bool takes_tls, std::set<std::string> member_users = {});

  // The lines that trust the router's address, except those that an operator has accepted.
  std::vector<TrustingLine> trusting_lines(const std::vector<HbaRule>& rules) const;
  // The consequence of such a line, for a message.
  std::string_view danger() const;

  // The clients that the router admits and pg_hba rejects (hba_bypass.hpp), except those that an operator has accepted.
  std::vector<std::string> bypasses(const std::vector<HbaRule>& rules, bool has_plain_clients = false) const;
  // Lines that reject addresses which the router cannot resolve. The router applies them to all addresses, except for
  // its own host and `clients`.
  HbaLines widened_lines(const std::vector<HbaRule>& rules) const;

  // The worst verdict for PgBouncer's own role. HAProxy has no role.
  HbaVerdict own_login(const std::vector<HbaRule>& rules) const;
  std::string line_for_own_login() const;

  // The databases to which the router's clients can no longer connect. A database counts only if a line had named it,
  // if clients from elsewhere can still connect to it, or if no database is left. So narrowing a line for all databases
  // loses none. "*" means the databases that no line names. `own_users`, such as the replication user, do not connect
  // through a router.
  std::set<std::string> databases_lost(const std::vector<HbaRule>& before, const std::vector<HbaRule>& after,
                                       const std::set<std::string>& own_users) const;

  const std::string& source() const { return origin_.address; }

 private:
  Router router_;
  HbaLogin origin_;
  std::set<std::string> member_users_;
};

// "a, b, c and 4 more"
std::string first_few(const std::vector<std::string>& texts);

}  // namespace matriarch::model
