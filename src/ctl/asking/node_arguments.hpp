// The options that `create` and `join` share.
#pragma once

#include "ctl/asking/arguments.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::ctl {

void add_node_options(Arguments& arguments, setup::NodeOptions& options);
// Options that were not given get their defaults from this host. Throws UsageError for an invalid option, and Failure
// for a value that does not fit this host.
node_files::Place place_of(const setup::NodeOptions& options, const Arguments& arguments);

}  // namespace matriarch::ctl
