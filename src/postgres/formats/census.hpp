// All that is there and could undercut a promise: senders, subscriptions, slots, and the defaults of roles and
// databases. What breaks one is a finding; what the site has chosen is only named. Pure.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "model/postgres.hpp"
#include "model/settings.hpp"
#include "postgres/formats/probe.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfCensus{"stranger_confirms", "subscription_unprotected", "subscription_stopped",
                                            "slot_holds_vacuum"};

std::string census_query(int server_version);

struct CensusInputs {
  const model::Settings& settings;
  const model::Cluster& cluster;
  const model::PostgresNode& node;
  bool is_new_primary = false;  // its subscriptions have had no time to connect
};
Probed judge_census(std::span<const std::vector<std::optional<std::string>>> rows, const CensusInputs& inputs);

}  // namespace matriarch::postgres
