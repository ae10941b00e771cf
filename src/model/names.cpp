#include "model/names.hpp"

#include <algorithm>
#include <string_view>

#include "model/utf8.hpp"

namespace matriarch::model {

std::optional<std::string> why_never_synchronous(const MemberName& name) {
  constexpr std::size_t kLongest = 63;  // NAMEDATALEN - 1
  if (name.text.size() > kLongest) return fmt::format("is truncated by PostgreSQL to {} bytes", kLongest);
  if (name.text.find(',') != std::string::npos) return "contains a comma, which separates the names in the /sync key";
  const bool is_plain = std::all_of(name.text.begin(), name.text.end(), [](char c) { return c >= ' ' && c <= '~'; });
  if (is_plain) return std::nullopt;
  return "contains characters that PostgreSQL replaces (it keeps only printable ASCII)";
}

bool SystemId::valid() const {
  return text.size() >= 10 && std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

std::string slot_name_of(const MemberName& name) {
  std::string slot;
  std::string_view rest = name.text;
  for (Character next; !rest.empty(); rest.remove_prefix(next.size)) {
    next = first_character(rest);
    const std::uint32_t point = next.point;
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
