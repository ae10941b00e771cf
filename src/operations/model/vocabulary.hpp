// The types and helper functions that the whole module uses.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "model/failure.hpp"
#include "model/json_fields.hpp"

namespace matriarch::operations {

namespace json = boost::json;

using model::Failure;
using model::failure_of;
using model::must;

using Words = std::vector<std::string>;
using Texts = std::map<std::string, std::string>;
using Login = Texts;  // libpq's keywords
// A part of a configuration file, which is only passed on.
using Options = json::object;

inline bool has(const Words& words, const std::string& word) {
  return std::ranges::contains(words, word);
}

inline Words without(Words words, const Words& others) {
  std::erase_if(words, [&](const std::string& word) { return has(others, word); });
  return words;
}

inline bool mentions(std::string_view text, std::string_view part) {
  return text.contains(part);
}

inline std::string first_line(const std::string& text) {
  return text.substr(0, text.find('\n'));
}

template <typename Range>
std::string joined(const Range& items, std::string_view separator) {
  return fmt::format("{}", fmt::join(items, separator));
}

// Throws Failure with one line for each reason, if there are any.
inline void refuse_for(const Words& reasons) {
  if (!reasons.empty()) throw Failure(joined(reasons, "\n"));
}

using model::encode;
using model::name_of;

// As model::decode, but it throws Failure for a value of another type: no step may run on a guess.
template <typename T>
T decode(const json::object& object) {
  const json::value document = object;
  T value{};
  model::codec::Reader reader;
  reader.read(document, value);
  if (reader.misfit() != nullptr) {
    const std::string misfit = json::serialize(*reader.misfit());
    throw Failure("a document does not have the format that this version expects: " + misfit.substr(0, 40) +
                  " has an unexpected type or value");
  }
  return value;
}

}  // namespace matriarch::operations
