#include "postgres/rehearsal/spot_check.hpp"

#include <fmt/format.h>
#include <net/if.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/algorithm/string/replace.hpp>
#include <filesystem>

#include "postgres/configuration/configure.hpp"
#include "postgres/files/config_files.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/version.hpp"
#include "postgres/local_server.hpp"
#include "postgres/rehearsal/held_wal.hpp"
#include "postgres/repair/source_server.hpp"
#include "system/find_program.hpp"
#include "system/interface_address.hpp"

namespace matriarch::postgres {
namespace {

enum class SpotColumn {
  kAccess,
  kInventory,
  kCanBeRewound,
  kIsFull,
  kUsualWal,
  kReadyFiles,
  kOldestWaits,
  kSinceSuccess,
  kArchiverFails,
  kHasCommand,
  kCertificate,
  kKey,
  kLoadedAt,
};

// Health checks queue behind it, so it waits for no lock. The stamps are made of row versions, not of passwords.
constexpr std::string_view kSpotCheckQuery = R"(SET LOCAL lock_timeout = 50;
SELECT left(md5(concat(pg_conf_load_time(),
    ARRAY(SELECT xmin FROM pg_authid WHERE rolname IN (SESSION_USER, '{replication}', '{rewind}') ORDER BY oid),
    ARRAY(SELECT xmin FROM pg_proc WHERE proname IN ('pg_ls_dir', 'pg_stat_file', 'pg_read_binary_file') ORDER BY oid),
    (SELECT xmin FROM pg_database WHERE datname = current_database()))), 8),
  md5(concat(ARRAY(SELECT xmin FROM pg_database ORDER BY oid), ARRAY(SELECT xmin FROM pg_db_role_setting WHERE setrole = 0),
    ARRAY(SELECT xmin FROM pg_subscription ORDER BY oid), EXISTS (SELECT FROM pg_stat_get_subscription(NULL) WHERE relid IS NOT NULL),
    (SELECT (size, modification) FROM pg_stat_file('postgresql.auto.conf', true)))),
  'on' IN (current_setting('wal_log_hints'), current_setting('data_checksums')),
  (SELECT count(*) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend' AND application_name <> '{ours}')
    >= current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
       - COALESCE(current_setting('reserved_connections', true)::int, 0),
  GREATEST(pg_size_bytes(current_setting('max_wal_size')), pg_size_bytes(current_setting('wal_keep_size', true))),
  ready.files,
  extract(epoch FROM now() - (pg_stat_file('pg_wal/archive_status/' || ready.oldest, true)).modification)::bigint,
  extract(epoch FROM now() - COALESCE(last_archived_time, pg_postmaster_start_time()))::bigint,
  last_failed_time > COALESCE(last_archived_time, '-infinity'),
  concat(current_setting('archive_command'), current_setting('archive_library', true)) <> '',
  CASE WHEN current_setting('ssl')::bool THEN current_setting('ssl_cert_file') END,
  current_setting('ssl_key_file'),
  ceil(extract(epoch FROM pg_conf_load_time()) * 1000)::bigint
FROM pg_stat_get_archiver(),
  (SELECT count(*) AS files, min(f COLLATE "C") AS oldest FROM pg_ls_dir('pg_wal/archive_status') f
   WHERE f LIKE '%.ready'
     AND current_setting('archive_mode') IN ('always', CASE WHEN NOT pg_is_in_recovery() THEN 'on' END)) ready)";

std::string spot_check_query(const LocalServer& local) {
  const auto escaped = [](const model::Credentials& user) { return boost::replace_all_copy(user.username, "'", "''"); };
  return fmt::format(fmt::runtime(kSpotCheckQuery), fmt::arg("replication", escaped(local.postgresql().replication)),
                     fmt::arg("rewind", escaped(rewind_user(local))), fmt::arg("ours", kRehearsalApplication));
}

SpotCheck read_spot_check(const Row& row, const LocalServer& local, const model::Cluster& cluster,
                          std::chrono::seconds in_role_for) {
  const auto text = [&](SpotColumn column) { return row.at(static_cast<std::size_t>(column)).value_or(""); };
  const auto number = [&](SpotColumn column) { return to_number<std::uint64_t>(text(column)).value_or(0); };
  SpotCheck spot_check{.access_stamp = text(SpotColumn::kAccess),
                       .inventory_stamp = text(SpotColumn::kInventory),
                       .can_be_rewound = text(SpotColumn::kCanBeRewound) == "t"};
  spot_check.tls = {
      .certificate = text(SpotColumn::kCertificate),
      .key = text(SpotColumn::kKey),
      .loaded_at = std::chrono::system_clock::time_point(std::chrono::milliseconds(number(SpotColumn::kLoadedAt)))};
  Probed& probed = spot_check.probed;
  if (text(SpotColumn::kIsFull) == "t") probed.fail("connections_used_up", "has no free connection slots");
  const ArchiveQueue queue{
      .files = number(SpotColumn::kReadyFiles),
      .oldest_waits = std::min(std::chrono::seconds(number(SpotColumn::kOldestWaits)), in_role_for),
      .since_last_success = std::chrono::seconds(number(SpotColumn::kSinceSuccess)),
      .is_failing = text(SpotColumn::kArchiverFails) == "t",
      .has_command = text(SpotColumn::kHasCommand) == "t"};
  const model::PostgresNode& node = local.board.now();
  const bool is_named_already = node.is_primary && queue.is_failing && !node.archive.trouble.empty();
  if (!is_named_already) probed.findings["archive_behind"] = judge_archiver(queue);
  const Status status = local.observed.status.value_or(Status{});
  const auto* published = cluster.is_led_by(local.settings->name) ? nullptr : &cluster.status;
  probed.findings["slot_holds_wal"] =
      slots_holding_wal(status, number(SpotColumn::kUsualWal), published,
                        static_cast<std::uint64_t>(local.settings->dynamic.slot_wal_budget));
  if (const std::string& warning = local.board.now().health_warning; !warning.empty())
    probed.fail("health_command", warning);
  probed.findings["slot_lost"] = lost_slots(status, local.settings->dynamic.slots);
  return spot_check;
}

ProbeFindings virtual_ip_trouble(const model::VipSettings& vip, bool leads) {
  if (::if_nametoindex(vip.interface.c_str()) == 0) {
    return {
        {.says = fmt::format("has no interface {} for the virtual IP {}", vip.interface, vip.address),
         .next = model::NextStep{"restore the interface, or fix matriarch.vip and restart the service"}.on_member()}};
  }
  // The guardian sets the address with a lifetime of seconds. An address that lasts longer was set by somebody else.
  const std::chrono::seconds life(leads ? 0 : 60);
  const auto is_here = system::InterfaceAddress::parse(vip.address, vip.interface).and_then([&](const auto& address) {
    return address.outlives(life);
  });
  if (!is_here)
    return {
        {.says = "could not list its addresses: " + is_here.error().message(), .kind = ProbeFinding::Kind::kUnknown}};
  if (*is_here == leads) return {};
  if (leads)
    return {{.says = fmt::format("is the primary, but the virtual IP {} is not on {}", vip.address, vip.interface)}};
  return {
      {.says = fmt::format("is not the primary, but has the virtual IP {}", vip.address),
       .next =
           model::NextStep::command(fmt::format("ip address del {} dev {}", vip.address, vip.interface)).on_member()}};
}

// As PostgreSQL judges a key (be-secure-common.c, check_ssl_key_file_permissions).
std::string fault_of_key(const struct stat& key) {
  const bool is_roots = key.st_uid == 0;
  if (!is_roots && key.st_uid != ::geteuid()) return "is owned neither by PostgreSQL's user nor by root";
  const mode_t forbidden = is_roots ? S_IWGRP | S_IXGRP | S_IRWXO : S_IRWXG | S_IRWXO;
  if ((key.st_mode & forbidden) == 0) return {};
  return fmt::format("has group or world access, and needs mode {}", is_roots ? "640" : "600");
}

// Returns whether one of the two files is newer than what the server has loaded, and both are usable.
bool look_at_tls(const TlsInUse& tls, const std::filesystem::path& data, Probed& probed) {
  ProbeFindings& unusable = probed.findings["tls_file_unusable"];
  if (tls.certificate.empty()) return false;
  const auto stat_of = [&](const std::string& name) -> std::optional<struct stat> {
    const std::string path = data / name;
    struct stat file{};
    if (::stat(path.c_str(), &file) == 0 && ::access(path.c_str(), R_OK) == 0) return file;
    unusable.push_back({.says = fmt::format("has a server that would fail to restart: it cannot read {}", path)});
    return std::nullopt;
  };
  const auto key = stat_of(tls.key), certificate = stat_of(tls.certificate);
  if (const std::string fault = key ? fault_of_key(*key) : ""; !fault.empty())
    unusable.push_back({.says = fmt::format("has a server that would fail to restart: its key {} {}", tls.key, fault)});
  // By the inode's time, which also changes when an older file is moved here. A time in the future comes from another
  // host's clock, and would cause a reload at every check.
  const auto is_new = [&](const struct stat& file) {
    const auto changed_at =
        std::chrono::system_clock::from_time_t(file.st_ctim.tv_sec) + std::chrono::nanoseconds(file.st_ctim.tv_nsec);
    return changed_at > tls.loaded_at && changed_at <= std::chrono::system_clock::now();
  };
  return key && certificate && unusable.empty() && (is_new(*key) || is_new(*certificate));
}

}  // namespace

asio::awaitable<QueryResult<SpotCheck>> spot_check_server(LocalServer& local, const model::Cluster& cluster,
                                                          std::chrono::seconds in_role_for) {
  const auto rows = co_await local.session.query(spot_check_query(local), local.tool_deadline());
  if (!rows) co_return std::unexpected(rows.error());
  co_return read_spot_check(rows->at(0), local, cluster, in_role_for);
}

asio::awaitable<ProbeFindings> look_for_virtual_ip(LocalServer& local, bool leads) {
  if (local.settings->vip.address.empty()) co_return ProbeFindings();
  auto look = [vip = local.settings->vip, leads] { return virtual_ip_trouble(vip, leads); };
  co_return co_await on_file_thread(local.files, std::move(look));  // it may wait for a lock of the kernel
}

asio::awaitable<ProbeFindings> look_for_scripts(LocalServer& local) {
  auto commands = local.postgresql().callbacks;
  commands["pre_promote"] = local.postgresql().pre_promote;
  commands["before_stop"] = local.postgresql().before_stop;
  commands["fence_command"] = local.settings->fence_command;
  for (const auto& method : local.postgresql().create_replica_methods) {
    if (method.name != "basebackup") commands["replica method " + method.name] = method.command;
  }
  std::erase_if(commands, [](const auto& one) { return one.second.empty(); });
  if (commands.empty()) co_return ProbeFindings();
  auto look = [commands] {
    ProbeFindings findings;
    for (const auto& [key, command] : commands) {
      const auto words = split_shell_words(command);
      if (!words || words->empty() || !system::find_program(words->front()))
        findings.push_back({.says = fmt::format("cannot run its {}: the program is missing or not executable", key)});
    }
    return findings;
  };
  co_return co_await on_file_thread(local.files, std::move(look));
}

asio::awaitable<ProbeFindings> look_for_newer_program(LocalServer& local) {
  std::error_code has_ended;
  const auto running = std::filesystem::read_symlink(
      fmt::format("/proc/{}/exe", local.postmaster.process.value_or(ProcessId()).pid), has_ended);
  if (!running.native().ends_with(" (deleted)")) co_return ProbeFindings();
  std::vector<std::string> arguments{"--version"}, environment;
  const auto said =
      co_await run_tool(local, "postgres", std::move(arguments), std::move(environment), local.tool_deadline());
  const int installed = said ? parse_version_output(said->output).value_or(0) : 0;
  const auto text_of = [](int version) { return fmt::format("{}.{}", version / 10000, version % 10000); };
  ProbeFinding finding{.says = "runs a PostgreSQL binary that has been replaced since the server started"};
  if (installed > local.version() && installed / 10000 == local.version() / 10000) {
    finding.says = fmt::format("runs PostgreSQL {}, but {} is installed", text_of(local.version()), text_of(installed));
    finding.next = model::NextStep::command("{matriarch} upgrade-minor {cluster} --to " + text_of(installed));
  }
  co_return ProbeFindings(1, finding);
}

asio::awaitable<Probed> look_at_server_files(LocalServer& local, TlsInUse tls) {
  const bool writes_hba = !local.postgresql().pg_hba.empty();
  auto look = [tls = std::move(tls), paths = local.paths(), writes_hba] {
    Probed probed;
    const bool is_renewed = look_at_tls(tls, paths.data_directory, probed);
    ProbeFindings& edited = probed.findings["hba_edited"];
    if (writes_hba && was_edited(read_config(paths.hba())))
      edited.push_back({.says = "has a pg_hba.conf that was edited manually, so `hba list` does not show its rules"});
    return std::pair(probed, is_renewed);
  };
  const auto [probed, is_renewed] = co_await on_file_thread(local.files, std::move(look));
  if (is_renewed) {
    const Outcome sent = send_reload(local);
    sent ? local.info("reloading PostgreSQL, because its certificate was renewed") : local.warn(sent.error().what);
  }
  co_return probed;
}

}  // namespace matriarch::postgres
