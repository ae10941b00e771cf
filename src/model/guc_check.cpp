#include "model/guc_check.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

#include "model/guc_table.hpp"
#include "model/letter_case.hpp"
#include "model/quantity.hpp"

namespace matriarch::model {
namespace {

std::vector<std::string_view> listed_words(const Guc& guc) {
  std::vector<std::string_view> words;
  for (std::string_view rest = guc.values;;) {
    const auto end = rest.find('|');
    words.push_back(rest.substr(0, end));
    if (end == std::string_view::npos) return words;
    rest.remove_prefix(end + 1);
  }
}

bool is_listed(const Guc& guc, std::string_view value) {
  for (const auto listed : listed_words(guc)) {
    if (equal_without_case(listed, value)) return true;
  }
  // What PostgreSQL accepts without listing it.
  const auto is = [&](std::string_view word) { return equal_without_case(value, word); };
  if (guc.name == "wal_level") return is("archive") || is("hot_standby");
  return (is("debug") || is("info")) && guc.values.contains("debug2");
}

// A bound as text in the setting's base unit.
std::string bound_text(const Guc& guc, double bound) {
  return guc.kind == GucKind::kInteger ? fmt::format("{:.0f}", bound) : fmt::format("{}", bound);
}

// The number in the setting's base unit.
std::optional<double> in_base_unit(const Guc& guc, std::string_view value) {
  if (guc.kind == GucKind::kReal) return parse_real(value, guc.unit);
  const auto number = parse_integer(value, guc.unit);
  return number ? std::optional(static_cast<double>(*number)) : std::nullopt;
}

std::optional<std::string> clamp(const Guc& guc, const std::string& value, double number,
                                 std::vector<std::string>& complaints) {
  if (number < guc.min) {
    complaints.push_back(fmt::format("Value={} of parameter={} is too low, increasing to {}{}", value, guc.name,
                                     bound_text(guc, guc.min), guc.unit));
    return bound_text(guc, guc.min);
  }
  if (number > guc.max) {
    complaints.push_back(fmt::format("Value={} of parameter={} is too big, decreasing to {}{}", value, guc.name,
                                     bound_text(guc, guc.max), guc.unit));
    return bound_text(guc, guc.max);
  }
  return value;
}

// Returns the text to write. PostgreSQL allows blanks around numbers, but not around words: a server with "on " does
// not start.
std::optional<std::string> check(const Guc& guc, const std::string& configured, std::vector<std::string>& complaints) {
  std::string value = guc.kind == GucKind::kString ? configured : std::string(without_outer_blanks(configured));
  const auto refuse = [&](std::string_view kind) {
    complaints.push_back(
        fmt::format("Removing {} parameter={} from the config due to the invalid value={}", kind, guc.name, value));
    return std::nullopt;
  };
  switch (guc.kind) {
    case GucKind::kBool:
      return parse_server_boolean(value) ? std::optional(value) : refuse("bool");
    case GucKind::kEnum:
      return is_listed(guc, value) ? std::optional(value) : refuse("enum");
    case GucKind::kEnumBool:
      return parse_boolean(value) || is_listed(guc, value) ? std::optional(value) : refuse("enumbool");
    case GucKind::kString:
      return value;
    case GucKind::kInteger:
    case GucKind::kReal: {
      const auto number = in_base_unit(guc, value);
      return number ? clamp(guc, value, *number, complaints)
                    : refuse(guc.kind == GucKind::kInteger ? "integer" : "real");
    }
  }
  return std::nullopt;
}

std::string_view units_of(const Guc& guc) {
  if (guc.unit.empty()) return {};
  return guc.unit.ends_with('B') ? "B, kB, MB, GB or TB" : "us, ms, s, min, h or d";
}

std::string range_of(const Guc& guc) {
  const std::string_view kind = guc.kind == GucKind::kInteger ? "an integer" : "a number";
  const std::string_view unit = guc.unit == "8kB" ? " times 8kB" : guc.unit;
  const bool is_bounded = guc.max < 1e300;
  std::string range = is_bounded ? fmt::format("{} from {}{} to {}{}", kind, bound_text(guc, guc.min), unit,
                                               bound_text(guc, guc.max), unit)
                                 : fmt::format("{} of at least {}", kind, bound_text(guc, guc.min));
  if (guc.unit.empty()) return range;
  return fmt::format("{}; valid units are {} (case-sensitive)", range, units_of(guc));
}

std::optional<RefusedSetting> why_refused(const Guc& guc, const std::string& configured) {
  std::string value(without_outer_blanks(configured));
  switch (guc.kind) {
    case GucKind::kString:
      return std::nullopt;
    case GucKind::kBool:
      if (parse_server_boolean(value)) return std::nullopt;
      return RefusedSetting{.wrong = "is not a boolean", .right = "expected on or off"};
    case GucKind::kEnum:
    case GucKind::kEnumBool: {
      const bool takes_boolean = guc.kind == GucKind::kEnumBool;
      if (is_listed(guc, value) || (takes_boolean && parse_boolean(value))) return std::nullopt;
      return RefusedSetting{
          .wrong = "is not one of the allowed values",
          .right = fmt::format("expected {}{}", takes_boolean ? "on, off, " : "", fmt::join(listed_words(guc), ", "))};
    }
    case GucKind::kInteger:
    case GucKind::kReal: {
      const auto number = in_base_unit(guc, value);
      if (number && *number >= guc.min && *number <= guc.max) return std::nullopt;
      return RefusedSetting{.wrong = number ? "is out of range" : "is not a valid value",
                            .right = "expected " + range_of(guc)};
    }
  }
  return std::nullopt;
}

// As the lexer of postgresql.conf reads a name (guc-file.l: ID and QUALIFIED_ID); anything else is a syntax error, with
// which no server starts.
bool is_assignable_name(std::string_view name) {
  bool at_beginning = true;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_letter = (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z' && byte < 0x80;
    const bool is_inside = (c >= '0' && c <= '9') || c == '$' || c == '.';
    if (!is_letter && c != '_' && byte < 0x80 && (at_beginning || !is_inside)) return false;
    at_beginning = c == '.';
  }
  return !at_beginning;
}

}  // namespace

CheckedSettings check_settings(const std::map<std::string, std::string>& settings, int version,
                               const std::set<std::string>* known_by_server) {
  CheckedSettings result;
  for (const auto& [name, value] : settings) {
    if (is_recovery_guc(name)) continue;
    if (!is_assignable_name(name)) {
      result.unknown.insert(name);
      result.complaints.push_back(fmt::format("Removing parameter={} from the config due to the invalid name",
                                              boost::json::serialize(boost::json::value(name))));
      continue;
    }
    if (const Guc* guc = find_guc(name, version)) {
      if (auto text = check(*guc, value, result.complaints)) result.accepted.emplace(name, std::move(*text));
    } else if (name.contains('.') || (known_by_server && known_by_server->contains(lower(name)))) {
      result.accepted.emplace(name, value);
    } else if (known_by_server == nullptr) {
      result.unknown.insert(name);
    } else {
      result.unknown.insert(name);
      result.complaints.push_back(
          fmt::format("Removing unexpected parameter={} value={} from the config", name, value));
    }
  }
  return result;
}

CheckedSettings check_recovery_settings(const std::map<std::string, std::string>& settings, int version) {
  CheckedSettings result;
  for (const auto& [name, value] : settings) {
    const Guc* guc = find_recovery_guc(name, version);
    if (guc == nullptr) {
      result.unknown.insert(name);
      result.complaints.push_back(
          fmt::format("Removing unexpected recovery parameter={} value={} from the config", name, value));
    } else if (auto text = check(*guc, value, result.complaints)) {
      result.accepted.emplace(name, std::move(*text));
    }
  }
  return result;
}

std::optional<RefusedSetting> why_refused(std::string_view name, const std::string& value) {
  if (!is_assignable_name(name))
    return RefusedSetting{.is_unknown = true, .wrong = "is not a valid parameter name", .right = {}};
  if (value.contains('\0'))
    return RefusedSetting{
        .wrong = "contains a NUL character (U+0000), which PostgreSQL's configuration files cannot hold", .right = {}};
  std::optional<RefusedSetting> refused;
  bool is_known = name.contains('.') || is_recovery_guc(name);
  for (const Guc& guc : known_gucs()) {
    if (!equal_without_case(guc.name, name)) continue;
    is_known = true;
    refused = why_refused(guc, value);
    if (!refused) return std::nullopt;
  }
  if (!is_known) return RefusedSetting{.is_unknown = true, .wrong = "is not a PostgreSQL parameter", .right = {}};
  return refused;
}

}  // namespace matriarch::model
