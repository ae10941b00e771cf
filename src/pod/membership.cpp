#include "pod/membership.hpp"

#include "consensus/membership/identity.hpp"
#include "host/pod.hpp"
#include "system/file.hpp"

namespace matriarch::pod {
namespace {

using consensus::membership::Identity;

// The first file lasts only as long as the container, so every start begins with an objection to founding.
constexpr const char *kMayFoundFile = "/run/matriarch/founding", *kRemovedFile = "removed", *kRecoveryFile = "recover";
constexpr const char* kRetiredStore = "retired-store";
constexpr const char* kRiskOption = "--risk-two-primaries";

fs::path store_directory(const model::Settings& settings) {
  return std::get<model::EmbeddedStoreSettings>(settings.store).data_dir;
}

Identity identity_of(const model::Settings& settings) {
  const fs::path file = store_directory(settings) / "identity.json";
  return fs::exists(file) ? must(consensus::membership::decode_identity(must(system::read_file(file, 1U << 16U))))
                          : Identity();
}

// Kubernetes may see Pods that this Pod cannot reach.
void require_no_serving_sibling(Pod& pod) {
  if (const auto siblings = pod.ready_siblings(); !siblings.empty())
    throw Failure(fmt::format("Pod {} is still Ready. If its host is down, wait until Kubernetes has noticed",
                              model::text_by_path(siblings.front(), "metadata.name")));
}

// The other Pods are told first, so that they do not come back as a second cluster.
void recover_store(Pod& pod, const model::Settings& settings, const std::string& option) {
  Words words{"store", "recover", "--force"};
  if (!option.empty()) words.push_back(option);
  Words trial = words;
  trial.emplace_back("--dry-run");
  Pod::command(trial, {host::kReleaseVariable});
  pod.note(kRetiredStore, fmt::format("{} {}", identity_of(settings).cluster_id, pod.name));
  Pod::command(words, {host::kReleaseVariable});
}

}  // namespace

bool is_member(const model::Settings& settings) {
  return identity_of(settings).standing == consensus::membership::Standing::kMember;
}

bool has_data(const model::Settings& settings) {
  return fs::exists(fs::path(settings.postgresql.data_dir) / "PG_VERSION");
}

std::string objection_to_founding() {
  return system::read_file(kMayFoundFile, 1U << 16U).value_or("this Pod is checking whether a cluster already exists");
}

void object_to_founding(const std::string& why) {
  must(system::write_atomically(kMayFoundFile, why));
}

void note_removal() {
  write_own(kRemovedFile, "");
}

void request_recovery(bool risks_two_primaries) {
  write_own(kRecoveryFile, risks_two_primaries ? kRiskOption : "");
}

bool is_recovery_requested() {
  return fs::exists(own_file(kRecoveryFile));
}

bool is_of_retired_store(Pod& pod, const model::Settings& settings) {
  const std::string retired = pod.noted(kRetiredStore), own = fmt::format("{} ", identity_of(settings).cluster_id);
  return retired.starts_with(own) && retired != own + pod.name;
}

bool settle_membership(Pod& pod, const model::Settings& settings) {
  if (fs::exists(own_file(kRemovedFile))) {
    say("this Pod was removed from the store, and rejoins it as a new member");
    fs::remove(store_directory(settings) / "identity.json");
    must(system::remove_tree(store_directory(settings)));
    fs::remove(own_file(kRemovedFile));
  }
  if (!is_recovery_requested()) return false;
  const std::string option = read_own(kRecoveryFile);
  fs::remove(own_file(kRecoveryFile));
  const bool has_store = is_member(settings);
  const std::string failure = failure_of([&] {
    if (option.empty()) require_no_serving_sibling(pod);
    if (has_store) recover_store(pod, settings, option);
  });
  if (!failure.empty()) say("the store was not recovered: " + failure);
  return failure.empty() && !has_store && has_data(settings);
}

}  // namespace matriarch::pod
