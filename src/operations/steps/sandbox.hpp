// Runs statements as another role, in a superuser's transaction.
//
// Constraints, generated columns and indexes call the functions of a table's owner. After SET ROLE, such a function
// could say RESET ROLE. REFRESH MATERIALIZED VIEW is PostgreSQL's own way to run a user's code for a superuser: there
// the role cannot be changed, nothing can be deferred to the commit, and settings do not last.
#pragma once

#include "operations/steps/session.hpp"

namespace matriarch::operations {

class Sandbox {
 public:
  // REQUIRES: the session is in a transaction, and outlives this. `role` is as SQL writes it.
  Sandbox(Session& session, const std::string& role);

  // Throws QueryFailed.
  void run(const std::string& statements);
  // Drops the sandbox's objects. Must be called before the commit.
  void close();

 private:
  Session& session_;
};

}  // namespace matriarch::operations
