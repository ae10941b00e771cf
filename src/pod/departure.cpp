// The node keeps serving while this code runs. Pods that terminate together therefore keep the quorum, and leave the
// store one by one.
#include "pod/membership.hpp"
#include "pod/programs.hpp"
#include "system/wait.hpp"

namespace matriarch::pod {
namespace {

using namespace std::chrono_literals;

// Prefers the first Pod that an update has already replaced, and otherwise the first Pod of all, which is replaced
// last.
std::string choose_successor(Pod& pod, const model::Cluster& cluster) {
  const std::string revision = model::text_by_path(pod.api.get("statefulsets", pod.release), "status.updateRevision");
  std::vector<json::object> siblings = pod.ready_siblings();
  std::ranges::stable_partition(siblings,
                                [&](const auto& one) { return label_of(one, "controller-revision-hash") == revision; });
  for (const json::object& sibling : siblings) {
    const model::Member* member = cluster.find(model::MemberName(model::text_by_path(sibling, "metadata.name")));
    if (member != nullptr && member->is_running() && !member->tags.nofailover()) return member->name.text;
  }
  throw Failure("none of the remaining Pods is ready to become the primary");
}

void hand_over(Pod& pod, const model::Cluster& cluster) {
  Pod::command({"switchover", "--force", "--warm-timeout", "0", "--leader", pod.name, "--candidate",
                choose_successor(pod, cluster)});
}

// Throws as long as the Pod cannot leave.
void leave(Pod& pod) {
  auto cluster = pod.cluster();
  if (cluster->is_led_by(model::MemberName(pod.name))) {
    hand_over(pod, *cluster);
    cluster = pod.cluster();
  }
  const model::Member* leader = cluster->leader_member();
  if (leader == nullptr || !leader->is_running() || pod.is_surplus(leader->name.text))
    throw Failure("none of the remaining Pods is the primary yet");
  Pod::command({"store", "remove", pod.name, "--force"});
  note_removal();
}

// Without this, the agent would choose the successor when it is stopped.
void hand_over_for_update(Pod& pod) {
  const std::string revision = model::text_by_path(pod.api.get("statefulsets", pod.release), "status.updateRevision");
  if (pod.replicas() < 2 || label_of(pod.api.get("pods", pod.name), "controller-revision-hash") == revision) return;
  if (const auto cluster = pod.cluster(); cluster->is_led_by(model::MemberName(pod.name))) hand_over(pod, *cluster);
}

}  // namespace

void depart() {
  Pod pod;
  if (!fs::exists(own_file(kNodeFile)) || !is_member(own_settings()) || !pod.api.exists("statefulsets", pod.release))
    return;
  if (!pod.is_surplus(pod.name)) return hand_over_for_update(pod);
  // The rest of the Pod's grace period is for PostgreSQL's last checkpoint.
  for (system::Wait wait(10min, 1s, say); wait.again() && pod.is_surplus(pod.name);) {
    const std::string failure = failure_of([&] { leave(pod); });
    if (failure.empty()) return;
    wait.tell("this Pod cannot leave yet: " + failure);
  }
}

}  // namespace matriarch::pod
