// Reading one field of a JSON document, tolerantly.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/lsn.hpp"
#include "model/text.hpp"

namespace matriarch::store::layout {

// Decimal digits with blanks around them, and nothing else.
std::optional<std::uint64_t> decimal(std::string_view text);

// A JSON integer of 0 or more.
std::optional<std::uint64_t> natural(const boost::json::value& value);

// A JSON integer or a numeric text of 0 or more.
std::optional<std::uint64_t> natural_or_text(const boost::json::value& value);

using model::trimmed;

}  // namespace matriarch::store::layout
