#include "node/examination/preflight.hpp"

#include <fmt/format.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>

#include <cerrno>
#include <filesystem>
#include <sstream>
#include <vector>

#include "guardian/marks.hpp"
#include "guardian/run_directory.hpp"
#include "guardian/virtual_ip.hpp"
#include "host/disks.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"
#include "system/mounts.hpp"
#include "system/proc.hpp"
#include "system/unix_socket.hpp"
#include "system/wait.hpp"

namespace matriarch::node {
namespace {

using guardian::Ward;

struct Port {
  const char* key;
  Ward holder;
  std::string host;  // may be empty or * for any address
  std::uint16_t number;
};

bool is_taken(const Port& port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  addrinfo* found = nullptr;
  const bool any = port.host.empty() || port.host == "*";
  // A name that does not resolve and an address that is not ours are for the listener itself to complain about.
  if (::getaddrinfo(any ? nullptr : port.host.c_str(), std::to_string(port.number).c_str(), &hints, &found) != 0) return false;
  bool taken = false;
  for (const addrinfo* address = found; address && !taken; address = address->ai_next) {
    const system::Fd socket(::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int yes = 1;
    if (!socket || ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0) continue;
    if (address->ai_family == AF_INET6) (void)::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
    taken = ::bind(socket.get(), address->ai_addr, address->ai_addrlen) != 0 && errno == EADDRINUSE;
  }
  ::freeaddrinfo(found);
  return taken;
}

void add(std::vector<Port>& ports, const char* key, Ward holder, const std::string& hosts, std::uint16_t number) {
  if (number == 0) return;
  std::istringstream list(hosts);
  std::string host;
  bool is_empty = true;
  while (std::getline(list, host, ',')) {
    ports.push_back({key, holder, host, number});
    is_empty = false;
  }
  if (is_empty) ports.push_back({key, holder, "", number});
}

std::vector<Port> ports_of(const model::Settings& settings) {
  std::vector<Port> ports;
  add(ports, "postgresql.listen", Ward::kPostgres, settings.postgresql.listen_addresses, settings.postgresql.port);
  add(ports, "restapi.listen", Ward::kAgent, settings.restapi.listen.host, settings.restapi.listen.port);
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store)) {
    add(ports, "embedded.listen", Ward::kStore, embedded->listen.host, embedded->listen.port);
    if (!embedded->client_port_if_free) add(ports, "embedded.client_listen", Ward::kStore, embedded->client_listen.host, embedded->client_listen.port);
  }
  return ports;
}

// A process that was killed is not found any more, and keeps its ports until its last thread is back from the disk. Nothing tells when.
bool comes_free(const Port& port) {
  for (system::Wait wait(std::chrono::seconds(1), std::chrono::milliseconds(50)); wait.again();) {
    if (!is_taken(port)) return true;
  }
  return false;
}

// Of an earlier run of this node. A PostgreSQL may have been started by anybody: it is to be taken over.
bool lives_on(Ward ward, const model::Settings& settings, const std::string& run_directory) {
  return !guardian::find_wards(ward, run_directory).empty() ||
         (ward == Ward::kPostgres && guardian::find_postmaster(settings.postgresql.data_dir));
}

// A copy has the same pid file. But only who has the server's capabilities may see its working directory.
bool works_in(pid_t postmaster, const std::string& data_dir) {
  std::error_code failed;
  if (system::process_directory(postmaster)) return std::filesystem::equivalent(fmt::format("/proc/{}/cwd", postmaster), data_dir, failed);
  return system::read_file(data_dir + "/postmaster.pid", 8U << 10U).value_or("").starts_with(fmt::format("{}\n", postmaster));
}

}  // namespace

std::optional<std::string> missing_programs(const model::Settings& settings) {
  if (settings.postgresql.bin_dir.empty()) return std::nullopt;
  for (const char* name : {"postgres", "initdb", "pg_controldata", "pg_basebackup"}) {
    const auto renamed = settings.postgresql.bin_name.find(name);
    const auto path = std::filesystem::path(settings.postgresql.bin_dir) / (renamed == settings.postgresql.bin_name.end() ? std::string(name) : renamed->second);
    if (::access(path.c_str(), X_OK) != 0) return fmt::format("postgresql.bin_dir: {} does not exist or is not executable", path.string());
  }
  return std::nullopt;
}

// The unit cannot know every data directory.
std::optional<std::string> missing_disk(const std::string& data_dir) {
  const auto disk = host::missing_data_disk(data_dir);
  if (!disk) return std::nullopt;
  return fmt::format("postgresql.data_dir: {} is not mounted, so the data would be written to another disk: mount it, or remove it from /etc/fstab", *disk);
}

std::optional<std::string> server_runs_elsewhere(const model::Settings& settings, const std::string& run_directory) {
  const auto page = guardian::open_page(run_directory);
  if (!page) return std::nullopt;
  const guardian::ProcessRef postmaster = page->acknowledgement().read().value.postmaster;
  const auto pid = static_cast<pid_t>(postmaster.pid);
  if (!postmaster || guardian::identify(pid) != postmaster || works_in(pid, settings.postgresql.data_dir)) return std::nullopt;
  return fmt::format("the running PostgreSQL server's data directory is not postgresql.data_dir ({}): undo the change of that setting, or restart the service",
                     settings.postgresql.data_dir);
}

std::optional<std::string> already_running(const model::Settings& settings, const std::string& run_directory) {
  if (!system::connect_seqpacket(guardian::control_path(run_directory))) return std::nullopt;
  return fmt::format("{} is already running (its guardian uses the run directory {}); not starting a second instance", settings.name, run_directory);
}

std::optional<std::string> ports_in_use(const model::Settings& settings, const std::string& run_directory) {
  for (const Port& port : ports_of(settings)) {
    if (!is_taken(port) || lives_on(port.holder, settings, run_directory)) continue;
    if (comes_free(port)) continue;
    return fmt::format("{}: port {} on {} is in use by another program: stop that program (ss -ltnp 'sport = :{}' shows it) or choose another port",
                       port.key, port.number, port.host.empty() ? "*" : port.host, port.number);
  }
  return std::nullopt;
}

bool postgres_lives_on(const model::Settings& settings, const std::string& run_directory) { return lives_on(Ward::kPostgres, settings, run_directory); }

std::optional<std::string> vip_is_unusable(const model::VipSettings& vip) {
  if (vip.address.empty()) return std::nullopt;
  if (::if_nametoindex(vip.interface.c_str()) == 0) return fmt::format("matriarch.vip.interface: this host has no interface {}; `ip link` lists them", vip.interface);
  if (!system::has_ambient_network_rights()) {
    return "matriarch.vip needs two capabilities: run `systemctl edit` for this service, and add AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW under [Service]";
  }
  const auto is_taken = system::InterfaceAddress::parse(vip.address, vip.interface).and_then([](const auto& address) { return address.outlives(guardian::VirtualIp::kLife); });
  if (!is_taken) return "matriarch.vip: " + is_taken.error().message();
  if (!*is_taken) return std::nullopt;
  return fmt::format("matriarch.vip.address: this host already has the address {}. Choose an unused address; or, if another program has been managing it, stop that program and remove the address with `ip address del`", vip.address);
}

}  // namespace matriarch::node
