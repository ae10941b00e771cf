// How every command writes the dynamic configuration.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "ctl/context.hpp"
#include "ctl/tally.hpp"

namespace matriarch::ctl {

// As PATCH /config does: what no node would accept is not stored. Old mistakes, and what is only adjusted, are. Empty:
// fine. Patroni's tool stores everything.
std::string reasons_against(Context& context, const model::Cluster& cluster, const boost::json::object& wanted);

// Before the question: throws Failure for what must not be stored, warns of the doubtful, says what needs a restart.
void review_change(Context& context, Tally& tally, const std::string& cluster_name, const model::Cluster& cluster,
                   const boost::json::object& wanted);

// Only in place of the configuration in `cluster`, and with the caller on record as its author. Into the store, or with
// `-d https://MEMBER` through that member. Throws Failure.
void write_configuration(Context& context, const std::string& cluster_name, const model::Cluster& cluster,
                         const boost::json::object& wanted);

}  // namespace matriarch::ctl
