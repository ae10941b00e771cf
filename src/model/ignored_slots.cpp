#include "model/ignored_slots.hpp"

#include <algorithm>

#include "model/json_fields.hpp"

namespace matriarch::model {

bool is_ignored(const PhysicalOrLogicalSlot& slot, const DynamicSettings& dynamic) {
  return std::any_of(dynamic.ignore_slots.begin(), dynamic.ignore_slots.end(), [&](const boost::json::value& matcher) {
    if (!matcher.is_object()) return false;
    const auto fits = [&](std::string_view key, std::string_view value) {
      const std::string wanted = text_at(matcher, key);
      return wanted.empty() || wanted == value;
    };
    return fits("name", slot.name) && fits("database", slot.database) && fits("plugin", slot.plugin) &&
           fits("type", slot.logical ? "logical" : "physical");
  });
}

bool copies_a_table(const PhysicalOrLogicalSlot& slot) {
  std::string without_digits = slot.name;
  std::erase_if(without_digits, [](char c) { return c >= '0' && c <= '9'; });
  return slot.logical && without_digits == "pg__sync__";
}

}  // namespace matriarch::model
