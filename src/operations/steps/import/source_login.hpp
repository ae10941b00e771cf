// The connection string of an import's source as it goes on record: complete, and without a secret.
#pragma once

#include <expected>

#include "operations/model/import_steps.hpp"

namespace matriarch::operations {

// From what the operator has given as --from. The error says what is wrong with it.
std::expected<std::string, std::string> source_from_option(const std::string& text);

// Nothing: the offer names no member that can be connected to.
std::optional<std::string> source_from_offer(const SourceOffer& offer);

}  // namespace matriarch::operations
