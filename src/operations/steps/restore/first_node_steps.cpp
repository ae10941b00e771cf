// What `create` needs from a repository before there is a node, and the recovery of `create --from-backup`.
#include "model/json_fields.hpp"
#include "model/timestamp.hpp"
#include "node_files/backup_repository.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/restore/backup_configuration.hpp"
#include "operations/steps/restore/inheritance.hpp"
#include "operations/steps/restore/recovered.hpp"
#include "operations/steps/restore/recovery.hpp"
#include "operations/steps/steps.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// Marks data whose tablespaces were free when it was fetched. Backups leave out files with the prefix pgsql_tmp.
constexpr const char* kTablespacesWereFree = "pgsql_tmp.matriarch.tablespaces_were_free";

void require_tool_for_version(const Node& node, BackupTool& tool) {
  const Scratch scratch;
  run_initdb(node.bin_dir(), scratch.path() / "data");
  const std::string failure = failure_of([&] { tool.try_on(scratch.path() / "data", scratch.path() / "repository"); });
  if (!failure.empty())
    throw Failure(fmt::format("pgBackRest does not support PostgreSQL {}: install a newer pgBackRest ({})",
                              major_version_in(scratch.path() / "data"), first_line(failure)));
}

// The database system that contains the target, if the repository has a backup: "system_id", "version", and its last
// "members".
json::object look(const Node& node, const json::object& arguments) {
  const auto tool = backup_tool(node);
  const Stanza stanza = tool->stanza();
  if (stanza.backups.empty() && !node.settings.postgresql.bin_dir.empty()) require_tool_for_version(node, *tool);
  if (stanza.backups.empty()) return {};
  const auto time =
      text_at(arguments, "kind") == "time" ? model::parse_timestamp(text_at(arguments, "value")) : std::nullopt;
  const std::string label = text_at(arguments, "of_backup");
  const Backup* chosen = &stanza.backups.front();
  Words members;
  for (const Backup& one : stanza.backups) {
    if (label.empty() ? !time || one.ended <= time : one.label == label) chosen = &one;
    if (!one.members.empty()) members = one.members;
  }
  const auto system = std::ranges::find(stanza.systems, chosen->system_id, &System::id);
  if (system == stanza.systems.end())
    throw Failure("the repository does not record the system identifier of its backups");
  const json::object dynamic = saved_configuration(*tool).value_or(SavedConfiguration()).dynamic;
  return {{"system_id", system->id},
          {"restored_to", text_at(model::object_at(dynamic, "matriarch"), "restored_to")},
          {"version", system->version},
          {"members", json::value_from(members)},
          {"upgraded_to", stanza.systems.back().id == system->id ? "" : stanza.systems.back().version}};
}

// The last file of each timeline.
json::value ends_of(const Contents& contents) {
  json::object ends;
  for (const std::string& file : contents.wal_files) ends[file.substr(0, 8)] = file;
  return ends;
}

json::object plan_first(const Node& node, const json::object& arguments) {
  Recovery recovery(node, decode<Aim>(arguments));
  if (const std::string failure = failure_of([&] { recovery.plan(); }); !failure.empty()) {
    require_tool_for_version(node, recovery.tool());  // an unsupported version would be the real cause
    throw Failure(failure);
  }
  recovery.require_free_tablespaces(false, node.data() / node_files::kRecoveredData);
  return {{"plan", encode(written(recovery.plan()))}, {"ends", ends_of(recovery.archive().contents)}};
}

// Reuses what an earlier attempt has fetched, but not what it has replayed into a newer tablespace.
void fetch_once_more(Recovery& recovery, const fs::path& data) {
  const RecoveryPlan& plan = recovery.plan();
  for (const auto& [link, place] : links_of(data)) {
    const auto is_it = [&place = place](const std::string& path) { return real_path(path) == place; };
    if (std::ranges::any_of(plan.backup.tablespaces, is_it)) continue;
    // Without the mark, it was never checked whose files are in the tablespace.
    for (const fs::path& directory : directories_of_version(place, plan.version)) {
      if (fs::exists(data / kTablespacesWereFree)) remove_ours(directory);
    }
    fs::remove(data / link);
  }
  recovery.require_free_tablespaces(false, data);
  recovery.fetch(data, {});
  must(system::write_atomically(data / kTablespacesWereFree, ""));
}

// The file has postgresql.authentication of the node that is being created.
Node with_logins(Node node, const std::string& file) {
  const json::value logins = read_json_file(file, 1U << 16U);
  const auto login_of = [&](const char* role) {
    const json::object& login = logins.at(role).as_object();
    return model::Credentials{text_at(login, "username"), text_at(login, "password"), {}};
  };
  model::PostgresSettings& own = node.settings.postgresql;
  own.superuser = login_of("superuser");
  own.replication = login_of("replication");
  own.rewind = login_of("rewind");
  return node;
}

// Leaves the former configuration in the data directory, for the operator. The backup's own file is renamed, since the
// agent would take it for this cluster's.
SavedConfiguration former_configuration(const std::optional<SavedConfiguration>& saved, const fs::path& data) {
  if (const fs::path cached = data / "patroni.dynamic.json"; fs::exists(cached))
    fs::rename(cached, data / node_files::kFormerConfiguration);
  if (const fs::path hba = data / "pg_hba.conf"; fs::exists(hba))
    fs::rename(hba, data / kConfigurationOfBackup / hba.filename());
  if (!saved) return configuration_in_backup(data);
  must(system::write_atomically(data / node_files::kFormerConfiguration, model::write_json(saved->dynamic)));
  must(system::write_atomically(data / kConfigurationOfBackup / "postgresql.auto.conf", saved->altered));
  return *saved;
}

// Returns the generation of the new cluster.
int succeed(Node node, const SavedConfiguration& former, const fs::path& data, bool was_upgraded) {
  const json::object& backups = model::object_at(model::object_at(former.dynamic, "matriarch"), "backup");
  const int known = model::field_at<int>(backups, "generation");
  node.settings.dynamic.backup.generation = -1;  // belongs to no cluster, so that no successor mark applies
  const auto tool = backup_tool(node);
  if (was_upgraded) tool->enrol_stopped(data);
  return take_repository_over(*tool, data, known);
}

// Returns the "settings" that the data was written with, the "configuration" that it inherits, further "parameters"
// that it needs, and "warnings".
json::object recover(const Node& host, const json::object& arguments) {
  const Node node = with_logins(host, text_at(arguments, "file_of_logins"));
  const bool is_drill = arguments.at("is_drill") == true;
  PrivateServer server{
      node.bin_dir(), node.data() / node_files::kRecoveredData, node.run_directory / "server",
      arguments.contains("superuser") ? text_at(arguments, "superuser") : node.settings.postgresql.superuser.username};
  Recovery recovery(node, decode<Aim>(arguments));
  server.stop("immediate");  // of a command that was interrupted
  const auto saved = saved_configuration(recovery.tool());
  if (!fs::exists(server.data)) require_room(node.data(), recovery.plan().backup.bytes);
  fetch_once_more(recovery, server.data);
  model::ControlData control;
  Words warnings;
  const std::string failure = failure_of([&] {
    recovery.replay(server, !is_drill);
    control = control_of(server.bin_dir, server.data);
    require_locales(server);
    if (!is_drill && ends_of(recovery.tool().contents(control.system_id.text)) != arguments.at("ends"))
      throw Failure(
          "the WAL archive has grown during the recovery, so a server of the original cluster is still running: stop "
          "it permanently, or use --drill");
    UseOfData use{.serves_cluster = true, .is_new_cluster = true, .original_lives = is_drill};
    if (saved) use.former_roles = saved->own_roles;
    const model::PostgresSettings& own = node.settings.postgresql;
    for (const model::Credentials& login : {own.superuser, own.replication, own.rewind.value_or(own.superuser)})
      use.expiries[login.username] = "infinity";
    warnings = recovery.finish(server, use);
  });
  server.stop();
  if (!failure.empty()) throw Failure(failure);
  const SavedConfiguration former = former_configuration(saved, server.data);
  if (!saved)
    warnings.emplace_back(
        "the repository has no saved configuration, so the one in the backup is used: repeat any later changes to "
        "pg_hba");
  Node recovered = node;
  recovered.settings.postgresql.data_dir = server.data;
  const Scratch scratch;
  recovered.work_elsewhere = scratch.path();
  std::ranges::copy(take_over_configuration(recovered, true), std::back_inserter(warnings));
  Inheritance inherited = inherit(recovered, former, is_drill);
  std::ranges::copy(inherited.warnings, std::back_inserter(warnings));
  must(system::write_atomically(server.data / node_files::kLeftToDo, joined(inherited.left_to_do, "\n")));
  if (!is_drill)
    inherited.patch.at("matriarch").at("backup").as_object()["generation"] =
        succeed(node, former, server.data, !text_at(arguments, "upgraded_to").empty());
  return {{"settings", json::value_from(control.settings)},
          {"configuration", inherited.patch},
          {"parameters", json::value_from(room_for_wal_files_of(server.bin_dir, server.data))},
          {"warnings", json::value_from(warnings)}};
}

json::object adopt(const Node& node, const json::object& /*arguments*/) {
  const fs::path recovered = node.data() / node_files::kRecoveredData;
  const bool has_moved_control_file = fs::exists(node.data() / "global/pg_control");
  if (!fs::exists(recovered) && has_moved_control_file) return {};
  if (!fs::exists(recovered))
    throw Failure("no recovered data was found here: run `create --from-backup` on a host without a node");
  if (!has_moved_control_file && control_of(node.bin_dir(), recovered).cluster_state != "shut down")
    throw Failure("the recovery in " + recovered.string() + " has not finished");
  fs::remove(recovered / kTablespacesWereFree);
  fs::permissions(node.data(), fs::status(recovered).permissions());
  move_entries(recovered, node.data(), [](const fs::path&) { return true; });
  fs::remove(recovered);
  return {};
}

}  // namespace

json::object run_step_of_first_node(std::string_view name, const Node& node, const json::object& arguments) {
  for (const auto& [its_name, step] :
       {std::pair("look", &look), {"plan", &plan_first}, {"recover", &recover}, {"adopt", &adopt}}) {
    if (name == its_name) return step(node, arguments);
  }
  throw Failure("unknown step");
}

}  // namespace matriarch::operations
