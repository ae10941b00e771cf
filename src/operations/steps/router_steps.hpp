// What other operations share with the steps of `matriarch route pgbouncer`.
#pragma once

#include "operations/steps/node.hpp"

namespace matriarch::operations {

// On the primary: creates the database and the function from which PgBouncers read the users. REQUIRES: their group
// role exists.
void make_database_of_poolers(const Node& node);
// On the primary: passes the admin console credentials in this member's `matriarch.pgbouncer` to the PgBouncers of
// `route`.
void tell_console_to_poolers(const Node& node);
// Writes `section` as `matriarch.pgbouncer` in the member's configuration file. An empty section is removed.
void write_pooler_section(const Node& node, const json::object& section, bool only_looks = false);

}  // namespace matriarch::operations
