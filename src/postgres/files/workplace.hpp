// Where pg_rewind and pg_basebackup work, so that they meet none of the user's files. Blocking.
//
// pg_rewind deletes whatever its source lacks, and pg_basebackup needs empty directories. So each gets its own data
// directory inside the real one, whose links lead to a hidden directory inside pg_wal and inside each tablespace.
// Nothing leaves its file system, and the user's files are never moved.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "postgres/files/data_directory.hpp"

namespace matriarch::postgres {

// Locations by the name of their link in pg_tblspc.
using Tablespaces = std::map<std::string, std::string>;

// Moves the server's files to the workplace, and returns the workplace's data directory. Each file leaves a link
// behind, for restore_command and anything else that reads the data meanwhile. `configuration` is the server's
// postgresql.conf.
model::Result<std::string, std::string> prepare_rewind(const std::string& data_directory, const Tablespaces& of_source,
                                                       const std::string& configuration);
// Moves them back, and adds the files that only the source has at the top of its data directory. Can be repeated after
// a kill, and does nothing without a workplace.
FileResult leave_workplace(const std::string& data_directory);

struct CopyPlan {
  std::string target;                  // where the copy is made
  std::string wal_directory = {};      // empty: inside `target`
  Tablespaces moved_tablespaces = {};  // by their location at the source
  bool has_made_data_directory = false;
};
struct CopyWishes {
  std::string version;
  Tablespaces locations;      // on this host, by their location at the source
  std::string wal_directory;  // empty: where it is now
};
// Makes empty directories. The old data stays.
model::Result<CopyPlan, std::string> prepare_copy(const std::string& data_directory, CopyWishes wishes);
// Whether each disk has as much free space as the present data takes on it.
bool has_room_for_second_copy(const std::string& data_directory);
// Removes the old data, and moves the copy to its place.
FileResult finish_copy(const CopyPlan& plan, const std::string& data_directory);
// Removes everything of an unfinished copy.
FileResult discard_copy(const CopyPlan& plan);
// Finishes a move to the data directory that a kill interrupted. True: there was one.
model::Result<bool, std::string> settle_workplace(const std::string& data_directory);

}  // namespace matriarch::postgres
