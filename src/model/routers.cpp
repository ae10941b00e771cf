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

std::string_view to_text(PoolMode pool) {
  return pool == PoolMode::kSession ? "session" : "transaction";
}

std::optional<PoolMode> parse_pool_mode(std::string_view text) {
  for (const PoolMode pool : {PoolMode::kSession, PoolMode::kTransaction}) {
    if (to_text(pool) == text) return pool;
  }
  return std::nullopt;
}

bool is_loopback(std::string_view address) {
  return address.starts_with("127.") || address == "::1";
}

// Names are cut at 63 bytes. No host's name has a colon.
std::string Router::role() const {
  const std::string further = way() == to_text(kind) ? "" : fmt::format("{}:", to_text(pool));
  return fmt::format("{}_{}{}", kPoolers, further, host_name()).substr(0, 63);
}

std::string Router::route_words() const {
  return way() == to_text(kind) ? way() : fmt::format("{} --pool {}", to_text(kind), to_text(pool));
}

NextStep Router::route_again() const {
  const NextStep step =
      beside.empty() ? NextStep::incomplete(
                           "matriarch -d https://MEMBER:8008 route " + route_words(),
                           "authenticate as described for application hosts in /usr/share/doc/matriarch/connecting.md")
                     : NextStep::command("{matriarch} route " + route_words());
  return step.on(host_name());
}

std::string Router::title() const {
  if (kind == RouterKind::kDirect) return "the router agent on " + host_name();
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
                  .has_tls = flag_at(*entry, "tls"),
                  .pool = parse_pool_mode(text_at(*entry, "pool")).value_or(PoolMode::kTransaction),
                  .may_be_unguarded = flag_at(*entry, "may_be_unguarded"),
                  .listen = text_at(*entry, "listen"),
                  .clients = field_at<std::vector<std::string>>(*entry, "clients"),
                  .bypasses = field_at<std::vector<std::string>>(*entry, "bypasses"),
                  .authority = text_at(*entry, "authority"),
                  .package = text_at(*entry, "package"),
                  .fixes = field_at<std::vector<std::string>>(*entry, "fixes")};
    if (!router.is_pooler()) router.pool = PoolMode::kSession;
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

boost::json::object entry_of(const Router& router) {
  boost::json::object entry{{"program", to_text(router.kind)}, {"host", router.address.host}};
  if (router.kind != RouterKind::kDirect) entry["port"] = router.address.port;
  entry["edition"] = router.edition;
  if (!router.sources.empty()) entry["sources"] = boost::json::value_from(router.sources);
  if (!router.beside.empty()) entry["beside"] = router.beside;
  if (!router.trusted_lines.empty()) entry["trusted_lines"] = boost::json::value_from(router.trusted_lines);
  if (!router.lag.empty()) entry["lag"] = router.lag;
  if (router.has_tls) entry["tls"] = true;
  if (router.is_pooler()) entry["pool"] = to_text(router.pool);
  if (router.may_be_unguarded) entry["may_be_unguarded"] = true;
  if (!router.listen.empty()) entry["listen"] = router.listen;
  if (!router.clients.empty()) entry["clients"] = boost::json::value_from(router.clients);
  if (!router.bypasses.empty()) entry["bypasses"] = boost::json::value_from(router.bypasses);
  if (!router.authority.empty()) entry["authority"] = router.authority;
  if (!router.package.empty()) entry["package"] = router.package;
  if (!router.fixes.empty()) entry["fixes"] = boost::json::value_from(router.fixes);
  return entry;
}

}  // namespace matriarch::model
