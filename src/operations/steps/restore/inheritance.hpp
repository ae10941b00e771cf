// What a cluster that is made from backups takes over of the lost one's shared configuration. Everything throws
// Failure.
#pragma once

#include "operations/steps/backup/saved_configuration.hpp"

namespace matriarch::operations {

// What the backup in `data` has itself, which is as old as that. REQUIRES: its configuration files were set aside.
SavedConfiguration configuration_in_backup(const fs::path& data);

// A value of shared_preload_libraries, by whether a drill may load each.
struct Libraries {
  Words quiet, others;
};
Libraries libraries_in(const std::string& named);

struct Inheritance {
  json::object patch;  // of the shared configuration that `create` would give it
  Words warnings, left_to_do;
};
// The node has the recovered data. A server is tried with it, so that nothing is taken with which none starts here.
Inheritance inherit(const Node& node, const SavedConfiguration& former, bool is_drill);

}  // namespace matriarch::operations
