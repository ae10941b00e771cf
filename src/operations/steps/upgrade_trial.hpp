// Trials of the new version on an empty cluster, while the old one serves. Each throws Failed with the remedy.
#pragma once

#include "operations/steps/server_trial.hpp"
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

// Those that ALTER DATABASE and ALTER ROLE ask for, one by one. REQUIRES: the trial was started.
void try_libraries_of_sessions(const Upgrade& upgrade, const ServerTrial& trial);

}  // namespace matriarch::operations
