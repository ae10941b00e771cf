// Functions that ordinary roles have written. A role that gets a superuser to run its function can become a superuser.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// This cluster's tables whose rows such a function checks or computes. Our COPY would run the function as the
// superuser, whereas in version 16 and later a subscription runs it as the table's owner. Before 16 a subscription is
// no safer, so the list is empty.
Words tables_that_run_users_code(Database& database);

struct UsersFunctions {
  Words as_superuser;  // a superuser would run these, and the user has not trusted their owners
  Words their_owners;
  Words as_owner;  // these run only as the owner of a table
};
// Covers both sides and both directions of replication, judging by the catalogs of `side`.
UsersFunctions users_functions(Database& database, Side side);

// Names the functions that would run as a superuser, and the remedy. Empty if there are none.
std::string why_code_is_untrusted(Database& database, Side side);

}  // namespace matriarch::operations::importing
