// New certificates for this host's node.
#pragma once

#include "setup/vocabulary.hpp"

namespace matriarch::setup {

// With these names too. By default its key stays, for other programs may have a copy of either file. Throws Failure.
void renew_certificates(Client& client, const Words& added, bool makes_new_key = false);

}  // namespace matriarch::setup
