#include "ctl/showing/ways_in.hpp"

#include <algorithm>

#include "ctl/showing/output.hpp"
#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/routers.hpp"

namespace matriarch::ctl {
namespace {

boost::json::object untold_way(const std::string& name, std::string_view program, const model::HostPort& address) {
  return {
      {"name", or_null(name)}, {"program", program},
      {"host", address.host},  {"port", address.port == 0 ? boost::json::value() : boost::json::value(address.port)},
      {"leads_to", nullptr},   {"clients", nullptr},
      {"waiting", nullptr}};
}

std::string way_cell(const boost::json::value& value) {
  if (!value.is_array()) return value.is_null() ? "?" : cell_text(value);
  std::string names;
  for (const auto& name : value.get_array()) names += (names.empty() ? "" : ", ") + cell_text(name);
  return names.empty() ? "none" : names;
}

}  // namespace

boost::json::array ways_in_json(const checks::Facts& facts) {
  const checks::MemberFacts* primary = facts.leader();
  const model::Inventory inventory = primary != nullptr ? primary->live.inventory : model::Inventory();
  boost::json::array ways;
  for (const auto& told : inventory.ways_in.value_or(std::vector<boost::json::object>())) {
    boost::json::object way = untold_way("", "", {});
    for (const auto& [key, value] : told) {
      if (value != "") way[key] = value;
    }
    ways.emplace_back(std::move(way));
  }
  for (const model::Router& router : model::routers_in(facts.configuration())) {
    const auto is_it = [&](const auto& way) { return model::text_at(way, "name") == router.name; };
    if (std::ranges::none_of(ways, is_it))
      ways.emplace_back(untold_way(router.name, to_text(router.kind), router.address_for_clients()));
  }
  if (const std::string vip = inventory.virtual_ip.value_or(""); primary != nullptr && !vip.empty()) {
    boost::json::object way =
        untold_way("", "vip", {vip.substr(0, vip.find('/')), primary->view.address.value_or(model::HostPort()).port});
    if (primary->live.probes.contains("virtual_ip") && primary->live.found_by("virtual_ip").empty())
      way["leads_to"] = boost::json::array{primary->name};
    ways.emplace_back(std::move(way));
  }
  return ways;
}

std::string ways_in_text(const checks::Facts& facts) {
  Records records{
      .columns = {{"Method"}, {"Name"}, {"Address"}, {"Routes to"}, {"Clients", "", true}, {"Waiting", "", true}}};
  for (const auto& value : ways_in_json(facts)) {
    const boost::json::object& way = value.get_object();
    const std::string program = cell_at(way, "program"), port = cell_at(way, "port");
    const auto told = [&](const char* key) {
      const bool cannot_tell = program == "direct" || (program == "vip" && std::string_view(key) != "leads_to");
      return boost::json::value(cannot_tell ? "" : way_cell(way.at(key)));
    };
    records.rows.push_back(
        {boost::json::value(way.contains("pool") ? program + ", " + cell_at(way, "pool") + "s" : program),
         boost::json::value(cell_at(way, "name")),
         boost::json::value(model::bracketed(cell_at(way, "host")) + (port.empty() ? "" : ":" + port)),
         told("leads_to"), told("clients"), told("waiting")});
  }
  if (records.rows.empty())
    return "No router or virtual IP is set up. To choose a connection method, see "
           "/usr/share/doc/matriarch/connecting.md\n";
  return render(records, Format::kPretty, {.title = " Connection methods: " + facts.cluster_name + " "});
}

}  // namespace matriarch::ctl
