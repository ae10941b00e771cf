// New certificates for this host's node.
#pragma once

#include "setup/vocabulary.hpp"

namespace matriarch::setup {

// The new certificates also have the `added` names. By default the key is kept, because other programs may have a copy
// of either file. Throws Failure.
void renew_certificates(Client& client, const Words& added, bool makes_new_key = false);

}  // namespace matriarch::setup
