// Whether the tablespaces of a data directory are there. A server runs on without one, as when its disk is not mounted.
#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <string>

namespace matriarch::postgres {

// By the name of the link in pg_tblspc: the inode of the server's directory there, or 0 if it cannot use one.
std::map<std::string, ino_t> look_at_tablespaces(const std::string& data_directory);

// For one run of a server. It looks on a thread of its own: a mount that hangs must not pass for a disk that stalls.
// Copies share what is known.
class TablespaceWatch {
 public:
  TablespaceWatch();
  // Begins the next look, and tells what those before have found. Empty: nothing is wrong.
  std::string trouble(const std::string& data_directory, bool is_standby) const;

  struct Shared;

 private:
  std::shared_ptr<Shared> shared_;
};

}  // namespace matriarch::postgres
