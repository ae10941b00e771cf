// Reads the repository's WAL with pg_waldump, without a server and without data.
#pragma once

#include "operations/steps/backup/archived_line.hpp"
#include "operations/steps/backup/backup_tool.hpp"

namespace matriarch::operations {

// REQUIRES: `node` and `tool` outlive it.
WalReader reader_of_archive(const Node& node, BackupTool& tool, const Contents& contents);

// For callers that parse the records themselves.
struct WalDump {
  // Passes on each line that pg_waldump prints, in UTC, for those resource managers. The files are as for a WalReader.
  // Lines from the second file, and of other managers, may be included.
  std::function<void(const Words& files, const Words& managers, const std::function<void(std::string_view)>& take)>
      each_line;
  std::function<std::string(model::Lsn)> record;  // the bytes of a record that begins in the files last read
};
// REQUIRES: `node` and `tool` outlive it.
WalDump dump_of_archive(const Node& node, BackupTool& tool, const Contents& contents);

// A line that pg_waldump has printed in UTC, if it is of that kind.
std::optional<Mark> parse_mark(std::string_view line, Mark::Kind kind);

}  // namespace matriarch::operations
