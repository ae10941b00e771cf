// Each Pod signs its own certificate with the authority in the Secret RELEASE-authority, which the first one makes.
// PostgreSQL shows that too, unless the user has a Secret with another.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// Returns whether a file has changed.
bool follow_certificates(Pod& pod);

// What a client must trust. Empty: the user's Secret does not tell.
std::string authority_for_clients(Pod& pod);

}  // namespace matriarch::pod
