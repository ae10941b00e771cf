// What an operator is told when the embedded store does not answer.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "checks/store_members.hpp"
#include "model/settings.hpp"

namespace matriarch::ctl {

using checks::read_store_status;
using checks::StoreMembers;

// What is known of it and what to do, a line each; empty for another store.
std::string store_advice(const std::optional<StoreMembers>& members, std::string_view program);

// The store's own words for a lost majority, replaced by ours; anything else as it is.
std::string said_plainly(const model::Settings& settings, std::string what);

}  // namespace matriarch::ctl
