// route: a way in that follows the primary, set up on this host. Run again, it changes only what is missing.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "ctl/commands/commands.hpp"
#include "ctl/nodes/new_node.hpp"
#include "ctl/reaching/facts.hpp"
#include "ctl/routing/router_setup.hpp"
#include "ctl/showing/ways_in.hpp"
#include "host/addresses.hpp"
#include "host/files.hpp"
#include "host/node_service.hpp"
#include "host/pod.hpp"
#include "host/systemd.hpp"
#include "host/virtual_ip.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"
#include "model/routers.hpp"
#include "routers/files.hpp"
#include "setup/yaml_edit.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

RouteOptions read_route_options(Context& context, Words words) {
  RouteOptions options;
  Arguments arguments(
      context, "[pgbouncer | haproxy | direct | vip ADDRESS | console [COMMAND]]",
      "Set up a way in that follows the primary, on this host. Without one, list the ways in. `console` "
      "opens that of this host's PgBouncer (/usr/share/doc/matriarch/routing.md)");
  arguments.rest(options.words)
      .option(
          "--port", options.port,
          "Where clients connect [default: 6432; 6433 for a transaction pool; for HAProxy 5000, and 5001 for reading]",
          "INTEGER")
      .option("--pool", options.pool,
              "pgbouncer: a client keeps its connection for a session, or a transaction [default: session]",
              "[session|transaction]")
      .option("--listen", options.listen, "The one address where clients connect, such as localhost [default: all]",
              "ADDRESS")
      .option("--clients", options.clients,
              "Admit this network too, beside those of pg_hba; may be repeated. `none` ends that", "NETWORK")
      .option("--address", options.address,
              "Where the nodes reach this host [default: of the interface that leads out]")
      .option("--lag", options.lag, "haproxy: a standby that is further behind gets no new sessions [default: 10MB]",
              "SIZE")
      .option("--tls-name", options.tls_names, "pgbouncer: another name for its certificate; may be repeated")
      .option("--interface", options.interface, "vip: the interface [default: that of the address's network]", "NAME")
      .flag("--risk-logins-without-password", options.risks_trust, "Go on although pg_hba trusts this host's address")
      .flag("--risk-bypassing-hba", options.risks_bypass,
            "haproxy: go on although it lets in users whom pg_hba keeps out")
      .flag("--risk-lost-session-state", options.risks_state,
            "With --pool transaction: go on although no error tells a client that its SET is lost")
      .flag("--force", options.force,
            "Do not ask before a router of version 0.4.0 excludes clients or changes its pool")
      .flag("--remove", options.removes, "Take it away again")
      .option("--name", options.name, "The router's host [default: this one]; with --remove, one that is gone", "HOST");
  arguments.parse(std::move(words));
  const std::string way = options.way();
  const bool is_vip = way == "vip", is_service = model::parse_router_kind(way).has_value();
  if (!is_vip && !is_service && way != "console" && !options.words.empty())
    arguments.fail_choice("'WAY'", way, "'pgbouncer', 'haproxy', 'direct', 'vip', 'console'");
  if (is_vip && !options.removes && options.words.size() < 2) arguments.fail("Missing argument 'ADDRESS'.");
  arguments.allow_at_most((is_vip && !options.removes) || way == "console" ? 2 : 1, options.words);
  const auto refuse = [&](const char* option, bool is_given, bool fits) {
    if (is_given && !fits) arguments.fail(fmt::format("Option '{}' has no meaning here.", option));
  };
  const bool gets_port = is_service && way != "direct" && !options.removes;
  refuse("--port", options.port.has_value(), gets_port);
  refuse("--address", options.address.has_value(), gets_port);
  refuse("--risk-logins-without-password", options.risks_trust, gets_port);
  refuse("--risk-bypassing-hba", options.risks_bypass, gets_port && way == "haproxy");
  refuse("--risk-lost-session-state", options.risks_state,
         gets_port && way == "pgbouncer" && options.pool != "session");
  refuse("--pool", options.pool.has_value(), way == "pgbouncer" || way == "console");
  refuse("--listen", options.listen.has_value(), gets_port);
  refuse("--clients", !options.clients.empty(), gets_port);
  refuse("--lag", options.lag.has_value(), gets_port && way == "haproxy");
  refuse("--tls-name", !options.tls_names.empty(), gets_port && way == "pgbouncer");
  refuse("--interface", options.interface.has_value(), is_vip && !options.removes);
  refuse("--remove", options.removes, is_vip || is_service);
  refuse("--name", options.name.has_value(), is_service);
  refuse("--json", context.answers_in_json(), way != "console");
  refuse("--dry-run", context.is_dry_run(), way != "console");
  if (options.pool && !model::parse_pool_mode(*options.pool))
    arguments.fail_choice("'--pool'", *options.pool, "'session', 'transaction'");
  if (options.listen && options.listen != "all" && options.listen != "localhost" &&
      !host::is_ip_address(*options.listen))
    arguments.fail(
        fmt::format("Invalid value for '--listen': '{}' is not an IP address, localhost or all.", *options.listen));
  for (const std::string& network : options.clients) {
    if (network != "none" && !model::parse_network(network))
      arguments.fail(fmt::format("Invalid value for '--clients': '{}' is not a network as in 10.0.0.0/24.", network));
  }
  if (options.lag && !routers::is_lag(*options.lag))
    arguments.fail(fmt::format("Invalid value for '--lag': '{}' is not a size as in 10MB.", *options.lag));
  if (const std::string host = options.name.value_or(host::host_name()); is_service && !host::is_plain_name(host))
    arguments.fail(fmt::format("'{}' is no name for a host: choose one with --name", host));
  return options;
}

int list_ways_in(Context& context) {
  const std::string cluster = context.cluster_name(std::nullopt);
  const Facts facts = gather(context, cluster, kProbe);
  if (!facts.store_answered())
    throw Failure{fmt::format("{} does not answer: {}", facts.store_kind, facts.store_error), 3};
  context.out() << ways_in_text(facts);
  if (!context.answers_in_json()) return 0;
  auto document = context.begin_document("route", cluster);
  document["ways_in"] = ways_in_json(facts);
  context.print_json(document);
  return 0;
}

// ---- the virtual IP ------------------------------------------------------------------------------------------------

std::string without_prefix(const std::string& address) {
  return address.substr(0, address.find('/'));
}

// The virtual IP of each other member that may lead; empty for one without.
std::map<std::string, std::string> virtual_ips_of_others(Context& context, const std::string& cluster) {
  std::map<std::string, std::string> all;
  for (const MemberFacts& member : gather(context, cluster, std::chrono::seconds(3)).members) {
    const auto& address = member.live.inventory.virtual_ip;
    if (member.name != context.settings().name.text && address) all[member.name] = without_prefix(*address);
  }
  return all;
}

// Members in one network must have the same virtual IP, and nobody but the leader may be using it.
void check_new_virtual_ip(const boost::json::object& wanted, const std::map<std::string, std::string>& others,
                          const model::Cluster& view) {
  const std::string host = without_prefix(model::text_at(wanted, "address"));
  bool is_leaders = false;
  for (const auto& [name, its] : others) {
    is_leaders = is_leaders || (its == host && view.is_led_by(model::MemberName(name)));
    if (!its.empty() && its != host && host::place_virtual_ip(its))
      throw Failure{fmt::format("{} has the virtual IP {} in this network: take the same", name, its)};
  }
  if (!is_leaders) must(host::require_unused(wanted));
}

// The drop-in is written last and removed last, so that a command which was broken off still knows of the restart.
std::string route_by_virtual_ip(Context& context, const RouteOptions& options, Changes& changes) {
  const std::string cluster = context.cluster_name(std::nullopt);
  const host::Files files(cluster);
  if (!system::exists(files.configuration)) {
    throw Failure{
        fmt::format("{} does not exist: this is for nodes of `create` and `join`. For others see "
                    "/usr/share/doc/matriarch/routing.md, \"A virtual IP\"",
                    files.configuration)};
  }
  context.load(files.configuration);
  if (context.settings().postgresql.data_dir.empty()) throw Failure{"a witness never leads, and needs no virtual IP"};
  boost::json::object wanted;
  if (!options.removes) wanted = must(host::place_virtual_ip(options.words[1], options.interface.value_or("")));
  const std::string address = model::text_at(wanted, "address");
  std::string host = without_prefix(address);
  const auto has = model::object_at(model::object_at(context.local_configuration().raw, "matriarch"), "vip");
  const bool lacks_rights = !options.removes && must(host::runs_with_network_rights(cluster)) == false;
  if (has == wanted && host::has_virtual_ip_drop_in(cluster) != options.removes && !lacks_rights) return host;
  if (!options.removes && !has.empty() && model::text_at(has, "address") != address)
    throw Failure{
        fmt::format("this node has {} already: take that away first, with --remove", model::text_at(has, "address"))};
  const auto view = context.read(cluster);
  for (const auto& member : routers::routed_members(*view, cluster).members) {
    if (member.postgres.host == host) throw Failure{fmt::format("{} is the address of {}", host, member.name)};
  }
  const auto others = virtual_ips_of_others(context, cluster);
  if (!options.removes && has.empty()) check_new_virtual_ip(wanted, others, *view);
  if (model::modes_of(*view).paused)
    throw Failure{"the cluster is paused, and this restarts the node: resume it first"};

  if (has != wanted) {
    changes.make("write matriarch.vip in " + files.configuration, [&] {
      const auto before =
          system::read_file(files.configuration, 1 << 20).transform_error(&system::SystemError::message);
      const auto text = setup::with_own_section(must(before), "vip", wanted);
      if (!text) throw Failure{fmt::format("matriarch.vip cannot be changed line by line in {}", files.configuration)};
      must(host::write_for_service(files.configuration, *text));
      context.load(files.configuration);
    });
  }
  if (!options.removes && !context.settings().authority_keyfile.empty())
    changes.make("renew the certificate, with that address", [&] { renew_certificates(context, {}); });
  const bool leads = view->is_led_by(context.settings().name);
  changes.make(fmt::format("restart {}{}", host::service_of(cluster), leads ? ", which hands the primary over" : ""),
               [&] {
                 must(host::set_virtual_ip_drop_in(cluster, !options.removes));
                 must(host::reload_units());
                 must(host::systemctl({"restart", host::service_of(cluster)}));
                 NewNode(context, cluster, {.name = context.settings().name.text}).follow(streams_or_leads);
               });
  Words left;
  for (const auto& [name, its] : others) {
    if (its.empty() != options.removes) left.push_back(name);
  }
  std::ranges::stable_partition(left,
                                [&](const std::string& name) { return !view->is_led_by(model::MemberName(name)); });
  if (!left.empty()) fmt::print(context.out(), "Run the same on {}.\n", fmt::join(left, ", then on "));
  return left.empty() ? host : "";
}

}  // namespace

int run_route(Context& context, Words words) {
  const RouteOptions options = read_route_options(context, std::move(words));
  const bool is_of_chart = host::is_pod_of_chart(context.environment());
  if (is_of_chart && !options.words.empty() && (options.way() != "pgbouncer" || !options.name))
    throw Failure{
        "in a Pod of the chart the ways in are its Services. For PgBouncer, set pooler.replicas in the values"};
  if (!options.words.empty() && !is_of_chart) require_root(context.command());
  if (options.way() == "console")
    open_console(context, options.pool.value_or(""), options.words.size() > 1 ? options.words[1] : "");
  context.load();
  if (options.words.empty()) return list_ways_in(context);
  Changes changes(context, context.is_dry_run());
  std::string way, more;
  if (options.way() != "vip") {
    std::tie(way, more) = route_by_service(context, options, changes);
  } else if (const std::string host = route_by_virtual_ip(context, options, changes); !host.empty()) {
    way = "host=" + host;
  }
  if (changes.all().empty()) fmt::print(context.out(), "Nothing to change.\n");
  if (!way.empty()) fmt::print(context.out(), "Clients connect to: {}\n", way);
  context.out() << more;
  if (!context.answers_in_json()) return 0;
  auto document = context.begin_document("route", context.cluster_name(std::nullopt));
  document["changed"] = !changes.all().empty() && !context.is_dry_run();
  document["changes"] = boost::json::array(changes.all().begin(), changes.all().end());
  if (!way.empty()) document["dsn"] = way;
  context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
