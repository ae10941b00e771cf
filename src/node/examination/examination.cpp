#include "node/examination/examination.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <filesystem>
#include <set>

#include "checks/measurements.hpp"
#include "host/debian_cluster.hpp"
#include "host/disks.hpp"
#include "host/files.hpp"
#include "host/ports.hpp"
#include "host/systemd.hpp"
#include "model/derived_parameters.hpp"
#include "model/guc_check.hpp"
#include "model/hba_rules.hpp"
#include "model/member_view.hpp"
#include "model/quantity.hpp"
#include "model/timestamp.hpp"
#include "net/http_url.hpp"
#include "net/renewed_tls.hpp"
#include "node/configuration/configuration.hpp"
#include "node/examination/preflight.hpp"
#include "operations/steps/places.hpp"
#include "postgres/connection/statement.hpp"
#include "postgres/formats/local_address.hpp"
#include "rest/access.hpp"
#include "rest/certificates.hpp"
#include "settings/timing.hpp"
#include "system/file.hpp"

namespace matriarch::node {
namespace {

namespace fs = std::filesystem;
using checks::failed_measurement;
using checks::HbaLine;
using checks::Measurements;
using ServerParameters = std::map<std::string, std::string>;
using HostTroubles = std::vector<checks::HostTrouble>;

void add_trouble(HostTroubles& list, const std::optional<std::string>& trouble, const std::string& before = {}) {
  if (trouble) list.push_back({.trouble = before + *trouble});
}
void add_obstacle(HostTroubles& list, const std::optional<std::string>& obstacle) {
  add_trouble(list, obstacle, "would not start: ");
}

// The device is not opened: that would arm it.
std::optional<std::string> watchdog_is_unusable(const model::WatchdogSettings& watchdog) {
  if (watchdog.mode == model::WatchdogMode::kOff) return "watchdog.mode is off";
  if (::access(watchdog.device.c_str(), W_OK) != 0)
    return fmt::format("{}: {}", watchdog.device, std::generic_category().message(errno));
  return std::nullopt;
}

template <typename T>
std::vector<T> kernel_value(const std::string& file) {
  const auto text = system::read_file(file, 256);
  if (!text) return failed_measurement<T>(text.error().message());
  return {T{{}, boost::trim_copy(*text)}};
}

std::vector<checks::FsyncTime> time_disks(const model::Settings& settings) {
  std::vector<std::string> directories{settings.postgresql.data_dir + "/pg_wal"};
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store))
    directories.push_back(embedded->data_dir);
  std::vector<checks::FsyncTime> disks;
  for (const auto& directory : directories) {
    const auto longest = host::longest_fsync(directory);
    disks.push_back(longest ? checks::FsyncTime{{}, directory, longest->count()}
                            : checks::FsyncTime{{longest.error()}});
  }
  return disks;
}

// The store's port is not tried here, since a connection without a handshake would log a warning on the other member.
// The store has already tried it.
HostTroubles try_ports(const model::Settings& settings, const model::Cluster& cluster,
                       const checks::StoreMembers& store_members) {
  std::map<std::string, model::HostPort> ports;
  HostTroubles closed;
  for (const auto& [name, member] : cluster.members) {
    if (name == settings.name) continue;
    if (const auto url = net::parse_http_url(member.api_url, 8008))
      ports["the REST API of " + name.text] = {url->host, url->port};
    if (const auto address = model::address_of_conn_url(member.conn_url); address && member.is_running())
      ports["PostgreSQL on " + name.text] = *address;
  }
  for (const auto& [what, why] : host::closed_ports(ports))
    add_trouble(closed,
                fmt::format("cannot reach {} at {}, port {}: {}", what, ports[what].host, ports[what].port, why));
  for (const auto& member : store_members.all) {
    if (!member.is_alive && (member.is_witness || cluster.members.contains(model::MemberName(member.name))))
      add_trouble(closed, fmt::format("cannot reach the store on {} at {}", member.name, member.address));
  }
  return closed;
}

std::vector<checks::CertificateFile> read_certificates(const model::Settings& settings, ServerParameters server) {
  std::map<std::string, std::optional<net::Validity>> by_file;
  if (model::parse_server_boolean(server["ssl"]).value_or(false)) {
    server.try_emplace("ssl_cert_file", "server.crt");
    const std::string file = fs::path(settings.postgresql.data_dir) / server["ssl_cert_file"];
    by_file[file] = net::validity_of(file);
  }
  for (const auto& file : {settings.restapi.tls.certfile, settings.ctl.certfile, settings.store_tls().certfile}) {
    if (!file.empty()) by_file[file].reset();  // unless it can be read
  }
  for (const auto& one : rest::certificates_of(settings))
    by_file[one.file] = {
        {std::chrono::floor<std::chrono::seconds>(one.begins), std::chrono::floor<std::chrono::seconds>(one.ends)}};
  std::vector<checks::CertificateFile> certificates;
  for (const auto& [file, validity] : by_file) {
    certificates.push_back({.file = file});
    if (!validity) continue;
    certificates.back().begins = model::format_timestamp(validity->begins);
    certificates.back().ends = model::format_timestamp(validity->ends);
  }
  return certificates;
}

// Reports only whether the server archives, because archive_command may contain a secret.
std::vector<checks::WalKeeping> archiving_of(ServerParameters server) {
  const std::set<std::string> placeholders{"",          "(disabled)",    ":",    "true",
                                           "/bin/true", "/usr/bin/true", "cd .", "exit 0"};
  const bool is_on =
      server["archive_mode"] == "always" || model::parse_server_boolean(server["archive_mode"]).value_or(false);
  const bool has_archiver =
      !placeholders.contains(boost::trim_copy(server["archive_command"])) || !server["archive_library"].empty();
  return {{.archives = is_on && has_archiver, .streams = server.contains("wal_receiver")}};
}

// Parameters that PostgreSQL would reject. The agent omits them or uses the nearest valid value, so that the server
// starts. `server` may know additional parameter names.
HostTroubles ignored_parameters(const model::Settings& settings, const ServerParameters& server) {
  HostTroubles ignored;
  for (const auto& [name, value] : settings.postgresql.parameters) {
    const auto refused = model::why_refused(name, value);
    if (refused && !(refused->is_unknown && server.contains(boost::to_lower_copy(name))))
      add_trouble(ignored, fmt::format("does not use {} as configured: the setting {}", name, refused->wrong));
  }
  const std::string conf = system::read_file(settings.postgresql.configuration_file(), 1 << 20).value_or("");
  for (const auto& [name, value, reason] : model::derived_parameters_in(conf)) {
    if (reason.starts_with(model::kDidNotStart))
      add_trouble(ignored, fmt::format("runs with {0}={1}: set {0} or matriarch.memory. {2}", name, value, reason));
  }
  return ignored;
}

std::vector<HbaLine> configured_hba(const model::Settings& settings) {
  const auto& lines = settings.postgresql.pg_hba.empty() && settings.bootstrap ? settings.bootstrap->pg_hba
                                                                               : settings.postgresql.pg_hba;
  if (lines.empty())
    return failed_measurement<HbaLine>("has no pg_hba in its configuration, and no running server to query");
  std::vector<HbaLine> rules;
  for (const model::HbaRule& rule : model::parse_hba(lines)) {
    if (!rule.mistake.empty()) continue;
    const bool has_netmask = rule.network && !rule.host.text.contains('/');
    const std::string address =
        has_netmask ? fmt::format("{}/{}", rule.host.text, rule.fields[4].front().text) : rule.host.text;
    const bool wants_certificate =
        std::ranges::any_of(rule.options, [](const std::string& option) { return option.starts_with("clientcert="); });
    rules.push_back(
        {{}, std::to_string(rule.at + 1), rule.type, address, rule.method, wants_certificate ? "clientcert=" : ""});
  }
  return rules;
}

// Options other than clientcert may contain a secret.
constexpr const char* kHbaRules =
    "SELECT line_number, type, concat_ws('/', address, netmask), auth_method, substring(options::text FROM "
    "'clientcert=') "
    "FROM pg_catalog.pg_hba_file_rules WHERE error IS NULL";
// pg_receivewal, also under Barman's name for it.
constexpr const char* kExaminedParameters =
    "SELECT lower(name), setting FROM pg_catalog.pg_settings "
    "UNION ALL SELECT 'wal_receiver', application_name FROM pg_catalog.pg_stat_replication WHERE application_name ~ "
    "'receive_?wal'";

void examine_server(const model::Settings& settings, Measurements& measured) {
  const auto pid_file = system::read_file(settings.postgresql.data_dir + "/postmaster.pid", 8 << 10);
  const auto postmaster = postgres::parse_postmaster_file(pid_file.value_or("")).value_or(postgres::PostmasterFile());
  const auto conninfo = postgres::local_conninfo(settings, postmaster, "doctor");
  const auto rules = postgres::run_statement(conninfo, kHbaRules, std::nullopt);
  const auto parameters = rules ? postgres::run_statement(conninfo, kExaminedParameters, std::nullopt) : rules;
  if (!parameters) {
    const std::string why = "cannot query its PostgreSQL server: " + parameters.error().what;
    measured.hba = failed_measurement<HbaLine>(why);
    measured.backup = failed_measurement<checks::WalKeeping>(why);
    return;
  }
  measured.hba.emplace();
  for (const auto& row : rules->rows) {
    const auto text = [&](std::size_t column) { return row.at(column).value_or(""); };
    measured.hba->push_back({{}, text(0), text(1), text(2), text(3), text(4)});
  }
  ServerParameters server;
  for (const auto& row : parameters->rows) server[row.at(0).value_or("")] = row.at(1).value_or("");
  measured.backup = archiving_of(server);
  measured.certificates = read_certificates(settings, server);
  measured.parameters = ignored_parameters(settings, server);
}

bool is_ending_of_ours(std::string_view ending) {
  constexpr std::array kWhole{
      "failed", "matriarch-old", "matriarch-files", "matriarch.copy", "matriarch.discarded", "operation",
      "verify", "table"};
  constexpr std::array kBeforeNumber{"before-restore-", "before-rollback-", "before-upgrade-to-", "promoted-"};
  return std::ranges::contains(kWhole, ending) ||
         std::ranges::any_of(kBeforeNumber, [&](const char* one) { return ending.starts_with(one); });
}

// Leftovers are next to the data directory, pg_wal and each tablespace, or inside the last two if they could not be put
// next to them.
std::set<fs::path> find_leftovers(const fs::path& data) {
  std::set<fs::path> found;
  const auto look_in = [&](const fs::path& directory, const std::string& prefix) {
    for (const fs::path& entry : host::sorted_entries(directory)) {
      const std::string name = entry.filename();
      if (name.starts_with(prefix) && is_ending_of_ours(name.substr(prefix.size()))) found.insert(entry);
    }
  };
  look_in(data.parent_path(), data.filename().string() + ".");
  auto places = operations::links_of(data);
  places.emplace("pg_wal", data / "pg_wal");
  for (const auto& [link, place] : places) {
    look_in(place.parent_path(), place.filename().string() + ".");
    look_in(place, "");
  }
  return found;
}

checks::Leftover measure_leftover(const fs::path& path, std::chrono::steady_clock::time_point deadline) {
  std::uint64_t bytes = 0;
  std::error_code failed;
  fs::recursive_directory_iterator entry(path, failed), end;
  for (; !failed && entry != end && std::chrono::steady_clock::now() < deadline; entry.increment(failed)) {
    std::error_code is_no_file;
    const auto size = entry->file_size(is_no_file);
    if (!is_no_file) bytes += size;
  }
  return {.path = path, .bytes = bytes, .is_partial = failed || entry != end};
}

// What restores, upgrades and base backups have left next to a member's data.
std::vector<checks::Leftover> leftovers_beside(const std::string& data_directory) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  std::vector<checks::Leftover> all;
  const std::string failure = operations::failure_of([&] {
    for (const fs::path& path : find_leftovers(operations::real_path(data_directory)))
      all.push_back(measure_leftover(path, deadline));
  });
  if (!failure.empty()) all.emplace_back().error = failure;
  return all;
}

Measurements examine_host(const model::Settings& settings, const model::Cluster& cluster,
                          const checks::StoreMembers& store_members) {
  HostTroubles start, api, watchdog;
  add_obstacle(start, missing_programs(settings));
  add_obstacle(start, missing_disk(settings.postgresql.data_dir));
  add_obstacle(start, host::data_directory_is_unusable(settings.postgresql.data_dir));
  if (rest::is_unguarded(settings.restapi))
    add_trouble(api, fmt::format("lets anyone who can reach port {}{} change the cluster{}",
                                 settings.restapi.listen.port, settings.restapi.insecure ? "" : " from a member's host",
                                 settings.restapi.login_optional ? ", while matriarch.api_login_optional is on" : ""));
  add_trouble(watchdog, watchdog_is_unusable(settings.watchdog), "has no watchdog: ");
  return {.start = start,
          .api = api,
          .watchdog = watchdog,
          .ports = try_ports(settings, cluster, store_members),
          .fsync = time_disks(settings),
          .certificates = read_certificates(settings, settings.postgresql.parameters),
          .parameters = ignored_parameters(settings, {}),
          .leftovers = leftovers_beside(settings.postgresql.data_dir),
          .memory = kernel_value<checks::KernelMemory>("/proc/sys/vm/overcommit_memory"),
          .machine = kernel_value<checks::KernelBoot>("/proc/sys/kernel/random/boot_id")};
}

}  // namespace

boost::json::object examine_running_node(const model::Settings& settings, const settings::LocalSource& source,
                                         const model::Cluster& cluster, const checks::StoreMembers& store_members) {
  Measurements measured = examine_host(settings, cluster, store_members);
  // The error is not shown, because it may quote a line with a password.
  if (!Configuration::read(source, settings::Purpose::kNode))
    add_obstacle(*measured.start,
                 "its configuration file has an error. To see it, run: matriarch --validate-config " + source.path);
  if (!settings.unit.empty()) {
    const auto why = host::why_not_started_at_boot(settings.unit);
    if (why)
      add_trouble(*measured.start, *why, "would not start after a reboot: ");
    else
      measured.start->emplace_back().error = why.error();
  }
  if (const auto file = host::start_file_that_starts(settings.postgresql.data_dir))
    add_trouble(
        *measured.start,
        "could be started as a second primary by Debian's postgresql.service after a reboot: write \"manual\" into " +
            *file);
  examine_server(settings, measured);
  return model::encode(measured);
}

boost::json::object examine_before_start(const std::string& file, const model::Cluster& cluster) {
  Measurements measured;
  const auto made = Configuration::read(file, settings::Purpose::kNode).and_then([&](Configuration configuration) {
    const auto first = configuration.settings();
    if (cluster.config) return configuration.make(cluster.config->document, false);
    const bool is_new = first->bootstrap && !system::exists(first->postgresql.data_dir + "/PG_VERSION");
    return configuration.make(is_new ? std::optional(first->bootstrap->dcs) : std::nullopt, false);
  });
  if (!made) {
    add_obstacle(measured.start.emplace(), made.error());
    return model::encode(measured);
  }
  const model::Settings& node = **made;
  measured = examine_host(node, cluster, {});
  add_obstacle(*measured.start, ports_in_use(node, run_directories(node).front()));
  measured.hba = configured_hba(node);
  measured.backup = archiving_of(node.postgresql.parameters);
  measured.timing.emplace()["ttl"] = settings::in_seconds(node.dynamic.timing.ttl);
  return model::encode(measured);
}

}  // namespace matriarch::node
