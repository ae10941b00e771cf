// Logical replication between the sides. Both have a publication and a slot, but only the inactive side subscribes.
//
// The inactive side's slot has no subscriber. We read it to detect writes on that side.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// SQL that defines `imported`: the rows of pg_class for the tables that are copied. It adds the columns `name`,
// `has_identity`, `spare_key` for a unique index that could be the replica identity, and `is_extensions` for a table
// that CREATE EXTENSION fills.
extern const char* const kWithImportedTables;

// Both sides publish the writable side's tables, and then the inactive side subscribes to them. Call publish() and
// subscribe() again for new tables.
void publish(Database& database);
bool is_followed(Database& database);
// The tables that first_copy has copied continue from their snapshots, and the subscription copies all others.
void subscribe(Database& database);
// Removes the tables from the subscription, or adds them again, which makes the subscription copy them.
void set_subscribed(Database& database, const Words& tables, bool are_wanted);
// Proves that the source can subscribe to this cluster.
void try_way_back(Database& database);
// Reverses replication after a cutover: drops the writable side's subscription, and starts the inactive side's
// subscription at the position of the cutover.
void turn_round(Database& database);

// Whether somebody has written on the inactive side. The result stays true until forget_strays().
bool has_strays(Database& database);
// Call this when the sides were found to be equal after the inactive side had reached `position`.
void forget_strays(Database& database, const std::string& position);
// Reports the state of replication to the inactive side, and keeps that side closed.
Replication watch(Sides& sides);

void unsubscribe(Database& database, Side side);
// Removes the slots, the publication and our schema, and restores the tables' replica identity.
void leave(Database& database, Side side);

}  // namespace matriarch::operations::importing
