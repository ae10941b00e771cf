#include "settings/parameters.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>

#include "model/guc_check.hpp"
#include "model/guc_table.hpp"
#include "model/json_merge.hpp"
#include "model/shared_parameters.hpp"
#include "settings/support.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

using Kind = model::SharedParameter::Kind;

// As PostgreSQL gets it; nothing: not acceptable. What has a unit stays as it is written.
std::optional<std::string> accepted(const model::SharedParameter& row, const json::value& value) {
  const std::string text = lower_case(trimmed(model::comparison_text(value)));
  switch (row.kind) {
    case Kind::kOfTheNode: return std::nullopt;
    case Kind::kWalLevel: return text == "logical" ? std::optional(text) : text == "replica" || text == "hot_standby" || text == "archive" ? std::optional<std::string>("replica") : std::nullopt;
    case Kind::kAlwaysOn: return parse_bool(json::value(text)) == true ? std::optional<std::string>("on") : std::nullopt;
    case Kind::kBoolean: {
      const auto flag = parse_bool(json::value(text));
      return flag ? std::optional<std::string>(*flag ? "on" : "off") : std::nullopt;
    }
    case Kind::kNumber: {
      const auto number = parse_int(value, row.unit), plain = parse_int(value);
      if (!number || *number < row.least) return std::nullopt;
      return plain ? fmt::format("{}", *plain) : std::string(trimmed(model::comparison_text(value)));
    }
  }
  return std::nullopt;
}

// PostgreSQL has no settings with such values; their text would only break the server's start.
bool is_scalar(const std::string& path, std::string_view name, const json::value& value, Complaints& complaints) {
  if (!value.is_structured()) return true;
  const std::string full = fmt::format("{}.{}", path, name);
  complaints.push_back({.path = full,
                        .value = shown_value(full, value),
                        .wrong = fmt::format("is a {}, but a parameter takes a single value", value.is_array() ? "list" : "mapping"),
                        .right = "expected a string, a number or a boolean"});
  return false;
}

std::string nearest_setting(std::string_view name) {
  std::vector<std::string> names;
  for (const model::Guc& guc : model::known_gucs()) names.emplace_back(guc.name);
  const auto near = nearest(lower_case(name), names);
  return near ? fmt::format("did you mean {}?", *near) : "if only your own build of PostgreSQL has this parameter, set it in postgresql.parameters of each node's file";
}

}  // namespace

void Parameters::set(std::string_view name, std::string value) { entries_[lower_case(name)] = {std::string(name), std::move(value)}; }
void Parameters::remove(std::string_view name) { entries_.erase(lower_case(name)); }

std::map<std::string, std::string> Parameters::by_name() const {
  std::map<std::string, std::string> result;
  for (const auto& [key, entry] : entries_) result[entry.name] = entry.value;
  return result;
}

bool is_controlled(std::string_view name) { return model::find_shared_parameter(name) != nullptr; }

Parameters default_parameters() {
  Parameters parameters;
  for (const model::SharedParameter& row : model::shared_parameters()) {
    // wal_keep_* depends on PostgreSQL's version and is left to postgres/.
    if (row.kind != Kind::kOfTheNode && row.on_command_line) parameters.set(row.name, std::string(row.fallback));
  }
  return parameters;
}

void overlay_dynamic(Parameters& parameters, const json::object& values, const std::string& path, Complaints& complaints) {
  for (const auto& [name, value] : values) {
    if (!is_scalar(path, name, value, complaints)) continue;
    const model::SharedParameter* row = model::find_shared_parameter(name);
    if (row == nullptr) {
      if (value.is_null()) parameters.remove(name);
      else parameters.set(name, model::comparison_text(value));
    } else if (row->kind == Kind::kOfTheNode) {
      complaints.push_back({.severity = Severity::kWarning,
                            .path = fmt::format("{}.{}", path, std::string_view(name)),
                            .wrong = "has no effect",
                            .right = "it is derived from each node's postgresql.listen and scope"});
    } else if (const auto text = accepted(*row, value)) {
      parameters.set(row->name, *text);
    } else if (!value.is_null()) {
      const std::string full = fmt::format("{}.{}", path, std::string_view(name));
      complaints.push_back({.severity = Severity::kWarning,
                            .path = full,
                            .value = shown_value(full, value),
                            .wrong = fmt::format("failed validation, defaulting to {}", row->fallback),
                            .right = row->kind == Kind::kNumber ? fmt::format("expected at least {}{}", row->least, row->unit) : std::string()});
      parameters.set(row->name, std::string(row->fallback));
    }
  }
}

void overlay_local(Parameters& parameters, const json::object& values, const std::string& path, Complaints& complaints) {
  for (const auto& [name, value] : values) {
    if (!is_scalar(path, name, value, complaints)) continue;
    if (is_controlled(name)) {
      complaints.push_back({.severity = Severity::kWarning,
                            .path = fmt::format("{}.{}", path, std::string_view(name)),
                            .wrong = "has no effect",
                            .right = "it must be the same on all nodes: set it in the dynamic configuration"});
    } else if (value.is_null()) {
      parameters.remove(name);
    } else {
      parameters.set(name, model::comparison_text(value));
    }
  }
}

void check_for_postgresql(const json::object& values, const std::string& path, Complaints& complaints) {
  std::map<std::string, std::pair<std::string, std::string>> spellings;  // the first of each setting, with its value
  for (const auto& [name, value] : values) {
    if (value.is_structured() || value.is_null()) continue;
    const std::string full = fmt::format("{}.{}", path, std::string_view(name));
    const std::string text = model::comparison_text(value);
    const auto [first, is_new] = spellings.try_emplace(lower_case(name), name, text);
    if (!is_new && first->second.second != text) {
      complaints.push_back({.severity = Severity::kWarning,
                            .path = full,
                            .wrong = fmt::format("is the same parameter as {}, but has another value", first->second.first),
                            .right = "remove one of the two"});
    }
    const auto refused = model::why_refused(name, text);
    if (!refused) continue;
    complaints.push_back({.severity = Severity::kWarning,
                          .path = full,
                          .value = refused->is_unknown ? std::string() : shown_value(full, value),
                          .wrong = refused->wrong,
                          .right = refused->is_unknown ? nearest_setting(name) : refused->right});
  }
}

std::map<std::string, std::string> role_parameters(const json::object& values, const std::string& path, Complaints& complaints) {
  Parameters parameters;
  for (const auto& [name, value] : values) {
    if (!is_scalar(path, name, value, complaints)) continue;
    if (is_controlled(name)) {
      complaints.push_back({.severity = Severity::kWarning,
                            .path = fmt::format("{}.{}", path, std::string_view(name)),
                            .wrong = fmt::format("Role-based config attempted to override protected parameter '{}', ignoring",
                                                 std::string_view(name))});
    } else if (!value.is_null()) {
      parameters.set(name, model::comparison_text(value));
    }
  }
  return parameters.by_name();
}

}  // namespace matriarch::settings
