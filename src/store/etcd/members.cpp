#include "store/etcd/members.hpp"

#include <algorithm>
#include <boost/url/parse.hpp>
#include <boost/url/url_view.hpp>

#include "model/json_fields.hpp"
#include "store/etcd/wire.hpp"

namespace matriarch::store::etcd {

std::optional<net::Endpoint> endpoint_of(std::string_view url, const net::RenewedTls& tls) {
  const auto parsed = boost::urls::parse_uri(url);
  if (!parsed || parsed->scheme() != (tls ? "https" : "http")) return std::nullopt;
  std::string host = parsed->host_address();  // without the brackets of IPv6
  const std::uint16_t port = parsed->port_number();
  if (host.empty() || port == 0) return std::nullopt;
  return net::TcpEndpoint{.host = std::move(host), .port = port, .tls = tls};
}

std::vector<net::Endpoint> client_endpoints_of(const boost::json::object& member_list, const net::RenewedTls& tls) {
  std::vector<net::Endpoint> endpoints;
  for (const auto& member : model::array_at(member_list, "members")) {
    if (!member.is_object()) continue;
    for (const auto& url : model::array_at(member, "clientURLs")) {
      if (!url.is_string()) continue;
      if (auto endpoint = endpoint_of(url.get_string(), tls)) endpoints.push_back(std::move(*endpoint));
    }
  }
  return endpoints;
}

bool all_have_started(const boost::json::object& member_list) {
  const auto& members = model::array_at(member_list, "members");
  return std::all_of(members.begin(), members.end(), [](const auto& member) { return member.is_object() && !model::text_at(member, "name").empty(); });
}

}  // namespace matriarch::store::etcd
