// Who may use the client API: its keys say which commands the nodes run, so that whoever writes them is PostgreSQL's user. The Unix socket
// needs no proof (its file mode is the proof), nor does root; the kernel tells whose a connection within
// the machine is. Everybody else shows a certificate, where they are configured, or a token, got from the client user's name and password as in etcd.
#pragma once

#include <optional>
#include <string>

#include "consensus/server/rpc_error.hpp"
#include "net/http_server.hpp"

namespace matriarch::consensus::server {

struct ClientUser {
  std::string name;
  std::string password;
};

class Access {
 public:
  explicit Access(std::optional<ClientUser> user) : user_(std::move(user)) {}

  bool has_user() const { return user_.has_value(); }
  // Nothing when the request may pass.
  std::optional<RpcError> objection(const net::HttpRequest& request, const net::PeerInfo& peer) const;
  // A token that every node with the same user and password accepts, until the password changes.
  std::expected<std::string, RpcError> log_in(const std::string& name, const std::string& password) const;

 private:
  std::string sign(const std::string& nonce) const;
  std::optional<ClientUser> user_;
};

}  // namespace matriarch::consensus::server
