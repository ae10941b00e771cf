#include "settings/field.hpp"

#include <fmt/format.h>

#include "model/quantity.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

using model::Milliseconds;
using model::Settings;

std::string with_unit(Milliseconds time) {
  if (time.count() % 60'000 == 0 && time.count() != 0) return fmt::format("{}min", time.count() / 60'000);
  return time.count() % 1000 == 0 ? fmt::format("{}", time.count() / 1000) : fmt::format("{}ms", time.count());
}

}  // namespace

Field flag(At<bool> at) {
  return {[=](Reader& section, std::string_view key, Settings& settings) {
            at(settings) = section.flag(key, at(settings));
          },
          [=](Settings& settings) { return std::string(at(settings) ? "true" : "false"); }};
}

Field text(At<std::string> at) {
  return {[=](Reader& section, std::string_view key, Settings& settings) {
            at(settings) = section.text(key, at(settings));
          },
          at};
}

Field path(At<std::string> at) {
  return {[=](Reader& section, std::string_view key, Settings& settings) {
            at(settings) = section.path(key, at(settings));
          },
          at};
}

Field secret(At<std::string> at) {
  const auto read = [=](Reader& section, std::string_view key, Settings& settings) {
    if (section.has(key)) at(settings) = section.password(key);
  };
  return {read, at};
}

Field texts(At<std::vector<std::string>> at) {
  const auto read = [=](Reader& section, std::string_view key, Settings& settings) {
    if (section.has(key)) at(settings) = section.texts(key);
  };
  return {read, [](Settings&) { return std::string(); }};
}

Field mapping(At<std::map<std::string, std::string>> at) {
  const auto read = [=](Reader& section, std::string_view key, Settings& settings) {
    if (section.has(key)) at(settings) = section.mapping(key);
  };
  return {read, [](Settings&) { return std::string(); }};
}

Field megabytes(At<std::int64_t> at) {
  const auto read = [=](Reader& section, std::string_view key, Settings& settings) {
    constexpr std::int64_t kMostMegabytes = 1 << 30;
    at(settings) = section.number_from(key, at(settings) >> 20, 0, kMostMegabytes, "MB") << 20;
  };
  return {read, [=](Settings& settings) { return fmt::format("{}MB", at(settings) >> 20); }};
}

Field whole_seconds(At<Milliseconds> at, std::int64_t least) {
  constexpr std::int64_t kMostSeconds = 100'000'000;
  const auto shown = [=](Settings& settings) { return std::chrono::floor<std::chrono::seconds>(at(settings)).count(); };
  const auto read = [=](Reader& section, std::string_view key, Settings& settings) {
    at(settings) = std::chrono::seconds(section.number_from(key, shown(settings), least, kMostSeconds, "s"));
  };
  return {read, [=](Settings& settings) { return std::to_string(shown(settings)); }};
}

Field duration(At<Milliseconds> at, Milliseconds least, Milliseconds most) {
  const auto read = [=](Reader& section, std::string_view key, Settings& settings) {
    at(settings) = section.duration(key, at(settings), least, most);
  };
  return {read, [=](Settings& settings) { return with_unit(at(settings)); }};
}

Field period(At<Milliseconds> at, int most_days, bool may_be_never) {
  const auto read = [=](Reader& section, std::string_view key, Settings& settings) {
    constexpr Milliseconds kYear = std::chrono::days(365);
    const boost::json::value* value = section.find(key);
    const std::string text = value == nullptr     ? ""
                             : value->is_string() ? std::string(trimmed(value->get_string()))
                                                  : boost::json::serialize(*value);
    const auto count_in = [](std::string_view digits) {
      return digits.find_first_not_of("0123456789") == std::string_view::npos && digits.size() < 4
                 ? model::parse_integer(digits).value_or(0)
                 : 0;
    };
    const auto days = count_in(text),
               weeks = text.ends_with('w') ? count_in(trimmed(std::string_view(text).substr(0, text.size() - 1))) : 0;
    if (text == "never" && may_be_never) {
      at(settings) = {};
    } else if (weeks > 0 && std::chrono::weeks(weeks) <= kYear) {
      at(settings) = std::chrono::weeks(weeks);
    } else if (days > 0 && days <= most_days) {
      at(settings) = std::chrono::days(days);
      section.wrong(key, "has no unit", fmt::format("write {0}d, or {0}s if you mean seconds", days));
    } else {
      at(settings) = section.duration(key, at(settings), {}, kYear);
    }
  };
  return {read, [=](Settings& settings) { return with_unit(at(settings)); }};
}

}  // namespace matriarch::settings
