// config history, diff, rollback and explain.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "client/configuring/config_change.hpp"
#include "client/configuring/config_write.hpp"
#include "client/configuring/hba_trial.hpp"
#include "client/history_sources.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/unified_diff.hpp"
#include "ctl/tally.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"
#include "model/timestamp.hpp"
#include "model/visible_text.hpp"
#include "settings/explain.hpp"
#include "settings/history.hpp"
#include "settings/what_changed.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

// ---- the versions, put together from what each member saw -----------------------------------------------------------

struct ConfigVersion {
  std::string number;  // the store's revision, which is the same on every host and never changes
  model::WallTime at;  // when a member first saw it
  std::string by;      // empty: not known
  json::object document;
  std::set<std::string> secrets_changed;  // keys whose change the masks hide
  std::set<std::string> members;          // the members that saw this version
};
using ConfigVersions = std::vector<ConfigVersion>;

ConfigVersions read_versions(const json::array& rows, const std::string& member) {
  ConfigVersions versions;
  for (const auto& value : rows) {
    if (!value.is_object()) continue;
    const auto& row = value.get_object();
    const auto at = model::parse_timestamp(model::text_at(row, "at"));
    const auto document = model::read_json(model::text_at(row, "document"));
    if (!at || !document || !document->is_object()) continue;
    versions.push_back({cell_at(row, "version"), *at, model::text_at(row, "by"), document->get_object(), {}, {member}});
    for (const auto& key : model::array_at(row, "secrets_changed"))
      versions.back().secrets_changed.insert(cell_text(key));
  }
  return versions;
}

ConfigVersions versions_told(const CallResult& answer, const std::string& member) {
  const auto rows =
      answer && answer->status == 200 ? model::read_json(answer->body, answer->body.size()) : std::nullopt;
  return read_versions(rows && rows->is_array() ? rows->get_array() : json::array(), member);
}

ConfigVersions versions_on_disk(Context& context, const client::HistorySources& sources, settings::Secrets secrets) {
  return read_versions(settings::versions_in(sources.read(settings::kConfigHistoryFile), secrets),
                       context.settings().name.text);
}

// Merges the histories of several members. A member that was down sees a version late, and perhaps under another
// number: a write that changes nothing still advances the revision, and in Kubernetes so does each failover.
ConfigVersions merge_versions(ConfigVersions seen) {
  std::ranges::stable_sort(seen, {}, &ConfigVersion::at);
  ConfigVersions merged;
  for (auto& version : seen) {
    const auto same = std::ranges::find_if(merged, [&](const ConfigVersion& known) {
      if (known.number == version.number) return known.document == version.document;
      return &known == &merged.back() && known.document == version.document && version.secrets_changed.empty();
    });
    if (same == merged.end()) {
      merged.push_back(std::move(version));
      continue;
    }
    if (same->by.empty()) same->by = version.by;
    same->members.merge(version.members);
  }
  return merged;
}

// Oldest first, with secrets masked. Throws Failure if no member has a history.
ConfigVersions fetch_versions(Context& context, const client::HistorySources& sources) {
  std::vector<Call> calls;
  calls.reserve(sources.cluster.members.size());
  for (const auto& [name, member] : sources.cluster.members)
    calls.push_back({.api_url = member.api_url, .endpoint = "matriarch/history/config"});
  const auto answers = context.call_all(std::move(calls));
  auto seen = versions_on_disk(context, sources, settings::Secrets::kMasked);
  auto answer = answers.begin();
  for (const auto& [name, member] : sources.cluster.members) {
    if (!*answer) fmt::print(context.streams().err, "Warning: {} does not respond: {}\n", name, describe(*answer));
    std::ranges::move(versions_told(*answer++, name.text), std::back_inserter(seen));
  }
  if (seen.empty())
    throw Failure{"no member returned a configuration history. Members that run Patroni do not keep one"};
  return merge_versions(std::move(seen));
}

// The version's document with its secrets. Throws Failure unless the caller is an admin or may read the node's files.
json::object whole_document(Context& context, const client::HistorySources& sources, const ConfigVersion& version) {
  const auto find_in = [&](const ConfigVersions& versions) {
    std::optional<json::object> found;
    for (const auto& one : versions) {
      if (one.number == version.number && model::with_real_values(version.document, one.document) == one.document)
        found = one.document;
    }
    return found;
  };
  if (auto found = find_in(versions_on_disk(context, sources, settings::Secrets::kShown))) return std::move(*found);
  std::string why = "no member still has it";
  for (const auto& [name, member] : sources.cluster.members) {
    if (!version.members.contains(name.text)) continue;
    const auto answer =
        context.call({.api_url = member.api_url, .method = "POST", .endpoint = "matriarch/history/unmasked"});
    if (auto found = find_in(versions_told(answer, name.text))) return std::move(*found);
    if (!answer || answer->status != 200) why = fmt::format("{}: {}", name, describe(answer));
  }
  throw Failure{fmt::format("cannot retrieve version {}: {}", version.number, why)};
}

// ---- the commands ---------------------------------------------------------------------------------------------------

bool is_version_number(const std::string& word) {
  return word.find_first_not_of("0123456789") == std::string::npos;
}

// Removes the cluster's name from the front of `words`, if it is there. At most `most` version numbers may follow.
std::string cluster_before_versions(const Context& context, const Arguments& arguments, Words& words,
                                    std::size_t most) {
  std::optional<std::string> name;
  if (!words.empty() && (!is_version_number(words[0]) || most == 0 || words[0] == context.settings().scope)) {
    name = words[0];
    words.erase(words.begin());
  }
  arguments.allow_at_most(most, words);
  return context.cluster_name(name);
}

// The newest version with that number: a store that was recreated reuses revision numbers.
std::size_t find_version(const Context& context, const ConfigVersions& versions, const std::string& number) {
  for (std::size_t i = versions.size(); i-- > 0;) {
    if (versions[i].number == number) return i;
  }
  throw Failure{fmt::format("there is no version {}. To list the versions, run `{} config history`", number,
                            context.invocation())};
}

// The newest version whose settings differ from the present ones. A pause or a maintenance does not count as a
// difference.
std::size_t before_last_change(const ConfigVersions& versions, const model::Cluster& cluster) {
  const json::object present = cluster.config ? model::with_masks(cluster.config->document) : versions.back().document;
  for (std::size_t i = versions.size(); i-- > 0;) {
    const bool secrets_differ = i + 1 < versions.size() && !versions[i + 1].secrets_changed.empty();
    if (secrets_differ || settings::with_state_of(present, versions[i].document) != present) return i;
  }
  throw Failure{"the history has no version that differs from the current settings"};
}

json::object changes_between(const ConfigVersions& versions, std::size_t from, std::size_t to) {
  json::object changes = settings::what_changed(versions[from].document, versions[to].document);
  for (std::size_t i = std::min(from, to) + 1; i <= std::max(from, to); ++i) {
    for (const auto& key : versions[i].secrets_changed) changes.emplace(key, "*** -> ***");
  }
  return changes;
}

// `before` and `after` have their secrets masked, so a changed secret shows only in `changes`, and is named from there.
void print_masked_diff(Context& context, const json::object& before, const json::object& after,
                       const json::object& changes) {
  context.out() << unified_diff(client::config_text(before), client::config_text(after));
  const json::object visible = settings::what_changed(before, after);
  for (const auto& change : changes) {
    if (!visible.contains(change.key()))
      fmt::print(context.out(), "{} also changes, but is not shown because it may contain a secret\n",
                 std::string_view(change.key()));
  }
  if (changes.empty()) context.out() << "Not changed\n";
}

int roll_back(Context& context, Tally& tally, const std::string& cluster_name, const Words& numbers, bool force) {
  context.ask_for_secrets();
  const auto sources = client::find_history(context, cluster_name);
  if (!sources.store_error.empty()) throw Failure{sources.store_error};
  const auto versions = fetch_versions(context, sources);
  const auto& version = versions[numbers.empty() ? before_last_change(versions, sources.cluster)
                                                 : find_version(context, versions, numbers[0])];
  const auto key = sources.cluster.config.value_or(model::ConfigKey());
  const json::object old = whole_document(context, sources, version);
  // If the store's document is invalid, the members still use the last valid version, so the pause and maintenance
  // settings are taken from that version.
  const json::object wanted =
      settings::with_state_of(key.valid ? key.document : whole_document(context, sources, versions.back()), old);
  const json::object before = model::with_masks(key.document), after = model::with_masks(wanted);
  tally.details = {{"changed", wanted != key.document}, {"before", before}, {"after", after}};
  fmt::print(context.out(), "Rolling back to version {} of {}\n", version.number,
             model::format_timestamp(std::chrono::floor<std::chrono::seconds>(version.at)));
  if (wanted != old) context.out() << "The pause, maintenance and standby cluster settings keep their current values\n";
  print_masked_diff(context, before, after, settings::what_changed(key.document, wanted));
  if (wanted == key.document) return 0;
  client::review_change(context, tally, cluster_name, sources.cluster, wanted);
  if (tally.only_says("PUT", "config")) return 0;
  if (!force && !context.prompt().confirm("Apply these changes?")) throw Failure{"Aborted rollback"};
  client::write_tried_configuration(context, cluster_name, sources.cluster, wanted);
  context.out() << "Configuration changed\n";
  return 0;
}

settings::Layers layers_here(Context& context, const std::string& cluster_name) {
  const auto sources = client::find_history(context, cluster_name);
  settings::Layers layers;
  layers.neighbours = model::neighbours_in(sources.cluster);
  if (sources.cluster.config) layers.dynamic = sources.cluster.config->document;
  if (!sources.store_error.empty()) {
    fmt::print(context.streams().err, "Warning: {}. Using the last version that a member saw\n", sources.store_error);
    layers.dynamic = fetch_versions(context, sources).back().document;
  }
  const std::string& data_dir = context.settings().postgresql.data_dir;
  if (cluster_name != context.settings().scope || data_dir.empty()) {
    context.streams().err << "Warning: a node's configuration file may override these values. To include it, run this "
                             "command on the node as root or postgres\n";
    return layers;
  }
  layers.local = context.local_configuration();
  const auto altered = system::read_file(data_dir + "/postgresql.auto.conf", 1U << 20);
  if (!altered)
    fmt::print(context.streams().err, "Warning: values set with ALTER SYSTEM are not shown: {}\n",
               altered.error().message());
  layers.auto_conf = altered.value_or("");
  const model::PostgresSettings& own = context.settings().postgresql;
  layers.conf = system::read_file(own.configuration_file(), 1U << 20).value_or("");
  const std::string base = own.custom_conf.empty() ? own.config_base_name + ".base.conf" : own.custom_conf;
  layers.base_conf = system::read_file(std::filesystem::path(own.config_dir) / base, 1U << 20).value_or("");
  const auto* member = sources.cluster.find(context.settings().name);
  if (member != nullptr) layers.role = member->role;
  return layers;
}

}  // namespace

int run_config_history(Context& context, Words words) {
  Words names;
  Arguments arguments(context, "[CLUSTER_NAME]", "Show who changed the dynamic configuration, when, and how");
  arguments.rest(names).parse(std::move(words));
  const auto cluster_name = cluster_before_versions(context, arguments, names, 0);
  const auto versions = fetch_versions(context, client::find_history(context, cluster_name));
  Records table{.columns = {{.name = "Version", .align_right = true},
                            {.name = "Time"},
                            {.name = "By"},
                            {.name = "Changes", .has_lines = true}},
                .rows = {}};
  json::array rows;
  for (std::size_t i = 0; i < versions.size(); ++i) {
    const ConfigVersion& version = versions[i];
    const json::object changes = changes_between(versions, i == 0 ? 0 : i - 1, i);
    rows.push_back({{"version", model::read_json(version.number).value_or(nullptr)},
                    {"at", model::format_timestamp(version.at)},
                    {"by", or_null(version.by)},
                    {"changes", changes}});
    Words lines;
    if (i == 0) lines.emplace_back("(oldest retained version)");
    for (const auto& change : changes)
      lines.push_back(fmt::format("{}: {}", model::on_one_line(change.key()), cell_text(change.value())));
    table.rows.push_back({or_null(version.number),
                          or_null(model::format_timestamp(std::chrono::floor<std::chrono::seconds>(version.at))),
                          or_null(version.by.empty() ? "unknown" : version.by),
                          json::string(fmt::format("{}", fmt::join(lines, "\n")))});
  }
  json::object document = context.begin_document("config-history", cluster_name);
  document["versions"] = std::move(rows);
  if (context.answers_in_json())
    context.print_json(document);
  else
    context.out() << render(table, Format::kPretty, {});
  return 0;
}

int run_config_diff(Context& context, Words words) {
  Words numbers;
  Arguments arguments(context, "[CLUSTER_NAME] [FROM [TO]]",
                      "Compare two versions of the dynamic configuration. FROM defaults to the version before the last "
                      "change, and TO to the newest");
  arguments.rest(numbers).parse(std::move(words));
  const auto cluster_name = cluster_before_versions(context, arguments, numbers, 2);
  const auto versions = fetch_versions(context, client::find_history(context, cluster_name));
  const std::size_t from =
      numbers.empty() ? before_last_change(versions, {}) : find_version(context, versions, numbers[0]);
  const std::size_t to = numbers.size() < 2 ? versions.size() - 1 : find_version(context, versions, numbers[1]);
  const json::object changes = changes_between(versions, from, to);
  json::object document = context.begin_document("config-diff", cluster_name);
  document.insert({{"before", versions[from].document}, {"after", versions[to].document}, {"changes", changes}});
  if (context.answers_in_json())
    context.print_json(document);
  else
    print_masked_diff(context, versions[from].document, versions[to].document, changes);
  return 0;
}

int run_config_rollback(Context& context, Words words) {
  Words numbers;
  bool force = false;
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME] [VERSION]",
                      "Restore an earlier version of the dynamic configuration. Without VERSION, undo the last change");
  arguments.flag("--force", force, "Do not ask for confirmation").rest(numbers);
  arguments.parse(std::move(words));
  const auto cluster_name = cluster_before_versions(context, arguments, numbers, 1);
  return tally.carry_out(cluster_name, [&] { return roll_back(context, tally, cluster_name, numbers, force); });
}

int run_config_explain(Context& context, Words words) {
  Words names;
  bool strict = false;
  Arguments arguments(context, "[CLUSTER_NAME] [KEY]",
                      "Show a setting's value on this node, its source, and how a change takes effect. Without KEY, "
                      "show all keys that are set");
  arguments.flag("--strict", strict, "Fail if the configuration has unknown keys").rest(names).parse(std::move(words));
  arguments.allow_at_most(2, names);
  const bool names_cluster = names.size() == 2 || (names.size() == 1 && names[0] == context.settings().scope);
  const auto cluster_name = context.cluster_name(names_cluster ? std::optional(names[0]) : std::nullopt);
  const auto found = settings::explain(layers_here(context, cluster_name),
                                       names.size() > (names_cluster ? 1U : 0U) ? names.back() : "");
  if (!found) throw Failure{found.error()};
  json::array rows;
  std::string text;
  for (const auto& key : found->keys) {
    json::array overrides;
    text += fmt::format("{} = {}\n  from       {}\n", key.path, key.in_force.value, key.in_force.source);
    for (const auto& other : key.overridden) {
      text += fmt::format("  overrides  {} from {}\n", other.value, other.source);
      overrides.push_back({{"value", other.value}, {"from", other.source}});
    }
    text += fmt::format("  a change   {}\n", key.change);
    if (found->keys.size() == 1 && !key.about.empty()) text += fmt::format("  about      {}\n", key.about);
    rows.push_back({{"key", key.path},
                    {"value", key.in_force.value},
                    {"from", key.in_force.source},
                    {"overrides", overrides},
                    {"change", key.change},
                    {"about", key.about}});
  }
  json::object document = context.begin_document("config-explain", cluster_name);
  document["keys"] = std::move(rows);
  if (context.answers_in_json())
    context.print_json(document);
  else
    context.out() << text;
  int code = 0;
  for (const auto& complaint : found->complaints) {
    const bool fails = strict && complaint.about == settings::Complaint::About::kUnknownKey;
    fmt::print(context.streams().err, "{}: {}\n", fails ? "Error" : "Warning", settings::to_sentence(complaint));
    if (fails) code = 1;
  }
  return code;
}

}  // namespace matriarch::ctl
