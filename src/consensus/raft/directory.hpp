// The directory of Raft's own files: the options that it is opened with, and the configurations that are written into
// it from outside.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/raft/bridge.h"
#include "consensus/raft/member.hpp"

namespace matriarch::consensus::raft {

bridge_options bridge_options_of(const ReplicaSettings& settings);  // points into `settings`

// libraft's error names the file; this adds what an operator can do.
std::string cannot_use(const ReplicaSettings& settings, std::string_view error);

// Writes into a directory that was never used.
std::expected<void, std::string> write_first_configuration(const ReplicaSettings& settings,
                                                           const std::vector<Member>& members);
// Appends to the log of a directory that no process is using, after the quorum was lost.
std::expected<void, std::string> force_configuration(const ReplicaSettings& settings,
                                                     const std::vector<Member>& members);

}  // namespace matriarch::consensus::raft
