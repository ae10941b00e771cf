// generate: configuration files for programs that route clients to the primary, or that monitor the cluster.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <filesystem>

#include "ctl/asking/arguments.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/asking/input.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/monitoring_files.hpp"
#include "ctl/showing/output.hpp"
#include "host/addresses.hpp"
#include "host/packages.hpp"
#include "model/json_fields.hpp"
#include "model/quantity.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/passwords.hpp"
#include "routers/addresses.hpp"
#include "routers/connections.hpp"
#include "routers/router_agent.hpp"
#include "routers/setup/generated_router.hpp"
#include "routers/setup/pooler_program.hpp"
#include "routers/written_file.hpp"
#include "setup/nodes/new_node.hpp"
#include "system/command.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;
using routers::ClusterMonitor;
using routers::Learnt;
using routers::RoutedCluster;

enum class Program { kHaproxy, kPgbouncer, kDirect, kPgpool, kVipManager, kAlerts, kGrafana };

struct ProgramRow {
  std::string_view name;
  Program program;
  std::uint16_t port;      // where it listens for clients
  std::string_view takes;  // its options; --output and --reload are for all
};

constexpr std::array kPrograms{
    ProgramRow{"haproxy", Program::kHaproxy, 5000,
               "--from --follow --forget-after --remember --router --port --lag --ca-file --cert-file --unprivileged "
               "--listen --hba --clients --risk-bypassing-hba --risk-logins-without-password"},
    ProgramRow{"pgbouncer", Program::kPgbouncer, 6432,
               "--from --follow --forget-after --remember --router --port --lag --database --auth-database --ca-file "
               "--console --users --own-users --pool --risk-lost-session-state --listen --hba --clients "
               "--risk-bypassing-hba --risk-partial-pipelines"},
    ProgramRow{"direct", Program::kDirect, 0, "--from --follow --forget-after --remember --router"},
    ProgramRow{"pgpool", Program::kPgpool, 9999, "--port --haproxy --ca-file"},
    ProgramRow{"vip-manager", Program::kVipManager, 0, "--address --interface"},
    ProgramRow{"prometheus-alerts", Program::kAlerts, 0, "--from --follow --forget-after"},
    ProgramRow{"grafana", Program::kGrafana, 0, ""},
};

constexpr std::string_view kSummary =
    "Generate a configuration file for a router or a monitoring tool (/usr/share/doc/matriarch/connecting.md)";

// As it was written on the command line.
struct GenerateOptions {
  Words names, from, databases, listen, clients;
  std::optional<std::string> output, reload, forget_after, port, lag, ca_file, cert_file, haproxy, address, interface;
  std::optional<std::string> remember, router, console, auth_database, users, own_users, pool, hba;
  bool follow = false, is_unprivileged = false, risks_state = false;
  bool risks_pipelines = false, risks_bypass = false, risks_trust = false;
};

void declare(Arguments& arguments, GenerateOptions& options) {
  arguments
      .option("-o,--output", options.output,
              "Write to this file instead of standard output, if the content has changed", "FILE")
      .option("--reload", options.reload,
              "Command to run after the file has changed, such as 'systemctl reload haproxy'", "COMMAND")
      .flag("--follow", options.follow, "Keep running, and rewrite the file whenever the cluster changes")
      .option("--forget-after", options.forget_after,
              "With --follow: how long a member that has left stays in the file (default: 10m)")
      .option("--remember", options.remember,
              "With --follow: save the member list in this file, and start from it next time", "FILE")
      .option("--router", options.router, "With --follow: this router's name in matriarch.routers", "NAME")
      .option("--console", options.console,
              "pgbouncer, with --follow: directory of the admin console's socket, used to reload PgBouncer and release "
              "its clients",
              "DIRECTORY")
      .option("--users", options.users,
              "pgbouncer, with --console: keep this auth_file in sync with the database's users", "FILE")
      .option("--own-users", options.own_users,
              "With --users: file with the auth_file entries for PgBouncer's own role and its console", "FILE")
      .option("--hba", options.hba, "Used by `route`: enforce pg_hba at the router, and save its rules in this file",
              "FILE")
      .option("--clients", options.clients,
              "haproxy: allow this network in addition to those in pg_hba; can be repeated", "NETWORK")
      .option("--listen", options.listen, "Listen only on this address; can be repeated, with a loopback address first",
              "ADDRESS")
      .option("--pool", options.pool, "pgbouncer: pool mode, session or transaction (default: session)")
      .flag("--risk-lost-session-state", options.risks_state,
            "With --pool transaction: proceed even though clients get no error when their SET is lost")
      .flag("--risk-partial-pipelines", options.risks_pipelines,
            "With --pool transaction: accept PgBouncer older than 1.21, which can commit part of a pipeline")
      .flag("--risk-bypassing-hba", options.risks_bypass,
            "Proceed even though the router admits clients that pg_hba rejects")
      .flag("--risk-logins-without-password", options.risks_trust,
            "haproxy: proceed even though pg_hba trusts this host's address")
      .flag("--unprivileged", options.is_unprivileged,
            "haproxy: HAProxy is not started as root, so it must not switch users")
      .option("--from", options.from,
              "Read the members from this file: a response of GET /cluster, or a node's configuration", "FILE")
      .option("--port", options.port, "Port for clients; HAProxy also uses the next port, for read-only connections",
              "PORT")
      .option("--lag", options.lag, "Maximum replication lag of a standby that serves reads (default: 10MB)", "SIZE")
      .option("--ca-file", options.ca_file, "CA certificate that verifies the members' certificates", "FILE")
      .option("--cert-file", options.cert_file, "haproxy: client certificate and key, for members that require one",
              "FILE")
      .option("--database", options.databases,
              "pgbouncer: serve this database, and NAME_ro for read-only connections; can be repeated", "NAME")
      .option("--auth-database", options.auth_database, "pgbouncer 1.20 or later: database in which auth_query runs",
              "NAME")
      .option("--haproxy", options.haproxy, "pgpool: HAProxy's address for the primary (default: 127.0.0.1:5000)",
              "HOST:PORT")
      .option("--address", options.address, "vip-manager: virtual IP that follows the primary, such as 10.0.0.100/24",
              "IP/MASK")
      .option("--interface", options.interface, "vip-manager: network interface for the virtual IP", "NAME")
      .rest(options.names);
}

const ProgramRow& program_of(const Arguments& arguments, const GenerateOptions& options) {
  std::string known;
  for (const auto& row : kPrograms) known += fmt::format("{}'{}'", known.empty() ? "" : ", ", row.name);
  if (options.names.empty()) arguments.fail(fmt::format("Missing argument 'PROGRAM': {}.", known));
  const auto found =
      std::ranges::find_if(kPrograms, [&](const ProgramRow& row) { return row.name == options.names.front(); });
  if (found == kPrograms.end()) arguments.fail_choice("'PROGRAM'", options.names.front(), known);
  return *found;
}

void check_options(const Arguments& arguments, const GenerateOptions& options, const ProgramRow& row) {
  const std::pair<std::string_view, bool> given[] = {
      {"--follow", options.follow},
      {"--forget-after", options.forget_after.has_value()},
      {"--remember", options.remember.has_value()},
      {"--router", options.router.has_value()},
      {"--console", options.console.has_value()},
      {"--users", options.users.has_value()},
      {"--own-users", options.own_users.has_value()},
      {"--hba", options.hba.has_value()},
      {"--clients", !options.clients.empty()},
      {"--listen", !options.listen.empty()},
      {"--pool", options.pool.has_value()},
      {"--risk-lost-session-state", options.risks_state},
      {"--risk-partial-pipelines", options.risks_pipelines},
      {"--risk-bypassing-hba", options.risks_bypass},
      {"--risk-logins-without-password", options.risks_trust},
      {"--unprivileged", options.is_unprivileged},
      {"--from", !options.from.empty()},
      {"--port", options.port.has_value()},
      {"--lag", options.lag.has_value()},
      {"--ca-file", options.ca_file.has_value()},
      {"--cert-file", options.cert_file.has_value()},
      {"--database", !options.databases.empty()},
      {"--auth-database", options.auth_database.has_value()},
      {"--haproxy", options.haproxy.has_value()},
      {"--address", options.address.has_value()},
      {"--interface", options.interface.has_value()},
  };
  const std::string takes = fmt::format(" {} ", row.takes);
  for (const auto& [name, is_given] : given) {
    const bool fits = takes.contains(fmt::format(" {} ", name));
    if (is_given && !fits) arguments.fail(fmt::format("Option '{}' does not apply to {}.", name, row.name));
  }
  if (options.follow && !options.output) arguments.fail("Option '--follow' requires '--output FILE'.");
  if (options.reload && !options.output) arguments.fail("Option '--reload' requires '--output FILE'.");
  if (!options.follow && (options.remember || options.router || options.console))
    arguments.fail("Options '--remember', '--router' and '--console' require '--follow'.");
  if (options.users.has_value() != options.own_users.has_value() || (options.users && !options.console))
    arguments.fail("Options '--users' and '--own-users' must be used together, and require '--console'.");
  if ((options.hba && (!options.router || (row.program == Program::kPgbouncer && !options.users))) ||
      (!options.clients.empty() && !options.hba && row.program == Program::kPgbouncer))
    arguments.fail(
        "Option '--hba' requires '--router'. For PgBouncer, '--hba' also requires '--users', and '--clients' requires "
        "'--hba'.");
  if (options.pool && !model::parse_pool_mode(*options.pool))
    arguments.fail_choice("'--pool'", *options.pool, "'session', 'transaction'");
  for (const std::string& address : options.listen) {
    if (!host::is_host(address))
      arguments.fail(fmt::format("Invalid value for '--listen': '{}' is not a valid address.", address));
  }
  for (const std::string& network : options.clients) {
    if (!model::parse_network(network))
      arguments.fail(fmt::format("Invalid value for '--clients': '{}' is not a network such as 10.0.0.0/24.", network));
  }
  if (options.console && options.reload)
    arguments.fail("Option '--reload' cannot be used with '--console', which reloads PgBouncer automatically.");
  if (options.router && !host::is_plain_name(options.router->substr(0, 63)))
    arguments.fail("Invalid value for '--router': use only letters, digits, '.', '-' and '_'.");
  arguments.allow_at_most(2, options.names);
}

std::uint16_t port_of(const Arguments& arguments, const char* option, const std::string& text) {
  const auto number = model::parse_integer(text);
  // 65535 is excluded because HAProxy also uses the next port.
  if (!number || *number < 1 || *number > 65534) {
    arguments.fail(fmt::format("Invalid value for '{}': '{}' is not a port.", option, text));
  }
  return static_cast<std::uint16_t>(*number);
}

std::string lag_of(const Arguments& arguments, const std::optional<std::string>& text) {
  if (!text) return "10MB";
  if (!routers::is_lag(*text)) {
    arguments.fail(fmt::format("Invalid value for '--lag': '{}' is not a size such as 10MB.", *text));
  }
  return *text;
}

void check_text(const Arguments& arguments, const char* option, const std::string& text) {
  const bool has_control = std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
  if (text.empty() || has_control) {
    arguments.fail(fmt::format("Invalid value for '{}': it is empty or has control characters.", option));
  }
}

model::HostPort haproxy_of(const Arguments& arguments, const std::string& text) {
  const auto colon = text.rfind(':');
  if (colon == std::string::npos || colon == 0 || text[colon - 1] == ':') {
    arguments.fail(fmt::format("Invalid value for '--haproxy': '{}' is not HOST:PORT.", text));
  }
  std::string host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
  return {host, port_of(arguments, "--haproxy", text.substr(colon + 1))};
}

routers::VipOptions vip_of(const Arguments& arguments, const GenerateOptions& options) {
  if (!options.address) arguments.fail("Missing option '--address'.");
  if (!options.interface) arguments.fail("Missing option '--interface'.");
  const auto slash = options.address->find('/');
  const std::string mask = slash == std::string::npos ? "" : options.address->substr(slash + 1);
  boost::system::error_code failed;
  const auto address = boost::asio::ip::make_address(options.address->substr(0, slash), failed);
  const auto bits = model::parse_integer(mask);
  if (failed || !bits || *bits < 1 || *bits > (address.is_v4() ? 32 : 128)) {
    arguments.fail(fmt::format(
        "Invalid value for '--address': '{}' is not an address with a mask, such as 10.0.0.100/24.", *options.address));
  }
  if (options.interface->size() > 15 || options.interface->find_first_of(" /") != std::string::npos) {
    arguments.fail(
        fmt::format("Invalid value for '--interface': '{}' is not a valid interface name.", *options.interface));
  }
  return {.address = address.to_string(), .netmask = mask, .interface = *options.interface};
}

RoutedCluster members_of_files(const Words& files) {
  RoutedCluster all;
  for (const auto& file : files) {
    auto found = routers::read_members(read_input_file(file, kLongestConfiguration), file);
    if (!found) throw Failure{found.error()};
    if (all.scope.empty()) all.scope = found->scope;
    if (found->scope != all.scope)
      throw Failure{fmt::format("{} belongs to cluster \"{}\", not to \"{}\"", file, found->scope, all.scope)};
    std::move(found->members.begin(), found->members.end(), std::back_inserter(all.members));
    std::move(found->left_out.begin(), found->left_out.end(), std::back_inserter(all.left_out));
  }
  return all;
}

// Loads the configuration, which says how to call the members. If the member named with -d is down, that is no error as
// long as other members are known.
void load_for_calls(Context& context, bool knows_members) {
  try {
    context.load();
  } catch (const Failure&) {
    if (!knows_members || !context.asks_member()) throw;
  }
}

// With --from, a file can be generated before the cluster exists.
bool makes_calls(const GenerateOptions& options, Program program) {
  return options.from.empty() || options.follow || program == Program::kPgbouncer;
}

RoutedCluster members_for(Context& context, const GenerateOptions& options, Program program) {
  auto cluster = options.from.empty() ? RoutedCluster() : members_of_files(options.from);
  if (makes_calls(options, program)) load_for_calls(context, !cluster.members.empty());
  if (options.from.empty()) {
    const auto name = context.cluster_name(options.names.size() > 1 ? std::optional(options.names[1]) : std::nullopt);
    cluster = routers::routed_members(*context.read(name), name);
  }
  for (const auto& sentence : cluster.left_out) fmt::print(context.streams().err, "Warning: {}\n", sentence);
  if (cluster.members.empty())
    throw Failure{fmt::format("no member of cluster \"{}\" has published its addresses. Check that a node is running",
                              cluster.scope)};
  return cluster;
}

// A router reads the CA file only when it is reloaded, so the router's configuration must change whenever the CA file
// does.
std::string note_of_authority(char comment, const std::string& ca_file) {
  const auto authorities = node_files::read_pem(ca_file);
  return authorities
             ? fmt::format("{} Checksum of the CA certificates: {}\n", comment, node_files::mark_of(*authorities))
             : "";
}

routers::Render haproxy_render(Context& context, const GenerateOptions& options, std::uint16_t port,
                               const std::string& lag) {
  const std::string before = options.follow ? routers::text_of_file(options.output.value_or("")).value_or("") : "";
  const auto addresses = std::make_shared<routers::Addresses>(context, 2s, routers::addresses_in_haproxy_file(before));
  return [=, &context](ClusterMonitor& monitor, const Learnt& learnt) {
    const auto& settings = context.settings();
    const std::string ca_file =
        monitor.authority().empty() ? options.ca_file.value_or(settings.api_authority()) : monitor.authority();
    const std::string text = routers::haproxy_file(
        monitor.cluster(),
        {.port = port,
         .lag = lag,
         .ca_file = ca_file,
         .cert_file = options.cert_file.value_or(""),
         .verifies_certificate = options.ca_file || !settings.ctl.insecure,
         .is_started_by_root = !options.is_unprivileged,
         .tells_state = options.router.has_value(),
         .addresses = options.follow ? addresses->of(monitor.cluster()) : routers::Addresses::ByName(),
         .listen = options.listen,
         .admission = learnt.admission});
    return text + note_of_authority('#', ca_file);
  };
}

routers::Render pgbouncer_render(const GenerateOptions& options, std::uint16_t port, const std::string& lag) {
  return [=](ClusterMonitor& monitor, const Learnt& learnt) -> model::Result<std::string> {
    const auto targets = monitor.targets(options.databases.empty() ? std::nullopt : std::optional(lag)).or_else([&] {
      return monitor.demoted_primary();
    });
    if (!targets)
      return std::unexpected(std::string("no member reports that it is the primary. See `matriarch why-no-leader`"));
    const std::string ca_file =
        options.ca_file && !monitor.authority().empty() ? monitor.authority() : options.ca_file.value_or("");
    const std::string text = routers::pgbouncer_file(
        monitor.cluster().scope, *targets,
        {.port = port,
         .databases = options.databases,
         .ca_file = ca_file,
         .auth_database = options.auth_database.value_or(""),
         .reads_users = options.users.has_value(),
         .pool = model::parse_pool_mode(options.pool.value_or("")).value_or(model::PoolMode::kSession),
         .duties = learnt.duties,
         .listen = options.listen});
    return text + note_of_authority(';', ca_file);
  };
}

routers::Render render_for(Context& context, const GenerateOptions& options, Program program, std::uint16_t port,
                           const std::string& lag) {
  if (program == Program::kHaproxy) return haproxy_render(context, options, port, lag);
  if (program == Program::kPgbouncer) return pgbouncer_render(options, port, lag);
  return [program](ClusterMonitor& monitor, const Learnt&) {
    return program == Program::kAlerts ? alert_rules(monitor.cluster()) : routers::members_document(monitor.cluster());
  };
}

// Skipped with --router, because `route` has already checked the servers. A router agent must also be able to start
// while no primary responds.
void require_guard(const GenerateOptions& options, ClusterMonitor& monitor) {
  if (options.pool != "transaction" || options.risks_state || options.router) return;
  const auto dynamic = monitor.configuration_of_primary();
  if (!dynamic || model::flag_at(model::object_at(*dynamic, "matriarch"), "protect_commits")) return;
  throw Failure{
      "a transaction pool is unsafe while matriarch.protect_commits is off: a client's SET ROLE or search_path would "
      "be lost at the end of its transaction, without an error.\nUse --pool session, or override this check with "
      "--risk-lost-session-state"};
}

std::string fixed_text(Context& context, const Arguments& arguments, const GenerateOptions& options,
                       const ProgramRow& row) {
  const auto name = options.names.size() > 1 ? std::optional(options.names[1]) : std::nullopt;
  if (row.program == Program::kPgpool) {
    const auto haproxy = haproxy_of(arguments, options.haproxy.value_or("127.0.0.1:5000"));
    const auto port = options.port ? port_of(arguments, "--port", *options.port) : row.port;
    context.load();
    return routers::pgpool_file(context.cluster_name(name), haproxy, port, options.ca_file.value_or(""));
  }
  const auto vip = row.program == Program::kVipManager ? std::optional(vip_of(arguments, options)) : std::nullopt;
  context.load();
  if (!vip) return grafana_dashboard(context.cluster_name(name));
  if (context.asks_member() || context.settings().name.empty()) {
    throw Failure{
        "vip-manager runs on a node's host. Pass that node's configuration with -c FILE, and run this command as root "
        "or postgres"};
  }
  return routers::vip_manager_file(context.settings(), *vip);
}

std::function<model::Result<void>()> reload_by_shell(const std::optional<std::string>& command) {
  if (!command) return {};
  return [line = *command]() -> model::Result<void> {
    const auto result =
        system::run({.argv = {"/bin/sh", "-c", line}, .captures_output = false}, std::chrono::seconds(30));
    if (const std::string wrong = failure_of(result); !wrong.empty())
      return std::unexpected(fmt::format("`{}` failed: {}", line, wrong));
    return {};
  };
}

void require_regular_file(const std::string& path) {
  std::error_code missing;
  if (const auto status = std::filesystem::status(path, missing); exists(status) && !is_regular_file(status))
    throw Failure{fmt::format(
        "{} is not a regular file. Specify a regular file, or omit --output to print the configuration", path)};
}

routers::Following following(const GenerateOptions& options, const ProgramRow& row, std::uint16_t port) {
  routers::Following what{
      .router = model::parse_router_kind(row.name),
      .is_listed = options.router.has_value(),
      .output = options.output.value_or(""),
      .reload = reload_by_shell(options.reload),
      .remember = options.remember,
      .hba = options.hba,
      .is_only_for_its_host = !options.listen.empty() && model::is_loopback(options.listen.front()),
      .console = options.console,
      .users = options.users,
      .own_users = options.own_users ? read_input_file(*options.own_users, kLongestConfiguration) : "",
      .pool = model::parse_pool_mode(options.pool.value_or("")),
      .port = port};
  if (row.program == Program::kHaproxy && !options.router) what.hba = what.output + ".hba";
  for (const auto& network : options.clients) what.clients.push_back(model::parse_network(network).value_or(""));
  for (const auto& database : options.databases) what.readers.push_back(database + "_ro");
  return what;
}

void deliver(Context& context, const GenerateOptions& options, const std::string& text, mode_t mode) {
  bool is_new = false;
  if (options.output) {
    is_new = routers::text_of_file(*options.output) != text;
    if (is_new && !context.is_dry_run()) {
      must(routers::replace_file(*options.output, text, mode));
      if (const auto told = options.reload ? reload_by_shell(options.reload)() : model::Result<void>(); !told)
        throw Failure{fmt::format("{} was written, but {}", *options.output, told.error())};
    }
    fmt::print(context.out(), "{} {}\n", *options.output,
               !is_new                ? "is up to date"
               : context.is_dry_run() ? "would be written"
                                      : "was written");
  } else {
    context.out() << text;
  }
  if (!context.answers_in_json()) return;
  auto document = context.begin_document("generate", context.settings().scope);
  document.insert({{"file", or_null(options.output.value_or(""))},
                   {"text", or_null(options.output ? "" : text)},
                   {"changed", is_new && !context.is_dry_run()}});
  context.print_json(document);
}

void check_texts(const Arguments& arguments, const GenerateOptions& options) {
  if (options.auth_database && !routers::is_pgbouncer_name(*options.auth_database))
    arguments.fail("Invalid value for '--auth-database': use only letters, digits, '_', '.' and '-'.");
  for (const auto& name : options.databases) {
    if (routers::is_pgbouncer_name(name)) continue;
    arguments.fail(
        fmt::format("Invalid value for '--database': '{}' cannot be written in PgBouncer's configuration, which allows "
                    "only letters, digits, '_', '.' and '-' in a name.",
                    name));
  }
  if (options.ca_file) check_text(arguments, "--ca-file", *options.ca_file);
  if (options.cert_file) check_text(arguments, "--cert-file", *options.cert_file);
  if (options.haproxy) check_text(arguments, "--haproxy", *options.haproxy);
  if (options.interface) check_text(arguments, "--interface", *options.interface);
}

}  // namespace

int run_generate(Context& context, Words words) {
  GenerateOptions options;
  Arguments arguments(
      context, "haproxy | pgbouncer | direct | pgpool | vip-manager | prometheus-alerts | grafana [CLUSTER_NAME]",
      std::string(kSummary));
  declare(arguments, options);
  arguments.parse(std::move(words));
  const auto& row = program_of(arguments, options);
  check_options(arguments, options, row);
  check_texts(arguments, options);
  if (options.follow && context.answers_in_json())
    arguments.fail("Option '--follow' cannot be used with '--json', because it runs indefinitely and has no result.");
  if (options.output) require_regular_file(*options.output);
  const bool names_members = row.takes.contains("--from");
  if (!names_members) {
    const std::string text = fixed_text(context, arguments, options, row);
    const bool has_token =
        row.program == Program::kVipManager && context.settings().store_kind() == model::StoreKind::kConsul;
    deliver(context, options, text, has_token ? 0600 : 0644);
    return 0;
  }
  const auto forget_after = duration_of(arguments, "--forget-after", options.forget_after, 10min);
  const auto port = options.port ? port_of(arguments, "--port", *options.port) : row.port;
  const auto render = render_for(context, options, row.program, port, lag_of(arguments, options.lag));
  if (options.remember && system::exists(*options.remember)) options.from = {*options.remember};
  ClusterMonitor monitor(context, members_for(context, options, row.program), forget_after,
                         options.router.value_or(""));
  require_guard(options, monitor);
  routers::Following what = following(options, row, port);
  Learnt learnt{
      .duties = {.has_sessions = options.pool != "transaction", .resets_transactions = options.pool == "transaction"}};
  // A router agent that restarts must keep following the primary, so only its first start is refused.
  const bool is_in_use = options.router || (options.output && system::exists(*options.output));
  if (options.pool == "transaction" && !is_in_use && !options.risks_pipelines)
    routers::require_whole_pipelines(routers::examine_pooler(host::installed_program("pgbouncer")));
  if (row.port != 0 && !(options.follow && is_in_use)) {
    // first, because a missing primary gives the clearer error
    if (row.program == Program::kPgbouncer) must(render(monitor, learnt));
    learnt.admission = routers::admission_of_generated(
        context, monitor, what,
        {.clients = options.clients, .risks_trust = options.risks_trust, .risks_bypass = options.risks_bypass},
        makes_calls(options, row.program));
  }
  if (options.follow && !context.is_dry_run()) {
    if (row.program == Program::kDirect) must(routers::try_ending_a_connection(context.io()));
    what.render = render;
    routers::follow(context, what, monitor);
  }
  deliver(context, options, must(render(monitor, learnt)), 0644);
  return 0;
}

}  // namespace matriarch::ctl
