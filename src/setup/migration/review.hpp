// Finds what prevents this host from running the other program, and what would be different afterwards.
#pragma once

#include "checks/facts.hpp"
#include "host/patroni_unit.hpp"
#include "setup/local_servers.hpp"
#include "setup/migration/remark.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

bool is_before_patroni_4(const checks::MemberFacts& member);

// Examines the unit without contacting the cluster. After an obstacle here, the store may not be readable.
Remarks review_unit(const host::PatroniUnit& unit);

// For the move to Matriarch. REQUIRES: the client has the unit's configuration.
Remarks review_move(Client& client, const LocalServers& servers, const host::PatroniUnit& unit,
                    const checks::Facts& facts);

// For `migrate finish`. REQUIRES: the client has the unit's configuration.
Remarks review_finish(Client& client, const host::PatroniUnit& unit, const checks::Facts& facts);
// The node's configuration file for its own unit: the former unit's file and variables, without the methods that
// Debian's Patroni package supplies.
std::string file_without_patroni(const host::PatroniUnit& unit);

// For the rollback to Patroni. Works even if the store did not respond.
Remarks review_way_back(const host::PatroniUnit& unit, const checks::Facts& facts);

}  // namespace matriarch::setup
