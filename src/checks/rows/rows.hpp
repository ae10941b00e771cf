// The parts of the table, in their order.
#pragma once

#include <array>
#include <vector>

#include "checks/check.hpp"

namespace matriarch::checks {

// The table. Among equally severe rows, a cause stands before its effects.
const std::vector<Check>& all_checks();

std::vector<Check> primary_rows();
std::vector<Check> member_rows();
std::vector<Check> store_rows();
std::vector<Check> configuration_rows();
std::vector<Check> server_rows();
std::vector<Check> replication_rows();
std::vector<Check> harm_rows();
std::vector<Check> rehearsal_rows();
std::vector<Check> difference_rows();
std::vector<Check> router_rows();
std::vector<Check> failover_rows();
std::vector<Check> site_rows();
std::vector<Check> operation_rows();
std::vector<Check> host_rows();
std::vector<Check> history_rows();

inline constexpr std::array kParts{
    primary_rows,        // is there one that takes writes?
    member_rows,         // is everybody there?
    store_rows,          // can it be replaced?
    configuration_rows,  // what all members share
    server_rows,         // each member by itself
    replication_rows,    // each standby
    harm_rows,           // what has happened, and is not over
    rehearsal_rows,      // what the next failover would need
    difference_rows,     // and what it would change
    router_rows,         // do clients get there?
    failover_rows,       // what follows from all that
    site_rows,           // and from the loss of a site
    operation_rows,      // backups, restores and upgrades
    host_rows,           // for doctor
    history_rows,        // will it be remembered?
};

}  // namespace matriarch::checks
