// Putting the new server's state in the place of the old, taking that back, and removing either. All of it can be
// repeated after a kill.
#pragma once

#include "operations/steps/upgrade/upgrade.hpp"

namespace matriarch::operations {

// Makes and removes it. Throws with the remedy.
void try_directory(const fs::path& directory);
// Throws if something has a name that the new data will need. What has such a name from then on is ours.
void require_free_places(const Upgrade& upgrade);
// Links, renames and makes directories wherever the exchange and the way back will. Throws with the remedy.
void try_places(const Upgrade& upgrade, const fs::path& scratch);

// The server's state at the top of a data directory, but for pg_wal and what cannot move.
bool is_exchanged(const fs::path& entry);
// Moves the server's state from `data`, whose pg_wal may be a link, into the member's data directory, which has none.
void move_state_in(const Node& node, const fs::path& data);

void exchange_data(const Upgrade& upgrade);
// Judged by the new control file, which any start changes that gets as far as the data. `after_upgrade` is its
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
