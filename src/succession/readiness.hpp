// Whether the candidate of a switchover would be promoted quickly, if the primary stopped now.
#pragma once

#include "model/memory.hpp"
#include "model/peer.hpp"

namespace matriarch::succession {

// Empty if the candidate has caught up.
std::string why_behind(const model::CatchUp& catch_up, const model::PeerStatus& answer);
// The member has little WAL left to replay, and no session blocks its replay.
bool keeps_up(const model::PeerStatus& answer);

}  // namespace matriarch::succession
