// A member's configuration file during `store move`: the new store is added next to the current one, and one of them is
// removed at the end.
#include <algorithm>
#include <set>

#include "model/host_port.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"
#include "node_files/own_files.hpp"
#include "node_files/yaml_edit.hpp"
#include "operations/model/server_steps.hpp"
#include "operations/steps/steps.hpp"
#include "settings/effective.hpp"
#include "settings/store_section.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// A comment keeps the section of the previous store, for moving back. The comment is recognized by this text.
std::string former_mark(const std::string& section) {
  return fmt::format("# before `store move`, {}: ", section);
}

std::string former_line(const std::string& text, const std::string& section) {
  const std::size_t at = text.find(former_mark(section));
  return at == std::string::npos ? "" : text.substr(at, text.find('\n', at) - at);
}

json::object former_section(const std::string& text, const std::string& section) {
  return model::read_json_object(former_line(text, section).erase(0, former_mark(section).size()));
}

struct StoreFile {
  std::string path;
  model::Result<std::string> text;  // the error says why Matriarch may not edit the file
};

StoreFile store_file(const Node& node, const settings::Loaded& loaded) {
  const std::string in_use = settings::store_section_of(loaded.raw),
                    path = node_files::home_of(node.source, loaded, in_use);
  if (!node.why_files_are_closed.empty()) return {path, std::unexpected(node.why_files_are_closed)};
  for (const auto& [key, origin] : loaded.origins) {
    const std::string top = key.substr(0, key.find('.'));
    const bool is_of_a_store =
        top == in_use || top == settings::store_section_of(loaded.other) || top == settings::kNextStore;
    if (is_of_a_store && node_files::home_of(node.source, loaded, key) != path)
      return {path, std::unexpected(fmt::format("{} is set in {}", key, origin))};
  }
  auto text = node_files::read_own_configuration(node.source, path);
  if (text && !node_files::without_section(node_files::with_sections(*text, {{"trial", 1}}).value_or(""), in_use))
    return {path, std::unexpected(std::string("its YAML cannot be edited line by line"))};
  return {path, std::move(text)};
}

Words readers_of_stores() {
  std::set<std::string> found;
  for (const auto& process : fs::directory_iterator("/proc")) {
    const std::string name = system::read_file(process.path() / "comm", 64).value_or("");
    for (const std::string reader : {"vip-manager", "confd", "consul-template"}) {
      if (name == reader + "\n") found.insert(reader);
    }
  }
  return {found.begin(), found.end()};
}

// The address that this member's embedded store would have: the former one, if its file remembers one.
std::string embedded_address(const Node& node, const StoreFile& file, json::object tree) {
  tree.erase(settings::store_section_of(tree));
  tree["embedded"] = former_section(file.text.value_or(""), "embedded");
  const auto made = settings::make_settings(tree, {.store = node.settings.dynamic.document});
  return model::host_and_port(std::get<model::EmbeddedStoreSettings>(made.settings.store).advertise);
}

// Anyone may request this step, so it returns no secrets.
MemberStores describe_stores(const Node& node) {
  const settings::Loaded loaded = settings::load(node.source);
  const StoreFile file = store_file(node, loaded);
  return {.in_use = settings::store_section_of(loaded.raw),
          .other = settings::store_section_of(loaded.other),
          .file = file.path,
          .not_ours = file.text ? "" : file.text.error(),
          .address = embedded_address(node, file, loaded.raw),
          .readers = readers_of_stores()};
}

void check_next_store(const Node& node, const json::object& tree) {
  const auto made = settings::make_settings(tree, {.store = node.settings.dynamic.document});
  for (const auto& complaint : made.complaints) {
    const bool is_a_slip = complaint.about == settings::Complaint::About::kUnknownKey &&
                           complaint.path.starts_with(settings::store_section_of(tree) + ".");
    if (is_a_slip)
      throw Failure(fmt::format(
          "{} is not a known key; {}", complaint.path,
          complaint.right.empty() ? "see /usr/share/doc/matriarch/reference/configuration.md" : complaint.right));
    if (complaint.severity == settings::Severity::kError)
      throw Failure(settings::to_sentence(complaint) + " (use --set KEY=VALUE to set a key in the new section)");
  }
  const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&made.settings.store);
  if (embedded != nullptr && fs::exists(embedded->data_dir) && !fs::is_empty(embedded->data_dir))
    throw Failure(embedded->data_dir + " is left over from an earlier store: move it away");
}

// Several keys can name the servers, and one hides another.
void set_keys(json::object& section, const json::object& keys) {
  constexpr std::array kOfServers{"host",          "hosts",      "url",   "proxy",     "srv",
                                  "discovery_srv", "srv_domain", "peers", "peers_file"};
  if (std::ranges::any_of(kOfServers, [&](const char* key) { return keys.contains(key); })) {
    for (const char* key : kOfServers) section.erase(key);
  }
  model::merge_patch(section, keys);
}

// The operator's keys override those that this file had for the store before. If those include certificates, no secret
// is needed.
json::object next_section(const Node& node, const settings::Loaded& loaded, const NextStore& next) {
  const std::string to = next.to, from = settings::store_section_of(loaded.raw);
  json::object section = former_section(must(store_file(node, loaded).text), to);
  if (section.empty() && from == "etcd" && to == "etcd3") section = loaded.raw.at(from).as_object();
  set_keys(section, next.set);
  if (section.contains("certfile")) section.erase("secret");
  json::object tree = loaded.raw;
  tree.erase(from);
  tree[to] = section;
  check_next_store(node, tree);
  return section;
}

Options try_next_store(const Node& node, const NextStore& next) {
  return model::with_masks({{next.to, next_section(node, settings::load(node.source), next)}});
}

void add_next_store(const Node& node, const NextStore& next) {
  const settings::Loaded loaded = settings::load(node.source);
  if (!loaded.other.empty()) return;
  const StoreFile file = store_file(node, loaded);
  const std::string to = next.to, text = must(file.text);
  const auto changed =
      node_files::with_sections(node_files::without_section(text, std::string(settings::kNextStore)).value_or(text),
                                {{settings::kNextStore, to}, {to, next_section(node, loaded, next)}});
  if (!changed) throw Failure("could not append a section to the configuration file");
  must(node_files::rewrite({{file.path, *changed}}));
}

// Leaves out secrets, since a rotation would not change a password in a comment.
json::object keys_to_remember(const std::string& store, const json::value& section) {
  json::object kept;
  for (const auto& [key, value] : section.is_object() ? section.get_object() : json::object()) {
    if (model::with_masks(fmt::format("{}.{}", store, std::string_view(key)), value) == value) kept[key] = value;
  }
  return kept;
}

// Removes the old store after a move, or the new one after a rollback.
void drop_other_store(const Node& node, const KeptStore& kept) {
  const settings::Loaded loaded = settings::load(node.source);
  const std::string other = settings::store_section_of(loaded.other);
  if (settings::store_section_of(loaded.raw) != kept.keep) throw Failure("this member does not use " + kept.keep);
  if (other.empty()) return;
  const StoreFile file = store_file(node, loaded);
  std::string before = must(file.text);
  const std::string outdated = former_line(before, kept.keep);
  if (!outdated.empty()) before.erase(before.find(outdated), outdated.size() + 1);
  auto text = node_files::without_section(
      before, other,
      loaded.has_moved ? former_mark(other) + model::write_json(keys_to_remember(other, loaded.other.at(other))) : "");
  if (text) text = node_files::without_section(*text, std::string(settings::kNextStore));
  if (!text)
    throw Failure(fmt::format("could not edit the configuration file: remove {} and {} from {} manually", other,
                              settings::kNextStore, file.path));
  must(node_files::rewrite({{file.path, *text}}));
}

}  // namespace

std::vector<StepWork> store_steps() {
  return {{step::kDescribeStores, describe_stores},
          {step::kTryNextStore, try_next_store},
          {step::kAddNextStore, add_next_store},
          {step::kDropOtherStore, drop_other_store}};
}

}  // namespace matriarch::operations
