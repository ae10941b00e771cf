// What one copy of the data consists of, and putting that copy out of the way.
//
// A data directory holds the server's state, which is known by name, and the site's files, which are all others. An
// operation replaces the state and leaves the directory itself where it is. So configuration, keys, logs, mounts and
// whatever else a site keeps there are never copied, moved or deleted, and keep their owner and mode.
#pragma once

#include "operations/steps/node.hpp"
#include "postgres/files/server_files.hpp"

namespace matriarch::operations {

using postgres::directories_of_version;
using postgres::entries_of;
using postgres::is_anchored;
using postgres::is_server_state;
using postgres::is_tablespace_of;
using postgres::is_wal_entry;
using postgres::links_of;
using postgres::mounts_below;
using postgres::remove_ours;
using postgres::remove_server_state;
using postgres::remove_tablespaces;
using postgres::remove_wal;

// Throws, with the remedy, if a mount is in the way of move_server_state().
void require_no_mount_in_state(const fs::path& data);

// Renames the entries that `is_meant`. Throws rather than replace one. Can be repeated after a kill.
void move_entries(const fs::path& from, const fs::path& to, const std::function<bool(const fs::path&)>& is_meant);
// Moves all of the server's state, but for what is anchored in either directory.
void move_server_state(const fs::path& from, const fs::path& to);

// Each of these throws Failure, with the remedy.
// The server's state can be moved out of this data directory, to one beside it.
void require_movable(const fs::path& data);
void require_room(const fs::path& place, std::uint64_t bytes);
std::uint64_t bytes_in(const fs::path& directory);

// The server's state goes to DATA + `suffix`, and its WAL and tablespaces likewise, or into a directory below a place
// that has no room beside it. The site's files stay. The copy gets the configuration, and can be started.
void move_aside(const Node& node, const std::string& suffix);
// Where move_aside() would put things.
std::vector<fs::path> places_aside(const Node& node, const std::string& suffix);
// Undoes that, as far as it was done. The server's state that is in those places now is discarded.
void move_back(const Node& node, const std::string& suffix);
// To delete a large database takes minutes, so that waits until the old data serves.
void remove_discarded(const Node& node);

}  // namespace matriarch::operations
