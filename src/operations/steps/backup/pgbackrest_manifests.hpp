// Whether the repository has every file that a backup's manifest names.
#pragma once

#include "operations/steps/backup/pgbackrest_program.hpp"
#include "operations/steps/backup/whole_backups.hpp"

namespace matriarch::operations {

// Of those backups, the ones that were found whole and have not changed. Any trouble on the way only means that all
// are compared again, which names it.
WholeBackups still_whole(const Node& node, const PgBackRestProgram& program, const std::vector<Backup>& backups);
// Fills in what each lacks, and its tablespaces. Those in `whole` are not fetched.
void compare_with_manifests(const Node& node, const PgBackRestProgram& program, std::vector<Backup>& backups,
                            const WholeBackups& whole);

}  // namespace matriarch::operations
