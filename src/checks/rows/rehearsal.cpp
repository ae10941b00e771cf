// What each member found when it tried what the next failover would need (docs/rehearsal.md).
#include "checks/rows/rows.hpp"

namespace matriarch::checks {

std::vector<Check> rehearsal_rows() {
  return {
      {"primary_read_only",
       Verdict::kRisk,
       "the primary's default_transaction_read_only",
       "The primary refuses the applications' writes.",
       {"{matriarch} edit-config {cluster} -p default_transaction_read_only=off", "or in the node's file, and reload"},
       by_probe("primary_read_only")},
      {"agent_login",
       Verdict::kRisk,
       "a new login of each agent",
       "An agent would not get into its own server again.",
       {"mend that role or pg_hba, or postgresql.authentication.superuser and reload", "before any restart"},
       by_probe("agent_login")},
      {"replication_login",
       Verdict::kRisk,
       "a replication login at each member that may lead",
       "A member could not stream from another.",
       {"mend the reason above", "the role needs LOGIN and REPLICATION, and a free WAL sender"},
       by_probe("replication_login")},
      {"library_missing",
       Verdict::kRisk,
       "the libraries of extensions, slots and preloading",
       "A member lacks a library that its server needs.",
       {"on {member}: install the package that has this library"},
       by_probe("library_missing")},
      {"rewind_login",
       Verdict::kWarn,
       "pg_rewind's login and functions, where it is used",
       "A former primary could not be rewound.",
       {"mend the reason above", "docs/rehearsal.md has the rights that the role needs"},
       by_probe("rewind_login")},
      {"archive_behind",
       Verdict::kWarn,
       "the files that wait for each archiver",
       "Nothing was archived for 30 s, or a file has waited for a minute.",
       {"on {member}: mend archive_command, or the archive", "docs/backups.md"},
       by_probe("archive_behind")},
      {"slot_lost",
       Verdict::kWarn,
       "each server's slots",
       "The server has given a slot up.",
       {"drop the slot, and set its consumer up anew"},
       by_probe("slot_lost")},
      {"slot_holds_wal",
       Verdict::kWarn,
       "each server's slots",
       "A slot holds more WAL than max_wal_size.",
       {"see why the slot's consumer is behind", "a long transaction also holds a logical slot back"},
       by_probe("slot_holds_wal")},
  };
}

}  // namespace matriarch::checks
