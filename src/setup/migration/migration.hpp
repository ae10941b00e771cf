// Switches this host between Patroni and Matriarch (docs/migrating-from-patroni.md).
//
// A host takes its turn by writing its name into a dynamic configuration that has no name yet, so two hosts never
// switch at once. The turn does not expire: Patroni forgets a member that stays down, and the next host would consider
// the cluster healthy without it.
#pragma once

#include "checks/migration.hpp"
#include "client/requests.hpp"
#include "host/patroni_unit.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

// What would happen to that member's server if the member were migrated now.
std::string what_happens_to(const Facts& facts, const std::string& name);

// Throws Failure. REQUIRES: prepare_migration has returned this unit, and found no obstacle.
void migrate(Client& client, client::Requests& requests, const host::PatroniUnit& unit, checks::Software to,
             model::Milliseconds patience);

}  // namespace matriarch::setup
