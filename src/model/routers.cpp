#include "model/routers.hpp"

#include <fmt/format.h>

#include <boost/json/value_from.hpp>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"

namespace matriarch::model {

std::string_view to_text(RouterKind kind) {
  switch (kind) {
    case RouterKind::kPgbouncer:
      return "pgbouncer";
    case RouterKind::kHaproxy:
      return "haproxy";
    case RouterKind::kDirect:
      break;
  }
  return "direct";
}

std::optional<RouterKind> parse_router_kind(std::string_view text) {
  for (const RouterKind kind : {RouterKind::kPgbouncer, RouterKind::kHaproxy, RouterKind::kDirect}) {
    if (to_text(kind) == text) return kind;
  }
  return std::nullopt;
}

// Names are cut at 63 bytes.
std::string role_of_pooler(const std::string& host) {
  return fmt::format("{}_{}", kPoolers, host).substr(0, 63);
}

std::string Router::title() const {
  if (kind == RouterKind::kDirect) return "the follower on " + host_name();
  return fmt::format("{} at {}:{}", is_pooler() ? "PgBouncer" : "HAProxy", address.host, address.port);
}

std::vector<Router> routers_in(const boost::json::object& dynamic) {
  std::vector<Router> routers;
  for (const auto& [name, value] : object_at(object_at(dynamic, "matriarch"), "routers")) {
    const auto* entry = value.if_object();
    if (entry == nullptr) continue;
    Router router{.name = name,
                  .kind = parse_router_kind(text_at(*entry, "program")).value_or(RouterKind::kHaproxy),
                  .address = {text_at(*entry, "host"), field_at<std::uint16_t>(*entry, "port")},
                  .edition = field_at(*entry, "edition", 1),
                  .beside = text_at(*entry, "beside"),
                  .trusted_lines = field_at<std::vector<std::string>>(*entry, "trusted_lines"),
                  .lag = text_at(*entry, "lag"),
                  .has_tls = flag_at(*entry, "tls")};
    const auto sources = field_at<boost::json::object>(*entry, "sources");
    for (const auto& source : sources) router.sources[source.key()] = text_at(sources, source.key());
    if (!router.address.host.empty() && (router.address.port != 0 || router.kind == RouterKind::kDirect))
      routers.push_back(std::move(router));
  }
  return routers;
}

void enter_router(boost::json::object& dynamic, const std::string& name, boost::json::value entry) {
  boost::json::object patch;
  boost::json::value& place = patch["matriarch"].emplace_object()["routers"].emplace_object()[name];
  merge_patch(dynamic, patch);
  place = std::move(entry);
  merge_patch(dynamic, patch);
}

// Version 0.3.0 passes over an entry without a port.
boost::json::object entry_of(const Router& router) {
  boost::json::object entry{{"program", to_text(router.kind)}, {"host", router.address.host}};
  if (router.kind != RouterKind::kDirect) entry["port"] = router.address.port;
  entry["edition"] = router.edition;
  if (!router.sources.empty()) entry["sources"] = boost::json::value_from(router.sources);
  if (!router.beside.empty()) entry["beside"] = router.beside;
  if (!router.trusted_lines.empty()) entry["trusted_lines"] = boost::json::value_from(router.trusted_lines);
  if (!router.lag.empty()) entry["lag"] = router.lag;
  if (router.has_tls) entry["tls"] = true;
  return entry;
}

}  // namespace matriarch::model
