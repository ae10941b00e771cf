#include "settings/saved_text.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <bit>
#include <boost/algorithm/string/replace.hpp>
#include <boost/locale/encoding_utf.hpp>
#include <vector>

#include "model/utf8.hpp"

namespace matriarch::settings {
namespace {

constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

struct Named {
  std::string_view bytes, name, escape;
};
constexpr std::array kOddBlanks{Named{"\xC2\xA0", "a no-break space (U+00A0)", "\\u00a0"},
                                Named{"\xE2\x80\x87", "a figure space (U+2007)", "\\u2007"},
                                Named{"\xE2\x80\xAF", "a narrow no-break space (U+202F)", "\\u202f"},
                                Named{"\xE3\x80\x80", "an ideographic space (U+3000)", "\\u3000"},
                                Named{"\xE2\x80\x8B", "a zero-width space (U+200B)", "\\u200b"},
                                Named{"\xE2\x81\xA0", "a word joiner (U+2060)", "\\u2060"},
                                Named{"\xEF\xBB\xBF", "a byte-order mark (U+FEFF)", "\\ufeff"}};

std::optional<std::string> from_utf16(std::string_view bytes, bool is_little) {
  // Single-byte text that was appended with `>>` would decode as Chinese characters.
  if (bytes.size() % 2 != 0 || bytes.substr(bytes.rfind('\0') + 1).contains(": ")) return std::nullopt;
  std::u16string units(bytes.size() / 2, 0);
  bytes.copy(reinterpret_cast<char*>(units.data()), bytes.size());
  if (is_little != (std::endian::native == std::endian::little))
    std::ranges::transform(units, units.begin(), std::byteswap<char16_t>);
  try {
    return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {
    return std::nullopt;
  }
}

std::string_view line_at(std::string_view text, int line) {
  for (; line > 1; --line) {
    const auto end = text.find('\n');
    if (end == std::string_view::npos) return {};
    text.remove_prefix(end + 1);
  }
  return text.substr(0, text.find('\n'));
}

std::optional<std::string> cause_in_structure(std::string_view line) {
  const auto first = line.find_first_not_of(" \t");
  if (first == std::string_view::npos || line[first] == '#') return std::nullopt;
  if (line.starts_with("```")) return "is a Markdown code fence, not YAML: remove it";
  if (line.substr(0, first).contains('\t')) return "is indented with a tab: YAML requires spaces";
  const auto odd = find_odd_blank(line);
  if (odd && (odd->at == first || (odd->at > 0 && (line[odd->at - 1] == ':' || line[odd->at - 1] == '-')))) {
    return fmt::format("has {} where YAML requires an ordinary space", odd->name);
  }
  return std::nullopt;
}

// Detects a value that begins with one of YAML's indicator characters.
std::optional<std::string> cause_in_value(std::string_view line) {
  for (std::size_t at = 0; at + 1 < line.size(); ++at) {
    const bool begins_value = (at > 0 && line[at] == ' ' && std::string_view(":-,").contains(line[at - 1])) ||
                              line[at] == '[' || line[at] == '{';
    if (begins_value && std::string_view("%@`*&!|>").contains(line[at + 1])) {
      return fmt::format("has a value that begins with {}: put it in quotes", line[at + 1]);
    }
  }
  return std::nullopt;
}

// "name:db1"
std::optional<std::string> cause_after_key(std::string_view line) {
  const auto first = line.find_first_not_of(' ');
  const auto end = line.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_", first);
  if (end == first || end == std::string_view::npos || line[end] != ':') return std::nullopt;
  if (end + 1 == line.size() || line[end + 1] == ' ' || line[end + 1] == '\t') return std::nullopt;
  return "lacks a space after the colon";
}

}  // namespace

// YAML allows no control characters, and yaml-cpp treats one of them as the end of the file.
std::optional<TextMistake> find_mistake(std::string_view text) {
  int line = 1;
  for (model::Character next; !text.empty(); text.remove_prefix(next.size)) {
    next = model::first_character(text);
    const std::uint32_t c = next.point;
    if (c == '\n') ++line;
    if ((c < 0x20 && c != '\n' && c != '\r' && c != '\t') || c == 0x7F)
      return TextMistake{line, fmt::format("contains a control character (0x{:02x})", c),
                         c == 0 ? "the file may be in UTF-32: save it as UTF-8" : ""};
    if (!next.is_valid) return TextMistake{line, "is not valid UTF-8", "save the file as UTF-8"};
  }
  return std::nullopt;
}

std::expected<std::string, TextMistake> read_saved_text(std::string_view bytes) {
  std::string text(bytes);
  // See YAML 1.2, section 5.2. yaml-cpp cannot do this, because it would drop what follows a lone carriage return, and
  // replace invalid sequences.
  if (const auto start = bytes.substr(0, 2);
      start == "\xFF\xFE" || start == "\xFE\xFF" || std::ranges::count(start, '\0') == 1) {
    const auto decoded = from_utf16(bytes, start[0] == '\xFF' || start.back() == '\0');
    if (!decoded)
      return std::unexpected(TextMistake{0, "begins as UTF-16, but is not valid UTF-16 throughout: save it as UTF-8"});
    text = *decoded;
  }
  if (text.starts_with(kUtf8Mark)) text.erase(0, kUtf8Mark.size());
  boost::replace_all(text, "\r\n", "\n");
  std::ranges::replace(text, '\r', '\n');
  if (auto mistake = find_mistake(text)) return std::unexpected(std::move(*mistake));
  return text;
}

std::optional<OddBlank> find_odd_blank(std::string_view text, std::size_t from) {
  std::optional<OddBlank> first;
  for (const auto& [bytes, name, escape] : kOddBlanks) {
    const auto at = text.find(bytes, from);
    if (at != std::string_view::npos && (!first || at < first->at)) first = OddBlank{at, bytes.size(), name, escape};
  }
  return first;
}

std::optional<std::string> why_not_meant_so(std::string_view text) {
  for (const std::string_view quote : {"\"", "'", "\u201c", "\u201e", "\u2018"}) {
    if (text.starts_with(quote)) return "begins with a quotation mark, which is treated as part of the value";
  }
  if (text.starts_with('$') || text.contains("${")) {
    return "is used literally: variables in it are not expanded";
  }
  if (const auto odd = find_odd_blank(text)) return fmt::format("contains {}", odd->name);
  return std::nullopt;
}

std::optional<std::string> likely_cause(std::string_view text, int line) {
  // The parser stops where the error becomes apparent, which may be a line or two after its cause.
  std::vector<int> nearest;
  for (const int distance : {0, -1, 1, -2}) {
    if (line + distance > 0) nearest.push_back(line + distance);
  }
  for (const auto& look : {cause_in_structure, cause_in_value, cause_after_key}) {
    for (const int number : nearest) {
      if (const auto cause = look(line_at(text, number))) return fmt::format("line {} {}", number, *cause);
    }
  }
  return std::nullopt;
}

}  // namespace matriarch::settings
