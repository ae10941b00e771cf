// The directories that one copy of the data consists of, and putting them out of the way.
#pragma once

#include "operations/node.hpp"

namespace matriarch::operations {

// The links of a data directory, as "pg_wal" and "pg_tblspc/16384", and where they lead.
std::map<std::string, fs::path> links_of(const fs::path& data);

// Each of these throws Failed, with the remedy.
void require_renamable(const fs::path& directory);
void require_room(const fs::path& place, std::uint64_t bytes);
std::uint64_t bytes_in(const fs::path& directory);

// The member's data, WAL and tablespaces get `suffix` behind their names, and empty directories take their places.
// The copy stays one that can be started.
void move_aside(const Node& node, const std::string& suffix);
// Undoes that, as far as it was done. What is in those places now is removed.
void move_back(const Node& node, const std::string& suffix);

}  // namespace matriarch::operations
