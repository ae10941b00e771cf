// The connection string of an import's source, as the operation's record stores it: complete, and without secrets.
#pragma once

#include <expected>

#include "operations/model/import_steps.hpp"

namespace matriarch::operations {

// Built from the value of --from. The error says what is wrong with that value.
std::expected<std::string, std::string> source_from_option(const std::string& text);

// Returns nullopt if the offer lists no member to connect to.
std::optional<std::string> source_from_offer(const SourceOffer& offer);

}  // namespace matriarch::operations
