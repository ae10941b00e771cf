// The directory of Raft's own files: what it is opened with, and the configurations that are written into it from
// outside.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/raft/bridge.h"
#include "consensus/raft/member.hpp"

namespace matriarch::consensus::raft {

bridge_options bridge_options_of(const ReplicaSettings& settings);  // points into `settings`

// libraft's own words name the file; this adds what an operator can do.
std::string cannot_use(const ReplicaSettings& settings, std::string_view error);

// Into a directory that was never used.
std::expected<void, std::string> write_first_configuration(const ReplicaSettings& settings,
                                                           const std::vector<Member>& members);
// Onto the log of a directory that no program uses (the quorum was lost).
std::expected<void, std::string> force_configuration(const ReplicaSettings& settings,
                                                     const std::vector<Member>& members);

}  // namespace matriarch::consensus::raft
