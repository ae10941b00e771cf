#include "settings/what_changed.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "model/json_fields.hpp"
#include "settings/complaint.hpp"

namespace matriarch::settings {
namespace {

constexpr std::size_t kMostChanges = 50;

using BeforeAndAfter = std::map<std::string, std::array<boost::json::value, 2>>;

// Skips the leaves that `other` has with the same value.
void note_leaves(const boost::json::object& tree, const boost::json::object& other, const std::string& above,
                 std::size_t side, BeforeAndAfter& leaves) {
  for (const auto& entry : tree) {
    if (entry.value() == model::value_at(other, entry.key())) continue;
    const std::string path = above + std::string(entry.key());
    const auto* below = entry.value().if_object();
    if (below != nullptr && !below->empty()) {
      note_leaves(*below, model::object_at(other, entry.key()), path + ".", side, leaves);
    } else {
      leaves[path].at(side) = entry.value();
    }
  }
}

std::string shown_or_none(const std::string& path, const boost::json::value& value) {
  if (value.is_bool()) return value.get_bool() ? "true" : "false";
  return value.is_null() ? "(none)" : shown_value(path, value);
}

// Long values are truncated, so only the differing part of two lists is shown.
std::string change_text(const std::string& path, const boost::json::value& before, const boost::json::value& after) {
  if (!before.is_array() || !after.is_array()) return shown_or_none(path, before) + " -> " + shown_or_none(path, after);
  boost::json::array from = before.get_array(), to = after.get_array();
  const auto differing = std::ranges::mismatch(from, to);
  const auto same = differing.in1 - from.begin();
  from.erase(from.begin(), differing.in1);
  to.erase(to.begin(), differing.in2);
  while (!from.empty() && !to.empty() && from.back() == to.back()) {
    from.pop_back();
    to.pop_back();
  }
  const std::string where = from == before.get_array() ? "" : "at item " + std::to_string(same + 1) + ": ";
  return where + shown_value(path, from) + " -> " + shown_value(path, to);
}

}  // namespace

boost::json::object what_changed(const boost::json::object& before, const boost::json::object& after) {
  BeforeAndAfter leaves;
  note_leaves(before, after, "", 0, leaves);
  note_leaves(after, before, "", 1, leaves);
  boost::json::object changes;
  for (const auto& [path, values] : leaves) {
    if (values[0] != values[1] && changes.size() < kMostChanges)
      changes[path] = change_text(path, values[0], values[1]);
  }
  return changes;
}

}  // namespace matriarch::settings
