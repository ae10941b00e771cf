#include "setup/virtual_ip.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "client/facts.hpp"
#include "client/member_steps.hpp"
#include "host/files.hpp"
#include "host/node_service.hpp"
#include "host/systemd.hpp"
#include "host/virtual_ip.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"
#include "node_files/yaml_edit.hpp"
#include "routers/members.hpp"
#include "setup/nodes/new_node.hpp"
#include "setup/renewal.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

std::string without_prefix(const std::string& address) {
  return address.substr(0, address.find('/'));
}

// The virtual IP of each other member that can become the primary; empty for a member that has none.
std::map<std::string, std::string> virtual_ips_of_others(Client& client, const std::string& cluster) {
  std::map<std::string, std::string> all;
  for (const MemberFacts& member : client::gather(client, cluster, std::chrono::seconds(3)).members) {
    const auto& address = member.live.inventory.virtual_ip;
    if (member.name != client.settings().name.text && address) all[member.name] = without_prefix(*address);
  }
  return all;
}

// Members in the same network must have the same virtual IP, and only the leader may be using it.
void check_new_virtual_ip(const boost::json::object& wanted, const std::map<std::string, std::string>& others,
                          const model::Cluster& view) {
  const std::string host = without_prefix(model::text_at(wanted, "address"));
  bool is_leaders = false;
  for (const auto& [name, its] : others) {
    is_leaders = is_leaders || (its == host && view.is_led_by(model::MemberName(name)));
    if (!its.empty() && its != host && host::place_virtual_ip(its))
      throw Failure{fmt::format("{} already has the virtual IP {} in this network: use the same address", name, its)};
  }
  if (!is_leaders) must(host::require_unused(wanted));
}

}  // namespace

// The drop-in is written last and removed last, so that the repetition of an interrupted command still restarts the
// node.
std::string route_by_virtual_ip(Client& client, const routers::RouteOptions& options, client::Changes& changes) {
  const std::string cluster = client.cluster_name(std::nullopt);
  const host::Files files(cluster);
  if (!system::exists(files.configuration)) {
    throw Failure{
        fmt::format("{} does not exist: this command supports only nodes set up by `create` or `join`. For other "
                    "nodes, see /usr/share/doc/matriarch/connecting.md, \"A virtual IP\"",
                    files.configuration)};
  }
  client.load(files.configuration);
  if (client.settings().postgresql.data_dir.empty())
    throw Failure{"a witness never becomes the primary, so it needs no virtual IP"};
  boost::json::object wanted;
  if (!options.removes) wanted = must(host::place_virtual_ip(options.words[1], options.interface.value_or("")));
  const std::string address = model::text_at(wanted, "address");
  std::string host = without_prefix(address);
  const auto has = model::object_at(model::object_at(client.local_configuration().raw, "matriarch"), "vip");
  const bool lacks_rights = !options.removes && must(host::runs_with_network_rights(cluster)) == false;
  if (has == wanted && host::has_virtual_ip_drop_in(cluster) != options.removes && !lacks_rights) return host;
  if (!options.removes && !has.empty() && model::text_at(has, "address") != address)
    throw Failure{fmt::format("this node already has the virtual IP {}: remove it first with --remove",
                              model::text_at(has, "address"))};
  const auto view = client.read(cluster);
  for (const auto& member : routers::routed_members(*view, cluster).members) {
    if (member.postgres.host == host) throw Failure{fmt::format("{} is the address of {}", host, member.name)};
  }
  const auto others = virtual_ips_of_others(client, cluster);
  if (!options.removes && has.empty()) check_new_virtual_ip(wanted, others, *view);
  if (model::modes_of(*view).paused)
    throw Failure{"the cluster is paused, and this command restarts the node: resume the cluster first"};

  if (has != wanted) {
    changes.make("write matriarch.vip in " + files.configuration, [&] {
      const auto before =
          system::read_file(files.configuration, 1 << 20).transform_error(&system::SystemError::message);
      const auto text = node_files::with_own_section(must(before), "vip", wanted);
      if (!text) throw Failure{fmt::format("matriarch.vip cannot be edited automatically in {}", files.configuration)};
      must(host::write_for_service(files.configuration, *text));
      client.load(files.configuration);
    });
  }
  if (!options.removes && !client.settings().authority_keyfile.empty())
    changes.make("renew the certificate to include that address", [&] { renew_certificates(client, {}); });
  const bool leads = view->is_led_by(client.settings().name);
  if (leads && view->members.size() > 1) client::tell_unlogged_tables(client, *view);
  changes.make(fmt::format("restart {}{}", host::service_of(cluster), leads ? ", which causes a switchover" : ""), [&] {
    must(host::set_virtual_ip_drop_in(cluster, !options.removes));
    must(host::reload_units());
    must(host::systemctl({"restart", host::service_of(cluster)}));
    NewNode(client, cluster, {.name = client.settings().name.text}).follow(streams_or_leads);
  });
  Words left;
  for (const auto& [name, its] : others) {
    if (its.empty() != options.removes) left.push_back(name);
  }
  std::ranges::stable_partition(left,
                                [&](const std::string& name) { return !view->is_led_by(model::MemberName(name)); });
  if (!left.empty()) client.tell("Run the same command on {}.", fmt::join(left, ", then on "));
  return left.empty() ? host : "";
}

}  // namespace matriarch::setup
