#include "pod/pod.hpp"

#include "host/pod.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "net/blocking.hpp"
#include "node/stores/open_store.hpp"
#include "system/command.hpp"
#include "system/file.hpp"

namespace matriarch::pod {
namespace {

std::string required_variable(const settings::Environment& environment, const std::string& name) {
  std::string value = settings::variable(environment, name);
  if (value.empty())
    throw Failure(fmt::format("this command runs only in a Pod of the Helm chart, which sets {}", name));
  return value;
}

bool is_ready(const json::object& pod) {
  return std::ranges::any_of(model::array_at(model::object_at(pod, "status"), "conditions"),
                             [](const json::value& one) {
                               return model::text_at(one, "type") == "Ready" && model::text_at(one, "status") == "True";
                             });
}

}  // namespace

Pod::Pod()
    : environment(node::process_environment()),
      release(required_variable(environment, host::kReleaseVariable)),
      name(required_variable(environment, "POD_NAME")),
      name_space(required_variable(environment, "POD_NAMESPACE")),
      api(name_space) {}

Values Pod::values() {
  const json::object map = api.get("configmaps", release + "-values");
  const auto document = model::read_json(model::text_at(model::object_at(map, "data"), "values.json"));
  if (!document) throw Failure(fmt::format("values.json in ConfigMap {}-values is not valid JSON", release));
  return model::decode<Values>(document);
}

int Pod::replicas() {
  return model::field_at<int>(model::object_at(api.get("statefulsets", release), "spec"), "replicas");
}

// A cluster that is scaled to zero is only stopped, so none of its Pods is surplus.
bool Pod::is_surplus(const std::string& member) {
  if (!member.starts_with(release + "-") || replicas() == 0) return false;
  return model::parse_integer(member.substr(release.size() + 1)).value_or(-1) >= replicas();
}

std::vector<json::object> Pod::ready_siblings() {
  std::vector<json::object> siblings;
  for (int ordinal = 0, count = replicas(); ordinal < count; ++ordinal) {
    json::object pod = api.find("pods", name_of(ordinal));
    if (name_of(ordinal) != name && is_ready(pod) && model::text_by_path(pod, "metadata.deletionTimestamp").empty())
      siblings.push_back(std::move(pod));
  }
  return siblings;
}

void Pod::note(const std::string& key, const std::string& value) {
  api.fill(release + "-authority", [&](const Secret&) { return Texts{{key, value}}; });
}

std::shared_ptr<const model::Cluster> Pod::cluster() {
  boost::asio::io_context io;
  const auto store = must(node::open_records(io.get_executor(), own_settings()));
  const auto view = net::result_of(io, store->read(std::chrono::seconds(5)));
  if (!view) throw Failure("could not read the store: " + view.error().what);
  return *view;
}

void Pod::command(Words words, Words variables) {
  const std::string called = words.front();
  words.insert(words.begin(), {fs::read_symlink("/proc/self/exe"), "-c", own_file(kNodeDirectory)});
  const auto ended =
      must(system::run({.argv = std::move(words), .environment = std::move(variables)}, operations::kLongestStep));
  fmt::print(stderr, "{}", ended.output);
  if (!ended.success())
    throw Failure(fmt::format("`{}` failed: {}", called, model::without_outer_blanks(ended.errors)));
}

std::string read_own(const std::string& name) {
  return fs::exists(own_file(name)) ? must(system::read_file(own_file(name), 1U << 22U)) : "";
}

bool write_own(const std::string& name, const std::string& content) {
  const fs::path file = own_file(name);
  if (fs::exists(file) && read_own(name) == content) return false;
  must(system::make_private_directory(file.parent_path()));
  must(system::write_atomically(file, content));
  return true;
}

model::Settings own_settings() {
  return *must(node::Configuration::read(own_file(kNodeDirectory), settings::Purpose::kNode)).settings();
}

operations::Login own_login(const model::Settings& settings) {
  return operations::Node{settings, {}, {}, {}}.login();
}

std::string label_of(const json::object& pod, std::string_view label) {
  return model::text_at(model::object_at(model::object_at(pod, "metadata"), "labels"), label);
}

void say(const std::string& text) {
  fmt::print(stderr, "pod: {}\n", text);
}

}  // namespace matriarch::pod
