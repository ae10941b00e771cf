// Each Pod signs its own certificate with the CA in the Secret RELEASE-authority, which the first Pod creates.
// PostgreSQL presents the same certificate, unless the user supplies another in a Secret.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// Returns whether a file has changed.
bool follow_certificates(Pod& pod);

// Keeps a certificate in the Secret RELEASE-pooler, so that the poolers never get the CA's key.
void sign_for_poolers(Pod& pod);

// The CA certificate that clients must trust. Empty if the user's Secret has none.
std::string authority_for_clients(Pod& pod);

}  // namespace matriarch::pod
