// Finds the unit that is to switch programs, and the obstacles to that. Changes nothing. Every function throws Failure.
#pragma once

#include <optional>
#include <string>

#include "checks/migration.hpp"
#include "setup/migration/review.hpp"

namespace matriarch::setup {

// Finds Patroni's unit and enters its working directory, so that relative paths resolve as they do for the service.
host::PatroniUnit enter_unit(const std::optional<std::string>& wanted);

bool has_obstacle(const Remarks& remarks);

// The facts are missing only if the unit's own obstacles prevent reading the cluster.
std::pair<Remarks, std::optional<Facts>> review_for_matriarch(Client& client, const LocalServers& servers,
                                                              const host::PatroniUnit& unit);

// Afterwards the client has the configuration of that unit, unless there is an obstacle.
std::pair<host::PatroniUnit, Remarks> prepare_migration(Client& client, const LocalServers& servers,
                                                        checks::Software to, const std::optional<std::string>& wanted);

}  // namespace matriarch::setup
