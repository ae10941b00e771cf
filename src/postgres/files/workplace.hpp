// Where pg_rewind and pg_basebackup work, so that they meet no file of the site. Blocking.
//
// pg_rewind deletes whatever its source lacks, and pg_basebackup wants empty directories. So each gets a data directory
// of its own inside the real one, whose links lead to a hidden directory inside pg_wal and inside each tablespace.
// Nothing leaves its file system, and the site's files are never moved.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "postgres/files/data_directory.hpp"

namespace matriarch::postgres {

// Locations by the name of their link in pg_tblspc.
using Tablespaces = std::map<std::string, std::string>;

// Moves the server's files to the workplace, and returns its data directory. Each leaves a link behind, for
// restore_command and whoever else reads the data meanwhile. `configuration` is the server's postgresql.conf.
model::Result<std::string, std::string> prepare_rewind(const std::string& data_directory, const Tablespaces& of_source,
                                                       const std::string& configuration);
// Moves them back, and adds the files that only the source has at the top of its data directory. Can be repeated after
// a kill, and does nothing without a workplace.
FileResult leave_workplace(const std::string& data_directory);

struct CopyPlan {
  std::string target;                  // where the copy is made
  std::string wal_directory = {};      // empty: inside
  Tablespaces moved_tablespaces = {};  // by their location at the source
  bool has_made_data_directory = false;
};
struct CopyWishes {
  std::string version;
  Tablespaces locations;      // here, by those at the source
  std::string wal_directory;  // empty: where it is now
};
// Makes empty directories. The old data stays.
model::Result<CopyPlan, std::string> prepare_copy(const std::string& data_directory, CopyWishes wishes);
// Whether each disk has as much room as the present data takes there.
bool has_room_for_second_copy(const std::string& data_directory);
// Removes the old data, and moves the copy to its place.
FileResult finish_copy(const CopyPlan& plan, const std::string& data_directory);
// Nothing of an unfinished copy is left.
FileResult discard_copy(const CopyPlan& plan);
// Ends a move to the data directory that a kill cut short. True: there was one.
model::Result<bool, std::string> settle_workplace(const std::string& data_directory);

}  // namespace matriarch::postgres
