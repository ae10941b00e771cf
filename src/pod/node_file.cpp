#include "pod/node_file.hpp"

#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/routers.hpp"

namespace matriarch::pod {
namespace {

namespace json = boost::json;

std::string in_home(const char* file) {
  return fmt::format("{}/{}", kHome, file);
}

std::string address_of(const std::string& pod, const std::string& release, int port) {
  return fmt::format("{}.{}-nodes:{}", pod, release, port);
}

// Lists all wanted Pods, because any of them may be the last one that has the cluster.
json::array peers_of(const Placement& place) {
  json::array peers;
  for (int ordinal = 0; ordinal < place.replicas; ++ordinal)
    peers.emplace_back(address_of(fmt::format("{}-{}", place.release, ordinal), place.release, 7400));
  return peers;
}

json::object safe_defaults(const Values& values, const Placement& place) {
  const json::array hba{"local all all trust", "hostssl all all all scram-sha-256",
                        "hostssl replication replicator all scram-sha-256"};
  const json::object parameters{
      {"ssl", "on"}, {"ssl_cert_file", in_home(kServerPairFile)}, {"ssl_key_file", in_home(kServerPairFile)}};
  json::object defaults{
      {"embedded", json::object{{"listen", "*:7400"}}},  // the Pod's own name does not resolve early enough
      {"postgresql", json::object{{"parameters", parameters}}},
      {"bootstrap", json::object{{"dcs", json::object{{"postgresql", json::object{{"pg_hba", hba}}}}}}}};
  if (place.shares_certificate) defaults.erase("postgresql");
  if (values.api_has_tls && !model::object_at(values.node, "restapi").contains("certfile")) {
    defaults["restapi"] = {
        {"certfile", in_home(kApiPairFile)}, {"keyfile", in_home(kApiPairFile)}, {"cafile", in_home(kAuthorityFile)}};
  }
  return defaults;
}

json::object fixed_by_chart(const Placement& place) {
  const auto reached_at = [&](int port) {
    return json::object{{"connect_address", address_of(place.pod, place.release, port)}};
  };
  const json::object labels{{"labels", json::object{{"application", "matriarch"}}}};
  return {
      {"scope", place.release},
      {"name", place.pod},
      {"embedded", json::object{{"advertise", address_of(place.pod, place.release, 7400)}, {"peers", peers_of(place)}}},
      {"restapi", reached_at(8008)},
      {"postgresql", reached_at(5432)},
      {"matriarch", json::object{{"kubernetes", labels}}}};
}

}  // namespace

json::object node_file(json::object of_image, const Values& values, const Placement& place) {
  // The image's self-signed certificate is for a container without the chart.
  if (model::find_by_path(of_image, "bootstrap.dcs.postgresql.parameters") != nullptr)
    of_image.at("bootstrap").at("dcs").at("postgresql").as_object().erase("parameters");
  for (const json::object& layer : {safe_defaults(values, place), values.node, fixed_by_chart(place)})
    model::merge_patch(of_image, layer);
  return of_image;
}

bool names_pg_hba(const Values& values) {
  return !model::array_at(model::object_at(values.config, "postgresql"), "pg_hba").empty();
}

json::object wanted_configuration(const Values& values, const json::object& node) {
  json::object wanted = values.config;
  if (!names_pg_hba(values)) return wanted;
  const json::object& logins = model::object_at(model::object_at(node, "postgresql"), "authentication");
  const auto user = [&](const char* kind) { return model::text_at(model::object_at(logins, kind), "username"); };
  json::array& lines = wanted.at("postgresql").at("pg_hba").as_array();
  if (values.pooler.replicas > 0)
    lines.emplace(lines.begin(), fmt::format("hostssl {0} +{0} all scram-sha-256", model::kPoolers));
  lines.insert(lines.begin(), {fmt::format("local all {} trust", user("superuser")),
                               fmt::format("hostssl replication {} all scram-sha-256", user("replication")),
                               "hostssl postgres rewinder all scram-sha-256"});
  return wanted;
}

}  // namespace matriarch::pod
