// What stands in the way of running this host with the other program, and what would be different then.
#pragma once

#include "checks/facts.hpp"
#include "host/patroni_unit.hpp"
#include "setup/local_servers.hpp"
#include "setup/migration/remark.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

bool is_before_patroni_4(const checks::MemberFacts& member);

// Without the cluster. After an obstacle here, its store may not be readable.
Remarks review_unit(const host::PatroniUnit& unit);

// For the move to Matriarch. REQUIRES: the client has the unit's configuration.
Remarks review_move(Client& client, const LocalServers& servers, const host::PatroniUnit& unit,
                    const checks::Facts& facts);

// For `migrate finish`. REQUIRES: the client has the unit's configuration.
Remarks review_finish(Client& client, const host::PatroniUnit& unit, const checks::Facts& facts);
// The node's file in its own unit: what the unit's file and variables say, without the methods that Debian's package of
// Patroni brings.
std::string file_without_patroni(const host::PatroniUnit& unit);

// For the way back. The store need not have answered.
Remarks review_way_back(const host::PatroniUnit& unit, const checks::Facts& facts);

}  // namespace matriarch::setup
