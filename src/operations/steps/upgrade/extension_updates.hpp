// Updates extensions after a major upgrade. Their scripts drop and recreate objects with the privileges that their
// authors have chosen. Here the objects keep the privileges that the user has chosen.
#pragma once

#include "operations/model/upgrade_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// An extension whose update fails stays as it was.
Aftercare update_extensions(const Node& node);

}  // namespace matriarch::operations
