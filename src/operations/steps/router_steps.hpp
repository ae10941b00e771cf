// What other operations share with the steps of `matriarch route pgbouncer`.
#pragma once

#include "operations/steps/node.hpp"

namespace matriarch::operations {

// On the primary: the database and the function by which PgBouncers read the users. REQUIRES: their group role exists.
void make_database_of_poolers(const Node& node);
// On the primary: the PgBouncers of `route` take the login of this member's `matriarch.pgbouncer` for their consoles.
void tell_console_to_poolers(const Node& node);
// Makes this `matriarch.pgbouncer` of the member's file. An empty section is taken out.
void write_pooler_section(const Node& node, const json::object& section, bool only_looks = false);

}  // namespace matriarch::operations
