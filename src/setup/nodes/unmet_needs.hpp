// Finds what this host lacks to run a standby of a cluster. Otherwise that would show only after the whole base backup.
#pragma once

#include <string>
#include <vector>

#include "model/host_needs.hpp"

namespace matriarch::setup {

// Each entry includes its fix. `library_directory` is $libdir; if it is empty, libraries are not checked.
std::vector<std::string> unmet_needs(const model::HostNeeds& needs, const std::string& library_directory);

// Empty if the binaries in `bin_dir` use the same ICU collation versions as the cluster. Queries a temporary server.
std::string why_icu_differs(const model::HostNeeds& needs, const std::string& bin_dir);

}  // namespace matriarch::setup
