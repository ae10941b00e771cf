// What restores, upgrades and copies have left beside a member's data, for `doctor`. Blocking.
#pragma once

#include <boost/json/array.hpp>
#include <string>

namespace matriarch::node {

// For each its "path" and "bytes"; "is_partial" where there were too many files to count.
boost::json::array leftovers_beside(const std::string& data_directory);

}  // namespace matriarch::node
