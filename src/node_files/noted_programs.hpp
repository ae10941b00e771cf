// Records the new bin_dir after a major upgrade, for a node whose configuration file cannot be changed, as in a Pod.
#pragma once

#include <boost/json.hpp>
#include <optional>

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

std::string note_of_programs(const std::string& data_dir);
// `local` is the node's configuration as written. The note is valid as long as its postgresql.bin_dir is unchanged.
Result<void> note_programs(const std::string& data_dir, const boost::json::object& local, const std::string& bin_dir);
std::optional<std::string> noted_programs(const std::string& data_dir, const boost::json::object& local);

}  // namespace matriarch::node_files
