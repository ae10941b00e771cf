// Whether the candidate of a switchover would be promoted quickly, if the primary stopped now.
#pragma once

#include "model/memory.hpp"
#include "model/peer.hpp"

namespace matriarch::succession {

// Empty: it has caught up.
std::string why_behind(const model::CatchUp& catch_up, const model::PeerStatus& answer);
// Its replay has little left to do, and no session holds it.
bool keeps_up(const model::PeerStatus& answer);

}  // namespace matriarch::succession
