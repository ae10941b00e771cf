// What a cluster created from backups inherits from the lost cluster's dynamic configuration. Everything throws
// Failure.
#pragma once

#include "operations/steps/backup/saved_configuration.hpp"

namespace matriarch::operations {

// The configuration inside the backup in `data`, which is as old as the backup. REQUIRES: its files were set aside.
SavedConfiguration configuration_in_backup(const fs::path& data);

// The libraries of shared_preload_libraries, split by whether a --drill cluster may load them.
struct Libraries {
  Words quiet, others;
};
Libraries libraries_in(const std::string& named);

struct Inheritance {
  json::object patch;  // of the dynamic configuration that `create` would write
  Words warnings, left_to_do;
};
// The node has the recovered data. A server is test-started, so that nothing is inherited that keeps it from starting.
Inheritance inherit(const Node& node, const SavedConfiguration& former, bool is_drill);

}  // namespace matriarch::operations
