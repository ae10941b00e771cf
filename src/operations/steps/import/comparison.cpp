// The tables are compared a few at a time:
//
// 1. The inactive side locks the table `mark`, so that replication will stop before the next mark.
// 2. The writable side blocks the tables' writers for some milliseconds, to take a snapshot and send a mark.
// 3. When replication has stopped at that mark, the inactive side takes its snapshot, and replication resumes.
// 4. Both snapshots are hashed, without blocking writers.
#include "operations/steps/import/comparison.hpp"

#include <future>
#include <numeric>

#include "checks/words.hpp"
#include "model/backoff.hpp"
#include "model/shell_word.hpp"
#include "operations/steps/import/replication.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr std::size_t kMostTablesAtOnce = 40;  // the server's lock table is shared with the applications
constexpr std::uint64_t kMostBytesAtOnce = 256U << 20U;
constexpr model::Milliseconds kToCatchUp = 10min;

// Columns are ordered by name, because a restore may change their order in a child table.
constexpr std::string_view kTablesToCompare = R"(
SELECT name, pg_table_size(oid), array_to_string(ARRAY(SELECT 't.' || quote_ident(attname) FROM pg_attribute
  WHERE attrelid = imported.oid AND attnum > 0 AND NOT attisdropped ORDER BY attname), ', ')
FROM imported ORDER BY 2)";

// A sum does not depend on the order of the rows, and counts every duplicate row.
constexpr std::string_view kDigest = R"(
SELECT count(*), sum(('x' || encode(substr(sha256(convert_to(ROW({})::text, getdatabaseencoding())), 1, 8), 'hex'))::bit(64)::bigint)
FROM ONLY {} t)";

constexpr std::string_view kHolders = R"(
SELECT virtualtransaction FROM pg_locks WHERE relation = {}::regclass AND granted
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'ShareLock', '{}'))";

constexpr const char* kStoppedAtMark = R"(
SELECT FROM pg_locks WHERE relation = 'matriarch_import.mark'::regclass AND mode = 'RowExclusiveLock' AND NOT granted
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))";

struct ComparedTable {
  std::string name, columns;
  std::uint64_t bytes = 0;
};
using Tables = std::vector<ComparedTable>;

// The lock blocks TRUNCATE, which is not MVCC-safe.
void take_snapshot(Session& reader, const Words& tables) {
  reader.ask(
      fmt::format("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL idle_in_transaction_session_timeout = 0; "
                  "LOCK ONLY {} IN ACCESS SHARE MODE NOWAIT; SELECT",
                  fmt::join(tables, ", ONLY ")));
}

std::vector<Words> digests(Session& reader, const Tables& tables) {
  std::vector<Words> all;
  for (const ComparedTable& table : tables)
    all.push_back(reader.ask(fmt::format(kDigest, table.columns, table.name), kLongestStep).at(0));
  reader.ask("COMMIT");
  return all;
}

class RowComparison {
 public:
  explicit RowComparison(Database& database)
      : database_(database),
        open_reader_(database.sides.login(database.sides.order.open, database.name)),
        closed_reader_(database.sides.login(other(database.sides.order.open), database.name)) {}

  void run(ComparedRows& result) {
    Tables left;
    for (const Words& row : database_.at(Side::kSource).ask(kWithImportedTables + std::string(kTablesToCompare)))
      left.push_back({row[0], row[2], std::stoull(row[1])});
    const std::uint64_t all_bytes = bytes_of(left) + 1;
    while (!left.empty()) {
      tell_progress(fmt::format("{} % of {} in {}; comparing {}", 100 - 100 * bytes_of(left) / all_bytes,
                                checks::bytes_text(all_bytes), database_.name, left.front().name));
      const Words names = snapshots_of_first(left);
      const auto others =
          std::ranges::stable_partition(left, [&](const ComparedTable& one) { return has(names, one.name); });
      compare({left.begin(), others.begin()}, result);
      left.erase(left.begin(), others.begin());
    }
  }

 private:
  static std::uint64_t bytes_of(const Tables& tables) {
    return std::transform_reduce(tables.begin(), tables.end(), std::uint64_t{0}, std::plus(),
                                 [](const ComparedTable& table) { return table.bytes; });
  }

  // Returns the tables for which the snapshots are valid. These always include the first of `tables`.
  Words snapshots_of_first(const Tables& tables) {
    Words wanted;
    std::uint64_t bytes = 0;
    for (const ComparedTable& table : tables) {
      bytes += table.bytes;
      if (wanted.size() == kMostTablesAtOnce || (!wanted.empty() && bytes > kMostBytesAtOnce)) break;
      wanted.push_back(table.name);
    }
    model::Backoff patience(kFirstPatience, kLongestPatience);
    for (auto wait = waiting(30min, 200ms); wait.again();) {
      const model::Milliseconds limit = patience.after_failure();
      try {
        return try_snapshots(wanted, limit);
      } catch (const QueryFailed& failure) {
        if (failure.sqlstate != kLockNotAvailable) throw;
      }
      for (Session* session : {&database_.open(), &database_.closed(), &open_reader_, &closed_reader_})
        session->ask("ROLLBACK");
      await_end_of_holders(wanted.front(), limit == kLongestPatience, wait);
    }
    throw Failure(
        fmt::format("{}: cannot compare {}, because transactions or VACUUM have kept it locked for 30 minutes",
                    database_.name, wanted.front()));
  }

  Words try_snapshots(const Words& wanted, model::Milliseconds patience) {
    Session &open = database_.open(), &closed = database_.closed();
    database_.await_mark(database_.send_mark(), kToCatchUp);
    closed.ask(
        "BEGIN; SET LOCAL idle_in_transaction_session_timeout = '30s'; LOCK matriarch_import.mark IN SHARE MODE");
    // If this host fails now, the writers continue after a second. They do not have to wait for a standby either.
    Words held = open.ask_column(
        fmt::format("BEGIN; {}SET LOCAL lock_timeout = {}; SET LOCAL idle_in_transaction_session_timeout = '1s'; "
                    "SET LOCAL synchronous_commit = local; SELECT matriarch_import.hold_writes({})",
                    database_.claim(), patience.count(), sql_array(wanted)));
    take_snapshot(open_reader_, held);
    open.ask("UPDATE matriarch_import.mark SET number = number + 1; COMMIT");
    for (system::Wait wait(kToCatchUp, 2ms); closed.ask(kStoppedAtMark).empty();) {
      if (!wait.again()) throw Failure(database_.name + ": replication has stalled");
    }
    take_snapshot(closed_reader_, held);
    closed.ask("COMMIT");
    return held;
  }

  // While we wait for a lock, writers queue behind us. So we do not retry until its holders have finished.
  void await_end_of_holders(const std::string& table, bool is_vacuum_among_them, system::Wait& wait) {
    const std::string look =
        fmt::format(kHolders, sql_literal(table), is_vacuum_among_them ? "" : "ShareUpdateExclusiveLock");
    const Words holders = database_.open().ask_column(look);
    while (without(holders, database_.open().ask_column(look)) != holders && wait.again())
      wait.tell(fmt::format("{}: waiting for a long transaction that writes to {}", database_.name, table));
  }

  void compare(const Tables& tables, ComparedRows& result) {
    auto of_closed = std::async(std::launch::async, [&] { return digests(closed_reader_, tables); });
    const std::vector<Words> expected = digests(open_reader_, tables), found = of_closed.get();
    const Side open = database_.sides.order.open;
    for (std::size_t i = 0; i < tables.size(); ++i) {
      result.tables += 1;
      result.rows += std::stoull(expected[i][0]);
      if (expected[i] == found[i]) continue;
      result.differences.push_back(fmt::format(
          "{}: the rows of {} differ. There are {} on {}, and {} on {}. To copy the table again, add --copy-anew {}",
          database_.name, tables[i].name, expected[i][0], title_of(open), found[i][0], title_of(other(open)),
          model::shell_word(database_.name + "." + tables[i].name)));
    }
  }

  Database& database_;
  Session open_reader_, closed_reader_;
};

}  // namespace

void compare_rows(Database& database, ComparedRows& so_far) {
  RowComparison(database).run(so_far);
}

}  // namespace matriarch::operations::importing
