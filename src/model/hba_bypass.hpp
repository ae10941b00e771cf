// The clients that a router admits although pg_hba would reject them at the server. That happens if the router sees
// less than the line names (a proxy sees no user), and behind a router of an earlier edition, which admits every
// address. Pure.
#pragma once

#include <set>

#include "model/hba_rules.hpp"
#include "model/routers.hpp"

namespace matriarch::model {

// Sorted, and each like "the user bob in any database from 10.9.0.0/16". Equal rules give equal texts, however they are
// written. Accepted texts are stored in Router::bypasses and compared, so their wording must not change. `origin`: the
// router, as the server sees it. `has_plain_clients`: a PgBouncer offers no TLS. `member_users`: see lines_for_proxy().
std::vector<std::string> hba_bypasses(const Router& router, const HbaLogin& origin, const std::vector<HbaRule>& rules,
                                      const std::set<std::string>& member_users, bool has_plain_clients);

}  // namespace matriarch::model
