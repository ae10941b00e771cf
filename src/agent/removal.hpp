// Keeps a removed member from rejoining the cluster when its host boots.
#pragma once

#include <optional>

#include "model/decision.hpp"
#include "model/postgres.hpp"
#include "model/settings.hpp"

namespace matriarch::agent {

// How a starting agent has to exit, or nothing if it may run.
std::optional<model::Exit> exit_if_removed(const model::Settings& settings, const model::Cluster* cluster,
                                           const model::PostgresNode& node);

}  // namespace matriarch::agent
