#include "routers/quoting.hpp"

#include <fmt/format.h>

namespace matriarch::routers {

std::string double_quoted(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\n') {
      quoted += "\\n";
    } else if (byte < 0x20 || byte == 0x7f) {
      quoted += fmt::format("\\x{:02x}", byte);
    } else {
      if (c == '"' || c == '\\') quoted += '\\';
      quoted += c;
    }
  }
  return quoted + '"';
}

std::string single_quoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') quoted += c;
    quoted += c;
  }
  return quoted + "'";
}

// systemd.service(5), "Command lines"
std::string unit_line(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) {
    std::string plain;
    for (const char c : word) plain.append(c == '%' || c == '$' ? 2 : 1, c);
    line += (line.empty() ? "" : " ") + (word.find_first_of(" \t\"'\\;") == word.npos ? plain : double_quoted(plain));
  }
  return line;
}

}  // namespace matriarch::routers
