// Reads the repository's WAL with pg_waldump, without a server and without data.
#pragma once

#include "operations/steps/backup/archived_line.hpp"
#include "operations/steps/backup/backup_tool.hpp"

namespace matriarch::operations {

// REQUIRES: `node` and `tool` outlive it.
WalReader reader_of_archive(const Node& node, BackupTool& tool, const Contents& contents);

// For those who read the records themselves.
struct WalDump {
  // Each line that pg_waldump prints, in UTC, for those resource managers. The files are as for a WalReader. Lines of
  // the second, and of other managers, may come too.
  std::function<void(const Words& files, const Words& managers, const std::function<void(std::string_view)>& take)>
      each_line;
  std::function<std::string(model::Lsn)> record;  // the bytes of one that begins in the files which were read last
};
// REQUIRES: `node` and `tool` outlive it.
WalDump dump_of_archive(const Node& node, BackupTool& tool, const Contents& contents);

// A line that pg_waldump has printed in UTC, if it is of that kind.
std::optional<Mark> parse_mark(std::string_view line, Mark::Kind kind);

}  // namespace matriarch::operations
