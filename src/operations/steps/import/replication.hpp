// Logical replication between the sides. Both have a publication and a slot, and only the closed one subscribes.
//
// The closed side's slot has no subscriber. We read it: it shows whether somebody has written there.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// SQL that gives the name `imported` to the rows of pg_class whose tables are copied. Each has these too: `name`,
// `has_identity`, `spare_key` for a unique index that could be the identity, and `is_extensions` for one that CREATE
// EXTENSION fills.
extern const char* const kWithImportedTables;

// Both sides publish the open side's tables, and then the closed one subscribes to them. Call both again for new
// tables.
void publish(Database& database);
bool is_followed(Database& database);
// The tables of first_copy go on from where that has left them, and the subscription copies all others.
void subscribe(Database& database);
// Takes those tables out of the subscription, or puts them in again, for which they are copied.
void set_subscribed(Database& database, const Words& tables, bool are_wanted);
// Proves that the source can subscribe to this cluster.
void try_way_back(Database& database);
// After a cut: the open side's subscription ends, and that of the closed side begins at the cut.
void turn_round(Database& database);

// Whether somebody has written on the closed side. It stays so until forget_strays().
bool has_strays(Database& database);
// The sides were found equal after the closed one had reached that position.
void forget_strays(Database& database, const std::string& position);
// Says how the closed side follows, and keeps it closed.
Replication watch(Sides& sides);

void unsubscribe(Database& database, Side side);
// Removes slots, publication and our schema, and gives tables their replica identity back.
void leave(Database& database, Side side);

}  // namespace matriarch::operations::importing
