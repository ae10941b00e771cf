// Durations on the command line.
#pragma once

#include <optional>
#include <string>

#include "ctl/asking/arguments.hpp"
#include "model/time.hpp"

namespace matriarch::ctl {

// PostgreSQL's units, "m" for minutes, and one after the other: "1h30m".
std::optional<double> seconds_in(std::string_view text);

// "1.5", "90s", "1m", "10min", "2h", "1h30m"; a usage error that names the option for anything else.
model::Milliseconds duration_of(const Arguments& arguments, const char* option, const std::optional<std::string>& text, model::Milliseconds preset);

}  // namespace matriarch::ctl
