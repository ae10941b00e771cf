// Checks for what stops the applications although the server runs, and that no failover fixes. Each check shows the
// findings of the probe that has its name.
#include "checks/rows/rows.hpp"

namespace matriarch::checks {

std::vector<Check> write_rows() {
  const Step vacuum{"remove whatever holds back vacuum, and run VACUUM in that database"};
  const Step top = Step::command("{matriarch} top {cluster}", "shows the session, which `top --end` can terminate");
  std::vector<Check> rows{
      {"transaction_ids_used_up", Verdict::kDown, "the age of transaction IDs and multixact IDs",
       "PostgreSQL rejects all writes to prevent transaction ID wraparound.", vacuum},
      {"commit_fails",
       Verdict::kRisk,
       "a probe commit after each change and once an hour, unless applications have committed",
       "The primary cannot commit.",
       {"fix the reported cause"}},
      {"lock_queue", Verdict::kRisk, "each server's sessions and locks",
       "Sessions are queued for a lock, and one has waited, or the blocker has been idle in transaction, for 10 s "
       "(matriarch.health.lock_queue_after).",
       top},
      {"old_transaction", Verdict::kWarn, "each server's sessions and prepared transactions",
       "A transaction has held back vacuum for 2 hours (matriarch.health.old_transaction_after).", top},
      {"transaction_ids_old", Verdict::kWarn, "the age of transaction IDs and multixact IDs",
       "The age of transaction or multixact IDs exceeds both 500 million and twice autovacuum's freeze age, or exceeds "
       "1.6 billion; or 70 % of the multixact member space is used.",
       vacuum},
      {"repeated_crashes", Verdict::kWarn, "each server's processes",
       "A server has crashed three times in ten minutes.",
       Step{"look for \"terminated by signal\" in PostgreSQL's log",
            "signal 9 usually means that the host ran out of memory"}
           .on_member()},
  };
  for (Check& row : rows) row.find = by_probe(std::string(row.name));
  return rows;
}

}  // namespace matriarch::checks
