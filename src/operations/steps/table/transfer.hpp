// Recreates a table of the temporary instance in the live cluster, in one transaction.
//
// The table is built in staging schemas, compared, moved into place and given its privileges. Until the commit no other
// session sees any of this, and no live table is locked against its writers.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/table/original.hpp"

namespace matriarch::operations::one_table {

// The application_name of the transfer's session in the live cluster.
inline constexpr const char* kTransferSession = "Matriarch restore --table";

// Throws Failure. The live cluster is then unchanged, unless its server stopped during the commit.
RestoredTable transfer(const Node& node, const PrivateServer& server, const Original& original,
                       const TableOrder& order);

}  // namespace matriarch::operations::one_table
