// The list of all checks, and what its parts share. Each part is a file in this folder.
#pragma once

#include <vector>

#include "checks/check.hpp"

namespace matriarch::checks {

// Among equally severe checks, a cause comes before its effects.
const std::vector<Check>& all_checks();

std::vector<Check> primary_rows();
std::vector<Check> write_rows();
std::vector<Check> member_rows();
std::vector<Check> store_rows();
std::vector<Check> configuration_rows();
std::vector<Check> server_rows();
std::vector<Check> replication_rows();
std::vector<Check> harm_rows();
std::vector<Check> rehearsal_rows();
std::vector<Check> difference_rows();
std::vector<Check> router_rows();
std::vector<Check> failover_rows();
std::vector<Check> site_rows();
std::vector<Check> other_site_rows();
std::vector<Check> operation_rows();
std::vector<Check> host_rows();

// ---- next steps that several rows share -----------------------------------------------------------------------------

// For a server that cannot work because of a setting.
Step mend_the_setting();
// For a server that rejects its agent.
Step step_to_admit_agent(const Look& look, const MemberFacts& member);
// For a cluster that has split into two halves, each with a store of its own.
Step choose_one_half();
// For a standby that cannot replicate without `reinit`. Nothing if it needs no base backup.
std::optional<Steps> steps_for_a_new_copy(const MemberFacts& member);

// For a cluster that only a restore can bring back. Nothing if it has no backups, or a member may still have usable
// data.
std::optional<Steps> steps_if_all_data_is_lost(const Look& look);

}  // namespace matriarch::checks
