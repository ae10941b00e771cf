// A server that refuses our certificate says little of why.
#pragma once

#include "net/http.hpp"
#include "net/renewed_tls.hpp"

namespace matriarch::net {

// Adds what is known here: that it has ended, or that there is none.
NetError explained(NetError error, const RenewedTls& ours);
bool has_certificate(const RenewedTls& ours);

}  // namespace matriarch::net
