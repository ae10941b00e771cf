// The rows that a restore and a major upgrade share, to take the cluster out of service and bring it back.
#pragma once

#include "operations/machines/members.hpp"

namespace matriarch::operations {

// For an operation that replaces the data of every member. REQUIRES: the members are noted.
Rows require_everybody();
// A standby restarts to get its copy of a new logical slot, which would fail a check that queries its server.
Rows await_slot_copies();
// False once the operator has excluded the primary with --without.
bool has_primary(const Operation& operation);
// The candidates for primary at the end of a rollback: the former primary, or all members if it was excluded.
Words primary_or_all(const Turn& turn);

// Runs the startup test on these members. Every path that stops servers begins with this.
Rows try_servers(Whom whom, TrialOrder (*order)(const Turn&) = nullptr);

Rows forbid_failover();
// Stops the primary first, so that the standbys get all its WAL. `stop_primary` passes its result to note_stop().
Rows stop_servers(Rows stop_primary);
void note_stop(Turn& turn, const Stopped& stopped);
StopOrder stop_order(const Turn& turn);
Rows hold_members();
// Follows stop_servers(). A server could start until the members are held, so this checks again that none has more WAL
// than the primary.
Rows hold_stopped_members();
// Runs before held standbys get other data or are released, because one of them may have been promoted manually.
Rows keep_promoted_data(Whom whom);
// REQUIRES: every member is held.
Rows reset_store(NewSystem (*system)(const Turn&));
// Ends the pause after reset_store().
Rows end_pause();
// Ends the pause when the store has not been reset, and so still has the members' WAL positions.
Rows allow_failover();

// Starts the held primary directly as a primary, and releases it. A start as a standby would empty its unlogged tables.
// Leaves `starts_in_pause` false if the server did not stop cleanly or the pause has ended: release_to_lead() then
// starts it.
Rows start_primary_in_pause();
// The same for a rollback, in which the primary may not be held yet.
Rows start_old_primary_in_pause(const Condition& is_stopped);
// Releases these members, and ends when one of them is running as the primary.
Rows release_to_lead(Whom whom);
// Releases these members, and ends when they are streaming, or after a minute.
Rows release_to_follow(Whom whom);
Rows await_streaming(Whom whom);
// The phase that releases the members that were unreachable at their turn. It waits for them to return.
Stage late_members(Way way);
// What those members must do before their release. This is a separate phase because a phase may be repeated, and a
// member that has been released rejects these steps.
Stage prepare_late_members(Way way, Rows rows);
// A failed backup is only a warning, since the cluster is online. `status` continues to report it.
Rows take_first_backup();
void go_back_for(Turn& turn, const std::string& failure);

}  // namespace matriarch::operations
