// Logical replication across an upgrade: slots, subscriptions and replication origins.
//
// Their positions are valid only if nothing commits after they are read. So every session and worker is terminated
// first, and a lock keeps new ones from starting until the server has stopped. Connected consumers continue to read.
#pragma once

#include "operations/steps/server/private_server.hpp"
#include "operations/steps/upgrade/upgrade.hpp"

namespace matriarch::operations {

// What keeps the running primary's logical replication from being carried over, each with its remedy.
Words obstacles_in_replication(const Node& node);
// Makes and drops a slot with each plugin that is in use.
void try_replication_on(const Node& node, const PrivateServer& trial);

// Stops the primary once its logical slots are drained, and writes a note in the work directory on how to recreate
// everything. If that fails, the primary is stopped anyway, since only a restart brings back every terminated worker.
void drain_and_stop(const Upgrade& upgrade, const Words& members);
// Why the note is not valid for the stopped primary; empty if it is.
std::string objection_to_drain(const Upgrade& upgrade);
// Runs in the old data, from version 17 on, where pg_upgrade checks the slots itself. REQUIRES: there is no objection.
void move_drained_slots_to_the_end(const Upgrade& upgrade);
// Runs in the new data, on a PrivateServer. What pg_upgrade has carried over itself stays as it is.
void carry_replication_over(const Upgrade& upgrade, const Texts& settings);

}  // namespace matriarch::operations
