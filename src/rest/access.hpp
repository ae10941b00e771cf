// Who may change something through this API (docs/reference/rest.md, "Access").
#pragma once

#include <array>
#include <boost/asio/ip/address.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http.hpp"
#include "net/http_server.hpp"
#include "rest/answer.hpp"

namespace matriarch::rest {

// A network of the allowlist. IPv4-mapped IPv6 addresses are their IPv4 addresses.
class Network {
 public:
  // "10.0.0.0/8", "10.1.2.3", "fe80::/10"; bits of the host are allowed. Nothing: not an address (perhaps a name).
  static std::optional<Network> parse(std::string_view text);
  explicit Network(const boost::asio::ip::address& address);
  bool contains(const boost::asio::ip::address& address) const;
  bool operator==(const Network&) const = default;

 private:
  Network(const boost::asio::ip::address& address, unsigned bits);
  std::array<unsigned char, 16> prefix_{};  // IPv4 as ::ffff:a.b.c.d
  unsigned bits_ = 0;
};

struct AccessRules {
  std::string username, password;  // both empty: no authentication
  std::string second_password;     // accepted too, unless it is empty
  bool login_optional = false;     // without the login a caller is judged as if there were none
  bool client_certificate_required = false;
  bool allowlist_configured = false;
  bool members_allowed = false;
  bool only_members = false;       // nothing else guards the API, and matriarch.insecure_api is false
  bool knows_members = false;      // the store has been read
  std::vector<Network> allowlist;  // resolved
  std::vector<Network> members;    // of the members' API addresses, resolved
  std::vector<Network> failsafe;   // of the members of the last known failsafe topology, resolved
  std::vector<Network> cluster;    // of every address that the cluster knows of a member, resolved
};

// The answer to a request that may not pass; nothing when it may. `from_member`: a call that members make to one another;
// there the static list counts, and who belongs to the failsafe topology is let in besides.
std::optional<Answer> refuse(const AccessRules& rules, const net::PeerInfo& peer, const std::vector<net::Header>& headers,
                             bool from_member);
// By all that holds whatever the login is.
std::optional<Answer> refuse_origin(const AccessRules& rules, const net::PeerInfo& peer, const std::vector<net::Header>& headers, bool from_member);
// By the allowlist alone.
std::optional<Answer> refuse_address(const AccessRules& rules, const net::PeerInfo& peer);
// The request carries the login of restapi.authentication.
bool has_own_login(const AccessRules& rules, const std::vector<net::Header>& headers);
bool is_of_this_host(const net::PeerInfo& peer);  // by loopback or the Unix socket
Answer unauthorized(std::string body);  // 401

// It listens beyond loopback without demanding a login, client certificates or an allowlist.
bool is_unguarded(const model::RestSettings& settings);

}  // namespace matriarch::rest
