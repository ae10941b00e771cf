#include "model/names.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

namespace matriarch::model {
namespace {

// Code points of UTF-8 text; a byte that is not UTF-8 stands for itself.
std::vector<std::uint32_t> code_points(std::string_view text) {
  std::vector<std::uint32_t> points;
  for (std::size_t i = 0; i < text.size();) {
    const auto lead = static_cast<unsigned char>(text[i]);
    const std::size_t length = lead < 0x80 ? 1 : lead >> 5 == 0x6 ? 2 : lead >> 4 == 0xE ? 3 : lead >> 3 == 0x1E ? 4 : 1;
    std::uint32_t point = length == 1 ? lead : lead & (0xFFu >> (length + 1));
    for (std::size_t k = 1; k < length && i + k < text.size(); ++k) point = (point << 6) | (static_cast<unsigned char>(text[i + k]) & 0x3Fu);
    points.push_back(point);
    i += length;
  }
  return points;
}

}  // namespace

std::optional<std::string> why_never_synchronous(const MemberName& name) {
  constexpr std::size_t kLongest = 63;  // NAMEDATALEN - 1
  if (name.text.size() > kLongest) return fmt::format("is cut by PostgreSQL after {} bytes", kLongest);
  if (name.text.find(',') != std::string::npos) return "has a comma, which separates the names in /sync";
  const bool is_plain = std::all_of(name.text.begin(), name.text.end(), [](char c) { return c >= ' ' && c <= '~'; });
  if (is_plain) return std::nullopt;
  return "has characters that PostgreSQL replaces (it keeps ASCII only)";
}

bool SystemId::valid() const {
  return text.size() >= 10 && std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

std::string slot_name_of(const MemberName& name) {
  std::string slot;
  for (const std::uint32_t point : code_points(name.text)) {
    if (point >= 'A' && point <= 'Z') {
      slot += static_cast<char>(point - 'A' + 'a');
    } else if ((point >= 'a' && point <= 'z') || (point >= '0' && point <= '9') || point == '_') {
      slot += static_cast<char>(point);
    } else if (point == '-' || point == '.') {
      slot += '_';
    } else {
      slot += fmt::format("u{:04}", point);
    }
  }
  return slot.substr(0, 63);
}

}  // namespace matriarch::model
