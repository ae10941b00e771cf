// Each Pod signs its own certificate with the authority in the Secret RELEASE-authority, which the first one makes.
// PostgreSQL shows that too, unless the user has a Secret with another.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// Returns whether a file has changed.
bool follow_certificates(Pod& pod);

// Keeps a certificate in the Secret RELEASE-pooler: the poolers never get the authority's key.
void sign_for_poolers(Pod& pod);

// What a client must trust. Empty: the user's Secret does not tell.
std::string authority_for_clients(Pod& pod);

}  // namespace matriarch::pod
