// The configuration files in a backup. They were written for another host, or another day. Everything throws Failure.
#pragma once

#include "operations/steps/node.hpp"

namespace matriarch::operations {

// The directory, inside the data directory, that keeps the backup's configuration files as they were.
inline constexpr const char* kConfigurationOfBackup = "configuration-of-backup";

// Whether a new cluster must not inherit this parameter from the former cluster's files.
bool is_of_former_host(const std::string& parameter);
// The shared_preload_libraries in the files that were set aside in `data`.
std::string libraries_of_backup(const fs::path& data);

// Moves the configuration files of data that was just fetched into that directory, where no server reads them.
void set_configuration_aside(const fs::path& data);
// Restores those of the backup's settings with which a server starts on this host. A new cluster also gets none that
// names files or servers of the former one. Returns warnings for the operator.
Words take_over_configuration(const Node& node, bool is_new_cluster);

}  // namespace matriarch::operations
