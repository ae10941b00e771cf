// The state machines, and what commands need to know about each kind of operation.
#pragma once

#include "operations/machines/state_machine.hpp"

namespace matriarch::operations {

StateMachine rolling_machine();
StateMachine restore_machine();
StateMachine upgrade_machine();
StateMachine backup_machine();
StateMachine rotation_machine();
StateMachine store_move_machine();
StateMachine import_machine();
StateMachine renewal_machine();
StateMachine site_move_machine();
StateMachine site_follow_machine();

// "15.7" -> 150007. Returns 0 for an invalid version.
std::int64_t version_number(const std::string& text);
// "restore point 'x'", a time, or an LSN.
std::string target_text(const RecoveryTarget& target);
// The kind of store that this section of a member's configuration file selects.
model::StoreKind kind_of_section(const std::string& section);

// Throws Failure if another member is running as the primary.
void require_host_of_restore(const model::Cluster& cluster, const std::string& member);

}  // namespace matriarch::operations
