// What the PgBouncers of `route` have in the server: a role each, and one database in which they read the users. So no
// dump of a user's database has anything of ours.
#pragma once

#include "operations/steps/node.hpp"

namespace matriarch::operations {

// Each says whether it has changed anything, or with `only_looks` whether it would. Throws Failed.
struct PoolerLogins {
  const Node& node;
  bool only_looks;

  bool make_role(const std::string& name, const std::string& password) const;
  bool drop_role(const std::string& name) const;
  bool make_database() const;
  // Once no pooler has a role. It stays if somebody has put anything else there.
  bool drop_unused_database() const;

  // For the auth_query of poolers that version 0.3.0 sets up.
  bool make_old_function(const std::string& database) const;
  bool drop_old_function(const std::string& database) const;
};

}  // namespace matriarch::operations
