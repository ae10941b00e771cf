#include "settings/locked_commands.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "model/letter_case.hpp"
#include "model/quantity.hpp"

namespace matriarch::settings {
namespace {

using Commands = std::map<std::string, boost::json::value>;  // by path

// Programs and their options, and files that could name more of them.
constexpr std::array kLockedNames{"callbacks",        "pre_promote",      "before_stop",
                                  "bin_dir",          "bin_name",         "basebackup",
                                  "rewind",           "custom_conf",
                                  "pg_hosts",  // a line may name a command that gives a key's passphrase
                                  "pg_hosts_primary", "pg_hosts_replica", "pg_hosts_standby_leader",
                                  "hosts_file",       "config_base_name", "jit_provider",
                                  "include",          "include_dir",      "include_if_exists",
                                  "config_file",      "data_directory",   "external_pid_file",
                                  "log_directory",    "log_filename",     "extension_control_path",
                                  "extension_destdir"};
// The suffixes also cover parameters that later versions and extensions add.
constexpr std::array kLockedEndings{"_command", "_library", "_libraries", "_library_path"};

bool names_a_program(std::string_view key, const boost::json::value& value) {
  const std::string name = model::lower(std::string(model::without_outer_blanks(key)));
  // A method without a section runs its own name as the command.
  const bool is_replica_method =
      (value.is_object() && value.get_object().contains("command")) ||
      (name.starts_with("create_replica_method") && value != boost::json::array{"basebackup"});
  return is_replica_method || std::ranges::contains(kLockedNames, name) ||
         std::ranges::any_of(kLockedEndings, [&](auto end) { return name.ends_with(end); });
}

void take_commands_below(boost::json::value& section, const std::string& path, Commands& taken) {
  if (!section.is_object()) return;
  boost::json::object kept;
  for (auto& entry : section.get_object()) {
    const std::string below = path + "." + std::string(entry.key());
    if (names_a_program(entry.key(), entry.value())) {
      taken[below] = entry.value();
    } else {
      take_commands_below(entry.value(), below, taken);
      kept[entry.key()] = entry.value();
    }
  }
  section = std::move(kept);
}

Commands take_commands(boost::json::object& document) {
  Commands taken;
  for (const char* name : {"postgresql", "standby_cluster"}) {
    if (auto* section = document.if_contains(name)) take_commands_below(*section, name, taken);
  }
  return taken;
}

Complaint locked(Severity severity, const std::string& path) {
  return {.severity = severity,
          .path = path,
          .wrong = "has no effect here, because matriarch.lock_commands is set",
          .right = "set it in each node's configuration file instead",
          .where = "dynamic configuration"};
}

}  // namespace

boost::json::object without_commands(boost::json::object document, Complaints& complaints) {
  for (const auto& [path, value] : take_commands(document)) complaints.push_back(locked(Severity::kWarning, path));
  return document;
}

Complaints refuse_commands(const boost::json::object& before, const boost::json::object& after) {
  boost::json::object rest = before;
  Commands known = take_commands(rest);
  rest = after;
  Complaints complaints;
  for (const auto& [path, value] : take_commands(rest)) {
    if (!value.is_null() && known[path] != value) complaints.push_back(locked(Severity::kError, path));
  }
  return complaints;
}

}  // namespace matriarch::settings
