// The cluster's configuration in its repository. The primary saves it there after each change, because a backup has
// only the configuration of the day it was taken. Everything throws Failure.
#pragma once

#include "operations/steps/backup/backup_tool.hpp"

namespace matriarch::operations {

struct SavedConfiguration {
  json::object dynamic;  // with the primary's pg_hba and pg_ident lines, whatever their source
  Words own_roles = {};
  std::string vip = {};
  std::string altered = {};  // the text of postgresql.auto.conf
};
BOOST_DESCRIBE_STRUCT(SavedConfiguration, (), (dynamic, own_roles, vip, altered))

// On the primary.
void save_configuration(const Node& node);
// The latest one. Returns nothing if only releases up to 0.4.0 have written to this repository.
std::optional<SavedConfiguration> saved_configuration(BackupTool& tool);

// Makes the lines of `file` the configuration's only list for `key`, which is "pg_hba" or "pg_ident".
void put_access_lines(json::object& dynamic, const std::string& key, std::string_view file);

// Revokes every earlier cluster's right to write to the repository, and returns the generation of the new cluster.
// `data` belongs to the repository's current system identifier, and `known` is the highest known generation.
int take_repository_over(BackupTool& tool, const fs::path& data, int known);

}  // namespace matriarch::operations
