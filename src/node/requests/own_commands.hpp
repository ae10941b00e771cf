// Runs the operator's commands, each in its own process, so that the agent continues whatever happens to a command.
#pragma once

#include "rest/commands.hpp"
#include "settings/local.hpp"

namespace matriarch::node {

// The commands use this node's configuration.
rest::RunCommand own_commands(const settings::LocalSource& source);

}  // namespace matriarch::node
