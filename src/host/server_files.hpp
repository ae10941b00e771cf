// Reads and changes the files of a server that Matriarch does not manage, or not yet.
#pragma once

#include <filesystem>
#include <string>

#include "host/programs.hpp"

namespace matriarch::host {

// Returns the value from a line such as "port = 5433 # comment" or "data_directory = '/srv/data'", or an empty string
// if it is not set. Does not follow includes.
std::string setting_in(const std::filesystem::path& file, const std::string& wanted);
// The major version. Empty before initdb.
std::string version_of_data(const std::string& data_dir);
// Needed before a server is handed back: a node starts as a standby, and may never have been promoted.
Result<void> remove_standby_signal(const std::string& data_dir);

}  // namespace matriarch::host
