// Whether the tablespaces of a data directory are there. A server runs on without one, as when its disk is not mounted,
// and its replay makes the directory anew, without the files. So what each held is kept in a file of the data
// directory, which no copy takes along. A number that grows with each look is written to both, and shows a disk that
// has come back from a snapshot.
#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <string>

#include "model/time.hpp"
#include "postgres/files/file_system.hpp"

namespace matriarch::postgres {

struct SeenTablespace {
  ino_t inode = 0;  // of the server's directory there; 0: it cannot use one
  bool has_tables = false;
  std::string directory = {};
};
// By the name of the link in pg_tblspc.
std::map<std::string, SeenTablespace> look_at_tablespaces(const std::string& data_directory);

// Why no WAL may be replayed there now. Empty: it may.
std::string missing_tablespace(const std::string& data_directory);

// Their content has been replaced, or is about to be.
void forget_tablespaces(const std::string& data_directory);

// Watches them during one run of a server. It looks on a thread of its own: a mount that hangs must not hide what is
// wrong with the other disks.
class TablespaceWatch {
 public:
  TablespaceWatch();
  // Begins the next look, and tells what those before have found. `patience`: storage_stall_after.
  FileSystemLook look(const std::string& data_directory, bool is_standby, model::Milliseconds patience) const;

  struct Shared;

 private:
  std::shared_ptr<Shared> shared_;
};

}  // namespace matriarch::postgres
