// How the value of a key becomes a field of model::Settings. The field's initializer is the only definition of the
// default.
#pragma once

#include <algorithm>
#include <functional>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/settings.hpp"
#include "settings/reader.hpp"

// Where a field lies: AT(log.dir).  NOLINTNEXTLINE(bugprone-macro-parentheses): it is no expression
#define AT(field) +[](model::Settings& settings) -> auto& { return settings.field; }

namespace matriarch::settings {

template <typename T>
using At = T& (*)(model::Settings&);

struct Field {
  // Leaves the field unchanged if the section lacks the key.
  std::function<void(Reader& section, std::string_view key, model::Settings&)> read;
  std::function<std::string(model::Settings&)> shown;  // as a user would write it
  explicit operator bool() const { return static_cast<bool>(read); }
};

Field flag(At<bool> at);
Field text(At<std::string> at);
Field path(At<std::string> at);
Field secret(At<std::string> at);
Field texts(At<std::vector<std::string>> at);
Field mapping(At<std::map<std::string, std::string>> at);
Field megabytes(At<std::int64_t> at);  // the field is in bytes; the value may have another unit
Field whole_seconds(At<model::Milliseconds> at, std::int64_t least = 0);
Field duration(At<model::Milliseconds> at, model::Milliseconds least, model::Milliseconds most);
// An interval of a schedule, which also accepts "2w" and "never". A bare number up to `most_days` almost certainly
// means days, so it is read as days and reported.
Field period(At<model::Milliseconds> at, int most_days, bool may_be_never = true);

// A value above `enough` is clamped to `enough`.
template <typename T>
Field number(At<T> at, std::int64_t least = 0,
             std::int64_t enough = std::min<std::uint64_t>(std::numeric_limits<T>::max(), 1ull << 62)) {
  return {[=](Reader& section, std::string_view key, model::Settings& settings) {
            at(settings) =
                static_cast<T>(section.number_from(key, static_cast<std::int64_t>(at(settings)), least, enough));
          },
          [=](model::Settings& settings) { return std::to_string(at(settings)); }};
}

// One of a few case-insensitive words, each with the value that it stands for.
template <typename T>
Field word(At<T> at, std::vector<std::pair<std::string_view, T>> words) {
  const auto shown = [=](model::Settings& settings) {
    const auto found = std::ranges::find_if(words, [&](const auto& row) { return row.second == at(settings); });
    return std::string(found->first);
  };
  return {[=](Reader& section, std::string_view key, model::Settings& settings) {
            std::vector<std::string_view> names;
            for (const auto& [name, value] : words) names.push_back(name);
            const std::string given = section.word(key, shown(settings), names);
            for (const auto& [name, value] : words) {
              if (name == given) at(settings) = value;
            }
          },
          shown};
}

// Makes T the store in use, and returns its settings.
template <typename T>
T& store_as(model::Settings& settings) {
  T* present = std::get_if<T>(&settings.store);
  return present != nullptr ? *present : settings.store.emplace<T>();
}

}  // namespace matriarch::settings
