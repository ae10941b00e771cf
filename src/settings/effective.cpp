#include "settings/effective.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "model/discarding.hpp"
#include "model/json_fields.hpp"
#include "settings/locked_commands.hpp"
#include "settings/own_section.hpp"
#include "settings/parameters.hpp"
#include "settings/postgresql_section.hpp"
#include "settings/reader.hpp"
#include "settings/saved_text.hpp"
#include "settings/sections.hpp"
#include "settings/store_section.hpp"
#include "settings/support.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

// Sections that no Patroni file has: here an unknown key is a mistake, and one in `peers` would found a second cluster.
constexpr std::array<std::string_view, 2> kOwnSections{"embedded", "matriarch"};

constexpr std::string_view kReservedName = "__patroni_strict_sync_replica_placeholder__";

// The tree with the old names of Patroni 1 and 2 replaced.
json::object modernised(json::object local) {
  if (json::object* postgresql = model::section_at(local, "postgresql")) {
    modernise_postgresql(*postgresql);
    const json::value* name = postgresql->if_contains("name");
    if (name != nullptr && !local.contains("name")) local["name"] = *name;
  }
  const json::value* exhibitor = model::object_at(local, "zookeeper").if_contains("exhibitor");
  if (exhibitor != nullptr) {
    local["exhibitor"] = json::value(*exhibitor);
    local.erase("zookeeper");
  }
  return local;
}

// A method the user wrote has a section of its own name.
std::function<bool(std::string_view)> own_sections(const json::object& local, const json::object& dynamic_postgresql) {
  std::set<std::string> paths;
  for (const json::object* section : {&model::object_at(local, "postgresql"), &dynamic_postgresql}) {
    for (const std::string& method : replica_methods_of(*section)) paths.insert("postgresql." + method);
  }
  const json::object& bootstrap = model::object_at(local, "bootstrap");
  for (const auto& [key, value] : bootstrap) {
    const bool is_named = bootstrap.contains("method") && bootstrap.at("method") == json::value(key);
    if (is_named || (value.is_object() && value.get_object().contains("command"))) paths.insert(fmt::format("bootstrap.{}", std::string_view(key)));
  }
  return [paths](std::string_view path) { return paths.contains(std::string(path)); };
}

TimingLimits limits_for(const json::object& local, model::Neighbours neighbours) {
  const bool is_embedded = local.contains("embedded") || local.contains("raft");
  if (is_embedded) return limits_of(model::StoreKind::kEmbedded, neighbours);
  if (local.contains("etcd")) return limits_of(model::StoreKind::kEtcd2, neighbours);
  return limits_of(local.contains("consul") ? model::StoreKind::kConsul : model::StoreKind::kEtcd, neighbours);
}

class Maker {
 public:
  Maker(const json::object& local, const DynamicSources& dynamic, const Circumstances& circumstances)
      : local_(modernised(local)), sources_(dynamic), circumstances_(circumstances) {}

  Effective make() {
    if (local_.empty()) {
      complain({.wrong = "Config is empty.", .about = Complaint::About::kNothingGiven});
      return std::move(result_);
    }
    choose_dynamic();
    check_local_keys();
    read_identity();
    read_rest_of_node();
    read_store_section();
    return std::move(result_);
  }

 private:
  bool is_node() const { return circumstances_.purpose == Purpose::kNode; }
  void complain(Complaint complaint) { result_.complaints.push_back(std::move(complaint)); }

  // The store's document, else the cached one, else what the file would bootstrap with, else the defaults.
  void choose_dynamic() {
    const TimingLimits limits = limits_for(local_, circumstances_.neighbours);
    if (try_document(sources_.store, "dynamic configuration", limits)) return;
    if (try_document(sources_.cached, "cached dynamic configuration", limits)) return;
    const json::object& initial = model::object_at(model::object_at(local_, "bootstrap"), "dcs");
    if (auto accepted = accept_dynamic(initial, limits)) result_.settings.dynamic = std::move(accepted->settings);
  }

  bool try_document(const std::optional<json::object>& document, const char* where, TimingLimits limits) {
    if (!document || document->empty()) return false;
    auto accepted = accept_dynamic(*document, limits);
    Complaints& told = accepted ? result_.complaints : result_.rejected;
    if (!accepted) {
      add(told, accepted.error(), where);
      return false;
    }
    add(told, accepted->warnings, where);
    add(told, accepted->fallbacks, where);
    result_.settings.dynamic = std::move(accepted->settings);
    return true;
  }

  static void add(Complaints& to, const Complaints& from, const char* where) {
    for (Complaint complaint : from) {
      if (complaint.where.empty()) complaint.where = where;
      to.push_back(std::move(complaint));
    }
  }

  const json::object& dynamic_postgresql() const { return model::object_at(result_.settings.dynamic.document, "postgresql"); }

  void check_local_keys() {
    // The tool of an operator must work with a file that the service would refuse.
    const bool starts_something = circumstances_.purpose != Purpose::kControl;
    const std::span<const std::string_view> strict_sections = starts_something ? kOwnSections : std::span<const std::string_view>{};
    check_keys(local_, {.keys = local_keys(), .strict = circumstances_.strict, .strict_sections = strict_sections,
                        .is_known = own_sections(local_, dynamic_postgresql())},
               result_.complaints);
    if (circumstances_.purpose == Purpose::kWitness) return;
    check_bootstrap_document();
  }

  // What a new cluster would begin with must be right; where a cluster exists already it is read no more, and a mistake
  // in it is no reason not to start.
  void check_bootstrap_document() {
    const json::object& bootstrap = model::object_at(local_, "bootstrap");
    const json::value* document = bootstrap.if_contains("dcs");
    if (document == nullptr || document->is_null()) return;
    Reader typed(document, "bootstrap.dcs", result_.complaints);
    const Severity severity = sources_.store || sources_.cached ? Severity::kWarning : Severity::kError;
    auto accepted = accept_dynamic(typed.object(), limits_for(local_, circumstances_.neighbours));
    if (!accepted) {
      add_below_bootstrap(accepted.error(), severity);
      return;
    }
    add_below_bootstrap(accepted->warnings, Severity::kWarning);
    add_below_bootstrap(accepted->fallbacks, severity);
  }

  void add_below_bootstrap(const Complaints& complaints, Severity severity) {
    for (Complaint complaint : complaints) {
      complaint.path = complaint.path.empty() ? "bootstrap.dcs" : "bootstrap.dcs." + complaint.path;
      const bool is_unknown_key = complaint.about == Complaint::About::kUnknownKey;
      complaint.severity = circumstances_.strict && is_unknown_key ? Severity::kError : severity;
      complain(std::move(complaint));
    }
  }

  void read_identity() {
    Reader reader(&root_value(), "", result_.complaints);
    model::Settings& settings = result_.settings;
    settings.scope = is_node() ? reader.required_text("scope") : reader.text("scope");
    settings.name.text = is_node() ? reader.required_text("name") : reader.text("name");
    fill(reader, local_keys(), settings);
    if (settings.name.text == kReservedName) {
      complain({.path = "name", .wrong = fmt::format("Node 'name' can't be set to '{}'", kReservedName)});
    }
    if (settings.scope.find('/') != std::string::npos) {
      complain({.path = "scope", .value = settings.scope, .wrong = "contains a /, which the store uses as its key separator"});
    }
    if (settings.name.text.find('/') != std::string::npos) {
      complain({.path = "name", .value = settings.name.text, .wrong = "contains a /, which the store uses as its key separator"});
    }
    for (const auto& [key, text] : {std::pair("scope", settings.scope), std::pair("name", settings.name.text), std::pair("site", settings.site)}) {
      const bool has_control = std::any_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7F; });
      if (has_control) complain({.path = key, .value = shown_value(key, boost::json::string(text)), .wrong = "contains a line break, a tab or another control character"});
      if (const auto why = why_not_meant_so(text)) complain({.severity = Severity::kWarning, .path = key, .value = text, .wrong = *why});
    }
    if (const auto why = model::why_never_synchronous(settings.name)) {
      complain({.severity = Severity::kWarning, .path = "name", .value = settings.name.text, .wrong = *why + ", so this member can never become a synchronous standby", .right = "use only ASCII letters, digits, - and _ in the name"});
    }
    Reader own = reader.section("matriarch");
    fill(own, local_keys(), settings);
  }

  const json::value& root_value() {
    if (root_.is_null()) root_ = local_;
    return root_;
  }

  void read_rest_of_node() {
    model::Settings& settings = result_.settings;
    read_log(local_, settings, result_.complaints);
    if (circumstances_.purpose == Purpose::kWitness) return;
    read_restapi(local_, is_node(), settings, result_.complaints);
    read_ctl(local_, settings, result_.complaints);
    read_watchdog(local_, settings, result_.complaints);
    settings.tags = read_tags(local_, result_.complaints);
    if (settings.dynamic.read_only.contains(settings.name)) settings.tags = as_read_only(std::move(settings.tags));
    if (settings.dynamic.maintenance.contains(settings.name)) settings.tags = in_maintenance(std::move(settings.tags));
    settings.bootstrap = read_bootstrap(local_, result_.complaints);
    read_postgresql_section();
    read_own_section(local_, settings, result_.complaints);
  }

  // A standby cluster stays one, and is copied and fetches its WAL as the node's own file says.
  json::object dynamic_postgresql_without_commands() {
    model::DynamicSettings& dynamic = result_.settings.dynamic;
    if (auto& remote = dynamic.standby_cluster) {
      const json::object& own = model::object_at(model::object_at(local_, "postgresql"), "recovery_conf");
      remote->restore_command = model::text_at(own, "restore_command");
      remote->archive_cleanup_command = model::text_at(own, "archive_cleanup_command");
      if (remote->create_replica_methods != std::vector<std::string>{"basebackup"}) remote->create_replica_methods.clear();
    }
    return model::object_at(without_commands(dynamic.document, result_.complaints), "postgresql");
  }

  void read_postgresql_section() {
    check_local_postgresql(local_.if_contains("postgresql"), "postgresql", result_.complaints);
    const json::object& local = model::object_at(local_, "postgresql");
    const json::object shared = result_.settings.lock_commands ? dynamic_postgresql_without_commands() : dynamic_postgresql();
    json::object merged = merge_postgresql(local, shared);
    // A node's recovery_conf replaces the shared one. But a standby out of our backups starts only with the archive.
    const json::value* command = model::object_at(shared, "recovery_conf").if_contains("restore_command");
    if (command != nullptr && !result_.settings.dynamic.backup.stanza.empty() && merged["recovery_conf"].is_object())
      merged["recovery_conf"].get_object().emplace("restore_command", *command);
    read_postgresql(merged, is_node(), result_.settings, result_.complaints);
    result_.settings.postgresql.parameters = merge_parameters(local, shared);
    const model::DynamicSettings& dynamic = result_.settings.dynamic;
    if (dynamic.standby_cluster && model::may_discard(dynamic.document))
      result_.settings.postgresql.remove_data_directory_on_diverged_timelines = true;
  }

  void read_store_section() {
    const model::Settings& settings = result_.settings;
    const StoreContext context{.rest_host = settings.restapi.connect_address.host, .data_dir = settings.postgresql.data_dir,
                               .runs_store = circumstances_.purpose != Purpose::kControl};
    read_store(local_, context, result_.settings, result_.complaints);
    result_.settings.signpost = read_signpost(local_, result_.complaints);
    if (circumstances_.purpose == Purpose::kWitness && !local_.contains("embedded") && !local_.contains("raft")) {
      complain({.path = "embedded", .wrong = "is not defined.", .right = "a witness requires the embedded store"});
    }
  }

  json::object local_;
  json::value root_;
  const DynamicSources& sources_;
  const Circumstances& circumstances_;
  Effective result_;
};

// The place of the key itself, or of the nearest thing around it.
std::string origin_of(const Origins& origins, std::string path) {
  while (!path.empty()) {
    if (const auto found = origins.find(path); found != origins.end()) return found->second;
    const std::size_t dot = path.rfind('.');
    path.resize(dot == std::string::npos ? 0 : dot);
  }
  return {};
}

}  // namespace

Effective make_settings(const json::object& local, const DynamicSources& dynamic, const Circumstances& circumstances) {
  return Maker(local, dynamic, circumstances).make();
}

Effective make_settings(const Loaded& local, const DynamicSources& dynamic, const Circumstances& circumstances) {
  if (!local.usable()) return {.complaints = local.complaints};
  Effective effective = make_settings(local.raw, dynamic, circumstances);
  if (!local.other.empty() && effective.usable()) {
    Effective other = make_settings(local.other, dynamic, circumstances);
    if (other.usable()) effective.other = std::move(other.settings);
    else effective.complaints = std::move(other.complaints);
  }
  for (Complaint& complaint : effective.complaints) {
    if (complaint.where.empty()) complaint.where = origin_of(local.origins, complaint.path);
  }
  effective.complaints.insert(effective.complaints.begin(), local.complaints.begin(), local.complaints.end());
  return effective;
}

}  // namespace matriarch::settings
