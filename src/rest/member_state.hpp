// The state that this member reports, from one reading.
#pragma once

#include "model/member_state.hpp"
#include "rest/node_status.hpp"

namespace matriarch::rest {

model::MemberState state_of_member(const Reading& reading, const NodeStatus& status);

}  // namespace matriarch::rest
