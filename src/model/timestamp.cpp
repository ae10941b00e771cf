#include "model/timestamp.hpp"

#include <algorithm>
#include <cctype>
#include <cstring>
#include <ctime>
#include <fmt/chrono.h>
#include <fmt/format.h>

namespace matriarch::model {
namespace {

using std::chrono::microseconds;
using std::chrono::minutes;

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_space(unsigned char c) { return std::isspace(c) != 0; }

// Takes the first of the formats that fits from the front of `rest`. strptime also reads numbers with digits left out, which ISO 8601 does not.
bool take(const char*& rest, std::initializer_list<std::pair<const char*, std::ptrdiff_t>> formats_with_sizes, std::tm& parts) {
  for (const auto& [format, size] : formats_with_sizes) {
    std::tm read = parts;
    const char* end = ::strptime(rest, format, &read);
    if (end == nullptr || end - rest != size || std::any_of(rest, end, is_space)) continue;
    parts = read;
    rest = end;
    return true;
  }
  return false;
}

std::optional<std::chrono::sys_days> day_of(const std::tm& parts) {
  const auto date = std::chrono::year(parts.tm_year + 1900) / (parts.tm_mon + 1) / parts.tm_mday;
  return date.ok() && date.year() >= std::chrono::year(1) ? std::optional<std::chrono::sys_days>(date) : std::nullopt;
}

}  // namespace

std::optional<WrittenTime> parse_written_time(std::string_view text) {
  const std::string whole(text.substr(0, text.find_last_not_of(' ') + 1));
  const char *rest = whole.c_str(), *end = rest + whole.size();
  const auto skip_blanks = [&] {
    const std::size_t blanks = std::strspn(rest, " ");
    rest += blanks;
    return blanks > 0;
  };
  std::tm parts{};
  skip_blanks();
  const auto day = take(rest, {{"%Y-%m-%d", 10}, {"%Y%m%d", 8}}, parts) ? day_of(parts) : std::nullopt;
  if (!day) return std::nullopt;
  if (rest == end) return WrittenTime{.at = *day};
  if (!take(rest, {{"T", 1}, {"t", 1}}, parts) && !skip_blanks()) return std::nullopt;
  const bool has_seconds = take(rest, {{"%H:%M:%S", 8}, {"%H%M%S", 6}}, parts);
  if (has_seconds ? parts.tm_sec > 59 : !take(rest, {{"%H:%M", 5}, {"%H%M", 4}}, parts)) return std::nullopt;
  WallTime at = *day + std::chrono::hours(parts.tm_hour) + minutes(parts.tm_min) + std::chrono::seconds(parts.tm_sec);
  if (has_seconds && (*rest == '.' || *rest == ',') && is_digit(rest[1])) {
    for (microseconds unit(100'000); is_digit(*++rest); unit /= 10) at += (*rest - '0') * unit;
  }
  skip_blanks();
  if (rest == end) return WrittenTime{.at = at};
  take(rest, {{"%z", 6}, {"%z", 5}, {"%z", 3}, {"Z", 1}, {"z", 1}, {"UTC", 3}, {"GMT", 3}}, parts);
  const minutes offset(parts.tm_gmtoff / 60);
  if (rest != end || std::chrono::abs(offset) >= std::chrono::days(1)) return std::nullopt;
  return WrittenTime{at - offset, offset};
}

std::optional<WallTime> parse_timestamp(std::string_view text) {
  const auto written = parse_written_time(text);
  if (!written || !written->offset) return std::nullopt;
  return written->at;
}

// Not gmtime, which takes off the leap seconds of a local zone such as right/UTC.
std::tm in_utc(WallTime time) {
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  return {.tm_sec = static_cast<int>(clock.seconds().count()), .tm_min = static_cast<int>(clock.minutes().count()), .tm_hour = static_cast<int>(clock.hours().count()),
          .tm_mday = static_cast<int>(unsigned(date.day())), .tm_mon = static_cast<int>(unsigned(date.month())) - 1, .tm_year = int(date.year()) - 1900,
          .tm_wday = static_cast<int>(std::chrono::weekday(day).c_encoding())};
}

std::string format_timestamp(WallTime time, minutes offset, char separator) {
  const auto micros = (time - std::chrono::floor<std::chrono::seconds>(time)).count();
  const auto distance = std::chrono::abs(offset).count();
  return fmt::format("{0:%Y-%m-%d}{1}{0:%H:%M:%S}{2}{3}{4:02}:{5:02}", in_utc(time + offset), separator, micros ? fmt::format(".{:06}", micros) : "",
                     offset < minutes{0} ? '-' : '+', distance / 60, distance % 60);
}

}  // namespace matriarch::model
