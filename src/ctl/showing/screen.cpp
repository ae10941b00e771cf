#include "ctl/showing/screen.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <sstream>

#include "ctl/showing/text_width.hpp"
#include "ctl/showing/visible_stream.hpp"

namespace matriarch::ctl {
namespace {

// Below this width, one word per line would be worse than the terminal's own breaks.
constexpr std::size_t kNarrowest = 40;
constexpr std::size_t kIndent = 11;  // of the texts of `status`

std::string_view colour_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::kOk:
      return "\x1b[1;32m";
    case Verdict::kWarn:
      return "\x1b[1;33m";
    case Verdict::kUnknown:
      return "\x1b[1;35m";
    default:
      return "\x1b[1;31m";
  }
}

std::string wrapped_line(const std::string& line, std::size_t width, std::size_t indent) {
  if (text_width(line) <= width) return line;
  std::string text;
  std::size_t column = 0;
  for (std::size_t begin = 0; begin < line.size();) {
    // A word with the blanks before it.
    const std::size_t letter = std::min(line.find_first_not_of(' ', begin), line.size());
    const std::size_t end = std::min(line.find(' ', letter), line.size());
    std::string word = line.substr(begin, end - begin);
    if (column > indent && column + text_width(word) > width) {
      text += "\n" + std::string(indent, ' ');
      column = indent;
      word = line.substr(letter, end - letter);
    }
    text += word;
    column += text_width(word);
    begin = end;
  }
  return text;
}

}  // namespace

Screen screen_of(const Streams& streams, const std::map<std::string, std::string>& environment) {
  if (!streams.out_is_terminal) return {};
  winsize size{};
  const bool is_known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col >= kNarrowest;
  const auto no_colours = environment.find("NO_COLOR"), terminal = environment.find("TERM");
  return {.width = is_known ? size.ws_col : std::size_t{0},
          .has_colours = (no_colours == environment.end() || no_colours->second.empty()) &&
                         terminal != environment.end() && terminal->second != "dumb",
          .height = size.ws_row};
}

std::string wrapped(const std::string& text, std::size_t width, std::size_t indent) {
  if (width == 0) return text;
  std::istringstream lines(text);
  std::string result;
  bool is_command = false;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(std::string(indent, ' ')))
      is_command = line.starts_with(std::string("  ") + kLabelOfSteps + " ");
    result += (is_command ? line : wrapped_line(line, width, indent)) + "\n";
  }
  return result;
}

void print_report(std::ostream& out, const std::string& report, Verdict verdict, const Screen& screen) {
  const std::string text = wrapped(report, screen.width, kIndent);
  const std::string word(to_text(verdict));
  const auto at = screen.has_colours ? text.find("  " + word + " ") : std::string::npos;
  if (at == std::string::npos) {
    out << text;
    return;
  }
  out << text.substr(0, at + 2);
  write_as_is(out, colour_of(verdict));
  out << word;
  write_as_is(out, "\x1b[0m");
  out << text.substr(at + 2 + word.size());
}

}  // namespace matriarch::ctl
