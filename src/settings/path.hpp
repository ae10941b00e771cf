// Expands paths as users write them.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::settings {

std::string home_directory();

// Turns "~/pg" and "data/pg/" into absolute paths without a trailing slash. A relative path is resolved from the
// directory in which the program was started. Links and ".." are not resolved, and an empty path stays empty.
std::string whole_path(std::string_view written);

}  // namespace matriarch::settings
