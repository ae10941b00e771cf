// The roster's record: {NAME: {"state": "present" | "lost" | "removed", "last_seen", "conn_url", "api_url"}}.
#pragma once

#include <boost/json.hpp>

#include "model/roster.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::layout {

// An entry that cannot be read is left out.
model::Roster roster_in(const boost::json::value& document);
boost::json::object roster_document(const model::Roster& roster);

model::Roster read_roster(const Record& record);
std::string write_roster(const model::Roster& roster);

}  // namespace matriarch::store::layout
