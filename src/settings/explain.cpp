#include "settings/explain.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "model/derived_parameters.hpp"
#include "model/guc_table.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"
#include "model/names.hpp"
#include "model/shared_parameters.hpp"
#include "settings/effective.hpp"
#include "settings/locked_commands.hpp"
#include "settings/postgresql_section.hpp"
#include "settings/restart_needs.hpp"
#include "settings/support.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

constexpr std::string_view kParameterPrefix = "postgresql.parameters.";
using GivenValues = std::map<std::string, GivenValue>;  // by path

void note_given(const json::object& tree, const std::string& above, const Origins& origins, const std::string& source,
                GivenValues& given) {
  for (const auto& [key, value] : tree) {
    const std::string path = above + std::string(key);
    const std::string& from = origins.contains(path) ? origins.at(path) : source;
    if (value.is_object() && model::with_masks(path, value).is_object()) {
      note_given(value.get_object(), path + ".", origins, from, given);
      continue;
    }
    const std::string shown = value.is_bool() || value.is_null() ? model::write_json(value) : shown_value(path, value);
    given[path.starts_with("postgresql.parameters") ? lower_case(path) : path] = {shown, from};
  }
}

// Returns the value without its quotes and without a trailing comment.
std::string_view value_at_start_of(std::string_view text) {
  if (!text.starts_with('\'')) return trimmed(text.substr(0, text.find('#')));
  std::size_t end = text.find('\'', 1);
  while (end != std::string_view::npos && text.substr(end).starts_with("''")) end = text.find('\'', end + 2);
  return text.substr(1, end - 1);
}

json::object read_server_file(const std::string& text) {
  json::object values;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const std::string_view setting = trimmed(line);
    const std::size_t end_of_name = setting.find_first_of(" \t=");
    const std::size_t begin = setting.find_first_not_of(" \t=", end_of_name);
    if (begin == std::string_view::npos || setting.starts_with('#')) continue;
    values[setting.substr(0, end_of_name)] = value_at_start_of(setting.substr(begin));
  }
  return values;
}

const Key* row_for(const std::string& path) {
  const Key* shared = path.starts_with("postgresql") ? nullptr : find_key(dynamic_keys(), path);
  return shared != nullptr ? shared : find_key(local_keys(), path);
}

std::string what_a_change_needs(const std::string& path) {
  if (const auto dot = path.find('.', kParameterPrefix.size() - 1);
      path.starts_with("postgresql.parameters") && dot != std::string::npos) {
    const auto condition = restart_condition(path.substr(dot + 1));
    return condition ? "needs a restart of PostgreSQL" + (condition->empty() ? "" : " " + *condition)
                     : "needs a reload, which edit-config does automatically";
  }
  const Key* key = row_for(path);
  if (key == nullptr) return "is not known to Matriarch";
  if (key->more.support == Support::kNoEffect) return fmt::format("has no effect: {}", key->more.note);
  switch (key->apply) {
    case Apply::kReload:
      return "needs a reload";
    case Apply::kPostgresRestart:
      return "needs a restart of PostgreSQL";
    case Apply::kAgentRestart:
      return "needs a restart of the service";
    case Apply::kBootstrap:
      return "has no effect once the cluster exists";
    case Apply::kDynamicOnly:
      break;
  }
  return "is made with edit-config, and takes effect at once";
}

std::string no_such_key(const std::string& wanted) {
  std::vector<std::string> names;
  for (const auto keys : {local_keys(), dynamic_keys()}) {
    for (const Key& key : keys) names.emplace_back(key.name());
  }
  const std::string_view prefix = wanted.starts_with(kParameterPrefix) ? kParameterPrefix : "";
  for (const auto& guc : model::known_gucs()) names.push_back(fmt::format("{}{}", prefix, guc.name));
  const auto near = nearest(wanted, names);
  return fmt::format("{} is not a known key{}", wanted, near ? "; did you mean " + *near + "?" : "");
}

class Explainer {
 public:
  explicit Explainer(const Layers& layers) : layers_(layers) {
    Loaded local = layers.local;
    if (local.raw.empty()) local.raw["scope"] = "unknown";  // an empty tree would end the reading
    effective_ = make_settings(local, {.store = layers.dynamic},
                               {.purpose = Purpose::kControl, .neighbours = layers.neighbours});
    note_given(layers.local.raw, "", layers.local.origins, "this node's configuration", local_);
    note_given(layers.dynamic, "", {}, "the dynamic configuration", dynamic_);
    note_given(read_server_file(layers.auto_conf), std::string(kParameterPrefix), {}, "ALTER SYSTEM", altered_);
    note_derived();
    // Only the part of the dynamic configuration that survives the agent's own merge is in effect.
    Complaints told_already;
    json::object shared =
        effective_.settings.lock_commands ? without_commands(layers.dynamic, told_already) : layers.dynamic;
    json::object hiding = model::object_at(layers.local.raw, "postgresql");
    for (auto& entry : hiding) entry.value() = json::object();
    json::object left = merge_postgresql(hiding, model::object_at(shared, "postgresql"));
    left["parameters"] = model::object_at(model::object_at(shared, "postgresql"), "parameters");
    shared["postgresql"] = std::move(left);
    note_given(shared, "", {}, {}, counting_);
  }

  std::set<std::string> paths_below(const std::string& wanted) const {
    std::set<std::string> paths;
    const auto offer = [&](const std::string& path) {
      if (wanted.empty() || path == wanted || path.starts_with(wanted + ".")) paths.insert(path);
    };
    for (const auto* layer : {&local_, &dynamic_, &altered_, &derived_}) {
      for (const auto& entry : *layer) offer(entry.first);
    }
    if (!paths.empty() || wanted.empty()) return paths;
    for (const auto keys : {local_keys(), dynamic_keys()}) {
      for (const Key& key : keys) offer(std::string(key.name()));
    }
    if (wanted.starts_with(kParameterPrefix) && model::is_known_guc_name(wanted.substr(kParameterPrefix.size())))
      offer(wanted);
    return paths;
  }

  ExplainedKey explain_key(const std::string& path) const {
    std::vector<GivenValue> values, ignored;  // highest precedence first
    const auto offer = [&](const GivenValues& layer, const std::string& at, bool counts) {
      if (!layer.contains(at)) return;
      GivenValue given = layer.at(at);
      if (at != path) given.source += ", as " + at;
      if (!counts) given.source += ", where it has no effect";
      (counts ? values : ignored).push_back(std::move(given));
    };
    const Key* key = row_for(path);
    const std::string parameter = path.starts_with(kParameterPrefix) ? path.substr(kParameterPrefix.size()) : "";
    const auto* controlled = model::find_shared_parameter(parameter);
    const bool is_shared = controlled != nullptr || path == "postgresql.use_slots" ||
                           (key != nullptr && key->apply == Apply::kDynamicOnly);
    const bool may_be_shared = controlled != nullptr ? controlled->kind != model::SharedParameter::Kind::kOfTheNode
                                                     : is_shared || key == nullptr || path.starts_with("postgresql.");
    const std::string of_role = parameter.empty() ? fmt::format("{}_{}", path, layers_.role)
                                                  : fmt::format("postgresql.parameters_{}.{}", layers_.role, parameter);
    offer(altered_, path, controlled == nullptr || !controlled->on_command_line);
    offer(local_, of_role, !is_shared);
    offer(dynamic_, of_role, !is_shared && counting_.contains(of_role));
    offer(local_, path, !is_shared);
    offer(dynamic_, path, may_be_shared && counting_.contains(path));
    offer(base_, path, controlled == nullptr);
    offer(derived_, path, true);
    if (auto fallback = default_of(parameter, key); values.empty() || !fallback.value.empty())
      values.push_back(std::move(fallback));
    if (const auto time = time_in_force(path); time && *time != values.front().value) {
      if (dynamic_.contains(path))
        values.insert(values.begin(), {*time, "the limits of the store and the other two timeouts"});
      else
        values.front().value = *time;
    }
    if (values.front().value.empty()) values.front().value = "(not set)";
    values.insert(values.end(), ignored.begin(), ignored.end());
    return {path,
            values.front(),
            {values.begin() + 1, values.end()},
            what_a_change_needs(path),
            key != nullptr && parameter.empty() ? std::string(key->about) : ""};
  }

  // The complaints about these keys show where a value is adjusted, or replaced by its default.
  Complaints complaints_of(const std::set<std::string>& paths) const {
    Complaints found = effective_.rejected;
    std::ranges::copy_if(effective_.complaints, std::back_inserter(found), [&](const Complaint& complaint) {
      return complaint.about == Complaint::About::kUnknownKey ||
             (!layers_.local.raw.empty() && paths.contains(complaint.path));
    });
    return found;
  }

 private:
  // Files that the user's postgresql.conf includes are not read here.
  void note_derived() {
    const json::object base = read_server_file(layers_.base_conf);
    const bool includes = std::ranges::any_of(base, [](const auto& line) { return line.key().starts_with("include"); });
    const std::string& custom = effective_.settings.postgresql.custom_conf;
    const std::string file = custom.empty() ? "postgresql.base.conf" : custom;
    for (const auto& [name, value, reason] : model::derived_parameters_in(layers_.conf)) {
      const std::string path = std::string(kParameterPrefix) + name;
      derived_[path] = {value, fmt::format("matriarch.derive_parameters: {}{}", reason,
                                           includes ? "; a file included by " + file + " would override this" : "")};
      for (const auto& line : base) {
        if (lower_case(line.key()) == name) base_[path] = {std::string(line.value().get_string()), file};
      }
    }
  }

  // The effective value of ttl, loop_wait or retry_timeout. Their defaults and limits depend on the store, which only a
  // node's file names.
  std::optional<std::string> time_in_force(const std::string& path) const {
    const model::Timing& timing = effective_.settings.dynamic.timing;
    const std::map<std::string, model::Milliseconds> times{
        {"ttl", timing.ttl}, {"loop_wait", timing.loop_wait}, {"retry_timeout", timing.retry_timeout}};
    if (layers_.local.raw.empty() || !times.contains(path)) return std::nullopt;
    return fmt::format("{}", std::chrono::duration<double>(times.at(path)).count());
  }

  static GivenValue default_of(const std::string& parameter, const Key* key) {
    if (parameter.empty()) return {key != nullptr ? key->default_text() : "", "the default"};
    const auto* controlled = model::find_shared_parameter(parameter);
    if (controlled == nullptr) return {"", "postgresql.base.conf, or PostgreSQL's default"};
    if (controlled->kind == model::SharedParameter::Kind::kOfTheNode)
      return {"(derived)", "postgresql.listen and scope"};
    return {std::string(controlled->fallback), "the default"};
  }

  const Layers& layers_;
  Effective effective_;
  GivenValues local_, dynamic_, altered_, base_, derived_, counting_;
};

}  // namespace

model::Result<Explanation> explain(const Layers& layers, std::string wanted) {
  const Explainer explainer(layers);
  if (wanted.starts_with(kParameterPrefix)) wanted = lower_case(wanted);
  auto paths = explainer.paths_below(wanted);
  if (paths.empty()) paths = explainer.paths_below(std::string(kParameterPrefix) + lower_case(wanted));
  if (paths.empty()) paths = explainer.paths_below("postgresql." + wanted);
  if (paths.empty() && !wanted.empty()) return std::unexpected(no_such_key(wanted));
  Explanation explanation{.keys = {}, .complaints = explainer.complaints_of(paths)};
  for (const auto& path : paths) explanation.keys.push_back(explainer.explain_key(path));
  return explanation;
}

}  // namespace matriarch::settings
