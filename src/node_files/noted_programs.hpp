// The programs that a major upgrade has given a node whose file it may not change, as in a Pod.
#pragma once

#include <boost/json.hpp>
#include <optional>

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

std::string note_of_programs(const std::string& data_dir);
// `local` is the node's configuration as it is written. The note counts while that has the same postgresql.bin_dir.
Result<void> note_programs(const std::string& data_dir, const boost::json::object& local, const std::string& bin_dir);
std::optional<std::string> noted_programs(const std::string& data_dir, const boost::json::object& local);

}  // namespace matriarch::node_files
