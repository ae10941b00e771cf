#include "model/routers.hpp"

#include <boost/json/value_to.hpp>

#include "model/json_text.hpp"

namespace matriarch::model {

std::vector<Router> routers_in(const boost::json::object& dynamic) {
  const auto* own = dynamic.if_contains("matriarch");
  const auto* listed = own != nullptr && own->is_object() ? own->get_object().if_contains("routers") : nullptr;
  std::vector<Router> routers;
  if (listed == nullptr || !listed->is_object()) return routers;
  for (const auto& [name, value] : listed->get_object()) {
    const auto* entry = value.if_object();
    if (entry == nullptr || !entry->contains("port") || text_at(*entry, "host").empty()) continue;
    if (const auto port = boost::json::try_value_to<std::uint16_t>(entry->at("port")))
      routers.push_back({name, text_at(*entry, "program") == "pgbouncer", {text_at(*entry, "host"), *port}});
  }
  return routers;
}

boost::json::object listing(const Router& router) {
  boost::json::object patch;
  patch["matriarch"].emplace_object()["routers"].emplace_object()[router.name] = {
      {"program", router.is_pooler ? "pgbouncer" : "haproxy"},
      {"host", router.address.host},
      {"port", router.address.port}};
  return patch;
}

}  // namespace matriarch::model
