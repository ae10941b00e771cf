// Makes a table of the restored copy in the living cluster, in one transaction.
//
// It is built in staging schemas, compared, given its rights, and only then moved to its place. Until the commit nobody
// sees any of that, and no living table is locked against its writers.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/table/original.hpp"

namespace matriarch::operations::one_table {

// The application_name of its session in the living cluster.
inline constexpr const char* kTransferSession = "Matriarch restore --table";

// Throws Failure, and then the living cluster is as it was, unless its server has ended during the commit.
RestoredTable transfer(const Node& node, const PrivateServer& server, const Original& original,
                       const TableOrder& order);

}  // namespace matriarch::operations::one_table
