#include "model/visible_text.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <cstdint>

#include "model/utf8.hpp"

namespace matriarch::model {
namespace {

struct Range {
  std::uint32_t first, last;
};
constexpr Range kControls{0x80, 0x9F};
// Unicode's line separators, and the characters that change the direction of writing.
constexpr std::array kMovers{Range{0x2028, 0x202E}, Range{0x2066, 0x2069}};

bool is_in(std::uint32_t point, const Range& range) {
  return point >= range.first && point <= range.last;
}

std::string visible(std::string_view text, bool keeps_lines) {
  std::string result;
  result.reserve(text.size());
  for (Character next; !text.empty(); text.remove_prefix(next.size)) {
    // Most text needs no escaping, and is copied in whole runs.
    const auto* odd = std::ranges::find_if(text, [](char letter) { return letter < ' ' || letter > '~'; });
    result.append(text.begin(), odd);
    text = {odd, text.end()};
    if (text.empty()) break;
    next = first_character(text);
    const std::uint32_t point = next.point;
    const bool moves =
        !keeps_lines && std::ranges::any_of(kMovers, [&](const Range& range) { return is_in(point, range); });
    if (point == '\n' && !keeps_lines)
      result += "\\n";
    else if (point == '\r')
      result += "\\r";
    else if (!next.is_valid || (point < 0x20 && point != '\t' && point != '\n') || point == 0x7F)
      result += fmt::format("\\x{:02x}", point);
    else if (is_in(point, kControls) || moves)
      result += fmt::format("\\u{:04x}", point);
    else
      result += text.substr(0, next.size);
  }
  return result;
}

}  // namespace

std::string on_one_line(std::string_view text) {
  return visible(text, false);
}
std::string with_its_lines(std::string_view text) {
  return visible(text, true);
}

}  // namespace matriarch::model
