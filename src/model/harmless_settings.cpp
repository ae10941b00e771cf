#include "model/harmless_settings.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "model/guc_table.hpp"
#include "model/letter_case.hpp"
#include "model/text.hpp"

namespace matriarch::model {
namespace {

// Both are lists of words. In a section's name, * stands for one part of a path. Among the keys, ** stands for
// everything below the section.
struct HarmlessKeys {
  std::string_view sections, keys;
};

constexpr auto kHarmlessKeys = std::to_array<HarmlessKeys>({
    {"",
     "name scope site namespace next_store thread_pool_size thread_stack_size ttl loop_wait retry_timeout "
     "maximum_lag_on_failover maximum_lag_on_syncnode member_slots_ttl master_start_timeout "
     "master_stop_timeout primary_start_timeout primary_stop_timeout synchronous_mode "
     "synchronous_mode_strict synchronous_node_count manage_synchronized_standby_slots "
     "synchronous_cross_site check_timeline max_timelines_history primary_race_backoff failsafe_mode pause"},
    // A validation error shows the value that stands in place of one of these sections.
    {"",
     "log ctl restapi bootstrap postgresql standby_cluster matriarch embedded raft etcd etcd3 consul zookeeper "
     "exhibitor"},
    {"slots permanent_slots permanent_replication_slots ignore_slots tags watchdog citus kubernetes "
     "matriarch.kubernetes",
     "**"},
    {"standby_cluster",
     "host port primary_slot_name recovery_min_apply_delay keep_timeline may_discard create_replica_methods"},
    {"log",
     "type level traceback_level dateformat dir max_queue_size file_num file_size mode deduplicate_heartbeat_logs"},
    {"log.format log.loggers", "**"},
    {"ctl", "insecure cacert certfile keyfile"},
    {"restapi",
     "listen connect_address thread_pool_size certfile keyfile cafile ciphers verify_client allowlist "
     "allowlist_include_members request_queue_size server_tokens"},
    {"ctl.authentication restapi.authentication", "username"},
    {"embedded raft",
     "peers peers_file advertise listen client_listen client_username certfile keyfile cafile data_dir "
     "two_voters_without_witness election_timeout heartbeat self_addr bind_addr partner_addrs append_entries_period "
     "min_timeout max_timeout connection_timeout leader_fallback_timeout connection_retry_time"},
    {"etcd etcd3 consul zookeeper exhibitor",
     "host hosts port url proxy protocol scheme srv discovery_srv srv_domain srv_suffix username cacert cert key "
     "verify use_ssl use_proxies dc consistency checks register_service service_tags service_check_interval "
     "service_check_tls_server_name poll_interval"},
    {"bootstrap", "dcs method pg_hba initdb"},
    {"bootstrap.initdb",
     "encoding locale locale-provider builtin-locale icu-locale icu-rules lc-collate lc-ctype lc-messages lc-monetary "
     "lc-numeric lc-time auth auth-host auth-local waldir wal-segsize text-search-config"},
    {"postgresql",
     "name listen connect_address proxy_address data_dir config_dir bin_dir pgpass database krbsrvname use_slots "
     "use_pg_rewind use_unix_socket use_unix_socket_repl pg_ctl_timeout config_base_name custom_conf basebackup rewind "
     "create_replica_methods create_replica_method remove_data_directory_on_rewind_failure "
     "remove_data_directory_on_diverged_timelines pg_hba pg_hba_primary pg_hba_replica pg_hba_standby_leader pg_ident "
     "pg_ident_primary pg_ident_replica pg_ident_standby_leader"},
    {"postgresql.bin_name", "**"},
    {"postgresql.basebackup postgresql.rewind",
     "checkpoint compress label manifest-checksums max-rate slot status-interval sync-method tablespace-mapping "
     "waldir wal-method xlogdir config-file"},
    {"postgresql.* bootstrap.*", "keep_data no_params no_leader no_master keep_existing_recovery_conf"},
    {"postgresql.authentication.* postgresql.superuser postgresql.replication postgresql.pg_rewind matriarch.pgbouncer",
     "username hosts sslmode sslcert sslkey sslrootcert sslcrl sslcrldir sslnegotiation gssencmode channel_binding "
     "pause_timeout resume_timeout"},
    {"matriarch",
     "authority_keyfile insecure_api lock_commands memory callback_timeout history_dir server_log_dir run_dir "
     "migration restored_to paused_primary protect_commits api_login_optional derive_parameters keep_logical_slots "
     "slot_wal_budget server_log_size dead_client_after warm_cache warm_cache_rate"},
    {"matriarch.pause matriarch.maintenance matriarch.read_only matriarch.routers matriarch.import "
     "matriarch.other_site matriarch.former_sites matriarch.vip",
     "**"},
    {"matriarch.users.*", "role"},
    {"matriarch.failover", "takeover takeover_after target backoff_after window fence_timeout"},
    {"matriarch.health",
     "command_timeout unresponsive_after storage_stall_after lock_queue_after old_transaction_after ballast"},
    {"matriarch.backup", "stanza every full_every verify_every keep generation drill_of"},
});

constexpr std::string_view kSectionsOfParameters =
    "postgresql.parameters postgresql.parameters_primary postgresql.parameters_replica "
    "postgresql.parameters_standby_leader postgresql.recovery_conf bootstrap.*.recovery_conf";

// PostgreSQL's recovery parameters, its parameters of type string, and those of common extensions. Its other parameters
// hold a number or one of a few words.
constexpr std::string_view kHarmlessParameters =
    "application_name archive_library backtrace_functions bonjour_name client_encoding cluster_name config_file "
    "createrole_self_grant data_directory datestyle debug_io_direct default_table_access_method default_tablespace "
    "default_text_search_config dynamic_library_path event_source extension_control_path extension_destdir "
    "external_pid_file hba_file hosts_file ident_file jit_provider krb_server_keyfile lc_messages lc_monetary "
    "lc_numeric lc_time listen_addresses local_preload_libraries log_connections log_destination log_directory "
    "log_filename log_line_prefix log_min_messages log_timezone oauth_validator_libraries output_plugin_libraries "
    "primary_slot_name promote_trigger_file recovery_min_apply_delay recovery_target recovery_target_action "
    "recovery_target_inclusive recovery_target_lsn recovery_target_name recovery_target_time standby_mode "
    "recovery_target_timeline recovery_target_xid restrict_nonsystem_relation_kind search_path "
    "session_preload_libraries shared_preload_libraries ssl_ca_file ssl_cert_file ssl_ciphers ssl_crl_dir "
    "ssl_crl_file ssl_dh_params_file ssl_ecdh_curve ssl_groups ssl_key_file ssl_tls13_ciphers stats_temp_directory "
    "synchronized_standby_slots synchronous_standby_names syslog_ident temp_tablespaces timezone "
    "timezone_abbreviations unix_socket_directories unix_socket_group wal_consistency_checking "
    "auto_explain.log_analyze auto_explain.log_buffers auto_explain.log_format auto_explain.log_min_duration "
    "auto_explain.log_nested_statements auto_explain.log_timing auto_explain.log_verbose auto_explain.sample_rate "
    "cron.database_name cron.max_running_jobs cron.timezone cron.use_background_workers pg_stat_statements.max "
    "pg_stat_statements.save pg_stat_statements.track pg_stat_statements.track_planning "
    "pg_stat_statements.track_utility pgaudit.log pgaudit.log_catalog pgaudit.log_parameter pgaudit.log_relation "
    "pgaudit.role timescaledb.max_background_workers timescaledb.telemetry_level";

using PathParts = std::span<const std::string_view>;

bool is_one_of(std::string_view word, std::string_view words) {
  return std::ranges::contains(split(words, ' '), word);
}

// Whether the path lies in one of the sections, and `allows` accepts the rest of the path.
template <typename Allows>
bool is_allowed_in(std::string_view sections, PathParts path, Allows allows) {
  if (sections.empty()) return allows(path);
  return std::ranges::any_of(split(sections, ' '), [&](std::string_view name) {
    const auto section = split(name, '.');
    const auto matches = [](std::string_view pattern, std::string_view part) {
      return pattern == "*" || pattern == part;
    };
    return path.size() >= section.size() && std::ranges::equal(section, path.first(section.size()), matches) &&
           allows(path.subspan(section.size()));
  });
}

bool is_harmless_parameter(PathParts parts) {
  std::string name;
  for (const std::string_view part : parts) name.append(name.empty() ? "" : ".").append(part);
  if (name.empty()) return false;
  const auto is_no_text = [&](const Guc& guc) {
    return guc.kind != GucKind::kString && equal_without_case(guc.name, name);
  };
  return is_one_of(name, kHarmlessParameters) || std::ranges::any_of(known_gucs(), is_no_text);
}

}  // namespace

bool is_harmless_setting(std::string_view path) {
  const std::string lowered = lower(std::string(path));
  auto parts = split(lowered, '.');
  std::erase_if(parts, [](std::string_view part) { return part.find_first_not_of("0123456789") == part.npos; });
  if (parts.size() > 2 && parts[0] == "bootstrap" && parts[1] == "dcs") parts.erase(parts.begin(), parts.begin() + 2);
  if (is_allowed_in(kSectionsOfParameters, parts, is_harmless_parameter)) return true;
  return std::ranges::any_of(kHarmlessKeys, [&](const HarmlessKeys& row) {
    return is_allowed_in(row.sections, parts, [&](PathParts rest) {
      return row.keys == "**" || (rest.size() == 1 && is_one_of(rest.front(), row.keys));
    });
  });
}

}  // namespace matriarch::model
