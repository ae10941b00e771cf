// Whether the repository has every file that a backup's manifest names.
#pragma once

#include "operations/steps/backup/pgbackrest_program.hpp"
#include "operations/steps/backup/whole_backups.hpp"

namespace matriarch::operations {

// Those of `backups` that were found complete and have not changed since. An error here only means that all are
// compared again, which then reports it.
WholeBackups still_whole(const Node& node, const PgBackRestProgram& program, const std::vector<Backup>& backups);
// Fills in what each backup lacks, and its tablespaces. The manifests of those in `whole` are not fetched.
void compare_with_manifests(const Node& node, const PgBackRestProgram& program, std::vector<Backup>& backups,
                            const WholeBackups& whole);

}  // namespace matriarch::operations
