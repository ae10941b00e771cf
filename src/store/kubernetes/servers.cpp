#include "store/kubernetes/servers.hpp"

#include <cstdint>
#include <optional>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::store::kubernetes {
namespace {

namespace json = boost::json;

std::optional<std::uint16_t> https_port_of(const json::value& subset) {
  for (const auto& port : model::array_at(subset, "ports")) {
    if (model::text_at(port, "name") != "https" || model::text_at(port, "protocol") != "TCP") continue;
    if (const auto number = model::field_at<std::uint16_t>(port, "port"); number > 0) return number;
  }
  return std::nullopt;
}

}  // namespace

std::vector<net::TcpEndpoint> servers_in(std::string_view endpoints) {
  const auto document = model::read_json(endpoints);
  for (const auto& subset : model::array_at(document, "subsets")) {
    const auto port = https_port_of(subset);
    if (!port) continue;
    std::vector<net::TcpEndpoint> servers;
    for (const auto& address : model::array_at(subset, "addresses")) {
      const std::string ip = model::text_at(address, "ip");
      if (!ip.empty()) servers.push_back({.host = ip, .port = *port});
    }
    return servers;
  }
  return {};
}

}  // namespace matriarch::store::kubernetes
