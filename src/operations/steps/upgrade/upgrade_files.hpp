// Replacing the old server's state with the new one, undoing that, and removing either. All of it can be repeated after
// a kill.
#pragma once

#include "operations/steps/upgrade/upgrade.hpp"

namespace matriarch::operations {

// Creates and removes the directory. Throws with the remedy.
void try_directory(const fs::path& directory);
// Throws if something has a name that the new data will need. From then on, whatever has such a name is the upgrade's.
void require_free_places(const Upgrade& upgrade);
// Tests links, renames and new directories wherever the exchange and a rollback need them. Throws with the remedy.
void try_places(const Upgrade& upgrade, const fs::path& scratch);

// The server's state at the top of a data directory, except for pg_wal and entries that cannot be moved.
bool is_exchanged(const fs::path& entry);
// Moves the server's state from `data`, whose pg_wal may be a link, into the member's data directory, which has none.
void move_state_in(const Node& node, const fs::path& data);

void exchange_data(const Upgrade& upgrade);
// Judged by the new control file, which is changed by any start that gets as far as the data. `after_upgrade` is its
// checkpoint after pg_upgrade.
bool new_server_has_run(const Upgrade& upgrade, model::Lsn after_upgrade);
bool is_exchange_begun(const Upgrade& upgrade);
// REQUIRES for both: the new server has never run. Then the old data is as it was.
void exchange_back(const Upgrade& upgrade);
void discard_new_data(const Upgrade& upgrade);

// Removes the old catalogs, WAL and links to the tables.
void remove_former_data(const Upgrade& upgrade);
// Removes the notes in the work directory, and the directory too if it is empty then.
void remove_notes_of_upgrade(const Node& node);

}  // namespace matriarch::operations
