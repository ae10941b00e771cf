#include "operations/steps/import/replication.hpp"

#include <ranges>
#include <set>

#include "model/backoff.hpp"
#include "operations/steps/import/closing.hpp"
#include "operations/steps/import/sequences.hpp"
#include "operations/steps/import/slots.hpp"

namespace matriarch::operations::importing {

// An extension's table counts only if pg_dump would dump its rows and we can publish it.
const char* const kWithImportedTables = R"(
WITH imported AS (
  SELECT c.*, c.oid::regclass::text AS name, extension IS NOT NULL AS is_extensions,
    relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisvalid AND indimmediate
      AND (relreplident = 'd' AND indisprimary OR relreplident = 'i' AND indisreplident)) AS has_identity,
    (SELECT quote_ident(i.relname) FROM pg_index JOIN pg_class i ON i.oid = indexrelid
     WHERE indrelid = c.oid AND indisunique AND indisvalid AND indimmediate AND indpred IS NULL AND indexprs IS NULL
       AND NOT EXISTS (SELECT FROM pg_attribute
         WHERE attrelid = c.oid AND attnum = ANY (indkey) AND (NOT attnotnull OR attgenerated <> ''))
       AND NOT EXISTS (SELECT FROM pg_constraint
         WHERE conrelid = c.oid AND contype = 'n' AND NOT convalidated AND conkey[1] = ANY (indkey))
     ORDER BY indnatts, i.relname LIMIT 1) AS spare_key
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN (SELECT objid, refobjid AS extension FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND deptype = 'e') membership ON objid = c.oid
  WHERE relkind = 'r' AND relpersistence = 'p' AND nspname NOT IN ('pg_catalog', 'information_schema', 'matriarch_import')
    AND (extension IS NULL OR pg_has_role(relowner, 'usage') AND c.oid IN (SELECT unnest(extconfig) FROM pg_extension)))
)";

namespace {

// pgoutput's messages begin with a letter: Insert, Update, Delete and Truncate, and Origin in a transaction that a
// subscription has applied. A transaction's last message is its commit. Rows are converted to the session's encoding,
// which could fail.
constexpr std::string_view kStrays = R"(SET LOCAL client_encoding = SQL_ASCII;
SELECT FROM (SELECT xid::text, lsn, chr(get_byte(data, 0)) AS kind FROM pg_logical_slot_peek_binary_changes({slot},
  '{upto}', NULL, 'proto_version', '1', 'publication_names', 'matriarch_import')) messages GROUP BY xid
HAVING bool_or(kind IN ('I', 'U', 'D', 'T')) AND NOT bool_or(kind = 'O')
  AND max(lsn) > (SELECT quiet_from FROM matriarch_import.state) LIMIT 1)";

// A table in state 's' gets the transactions whose commit begins at srsublsn or later (should_apply_changes_for_rel in
// worker.c). No command sets this state, but since version 10 it is how a subscription continues after its own copy of
// a table.
constexpr std::string_view kFollowFromCopies = R"(
UPDATE pg_subscription_rel SET srsubstate = 's', srsublsn = as_of FROM matriarch_import.copied
WHERE srrelid = to_regclass(name) AND srsubid = (SELECT oid FROM pg_subscription WHERE subname = '{}'); )";

constexpr std::string_view kNoteIfCopiedBefore = R"(
INSERT INTO matriarch_import.to_copy_anew
SELECT name FROM (SELECT srrelid::regclass::text FROM pg_subscription_rel UNION SELECT name FROM matriarch_import.copied) known (name)
WHERE name = ANY ({}) ON CONFLICT DO NOTHING)";

// Each table holds a lock until the commit, and the server's lock table is shared with the applications.
constexpr std::size_t kPublishedAtOnce = 50;

bool is_subscribed(Database& database, Side side) {
  return !database.at(side).ask("SELECT FROM pg_subscription WHERE subname = " + sql_literal(database.slot)).empty();
}

// For a statement whose lock request makes applications queue behind it: uses a short lock_timeout, and retries.
void alter_gently(Session& session, const std::string& statements, const std::string& table) {
  model::Backoff patience(kFirstPatience, kLongestPatience);
  for (auto wait = waiting(30min, 3s); wait.again();) {
    try {
      session.ask(fmt::format("SET LOCAL lock_timeout = {}; {}", patience.after_failure().count(), statements));
      return;
    } catch (const QueryFailed& failure) {
      if (failure.sqlstate != kLockNotAvailable) throw;
      wait.tell("waiting for a lock on " + table);
    }
  }
  throw Failure(fmt::format("could not lock {}, which was continuously in use for 30 minutes", table));
}

std::set<std::string> published_tables(Session& session) {
  const Words names = session.ask_column(
      "SELECT prrelid::regclass FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid "
      "WHERE pubname = 'matriarch_import'");
  return {names.begin(), names.end()};
}

void refresh_subscription(Database& database) {
  database.closed().ask(fmt::format("ALTER SUBSCRIPTION {} REFRESH PUBLICATION", database.slot));
}

// Once a table without a replica identity is published, every UPDATE of it fails. So the identity comes first.
void publish_on(Database& database, Side side, const std::vector<Words>& tables) {
  Session& session = database.at(side);
  if (session.ask("SELECT FROM pg_publication WHERE pubname = 'matriarch_import'").empty())
    session.ask(database.claim() + "CREATE PUBLICATION matriarch_import FOR TABLE matriarch_import.mark");
  const std::set<std::string> published = published_tables(session);
  Words names;
  for (const Words& table : tables) {
    const std::string& name = table[0];
    if (published.contains(name)) continue;
    if (table[1] != "t") {
      const std::string& spare_key = table[3];
      if (spare_key.empty() && !database.sides.order.allows_full_identity) throw Failure(name + " has no primary key");
      alter_gently(session,
                   fmt::format("{0}INSERT INTO matriarch_import.former_identity SELECT {1}, relreplident = 'n' FROM "
                               "pg_class WHERE oid = {1}::regclass ON CONFLICT DO NOTHING; "
                               "ALTER TABLE ONLY {2} REPLICA IDENTITY {3}",
                               database.claim(), sql_literal(name), name,
                               spare_key.empty() ? "FULL" : "USING INDEX " + spare_key),
                   name);
    }
    // The initial copy includes the rows that CREATE EXTENSION has also inserted on this side.
    if (table[2] == "t" && side != database.sides.order.open) session.ask("DELETE FROM ONLY " + name);
    names.push_back(name);
  }
  for (const auto some : names | std::views::chunk(kPublishedAtOnce))
    session.ask(fmt::format("{}ALTER PUBLICATION matriarch_import ADD TABLE ONLY {}", database.claim(),
                            fmt::join(some, ", ONLY ")));
}

// A table that was dropped and recreated has left the publication, and the inactive side still has its old rows.
void note_replaced_tables(Database& database, const std::vector<Words>& tables) {
  const std::set<std::string> published = published_tables(database.open());
  Words names;
  for (const Words& table : tables) {
    if (!published.contains(table[0])) names.push_back(table[0]);
  }
  database.closed().ask(database.claim() + kNoteOfCopies + fmt::format(kNoteIfCopiedBefore, sql_array(names)));
}

// The subscription is created disabled. It must neither create nor drop the slot.
std::string subscription_statement(Database& database, Side side, const std::string& more_options) {
  Session& session = database.at(side);
  const int version = session.connection().server_version();
  std::string options = "enabled = false, create_slot = false, " + more_options;
  if (version >= 140000) options += ", streaming = off";  // the comparison needs commits to be applied one at a time
  // In version 16 and later, rows are applied as each table's owner, who may be subject to row-level security.
  if (version >= 160000 && !session.ask("SELECT FROM pg_class WHERE relrowsecurity AND relforcerowsecurity").empty())
    options += ", run_as_owner = true";
  // A subscriber must not acknowledge changes that its standbys lack. The matriarch_commits module ensures this without
  // slowing down each commit.
  if (session.ask_one("SELECT current_setting('synchronous_standby_names') <> '' AND "
                      "current_setting('matriarch.subscriptions_protected', true) IS NULL") == "t")
    options += ", synchronous_commit = on";
  return fmt::format("CREATE SUBSCRIPTION {} CONNECTION {} PUBLICATION matriarch_import WITH ({}); ", database.slot,
                     sql_literal(database.sides.for_subscription(other(side), database.name, version)), options);
}

void run_quietly(Session& session, const std::string& statements) {
  hush(session);
  session.run_with("SELECT matriarch_import.run_quietly($1)", statements, 1min);
}

// This covers a standby that the cutover could not reach.
void end_sessions_on_every_host(const Sides& sides, Side side) {
  for (const Login& host : sides.hosts(side)) {
    // A host that is down has no sessions, and an unreachable host is tried again at the next check.
    failure_of([&] {
      Session server(host, 1s);
      end_sessions(server, sides.order.databases);
    });
  }
}

// The source's subscription lists the members that existed at the cutover. A member that has joined since may become
// the primary.
void introduce_members(Database& database) {
  const Sides& sides = database.sides;
  Words members;
  for (const model::ListedMember& member : sides.order.cluster.members)
    members.push_back(fmt::format("{}:{}", member.host, member.port));
  Session& source = database.at(Side::kSource);
  if (source.ask_one(fmt::format("SELECT known_members @> {} FROM matriarch_import.state", sql_array(members))) == "t")
    return;
  const std::string publisher = sides.for_subscription(Side::kTarget, database.name, sides.order.source_version);
  run_quietly(source,
              fmt::format("{}ALTER SUBSCRIPTION {} CONNECTION {}; UPDATE matriarch_import.state SET known_members = {}",
                          database.claim(), database.slot, sql_literal(publisher), sql_array(members)));
}

void watch_database(Database& database, system::Wait& launch, Replication& seen) {
  const ImportOrder& order = database.sides.order;
  const std::string slot = sql_literal(database.slot);
  const bool has_follower = order.open == Side::kSource || order.has_way_back;
  if (!has_follower && has_slot(database, order.open))
    database.open().ask(fmt::format("SELECT pg_replication_slot_advance({}, pg_current_wal_lsn())", slot));
  lock_out(database, other(order.open));
  make_slot(database, other(order.open));  // in case a failover has lost it
  for (std::string why; !(why = why_slot_is_held(database)).empty();) {
    if (!launch.again()) throw Failure(why);
  }
  if (has_strays(database)) seen.strayed.push_back(database.name);
  const auto bytes_since = [&](Side side, const char* column) {
    return std::stoull(database.at(side).ask_one(
        fmt::format("SELECT greatest(0, max(pg_current_wal_lsn() - {})) FROM pg_replication_slots WHERE slot_name = {}",
                    column, slot)));
  };
  seen.kept_wal = std::max<std::uint64_t>(seen.kept_wal, bytes_since(Side::kSource, "restart_lsn"));
  if (!has_follower) return;
  if (order.open == Side::kTarget) introduce_members(database);
  database.require_slot();
  seen.new_tables += std::stoull(database.open().ask_one(
      std::string(kWithImportedTables) +
      "SELECT count(*) FROM imported WHERE NOT is_extensions AND oid NOT IN (SELECT prrelid FROM pg_publication_rel "
      "JOIN pg_publication p ON p.oid = prpubid WHERE pubname = 'matriarch_import')"));
  seen.behind = std::max<std::uint64_t>(seen.behind, bytes_since(order.open, "confirmed_flush_lsn"));
  for (std::string why; !(why = database.why_not_following()).empty();) {
    if (!launch.again()) throw Failure(why);
  }
  follow_sequences(database);
}

}  // namespace

void publish(Database& database) {
  const Side open = database.sides.order.open, closed = other(open);
  database.install(Side::kSource);
  // The inactive side comes first, because it must learn that the writable side lacks a replica identity.
  const auto tables = database.open().ask(
      fmt::format("{} SELECT name, has_identity, is_extensions, spare_key FROM imported WHERE NOT is_extensions OR {}",
                  kWithImportedTables, open == Side::kSource));
  note_replaced_tables(database, tables);
  for (const Side side : {closed, open}) publish_on(database, side, tables);
}

bool is_followed(Database& database) {
  return is_subscribed(database, other(database.sides.order.open));
}

void subscribe(Database& database) {
  const Side open = database.sides.order.open, closed = other(open);
  if (is_followed(database)) return refresh_subscription(database);
  if (open != Side::kSource) throw Failure(database.name + ": the source has no subscription to this cluster");
  run_quietly(database.closed(), fmt::format("{}{}{}ALTER SUBSCRIPTION {} ENABLE", database.claim(),
                                             subscription_statement(database, closed, "copy_data = true"),
                                             fmt::format(kFollowFromCopies, database.slot), database.slot));
}

void set_subscribed(Database& database, const Words& tables, bool are_wanted) {
  const std::set<std::string> published = published_tables(database.open());
  for (const std::string& table : tables) {
    if (published.contains(table) == are_wanted) continue;
    database.open().ask(fmt::format("{}ALTER PUBLICATION matriarch_import {} TABLE ONLY {}", database.claim(),
                                    are_wanted ? "ADD" : "DROP", table));
  }
  refresh_subscription(database);
}

void try_way_back(Database& database) {
  const std::string statement = subscription_statement(database, Side::kSource, "copy_data = false");
  try {
    // CREATE SUBSCRIPTION connects to this cluster, and fetches the list of its tables.
    Session& source = database.at(Side::kSource);
    source.ask("BEGIN");
    run_quietly(source, statement);
    source.ask("ROLLBACK");
  } catch (const QueryFailed& failure) {
    throw Failure(
        fmt::format("the source cannot subscribe to this cluster, which a rollback requires: {}", failure.what()));
  }
}

// The changes that the writable side received by replication are in its own slot too, and must not be sent back. A
// superuser advances the starting position past them. Any other role can subscribe only in version 16 and later, where
// `origin = none` skips them.
void turn_round(Database& database) {
  const Sides& sides = database.sides;
  const Side closed = other(sides.order.open);
  // A write after the cutover that the old subscription has applied is no longer in the inactive side's slot.
  const std::string applied = database.last_applied(sides.order.open);
  unsubscribe(database, sides.order.open);
  if (applied != "0/0")
    database.closed().ask(fmt::format("{}UPDATE matriarch_import.state SET has_strays = true WHERE quiet_from < '{}'",
                                      database.claim(), applied));
  if (!sides.order.has_way_back || is_subscribed(database, closed)) return;
  std::string statements = subscription_statement(
      database, closed, sides.is_superuser(closed) ? "copy_data = false" : "copy_data = false, origin = none");
  statements += "UPDATE matriarch_import.state SET known_members = DEFAULT; ";
  if (sides.is_superuser(closed)) {
    statements += fmt::format(
        "SELECT pg_replication_origin_advance('pg_' || oid, {}) FROM pg_subscription WHERE subname = '{}'; ",
        sql_literal(database.open().ask_one("SELECT opens_at FROM matriarch_import.state")), database.slot);
  }
  run_quietly(database.closed(),
              fmt::format("{}{}ALTER SUBSCRIPTION {} ENABLE", database.claim(), statements, database.slot));
}

// The end position is read before the claim. If the claim succeeds, this side was still closed at that position, so a
// late step never consumes what applications have written.
bool has_strays(Database& database) {
  Session& session = database.closed();
  if (!has_slot(database, other(database.sides.order.open)))
    throw Failure(fmt::format("replication slot {1} is missing on {0}, so writes there would not be detected",
                              title_of(other(database.sides.order.open)), database.slot));
  const std::string slot = sql_literal(database.slot), upto = session.ask_one("SELECT pg_current_wal_lsn()");
  const bool has_more = !session.ask(fmt::format(kStrays, fmt::arg("slot", slot), fmt::arg("upto", upto))).empty();
  const std::string has_any = session.ask_one(
      fmt::format("{}UPDATE matriarch_import.state SET has_strays = has_strays OR {} RETURNING has_strays",
                  database.claim(), has_more));
  session.ask(fmt::format(
      "SELECT pg_replication_slot_advance(slot_name, '{0}') FROM pg_replication_slots WHERE slot_name = {1} AND "
      "confirmed_flush_lsn < '{0}'",
      upto, slot));
  return has_any == "t";
}

void forget_strays(Database& database, const std::string& position) {
  database.closed().ask(fmt::format("{}UPDATE matriarch_import.state SET has_strays = false, quiet_from = '{}'",
                                    database.claim(), position));
}

Replication watch(Sides& sides) {
  Replication seen;
  // PostgreSQL starts the first worker within wal_retrieve_retry_interval, and the others one at a time.
  system::Wait launch(6s + 500ms * std::ssize(sides.databases), 50ms);
  for (Database& database : sides.databases) {
    const std::string trouble = failure_of([&] { watch_database(database, launch, seen); });
    if (seen.trouble.empty()) seen.trouble = trouble;
  }
  end_sessions_on_every_host(sides, other(sides.order.open));
  return seen;
}

void unsubscribe(Database& database, Side side) {
  if (!is_subscribed(database, side)) return;
  database.at(side).ask(fmt::format("{0}ALTER SUBSCRIPTION {1} DISABLE; ALTER SUBSCRIPTION {1} SET (slot_name = NONE)",
                                    database.claim(), database.slot));
  database.at(side).ask(fmt::format("{}DROP SUBSCRIPTION {}", database.claim(), database.slot));
}

void leave(Database& database, Side side) {
  if (!database.is_installed(side)) return;
  Session& session = database.at(side);
  session.ask(database.claim());
  // The check refused other logical slots in this database, so any table synchronization slots are ours too.
  const std::string ours = fmt::format(
      R"(FROM pg_replication_slots WHERE database = current_database() AND (slot_name = '{}' OR slot_name ~ '^pg_\d+_sync_\d+_{}$'))",
      database.slot,
      side == Side::kSource ? database.at(Side::kTarget).ask_one("SELECT system_identifier FROM pg_control_system()")
                            : "");
  // An agent drops a slot that was removed from its configuration. If we dropped the slot first, the agent would
  // recreate it.
  const system::Wait turn_of_agent(side == Side::kTarget || database.sides.order.is_cluster ? 3s : 0s, 0ms);
  // A WAL sender may be streaming to a failed host. If we terminated it, it would try to notify that host, and keep its
  // slot until TCP gives up. So we wait for wal_sender_timeout first.
  const system::Wait turn_of_timeout(75s, 0ms);
  for (auto wait = waiting(2min, 100ms); !session.ask("SELECT " + ours).empty();) {
    if (!wait.again())
      throw Failure(fmt::format("replication slot {} is still in use on {}", database.slot, title_of(side)));
    session.ask(fmt::format(
        "SELECT pg_terminate_backend(active_pid) {} AND ({} OR active_pid NOT IN (SELECT pid FROM pg_stat_replication "
        "WHERE state IN ('catchup', 'streaming')))",
        ours, turn_of_timeout.is_over()));
    if (turn_of_agent.is_over())
      wait.tell(
          failure_of([&] { session.ask("SELECT pg_drop_replication_slot(slot_name) " + ours + " AND NOT active"); }));
  }
  session.ask("DROP PUBLICATION IF EXISTS matriarch_import");
  for (const Words& table :
       session.ask("SELECT c.oid::regclass, CASE WHEN was_nothing THEN 'NOTHING' ELSE 'DEFAULT' END FROM "
                   "matriarch_import.former_identity JOIN pg_class c ON c.oid = to_regclass(name)"))
    alter_gently(session, fmt::format("ALTER TABLE ONLY {} REPLICA IDENTITY {}", table[0], table[1]), table[0]);
  session.ask("DROP SCHEMA matriarch_import CASCADE");
}

}  // namespace matriarch::operations::importing
