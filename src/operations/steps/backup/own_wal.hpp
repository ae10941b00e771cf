// The WAL that this primary has written and the archive lacks, as long as archiving is behind or fails.
#pragma once

#include "operations/steps/backup/backup_tool.hpp"

namespace matriarch::operations {

class OwnWal {
 public:
  // Lists the finished files in pg_wal that lead to the present. A file leaves pg_wal only when it is archived, so none
  // is missed if the archive is listed after this. Throws Failure on a standby.
  void look(const Node& node);
  // Adds the files that the archive lacks.
  void add_to(Contents& contents);

  // These cover only what add_to() has added. On false or nothing, ask the archive, which may have the file by now.
  bool fetch(const std::string& name, const fs::path& to) const;
  std::optional<std::string> history(model::Timeline timeline) const;

 private:
  fs::path directory_;
  std::set<std::string> files_;
  std::map<model::Timeline, std::string> histories_;  // their texts
};

// Makes a recovery fall back to this member's pg_wal for files that `archive` does not have.
WalSource with_own_wal(WalSource archive, const Node& node);

}  // namespace matriarch::operations
