// An operation in the store.
#pragma once

#include "operations/machines/orders.hpp"

namespace matriarch::operations {

// The store has two records, each for one operation at a time. Backups have their own, so that a backup does not keep a
// restore waiting, nor an upgrade that waits for a decision a backup.
enum class Lane { kCluster, kBackups };
Lane lane_of(const Operation& operation);

// Empty: there is none.
const json::object& record_in(const model::Cluster& cluster, Lane lane);
// The key of the store, and its new content, by which that lane gets that record.
std::pair<model::Ledger::Kind, model::Ledger> ledger_with(const model::Cluster& cluster, Lane lane,
                                                          const json::object& record);

// The record, with the summary that `status` reads (checks/operation.hpp).
json::object write_record(const Operation& operation);
// Nothing for an empty record. Throws Failure for one that this version cannot go on with.
std::optional<Operation> read_record(const json::object& record);

// The command that goes on with the operation, as "restore --finish".
std::string command_of(const Operation& operation);

}  // namespace matriarch::operations
