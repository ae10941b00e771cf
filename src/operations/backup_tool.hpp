// What Matriarch needs of a backup program. Everything throws Failed.
#pragma once

#include <memory>

#include "operations/node.hpp"
#include "operations/recoverable.hpp"

namespace matriarch::operations {

class BackupTool {
 public:
  BackupTool() = default;
  BackupTool(const BackupTool&) = delete;
  BackupTool& operator=(const BackupTool&) = delete;
  virtual ~BackupTool() = default;

  // The repository takes the primary's system from now on. Without `was_upgraded`, one that has another is
  // refused.
  virtual void enrol(bool was_upgraded) = 0;
  // Returns when all that the primary has written is in the repository.
  virtual void flush_archive() = 0;
  // Fails if the program does not know the version of this stopped data.
  virtual void try_on(const fs::path& data, const fs::path& scratch) = 0;

  // On a standby: lets that member read this data. The result is for its take().
  virtual json::object lend(const std::string& to) = 0;
  virtual void end_lending() = 0;
  // On the primary. `lent` may be empty.
  virtual void take(const std::string& type, const json::object& lent, bool expires_older) = 0;

  virtual Contents contents(const std::string& system_id, model::Timeline timeline) = 0;
  // As a standby without recovery settings. Files that are right already stay. With `tablespaces`, all of them go below
  // it, and nothing outside the two directories is touched.
  virtual void restore(const Backup& backup, const fs::path& data, const fs::path& tablespaces) = 0;
  virtual std::string restore_command(const fs::path& data) const = 0;
};

// For the stanza in the node's settings. REQUIRES: `node` outlives it.
std::unique_ptr<BackupTool> backup_tool(const Node& node);

}  // namespace matriarch::operations
