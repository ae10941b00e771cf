// The file that makes restore_command find nothing (formats/interruptible.hpp). An empty one is for a moment, and goes
// with the agent that made it. One that says why stays until it is emptied.
#pragma once

#include <string>
#include <string_view>

#include "postgres/files/data_directory.hpp"

namespace matriarch::postgres {

// Both leave a lasting one as it is.
FileResult make_skip_file(const std::string& data_directory);
FileResult remove_skip_file(const std::string& data_directory);

bool has_lasting_skip_file(const std::string& data_directory);
// Without a reason it is one for a moment.
FileResult write_skip_file(const std::string& data_directory, std::string_view reason);

}  // namespace matriarch::postgres
