#include "routers/members.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "model/names.hpp"
#include "model/visible_text.hpp"
#include "net/http_url.hpp"
#include "settings/dynamic.hpp"
#include "settings/effective.hpp"
#include "settings/yaml.hpp"

namespace matriarch::routers {
namespace {

constexpr std::uint16_t kApiPort = 8008;

// A name, an IPv4 or an IPv6 address: nothing that means something else to any program that reads the file.
bool is_host(std::string_view text) {
  const auto belongs = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || c == ':';
  };
  return !text.empty() && text.size() <= 255 && text.front() != '-' && std::ranges::all_of(text, belongs);
}

void add(RoutedCluster& cluster, const std::string& name, const std::optional<model::HostPort>& postgres,
         const std::string& api_url) {
  const auto leave_out = [&](std::string_view why) {
    cluster.left_out.push_back(fmt::format("{} is omitted: {}", model::on_one_line(name), why));
  };
  const auto api = net::parse_http_url(api_url, kApiPort);
  if (!postgres || postgres->port == 0 || !api) return leave_out("it has not published its addresses yet");
  if ((postgres->host + api->host).contains('%'))
    return leave_out("routers do not accept an IPv6 address with a zone; give the member another connect_address");
  if (!is_host(postgres->host) || !is_host(api->host))
    return leave_out("its address is not a valid host name or IP address");
  cluster.members.push_back(
      {.name = name, .postgres = *postgres, .api = {api->host, api->port}, .api_has_tls = api->is_tls});
}

void sort_by_name(RoutedCluster& cluster) {
  std::sort(cluster.members.begin(), cluster.members.end(),
            [](const RoutedMember& a, const RoutedMember& b) { return a.name < b.name; });
}

std::optional<model::HostPort> address_in(const boost::json::object& row) {
  const auto number = model::field_at<std::optional<std::uint16_t>>(row, "port");
  if (!number) return std::nullopt;
  return model::HostPort{model::text_at(row, "host"), *number};
}

RoutedCluster in_answer(const boost::json::object& document, const boost::json::array& members) {
  RoutedCluster cluster{.scope = model::text_at(document, "scope"), .members = {}, .left_out = {}};
  for (const auto& member : members) {
    const auto* row = member.if_object();
    if (row) add(cluster, model::text_at(*row, "name"), address_in(*row), model::text_at(*row, "api_url"));
  }
  sort_by_name(cluster);
  return cluster;
}

RoutedCluster in_configuration(const boost::json::object& document) {
  const auto settings = settings::make_settings(document, {}, {.purpose = settings::Purpose::kControl}).settings;
  RoutedCluster cluster{.scope = settings.scope, .members = {}, .left_out = {}};
  add(cluster, settings.name.text, settings.postgresql.connect_address, settings.restapi.api_url());
  return cluster;
}

}  // namespace

std::string RoutedMember::api_url() const {
  return fmt::format("{}://{}", api_has_tls ? "https" : "http", model::host_and_port(api));
}

RoutedCluster routed_members(const model::Cluster& cluster, std::string scope) {
  RoutedCluster found{.scope = std::move(scope), .members = {}, .left_out = {}};
  for (const auto& view : model::describe_members(cluster)) {
    add(found, view.member->name.text, view.address, view.member->api_url);
  }
  sort_by_name(found);
  if (cluster.config) found.takeover_after = takeover_after_in(cluster.config->document);
  return found;
}

std::optional<model::Milliseconds> takeover_after_in(const boost::json::object& dynamic) {
  const auto accepted = settings::accept_dynamic(dynamic, settings::limits_of(model::StoreKind::kEmbedded, {}));
  if (!accepted || !accepted->settings.takeover || !accepted->settings.synchronous()) return std::nullopt;
  return accepted->settings.takeover_after;
}

std::string members_document(const RoutedCluster& cluster) {
  boost::json::array members;
  for (const auto& member : cluster.members) {
    members.push_back({{"name", member.name},
                       {"host", member.postgres.host},
                       {"port", member.postgres.port},
                       {"api_url", member.api_url()}});
  }
  return model::write_json(boost::json::object{{"scope", cluster.scope}, {"members", std::move(members)}}) + "\n";
}

model::Result<RoutedCluster> read_members(std::string_view text, std::string_view name) {
  const auto document = settings::parse_yaml(text, name);
  if (!document) return std::unexpected(settings::to_text(document.error()));
  const auto* object = document->value.if_object();
  const auto* members = model::find_by_path(object, "members");
  if (members && members->is_array()) return in_answer(*object, members->get_array());
  if (object && object->contains("postgresql") && object->contains("restapi")) return in_configuration(*object);
  return std::unexpected(fmt::format("{} is neither a response to GET /cluster nor a node's configuration file", name));
}

}  // namespace matriarch::routers
