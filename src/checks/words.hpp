// Phrases that several rows share.
#pragma once

#include <cstdint>
#include <string>

#include "checks/facts.hpp"

namespace matriarch::checks {

// "0 B", "7.4 MB", "1.2 GB".
std::string bytes_text(std::uint64_t bytes);

// "PostgreSQL is starting", "PostgreSQL's start failed".
std::string state_of(const MemberFacts& member);
// ": " and the server's own words, if it has any.
std::string complaint_of(const MemberFacts& member);

}  // namespace matriarch::checks
