#include "operations/steps/import/first_copy.hpp"

#include <atomic>
#include <ranges>
#include <set>

#include "checks/words.hpp"
#include "operations/steps/import/copy_plan.hpp"
#include "operations/steps/import/replication.hpp"
#include "operations/steps/import/slots.hpp"
#include "operations/steps/import/users_code.hpp"
#include "operations/steps/import/work_pool.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr const char* kCopier = "Matriarch import copy";
// The fixed cost of a table, expressed as the bytes that could be copied in the same time.
constexpr std::uint64_t kWorkOfTable = 100U << 10U, kWorkOfJob = 16U << 20U;
constexpr std::size_t kAnalyzedInOneJob = 10;

// Each round copies the tables that the previous round had to skip. The subscription copies those that the last round
// skips.
constexpr int kMostRounds = 3;

constexpr const char* kIntegrityViolation = "23";  // a class of SQLSTATE
constexpr const char* kForgetCopy = "DELETE FROM matriarch_import.copied WHERE name = ";

// The sessions of an earlier attempt may still be running, or hold a snapshot for a host that has failed.
constexpr std::string_view kEndCopiers = R"(
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
WHERE application_name = '{}' AND usename = current_user AND datname = ANY ({}))";

// The largest tables come first. The binary format of types that are not listed here may contain an OID, or depend on
// an extension's version.
constexpr const char* kPublishedTables = R"(
SELECT prrelid::regclass, columns, pg_table_size(prrelid), pg_indexes_size(prrelid), pg_relation_size(prrelid),
  current_setting('block_size'), relfilenode, has_plain_types, relnatts
FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid JOIN pg_class c ON c.oid = prrelid, LATERAL (
  SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS columns,
    bool_and(CASE typcategory WHEN 'A' THEN typelem ELSE atttypid END = ANY ('{bool, int2, int4, int8, float4, float8,
      numeric, text, varchar, bpchar, bytea, date, time, timetz, timestamp, timestamptz, interval, uuid, json, jsonb,
      inet, cidr}'::regtype[]) AND typtype = 'b' AND typname !~ 'vector$') AS has_plain_types
  FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
  WHERE attrelid = prrelid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') attributes
WHERE pubname = 'matriarch_import' ORDER BY 3 DESC)";

constexpr const char* kTablesHere = R"(
SELECT c.oid::regclass,
  c.oid IN (SELECT confrelid FROM pg_constraint WHERE contype = 'f'),
  c.oid IN (SELECT indrelid FROM pg_index WHERE indexprs IS NOT NULL OR indpred IS NOT NULL),
  pg_relation_size(c.oid) > 0
FROM pg_class c WHERE relkind = 'r' AND relpersistence = 'p' AND c.oid >= 16384)";

constexpr std::string_view kSuspendedIndexes = R"(
SELECT indexrelid::regclass FROM pg_index WHERE NOT indisready AND indrelid = {}::regclass)";
constexpr const char* kCopiedWithSuspendedIndexes = R"(
SELECT name FROM matriarch_import.copied
WHERE to_regclass(name) IN (SELECT indrelid FROM pg_index WHERE NOT indisready))";

// A snapshot shows no rows in a table that was truncated, altered or recreated since, and VACUUM FULL moves rows from
// one part to another. So the table must have the planned relfilenode, both in the snapshot and now.
constexpr std::string_view kLockInSnapshot = R"(
BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '{snapshot}';
LOCK ONLY {table} IN ACCESS SHARE MODE;
SELECT FROM pg_class WHERE oid = {literal}::regclass
  AND relfilenode = {file} AND pg_relation_filenode(oid) = {file} AND relnatts = {attributes})";

// A TRUNCATE between the snapshots of two tables is applied only to the table with the earlier snapshot. PostgreSQL
// rejects it if the other table references that table.
constexpr const char* kCopiedAndReferenced = R"(
SELECT name, file FROM matriarch_import.copied
WHERE to_regclass(name) IN (SELECT confrelid FROM pg_constraint WHERE contype = 'f'))";

// These are left by tables whose copy in parts was not completed.
constexpr const char* kAllSuspendedIndexes = "SELECT indexrelid::regclass FROM pg_index WHERE NOT indisready";

// The server converts a statement's encoding when it arrives. So names are sent as UTF-8, and rows as they are stored.
constexpr std::string_view kRead = "SET LOCAL client_encoding = SQL_ASCII; {}; COMMIT";
constexpr std::string_view kWrite = "BEGIN; {}SET LOCAL client_encoding = SQL_ASCII; {}; {}COMMIT";
// The commit that completes a table must not survive a crash that loses its parts.
constexpr const char* kLasting = "SET LOCAL synchronous_commit = on; ";

// ANALYZE of a partitioned table includes its partitions.
constexpr const char* kTablesToAnalyze = R"(
SELECT oid::regclass FROM pg_class
WHERE relkind IN ('r', 'p') AND relpersistence = 'p' AND NOT relispartition AND oid >= 16384
  AND relnamespace <> 'matriarch_import'::regnamespace)";

// The copy counts only once the commit that subscribes has succeeded, and that commit waits for the standbys.
Login login_of_copier(const Database& database, Side side) {
  Login login = database.sides.login(side, database.name);
  login["application_name"] = kCopier;
  login["options"] +=
      " -c idle_in_transaction_session_timeout=0 -c synchronous_commit=off -c client_min_messages=error"
      " -c xmloption=content";
  if (side == Side::kTarget && major_version_in(database.sides.node.data()) != "13")
    login["options"] += " -c client_connection_check_interval=2s";
  return login;
}

void end_copiers(const Sides& sides) {
  const std::string statement = fmt::format(kEndCopiers, kCopier, sql_array(sides.order.databases));
  for (const Side side : {Side::kTarget, Side::kSource})
    ask(sides.login(side, sides.order.databases.front()), statement);
}

// The slot has all changes from its position onward. If the slot was recreated, that position may be later than a
// table's copy.
bool forget_copies_before_slot(Database& database) {
  const std::string position = database.open().ask_one(
      "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = " + sql_literal(database.slot));
  if (position.empty()) throw Failure(fmt::format("the source is still creating replication slot {}", database.slot));
  return !database.closed()
              .ask(fmt::format("{}DELETE FROM matriarch_import.copied WHERE as_of < '{}' RETURNING name",
                               database.claim(), position))
              .empty();
}

// A snapshot of the source, which lasts as long as this object.
class Snapshot {
 public:
  // The slot that exports the snapshot is temporary, so one additional slot is enough for all databases.
  explicit Snapshot(Database& database) : holder_(login_of_copier(database, Side::kSource)) {
    Login login = login_of_copier(database, Side::kSource);
    login["replication"] = "database";
    Session sender(login);
    const std::string slot = fmt::format("matriarch_snapshot_{}", sender.connection().backend_pid());
    const Words made =
        sender
            .ask(fmt::format("CREATE_REPLICATION_SLOT {} TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT", slot),
                 kLongestStep)
            .at(0);
    position_ = made.at(1);
    name_ = holder_.ask_one(fmt::format(
        "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '{}'; SELECT pg_export_snapshot()",
        made.at(2)));
    sender.ask("DROP_REPLICATION_SLOT " + slot);
  }

  const std::string& name() const { return name_; }
  // The snapshot includes the transactions whose commit record begins before this position.
  const std::string& position() const { return position_; }
  bool has_file(const std::string& table, const std::string& file) {
    return !holder_
                .ask(fmt::format("SELECT FROM pg_class WHERE oid = to_regclass({}) AND relfilenode = {}",
                                 sql_literal(table), file))
                .empty();
  }

 private:
  Session holder_;
  std::string name_, position_;
};

// A thread's connections, to the database of its last job.
class Copier {
 public:
  Session& at(Side side, const Database& database) {
    if (std::exchange(database_, &database) != &database) sessions_.clear();
    if (!sessions_.contains(side)) sessions_.try_emplace(side, login_of_copier(database, side));
    return sessions_.at(side);
  }

 private:
  const Database* database_ = nullptr;
  std::map<Side, Session> sessions_;
};

struct TableInWork : TableToCopy {
  std::string file = {}, attributes = {};  // its relfilenode and relnatts at the source
  CopyPlan plan = {};
  bool has_rows = false;  // only its indexes remain to be built
  std::atomic<std::size_t> jobs_left = 0;
  std::atomic<bool> has_changed = false;  // on the source, so it is left to the next round

  bool is_counted() const { return name != "matriarch_import.mark"; }
};

struct DatabaseInWork {
  Database& database;
  std::deque<TableInWork> tables = {};
  std::atomic<std::size_t> tables_left = 0;
  Words outdated = {};  // tables of earlier rounds that the next one copies again

  Words left_over() const {
    Words names = outdated;
    for (const TableInWork& table : tables) {
      if (table.has_changed) names.push_back(table.name);
    }
    return names;
  }
};

void survey(DatabaseInWork& work) {
  Database& database = work.database;
  Session& here = database.closed();
  here.ask(database.claim() + kNoteOfCopies);
  if (!has_slot(database, Side::kSource)) {  // as after a failover, when WAL positions may be reused
    here.ask(database.claim() + "DELETE FROM matriarch_import.copied");
    make_slot(database, Side::kSource);
  }
  database.require_slot();
  forget_copies_before_slot(database);
  const auto names_from = [&](const char* query) { return std::set(std::from_range, here.ask_column(query)); };
  const auto copied = names_from("SELECT name FROM matriarch_import.copied");
  const auto without_indexes = names_from(kCopiedWithSuspendedIndexes);
  const std::set left_to_subscription(std::from_range, tables_that_run_users_code(database));
  std::map<std::string, Words> facts_here;
  for (const Words& row : here.ask(kTablesHere)) facts_here[row[0]] = row;
  for (const Words& row : database.open().ask(kPublishedTables)) {
    const std::string& name = row[0];
    if (left_to_subscription.contains(name) || (copied.contains(name) && !without_indexes.contains(name))) continue;
    if (!facts_here.contains(name))
      throw Failure(
          fmt::format("{}: table {} does not exist in this cluster. Create it here too", database.name, name));
    TableInWork& table = work.tables.emplace_back(TableToCopy{.name = name,
                                                              .columns = row[1],
                                                              .bytes = std::stoull(row[2]),
                                                              .index_bytes = std::stoull(row[3]),
                                                              .heap_bytes = std::stoull(row[4]),
                                                              .block_size = std::stoull(row[5]),
                                                              .has_plain_types = row[7] == "t",
                                                              .is_referenced = facts_here[name][1] == "t",
                                                              .has_computed_index = facts_here[name][2] == "t",
                                                              .has_remains = facts_here[name][3] == "t"});
    table.file = row[6];
    table.attributes = row[8];
    table.has_rows = copied.contains(name);
    table.plan = plan_copy(table, database.sides.order.jobs, database.sides.order.source_version);
  }
  work.tables_left = work.tables.size();
}

// Rows that violate the index can be fixed only on the source, so the next attempt copies the table again.
void build_index(Session& here, const std::string& table, const std::string& index) {
  try {
    here.ask("REINDEX INDEX " + index, kLongestStep);
  } catch (const QueryFailed& failure) {
    if (!failure.sqlstate.starts_with(kIntegrityViolation)) throw;
    here.ask(kForgetCopy + sql_literal(table));
    throw QueryFailed(
        fmt::format(
            "{}. The source has rows that violate this index. Fix them on the source, until REINDEX succeeds there",
            failure.what()),
        failure.sqlstate);
  }
}

// A database's job queues the jobs for its tables, a table's job queues those for its parts, and the last part queues
// those for the indexes.
class FirstCopy {
 public:
  FirstCopy(Sides& sides, bool is_last_round) : sides_(sides), is_last_round_(is_last_round), copiers_(sides.jobs()) {}

  // Returns whether all databases now have their subscription.
  bool run() {
    for (Database& database : sides_.databases) {
      if (!is_followed(database)) databases_.emplace_back(database);
    }
    if (databases_.empty()) return true;
    Database& first = databases_.front().database;
    first.closed().ask(first.claim());  // a member that was replaced must not terminate its successor's sessions
    end_copiers(sides_);
    for_each_in_parallel(databases_, copiers_.size(), survey);
    std::vector<WorkPool::Job> jobs;
    for (DatabaseInWork& work : databases_) {
      for (const TableInWork& table : work.tables) {
        bytes_ += (table.has_rows ? 0 : table.bytes) + table.index_bytes;
        tables_ += table.is_counted() ? 1U : 0U;
      }
      jobs.emplace_back([this, &work](std::size_t) { begin_database(work); });
    }
    pool_.put_first(std::move(jobs));
    pool_.run(copiers_.size(), [this] { tell(); }, [this] { end_copiers(sides_); });
    return is_last_round_ || std::ranges::all_of(databases_, &Words::empty, &DatabaseInWork::left_over);
  }

 private:
  using Shared = std::shared_ptr<const Snapshot>;

  void tell() const {
    const std::uint64_t percent =
        100 * (bytes_done_ + kWorkOfTable * tables_done_) / (bytes_ + kWorkOfTable * tables_ + 1);
    tell_progress(fmt::format(
        "{} % of {} in rows and indexes; {} of {} tables remaining{}", percent, checks::bytes_text(bytes_),
        tables_ - tables_done_, tables_,
        looks_at_snapshot_++ > 2 && awaits_snapshot_ ? "; waiting for open transactions on the source to finish" : ""));
  }

  Shared take_snapshot(DatabaseInWork& work) {
    Database& database = work.database;
    const std::scoped_lock lock(one_snapshot_at_a_time_);
    looks_at_snapshot_ = 0;
    awaits_snapshot_ = true;
    auto snapshot = std::make_shared<Snapshot>(database);
    awaits_snapshot_ = false;
    // This commit waits for the source's synchronous standbys, so that no failover of the source undoes what we copy.
    database.open().ask(database.claim());
    for (const Words& table : database.closed().ask(kCopiedAndReferenced)) {
      if (snapshot->has_file(table[0], table[1])) continue;
      database.closed().ask(database.claim() + kForgetCopy + sql_literal(table[0]));
      work.outdated.push_back(table[0]);
    }
    return snapshot;
  }

  void begin_database(DatabaseInWork& work) {
    if (work.tables.empty()) return end_database(work);
    const bool reads = !std::ranges::all_of(work.tables, &TableInWork::has_rows);
    const Shared snapshot = reads ? take_snapshot(work) : nullptr;
    // A thread needs two new connections for a job in another database, so small tables are grouped into one job.
    std::vector<WorkPool::Job> jobs;
    for (auto next = work.tables.begin(); next != work.tables.end();) {
      const auto first = next;
      for (std::uint64_t size = 0; next != work.tables.end() && size < kWorkOfJob; ++next)
        size += next->bytes + kWorkOfTable;
      jobs.emplace_back([this, &work, first, next, snapshot](std::size_t worker) {
        for (TableInWork& table : std::ranges::subrange(first, next)) {
          job_for(work, table, [&](Copier& copier) {
            table.has_rows ? begin_indexes(work, table, copier) : begin_table(work, table, snapshot, copier);
          })(worker);
        }
      });
    }
    pool_.put_first(std::move(jobs));
  }

  WorkPool::Job job_for(const DatabaseInWork& work, const TableInWork& table, std::function<void(Copier&)> job) {
    return [this, &work, &table, job = std::move(job)](std::size_t worker) {
      try {
        job(copiers_[worker]);
      } catch (const QueryFailed& failure) {
        throw Failure(fmt::format("{}: could not copy {}: {}", work.database.name, table.name, failure.what()));
      }
    };
  }

  void begin_table(DatabaseInWork& work, TableInWork& table, const Shared& snapshot, Copier& copier) {
    const std::string note = fmt::format("INSERT INTO matriarch_import.copied VALUES ({}, '{}', {}); ",
                                         sql_literal(table.name), snapshot->position(), table.file);
    const CopyPlan& plan = table.plan;
    if (plan.readings.size() == 1) {
      pipe(work, table, *snapshot, plan.readings.front(), fmt::format(kWrite, plan.preparation, plan.writing, note),
           copier);
      return begin_indexes(work, table, copier);
    }
    // The lock waits for any part that an earlier attempt is still copying.
    copier.at(Side::kTarget, work.database)
        .ask(fmt::format("{}LOCK ONLY {}; {}", kLasting, table.name, plan.preparation), kLongestStep);
    table.jobs_left = plan.readings.size();
    std::vector<WorkPool::Job> jobs;
    jobs.reserve(plan.readings.size());
    for (const std::string& reading : plan.readings) {
      jobs.push_back(job_for(work, table, [this, &work, &table, &reading, snapshot, note](Copier& own) {
        pipe(work, table, *snapshot, reading, fmt::format(kWrite, kLasting, table.plan.writing, ""), own);
        if (--table.jobs_left > 0) return;
        if (!table.has_changed) own.at(Side::kTarget, work.database).ask(note);
        begin_indexes(work, table, own);
      }));
    }
    pool_.put_first(std::move(jobs));
  }

  // The size of the rows in transit differs from their size in the table.
  void pipe(const DatabaseInWork& work, TableInWork& table, const Snapshot& snapshot, const std::string& reading,
            const std::string& writing, Copier& copier) {
    std::uint64_t left = table.bytes / table.plan.readings.size();
    const auto count = [&](std::uint64_t bytes) {
      bytes = std::min(bytes, left);
      bytes_done_ += bytes;
      left -= bytes;
    };
    Session& source = copier.at(Side::kSource, work.database);
    const std::string lock = fmt::format(kLockInSnapshot, fmt::arg("snapshot", snapshot.name()),
                                         fmt::arg("table", table.name), fmt::arg("literal", sql_literal(table.name)),
                                         fmt::arg("file", table.file), fmt::arg("attributes", table.attributes));
    if (source.ask(lock, kLongestStep).empty()) {
      source.ask("ROLLBACK");
      table.has_changed = true;
    } else {
      source.pipe_to(copier.at(Side::kTarget, work.database), fmt::format(kRead, reading), writing, count,
                     kLongestStep);
    }
    count(left);
  }

  void begin_indexes(DatabaseInWork& work, TableInWork& table, Copier& copier) {
    if (table.has_changed) return end_table(work, table);
    const Words indexes =
        copier.at(Side::kTarget, work.database).ask_column(fmt::format(kSuspendedIndexes, sql_literal(table.name)));
    if (indexes.empty()) {
      bytes_done_ += table.index_bytes;
      return end_table(work, table);
    }
    table.jobs_left = indexes.size();
    std::vector<WorkPool::Job> jobs;
    jobs.reserve(indexes.size());
    for (const std::string& index : indexes) {
      jobs.push_back(job_for(work, table, [this, &work, &table, index, all = indexes.size()](Copier& own) {
        build_index(own.at(Side::kTarget, work.database), table.name, index);
        bytes_done_ += table.index_bytes / all;
        if (--table.jobs_left == 0) end_table(work, table);
      }));
    }
    pool_.put_first(std::move(jobs));
  }

  void end_table(DatabaseInWork& work, const TableInWork& table) {
    tables_done_ += table.is_counted() ? 1U : 0U;
    if (--work.tables_left == 0) pool_.put_first({[this, &work](std::size_t) { end_database(work); }});
  }

  // The session in this cluster is older than the copy. As long as it is alive, no crash has undone a commit of the
  // copy.
  void end_database(const DatabaseInWork& work) const {
    if (!work.left_over().empty() && !is_last_round_) return;
    Database& database = work.database;
    for (const std::string& index : database.closed().ask_column(kAllSuspendedIndexes))
      database.closed().ask("REINDEX INDEX " + index, kLongestStep);
    for (const std::string& table : work.left_over()) database.closed().ask("DELETE FROM ONLY " + table, kLongestStep);
    if (forget_copies_before_slot(database))
      throw Failure(fmt::format("the source has recreated replication slot {}, so database {} will be copied again",
                                database.slot, database.name));
    subscribe(database);
  }

  Sides& sides_;
  bool is_last_round_;
  std::deque<DatabaseInWork> databases_;
  std::vector<Copier> copiers_;
  WorkPool pool_;
  std::mutex one_snapshot_at_a_time_;
  std::atomic<bool> awaits_snapshot_ = false;
  mutable std::atomic<int> looks_at_snapshot_ = 0;
  std::uint64_t bytes_ = 0, tables_ = 0;
  std::atomic<std::uint64_t> bytes_done_ = 0, tables_done_ = 0;
};

}  // namespace

void copy_rows(Sides& sides) {
  const system::Fd only_one = sides.node.lock("first-copy");
  sides.lend_password();
  for (int round = 1; !FirstCopy(sides, round == kMostRounds).run();) ++round;
}

void analyze_tables(Sides& sides) {
  std::vector<Copier> copiers(sides.jobs());
  std::atomic<std::size_t> all = 0, done = 0;
  WorkPool pool;
  const auto analyze_in = [&](Database& database) {
    const Words tables = database.closed().ask_column(kTablesToAnalyze);
    all += tables.size();
    for (const auto some : tables | std::views::chunk(kAnalyzedInOneJob)) {
      pool.put_first({[&, names = std::ranges::to<Words>(some)](std::size_t worker) {
        copiers[worker].at(Side::kTarget, database).ask("ANALYZE " + joined(names, ", "), kLongestStep);
        done += names.size();
      }});
    }
  };
  sides.in_parallel(analyze_in);
  // The standbys will restart for the rollback's slots, and without a checkpoint would replay much of the copy again.
  pool.put_first({[&](std::size_t) { ask(sides.login(Side::kTarget), "CHECKPOINT", kLongestStep); }});
  pool.run(copiers.size(),
           [&] { tell_progress(fmt::format("{} % of {} tables", 100 * done / (all + 1), all.load())); });
}

}  // namespace matriarch::operations::importing
