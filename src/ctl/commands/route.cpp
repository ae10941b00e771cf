// route: a way in that follows the primary, set up on this host. Run again, it changes only what is missing.
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <linux/capability.h>
#include <poll.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <sstream>

#include "ctl/commands/commands.hpp"
#include "ctl/configuring/config_write.hpp"
#include "ctl/nodes/new_node.hpp"
#include "ctl/reaching/facts.hpp"
#include "ctl/routing/members.hpp"
#include "ctl/routing/pooler_setup.hpp"
#include "ctl/routing/quoting.hpp"
#include "model/json_merge.hpp"
#include "model/member_view.hpp"
#include "settings/reader.hpp"
#include "settings/values.hpp"
#include "setup/machine.hpp"
#include "setup/slips.hpp"
#include "setup/virtual_ip.hpp"
#include "setup/yaml_edit.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

struct RouteOptions {
  Words words;
  std::optional<std::string> port, address, name, interface;
  Words tls_names;
  bool removes = false;

  const std::string& way() const { return words.front(); }
};

RouteOptions read_route_options(Context& context, Words words) {
  RouteOptions options;
  Arguments arguments(context, "pgbouncer | haproxy | vip ADDRESS",
                      "Set up a way in that follows the primary, on this host (/usr/share/doc/matriarch/routing.md)");
  arguments.rest(options.words)
      .option("--port", options.port, "Where clients connect [default: 6432; for HAProxy 5000, and 5001 for reading]",
              "INTEGER")
      .option("--address", options.address,
              "Where the nodes reach this host [default: of the interface that leads out]")
      .option("--tls-name", options.tls_names, "pgbouncer: another name for its certificate; may be repeated")
      .option("--interface", options.interface, "vip: the interface [default: that of the address's network]", "NAME")
      .flag("--remove", options.removes, "Take it away again")
      .option("--name", options.name, "The router's host [default: this one]; with --remove, one that is gone", "HOST");
  arguments.parse(std::move(words));
  constexpr std::string_view kWays = "'pgbouncer', 'haproxy', 'vip'";
  if (options.words.empty()) arguments.fail(fmt::format("Missing argument: one of {}.", kWays));
  const bool is_vip = options.way() == "vip";
  if (!is_vip && options.way() != "pgbouncer" && options.way() != "haproxy")
    arguments.fail_choice("'WAY'", options.way(), kWays);
  const std::size_t expected = is_vip && !options.removes ? 2 : 1;
  if (options.words.size() < expected) arguments.fail("Missing argument 'ADDRESS'.");
  if (options.words.size() > expected)
    arguments.fail(fmt::format("Got unexpected extra argument ({})", options.words[expected]));
  const auto refuse = [&](const char* option, bool is_given, bool fits) {
    if (is_given && !fits) arguments.fail(fmt::format("Option '{}' has no meaning here.", option));
  };
  refuse("--port", options.port.has_value(), !is_vip && !options.removes);
  refuse("--address", options.address.has_value(), !is_vip && !options.removes);
  refuse("--tls-name", !options.tls_names.empty(), options.way() == "pgbouncer" && !options.removes);
  refuse("--interface", options.interface.has_value(), is_vip && !options.removes);
  refuse("--name", options.name.has_value(), !is_vip);
  if (const std::string host = options.name.value_or(setup::host_name()); !is_vip && !setup::is_plain_name(host))
    arguments.fail(fmt::format("'{}' is no name for a host: choose one with --name", host));
  return options;
}

// ---- the virtual IP ------------------------------------------------------------------------------------------------

// The guardian gets its capabilities only from systemd, when it starts. Nothing: it does not run.
std::optional<bool> runs_with_network_rights(const std::string& service) {
  std::istringstream said(value_of(setup::output_of({"systemctl", "show", "--value", "--property=MainPID", service})));
  pid_t guardian = 0;
  said >> guardian;
  const std::string status = system::read_file(fmt::format("/proc/{}/status", guardian), 64 << 10).value_or("");
  constexpr std::string_view kKey = "CapAmb:";
  const std::size_t at = status.find(kKey);
  if (at == std::string::npos) return std::nullopt;
  return (std::stoull(status.substr(at + kKey.size()), nullptr, 16) >> CAP_NET_ADMIN & 1U) != 0;
}

std::string without_prefix(const std::string& address) {
  return address.substr(0, address.find('/'));
}

// By member, of the others that may lead. Empty: it has none.
std::map<std::string, std::string> virtual_ips_of_others(Context& context, const std::string& cluster) {
  std::map<std::string, std::string> all;
  for (const MemberFacts& member : gather(context, cluster, std::chrono::seconds(3)).members) {
    const auto& inventory = settings::mapping_at(member.live.own, "inventory");
    if (member.name != context.settings().name.text && inventory.contains("virtual_ip"))
      all[member.name] = without_prefix(model::text_at(inventory, "virtual_ip"));
  }
  return all;
}

// Members in different networks have different ones.
void check_new_virtual_ip(const boost::json::object& wanted, const std::map<std::string, std::string>& others,
                          const model::Cluster& view) {
  const std::string host = without_prefix(model::text_at(wanted, "address"));
  bool is_leaders = false;
  for (const auto& [name, its] : others) {
    is_leaders = is_leaders || (its == host && view.is_led_by(model::MemberName(name)));
    if (!its.empty() && its != host && setup::place_virtual_ip(its))
      throw Failure{fmt::format("{} has the virtual IP {} in this network: take the same", name, its)};
  }
  if (!is_leaders) value_of(setup::require_unused(wanted));
}

// The drop-in is written last and removed last, so that a command which was broken off still knows of the restart.
std::string route_by_virtual_ip(Context& context, const RouteOptions& options, Changes& changes) {
  const std::string cluster = context.cluster_name(std::nullopt);
  const setup::Files files(cluster);
  if (!system::exists(files.configuration)) {
    throw Failure{
        fmt::format("{} does not exist: this is for nodes of `create` and `join`. For others see "
                    "/usr/share/doc/matriarch/routing.md, \"A virtual IP\"",
                    files.configuration)};
  }
  context.load(files.configuration);
  if (context.settings().postgresql.data_dir.empty()) throw Failure{"a witness never leads, and needs no virtual IP"};
  boost::json::object wanted;
  if (!options.removes) wanted = value_of(setup::place_virtual_ip(options.words[1], options.interface.value_or("")));
  const std::string address = model::text_at(wanted, "address");
  std::string host = without_prefix(address);
  const std::string unit = virtual_ip_unit_of(cluster);
  const auto has = settings::mapping_at(settings::mapping_at(context.local_configuration().raw, "matriarch"), "vip");
  const bool lacks_rights = !options.removes && runs_with_network_rights(service_of(cluster)) == false;
  if (has == wanted && system::exists(unit) != options.removes && !lacks_rights) return host;
  if (!options.removes && !has.empty() && model::text_at(has, "address") != address)
    throw Failure{
        fmt::format("this node has {} already: take that away first, with --remove", model::text_at(has, "address"))};
  const auto view = context.read(cluster);
  for (const auto& member : routed_members(*view, cluster).members) {
    if (member.postgres.host == host) throw Failure{fmt::format("{} is the address of {}", host, member.name)};
  }
  const auto others = virtual_ips_of_others(context, cluster);
  if (!options.removes && has.empty()) check_new_virtual_ip(wanted, others, *view);
  if (model::modes_of(*view).paused)
    throw Failure{"the cluster is paused, and this restarts the node: resume it first"};

  if (has != wanted) {
    changes.make("write matriarch.vip in " + files.configuration, [&] {
      const auto before = system::read_file(files.configuration, 1 << 20).map_error(&system::SystemError::message);
      const auto text = setup::with_own_section(value_of(before), "vip", wanted);
      if (!text) throw Failure{fmt::format("matriarch.vip cannot be changed line by line in {}", files.configuration)};
      value_of(setup::write_for_service(files.configuration, *text));
      context.load(files.configuration);
    });
  }
  if (!options.removes && !context.settings().authority_keyfile.empty())
    changes.make("renew the certificate, with that address", [&] { renew_certificates(context, {}); });
  const bool leads = view->is_led_by(context.settings().name);
  changes.make(fmt::format("restart {}{}", service_of(cluster), leads ? ", which hands the primary over" : ""), [&] {
    value_of(options.removes ? system::remove_tree(unit).map_error(&system::SystemError::message)
                             : setup::write_for_system(unit, setup::kVirtualIpUnit));
    value_of(setup::run({"systemctl", "daemon-reload"}));
    value_of(setup::run({"systemctl", "restart", service_of(cluster)}));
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

// ---- PgBouncer and HAProxy -----------------------------------------------------------------------------------------

void patch_configuration(Context& context, const std::string& cluster, const boost::json::object& patch) {
  const auto view = context.read(cluster);
  boost::json::object wanted = view->config.value_or(model::ConfigKey()).document;
  model::merge_patch(wanted, patch);
  write_configuration(context, cluster, *view, wanted);
}

void set_up_haproxy(RouterService& service, const std::string& program, const model::Router& router) {
  const std::string pid = service.run_directory() + "/pid";
  service.run({.router = {program.empty() ? "haproxy" : program, "-W", "-f", service.followed_file(), "-p", pid},
               .follower = {"--port", std::to_string(router.address.port), "--reload",
                            fmt::format("[ ! -e {0} ] || kill -USR2 $(cat {0})", pid), "--unprivileged"},
               .reload_signal = "USR2",
               .follower_ends_connections = true},
              router.name);
}

// HAProxy takes all servers for good until it has asked them, and hangs up when it has none.
void await_primary_behind(Context& context, const RouterService& service, std::uint16_t port) {
  using namespace std::chrono_literals;
  constexpr auto kHeldFor = 1s, kPatience = 10s;
  boost::asio::io_context io;
  for (const auto end = std::chrono::steady_clock::now() + kPatience; std::chrono::steady_clock::now() < end;) {
    boost::asio::ip::tcp::socket socket(io);
    boost::system::error_code refused;
    socket.connect({boost::asio::ip::address_v4::loopback(), port}, refused);
    pollfd hung_up{.fd = socket.native_handle(), .events = POLLIN, .revents = 0};
    if (!refused && ::poll(&hung_up, 1, std::chrono::milliseconds(kHeldFor).count()) == 0) return;
    context.sleep_for(100ms);
  }
  throw Failure{
      fmt::format("port {} leads to no primary. This host must reach PostgreSQL and the REST API of each node. More: "
                  "journalctl -u {}",
                  port, service.name())};
}

// While a member that is down still has the pooler in its file, its address is kept as `leaving`, for the next run.
void remove_router(const PoolerSetup& pooler, model::Router router, const std::optional<model::HostPort>& listed) {
  Context& context = pooler.members.context;
  const auto dynamic = context.read(pooler.members.cluster)->config.value_or(model::ConfigKey()).document;
  const auto entry =
      settings::mapping_at(settings::mapping_at(settings::mapping_at(dynamic, "matriarch"), "routers"), router.name);
  if (entry.empty()) return;
  const auto leaving = settings::mapping_at(entry, "leaving");
  router.address = listed.value_or(model::HostPort{model::text_at(leaving, "host"), 0});
  if (!listed && leaving.contains("port")) router.address.port = leaving.at("port").to_number<std::uint16_t>();
  const bool is_forgotten = !router.is_pooler || pooler.unlist(router.address);
  if (!is_forgotten && !listed) return;
  boost::json::object patch = model::listing(router);
  boost::json::value& rest = patch["matriarch"].at("routers").at(router.name);
  rest = is_forgotten
             ? boost::json::value()
             : boost::json::object{
                   {"host", nullptr},
                   {"port", nullptr},
                   {"leaving", boost::json::object{{"host", router.address.host}, {"port", router.address.port}}}};
  pooler.changes.make("take it out of matriarch.routers",
                      [&] { patch_configuration(context, pooler.members.cluster, patch); });
}

std::string route_by_service(Context& context, const RouteOptions& options, Changes& changes) {
  const std::string cluster = context.cluster_name(std::nullopt);
  if (!setup::is_plain_name(cluster))
    throw Failure{
        fmt::format("no service can be named after the cluster '{}': use `generate {}`", cluster, options.way())};
  const MemberSteps members = MemberSteps::running(context, cluster);
  RouterService service(context, changes, cluster, options.way());
  const std::string own_name(settings::trimmed(service.read("name")));
  const std::string host = options.name.value_or(own_name.empty() ? setup::host_name() : own_name);
  const PoolerSetup pooler{members, changes, host};
  model::Router router{.name = host + "-" + options.way(), .is_pooler = options.way() == "pgbouncer"};
  const auto routers = model::routers_in(context.read(cluster)->config.value_or(model::ConfigKey()).document);
  const auto found = std::ranges::find(routers, router.name, &model::Router::name);
  const auto listed = found == routers.end() ? std::nullopt : std::optional(found->address);

  // Two hosts may have one short name, and would take each other's login.
  const bool is_here = host == own_name ||
                       (own_name.empty() && (!listed || std::ranges::count(setup::own_addresses(), listed->host) > 0));
  if (!is_here && !(options.removes && options.name)) {
    if (!own_name.empty())
      throw Failure{fmt::format("the router of this host is named {}: leave --name out", own_name)};
    throw Failure{fmt::format(
        "{} is the router at {}. Give this host another --name; or, if that one is gone: route {} --remove --name {}",
        router.name, host_and_port(listed.value_or(router.address)), options.way(), host)};
  }

  if (options.removes) {
    remove_router(pooler, router, listed);
    if (is_here) service.remove();
    if (router.is_pooler) pooler.drop_login();
    return {};
  }
  router.address = listed.value_or(model::HostPort{"", router.is_pooler ? std::uint16_t{6432} : std::uint16_t{5000}});
  if (options.port) router.address.port = value_of(setup::read_port(*options.port));
  if (options.address || !listed) router.address.host = address_of_this_host(options.address);
  if (listed && *listed != router.address)
    throw Failure{
        fmt::format("{} is set up at {}: to move it, --remove it first", router.name, host_and_port(*listed))};

  if (!listed) {
    if (!system::exists(service.followed_file())) service.require_free(router.address.port);
    if (!system::exists(service.followed_file()) && !router.is_pooler) service.require_free(router.address.port + 1);
  }
  const std::string program = service.install();
  service.write("name", host + "\n");
  if (router.is_pooler) {
    const auto names = value_of(setup::parse_tls_names(options.tls_names));
    pooler.set_up(service, program, router,
                  setup::subject_of("", {{router.address.host}, setup::own_names(), names}).hosts);
  } else {
    set_up_haproxy(service, program, router);
    if (!changes.is_dry_run()) await_primary_behind(context, service, router.address.port);
  }
  if (!listed)
    changes.make("add it to matriarch.routers", [&] { patch_configuration(context, cluster, model::listing(router)); });
  return fmt::format("{} port={}", router.address.host, router.address.port);
}

}  // namespace

int run_route(Context& context, Words words) {
  const RouteOptions options = read_route_options(context, std::move(words));
  require_root(context.command());
  context.load();
  Changes changes(context, context.is_dry_run());
  const std::string way = (options.way() == "vip" ? route_by_virtual_ip : route_by_service)(context, options, changes);
  if (changes.all().empty()) fmt::print(context.out(), "Nothing to change.\n");
  if (!way.empty()) fmt::print(context.out(), "Clients connect to: host={}\n", way);
  if (!context.answers_in_json()) return 0;
  auto document = context.begin_document("route", context.cluster_name(std::nullopt));
  document["changed"] = !changes.all().empty() && !context.is_dry_run();
  document["changes"] = boost::json::array(changes.all().begin(), changes.all().end());
  if (!way.empty()) document["dsn"] = "host=" + way;
  context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
