#include "settings/restart_needs.hpp"

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/quantity.hpp"
#include "settings/postgresql_section.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

// The parameters whose context is "postmaster" (`postgres --describe-config`) in versions 13 to 19.
constexpr std::string_view kReadAtStart[] = {"archive_mode",
                                             "autovacuum_freeze_max_age",
                                             "autovacuum_multixact_freeze_max_age",
                                             "autovacuum_worker_slots",
                                             "bonjour",
                                             "bonjour_name",
                                             "cluster_name",
                                             "commit_timestamp_buffers",
                                             "data_directory",
                                             "data_sync_retry",
                                             "debug_io_direct",
                                             "dynamic_shared_memory_type",
                                             "event_source",
                                             "external_pid_file",
                                             "hba_file",
                                             "hosts_file",
                                             "hot_standby",
                                             "huge_page_size",
                                             "huge_pages",
                                             "ident_file",
                                             "ignore_invalid_pages",
                                             "io_max_combine_limit",
                                             "io_max_concurrency",
                                             "io_method",
                                             "jit_provider",
                                             "listen_addresses",
                                             "logging_collector",
                                             "max_active_replication_origins",
                                             "max_connections",
                                             "max_files_per_process",
                                             "max_locks_per_transaction",
                                             "max_logical_replication_workers",
                                             "max_notify_queue_pages",
                                             "max_pred_locks_per_transaction",
                                             "max_prepared_transactions",
                                             "max_repack_replication_slots",
                                             "max_replication_slots",
                                             "max_wal_senders",
                                             "max_worker_processes",
                                             "min_dynamic_shared_memory",
                                             "multixact_member_buffers",
                                             "multixact_offset_buffers",
                                             "notify_buffers",
                                             "old_snapshot_threshold",
                                             "pg_prewarm.autoprewarm",
                                             "pg_stat_statements.max",
                                             "port",
                                             "reserved_connections",
                                             "serializable_buffers",
                                             "shared_buffers",
                                             "shared_memory_type",
                                             "shared_preload_libraries",
                                             "subtransaction_buffers",
                                             "superuser_reserved_connections",
                                             "trace_connection_negotiation",
                                             "track_activity_query_size",
                                             "track_commit_timestamp",
                                             "transaction_buffers",
                                             "unix_socket_directories",
                                             "unix_socket_group",
                                             "unix_socket_permissions",
                                             "wal_buffers",
                                             "wal_decode_buffer_size",
                                             "wal_level",
                                             "wal_log_hints"};

std::map<std::string, std::string> parameters_of_role(const boost::json::object& document, const char* role_section) {
  const auto& section = model::object_at(document, "postgresql");
  std::map<std::string, std::string> values;
  for (const auto& [name, value] : merge_parameters({}, section)) values[lower_case(name)] = value;
  for (const auto& [name, value] : model::object_at(section, role_section))
    values[lower_case(name)] = model::comparison_text(value);
  return values;
}

}  // namespace

std::optional<std::string> restart_condition(std::string_view parameter) {
  const std::string name = lower_case(parameter);
  if (std::ranges::find(kReadAtStart, name) != std::end(kReadAtStart)) return "";
  if (name == "autovacuum_max_workers") return "before version 18";
  for (const char* known : {"pg_stat_statements.", "pg_prewarm.", "auto_explain.", "plpgsql."}) {
    if (name.starts_with(known)) return std::nullopt;
  }
  if (name.contains('.')) return "only if its extension requires one";
  return std::nullopt;
}

std::map<std::string, std::string> restart_needs(const boost::json::object& before, const boost::json::object& after) {
  std::vector<std::pair<std::string, std::string>> changed;
  for (const char* role : {"parameters_primary", "parameters_replica", "parameters_standby_leader"})
    std::ranges::set_symmetric_difference(parameters_of_role(before, role), parameters_of_role(after, role),
                                          std::back_inserter(changed));
  std::map<std::string, std::string> needs;
  for (const auto& [name, value] : changed) {
    if (auto condition = restart_condition(name)) needs[name] = std::move(*condition);
  }
  const auto is_on = [](const boost::json::object& document, const char* key) {
    const auto* value = model::object_at(document, "matriarch").if_contains(key);
    return value != nullptr && model::parse_server_boolean(model::comparison_text(*value)).value_or(false);
  };
  for (const char* key : {"protect_commits", "derive_parameters"}) {
    if (is_on(before, key) != is_on(after, key)) needs[std::string("matriarch.") + key] = "";
  }
  const auto log_size = [](const boost::json::object& document) {
    return model::value_at(model::object_at(document, "matriarch"), "server_log_size");
  };
  if (log_size(before) != log_size(after)) needs["matriarch.server_log_size"] = "";
  return needs;
}

}  // namespace matriarch::settings
