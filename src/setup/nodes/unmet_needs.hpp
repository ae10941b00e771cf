// What this host lacks to run a copy of a cluster. Without this it would only show after the whole copy.
#pragma once

#include <string>
#include <vector>

#include "model/host_needs.hpp"

namespace matriarch::setup {

// Each with the step that mends it. `library_directory` is $libdir; empty: libraries are not looked for.
std::vector<std::string> unmet_needs(const model::HostNeeds& needs, const std::string& library_directory);

}  // namespace matriarch::setup
