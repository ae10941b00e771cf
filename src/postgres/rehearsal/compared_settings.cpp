#include "postgres/rehearsal/compared_settings.hpp"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <boost/uuid/name_generator_sha1.hpp>
#include <boost/uuid/uuid_io.hpp>

#include "model/guc_table.hpp"
#include "model/quantity.hpp"
#include "model/shared_parameters.hpp"
#include "postgres/formats/setting_text.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

// Lists of shell patterns.
constexpr std::string_view kNamesAndPlaces =
    "*_file *_filename *_dir *_directory *_directories *_keyfile dynamic_library_path extension_control_path "
    "unix_socket_* bonjour* syslog_ident event_source ssl_passphrase_command* *.host *hostname *.port *node_name";
constexpr std::string_view kFollowTheRole =
    "synchronous_standby_names synchronized_standby_slots sync_replication_slots hot_standby* max_standby_* "
    "wal_receiver_* wal_retrieve_retry_interval recovery_* *.standby_slot_names *.primary_dsn matriarch.members";
constexpr std::string_view kFittedToTheHost =
    "*_buffers effective_cache_size maintenance_work_mem autovacuum_work_mem autovacuum_max_workers huge_page* "
    "*shared_memory* max_parallel_* *_io_concurrency io_* *_page_cost m??_wal_size max_stack_depth "
    "max_files_per_process wal_sync_method wal_init_zero wal_recycle *_flush_after *.max_background_workers "
    "logging_collector log_rotation_* log_truncate_on_rotation log_file_mode syslog_*";
constexpr std::string_view kTextWithoutSecrets =
    "*_preload_libraries archive_library search_path timezone datestyle client_encoding lc_monetary lc_numeric lc_time "
    "default_tablespace temp_tablespaces default_table_access_method default_text_search_config cron.database_name";

bool is_among(const std::string& name, std::string_view patterns) {
  return std::ranges::any_of(split(patterns, ' '), [&](std::string_view pattern) {
    return ::fnmatch(std::string(pattern).c_str(), name.c_str(), 0) == 0;
  });
}

bool is_compared(const std::string& name) {
  const auto* shared = model::find_shared_parameter(name);
  if (shared != nullptr && shared->on_command_line) return false;  // where these differ, a restart is pending
  return !model::is_recovery_guc(name) && !is_among(name, kNamesAndPlaces) && !is_among(name, kFollowTheRole);
}

bool is_free_text(const std::string& name, const FileSetting& setting) {
  return (setting.vartype == "string" || setting.vartype.empty()) && !is_among(name, kTextWithoutSecrets);
}

// One spelling for each value.
std::string spelling_of(const std::string& name, const FileSetting& setting, std::string text) {
  if (is_free_text(name, setting)) return text;
  if (setting.vartype == "integer") {
    const auto number = model::parse_integer(text, setting.unit);
    return number ? to_human(std::to_string(*number), setting.unit) : text;
  }
  if (setting.vartype == "real") {
    const auto number = model::parse_real(text, setting.unit);
    return number ? fmt::format("{:g}{}", *number, setting.unit) : text;
  }
  if (setting.vartype == "bool" || setting.vartype == "enum") {
    if (const auto is_on = model::parse_server_boolean(text)) return *is_on ? "on" : "off";
    return name == "archive_mode" ? "on" : to_lower(text);  // "always" is the same on a primary
  }
  std::erase_if(text, [](char c) { return c == ' ' || c == '"'; });
  if (name == "timezone" && text == "Etc/UTC") return "utc";
  return name == "timezone" || name == "datestyle" ? to_lower(text) : text;
}

std::string keyed_fingerprint(const std::string& key, const std::string& text) {
  const boost::uuids::name_generator_sha1 digest(boost::uuids::ns::oid());
  return "#" + boost::uuids::to_string(digest(key + text)).substr(0, 8);
}

std::string in_place_of_free_text(const std::string& name, const FileSetting& setting, const std::string& key) {
  if (name == "archive_command" && is_among(setting.value, ": true /bin/true /usr/bin/true cd?. exit?0"))
    return "a command that does nothing";
  if (!setting.is_altered) return "set";
  return "set to " + keyed_fingerprint(key, name + setting.value);
}

}  // namespace

model::ComparedSettings compared_settings(const FileSettings& files, const model::Settings& settings,
                                          const std::string& key) {
  model::ComparedSettings compared;
  for (const auto& [name, setting] : files) {
    if (!is_compared(name)) continue;
    model::ComparedSetting& told = compared[name];
    const bool is_hidden = is_free_text(name, setting);
    const std::string value = spelling_of(name, setting, setting.value);
    if (value != spelling_of(name, setting, setting.built_in))
      told.value = is_hidden ? in_place_of_free_text(name, setting, key) : value.empty() ? "''" : value;
    told.altered = setting.is_altered;
    told.local = is_among(name, kFittedToTheHost) || (is_hidden && name != "archive_command") ||
                 (name == "work_mem" && settings.dynamic.derive_parameters);
  }
  for (const auto& [role, parameters] : settings.postgresql.role_parameters) {
    for (const auto& [name, value] : parameters) compared[to_lower(name)].local = true;
  }
  // Without the key a fingerprint would let anybody try passwords. It has a check of its own, so it counts as local.
  if (const model::RestSettings& api = settings.restapi; !api.username.empty() && !key.empty())
    compared["restapi.authentication"] = {.value = keyed_fingerprint(key, api.username + ":" + api.password),
                                          .local = true};
  return compared;
}

bool needs_fingerprints(const FileSettings& files) {
  return std::ranges::any_of(files, [](const auto& one) {
    return one.second.is_altered && is_compared(one.first) && is_free_text(one.first, one.second);
  });
}

}  // namespace matriarch::postgres
