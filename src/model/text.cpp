#include "model/text.hpp"

#include <ranges>

namespace matriarch::model {

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n\f\v";
  text = text.substr(0, text.find_last_not_of(kSpace) + 1);
  return text.empty() ? text : text.substr(text.find_first_not_of(kSpace));
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  if (text.empty()) return {text};
  std::vector<std::string_view> parts;
  for (const auto part : std::views::split(text, separator)) parts.emplace_back(part);
  return parts;
}

}  // namespace matriarch::model
