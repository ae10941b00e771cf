// What one copy of the data consists of, and how to move that copy aside.
//
// A data directory holds the server's state, which is known by name, and the user's files, which are all others. An
// operation replaces the state and leaves the directory itself where it is. So configuration, keys, logs, mounts and
// whatever else the user keeps there are never copied, moved or deleted, and keep their owner and mode.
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

// Throws, with the remedy, if a mount would block move_server_state().
void require_no_mount_in_state(const fs::path& data);

// Renames the entries for which `is_meant` is true. Throws rather than replace one. Can be repeated after a kill.
void move_entries(const fs::path& from, const fs::path& to, const std::function<bool(const fs::path&)>& is_meant);
// Moves all of the server's state, except for entries that are anchored in either directory.
void move_server_state(const fs::path& from, const fs::path& to);

// Each of these checks throws Failure, with the remedy.
// Checks that the server's state can be moved out of this data directory, into one next to it.
void require_movable(const fs::path& data);
void require_room(const fs::path& place, std::uint64_t bytes);
std::uint64_t bytes_in(const fs::path& directory);

// Moves the server's state to DATA + `suffix`, and its WAL and tablespaces likewise. Where no sibling directory is
// possible, a subdirectory is used. The user's files stay. The copy gets the configuration, and can be started.
void move_aside(const Node& node, const std::string& suffix);
// Where move_aside() would put things.
std::vector<fs::path> places_aside(const Node& node, const std::string& suffix);
// Undoes move_aside(), as far as it was done. The server's state that is now in the original places is discarded.
void move_back(const Node& node, const std::string& suffix);
// Deleting a large database takes minutes, so it is postponed until the old data is online again.
void remove_discarded(const Node& node);

}  // namespace matriarch::operations
