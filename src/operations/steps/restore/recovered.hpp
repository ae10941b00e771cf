// Adapts recovered data to its new use: its triggers, jobs and subscriptions refer to systems that may still be live,
// or may be gone. All of this can be repeated, and throws Failure.
#pragma once

#include "operations/steps/server/private_server.hpp"

namespace matriarch::operations {

struct UseOfData {
  bool serves_cluster = false;  // it gets the roles in the node's configuration file
  bool is_new_cluster = false;  // with roles and a pg_hba.conf of its own
  bool original_lives = false;  // so nothing done in the copy may affect the original's slots
  Texts expiries = {};          // the current ones, of the cluster's own roles and its routers'
  Words former_roles = {};      // the lost cluster's own
};
// REQUIRES: the server is promoted, and runs no apply worker. Returns warnings for the operator.
Words make_ours(const Node& node, const PrivateServer& server, const UseOfData& use);

// Keeps foreign tables and dblink from reaching other servers.
void cut_foreign_servers_off(const PrivateServer& server);

// Throws if this host lacks the locale of a database.
void require_locales(const PrivateServer& server);
// Reading every row also checks the pages' checksums. Throws DamagedBackup for a bad page or file. Only for a copy
// that is removed afterwards: its prepared transactions are rolled back.
void read_every_row(const PrivateServer& server);

}  // namespace matriarch::operations
