// What this host lacks to run a copy of a cluster. Without this it would only show after the whole copy.
#pragma once

#include <string>
#include <vector>

#include "model/host_needs.hpp"

namespace matriarch::setup {

// Each with the step that mends it. `library_directory` is $libdir; empty: libraries are not looked for.
std::vector<std::string> unmet_needs(const model::HostNeeds& needs, const std::string& library_directory);

// Empty if the programs in `bin_dir` sort by the same version of ICU as the cluster. It asks a temporary server.
std::string why_icu_differs(const model::HostNeeds& needs, const std::string& bin_dir);

}  // namespace matriarch::setup
