// A standby lends its files for one backup, through a pgBackRest TLS server that runs only for that backup.
#pragma once

#include "operations/steps/backup/pgbackrest_program.hpp"

namespace matriarch::operations {

// On the standby. Returns what the member `to` needs to read its files.
json::object begin_lending(const Node& node, const PgBackRestProgram& program, const std::string& to);
void end_lending(const Node& node);

// On the member that takes the backup, with what the standby has returned.
Words options_for_standby(const Node& node, const json::object& lent);
// To be called each second while the backup runs. It throws when the standby's TLS server stops responding.
std::function<void()> watch_over_lender(const std::string& lender);

}  // namespace matriarch::operations
