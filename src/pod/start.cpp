#include "pod/start.hpp"

#include "host/packages.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "pod/backups.hpp"
#include "pod/certificates.hpp"
#include "pod/founding.hpp"
#include "pod/membership.hpp"
#include "pod/node_file.hpp"
#include "pod/owned_keys.hpp"
#include "pod/passwords.hpp"
#include "pod/programs.hpp"
#include "settings/yaml.hpp"
#include "system/file.hpp"
#include "system/wait.hpp"

namespace matriarch::pod {
namespace {

constexpr const char *kFileOfImage = "/etc/matriarch/node.yml", *kMajorVersion = "major-version",
                     *kSharedCertificate = "shared-certificate";

json::object yaml_in(const std::string& file) {
  const auto document = settings::parse_yaml(must(system::read_file(file, 1U << 20U)), file);
  if (!document) throw Failure(settings::to_text(document.error()));
  return document->value.as_object();
}

std::string version_of_data(const std::string& data) {
  return std::string(model::without_outer_blanks(system::read_file(data + "/PG_VERSION", 64).value_or("")));
}

// An image may hold several PostgreSQL versions, and the next image may hold others. The data's version decides, or
// else that of the running cluster.
void choose_programs(Pod& pod, json::object& node) {
  std::string version = version_of_data(model::text_by_path(node, "postgresql.data_dir"));
  const bool must_have_it = !version.empty() || !pod.ready_siblings().empty();
  if (version.empty()) version = pod.noted(kMajorVersion);
  if (version.empty() || model::object_at(pod.values().node, "postgresql").contains("bin_dir")) return;
  const auto programs = host::programs_of(static_cast<int>(model::parse_integer(version).value_or(0)));
  if (programs) node.at("postgresql").as_object()["bin_dir"] = *programs;
  if (!programs && must_have_it)
    throw Failure(fmt::format(
        "the cluster runs PostgreSQL {}, which this image does not contain: go back to an image that does", version));
}

bool names_certificate(const json::object& dynamic) {
  return model::find_by_path(dynamic, "postgresql.parameters.ssl_cert_file") != nullptr;
}

// Until a primary of this chart has noted it, only the agent's cached configuration in the data directory can tell.
bool shares_certificate(Pod& pod, const json::object& of_image) {
  if (!pod.values().certificate_secret.empty()) return false;
  const auto cached =
      system::read_file(model::text_by_path(of_image, "postgresql.data_dir") + "/patroni.dynamic.json", 1U << 22U);
  return cached ? names_certificate(model::JsonFields(model::read_json(*cached)).all())
                : !pod.noted(kSharedCertificate).empty() && !pod.ready_siblings().empty();
}

// Applies the values before the first start, so that no restart is needed afterwards.
void plan_first_configuration(const Values& values, json::object& node) {
  json::object& dynamic = node.at("bootstrap").at("dcs").as_object();
  const bool is_clone = model::find_by_path(dynamic, "matriarch.backup.drill_of") != nullptr;
  if (!values.backup.repository.empty() && !is_clone)
    dynamic["postgresql"] = node_files::with_backups(dynamic, values.backup.stanza).at("postgresql");
  dynamic = with_values(dynamic, wanted_configuration(values, node));
}

void write_node_file(const json::object& node) {
  write_own(kNodeFile, settings::to_yaml(node));
}

void write_files(Pod& pod) {
  const Values values = pod.values();
  const std::string conditions = conditions_of_founding(pod);
  const json::object of_image = yaml_in(kFileOfImage);
  json::object node =
      node_file(of_image, values, {pod.release, pod.name, pod.replicas(), shares_certificate(pod, of_image)});
  choose_programs(pod, node);
  follow_certificates(pod);
  while (follow_passwords(pod, false, [] {})) {
  }
  write_node_file(node);
  const model::Settings settings = own_settings();
  begin_backup_file(pod, settings);
  if (is_of_retired_store(pod, settings)) note_removal();
  if (!has_data(settings) && !pending_restore(pod).empty()) prepare_restore(pod, node, settings);
  if (node.contains("bootstrap")) plan_first_configuration(values, node);
  write_node_file(node);
  write_own(kConditionsFile, conditions);
}

// A kubelet that applies fsGroup gives the group access to all files.
void close_own_files() {
  if (!fs::exists(kHome)) return;
  for (const auto& entry : fs::recursive_directory_iterator(kHome))
    fs::permissions(entry, fs::perms::group_all | fs::perms::others_all, fs::perm_options::remove);
}

bool has_been_member() {
  return fs::exists(own_file(kConditionsFile)) && has_data(own_settings());
}

}  // namespace

json::object written_node_file() {
  return yaml_in(own_file(kNodeFile));
}

std::string conditions_of_founding(Pod& pod) {
  const Values values = pod.values();
  const bool restores = !pending_restore(pod).empty();
  const bool has_keys = restores && !values.restore.secret.empty();
  return fmt::format("{} {} {} {}", pod.replicas(), restores,
                     has_keys ? pod.api.secret(values.restore.secret).version : "",
                     json::serialize(model::encode(values)));
}

void note_major_version(Pod& pod, const model::Settings& settings) {
  pod.note(kMajorVersion, version_of_data(settings.postgresql.data_dir));
}

void note_certificate(Pod& pod, const model::Cluster& cluster) {
  pod.note(kSharedCertificate, names_certificate(cluster.configuration()) ? "yes" : "");
}

Start prepare_start() {
  Pod pod;
  close_own_files();
  for (system::Wait wait(system::kNoLimit, std::chrono::seconds(2), say); wait.again();) {
    const std::string failure = failure_of([&] { write_files(pod); });
    if (failure.empty()) break;
    if (has_been_member()) {
      say("starting with the files from this node's previous start: " + failure);
      break;
    }
    wait.tell("this node cannot start yet: " + failure);
  }
  const bool forms_alone = settle_membership(pod, own_settings());
  if (forms_alone) {
    json::object node = written_node_file();
    node.at("embedded").at("peers").emplace_array();
    write_node_file(node);
    object_to_founding("");
  }
  return {own_file(kNodeDirectory), forms_alone};
}

}  // namespace matriarch::pod
