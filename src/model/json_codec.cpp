#include "model/json_codec.hpp"

#include <algorithm>

namespace matriarch::model::codec {

std::string name_of_enumerator(std::string_view identifier) {
  std::string name;
  for (const char letter : identifier.substr(1)) {
    const bool is_capital = letter >= 'A' && letter <= 'Z';
    if (is_capital && !name.empty()) name += '-';
    name += is_capital ? static_cast<char>(letter - 'A' + 'a') : letter;
  }
  return name;
}

const json::value* find(const json::object& object, std::string_view key) {
  const auto* found = object.find(key);
  if (found == object.end()) {
    found = std::ranges::find_if(object, [&](const auto& entry) {
      return std::ranges::equal(entry.key(), key, {}, {}, [](char letter) { return letter == '_' ? '-' : letter; });
    });
  }
  return found == object.end() || found->value().is_null() ? nullptr : &found->value();
}

}  // namespace matriarch::model::codec
