#include "settings/support.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <set>

#include "model/guc_table.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

std::string_view first_part(std::string_view path) { return path.substr(0, path.find('.')); }
std::string_view after_first(std::string_view path) {
  const std::size_t dot = path.find('.');
  return dot == std::string_view::npos ? std::string_view() : path.substr(dot + 1);
}

enum class Match { kNone, kInside, kEverything, kAnyName, kExact };

// How a path relates to a pattern; kInside: the pattern's keys stand below the path. Names with dots of their own (a
// logger, a parameter of an extension) are the last part of a path, so that "*" takes the whole rest.
Match match(std::string_view pattern, std::string_view path) {
  if (path.empty()) return pattern.empty() ? Match::kExact : pattern == "**" ? Match::kEverything : Match::kInside;
  if (pattern.empty()) return Match::kNone;
  if (pattern == "**") return Match::kEverything;
  if (pattern == "*") return Match::kAnyName;
  // Each start asks this for every key with hundreds of paths: the first letter settles most.
  if (pattern.front() != path.front() || first_part(pattern) != first_part(path)) return Match::kNone;
  return match(after_first(pattern), after_first(path));
}

struct Found {
  Match match = Match::kNone;
  const Key* key = nullptr;
};

Found look_up(std::span<const Key> keys, std::string_view path) {
  Found best;
  for (const Key& key : keys) {
    const Match found = match(key.path, path);
    if (found > best.match) best = {found, &key};
  }
  return best;
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({replaced, row[j] + 1, row[j - 1] + 1});
    }
  }
  return row[b.size()];
}

// The names that may stand directly below `parent`.
std::vector<std::string> names_below(std::span<const Key> keys, std::string_view parent) {
  std::set<std::string> names;
  for (const Key& key : keys) {
    std::string_view rest = key.path;
    if (!parent.empty()) {
      if (!rest.starts_with(parent) || rest.size() <= parent.size() || rest[parent.size()] != '.') continue;
      rest.remove_prefix(parent.size() + 1);
    }
    const std::string_view name = first_part(rest);
    if (name != "*" && name != "**") names.emplace(name);
  }
  return {names.begin(), names.end()};
}

// The same name elsewhere: "synchronous_mode" at the top belongs below "bootstrap.dcs".
std::optional<std::string> same_name_elsewhere(std::string_view name) {
  for (const Key& key : dynamic_keys()) {
    if (key.path == name || (key.path.ends_with(".**") && first_part(key.path) == name)) return fmt::format("bootstrap.dcs.{}", name);
  }
  std::optional<std::string> found;
  for (const Key& key : local_keys()) {
    if (key.more.support == Support::kRefused || last_part(key.path) != name) continue;
    if (!found || key.path.starts_with("postgresql.")) found = key.path;  // what most people mean
  }
  return found;
}

class Checker {
 public:
  Checker(const KeyCheck& check, Complaints& complaints) : check_(check), complaints_(complaints) {}

  void visit(const json::object& tree, const std::string& parent) {
    for (const auto& [name, value] : tree) {
      const std::string path = parent.empty() ? std::string(name) : fmt::format("{}.{}", parent, std::string_view(name));
      visit_key(parent, std::string(name), path, value);
    }
  }

 private:
  void visit_key(const std::string& parent, const std::string& name, const std::string& path, const json::value& value) {
    const Found found = look_up(check_.keys, path);
    if (found.match == Match::kNone) {
      if (!check_.is_known || !check_.is_known(path)) unknown(parent, name, path);
    } else if (found.match == Match::kInside) {
      // A wrong type is told by whoever reads the section.
      if (value.is_object()) visit(value.get_object(), path);
    } else {
      known(*found.key, path);
    }
  }

  void known(const Key& key, const std::string& path) {
    if (key.more.support == Support::kRefused) {
      // One complaint for a whole section is enough.
      const std::string named = key.path.ends_with("**") ? section_of(key, path) : path;
      if (!told_.insert(named).second) return;
      add(Severity::kError, named, fmt::format("is {}", key.more.note.empty() ? "not supported yet" : key.more.note), {});
    } else if (key.more.support == Support::kNoEffect) {
      add(Severity::kWarning, path, "has no effect", std::string(key.more.note));
    }
  }

  static std::string section_of(const Key& key, const std::string& path) {
    if (key.path == "**") return path;
    const std::string_view section = key.path.ends_with(".**") ? key.path.substr(0, key.path.size() - 3) : first_part(key.path);
    return std::string(section);
  }

  void unknown(const std::string& parent, const std::string& name, const std::string& path) {
    std::string right;
    const auto gucs = model::known_gucs();
    const bool may_be_meant = parent.empty() || parent == "postgresql";
    if (may_be_meant && std::any_of(gucs.begin(), gucs.end(), [&](const model::Guc& guc) { return guc.name == name; })) {
      right = fmt::format("PostgreSQL parameters belong under postgresql.parameters: {}postgresql.parameters.{}", check_.prefix, name);
    } else if (path.starts_with("matriarch.") && find_key(local_keys(), path)) {
      right = "it belongs in each node's configuration file";
    } else if (path.starts_with("matriarch.") && find_key(dynamic_keys(), path)) {
      right = "it belongs in the dynamic configuration: set it with edit-config";
    } else if (const auto near = nearest(name, names_below(check_.keys, parent))) {
      right = fmt::format("did you mean {}{}?", check_.prefix, parent.empty() ? *near : fmt::format("{}.{}", parent, *near));
    } else if (const auto elsewhere = same_name_elsewhere(name)) {
      right = fmt::format("did you mean {}?", *elsewhere);
    }
    const auto& sections = check_.strict_sections;
    const bool is_error = check_.strict || std::find(sections.begin(), sections.end(), first_part(path)) != sections.end();
    add(is_error ? Severity::kError : Severity::kWarning, path, is_error ? "is not a known key" : "is not a known key and is ignored", right);
    complaints_.back().about = Complaint::About::kUnknownKey;
  }

  void add(Severity severity, const std::string& path, std::string wrong, std::string right) {
    complaints_.push_back({.severity = severity, .path = check_.prefix + path, .wrong = std::move(wrong), .right = std::move(right)});
  }

  const KeyCheck& check_;
  Complaints& complaints_;
  std::set<std::string> told_;
};

// ---- what only a restart changes ------------------------------------------------------------------------------------

// Nothing: removed, with whatever becomes empty by that.
void put(json::object& tree, std::string_view path, const json::value* value) {
  const std::string_view name = first_part(path), rest = after_first(path);
  if (rest.empty()) {
    if (value) tree[name] = *value;
    else tree.erase(name);
    return;
  }
  if (!value && !model::find_by_path(tree, path)) return;
  json::value& section = tree[name];
  if (!section.is_object()) section.emplace_object();
  put(section.get_object(), rest, value);
  if (section.get_object().empty()) tree.erase(name);
}

}  // namespace

const Key* find_key(std::span<const Key> keys, std::string_view path) {
  const Found found = look_up(keys, path);
  return found.match == Match::kInside ? nullptr : found.key;
}

void check_keys(const json::object& tree, const KeyCheck& check, Complaints& complaints) {
  Checker(check, complaints).visit(tree, {});
}

void keep_until_restart(const json::object& running, json::object& read_again, Complaints& complaints) {
  for (const Key& key : local_keys()) {
    if (key.apply != Apply::kAgentRestart || key.more.support == Support::kNoEffect || key.more.support == Support::kRefused) continue;
    const json::value* before = model::find_by_path(running, key.name());
    const json::value* after = model::find_by_path(read_again, key.name());
    if (before && after ? model::same_configuration(*before, *after) : before == after) continue;
    put(read_again, key.name(), before);
    complaints.push_back({.severity = Severity::kWarning, .path = std::string(key.name()), .wrong = "has changed", .right = std::string(kWaitsForRestart)});
  }
}

std::optional<std::string> nearest(std::string_view word, const std::vector<std::string>& names) {
  constexpr std::size_t kLongestName = 64;  // nobody mistypes a name of this length, and the distance costs the product
  if (word.size() > kLongestName) return std::nullopt;
  std::optional<std::string> best;
  std::size_t least = std::max<std::size_t>(1, word.size() / 3) + 1;
  for (const std::string& name : names) {
    if (name.size() >= word.size() + least || word.size() >= name.size() + least) continue;
    const std::size_t distance = edit_distance(word, name);
    if (distance < least) {
      least = distance;
      best = name;
    }
  }
  return best;
}

}  // namespace matriarch::settings
