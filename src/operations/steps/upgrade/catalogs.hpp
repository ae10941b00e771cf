// The output of `pg_upgrade --link` without the tables, from which a standby builds the same directory with its own
// files.
//
// A line of JSON for each entry: {"path"} is a directory; with "size" and "from" a hard link to an old file; with
// "size" and "bytes" a file, of which so many bytes follow, and the rest is zeros. {} is the end.
#pragma once

#include <iosfwd>

#include "operations/steps/node.hpp"

namespace matriarch::operations {

// The files that are hard-linked in both directories: from the path in the new one to that in the old.
std::map<fs::path, fs::path> linked_files(const fs::path& old_data, const fs::path& new_data);
void pack_catalogs(const fs::path& old_data, const fs::path& new_data, std::ostream& out);
// No file that exists is written to. REQUIRES: `new_data` has nothing but its links to WAL and tablespaces.
void unpack_catalogs(std::istream& in, const fs::path& old_data, const fs::path& new_data);

}  // namespace matriarch::operations
