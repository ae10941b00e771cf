#include "routers/setup/service.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <ranges>
#include <set>

#include "host/files.hpp"
#include "host/node_service.hpp"
#include "host/packages.hpp"
#include "host/patroni_unit.hpp"
#include "host/pod.hpp"
#include "host/ports.hpp"
#include "host/systemd.hpp"
#include "host/users.hpp"
#include "model/shell_word.hpp"
#include "routers/connections.hpp"
#include "routers/members.hpp"
#include "routers/quoting.hpp"
#include "system/file.hpp"

namespace matriarch::routers {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kLongestRouterFile = 1 << 20;

// Before= makes systemd stop the node first, which pauses the pooler. Any change to this text, even to a comment,
// restarts existing routers at the next `route`.
constexpr std::string_view kRouterUnit = R"(# By `matriarch route {program}`. Changes of your own: systemctl edit
[Unit]
Description={description}
Documentation=file:/usr/share/doc/matriarch/connecting.md
After=network-online.target
Wants=network-online.target
Before={nodes}
StartLimitIntervalSec=0

[Service]
User={user}
ExecStart={command}
{more}Restart=always
RestartSec=1
LimitNOFILE=65536
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes

[Install]
WantedBy=multi-user.target
)";

std::string unit_file(const std::string& unit) {
  return fmt::format("{}/{}.service", host::kOwnUnits, unit);
}

// All units that might run a node on this host. After `migrate move`, Patroni's unit keeps its name.
std::string units_of_nodes(const std::string& cluster) {
  std::set<std::string> units = host::migrated_units();
  units.insert({host::service_of(cluster) + ".service", "matriarch.service", "patroni.service"});
  return fmt::format("{}", fmt::join(units, " "));
}

std::string script_for(const std::vector<std::string>& command) {
  return fmt::format("exec {}\n", fmt::join(command | std::views::transform(model::shell_word), " "));
}

}  // namespace

RouterService::RouterService(Client& client, client::Changes& changes, std::string cluster, std::string way)
    : client_(client),
      changes_(changes),
      cluster_(std::move(cluster)),
      way_(std::move(way)),
      program_(way_.substr(0, way_.find('_'))) {}

std::string RouterService::name() const {
  return fmt::format("matriarch-{}-{}", cluster_, way_);
}
bool RouterService::is_in_pod() const {
  return host::is_pod_of_chart(client_.environment());
}
std::string RouterService::file(std::string_view name) const {
  return fmt::format("/etc/{}/{}", this->name(), name);
}
std::string RouterService::followed_file(std::string_view name) const {
  return fmt::format("/var/lib/{}/{}", this->name(), name);
}
std::string RouterService::run_directory() const {
  return "/run/" + name();
}

std::string RouterService::read(std::string_view name) const {
  const auto text = system::read_file(file(name), kLongestRouterFile);
  if (!text && text.error().code != ENOENT) throw Failure{text.error().message()};
  return text.value_or("");
}

std::string RouterService::install() {
  if (is_in_pod()) return host::installed_program(program_);
  const std::string of_ss = host::has_apt() ? "iproute2" : "iproute";
  const std::string program = program_ == "direct" ? "ss" : program_, package = program == "ss" ? of_ss : program_;
  if (host::installed_program(program).empty()) {
    changes_.make("install the package " + package, [&] {
      if (const auto said = host::install({package, of_ss}); !said && host::installed_program(program).empty())
        throw Failure{fmt::format("{}. Install {}, and repeat this command", said.error(), package)};
      // Debian has started the package's service with its sample configuration.
      if (host::has_apt() && package != of_ss) must(host::systemctl({"--quiet", "disable", "--now", package}));
    });
  }
  if (!host::has_system_user(kRouterUser))
    changes_.make(fmt::format("add the user {}", kRouterUser), [] { must(host::add_system_user(kRouterUser)); });
  return host::installed_program(program);
}

void RouterService::require_free(std::uint16_t port) const {
  if (!host::is_taken(port)) return;
  throw Failure{
      fmt::format("port {} is already in use on this host. Choose another with --port or, if the package's own service "
                  "holds the port and is unused, run: systemctl disable --now {}",
                  port, program_)};
}

bool RouterService::put(const std::string& path, const std::string& text, mode_t mode) {
  if (system::read_file(path, kLongestRouterFile) == text) return false;
  changes_.make("write " + path, [&] {
    const fs::path directory = fs::path(path).parent_path();
    std::error_code shown_below;
    if (fs::create_directory(directory, shown_below)) fs::permissions(directory, fs::perms(0755), shown_below);
    must(system::write_atomically(path, text, mode).transform_error(&system::SystemError::message));
    if ((mode & S_IROTH) == 0 && !is_in_pod()) must(host::give_to_group(path, kRouterUser));
  });
  return true;
}

bool RouterService::write(std::string_view name, const std::string& text) {
  const bool is_new = put(file(name), text, 0640);
  has_new_files_ = has_new_files_ || is_new;
  return is_new;
}

// The router agent's command line. The router agent needs no credentials, and no file of a node.
std::vector<std::string> RouterService::agent_line(const Units& units, const model::Router& router) {
  const auto cluster = routed_members(*client_.read(cluster_), cluster_);
  if (cluster.members.empty()) throw Failure{"no member has published its addresses. Check that a node is running"};
  if (read("members.json").empty()) write("members.json", members_document(cluster));
  const auto first = read_members(read("members.json"), file("members.json")).value_or(cluster).members;
  const model::Settings& settings = client_.settings();
  const std::string authority = settings.api_authority();
  std::vector<std::string> line;
  if (!authority.empty()) {
    write("api.crt",
          must(system::read_file(authority, kLongestRouterFile).transform_error(&system::SystemError::message)));
    line = {"/usr/bin/env", fmt::format("PATRONI_CTL_CACERT={}", file("api.crt"))};
  }
  line.push_back(fs::read_symlink("/proc/self/exe"));
  if (settings.ctl.insecure) line.emplace_back("-k");
  line.insert(line.end(), {"-d", (first.empty() ? cluster.members : first).front().api_url(), "generate", program_,
                           "--follow", "--output", followed_file(), "--from", file("members.json"), "--remember",
                           followed_file("members.json"), "--router", router.name});
  if (router.kind != model::RouterKind::kDirect)
    line.insert(line.end(), {"--port", std::to_string(router.address.port), "--hba", followed_file("hba")});
  if (!router.listen.empty()) line.insert(line.end(), {"--listen", router.listen});
  // On this address the router answers only the members' status requests.
  if (router.is_only_for_its_host() && router.address.host != router.listen)
    line.insert(line.end(), {"--listen", router.address.host});
  for (const std::string& network : router.clients) line.insert(line.end(), {"--clients", network});
  line.insert(line.end(), units.agent.begin(), units.agent.end());
  return line;
}

void RouterService::bring_up(const std::string& unit, bool is_outdated) {
  const bool runs = host::is_active(unit);
  if (runs && !is_outdated && host::is_enabled(unit)) return;
  changes_.make(fmt::format("{} {}", runs && is_outdated ? "restart" : "start", unit), [&] {
    must(host::systemctl({"--quiet", "enable", unit}));  // this also reloads the unit files
    must(host::systemctl({is_outdated ? "restart" : "start", unit}));
  });
}

// Without a router, closing connections is the router agent's only job, so this is then an error and not a warning.
void RouterService::try_ending_connections(const Units& units) const {
  if (changes_.is_dry_run() && host::installed_program("ss").empty()) return;
  const auto tried = try_ending_a_connection(client_.io());
  if (tried) return;
  const std::string& why = tried.error();
  if (units.router.empty()) throw Failure{why + ". On this host, use `route haproxy` instead"};
  client_.warn("some clients may hang for minutes if the primary's host fails: {}", why);
}

void RouterService::run(const Units& units, const model::Router& router) {
  if (is_in_pod()) {
    write("router.sh", script_for(units.router));
    write("follower.sh", script_for(agent_line(units, router)));
    return;
  }
  if (units.agent_ends_connections) try_ending_connections(units);
  const auto put_unit = [&](const std::string& unit, const std::string& description,
                            const std::vector<std::string>& command, const std::string& more) {
    return put(unit_file(unit),
               fmt::format(kRouterUnit, fmt::arg("program", program_), fmt::arg("description", description),
                           fmt::arg("nodes", units_of_nodes(cluster_)), fmt::arg("user", kRouterUser),
                           fmt::arg("command", unit_line(command)), fmt::arg("more", more)),
               0644);
  };
  const std::string agent = name() + "-follower";
  const bool has_new_agent =
      put_unit(agent, fmt::format("Keeps {} true to cluster {}", program_, cluster_), agent_line(units, router),
               fmt::format("StateDirectory={}\n{}", name(),
                           units.agent_ends_connections ? "AmbientCapabilities=CAP_NET_ADMIN\n" : ""));
  const bool has_new_router = !units.router.empty() &&
                              put_unit(name(), fmt::format("{} for cluster {}", program_, cluster_), units.router,
                                       fmt::format("{}RuntimeDirectory={}\nKillMode=mixed\n", units.of_router, name()));
  // The router must not start with a file that the previous router agent wrote.
  if (has_new_agent && has_new_router && !changes_.is_dry_run()) must(host::remove(followed_file()));
  bring_up(agent, has_new_agent || has_new_files_);
  for (auto wait = client_.waiting(std::chrono::seconds(20), model::Milliseconds(100));
       !changes_.is_dry_run() && !system::exists(followed_file());) {
    if (!wait.again())
      throw Failure{fmt::format(
          "the router agent has not written its configuration file. For the cause, see: journalctl -u {}", agent)};
  }
  if (units.router.empty()) return;
  if (has_new_files_ && !has_new_router && host::is_active(name()))
    changes_.make("reload " + name(), [&] { must(host::systemctl({"reload", name()})); });
  bring_up(name(), has_new_router);
}

void RouterService::remove() {
  for (const std::string& unit : {name() + "-follower", name()}) {
    if (!system::exists(unit_file(unit))) continue;
    changes_.make("stop and remove " + unit, [&] {
      must(host::systemctl({"--quiet", "disable", "--now", unit}));
      // needed only if the stop timed out on open sessions; otherwise this fails
      (void)host::systemctl({"reset-failed", unit});
      must(host::remove(unit_file(unit)));
      must(host::reload_units());
    });
  }
  // The user's own settings in site.ini are kept.
  for (const std::string& path :
       {fs::path(followed_file()).parent_path().string(), file("members.json"), file("api.crt"), file("pgbouncer.ini"),
        file("users"), file("server.key"), file("server.crt"), file("authority.crt"), file("name")}) {
    if (system::exists(path)) changes_.make("remove " + path, [&] { must(host::remove(path)); });
  }
}

}  // namespace matriarch::routers
