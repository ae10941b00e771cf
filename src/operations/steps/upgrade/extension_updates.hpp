// The update of extensions after a major upgrade. Their scripts drop objects and make them anew, with the rights that
// the makers have chosen; here they keep those that the site has chosen.
#pragma once

#include "operations/model/upgrade_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// One that fails stays as it was.
Aftercare update_extensions(const Node& node);

}  // namespace matriarch::operations
