// What stops the applications though the server runs, and no failover mends. Each row shows the findings of the probe
// that has its name.
#include "checks/rows/rows.hpp"

namespace matriarch::checks {

std::vector<Check> write_rows() {
  const Step vacuum{"end what holds vacuum back, and run VACUUM in that database"};
  const Step top = Step::command("{matriarch} top {cluster}", "it shows the session, and `top --end` ends it");
  std::vector<Check> rows{
      {"transaction_ids_used_up", Verdict::kDown, "the age of transaction and multixact ids",
       "PostgreSQL refuses every write against wraparound.", vacuum},
      {"commit_fails",
       Verdict::kRisk,
       "a commit after each change, and hourly, unless the applications have made one",
       "The primary cannot commit.",
       {"mend the reason above"}},
      {"lock_queue", Verdict::kRisk, "each server's sessions and locks",
       "Sessions queue for a lock, and one has waited, or their blocker has idled in its transaction, for 10 s "
       "(matriarch.health.lock_queue_after).",
       top},
      {"old_transaction", Verdict::kWarn, "each server's sessions and prepared transactions",
       "A transaction has held back vacuum for 2 hours (matriarch.health.old_transaction_after).", top},
      {"transaction_ids_old", Verdict::kWarn, "the age of transaction and multixact ids",
       "They are older than 500 million, and twice the age at which autovacuum freezes them; or than 1.6 billion. "
       "Or 70 % of the members of multixacts are used.",
       vacuum},
      {"repeated_crashes", Verdict::kWarn, "each server's processes",
       "A server has crashed three times in ten minutes.",
       Step{"look for \"terminated by signal\" in PostgreSQL's log", "signal 9 mostly means that memory ran out"}
           .on_member()},
  };
  for (Check& row : rows) row.find = by_probe(std::string(row.name));
  return rows;
}

}  // namespace matriarch::checks
