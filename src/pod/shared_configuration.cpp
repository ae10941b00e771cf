#include "pod/shared_configuration.hpp"

#include "checks/limits.hpp"
#include "checks/operation.hpp"
#include "model/json_fields.hpp"
#include "model/letter_case.hpp"
#include "operations/steps/session.hpp"
#include "pod/node_file.hpp"
#include "pod/owned_keys.hpp"
#include "pod/start.hpp"
#include "postgres/rehearsal/inventory.hpp"
#include "settings/yaml.hpp"
#include "system/file.hpp"
#include "system/wait.hpp"

namespace matriarch::pod {
namespace {

constexpr const char* kRestartedFor = "restarted-for";

enum class Pending { kLoweredLimit, kOther };

Words members_with(Pending kind, const model::Cluster& cluster) {
  Words names;
  for (const auto& [name, member] : cluster.members) {
    if (std::ranges::any_of(model::object_at(member.data, "pending_restart_reason"), [&](const auto& reason) {
          const bool lowers = checks::lowers_a_limit(reason.key(), model::text_at(reason.value(), "old_value"),
                                                     model::text_at(reason.value(), "new_value"));
          return is_parameter_of_values(cluster.configuration(), reason.key()) &&
                 lowers == (kind == Pending::kLoweredLimit);
        }))
      names.push_back(name.text);
  }
  return names;
}

bool has_stopped_restart(Pod& pod, const model::Cluster& cluster) {
  const checks::OperationNote operation = checks::read_operation(cluster.operation.document);
  return operation.is_under_way() && operation.kind == "rolling-restart" && !pod.noted(kRestartedFor).empty();
}

// Runs once for each set of parameters, whichever member is the primary, so that a setting that stays pending does not
// cause endless switchovers.
void restart_in_turn(Pod& pod, const model::Cluster& cluster) {
  const std::string version =
      fmt::format("{} {}", cluster.initialize.value_or(""), cluster.config.value().revision.value);
  if (pod.noted(kRestartedFor) == version)
    throw Failure("a restart is still pending after a rolling restart of all members");
  Pod::command({"rolling-restart", "--dry-run"});
  pod.note(kRestartedFor, version);
  Pod::command({"rolling-restart", "--force"});
}

void restart_in_place(Pod& pod, const std::string& name) {
  Pod::command({"restart", pod.release, name, "--pending", "--force"});
  for (system::Wait wait(std::chrono::seconds(30), std::chrono::seconds(1)); wait.again();) {
    const auto cluster = pod.cluster();
    if (all_serve(pod, *cluster) && !operations::has(members_with(Pending::kLoweredLimit, *cluster), name)) return;
  }
  throw Failure(fmt::format("{} is not back in service with the lower limit after its restart", name));
}

// No member could restart with a missing library. An image update may add the library, and the next primary checks
// again.
void require_libraries(const json::object& patch) {
  Texts parameters;
  for (const auto& [name, value] : model::object_at(model::object_at(patch, "postgresql"), "parameters")) {
    if (value.is_string()) parameters[model::lower(std::string(name))] = value.get_string();
  }
  if (parameters.empty() || parameters.contains("dynamic_library_path")) return;
  operations::Session session(own_login(own_settings()));
  for (const Words& row : session.ask(postgres::query_for_libraries(session.connection(), parameters))) {
    if (row[0] == "library" && row[2].empty() && parameters.contains(row[3]))
      throw Failure(fmt::format("`config` was not applied: the image lacks the library {}, which is listed in {}",
                                row[1], row[3]));
  }
}

}  // namespace

bool all_serve(Pod& pod, const model::Cluster& cluster) {
  return pod.replicas() <= std::ranges::count_if(cluster.members, [&](const auto& one) {
           return one.second.is_running() &&
                  (cluster.is_led_by(one.first) || one.second.replication_state == "streaming");
         });
}

void apply_configuration(Pod& pod, const model::Cluster& cluster) {
  const json::object before = cluster.configuration();
  const json::object patch =
      patch_between(before, with_values(before, wanted_configuration(pod.values(), written_node_file())));
  if (patch.empty()) return;
  require_libraries(patch);
  const operations::Scratch scratch;
  const fs::path file = scratch.path() / "config";
  must(system::write_atomically(file, settings::to_yaml(patch)));
  Pod::command({"edit-config", "--force", "--quiet", "--apply", file});
}

bool needs_restart(Pod& pod, const model::Cluster& cluster) {
  if (has_stopped_restart(pod, cluster) || !members_with(Pending::kOther, cluster).empty()) return true;
  pod.note(kRestartedFor, "");
  return !members_with(Pending::kLoweredLimit, cluster).empty();
}

void restart_for_values(Pod& pod, const model::Cluster& cluster) {
  if (has_stopped_restart(pod, cluster)) return Pod::command({"operation", "resume"});
  if (!members_with(Pending::kOther, cluster).empty()) return restart_in_turn(pod, cluster);
  const Words names = members_with(Pending::kLoweredLimit, cluster);
  restart_in_place(pod, operations::has(names, pod.name) ? pod.name : names.at(0));
}

}  // namespace matriarch::pod
