#include "rest/config_patch.hpp"

#include <set>
#include <string>

#include "model/json_fields.hpp"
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
  auto* section = model::section_at(patch, "postgresql");
  if (!section) return patch;
  for (auto& [key, parameters] : *section) {
    if (key.starts_with("parameters") && parameters.is_object())
      remove_other_spellings(parameters.get_object(), model::object_at(model::object_at(document, "postgresql"), key));
  }
  return patch;
}

}  // namespace matriarch::rest
