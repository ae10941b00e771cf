// An operation in the store.
#pragma once

#include "operations/machines/orders.hpp"

namespace matriarch::operations {

// The store has two records, each for one operation at a time. Backups have their own, so that a backup does not delay
// a restore, and an upgrade that awaits a decision does not block backups.
enum class Lane { kCluster, kBackups };
Lane lane_of(const Operation& operation);

// Empty if there is no record.
const json::object& record_in(const model::Cluster& cluster, Lane lane);
// The store's key and its new content, with `record` placed in that lane.
std::pair<model::Ledger::Kind, model::Ledger> ledger_with(const model::Cluster& cluster, Lane lane,
                                                          const json::object& record);

// The record, with the summary that `status` reads (checks/operation.hpp).
json::object write_record(const Operation& operation);
// Returns nothing for an empty record. Throws Failure for a record that this version cannot continue.
std::optional<Operation> read_record(const json::object& record);

// The command that continues the operation, such as "restore --finish".
std::string command_of(const Operation& operation);

}  // namespace matriarch::operations
