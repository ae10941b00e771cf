#include "operations/steps/import/slots.hpp"

namespace matriarch::operations::importing {

bool has_slot(Database& database, Side side) {
  return !database.at(side)
              .ask("SELECT FROM pg_replication_slots WHERE slot_name = " + sql_literal(database.slot))
              .empty();
}

void make_slot(Database& database, Side side) {
  if (has_slot(database, side)) return;
  tell_progress(fmt::format("{}: creating a replication slot, which waits for open transactions on {} to finish",
                            database.name, title_of(side)));
  const std::string failure = failure_of([&] {
    database.at(side).ask(fmt::format("SELECT pg_create_logical_replication_slot('{}', 'pgoutput')", database.slot),
                          kLongestStep);
  });
  if (!failure.empty() && !has_slot(database, side)) throw Failure(failure);  // the agent may have been quicker
}

std::string why_slot_is_held(Database& database) {
  if (database.closed()
          .ask("SELECT FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid WHERE slot_name = " +
               sql_literal(database.slot))
          .empty())
    return {};
  return fmt::format("{}: {} is still streaming to a subscriber that is gone, until wal_sender_timeout expires",
                     database.name, title_of(other(database.sides.order.open)));
}

Remarks await_copies_of_slots(const Sides& sides, Side side) {
  const std::string count = R"(SELECT count(*) FROM pg_replication_slots WHERE slot_name LIKE 'matriarch\_import\_%')";
  std::vector<Login> hosts = sides.hosts(side);
  std::erase_if(hosts, [](const Login& host) { return !failure_of([&] { const Session answers(host, 1s); }).empty(); });
  for (auto wait = waiting(1min, 200ms); wait.again();) {
    std::erase_if(hosts, [&](const Login& host) {
      std::size_t slots = 0;
      // a standby restarts to copy the slots
      failure_of([&] { slots = std::stoul(Session(host, 1s).ask_one(count)); });
      return slots >= sides.databases.size();
    });
    if (hosts.empty()) return {};
    wait.tell(fmt::format("waiting for the standbys of {} to copy the slots", title_of(side)));
  }
  Remarks lacking;
  for (Login& host : hosts)
    lacking.lines.push_back(
        fmt::format("{}:{} has no copy of the import's replication slots. If {} fails over to that standby, the import "
                    "will lose changes, and you must start it over",
                    host["host"], host["port"], title_of(side)));
  return lacking;
}

}  // namespace matriarch::operations::importing
