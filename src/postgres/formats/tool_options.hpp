// Arguments of PostgreSQL's tools.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/settings.hpp"

namespace matriarch::postgres {

bool has_option(const std::vector<std::string>& options, std::string_view name);

// A configured command with its parameters: the words, then "--key=value" each.
std::vector<std::string> command_with_parameters(std::vector<std::string> words, const std::vector<std::pair<std::string, std::string>>& parameters);

struct BaseBackup {
  std::string source, target;
  std::string wal_directory = {};  // empty: inside the target
  std::map<std::string, std::string> tablespaces = {};  // where they go, by their location at the source
  bool knows_manifest = true;      // since version 13
  std::vector<std::string> options = {};  // further ones, which win over ours
};
std::vector<std::string> basebackup_command(const std::string& program, const BaseBackup& copy);

// Of "--tablespace-mapping=OLD=NEW"; nothing for another option.
std::optional<std::pair<std::string, std::string>> parse_tablespace_mapping(std::string_view option);

// pg_basebackup's progress report: "  23416/23416 kB (100%), 1/1 tablespace".
struct CopyProgress {
  std::uint64_t done_kilobytes = 0, total_kilobytes = 0;
};
std::optional<CopyProgress> parse_copy_progress(std::string_view line);
// "1.2 GB of 3.4 GB, 120 MB/s, 19 s left"
std::string describe(const CopyProgress& progress, double seconds);

}  // namespace matriarch::postgres
