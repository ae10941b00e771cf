// An operation in the store.
#pragma once

#include "operations/tables/orders.hpp"

namespace matriarch::operations {

// One operation at a time in each. A backup has its own, so that it keeps no restore waiting, and an upgrade that waits
// for a decision no backup.
enum class Lane { kCluster, kBackups };
Lane lane_of(const Operation& operation);

// Empty: there is none.
const json::object& record_in(const model::Cluster& cluster, Lane lane);
// What is to be written for that.
std::pair<model::Ledger::Kind, model::Ledger> ledger_with(const model::Cluster& cluster, Lane lane,
                                                          const json::object& record);

// With what `status` and earlier releases read of it (checks/operation.hpp).
json::object write_record(const Operation& operation);
// Nothing for an empty one. That of a release whose commands drove stays attached. Throws Failed.
std::optional<Operation> read_record(const json::object& record);

// The words that go on with it.
std::string command_of(const Operation& operation);

}  // namespace matriarch::operations
