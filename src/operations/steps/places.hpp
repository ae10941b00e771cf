// The directories that one copy of the data consists of, and putting that copy out of the way.
#pragma once

#include "operations/steps/node.hpp"

namespace matriarch::operations {

// The links of a data directory, as "pg_wal" and "pg_tblspc/16384", and where they lead.
std::map<std::string, fs::path> links_of(const fs::path& data);

// Each of these throws Failed, with the remedy.
void require_renamable(const fs::path& directory);
// That the server's state can be moved out of this data directory, to one beside it.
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

// What servers of that major version have made there.
std::vector<fs::path> directories_of_version(const fs::path& tablespace, const std::string& version);
// This server's directory in each tablespace that `data` links to, unless `spared` has the same link.
void remove_tablespaces(const fs::path& data, const fs::path& spared = {});

}  // namespace matriarch::operations
