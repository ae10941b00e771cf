#include "consensus/server/access.hpp"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "consensus/membership/identity.hpp"

namespace matriarch::consensus::server {
namespace {

bool equal_in_constant_time(const std::string& a, const std::string& b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

constexpr const char* kStranger =
    "only root may use this port without credentials. Other clients, such as a Patroni node with this address in etcd3.hosts, need a client user: set embedded.client_username and embedded.client_password on the nodes of the store, and etcd3.username and etcd3.password on the client";

}  // namespace

std::optional<RpcError> Access::objection(const net::HttpRequest& request, const net::PeerInfo& peer) const {
  if (peer.is_unix || peer.has_client_certificate) return std::nullopt;
  // Not the service's user: PostgreSQL runs as that too, and an extension may let its clients send HTTP requests.
  if (peer.user && *peer.user == 0) return std::nullopt;
  if (!user_) return RpcError{RpcCode::kPermissionDenied, kStranger};
  const auto token = net::find_header(request.headers, "authorization");
  if (!token || token->empty()) return RpcError{RpcCode::kInvalidArgument, "etcdserver: user name is empty"};
  const auto dot = token->find('.');
  const std::string nonce(token->substr(0, dot));
  if (dot == std::string_view::npos || !equal_in_constant_time(sign(nonce), std::string(token->substr(dot + 1)))) {
    return RpcError{RpcCode::kUnauthenticated, "etcdserver: invalid auth token"};
  }
  return std::nullopt;
}

std::expected<std::string, RpcError> Access::log_in(const std::string& name, const std::string& password) const {
  if (!user_) return std::unexpected(RpcError{RpcCode::kFailedPrecondition, "etcdserver: authentication is not enabled"});
  const bool known = equal_in_constant_time(name, user_->name);
  if (!equal_in_constant_time(password, user_->password) || !known) {
    return std::unexpected(
        RpcError{RpcCode::kInvalidArgument, "etcdserver: authentication failed, invalid user ID or password"});
  }
  const auto nonce = fmt::format("{:016x}", membership::random_id());
  return nonce + "." + sign(nonce);
}

std::string Access::sign(const std::string& nonce) const {
  const std::string message = "matriarch store token 1\n" + user_->name + "\n" + nonce;
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned length = 0;
  HMAC(EVP_sha256(), user_->password.data(), static_cast<int>(user_->password.size()),
       reinterpret_cast<const unsigned char*>(message.data()), message.size(), digest, &length);
  std::string hex;
  for (unsigned i = 0; i < length; ++i) hex += fmt::format("{:02x}", digest[i]);
  return hex;
}

}  // namespace matriarch::consensus::server
