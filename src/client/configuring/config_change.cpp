#include "client/configuring/config_change.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "model/guc_table.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/letter_case.hpp"
#include "settings/complaint.hpp"
#include "settings/values.hpp"
#include "settings/yaml.hpp"

namespace matriarch::client {
namespace {

namespace json = boost::json;

std::vector<std::string> path_of(std::string_view key) {
  std::vector<std::string> path;
  while (true) {
    const bool is_parameter = path.size() == 2 && path[0] == "postgresql" && path[1] == "parameters";
    const auto dot = is_parameter ? std::string_view::npos : key.find('.');
    path.emplace_back(key.substr(0, dot));
    if (dot == std::string_view::npos) return path;
    key.remove_prefix(dot + 1);
  }
}

bool is_quoted(std::string_view text) { return text.starts_with('"') || text.starts_with('\''); }

// The text behind the equals sign is YAML, so that "on" and 5 are what they look like. What YAML takes for a sign of its own
// ("%m [%p] ", "!aNULL:HIGH", "*", "a #b"), and what no setting of PostgreSQL can be (a list, a mapping), is meant as text.
std::expected<json::value, std::string> value_of(std::string_view written, bool is_setting) {
  const auto text = settings::trimmed(written);
  const bool means_nothing = text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL";
  const auto read = settings::parse_yaml(written, {});
  const bool is_collection = text.starts_with('[') || text.starts_with('{');
  if (!read && is_collection && !is_setting) return std::unexpected(settings::to_sentence(read.error()));
  const json::value value = read ? read->value : json::value(nullptr);
  const bool is_cut = value.is_string() && !is_quoted(text) && value.get_string() != text;
  const bool is_time = value.is_number() && text.find(':') != std::string_view::npos;  // 12:30 is 750 in YAML 1.1
  const bool is_text = (value.is_null() && !means_nothing) || (is_setting && (value.is_structured() || is_cut || is_time));
  return is_text ? json::value(json::string(written)) : value;
}

// For these true is a command and 007 a name.
bool takes_text(std::string_view setting) {
  return std::ranges::any_of(model::known_gucs(), [&](const model::Guc& guc) { return model::equal_without_case(guc.name, setting) && guc.kind == model::GucKind::kString; });
}

// Removes the key and, on the way back, every mapping that became empty.
void remove(json::object& document, const std::vector<std::string>& path, std::size_t depth) {
  const auto found = document.find(path[depth]);
  if (found == document.end()) return;
  if (depth + 1 < path.size()) {
    if (!found->value().is_object()) return;
    remove(found->value().get_object(), path, depth + 1);
    if (!found->value().get_object().empty()) return;
  }
  document.stable_erase(found);
}

void insert(json::object& document, const std::vector<std::string>& path, json::value value) {
  json::object* level = &document;
  for (std::size_t i = 0; i + 1 < path.size(); ++i) {
    auto& next = (*level)[path[i]];
    if (!next.is_object()) next = json::object{};
    level = &next.get_object();
  }
  (*level)[path.back()] = std::move(value);
}

// To PostgreSQL TimeZone and timezone are one setting, of which the later in the document would count.
void remove_other_spellings(json::object& document, std::vector<std::string> path) {
  const std::string name = path.back();
  for (const json::object before = model::object_at(model::object_at(document, path[0]), path[1]);
       const auto& setting : before) {
    path.back() = setting.key();
    if (path.back() != name && model::equal_without_case(path.back(), name)) remove(document, path, 0);
  }
}

}  // namespace

std::expected<void, std::string> set_value(json::object& document, std::string_view assignment) {
  const auto equals = assignment.find('=');
  if (equals == std::string_view::npos) return std::unexpected(fmt::format("Invalid parameter setting {}", assignment));
  const auto key = settings::trimmed(assignment.substr(0, equals));
  if (const auto wrong = settings::why_not_text(key)) return std::unexpected(fmt::format("Invalid parameter setting: the name {}", *wrong));
  const auto path = path_of(key);
  const auto written = assignment.substr(equals + 1);
  if (const auto wrong = settings::why_not_text(written)) return std::unexpected(fmt::format("Invalid parameter setting {}: the value {}", key, *wrong));
  const bool is_setting = path.size() == 3 && path[0] == "postgresql" && path[1].starts_with("parameters");
  auto value = value_of(written, is_setting);
  if (!value) return std::unexpected(fmt::format("{}: {}", key, value.error()));
  if (is_setting && (value->is_bool() || value->is_number()) && takes_text(path.back())) *value = json::string(settings::trimmed(written));
  if (is_setting) remove_other_spellings(document, path);
  const bool is_empty = value->is_string() && value->get_string().empty();
  if (value->is_null() || (is_empty && !(is_setting && is_quoted(settings::trimmed(written))))) remove(document, path, 0);
  else insert(document, path, std::move(*value));
  return {};
}

std::expected<json::object, std::string> parse_mapping(std::string_view text, std::string_view name) {
  auto document = settings::parse_yaml(text, name);
  if (!document) return std::unexpected(settings::to_sentence(document.error()));
  if (!document->value.is_object()) return std::unexpected(fmt::format("{}: the configuration must be a mapping of keys to values", name));
  return std::move(document->value.get_object());
}

json::object in_old_order(const json::object& wanted, const json::object& before) {
  json::object ordered;
  const auto add = [&](const auto& member, const json::value* old) {
    const bool both = member.value().is_object() && old && old->is_object();
    ordered[member.key()] = both ? json::value(in_old_order(member.value().get_object(), old->get_object())) : member.value();
  };
  for (const auto& old : before) {
    if (const auto found = wanted.find(old.key()); found != wanted.end()) add(*found, &old.value());
  }
  for (const auto& member : wanted) {
    if (!before.contains(member.key())) add(member, nullptr);
  }
  return ordered;
}

std::string config_text(const json::object& document) { return settings::to_yaml(document); }

}  // namespace matriarch::client
