// The parts of `rotate-password` that `rotate-secrets` uses. The operation is a Rotation or a Renewal.
#pragma once

#include "operations/machines/state_machine.hpp"

namespace matriarch::operations::rotation {

// Ends the operation unless every member can receive new passwords. Records the users and the participants.
Rows check_logins();
// A complete rotation as one phase, which a new coordinator starts from the beginning.
Rows change_passwords();
// Throws Failure for a member to which no secret may be sent.
void require_safe_way(const Turn& turn, const std::string& member);

}  // namespace matriarch::operations::rotation
