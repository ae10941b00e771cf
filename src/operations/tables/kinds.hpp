// The tables, and what commands need to know of their kinds.
#pragma once

#include "operations/tables/table.hpp"

namespace matriarch::operations {

Table rolling_table();
Table restore_table();
Table upgrade_table();
Table backup_table();
Table rotation_table();
Table store_move_table();
Table import_table();
Table renewal_table();
Table site_move_table();
Table site_follow_table();

// "15.7" -> 150007; 0: no such version.
std::int64_t version_number(const std::string& text);
// "the restore point named 'x'", a time, a position.
std::string target_text(const RecoveryTarget& target);
// The store that this section of a member's file configures.
model::StoreKind kind_of_section(const std::string& section);

// Throws Failure if another member serves as the primary.
void require_host_of_restore(const model::Cluster& cluster, const std::string& member);

}  // namespace matriarch::operations
