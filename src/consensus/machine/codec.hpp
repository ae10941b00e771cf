// Commands and outcomes as bytes: what stands in the log and goes between nodes.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "consensus/machine/command.hpp"
#include "consensus/machine/outcome.hpp"

namespace matriarch::consensus::machine {

// The first byte of every encoded command and outcome.
inline constexpr std::uint8_t kFormat = 1;

enum class DecodeError {
  kMalformed,  // no such command: damaged, or not ours
  kTooNew,     // a format this program does not know: it must stop rather than guess, or the copies would differ
};

std::string encode(const Command& command);
std::expected<Command, DecodeError> decode_command(std::string_view bytes);

std::string encode(const Outcome& outcome);
std::expected<Outcome, DecodeError> decode_outcome(std::string_view bytes);
std::size_t encoded_size(const Outcome& outcome);
// Same content, comparing stored keys by value.
bool equal(const Outcome& a, const Outcome& b);

}  // namespace matriarch::consensus::machine
