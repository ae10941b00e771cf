#include "net/tls_refusal.hpp"

#include <openssl/ssl.h>

namespace matriarch::net {

NetError explained(NetError error, const RenewedTls& ours) {
  const auto is_alert = [&](const std::string& name) { return error.what.find("alert " + name) != std::string::npos; };
  // TLS 1.3 has an alert of its own for it; Go and Java, and TLS 1.2, use the others.
  const bool is_wanted =
      is_alert("certificate required") || is_alert("bad certificate") || is_alert("handshake failure");
  error.what += is_wanted && !has_certificate(ours) ? " (no client certificate is configured)" : ours.trouble();
  return error;
}

bool has_certificate(const RenewedTls& ours) {
  return ours && ::SSL_CTX_get0_certificate(ours.context()->native_handle()) != nullptr;
}

}  // namespace matriarch::net
