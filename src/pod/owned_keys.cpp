#include "pod/owned_keys.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <map>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"

namespace matriarch::pod {
namespace {

namespace json = boost::json;
using Path = std::vector<std::string>;

struct OwnedKey {
  Path path;
  std::string before;  // as JSON; empty: there was no such key
};
BOOST_DESCRIBE_STRUCT(OwnedKey, (), (path, before))

struct Ownership {
  std::vector<OwnedKey> owned;
  std::vector<Path> given_up;
};
BOOST_DESCRIBE_STRUCT(Ownership, (), (owned, given_up))

Ownership ownership_in(const json::object& configuration) {
  return model::decode<Ownership>(
      model::read_json(model::text_at(model::object_at(configuration, "matriarch"), "values")));
}

std::map<Path, json::value> leaves_of(const json::object& tree) {
  std::map<Path, json::value> leaves;
  std::vector<std::pair<Path, const json::object*>> open{{{}, &tree}};
  while (!open.empty()) {
    const auto [above, section] = open.back();
    open.pop_back();
    for (const auto& [key, value] : *section) {
      Path path = above;
      path.emplace_back(key);
      if (value.is_object())
        open.emplace_back(path, &value.get_object());
      else if (!value.is_null())
        leaves[path] = value;
    }
  }
  return leaves;
}

// Creates missing sections.
json::object& section_of(json::object& tree, const Path& path) {
  json::object* section = &tree;
  for (auto key = path.begin(); key + 1 != path.end(); ++key) {
    json::value& below = (*section)[*key];
    section = below.is_object() ? &below.get_object() : &below.emplace_object();
  }
  return *section;
}

// Also erases the sections that become empty, because an empty section below `slots` would define a slot.
void erase_key(json::object& tree, Path path) {
  for (bool goes = true; goes && !path.empty(); path.pop_back()) {
    json::object& section = section_of(tree, path);
    section.erase(path.back());
    goes = section.empty();
  }
}

}  // namespace

json::object with_values(json::object present, const json::object& wanted) {
  const Ownership before = ownership_in(present);
  const std::map<Path, json::value> leaves = leaves_of(wanted);
  if (leaves.empty() && before.owned.empty()) return present;
  Ownership now;
  for (const OwnedKey& key : before.owned) {
    if (key.path.empty()) continue;
    if (leaves.contains(key.path)) {
      now.owned.push_back(key);
      continue;
    }
    now.given_up.push_back(key.path);
    if (const auto former = model::read_json(key.before))
      section_of(present, key.path)[key.path.back()] = *former;
    else
      erase_key(present, key.path);
  }
  if (now.given_up.empty()) now.given_up = before.given_up;
  for (const auto& [path, value] : leaves) {
    json::object& section = section_of(present, path);
    if (std::ranges::count(now.owned, path, &OwnedKey::path) == 0)
      now.owned.push_back({path, section.contains(path.back()) ? json::serialize(section.at(path.back())) : ""});
    section[path.back()] = value;
  }
  section_of(present, {"matriarch", "values"})["values"] = json::serialize(model::encode(now));
  return present;
}

bool is_parameter_of_values(const json::object& configuration, const std::string& name) {
  const Ownership ownership = ownership_in(configuration);
  const auto is_it = [&](const Path& path) {
    return path.size() == 3 && path[0] == "postgresql" && path[1] == "parameters" && boost::iequals(path[2], name);
  };
  return std::ranges::any_of(ownership.owned, is_it, &OwnedKey::path) || std::ranges::any_of(ownership.given_up, is_it);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as a configuration, which is bounded
json::object patch_between(const json::object& before, const json::object& after) {
  json::object patch;
  for (const auto& entry : before) {
    if (!after.contains(entry.key())) patch[entry.key()] = nullptr;
  }
  for (const auto& [key, value] : after) {
    const json::value* former = before.if_contains(key);
    if (former != nullptr && model::same_configuration(*former, value)) continue;
    const bool are_sections = former != nullptr && former->is_object() && value.is_object();
    patch[key] = are_sections ? patch_between(former->get_object(), value.get_object()) : value;
  }
  return patch;
}

}  // namespace matriarch::pod
