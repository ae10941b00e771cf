#include "postgres/formats/server_parameters.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "model/quantity.hpp"
#include "model/shared_parameters.hpp"
#include "postgres/formats/archive_command.hpp"

namespace matriarch::postgres {
namespace {

using Values = std::map<std::string, std::string>;

void apply_configured(const ParameterInputs& inputs, Values& values) {
  const auto& postgresql = inputs.settings.postgresql;
  values = postgresql.parameters;
  const auto overrides = postgresql.role_parameters.find(std::string(role_suffix(inputs.role)));
  if (overrides == postgresql.role_parameters.end()) return;
  for (const auto& [name, value] : overrides->second) values[name] = value;
}

void apply_own(const ParameterInputs& inputs, Values& values) {
  const auto& postgresql = inputs.settings.postgresql;
  for (const model::SharedParameter& shared : model::shared_parameters()) {
    if (shared.on_command_line) values.emplace(shared.name, shared.fallback);
  }
  values["cluster_name"] = inputs.settings.scope;
  values["listen_addresses"] = postgresql.listen_addresses;
  values["port"] = fmt::format("{}", postgresql.port);
  if (const std::int64_t budget = inputs.settings.dynamic.slot_wal_budget; budget > 0 && inputs.major_version >= 130000) {
    std::string& limit = values["max_slot_wal_keep_size"];
    const std::int64_t own = model::parse_integer(limit, "MB").value_or(-1);
    if (own < 0 || own > budget >> 20) limit = fmt::format("{}MB", budget >> 20);
  }
  if (inputs.hot_standby_off) values["hot_standby"] = "off";
  if (inputs.hot_standby_feedback) values["hot_standby_feedback"] = "on";
}

// With the feedback, vacuum on the primary spares the rows that a report sees. For all else, such as a lock, replay waits.
void apply_read_only(const model::Settings& settings, Values& values) {
  const auto longest_report = settings.dynamic.read_only.find(settings.name);
  if (longest_report == settings.dynamic.read_only.end()) return;
  values["hot_standby_feedback"] = "on";
  for (const char* delay : {"max_standby_streaming_delay", "max_standby_archive_delay"})
    values[delay] = fmt::format("{}ms", longest_report->second.count());
}

// After the crash of a child the server would begin anew by itself, and show commits that no standby has confirmed:
// shared memory was lost, and who waited in it. So in strict mode, which promises that nobody sees such a commit, it
// ends, and the agent starts it or lets a standby take over. In pause nobody would.
void apply_restart_after_crash(const model::DynamicSettings& dynamic, Values& values) {
  if (dynamic.strict() && !dynamic.pause) values["restart_after_crash"] = "off";
}

// What the synchronous replication logic set stays until it takes it back: were it dropped at once when the mode is
// switched off, commits would wait for nobody while /sync still promises a standby that has everything.
void apply_synchronous(const ParameterInputs& inputs, Values& values) {
  if (inputs.sync_names && !inputs.sync_names->empty()) {
    values["synchronous_standby_names"] = *inputs.sync_names;
    return;
  }
  if (!inputs.settings.dynamic.synchronous()) return;
  values.erase("synchronous_standby_names");
  const bool is_primary = inputs.role == model::PostgresRole::kPrimary || inputs.role == model::PostgresRole::kPromoted;
  const bool is_strict = inputs.settings.dynamic.synchronous_mode_strict;
  if (!inputs.sync_names && is_strict && is_primary) values["synchronous_standby_names"] = kStrictPlaceholder;
}

// Senders of failover slots then wait for all of them, also in a quorum. In strict mode without a standby they wait for
// a slot that does not exist, as commits do for its placeholder.
void apply_standby_slots(const ParameterInputs& inputs, Values& values) {
  const model::DynamicSettings& dynamic = inputs.settings.dynamic;
  if (!dynamic.manages_standby_slots() || inputs.major_version < 170000) return;
  std::vector<std::string> slots;
  if (const auto names = values.find("synchronous_standby_names"); names != values.end()) {
    for (const auto& name : model::parse_sync_names(names->second).members) slots.push_back(model::slot_name_of(name));
  }
  values["synchronized_standby_slots"] = fmt::format("{}", fmt::join(slots, ","));
}

// One of the two exists, by version; the other is translated. Segments have 16 MB here, as in Patroni.
void apply_wal_keep(int major_version, Values& values) {
  const auto segments = values.extract("wal_keep_segments");
  const auto size = values.extract("wal_keep_size");
  if (major_version == 0 || major_version >= 130000) {
    const std::int64_t count = segments ? model::parse_integer(segments.mapped()).value_or(8) : 8;
    values["wal_keep_size"] = size ? size.mapped() : fmt::format("{}MB", count * 16);
  } else {
    const std::int64_t megabytes = size ? model::parse_integer(size.mapped(), "MB").value_or(128) : 128;
    values["wal_keep_segments"] = segments ? segments.mapped() : fmt::format("{}", (megabytes + 8) / 16);
  }
}

void join_relative(Values& values, const std::string& name, const std::string& directory) {
  const auto found = values.find(name);
  if (found != values.end() && !found->second.starts_with('/')) found->second = directory + "/" + found->second;
}

// A standby refuses to start with less shared memory for these than the primary had (pg_control remembers).
void raise_to_control_values(const model::ControlData& control, ServerParameters& result) {
  constexpr std::array<std::pair<const char*, const char*>, 5> kBounds = {
      {{"max_connections", "max_connections"},
       {"max_prepared_transactions", "max_prepared_xacts"},
       {"max_locks_per_transaction", "max_locks_per_xact"},
       {"max_worker_processes", "max_worker_processes"},
       {"max_wal_senders", "max_wal_senders"}}};
  for (const auto& [guc, line] : kBounds) {
    const auto found = control.settings.find(line);
    if (found == control.settings.end()) {
      result.complaints.push_back(fmt::format("{} setting is missing from pg_controldata output", line));
      continue;
    }
    const auto recorded = model::parse_integer(found->second);
    const std::string configured = result.values[guc];
    if (!recorded || *recorded <= model::parse_integer(configured).value_or(0)) continue;
    result.complaints.push_back(fmt::format(
        "{} value in pg_controldata: {}, in the global configuration: {}. pg_controldata value will be used. Setting "
        "'Pending restart' flag",
        guc, found->second, configured));
    result.pending_restart[guc] = {found->second, configured};
    result.values[guc] = found->second;
  }
}

}  // namespace

ServerParameters compute_parameters(const ParameterInputs& inputs) {
  ServerParameters result;
  apply_configured(inputs, result.values);
  apply_own(inputs, result.values);
  apply_read_only(inputs.settings, result.values);
  apply_synchronous(inputs, result.values);
  apply_standby_slots(inputs, result.values);
  apply_restart_after_crash(inputs.settings.dynamic, result.values);
  apply_wal_keep(inputs.major_version, result.values);
  if (const auto command = result.values.find("archive_command"); command != result.values.end())
    command->second = until_succeeded(command->second, inputs.settings.dynamic.backup);
  join_relative(result.values, "hba_file", inputs.settings.postgresql.config_dir);
  join_relative(result.values, "ident_file", inputs.settings.postgresql.config_dir);
  if (inputs.control != nullptr) raise_to_control_values(*inputs.control, result);
  return result;
}

std::vector<std::string> command_line_parameters(const Values& values) {
  std::vector<std::string> arguments;
  for (const model::SharedParameter& shared : model::shared_parameters()) {
    const auto found = values.find(std::string(shared.name));
    if (shared.on_command_line && found != values.end())
      arguments.push_back(fmt::format("--{}={}", shared.name, found->second));
  }
  return arguments;
}

std::string_view role_suffix(model::PostgresRole role) {
  switch (role) {
    case model::PostgresRole::kPrimary:
    case model::PostgresRole::kPromoted:
      return "primary";
    case model::PostgresRole::kReplica:
    case model::PostgresRole::kDemoted:
      return "replica";
    case model::PostgresRole::kStandbyLeader:
      return "standby_leader";
    case model::PostgresRole::kUninitialized:
      return "";
  }
  return "";
}

}  // namespace matriarch::postgres
