// Who gets in through a router. Behind it pg_hba sees only the router's address, whoever the client is. `route`, each
// change of pg_hba and `status` all ask here. Pure.
#pragma once

#include <set>

#include "model/hba_rules.hpp"
#include "model/routers.hpp"

namespace matriarch::model {

class RouterAccess {
 public:
  // At the server of `member`. `member_users`: those for replication and rewind, unless they are the superuser.
  RouterAccess(Router router, const std::string& member, bool takes_tls, std::set<std::string> member_users = {});

  // Without those that an operator has accepted.
  std::vector<TrustingLine> trusting_lines(const std::vector<HbaRule>& rules) const;
  // What follows from such a line, for a message.
  std::string_view danger() const;

  // Whom it lets in that pg_hba keeps out (hba_bypass.hpp), without those that an operator has accepted.
  std::vector<std::string> bypasses(const std::vector<HbaRule>& rules, bool has_plain_clients = false) const;
  // Lines that keep out addresses which it cannot know. It applies them to all, but for its own host and `clients`.
  HbaLines widened_lines(const std::vector<HbaRule>& rules) const;

  // Of PgBouncer's own role, the worst; HAProxy has none.
  HbaVerdict own_login(const std::vector<HbaRule>& rules) const;
  std::string line_for_own_login() const;

  // Those that its clients can enter no more, if a line had named them, clients from elsewhere still can, or none is
  // left. To narrow a line for all databases loses none. "*": those that no line names. `own_users`, such as the one
  // for replication, come by no router.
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
