// The cluster's configuration in its repository. The primary sends it there at each change, for a backup has only that
// of its own day. Everything throws Failure.
#pragma once

#include "operations/steps/backup/backup_tool.hpp"

namespace matriarch::operations {

struct SavedConfiguration {
  json::object dynamic;  // with the primary's lines of pg_hba and pg_ident, wherever it had them from
  Words own_roles = {};
  std::string vip = {};
  std::string altered = {};  // the text of postgresql.auto.conf
};
BOOST_DESCRIBE_STRUCT(SavedConfiguration, (), (dynamic, own_roles, vip, altered))

// On the primary.
void save_configuration(const Node& node);
// The last one. Nothing: only a release up to 0.4.0 has written to this repository.
std::optional<SavedConfiguration> saved_configuration(BackupTool& tool);

// Makes the lines of that file the only list `key` of the configuration, which is "pg_hba" or "pg_ident".
void put_access_lines(json::object& dynamic, const std::string& key, std::string_view file);

// Ends the right of every earlier cluster to write to the repository, and returns the generation of the one that will.
// `data` is that of the repository's present system, and `known` the highest generation that is known of.
int take_repository_over(BackupTool& tool, const fs::path& data, int known);

}  // namespace matriarch::operations
