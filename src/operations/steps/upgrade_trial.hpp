// Trials of the new version on an empty cluster, while the old one serves. Each throws Failed with the remedy.
#pragma once

#include "operations/steps/private_server.hpp"
#include "operations/steps/upgrade.hpp"

namespace matriarch::operations {

// REQUIRES for these: the trial server runs.
void try_parameters(const Upgrade& upgrade, const PrivateServer& trial);
void try_extensions(const Upgrade& upgrade, const PrivateServer& trial);
// Empty: it can be, without harm to the server that serves.
std::string why_schema_is_not_tried(const Upgrade& upgrade);
void try_schema(const Upgrade& upgrade, const PrivateServer& trial);
// A sentence for each extension that would stay at its old version.
Words extensions_without_update(const Upgrade& upgrade, const PrivateServer& trial);
// A sentence for each collation that the new programs sort by another version of. REQUIRES: the schema is loaded.
Words changed_collations(const Upgrade& upgrade, const PrivateServer& trial);

// Starts the stopped trial server with the node's real configuration, keys and rules of access, and logs in as an
// ordinary user. It is left running with that configuration.
void try_files_of_site(const Upgrade& upgrade, const PrivateServer& trial);

}  // namespace matriarch::operations
