#include "operations/steps/restore/inheritance.hpp"

#include "model/json_merge.hpp"
#include "model/letter_case.hpp"
#include "model/member_view.hpp"
#include "model/quantity.hpp"
#include "model/routers.hpp"
#include "node_files/backup_repository.hpp"
#include "operations/steps/restore/backup_configuration.hpp"
#include "operations/steps/server/server_trial.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::operations {
namespace {

using model::object_at;

constexpr const char* kLibraries = "shared_preload_libraries";

// The former lines may name the former hosts, or other roles. The cluster's own roles have new passwords, and must be
// able to connect from hosts that are not known yet.
constexpr std::array kLinesOfOwnRoles{"local all postgres peer", "local replication replicator scram-sha-256",
                                      "hostssl replication replicator all scram-sha-256",
                                      "hostssl all rewinder all scram-sha-256"};

// The rest of the section `postgresql` names programs or files of the lost hosts.
bool is_portable(std::string_view key) {
  return key.starts_with("parameters") || key.starts_with("pg_hba") || key.starts_with("pg_ident") ||
         key.starts_with("use_pg_rewind") || key == "use_slots" || key.starts_with("remove_data_directory_on_") ||
         key == "pg_ctl_timeout" || key == "basebackup" || key == "rewind";
}

// Any other library may have a worker that reaches the live cluster. The jobs of pg_cron are deactivated.
bool is_for_drills(std::string_view library) {
  constexpr std::array<std::string_view, 11> kQuiet{
      "auth_delay",     "auto_explain",       "passwordcheck",   "pg_cron",
      "pg_hint_plan",   "pg_prewarm",         "pgaudit",         "pg_qualstats",
      "pg_stat_kcache", "pg_stat_statements", "pg_wait_sampling"};
  return std::ranges::contains(kQuiet, library);
}

Words erase_keys(json::object& section, const std::function<bool(const std::string&)>& goes) {
  Words gone;
  for (const auto& entry : section) {
    if (goes(entry.key())) gone.emplace_back(entry.key());
  }
  for (const std::string& key : gone) section.erase(key);
  return gone;
}

// Drops what applied only to the lost cluster's members and state, or is measured again.
void drop_state(json::object& dynamic, bool is_drill) {
  for (const char* key : {"pause", "standby_cluster", "slots", "permanent_slots", "permanent_replication_slots"})
    dynamic.erase(key);
  json::object& ours = model::make_section(dynamic, "matriarch");
  for (const char* key : {"pause", "maintenance", "read_only", "migration", "routers", "import", "paused_primary",
                          "api_login_optional", "slot_wal_budget", "server_log_size", "other_site", "values"})
    ours.erase(key);
  for (const char* key : {"stanza", "generation"}) model::make_section(ours, "backup").erase(key);
  if (!is_drill) return;
  ours.erase("backup");
  dynamic.erase("synchronous_mode_strict");
}

void drop_what_is_of_hosts(json::object& shared, Inheritance& result) {
  const json::object of_backups = object_at(node_files::with_backups({}, ""), "postgresql");
  Words gone = erase_keys(shared, [](const std::string& key) { return !is_portable(key); });
  std::erase_if(gone, [&](const std::string& key) { return of_backups.contains(key); });
  if (!gone.empty())
    result.left_to_do.push_back(
        fmt::format("Install the programs and files that these keys of `postgresql` referred to, and set the keys "
                    "again with `edit-config`: {}",
                    joined(gone, ", ")));
  for (auto& entry : shared) {
    if (entry.key().starts_with("parameters") && entry.value().is_object())
      erase_keys(entry.value().get_object(), [](const std::string& name) {
        return model::lower(name) != kLibraries && is_of_former_host(model::lower(name));
      });
  }
}

void keep_quiet_libraries(json::object& parameters, Inheritance& result) {
  const auto [kept, others] = libraries_in(text_at(parameters, kLibraries));
  if (others.empty()) return;
  parameters[kLibraries] = joined(kept, ",");
  result.warnings.push_back(
      fmt::format("a --drill cluster does not load {}, whose background workers might connect to other servers",
                  joined(others, ", ")));
}

json::array with_own_roles(const json::array& lines) {
  json::array all(kLinesOfOwnRoles.begin(), kLinesOfOwnRoles.end());
  std::ranges::copy_if(lines, std::back_inserter(all), [](const json::value& line) {
    return line.is_string() && std::ranges::count(kLinesOfOwnRoles, std::string_view(line.get_string())) == 0;
  });
  return all;
}

// Omits each parameter that keeps the server from starting here. If pg_hba is the cause, only the cluster's own roles
// are admitted.
void keep_what_starts(Node node, json::object& shared, Inheritance& result) {
  model::PostgresSettings& own = node.settings.postgresql;
  ServerTrial trial(node, node.bin_dir());
  trial.has_host_to_itself = true;
  const auto failure = [&] { return failure_of([&] { trial.start(); }); };
  const json::object parameters = object_at(shared, "parameters");
  const auto before = own.parameters;
  own.pg_hba = json::value_to<Words>(shared.at(shared.contains("pg_hba_primary") ? "pg_hba_primary" : "pg_hba"));
  for (const auto& entry : parameters) own.parameters[entry.key()] = model::comparison_text(entry.value());
  if (failure().empty()) return;
  own.parameters = before;
  if (const std::string why = failure(); !why.empty()) {
    erase_keys(shared, [](const std::string& key) { return key.starts_with("pg_hba"); });
    own.pg_hba = json::value_to<Words>(shared["pg_hba"] = with_own_roles({}));
    result.warnings.push_back("the previous pg_hba was omitted. " + why);
  }
  for (const auto& entry : parameters) {
    const std::string name = entry.key();
    tell_progress("testing the previous setting " + name);
    own.parameters[name] = model::comparison_text(entry.value());
    const std::string why = failure();
    if (why.empty()) continue;
    own.parameters.erase(name);
    model::make_section(shared, "parameters").erase(name);
    result.warnings.push_back(fmt::format("{} was omitted. {}", name, why));
    result.left_to_do.push_back(
        fmt::format("Fix the problem with {0}, and set it again: edit-config -p {0}=...", name));
  }
}

Words left_to_do_for(const SavedConfiguration& former) {
  Words steps;
  if (model::to_boolean(model::value_at(former.dynamic, "synchronous_mode_strict")).value_or(false))
    steps.emplace_back("Add a standby: the cluster is in strict mode, so commits block until one has joined");
  for (const model::Router& router : model::routers_in(former.dynamic))
    steps.push_back(
        fmt::format("Replace the router on {}: matriarch route {}", router.host_name(), router.route_words()));
  if (!former.vip.empty())
    steps.push_back(
        fmt::format("If the virtual IP {} should still follow the primary, set matriarch.vip.address", former.vip));
  Words slots;
  for (const auto& entry : object_at(former.dynamic, "slots")) slots.emplace_back(entry.key());
  if (!slots.empty())
    steps.push_back(fmt::format("Resynchronize the consumers of these slots, and make the slots permanent again: {}",
                                joined(slots, ", ")));
  steps.emplace_back("Give clients the new addresses and CA certificate: matriarch dsn");
  return steps;
}

}  // namespace

Libraries libraries_in(const std::string& named) {
  Libraries libraries;
  for (const std::string_view word : postgres::split(named, ',')) {
    const std::string library = fs::path(postgres::trim(word)).filename();
    if (!library.empty()) (is_for_drills(library) ? libraries.quiet : libraries.others).push_back(library);
  }
  return libraries;
}

SavedConfiguration configuration_in_backup(const fs::path& data) {
  SavedConfiguration former{
      model::read_json_object(postgres::read_config(data / node_files::kFormerConfiguration), 16U << 20U)};
  const fs::path originals = data / kConfigurationOfBackup;
  // Where the server read other files, those in its data directory are initdb's, or older still.
  const std::string conf = postgres::read_config(originals / "postgresql.conf");
  const fs::path hba = postgres::written_parameter(conf, "hba_file"),
                 ident = postgres::written_parameter(conf, "ident_file");
  if (conf.empty() || (!hba.empty() && hba != ident.parent_path() / "pg_hba.conf")) return former;
  if (fs::exists(originals / "pg_hba.conf"))
    put_access_lines(former.dynamic, "pg_hba", postgres::read_config(originals / "pg_hba.conf"));
  return former;
}

Inheritance inherit(const Node& node, const SavedConfiguration& former, bool is_drill) {
  Inheritance result{former.dynamic, {}, is_drill ? Words() : left_to_do_for(former)};
  drop_state(result.patch, is_drill);
  json::object& shared = model::make_section(result.patch, "postgresql");
  drop_what_is_of_hosts(shared, result);
  if (const std::string named = libraries_of_backup(node.data()); !named.empty())
    model::make_section(shared, "parameters").emplace(kLibraries, named);
  for (auto& entry : shared) {
    if (is_drill && entry.key().starts_with("parameters") && entry.value().is_object())
      keep_quiet_libraries(entry.value().get_object(), result);
  }
  shared.emplace("pg_hba", json::array());
  for (auto& entry : shared) {
    if (entry.key().starts_with("pg_hba")) entry.value() = with_own_roles(model::array_at(shared, entry.key()));
  }
  keep_what_starts(node, shared, result);
  if (shared.at("pg_hba") == with_own_roles({}) && !shared.contains("pg_hba_primary"))
    result.left_to_do.emplace_back(
        "Allow your applications to connect with `hba add`: pg_hba admits only the cluster's internal roles");
  return result;
}

}  // namespace matriarch::operations
