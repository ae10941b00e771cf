// The token of `matriarch join`. It admits one node, once, and identifies the CA of the cluster that issued it.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "model/time.hpp"
#include "node_files/certificates.hpp"

namespace matriarch::node_files {

struct Invitation {
  std::string id, secret;   // bytes
  std::string fingerprint;  // of the CA certificate
  bool operator==(const Invitation&) const = default;
};

Result<Invitation> make_invitation(const std::string& authority_certificate);

// Encodes the invitation as one word for a command line.
std::string to_token(const Invitation& invitation);
std::optional<Invitation> parse_token(std::string_view token);

// Returns the invitation in the form that the store checks. After a CA rotation, the CA's key is part of the secret.
// Older tokens are therefore invalid, and write access to the store is not enough to forge one.
Invitation as_kept_under(const Authority& authority, Invitation invitation);

// Adds the invitation to the store's list: {ID: {"secret_sha256": ..., "expires_at": ..., "used_by": ...}}. Invitations
// that expired more than a day ago are dropped.
Result<boost::json::object> with_invitation(boost::json::object kept, const Invitation& invitation,
                                            model::WallTime expires_at, model::WallTime now);
// Records that `member` has used this token. The error says why it may not.
Result<boost::json::object> with_guest(boost::json::object kept, const Invitation& invitation,
                                       const std::string& member, model::WallTime now);

}  // namespace matriarch::node_files
