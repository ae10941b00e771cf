// Sizes and times as an operator reads them.
#pragma once

#include <cstdint>
#include <string>

#include "model/time.hpp"

namespace matriarch::checks {

// "1.3 s", "12 s".
std::string seconds_text(model::Milliseconds duration);

// The one format in which an operator reads a time: "2030-03-04 10:52:27 UTC". It has milliseconds where the order of
// close times matters.
enum class Precision { kSeconds, kMilliseconds };
std::string time_text(model::WallTime time, Precision precision = Precision::kSeconds);
// Converts each ISO 8601 time in a sentence to that format. Members and records give their times in ISO 8601.
std::string with_plain_times(std::string text, Precision precision = Precision::kSeconds);

// "0 B", "7.4 MB", "1.2 GB".
std::string bytes_text(std::uint64_t bytes);

}  // namespace matriarch::checks
