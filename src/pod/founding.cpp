#include "pod/founding.hpp"

#include <iostream>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/placeholders.hpp"
#include "model/timestamp.hpp"
#include "operations/model/backup_steps.hpp"
#include "pod/backups.hpp"
#include "pod/membership.hpp"
#include "setup/nodes/first_repository.hpp"
#include "system/file.hpp"

namespace matriarch::pod {
namespace {

constexpr const char *kRestored = "restored", *kHadBackups = "had-backups", *kRestoredFile = "restored.json";

void print_progress(const std::string& line) {
  std::cerr << line << '\n';
}

// The repository in the values, or the one in a pgBackRest file that the user has mounted.
std::optional<node_files::BackupConfiguration> own_repository(Pod& pod) {
  if (const Repository named = pod.values().backup; !named.repository.empty()) return configuration_of(pod, named);
  const auto file = node_files::read_backup_file(pod.environment);
  if (!file || !file->has_stanza) return std::nullopt;
  return node_files::BackupConfiguration{pod.release, file->options, {}};
}

std::string command_to_forget(const Pod& pod, const char* note) {
  return fmt::format(R"(kubectl patch secret {}-authority -p '{{"data": {{"{}": null}}}}')", pod.release, note);
}

std::string objection_of_repository(Pod& pod) {
  bool has_backups = false, is_known = false;
  const std::string failure = failure_of([&] {
    const auto repository = own_repository(pod);
    is_known = repository.has_value();
    has_backups = repository && setup::FirstRepository(pod.environment, print_progress, *repository).has_backups();
  });
  if (!failure.empty())
    return "not creating a cluster until it is known whether the repository holds backups of one: " + failure;
  if (!is_known && !pod.noted(kHadBackups).empty())
    return "not creating an empty cluster, because this cluster had backups. To restore it, set backup and restoreFrom "
           "in the values. To start with an empty cluster, run: " +
           command_to_forget(pod, kHadBackups);
  return has_backups ? "not creating an empty cluster, because the repository holds backups of this cluster. To "
                       "restore it, set restoreFrom in the values. To start with an empty cluster, choose another "
                       "repository or stanza under backup"
                     : "";
}

json::object target_of(const RestoreSource& source) {
  if (source.time.empty()) return model::encode(operations::RecoveryTarget());
  const auto time = model::parse_timestamp(source.time);
  if (!time)
    throw Failure(fmt::format(
        "restoreFrom.time is '{}', which is not a timestamp with a time zone, such as 2030-05-29 14:32:00+02",
        source.time));
  return model::encode(operations::RecoveryTarget{"time", model::format_timestamp(*time, {}, ' ')});
}

// On a host, the superuser connects by peer authentication, but a container's account has another name. Trust is safe
// because only this container has the socket.
void trust_own_socket(json::object& shared, const std::string& superuser) {
  const json::value line(fmt::format("local all {} trust", superuser));
  for (auto& entry : shared) {
    json::array* lines = entry.key().starts_with("pg_hba") ? entry.value().if_array() : nullptr;
    if (lines != nullptr) lines->insert(lines->begin(), line);
  }
}

// Returns the sections of the node's file that match the recovered data.
json::object recover(Pod& pod, const json::object& node, const model::Settings& settings) {
  const RestoreSource source = pod.values().restore;
  const model::PostgresSettings& own = settings.postgresql;
  const auto login = [](const model::Credentials& role) {
    return json::object{{"username", role.username}, {"password", role.password}};
  };
  json::object configuration = node;
  configuration.at("postgresql").as_object()["authentication"] = {
      {"superuser", login(own.superuser)},
      {"replication", login(own.replication)},
      {"rewind", login(own.rewind.value_or(own.superuser))}};
  node_files::Place place;
  place.data_dir = own.data_dir;
  must(system::make_private_directory(own.data_dir));
  setup::FirstRepository repository(pod.environment, print_progress, configuration_of(pod, source));
  repository.choose_system(target_of(source), !source.takes_over, place);
  // The note in the Secret is lost with the namespace, and unchanged values would then take the cluster back in time
  // again.
  if (source.takes_over && !source.time.empty() && repository.former_restore() == source.time)
    throw Failure(
        "the cluster in this repository was already restored to that time, and has been in service since. Remove "
        "restoreFrom.time to restore its latest data, or write the same time in another format to restore to it again");
  repository.plan(place);
  setup::begin_from_backup(configuration, place, source.stanza, !source.takes_over);
  repository.recover(place, configuration, false);
  json::object& dynamic = configuration.at("bootstrap").at("dcs").as_object();
  trust_own_socket(dynamic.at("postgresql").as_object(), own.superuser.username);
  if (!source.time.empty()) dynamic.at("matriarch").as_object()["restored_to"] = source.time;
  return {{"bootstrap", configuration.at("bootstrap")}, {"bin_dir", place.bin_dir}};
}

bool has_recovered(Pod& pod, const model::Settings& settings) {
  return model::text_at(model::read_json(read_own(kRestoredFile)), "of") == pending_restore(pod) &&
         fs::exists(fs::path(settings.postgresql.data_dir) / node_files::kRecoveredData);
}

}  // namespace

std::string pending_restore(Pod& pod) {
  const RestoreSource source = pod.values().restore;
  const std::string text = fmt::format("{} {} {} {}", source.repository, source.stanza, source.time, source.takes_over);
  return source.repository.empty() || pod.noted(kRestored) == text ? "" : text;
}

void note_for_founding(Pod& pod, const model::Cluster& cluster) {
  pod.note(kHadBackups, has_backups(cluster) ? "yes" : "");
  if (const std::string text = pending_restore(pod); !text.empty()) pod.note(kRestored, text);
  if (pod.values().restore.repository.empty()) pod.note(kRestored, "");
}

std::string why_not_to_found(Pod& pod, const model::Settings& settings) {
  if (const std::string keys = model::keys_with_placeholders(settings); !keys.empty())
    return "not creating a cluster while a secret is still CHANGE-ME. Change these in the Secret: " + keys;
  if (has_data(settings))
    return fmt::format(
        "this Pod has data, so it only joins an existing cluster. If all other volumes are lost, run: kubectl exec -it "
        "{} -- matriarch store recover",
        pod.name);
  for (int ordinal = pod.replicas(), most = pod.values().most_pods; ordinal < most; ++ordinal) {
    if (const std::string claim = "data-" + pod.name_of(ordinal); pod.api.exists("persistentvolumeclaims", claim))
      return fmt::format(
          "not creating a cluster, because PersistentVolumeClaim {} may hold an existing one: raise replicas to {}, or "
          "delete that claim",
          claim, ordinal + 1);
  }
  if (pod.values().restore.repository.empty()) return objection_of_repository(pod);
  if (pending_restore(pod).empty())
    return "this restoreFrom has already been applied, and is applied only once. Change it, or to apply it again, "
           "run: " +
           command_to_forget(pod, kRestored);
  if (pod.name != pod.name_of(0) || has_recovered(pod, settings)) return "";
  return "the restore failed, and will be retried when the values or their Secrets change or this Pod is deleted: " +
         model::text_at(model::read_json(read_own(kRestoredFile)), "failure");
}

void prepare_restore(Pod& pod, json::object& node, const model::Settings& settings) {
  if (pod.name == pod.name_of(0) && !has_recovered(pod, settings)) {
    json::object outcome;
    const std::string failure = failure_of([&] { outcome = recover(pod, node, settings); });
    outcome[failure.empty() ? "of" : "failure"] = failure.empty() ? pending_restore(pod) : failure;
    write_own(kRestoredFile, json::serialize(outcome));
  }
  node.erase("bootstrap");
  if (!has_recovered(pod, settings)) return;
  const json::value outcome = json::parse(read_own(kRestoredFile));
  node["bootstrap"] = outcome.at("bootstrap");
  node.at("postgresql").as_object()["bin_dir"] = outcome.at("bin_dir");
}

}  // namespace matriarch::pod
