// Decodes a YAML file as editors save it, and finds the likely causes of parser errors.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace matriarch::settings {

// An error in a text, with its line number (starting at 1; 0 means the whole text).
struct TextMistake {
  int line = 0;
  std::string text;
  std::string remedy = {};
};

// Finds the first control character or invalid UTF-8 sequence, in a text that is used without conversion.
std::optional<TextMistake> find_mistake(std::string_view text);

// Accepts UTF-16, a byte-order mark, and the line endings of Windows and classic Mac OS. Control characters are
// refused.
std::expected<std::string, TextMistake> read_saved_text(std::string_view bytes);

// A character that an editor shows as a space or not at all, but that YAML treats as a letter. find_odd_blank() returns
// the first one at or after `from`.
struct OddBlank {
  std::size_t at = 0, size = 0;
  std::string_view name, escape;  // "a no-break space (U+00A0)", "\u00a0"
};
std::optional<OddBlank> find_odd_blank(std::string_view text, std::size_t from = 0);

// Detects a name or path that contains something that a shell or an editor should have removed: quotes, a variable, or
// an unusual space.
std::optional<std::string> why_not_meant_so(std::string_view text);

// The likely cause of a YAML error near this line: a tab or an unusual space in the structure, or a value that needs
// quotes.
std::optional<std::string> likely_cause(std::string_view text, int line);

}  // namespace matriarch::settings
