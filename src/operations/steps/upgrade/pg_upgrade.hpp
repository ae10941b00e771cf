// Running pg_upgrade so that nothing else writes in its servers, and proving that nothing has.
//
// It reads the old cluster's counters first, and standbys link their own files in place of the primary's. So a single
// write in between corrupts the primary, or is missing on every standby.
#pragma once

#include "operations/steps/server/private_server.hpp"
#include "operations/steps/upgrade/upgrade.hpp"

namespace matriarch::operations {

// The running server's settings that the new server needs, and those that keep it from writing. They may hold secrets.
Texts settings_of_quiet_server(const Upgrade& upgrade);
PrivateServer new_server_on(const Upgrade& upgrade, const fs::path& data);
// No login trigger fires, also where ALTER DATABASE has turned them on.
Login quiet_login(const PrivateServer& server, const std::string& database);
// Starts the server for that work, and stops it again. `if_it_fails` begins the message.
void while_it_runs(const PrivateServer& server, const Texts& settings, std::string_view if_it_fails,
                   const std::function<void()>& work);

// pg_upgrade passes these paths to a shell. Throws if one of them has a character that the shell would interpret.
void require_plain_paths(const Upgrade& upgrade);
// Runs pg_upgrade --check, while the old server runs.
void check_with_pg_upgrade(const Upgrade& upgrade, const fs::path& new_data, const Texts& settings);
void run_pg_upgrade(const Upgrade& upgrade, const Texts& settings);

// The counters in a control file that any transaction, new object or shared lock moves.
std::string counters_of(const fs::path& bin_dir, const fs::path& data);
// Throws Failure if the control files or the WAL of either cluster show a write. `stopped` has the checkpoint and the
// counters of the clean stop. REQUIRES: pg_upgrade has ended, and both servers are stopped.
void prove_that_nothing_wrote(const Upgrade& upgrade, const UpgradeOrder& stopped);

}  // namespace matriarch::operations
