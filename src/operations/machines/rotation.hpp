// What `rotate-secrets` takes from `rotate-password`. The operation is a Rotation or a Renewal.
#pragma once

#include "operations/machines/state_machine.hpp"

namespace matriarch::operations::rotation {

// Ends the operation unless every member can learn new passwords. Notes the users, and who takes part.
Rows check_logins();
// All of a rotation as one phase, which a new driver begins anew.
Rows change_passwords();
// Throws Failure for a member to which no secret may be sent.
void require_safe_way(const Turn& turn, const std::string& member);

}  // namespace matriarch::operations::rotation
