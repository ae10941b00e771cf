// This host changes between Patroni and Matriarch (docs/migrating-from-patroni.md).
//
// A host takes its turn by writing its name over a configuration that has nobody's, so two never go together. The turn
// does not expire: Patroni forgets a member that stays away, and the next host would find the cluster whole without it.
#pragma once

#include "checks/migration.hpp"
#include "client/requests.hpp"
#include "host/patroni_unit.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

// To the server of that member, if it moved now.
std::string what_happens_to(const Facts& facts, const std::string& name);

// Throws Failure. REQUIRES: prepare_migration has given that unit, and no obstacle.
void migrate(Client& client, client::Requests& requests, const host::PatroniUnit& unit, checks::Software to,
             model::Milliseconds patience);

}  // namespace matriarch::setup
