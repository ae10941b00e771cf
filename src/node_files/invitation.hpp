// The token of `matriarch join`: it lets one node in, once, and names the authority of the cluster that gave it.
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
  std::string fingerprint;  // of the authority's certificate
  bool operator==(const Invitation&) const = default;
};

Result<Invitation> make_invitation(const std::string& authority_certificate);

// A word for a command line.
std::string to_token(const Invitation& invitation);
std::optional<Invitation> parse_token(std::string_view token);

// The invitation as the store is to know it. Once the authority has been exchanged, its key is a part of the secret. So
// older tokens are dead, and write access to the store is not enough to make one.
Invitation as_kept_under(const Authority& authority, Invitation invitation);

// What the store keeps of them: {ID: {"secret_sha256": ..., "expires_at": ..., "used_by": ...}}. Those that ended a day
// ago are forgotten.
Result<boost::json::object> with_invitation(boost::json::object kept, const Invitation& invitation,
                                            model::WallTime expires_at, model::WallTime now);
// `member` comes with this token. The error is why it may not.
Result<boost::json::object> with_guest(boost::json::object kept, const Invitation& invitation,
                                       const std::string& member, model::WallTime now);

}  // namespace matriarch::node_files
