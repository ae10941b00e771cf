#include "model/json_codec.hpp"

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
  const json::value* found = object.if_contains(key);
  return found == nullptr || found->is_null() ? nullptr : found;
}

}  // namespace matriarch::model::codec
