#include "settings/what_changed.hpp"

#include <array>
#include <map>
#include <string>

#include "settings/complaint.hpp"

namespace matriarch::settings {
namespace {

constexpr std::size_t kMostChanges = 50;

using BeforeAndAfter = std::map<std::string, std::array<boost::json::value, 2>>;

void note_leaves(const boost::json::object& tree, const std::string& above, std::size_t side, BeforeAndAfter& leaves) {
  for (const auto& entry : tree) {
    const std::string path = above + std::string(entry.key());
    const auto* below = entry.value().if_object();
    if (below != nullptr && !below->empty()) {
      note_leaves(*below, path + ".", side, leaves);
    } else {
      leaves[path].at(side) = entry.value();
    }
  }
}

std::string shown_or_none(const std::string& path, const boost::json::value& value) {
  if (value.is_bool()) return value.get_bool() ? "true" : "false";
  return value.is_null() ? "(none)" : shown_value(path, value);
}

}  // namespace

boost::json::object what_changed(const boost::json::object& before, const boost::json::object& after) {
  BeforeAndAfter leaves;
  note_leaves(before, "", 0, leaves);
  note_leaves(after, "", 1, leaves);
  boost::json::object changes;
  for (const auto& [path, values] : leaves) {
    if (values[0] != values[1] && changes.size() < kMostChanges)
      changes[path] = shown_or_none(path, values[0]) + " -> " + shown_or_none(path, values[1]);
  }
  return changes;
}

}  // namespace matriarch::settings
