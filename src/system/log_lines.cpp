#include "system/log_lines.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

namespace matriarch::system {
namespace {

// In `shape`, a 0 stands for any digit.
bool begins_like(std::string_view text, std::string_view shape) {
  const auto fits = [](char wanted, char c) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
  return text.size() >= shape.size() && std::equal(shape.begin(), shape.end(), text.begin(), fits);
}

std::string_view without_time_of_server(std::string_view line) {
  constexpr std::size_t kLongestZone = 10;
  for (const std::string_view shape : {"0000-00-00 00:00:00.000 ", "0000-00-00 00:00:00 "}) {
    if (!begins_like(line, shape)) continue;
    const std::string_view rest = line.substr(shape.size());
    const auto zone = rest.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ+-0123456789");
    // What follows pgBackRest's time is not a zone, but its process: "P00".
    const bool is_zone = zone >= 3 && zone <= kLongestZone && !begins_like(rest, "P00");
    return is_zone ? rest.substr(rest[zone] == ' ' ? zone + 1 : zone) : line;
  }
  return line;
}

void append_stamped(std::string& lines, std::string_view line, std::string_view stamp) {
  if (line.starts_with('\t'))
    lines.append(line);
  else
    lines.append(stamp).append(" ").append(without_time_of_server(line));
  lines += '\n';
}

}  // namespace

// Avoids <format> and strftime, which would double the size of the guardian.
std::string log_stamp(std::chrono::system_clock::time_point time) {
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(std::chrono::floor<std::chrono::milliseconds>(time - day));
  std::array<char, 96> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02u-%02u %02d:%02d:%02d.%03d UTC", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                static_cast<int>(clock.hours().count()), static_cast<int>(clock.minutes().count()),
                static_cast<int>(clock.seconds().count()), static_cast<int>(clock.subseconds().count()));
  return text.data();
}

std::string_view stamp_of_line(std::string_view line) {
  constexpr std::string_view kShape = "0000-00-00 00:00:00.000 UTC ";
  return begins_like(line, kShape) ? line.substr(0, kShape.size() - 1) : std::string_view();
}

std::string LogStamper::take(std::string_view bytes, std::string_view stamp) {
  std::string lines;
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, std::min(bytes.find('\n'), kLongestLogLine - unfinished_.size()));
    unfinished_.append(part);
    bytes.remove_prefix(part.size());
    if (bytes.empty()) break;
    append_stamped(lines, unfinished_, stamp);
    const bool has_ended = bytes.starts_with('\n');
    unfinished_ = has_ended ? "" : "\t";
    if (has_ended) bytes.remove_prefix(1);
  }
  return lines;
}

std::string LogStamper::finish(std::string_view stamp) {
  return unfinished_.empty() ? std::string() : take("\n", stamp);
}

}  // namespace matriarch::system
