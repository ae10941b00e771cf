// The pg_hba entries that a node does not take from the dynamic configuration. Accesses the disk.
#pragma once

#include <boost/json.hpp>

#include "model/settings.hpp"
#include "node_files/own_files.hpp"

namespace matriarch::node_files {

// Returns {"file", "lines", "obstacle"} under "pg_hba.conf", and under each of pg_hba, pg_hba_primary, ... that the
// node's own configuration has. Secrets are masked. "obstacle" says why the agent may not write the file. For each line
// of `sought`, "found" has the positions of the lines that equal it, compared with their secrets.
Result<boost::json::object> own_hba_lists(const settings::LocalSource& source, const model::PostgresSettings& settings,
                                          const std::vector<std::string>& sought = {});

// True if the parameter hba_file names another file, which the agent never writes whichever lists are configured.
bool has_hba_file_elsewhere(const model::PostgresSettings& settings);

// Returns the changed file without writing it. `change` is {"list", "before": the lines as they were shown, "at",
// "line"}. Without "line", the line at "at" is removed.
Result<FileTexts> edit_hba(const settings::LocalSource& source, const model::PostgresSettings& settings,
                           const boost::json::object& change);

}  // namespace matriarch::node_files
