// Whether the tablespaces of a data directory are present. A server keeps running without one, as when its disk is not
// mounted, and its replay recreates the directory without the files. So the state of each tablespace is recorded in a
// file of the data directory, which no base backup includes. A counter that grows with each check is written to both
// places, and reveals a disk that has been restored from a snapshot.
#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <string>

#include "model/time.hpp"
#include "postgres/files/file_system.hpp"

namespace matriarch::postgres {

struct SeenTablespace {
  ino_t inode = 0;  // of the server's directory there; 0: it has no usable one
  bool has_tables = false;
  std::string directory = {};
};
// By the name of the link in pg_tblspc.
std::map<std::string, SeenTablespace> look_at_tablespaces(const std::string& data_directory);

// Why no WAL may be replayed there now. Empty: it may.
std::string missing_tablespace(const std::string& data_directory);

// To be called when their content has been replaced, or is about to be.
void forget_tablespaces(const std::string& data_directory);

// Watches the tablespaces during one run of a server. It checks on its own thread, because a mount that hangs must not
// hide faults of the other disks.
class TablespaceWatch {
 public:
  TablespaceWatch();
  // Starts the next check, and returns what earlier checks have found. `patience`: storage_stall_after.
  FileSystemLook look(const std::string& data_directory, bool is_standby, model::Milliseconds patience) const;

  struct Shared;

 private:
  std::shared_ptr<Shared> shared_;
};

}  // namespace matriarch::postgres
