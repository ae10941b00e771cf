#include "checks/census.hpp"

#include "settings/reader.hpp"

namespace matriarch::checks {

std::optional<Census> census_of(const MemberFacts* member) {
  if (member == nullptr) return std::nullopt;
  const auto& told = settings::mapping_at(settings::mapping_at(member->live.own, "inventory"), "census");
  if (told.empty()) return std::nullopt;
  const auto names = [&](std::string_view list) {
    Census::Names found;
    const auto* values = told.if_contains(list);
    for (const auto& value : values != nullptr && values->is_array() ? values->get_array() : boost::json::array()) {
      if (value.is_string()) found.emplace_back(value.get_string());
    }
    return found;
  };
  return Census{names("unsafe_settings"),        names("weak_commits"), names("subscriptions"),
                names("disabled_subscriptions"), names("receivers"),    names("ways_in")};
}

}  // namespace matriarch::checks
