// The configuration of vip-manager, as the environment file of its service. Debian's version 1.0 has other names for
// some settings.
#include <fmt/format.h>

#include "model/host_port.hpp"
#include "model/visible_text.hpp"
#include "routers/files.hpp"
#include "routers/quoting.hpp"

namespace matriarch::routers {
namespace {

// What vip-manager polls, and the value for which this node holds the address.
struct Trigger {
  std::string kind, endpoint, key, value;
};

Trigger trigger_of(const model::Settings& settings) {
  if (const auto* consul = std::get_if<model::ConsulSettings>(&settings.store)) {
    const std::string endpoint =
        fmt::format("{}://{}", consul->https ? "https" : "http", model::host_and_port(consul->address));
    return {"consul", endpoint, settings.key_prefix() + "leader", settings.name.text};
  }
  const std::string api = settings.restapi.api_url();
  return {"patroni", api.substr(0, api.rfind('/')), "/leader", "200"};
}

}  // namespace

std::string vip_manager_file(const model::Settings& settings, const VipOptions& options) {
  const auto trigger = trigger_of(settings);
  std::string text = fmt::format(
      "# The address of the primary of PostgreSQL cluster {}, on node {}, by `matriarch generate vip-manager`.\n",
      model::on_one_line(settings.scope), model::on_one_line(settings.name.text));
  const auto set = [&](std::string_view name, std::string_view value) {
    text += fmt::format("{}={}\n", name, double_quoted(value));
  };
  set("VIP_IP", options.address);
  set("VIP_NETMASK", options.netmask);
  set("VIP_INTERFACE", options.interface);
  set("VIP_DCS_TYPE", trigger.kind);
  set("VIP_DCS_ENDPOINTS", trigger.endpoint);
  set("VIP_TRIGGER_KEY", trigger.key);
  set("VIP_TRIGGER_VALUE", trigger.value);
  set("VIP_INTERVAL", "500");
  const auto* consul = std::get_if<model::ConsulSettings>(&settings.store);
  if (consul == nullptr) return text;
  if (!consul->token.empty()) set("VIP_CONSUL_TOKEN", consul->token);
  return text;
}

}  // namespace matriarch::routers
