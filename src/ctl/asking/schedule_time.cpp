#include "ctl/asking/schedule_time.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <fmt/format.h>
#include <vector>

#include "ctl/asking/durations.hpp"
#include "ctl/asking/local_zone.hpp"
#include "model/letter_case.hpp"

namespace matriarch::ctl {
namespace {

using model::WrittenTime;
using std::chrono::microseconds;
using std::chrono::minutes;
using Parsed = std::expected<std::optional<WrittenTime>, std::string>;

constexpr std::size_t kLongest = 64;
constexpr std::chrono::days kFarthest{1'000'000};  // years of more than four digits cannot be written down

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::vector<std::string> words_of(std::string_view text) {
  std::vector<std::string> words;
  std::string word;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool is_between_digits = i > 0 && i + 1 < text.size() && is_digit(text[i - 1]) && is_digit(text[i + 1]);
    const bool is_separator = c == ' ' || c == '\t' || c == ',' || ((c == 'T' || c == 't') && is_between_digits);
    if (!is_separator) {
      word += model::lower(c);
    } else if (!word.empty()) {
      words.push_back(std::exchange(word, {}));
    }
  }
  if (!word.empty()) words.push_back(word);
  return words;
}

std::optional<int> number(std::string_view text) {
  int value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size() || text.starts_with('-')) return std::nullopt;
  return value;
}

// By the first format that reads all of the word. Names are English, since no locale is ever set.
std::optional<std::tm> read_as(const std::string& word, std::initializer_list<const char*> formats) {
  for (const char* format : formats) {
    if (std::tm parts{}; ::strptime(word.c_str(), format, &parts) == word.c_str() + word.size()) return parts;
  }
  return std::nullopt;
}

std::optional<std::chrono::local_days> date_of(int year, unsigned month, int day) {
  if (year < 1000 || year > 9999 || day < 1 || day > 31) return std::nullopt;
  const auto date = std::chrono::year{year} / std::chrono::month{month} / day;
  return date.ok() ? std::optional<std::chrono::local_days>(date) : std::nullopt;
}

// "4:32", "04:32:31", "4:32pm", "10am"; a bare number is none.
std::optional<microseconds> clock_of(const std::string& word) {
  const auto parts = read_as(word, {"%H:%M", "%H:%M:%S", "%I%p", "%I:%M%p", "%I:%M:%S%p"});
  if (!parts || parts->tm_sec > 59) return std::nullopt;
  return std::chrono::hours{parts->tm_hour} + minutes{parts->tm_min} + std::chrono::seconds{parts->tm_sec};
}

// The three numbers between two separators.
std::optional<std::array<int, 3>> three_numbers(std::string_view word, char separator) {
  std::array<int, 3> numbers{};
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const auto end = word.find(separator);
    const auto part = number(word.substr(0, end));
    if (!part || (end == std::string_view::npos) != (i == 2)) return std::nullopt;
    numbers[i] = *part;
    word.remove_prefix(end == std::string_view::npos ? word.size() : end + 1);
  }
  return numbers;
}

using Date = std::expected<std::optional<std::chrono::local_days>, std::string>;

// "2030-5-29", "2030/05/29", "29.05.2030"; nothing: the word is no date.
Date date_in_numbers(std::string_view word) {
  for (const char separator : {'-', '.', '/'}) {
    const auto parts = three_numbers(word, separator);
    if (!parts) continue;
    const auto [first, month, last] = *parts;
    const bool year_first = first > 31;
    if (separator != '.' && !year_first) return std::unexpected(std::string("the order of day and month is ambiguous; write the date as YYYY-MM-DD"));
    if ((year_first ? first : last) < 100) return std::unexpected(std::string("write the year with four digits"));
    const auto date = month < 1 || month > 12 ? std::nullopt : date_of(year_first ? first : last, static_cast<unsigned>(month), year_first ? last : first);
    if (!date) return std::unexpected(std::string("no such date"));
    return date;
  }
  return std::nullopt;
}

// "utc", "+2", "+0530", "-03:00".
std::optional<minutes> offset_of(std::string_view word) {
  if (word == "utc" || word == "gmt" || word == "z") return minutes{0};
  if (!word.starts_with('+') && !word.starts_with('-')) return std::nullopt;
  const int sign = word.front() == '-' ? -1 : 1;
  std::string digits(word.substr(1));
  if (digits.size() > 3 && digits[digits.size() - 3] == ':') digits.erase(digits.size() - 3, 1);
  const auto value = number(digits);
  if (!value || digits.empty() || digits.size() > 4) return std::nullopt;
  const int hours = digits.size() > 2 ? *value / 100 : *value, rest = digits.size() > 2 ? *value % 100 : 0;
  if (hours > 14 || rest > 59) return std::nullopt;
  return sign * (std::chrono::hours{hours} + minutes{rest});
}

bool is_local_zone(std::string word) {
  std::transform(word.begin(), word.end(), word.begin(), [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; });
  return is_local_abbreviation(word);
}

// The words of a time, in whatever order they came: "Wed May 29 04:32:00 UTC 2030", "29. May 2030 4:32 pm", "22:00 UTC".
class TimeWords {
 public:
  std::expected<void, std::string> read(const std::vector<std::string>& words) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      const std::string& word = words[i];
      const bool has_suffix = i + 1 < words.size() && (words[i + 1] == "am" || words[i + 1] == "pm");
      const auto date = date_in_numbers(word);
      if (!date) return std::unexpected(date.error());
      bool is_new = true;
      if (*date) is_new = put(date_, **date);
      else if (word == "today" || word == "tomorrow") is_new = put(days_ahead_, word == "tomorrow" ? 1 : 0);
      else if (const auto weekday = read_as(word, {"%a"})) is_new = put(weekday_, std::chrono::weekday{static_cast<unsigned>(weekday->tm_wday)});
      else if (const auto month = read_as(word, {"%b"})) is_new = put(month_, static_cast<unsigned>(month->tm_mon + 1));
      else if (const auto offset = offset_of(word)) is_new = put(offset_, *offset);
      else if (is_local_zone(word)) is_new = true;
      else if (const auto clock = clock_of(has_suffix ? word + words[i + 1] : word)) {
        is_new = put(clock_, *clock);
        if (has_suffix) ++i;
      } else if (const auto value = number(word.ends_with('.') ? word.substr(0, word.size() - 1) : word)) is_new = *value > 31 ? put(year_, *value) : put(day_, *value);
      else return std::unexpected(fmt::format("\"{}\" is not recognized{}", word, clock_ || date_ ? "; write the time zone as an offset, such as +02:00" : ""));
      if (!is_new) return std::unexpected(fmt::format("\"{}\" repeats a part of the date or time that was already given", word));
    }
    return {};
  }

  // `today`: where the time is meant.
  Date date(std::chrono::local_days today) const {
    if (month_ || day_ || year_) {
      if (!month_ || !day_ || !year_ || date_ || days_ahead_) return std::unexpected(std::string("a date needs a day, a month and a year"));
      const auto date = date_of(*year_, *month_, *day_);
      if (!date) return std::unexpected(std::string("no such date"));
      return checked(*date);
    }
    if (date_) return checked(*date_);
    if (days_ahead_) return checked(today + std::chrono::days{*days_ahead_});
    if (weekday_) return today + (*weekday_ - std::chrono::weekday{today});
    return std::nullopt;
  }
  const std::optional<microseconds>& clock() const { return clock_; }
  const std::optional<minutes>& offset() const { return offset_; }

 private:
  template <typename T>
  static bool put(std::optional<T>& place, T value) {
    if (place) return false;
    place = value;
    return true;
  }
  Date checked(std::chrono::local_days date) const {
    if (weekday_ && std::chrono::weekday{date} != *weekday_) return std::unexpected(std::string("the day of the week does not match the date"));
    return date;
  }

  std::optional<std::chrono::local_days> date_;
  std::optional<int> days_ahead_, day_, year_;
  std::optional<unsigned> month_;
  std::optional<std::chrono::weekday> weekday_;
  std::optional<microseconds> clock_;
  std::optional<minutes> offset_;
};

std::expected<WrittenTime, std::string> at_local(LocalTime local) {
  const auto moments = to_moments(local);
  if (moments.empty()) return std::unexpected(std::string("this time does not exist in the local time zone; add an offset, such as +02:00"));
  if (moments.size() > 1) return std::unexpected(std::string("this time occurs twice in the local time zone; add an offset, such as +02:00"));
  return WrittenTime{moments.front(), offset_at(moments.front())};
}

// "30m", "2h", "1d", "45s", "1h30m". A bare number would be a zone.
std::optional<microseconds> interval_of(std::string_view text) {
  if (text.empty() || !is_digit(text.front()) || !std::string_view("smhdn").contains(text.back()) || text.contains(' ')) return std::nullopt;
  const auto seconds = seconds_in(text);
  if (!seconds || std::chrono::duration<double>(*seconds) > kFarthest) return std::nullopt;
  return std::chrono::round<microseconds>(std::chrono::duration<double>(*seconds));
}

std::optional<WrittenTime> relative_or_epoch(std::string_view text, model::WallTime now) {
  if (text.starts_with('+')) {
    const auto interval = interval_of(text.substr(1));
    if (!interval) return std::nullopt;
    return WrittenTime{now + *interval, offset_at(now + *interval)};
  }
  if (!text.starts_with('@') || text.size() > 12) return std::nullopt;
  std::int64_t epoch = 0;
  const auto [end, error] = std::from_chars(text.data() + 1, text.data() + text.size(), epoch);
  if (error != std::errc{} || end != text.data() + text.size() || epoch < 0) return std::nullopt;
  const model::WallTime at{std::chrono::seconds{epoch}};
  return WrittenTime{at, offset_at(at)};
}

Parsed parse_in_words(std::string_view text, model::WallTime now) {
  const auto given = words_of(text);
  if (given.empty()) return std::unexpected(std::string("it is empty"));
  TimeWords words;
  if (const auto read = words.read(given); !read) return std::unexpected(read.error());
  const LocalTime there = words.offset() ? LocalTime{now.time_since_epoch() + *words.offset()} : to_local(now);
  const auto today = std::chrono::floor<std::chrono::days>(there);
  const auto date = words.date(today);
  if (!date) return std::unexpected(date.error());
  if (!*date && !words.clock()) return std::unexpected(std::string("it contains no date or time"));
  const LocalTime meant = LocalTime{date->value_or(today)} + words.clock().value_or(microseconds{0});
  if (words.offset()) return WrittenTime{model::WallTime{meant.time_since_epoch() - *words.offset()}, *words.offset()};
  const auto local = at_local(meant);
  if (!local) return std::unexpected(local.error());
  return *local;
}

// "... CET" on a machine in that zone: the local time.
std::string_view without_local_zone(std::string_view text) {
  const auto blank = text.rfind(' ');
  return blank != std::string_view::npos && is_local_abbreviation(text.substr(blank + 1)) ? text.substr(0, blank) : text;
}

std::string in_words(std::chrono::seconds distance) {
  const auto days = std::chrono::duration_cast<std::chrono::days>(distance).count();
  const std::chrono::hh_mm_ss clock{distance % std::chrono::days{1}};
  if (days) return fmt::format("{} d {} h", days, clock.hours().count());
  if (clock.hours().count()) return fmt::format("{} h {} min", clock.hours().count(), clock.minutes().count());
  if (clock.minutes().count()) return fmt::format("{} min", clock.minutes().count());
  return fmt::format("{} s", clock.seconds().count());
}

}  // namespace

Parsed parse_schedule(std::string_view text, model::WallTime now) {
  if (text.empty() || text == "now") return std::nullopt;
  if (text.size() > kLongest) return std::unexpected(std::string("it is too long"));
  if (const auto time = relative_or_epoch(text, now)) return *time;
  if (text.starts_with('+')) return std::unexpected(std::string("write a relative time as +45s, +10m, +1h30m or +2d; a time zone offset goes after the time"));
  text = without_local_zone(text);
  if (const auto iso = model::parse_written_time(text)) {
    if (iso->offset) return *iso;
    const auto local = at_local(LocalTime{iso->at.time_since_epoch()});
    if (!local) return std::unexpected(local.error());
    return *local;
  }
  return parse_in_words(text, now);
}

std::string explain_schedule(const WrittenTime& time, model::WallTime now) {
  const auto distance = std::chrono::duration_cast<std::chrono::seconds>(time.at > now ? time.at - now : now - time.at);
  return fmt::format("{} (local time {}, UTC {}), {}", model::format_timestamp(time.at, time.offset.value_or(minutes{0})), stamp(time.at),
                     model::format_timestamp(time.at, minutes{0}, ' ').substr(0, 19),
                     time.at >= now ? "in " + in_words(distance) : in_words(distance) + " ago");
}

std::string example_time(model::WallTime now) {
  std::string text = stamp(now + std::chrono::hours{1}).substr(0, 16);
  text[10] = 'T';
  return text;
}

}  // namespace matriarch::ctl
