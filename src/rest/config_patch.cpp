#include "rest/config_patch.hpp"

#include <set>
#include <string>

#include "model/letter_case.hpp"

namespace matriarch::rest {
namespace {

void remove_other_spellings(boost::json::object& patch, const boost::json::object& parameters) {
  std::set<std::string> named;
  for (const auto& given : patch) {
    const bool removes_its_own = given.value().is_null() && parameters.contains(given.key());
    if (!removes_its_own) named.insert(model::lower(std::string(given.key())));
  }
  for (const auto& old : parameters) {
    if (named.contains(model::lower(std::string(old.key())))) patch.emplace(old.key(), nullptr);
  }
}

}  // namespace

boost::json::object normalised_patch(boost::json::object patch, const boost::json::object& document) {
  auto* section = patch.if_contains("postgresql");
  const auto* present = document.if_contains("postgresql");
  if (!section || !section->is_object() || !present || !present->is_object()) return patch;
  for (auto& [key, parameters] : section->get_object()) {
    const auto* before = present->get_object().if_contains(key);
    if (key.starts_with("parameters") && parameters.is_object() && before && before->is_object())
      remove_other_spellings(parameters.get_object(), before->get_object());
  }
  return patch;
}

}  // namespace matriarch::rest
