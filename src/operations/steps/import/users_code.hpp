// Functions that ordinary roles have written. Whoever gets a superuser to run one becomes a superuser.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Of this cluster: the tables whose rows such a function checks or completes. Our COPY would run it as the superuser.
// From version 16 on a subscription runs it as the table's owner. Before 16 that gains nothing, so the list is empty.
Words tables_that_run_users_code(Database& database);

struct UsersFunctions {
  Words as_superuser;  // a superuser would run these, and the operator does not trust their owners
  Words their_owners;
  Words as_owner;  // these run only as the owner of a table
};
// On either side, and in both directions of the replication, judged by the catalogs of `side`.
UsersFunctions users_functions(Database& database, Side side);

// Names the functions that would run as a superuser, and the remedy; empty: there are none.
std::string why_code_is_untrusted(Database& database, Side side);

}  // namespace matriarch::operations::importing
