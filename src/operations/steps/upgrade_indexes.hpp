// The indexes that pg_upgrade carries over, and the new version reads differently.
#pragma once

#include "operations/steps/private_server.hpp"
#include "operations/steps/upgrade.hpp"

namespace matriarch::operations {

// Each returns a sentence for each cause and database, with the names of the indexes.
// By PostgreSQL's release notes.
Words indexes_read_differently(const Upgrade& upgrade);
// By another version of ICU or the C library. REQUIRES: the trial server runs, and has the schema.
Words changed_collations(const Upgrade& upgrade, const PrivateServer& trial);

}  // namespace matriarch::operations
