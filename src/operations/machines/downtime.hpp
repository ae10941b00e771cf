// The rows that a restore and a major upgrade share: out of service, and back in.
#pragma once

#include "operations/machines/members.hpp"

namespace matriarch::operations {

// For an operation that replaces the data of every member. REQUIRES: the members are noted.
Rows require_everybody();
// A standby restarts for its copy of a new logical slot, which would fail a check that asks its server.
Rows await_slot_copies();
// False once the operator has left the primary out with --without.
bool has_primary(const Operation& operation);
// Who may lead at the end of a way back: the primary, or all members if it was left out.
Words primary_or_all(const Turn& turn);

// Tries whether a server would start on those members. Every way that stops servers begins with this.
Rows try_servers(Whom whom, TrialOrder (*order)(const Turn&) = nullptr);

Rows forbid_failover();
// The primary first, so that the standbys get all its WAL. `stop_primary` takes its answer by note_stop().
Rows stop_servers(Rows stop_primary);
void note_stop(Turn& turn, const Stopped& stopped);
StopOrder stop_order(const Turn& turn);
Rows hold_members();
// Follows stop_servers(). Only once the members are held can no server start, so this proves anew that none has more
// WAL than the primary.
Rows hold_stopped_members();
// Before held standbys get other data, or are released to follow: somebody may have promoted one.
Rows keep_promoted_data(Whom whom);
// REQUIRES: every member is held.
Rows reset_store(NewSystem (*system)(const Turn&));
// Ends the pause after reset_store().
Rows end_pause();
// Ends the pause where the store has not been reset, and so still knows who has which WAL.
Rows allow_failover();

// Starts the held primary without a time as a standby, which would empty its unlogged tables, and releases it. Leaves
// `starts_in_pause` false if it has not stopped cleanly, or the pause has ended: release_to_lead() starts it then.
Rows start_primary_in_pause();
// The same on the way back, where it may not be held yet.
Rows start_old_primary_in_pause(const Condition& is_stopped);
// Releases these members, and ends when one of them serves as the primary.
Rows release_to_lead(Whom whom);
// Releases these members, and ends when they stream, or after a minute.
Rows release_to_follow(Whom whom);
Rows await_streaming(Whom whom);
// The phase that releases the members which were silent at their turn. It waits for their return.
Stage late_members(Way way);
// What those members must do before that. It is a phase of its own, because a phase may begin again, and a member that
// has been released refuses these steps.
Stage prepare_late_members(Way way, Rows rows);
// If the backup fails there is only a warning, for the cluster serves. `status` keeps it in view.
Rows take_first_backup();
void go_back_for(Turn& turn, const std::string& failure);

}  // namespace matriarch::operations
