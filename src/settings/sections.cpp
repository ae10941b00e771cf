#include "settings/sections.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "model/json_merge.hpp"
#include "settings/key.hpp"
#include "settings/options.hpp"
#include "settings/reader.hpp"
#include "settings/support.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

// Both or none, as `authentication` of restapi and ctl.
std::pair<std::string, std::string> read_authentication(Reader& reader) {
  if (!reader.has("authentication")) return {};
  Reader authentication = reader.section("authentication");
  for (const char* key : {"username", "password"}) {
    if (!authentication.has(key)) authentication.missing(key);
  }
  return {authentication.text("username"), authentication.password("password")};
}

void read_rest_addresses(Reader& reader, bool required, model::RestSettings& settings) {
  const auto listen = reader.address("listen", 0);
  if (!reader.has("listen") && required) reader.missing("listen");
  if (listen) settings.listen = *listen;
  settings.connect_address = settings.listen;
  if (const auto address = reader.address("connect_address", settings.listen.port)) settings.connect_address = *address;
  const std::string& host = settings.connect_address.host;
  if (listen && (host.empty() || host == "*" || host == "0.0.0.0" || host == "::")) {
    reader.complaints().push_back({.severity = Severity::kWarning,
                                   .path = reader.path_of("connect_address"),
                                   .wrong = "is not defined, and other members cannot connect to the wildcard address in restapi.listen",
                                   .right = "set it to an address of this node"});
  }
}

void check_client_verification(Reader& reader, const model::RestSettings& settings) {
  if (settings.verify_client == model::VerifyClient::kNone) return;
  if (!settings.tls.enabled()) reader.warn("verify_client", "has no effect without restapi.certfile: clients are not verified");
  else if (settings.tls.cafile.empty()) reader.warn("verify_client", "rejects every client certificate, because restapi.cafile is not set");
}

bool is_level(std::string_view text) {
  static constexpr std::array<std::string_view, 7> kLevels{"DEBUG", "INFO", "WARN", "WARNING", "ERROR", "FATAL", "CRITICAL"};
  return std::find(kLevels.begin(), kLevels.end(), text) != kLevels.end();
}

// Python's names for what a log record says of itself.
bool is_record_field(std::string_view name) {
  static constexpr std::array<std::string_view, 17> kFields{"asctime", "levelname", "levelno", "message", "name", "module", "filename", "pathname", "funcName",
                                                            "lineno", "process", "processName", "thread", "threadName", "created", "msecs", "relativeCreated"};
  return std::find(kFields.begin(), kFields.end(), name) != kFields.end();
}

void warn_about_unknown_fields(Reader& reader, const model::LogSettings& settings) {
  const auto check = [&](std::string_view name) {
    if (!is_record_field(name)) reader.warn("format", fmt::format("contains the unknown field {}", name));
  };
  for (const auto& [field, name] : settings.fields) check(field);
  const std::string_view format = settings.format;
  for (auto begin = format.find("%("); begin != std::string_view::npos; begin = format.find("%(", begin + 2)) {
    const auto end = format.find(')', begin);
    if (end != std::string_view::npos) check(format.substr(begin + 2, end - begin - 2));
  }
}

// A list of field names and {field: name to print it under}.
std::vector<std::pair<std::string, std::string>> read_fields(Reader& reader, const json::array& list) {
  std::vector<std::pair<std::string, std::string>> fields;
  for (const auto& item : list) {
    if (item.is_string()) {
      fields.emplace_back(item.get_string(), item.get_string());
    } else if (item.is_object() && item.get_object().size() == 1 && item.get_object().begin()->value().is_string()) {
      fields.emplace_back(item.get_object().begin()->key(), item.get_object().begin()->value().get_string());
    } else {
      reader.warn("format", "has an item that is neither a field name nor a mapping of one name to another; the item is ignored");
    }
  }
  return fields;
}

void read_format(Reader& reader, model::LogSettings& settings) {
  const json::value* format = reader.find("format");
  if (format == nullptr) return;
  if (format->is_array() && settings.json) {
    settings.fields = read_fields(reader, format->get_array());
  } else if (format->is_structured()) {
    reader.warn("format", fmt::format("Expected log format to be a string when log type is plain, but got \"{}\"",
                                      format->is_array() ? "list" : "dict"));
  } else if (const std::string text = reader.text("format"); !text.empty()) {
    settings.format = text;
  }
  warn_about_unknown_fields(reader, settings);
}

void check_levels(Reader& reader, const std::string& level) {
  constexpr std::string_view kExpected = "expected one of DEBUG, INFO, WARN, WARNING, ERROR, FATAL, CRITICAL";
  if (!is_level(level)) reader.wrong("level", "is not a recognized log level", std::string(kExpected));
  for (const auto& [name, single] : reader.mapping("loggers")) {
    if (is_level(single)) continue;
    reader.complaints().push_back(
        {.path = fmt::format("{}.{}", reader.path_of("loggers"), name), .value = single, .wrong = "is not a recognized log level", .right = std::string(kExpected)});
  }
}

model::WatchdogMode read_watchdog_mode(Reader& reader) {
  const json::value* value = reader.find("mode");
  if (value == nullptr) return model::WatchdogMode::kAutomatic;
  if (value->is_bool() && !value->get_bool()) return model::WatchdogMode::kOff;
  const std::string mode = lower_case(value->is_string() ? std::string(value->get_string()) : std::string());
  if (mode == "automatic" || mode == "auto") return model::WatchdogMode::kAutomatic;
  if (mode == "required" || mode == "require") return model::WatchdogMode::kRequired;
  if (mode != "off" && mode != "disable" && mode != "disabled") {
    reader.warn("mode", "is not a recognized mode, so the watchdog is disabled", "expected off, automatic or required");
  }
  return model::WatchdogMode::kOff;
}

void warn_of_contradiction(Reader& reader, const char* tag, const char* priority) {
  const json::value* flag = reader.find(tag);
  const json::value* number = reader.find(priority);
  if (flag == nullptr || number == nullptr) return;
  const bool excluded = flag->is_string() ? parse_bool(*flag).value_or(true) : is_truthy(*flag);
  const std::int64_t value = parse_int(*number).value_or(1);
  if (excluded == (value <= 0)) return;
  reader.complaints().push_back({.severity = Severity::kWarning,
                                 .path = "tags",
                                 .wrong = fmt::format("Conflicting configuration between {0}: {1} and {2}: {3}. Defaulting to {0}: {1}", tag,
                                                      model::comparison_text(*flag), priority, model::comparison_text(*number))});
}

// Any name is a tag of the site's own, so that "no_failover" would protect nothing and say nothing.
void warn_of_near_tags(Reader& reader) {
  const std::vector<std::string> known{"nofailover", "nosync", "noloadbalance", "clonefrom", "nostream", "failover_priority", "sync_priority", "replicatefrom"};
  for (const auto& [name, value] : reader.object()) {
    std::string plain = lower_case(name);
    std::erase_if(plain, [](char c) { return c == '-' || c == '_'; });
    const auto near = nearest(plain, known);
    constexpr std::size_t kShort = 8;  // "upstream" is no misspelt "nostream"
    if (!near || *near == std::string_view(name) || (near->size() <= kShort && *near != plain)) continue;
    reader.warn(name, "is treated as a custom tag and has no effect", fmt::format("did you mean {}?", *near));
  }
}

model::Options read_initdb(Reader& reader) {
  const json::value* value = reader.find("initdb");
  if (value == nullptr) return {};
  ParsedOptions parsed = parse_options(*value, kInitdb);
  for (std::string& error : parsed.errors) reader.complaints().push_back({.path = reader.path_of("initdb"), .wrong = std::move(error)});
  return std::move(parsed.options);
}

void read_custom_method(Reader& bootstrap, model::BootstrapSettings& settings) {
  Reader reader = bootstrap.section(settings.method);
  settings.command = reader.text("command");
  if (settings.command.empty()) {
    bootstrap.wrong("method", fmt::format("names a method without a command: {}.command is not defined", bootstrap.path_of(settings.method)),
                    "define it; Matriarch does not fall back to initdb, which would create an empty cluster");
    return;
  }
  settings.no_params = reader.flag("no_params");
  settings.keep_existing_recovery_conf = reader.flag("keep_existing_recovery_conf");
  settings.recovery_conf = reader.mapping("recovery_conf");
  for (const auto& [key, value] : reader.object()) {
    if (key == "command" || key == "no_params" || key == "keep_existing_recovery_conf" || key == "recovery_conf" || value.is_null()) continue;
    if (value.is_structured()) reader.wrong(key, "is not a string");
    else settings.parameters.emplace_back(key, model::comparison_text(value));
  }
}

}  // namespace

void read_restapi(const json::object& local, bool required, model::Settings& settings, Complaints& complaints) {
  Reader reader(local.if_contains("restapi"), "restapi", complaints);
  model::RestSettings& restapi = settings.restapi;
  read_rest_addresses(reader, required, restapi);
  std::tie(restapi.username, restapi.password) = read_authentication(reader);
  if (reader.has("authentication")) restapi.second_password = reader.section("authentication").password("second_password");
  restapi.login_optional = settings.dynamic.api_login_optional;
  restapi.allowlist = reader.texts_or_commas("allowlist");
  fill(reader, local_keys(), settings);
  check_client_verification(reader, restapi);
}

void read_ctl(const json::object& local, model::Settings& settings, Complaints& complaints) {
  Reader reader(local.if_contains("ctl"), "ctl", complaints);
  model::CtlSettings& ctl = settings.ctl;
  ctl = {.username = settings.restapi.username, .password = settings.restapi.password, .cacert = settings.restapi.tls.cafile};
  if (reader.has("authentication")) std::tie(ctl.username, ctl.password) = read_authentication(reader);
  fill(reader, local_keys(), settings);
}

void read_log(const json::object& local, model::Settings& settings, Complaints& complaints) {
  Reader reader(local.if_contains("log"), "log", complaints);
  model::LogSettings& log = settings.log;
  fill(reader, local_keys(), settings);
  check_levels(reader, log.level);
  read_format(reader, log);
  if (reader.has("mode")) log.mode = static_cast<unsigned>(reader.number("mode", 0640, 0, 0777));
  log.repeats_heartbeats = !reader.flag("deduplicate_heartbeat_logs", true);
}

void read_watchdog(const json::object& local, model::Settings& settings, Complaints& complaints) {
  Reader reader(local.if_contains("watchdog"), "watchdog", complaints);
  fill(reader, local_keys(), settings);
  settings.watchdog.mode = read_watchdog_mode(reader);
}

model::Tags read_tags(const json::object& local, Complaints& complaints) {
  Reader reader(local.if_contains("tags"), "tags", complaints);
  model::Tags tags{.custom = reader.object()};
  for (const char* tag : {"nofailover", "nosync", "noloadbalance", "clonefrom", "nostream"}) {
    if (reader.find(tag) != nullptr && reader.find(tag)->is_string()) reader.flag(tag);  // for its warning
  }
  for (const char* priority : {"failover_priority", "sync_priority"}) {
    if (reader.has(priority) && !parse_int(*reader.find(priority))) reader.warn(priority, "is not an integer and counts as 1");
  }
  warn_of_near_tags(reader);
  warn_of_contradiction(reader, "nofailover", "failover_priority");
  warn_of_contradiction(reader, "nosync", "sync_priority");
  return tags;
}

std::optional<model::BootstrapSettings> read_bootstrap(const json::object& local, Complaints& complaints) {
  const json::value* section = local.if_contains("bootstrap");
  if (section == nullptr) return std::nullopt;
  Reader reader(section, "bootstrap", complaints);
  model::BootstrapSettings settings;
  if (const json::value* dcs = reader.find("dcs"); dcs != nullptr && dcs->is_object()) settings.dcs = dcs->get_object();
  settings.method = reader.text("method", "initdb");
  if (settings.method != "initdb") read_custom_method(reader, settings);
  settings.initdb = read_initdb(reader);
  settings.pg_hba = reader.texts("pg_hba");
  settings.post_bootstrap = reader.text("post_bootstrap", reader.has("post_bootstrap") ? "" : reader.text("post_init"));
  return settings;
}

}  // namespace matriarch::settings
