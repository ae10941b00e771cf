#include "model/ignored_slots.hpp"

#include <algorithm>

#include "model/json_text.hpp"

namespace matriarch::model {

bool is_ignored(const PhysicalOrLogicalSlot& slot, const DynamicSettings& dynamic) {
  return std::any_of(dynamic.ignore_slots.begin(), dynamic.ignore_slots.end(), [&](const boost::json::value& matcher) {
    if (!matcher.is_object()) return false;
    const auto fits = [&](std::string_view key, std::string_view value) {
      const std::string wanted = text_at(matcher.get_object(), key);
      return wanted.empty() || wanted == value;
    };
    return fits("name", slot.name) && fits("database", slot.database) && fits("plugin", slot.plugin) &&
           fits("type", slot.logical ? "logical" : "physical");
  });
}

}  // namespace matriarch::model
