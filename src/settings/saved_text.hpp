// The text of a YAML file as editors save it, and the causes of what a parser finds wrong in it.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace matriarch::settings {

// What is wrong in a text, and in which line (from 1; 0: in all of it).
struct TextMistake {
  int line = 0;
  std::string text;
  std::string remedy = {};
};

// The first control character, or the first bytes that are no UTF-8. For a text that is used as it is, without
// conversion.
std::optional<TextMistake> find_mistake(std::string_view text);

// Understands UTF-16, a byte-order mark, and the line ends of Windows and of old Macs. Control characters are refused.
std::expected<std::string, TextMistake> read_saved_text(std::string_view bytes);

// What an editor shows as a blank, or not at all, and YAML takes for a letter; the first one at or after `from`.
struct OddBlank {
  std::size_t at = 0, size = 0;
  std::string_view name, escape;  // "a no-break space (U+00A0)", "\u00a0"
};
std::optional<OddBlank> find_odd_blank(std::string_view text, std::size_t from = 0);

// A name or a path with something in it that a shell or an editor was to take away: quotes, a variable, an odd blank.
std::optional<std::string> why_not_meant_so(std::string_view text);

// What may have led a YAML parser astray near this line: a tab or an odd blank where structure is meant, a value that
// wants quotes.
std::optional<std::string> likely_cause(std::string_view text, int line);

}  // namespace matriarch::settings
