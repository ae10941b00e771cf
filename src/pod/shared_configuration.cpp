#include "pod/shared_configuration.hpp"

#include "model/json_fields.hpp"
#include "pod/node_file.hpp"
#include "pod/owned_keys.hpp"
#include "pod/start.hpp"
#include "settings/yaml.hpp"
#include "system/file.hpp"

namespace matriarch::pod {

void apply_configuration(Pod& pod, const model::Cluster& cluster) {
  const json::object before = cluster.configuration();
  const json::object patch =
      patch_between(before, with_values(before, wanted_configuration(pod.values(), written_node_file())));
  if (patch.empty()) return;
  const operations::Scratch scratch;
  const fs::path file = scratch.path() / "config";
  must(system::write_atomically(file, settings::to_yaml(patch)));
  Pod::command({"edit-config", "--force", "--quiet", "--apply", file});
}

void restart_for_values(Pod& pod, const model::Cluster& cluster) {
  const auto waits_for_values = [&](const auto& member) {
    return std::ranges::any_of(model::object_at(member.second.data, "pending_restart_reason"), [&](const auto& reason) {
      return is_parameter_of_values(cluster.configuration(), reason.key());
    });
  };
  if (std::ranges::none_of(cluster.members, waits_for_values)) return;
  const json::object set = pod.api.get("statefulsets", pod.release);
  const bool is_rolled_out = text_in(set, "status.currentRevision") == text_in(set, "status.updateRevision");
  if (!is_rolled_out || std::ssize(pod.ready_siblings()) + 1 < pod.replicas()) return;
  Pod::command({"rolling-restart", "--force"});
}

}  // namespace matriarch::pod
