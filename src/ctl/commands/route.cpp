// route: sets up, on this host, a connection method that follows the primary. A second run changes only what is
// missing.
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <cstring>
#include <filesystem>

#include <unistd.h>

#include "client/facts.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/ways_in.hpp"
#include "host/addresses.hpp"
#include "host/pod.hpp"
#include "model/routers.hpp"
#include "routers/files.hpp"
#include "routers/setup/router_setup.hpp"
#include "setup/virtual_ip.hpp"
#include "system/find_program.hpp"

namespace matriarch::ctl {
namespace {

routers::RouteOptions read_route_options(Context& context, Words words) {
  routers::RouteOptions options;
  Arguments arguments(context, "[pgbouncer | haproxy | direct | vip ADDRESS | console [COMMAND]]",
                      "Set up a connection method on this host that follows the primary. Without an argument, list the "
                      "connection methods.\n  `console` opens the admin console of this host's PgBouncer "
                      "(/usr/share/doc/matriarch/connecting.md)");
  arguments.rest(options.words)
      .option("--port", options.port,
              "Port for clients (default: 6432; 6433 for a transaction pool; for HAProxy 5000, and 5001 for reads)",
              "INTEGER")
      .option("--pool", options.pool, "pgbouncer: pool mode (default: session)", "[session|transaction]")
      .option("--listen", options.listen, "Listen only on this address, such as localhost (default: all)", "ADDRESS")
      .option("--clients", options.clients,
              "Allow this network in addition to those in pg_hba; can be repeated, and `none` clears the list",
              "NETWORK")
      .option("--address", options.address,
              "Address at which the nodes reach this host (default: the address of the outgoing interface)")
      .option("--lag", options.lag,
              "haproxy: maximum replication lag of a standby that gets new sessions (default: 10MB)", "SIZE")
      .option("--tls-name", options.tls_names, "pgbouncer: additional host name for its certificate; can be repeated")
      .option("--interface", options.interface,
              "vip: network interface (default: the interface of the address's network)", "NAME")
      .flag("--risk-logins-without-password", options.risks_trust,
            "Proceed even though pg_hba trusts this host's address")
      .flag("--risk-bypassing-hba", options.risks_bypass,
            "haproxy: proceed even though it admits users that pg_hba rejects")
      .flag("--risk-lost-session-state", options.risks_state,
            "With --pool transaction: proceed even though clients get no error when their SET is lost")
      .flag("--risk-partial-pipelines", options.risks_pipelines,
            "With --pool transaction: accept PgBouncer older than 1.21, which can commit part of a pipeline")
      .flag("--force", options.force,
            "Do not ask for confirmation when a router set up by version 0.4.0 will exclude clients or change its pool "
            "mode")
      .flag("--remove", options.removes, "Remove the router or virtual IP")
      .option("--name", options.name,
              "The router's host; with --remove, this can be a host that is gone (default: this host)", "HOST");
  arguments.parse(std::move(words));
  const std::string way = options.way();
  const bool is_vip = way == "vip", is_service = model::parse_router_kind(way).has_value();
  if (!is_vip && !is_service && way != "console" && !options.words.empty())
    arguments.fail_choice("'WAY'", way, "'pgbouncer', 'haproxy', 'direct', 'vip', 'console'");
  if (is_vip && !options.removes && options.words.size() < 2) arguments.fail("Missing argument 'ADDRESS'.");
  arguments.allow_at_most((is_vip && !options.removes) || way == "console" ? 2 : 1, options.words);
  const auto refuse = [&](const char* option, bool is_given, bool fits) {
    if (is_given && !fits) arguments.fail(fmt::format("Option '{}' does not apply to this command line.", option));
  };
  const bool gets_port = is_service && way != "direct" && !options.removes;
  refuse("--port", options.port.has_value(), gets_port);
  refuse("--address", options.address.has_value(), gets_port);
  refuse("--risk-logins-without-password", options.risks_trust, gets_port);
  refuse("--risk-bypassing-hba", options.risks_bypass, gets_port && way == "haproxy");
  refuse("--risk-lost-session-state", options.risks_state,
         gets_port && way == "pgbouncer" && options.pool != "session");
  refuse("--risk-partial-pipelines", options.risks_pipelines,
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
      arguments.fail(fmt::format("Invalid value for '--clients': '{}' is not a network such as 10.0.0.0/24.", network));
  }
  if (options.lag && !routers::is_lag(*options.lag))
    arguments.fail(fmt::format("Invalid value for '--lag': '{}' is not a size such as 10MB.", *options.lag));
  if (const std::string host = options.name.value_or(host::host_name()); is_service && !host::is_plain_name(host))
    arguments.fail(fmt::format("'{}' is not a valid host name for a router. Set one with --name", host));
  return options;
}

int list_ways_in(Context& context) {
  const std::string cluster = context.cluster_name(std::nullopt);
  const Facts facts = client::gather(context, cluster, kProbe);
  if (!facts.store_answered())
    throw Failure{fmt::format("{} does not respond: {}", facts.store_kind, facts.store_error), 3};
  context.out() << ways_in_text(facts);
  if (!context.answers_in_json()) return 0;
  auto document = context.begin_document("route", cluster);
  document["ways_in"] = ways_in_json(facts);
  context.print_json(document);
  return 0;
}

// Replaces this process by psql, connected to the console of this host's PgBouncer. With a command, psql runs only that
// command. `pool` selects one of two pools; if it is empty, the first is used.
// No member is contacted, unless this host has the PgBouncers of several clusters: the console is needed most when the
// members are down.
[[noreturn]] void open_console(Context& context, const std::string& pool, const std::string& command) {
  namespace fs = std::filesystem;
  std::vector<fs::path> sockets;
  std::string way;
  for (const std::string& one : {"pgbouncer_" + pool, std::string("pgbouncer"), std::string("pgbouncer_transaction")}) {
    if (!sockets.empty()) break;
    way = one;
    std::error_code none;
    for (const auto& directory : fs::directory_iterator("/run", none)) {
      const std::string name = directory.path().filename();
      if (!name.starts_with("matriarch-") || !name.ends_with("-" + way)) continue;
      for (const auto& file : fs::directory_iterator(directory, none)) {
        if (file.is_socket(none)) sockets.push_back(file);
      }
    }
  }
  if (sockets.size() > 1) {
    context.load();
    client::Changes nothing(context, true);
    const routers::RouterService service(context, nothing, context.cluster_name(std::nullopt), way);
    std::erase_if(sockets, [&](const fs::path& one) { return one.parent_path() != service.run_directory(); });
  }
  if (sockets.empty())
    throw Failure{"no PgBouncer set up by `route` is running on this host. Check with: systemctl status 'matriarch-*'"};
  if (!system::find_program("psql")) throw Failure{"psql was not found. Install the package postgresql-client"};
  const fs::path& socket = sockets.front();
  Words line{"runuser",
             "-u",
             routers::kRouterUser,
             "--",
             "env",
             "-C",
             "/",
             "PSQL_HISTORY=/dev/null",
             "psql",
             "-X",
             "-h",
             socket.parent_path(),
             "-p",
             socket.extension().string().substr(1),
             "-U",
             "pgbouncer",
             "pgbouncer"};
  if (!command.empty()) line.insert(line.end(), {"-c", command});
  std::vector<char*> argv;
  for (std::string& word : line) argv.push_back(word.data());
  argv.push_back(nullptr);
  ::execvp(argv.front(), argv.data());
  throw Failure{fmt::format("runuser: {}", std::strerror(errno))};
}

}  // namespace

int run_route(Context& context, Words words) {
  const routers::RouteOptions options = read_route_options(context, std::move(words));
  const bool is_of_chart = host::is_pod_of_chart(context.environment());
  if (is_of_chart && !options.words.empty() && (options.way() != "pgbouncer" || !options.name))
    throw Failure{
        "with the Helm chart, clients connect through its Services. To add PgBouncer, set pooler.replicas in the "
        "chart's values"};
  if (!options.words.empty() && !is_of_chart) context.require_root();
  if (options.way() == "console")
    open_console(context, options.pool.value_or(""), options.words.size() > 1 ? options.words[1] : "");
  context.load();
  if (options.words.empty()) return list_ways_in(context);
  client::Changes changes(context, context.is_dry_run());
  std::string way, more;
  if (options.way() != "vip") {
    std::tie(way, more) = routers::route_by_service(context, options, changes);
  } else if (const std::string host = setup::route_by_virtual_ip(context, options, changes); !host.empty()) {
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
