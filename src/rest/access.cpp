#include "rest/access.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>

#include "model/utf8.hpp"
#include "net/basic_auth.hpp"

namespace matriarch::rest {
namespace {

using boost::asio::ip::address;

std::array<unsigned char, 16> bytes_of(const address& given) {
  const auto v6 = given.is_v4() ? boost::asio::ip::make_address_v6(boost::asio::ip::v4_mapped, given.to_v4()) : given.to_v6();
  const auto bytes = v6.to_bytes();
  std::array<unsigned char, 16> result{};
  std::copy(bytes.begin(), bytes.end(), result.begin());
  return result;
}

bool matches(const std::vector<Network>& networks, const address& from) {
  return std::any_of(networks.begin(), networks.end(), [&](const Network& network) { return network.contains(from); });
}

// A Unix socket is guarded by its file's mode.
bool is_allowed_address(const AccessRules& rules, const net::PeerInfo& peer, bool from_member) {
  if (peer.is_unix) return true;
  const bool members_count = rules.members_allowed && !from_member;
  if (!rules.allowlist_configured && !members_count) return true;  // nothing restricts this call
  boost::system::error_code error;
  const auto from = boost::asio::ip::make_address(peer.address, error);
  if (error) return false;
  if (matches(rules.allowlist, from)) return true;
  // A failsafe round must come through although the list was written without it in mind.
  return from_member ? matches(rules.failsafe, from) : members_count && matches(rules.members, from);
}

// Browsers and Python's clients disagree on how a password beyond ASCII is encoded.
std::optional<std::string> to_latin1(std::string_view utf8) {
  std::string latin;
  for (model::Character next; !utf8.empty(); utf8.remove_prefix(next.size)) {
    next = model::first_character(utf8);
    if (!next.is_valid || next.point > 0xFF) return std::nullopt;
    latin += static_cast<char>(next.point);
  }
  return latin;
}

bool is_login(std::string_view given, const std::string& username, const std::string& password) {
  const std::string wanted = username + ":" + password;
  bool good = net::equals_in_constant_time(given, wanted);
  if (const auto latin = to_latin1(wanted)) good |= net::equals_in_constant_time(given, *latin);
  return good;
}

// An agent that was started while the store is away knows no members. Its refusal of a failsafe round would stop the primary.
bool is_of_the_cluster(const AccessRules& rules, const net::PeerInfo& peer, bool from_member) {
  if (is_of_this_host(peer) || (from_member && !rules.knows_members)) return true;
  boost::system::error_code error;
  const auto from = boost::asio::ip::make_address(peer.address, error);
  return !error && matches(rules.cluster, from);
}

// A page of another site, open in the browser of somebody who may reach this node. Behind a proxy only the browser's own word
// (Sec-Fetch-Site) tells; without TLS it says none, and there the names must be the same.
bool comes_from_another_site(const std::vector<net::Header>& headers) {
  const auto site = net::find_header(headers, "Sec-Fetch-Site");
  if (site) return *site != "same-origin" && *site != "none";
  const auto origin = net::find_header(headers, "Origin");
  if (!origin) return false;
  const auto host = net::find_header(headers, "Host");
  const auto scheme = origin->find("://");
  return !host || scheme == std::string_view::npos || origin->substr(scheme + 3) != *host;
}

}  // namespace

Network::Network(const address& given) : Network(given, given.is_v4() ? 32 : 128) {}

Network::Network(const address& given, unsigned bits) : prefix_(bytes_of(given)), bits_(given.is_v4() ? bits + 96 : bits) {
  for (unsigned bit = bits_; bit < 128; ++bit) {
    prefix_[bit / 8] = static_cast<unsigned char>(prefix_[bit / 8] & ~(0x80u >> (bit % 8)));
  }
}

std::optional<Network> Network::parse(std::string_view text) {
  const auto slash = text.find('/');
  boost::system::error_code error;
  const auto given = boost::asio::ip::make_address(std::string(text.substr(0, slash)), error);
  if (error) return std::nullopt;
  if (slash == std::string_view::npos) return Network(given);
  const std::string_view length = text.substr(slash + 1);
  unsigned bits = 0;
  const auto [end, bad] = std::from_chars(length.data(), length.data() + length.size(), bits);
  if (bad != std::errc{} || end != length.data() + length.size() || bits > (given.is_v4() ? 32u : 128u)) return std::nullopt;
  return Network(given, bits);
}

bool Network::contains(const address& from) const {
  const auto bytes = bytes_of(from);
  for (unsigned bit = 0; bit < bits_; ++bit) {
    const unsigned mask = 0x80u >> (bit % 8);
    if ((bytes[bit / 8] & mask) != (prefix_[bit / 8] & mask)) return false;
  }
  return true;
}

std::optional<Answer> refuse_address(const AccessRules& rules, const net::PeerInfo& peer) {
  return is_allowed_address(rules, peer, false) ? std::nullopt : std::optional(text(403, "Access is denied"));
}

Answer unauthorized(std::string body) {
  Answer answer = text(401, std::move(body));
  answer.headers.push_back({"WWW-Authenticate", "Basic realm=\"Patroni\""});
  return answer;
}

bool has_own_login(const AccessRules& rules, const std::vector<net::Header>& headers) {
  const auto given = net::parse_basic_auth(net::find_header(headers, "Authorization").value_or(""));
  if (!given || (rules.username.empty() && rules.password.empty())) return false;
  const std::string pair = given->username + ":" + given->password;
  const bool is_second = !rules.second_password.empty() && is_login(pair, rules.username, rules.second_password);
  return is_login(pair, rules.username, rules.password) || is_second;
}

bool is_of_this_host(const net::PeerInfo& peer) {
  boost::system::error_code error;
  const auto from = boost::asio::ip::make_address(peer.address, error);
  return peer.is_unix || (!error && (from.is_loopback() || Network::parse("127.0.0.0/8")->contains(from)));
}

bool is_unguarded(const model::RestSettings& settings) {
  const auto& host = settings.listen.host;
  const bool is_local = host == "localhost" || host == "::1" || host.starts_with("127.");
  const bool verifies_clients = settings.tls.enabled() && settings.verify_client != model::VerifyClient::kNone;
  return !is_local && !settings.demands_login() && !verifies_clients && settings.allowlist.empty() && !settings.allowlist_include_members;
}

std::optional<Answer> refuse_origin(const AccessRules& rules, const net::PeerInfo& peer, const std::vector<net::Header>& headers, bool from_member) {
  if (!is_allowed_address(rules, peer, from_member)) return text(403, "Access is denied");
  if (comes_from_another_site(headers)) return text(403, "cross-site requests may not change the cluster");
  if (rules.client_certificate_required && !peer.has_client_certificate && !peer.is_unix) return text(403, "client certificate required");
  return std::nullopt;
}

std::optional<Answer> refuse(const AccessRules& rules, const net::PeerInfo& peer, const std::vector<net::Header>& headers, bool from_member) {
  if (auto refused = refuse_origin(rules, peer, headers, from_member)) return refused;
  if (has_own_login(rules, headers)) return std::nullopt;
  const bool is_stranger = rules.only_members && !is_of_the_cluster(rules, peer, from_member);
  const bool has_login = !rules.username.empty() || !rules.password.empty();
  if (has_login && (is_stranger || !rules.login_optional)) {
    return unauthorized(net::find_header(headers, "Authorization") ? "not authenticated" : "no auth header received");
  }
  if (!is_stranger) return std::nullopt;
  return text(403, fmt::format("this API has no authentication, so it accepts changes only from loopback and from members, and {} is neither. Set restapi.authentication on every node, or set matriarch.insecure_api: true to let every host change the cluster",
                               peer.address));
}

}  // namespace matriarch::rest
