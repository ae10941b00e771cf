// The lines of pg_hba that a node does not take from the shared configuration. Touches the disk.
#pragma once

#include <boost/json.hpp>

#include "model/settings.hpp"
#include "node_files/own_files.hpp"

namespace matriarch::node_files {

// {"file", "lines", "obstacle"} under "pg_hba.conf", and under each of pg_hba, pg_hba_primary, ... that the node's own
// configuration has. Secrets are masked. An obstacle says why the file is not ours to write. "found" has, for each
// of `sought`, the places of the lines that equal it, secrets included.
Result<boost::json::object> own_hba_lists(const settings::LocalSource& source, const model::PostgresSettings& settings,
                                          const std::vector<std::string>& sought = {});

// The parameter hba_file names a file that the agent never writes, whatever lists there are.
bool has_hba_file_elsewhere(const model::PostgresSettings& settings);

// `change`: {"list", "before": its lines as they were shown, "at", "line"}; without a line, the one at `at` goes.
// Writes nothing.
Result<FileTexts> edit_hba(const settings::LocalSource& source, const model::PostgresSettings& settings,
                           const boost::json::object& change);

}  // namespace matriarch::node_files
