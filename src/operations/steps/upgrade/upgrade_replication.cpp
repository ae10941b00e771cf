#include "operations/steps/upgrade/upgrade_replication.hpp"

#include "model/json_fields.hpp"
#include "operations/steps/server/stopping.hpp"
#include "operations/steps/upgrade/pg_upgrade.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// Most consumers confirm every 10 s.
constexpr std::chrono::seconds kTimeToDrain{12};

constexpr const char* kLogicalSlots = "pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary";

// Columns that later versions have added are read from the row as JSON.
constexpr const char* kMakeSlots = R"(
SELECT format('SELECT pg_create_logical_replication_slot(%1$L, %2$L%3$s%4$s) WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = %1$L)',
  slot_name, plugin, CASE WHEN to_jsonb(s)->>'two_phase' = 'true' THEN ', twophase => true' END,
  CASE WHEN to_jsonb(s)->>'failover' = 'true' THEN ', failover => true' END)
FROM pg_replication_slots s WHERE slot_type = 'logical' AND NOT temporary AND database = current_database())";

// A table keeps its OID in an upgrade. A subscription gets another, and its origin is named after that.
constexpr const char* kMakeSubscriptions = R"(
WITH here AS (SELECT s.oid, subname, subenabled, format('pg_subscription s WHERE subname = %L AND subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())', subname) AS it
  FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database())
SELECT format('INSERT INTO pg_subscription_rel SELECT s.oid, %1$s, %2$L, %3$L FROM %4$s AND NOT EXISTS (SELECT FROM pg_subscription_rel WHERE srsubid = s.oid AND srrelid = %1$s)',
  srrelid, srsubstate, srsublsn, it) FROM here JOIN pg_subscription_rel ON srsubid = here.oid
UNION ALL SELECT format('SELECT pg_replication_origin_advance(''pg_'' || s.oid, %L) FROM %s', remote_lsn, it)
  FROM here JOIN pg_replication_origin_status ON external_id = 'pg_' || here.oid WHERE remote_lsn <> '0/0'
UNION ALL SELECT format('ALTER SUBSCRIPTION %I ENABLE', subname) FROM here WHERE subenabled)";

constexpr const char* kMakeOtherOrigins = R"(
SELECT format('SELECT pg_replication_origin_create(%1$L) WHERE pg_replication_origin_oid(%1$L) IS NULL', roname) ||
  CASE WHEN remote_lsn <> '0/0' THEN format('; SELECT pg_replication_origin_advance(%L, %L)', roname, remote_lsn) ELSE '' END
FROM pg_replication_origin LEFT JOIN pg_replication_origin_status ON local_id = roident WHERE roname !~ '^pg_[0-9_]+$')";

constexpr const char* kTablesInTheMiddle = R"(
SELECT format('subscription %s is still copying table %s in database %s: wait until it has finished', subname, srrelid::regclass, current_database())
FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid WHERE srsubstate NOT IN ('i', 'r'))";

// The agent's empty messages, with which it makes standbys report, do not count as changes.
constexpr const char* kHasChanges = R"(
SELECT count(*) >= 10000 OR count(*) FILTER (WHERE encode(data, 'escape') !~ '^(BEGIN|COMMIT|message: transactional: 1 prefix: matriarch, sz: 0 content:)$') > 0
FROM pg_logical_slot_peek_binary_changes('matriarch_peek', NULL, 10000, 'skip-empty-xacts', '1', 'include-xids', '0'))";

// The agent's own sessions change no table.
constexpr const char* kEndOtherSessions = R"(
SELECT format('%s %s', backend_type, pid), pg_terminate_backend(pid) FROM pg_stat_activity
WHERE datid IS NOT NULL AND backend_type <> 'walsender' AND NOT coalesce(application_name ~ '^Matriarch' AND usename = session_user, false))";

fs::path note_of_drain(const Upgrade& upgrade) {
  return upgrade.node.work() / "replication";
}

Words databases_that_replicate(const Login& login) {
  return ask_column(login, fmt::format("SELECT database FROM {} UNION SELECT datname FROM pg_subscription JOIN "
                                       "pg_database d ON d.oid = subdbid",
                                       kLogicalSlots));
}

// Why the slot's consumer may be missing something; empty if no change lies ahead of the slot. A copy is decoded,
// because the slot may be in use, and its own plugin may need options. REQUIRES: a session in the slot's database.
std::string unread_in(Session& session, const std::string& slot, model::Milliseconds limit) {
  std::string has_changes;
  const std::string failure = failure_of([&] {
    session.ask(fmt::format("SET statement_timeout = {}", limit.count()));
    session.ask(fmt::format("SELECT pg_copy_logical_replication_slot({}, 'matriarch_peek', true, 'test_decoding')",
                            sql_literal(slot)));
    has_changes = session.ask_one(kHasChanges);
    session.ask("SELECT pg_drop_replication_slot('matriarch_peek')");  // an error drops it too
  });
  session.ask("RESET statement_timeout");
  if (!failure.empty()) return fmt::format("may hold changes that its consumer has not acknowledged ({})", failure);
  return has_changes == "t" ? "holds changes that its consumer has not acknowledged" : "";
}

std::string not_drained(const std::string& slot, const std::string& why, bool has_consumer) {
  return fmt::format(
      "logical slot {} {}{}: let the consumer catch up and stay connected, or remove the slot from `slots:` and drop "
      "it",
      slot, why, has_consumer ? "" : ", and no consumer is connected");
}

class Drain {
 public:
  // All sessions begin here, since none can once the gate is closed.
  explicit Drain(const Node& node) : gate_(node.login()), watch_(node.login()) {
    for (const std::string& name : databases_that_replicate(node.login()))
      databases_.try_emplace(name, node.login(name));
    watch_.ask("SET synchronous_commit = local");
  }

  // Returns the note. The gate stays closed for the lifetime of this object.
  json::object run() {
    close_gate();
    json::object note;
    do {
      end_other_sessions();
      note["last_xid"] = watch_.ask_one("SELECT txid_current()");
      const std::string end = watch_.ask_one("SELECT pg_current_wal_insert_lsn()");
      watch_.ask("SELECT pg_switch_wal()");  // flushes asynchronous commits, which are not sent before that
      await_consumers(end);
      note["statements"] = statements();
    } while (!watch_.ask(kEndOtherSessions).empty());  // a session was connecting when the gate closed
    return note;
  }

 private:
  model::Milliseconds time_left() const {
    return std::chrono::duration_cast<model::Milliseconds>(deadline_ - std::chrono::steady_clock::now());
  }

  // Each new session and background worker reads this catalog before it can do anything.
  void close_gate() {
    watch_.ask(kEndOtherSessions);  // a session may hold a lock on that catalog
    gate_.ask("BEGIN; LOCK TABLE pg_db_role_setting IN ACCESS EXCLUSIVE MODE", time_left());
  }

  void end_other_sessions() {
    Words left;
    for (auto wait = waiting(time_left(), 10ms); wait.again();) {
      left = watch_.ask_column(kEndOtherSessions);
      if (left.empty()) return;
    }
    throw Failure(fmt::format("could not drain the logical slots, because these processes did not terminate: {}",
                              fmt::join(left, ", ")));
  }

  // A slot without a consumer is drained at once or never, since its consumer can no longer connect.
  void pass_over_nothing(const std::string& slot, const std::string& database, const std::string& end) {
    Session& session = databases_.at(database);
    if (const std::string why = unread_in(session, slot, kTimeToDrain); !why.empty())
      throw Failure(not_drained(slot, why, false));
    session.ask(fmt::format("SELECT pg_replication_slot_advance({}, '{}')", sql_literal(slot), end));
  }

  // Waits until each slot is confirmed up to `end`. Some consumers confirm only what they were sent, so a slot also
  // counts as drained if decoding shows no change ahead of it.
  void await_consumers(const std::string& end) {
    constexpr std::chrono::seconds kBetweenDecodings{1};
    const std::string behind =
        fmt::format("SELECT slot_name, database, active FROM {} AND NOT coalesce(confirmed_flush_lsn >= '{}', false)",
                    kLogicalSlots, end);
    auto decode_at = std::chrono::steady_clock::now() + kBetweenDecodings;
    // ended by a decoding, at the latest by the last one
    for (auto wait = waiting(system::kNoLimit, 20ms); wait.again();) {
      auto slots = watch_.ask(behind);
      for (const Words& slot : slots) {
        if (slot[2] != "t") pass_over_nothing(slot[0], slot[1], end);
      }
      std::erase_if(slots, [](const Words& slot) { return slot[2] != "t"; });
      if (slots.empty()) return;
      if (std::chrono::steady_clock::now() < decode_at) continue;
      const bool is_last_look = time_left().count() <= 0;
      Words reasons;
      for (const Words& slot : slots) {
        const std::string why = unread_in(databases_.at(slot[1]), slot[0], 2 * kBetweenDecodings);
        if (!why.empty()) reasons.push_back(not_drained(slot[0], why, true));
      }
      if (reasons.empty() || is_last_look) return refuse_for(reasons);
      tell_progress("waiting for the consumer of " + slots.front()[0]);
      decode_at = std::chrono::steady_clock::now() + kBetweenDecodings;
    }
  }

  // By database.
  json::object statements() {
    json::object all;
    const auto add = [&](Session& session, const char* query) {
      json::value& list = all.emplace(session.ask_one("SELECT current_database()"), json::array()).first->value();
      for (const std::string& statement : session.ask_column(query)) list.as_array().emplace_back(statement);
    };
    add(watch_, kMakeOtherOrigins);
    for (auto& [name, session] : databases_) {
      refuse_for(session.ask_column(kTablesInTheMiddle));
      add(session, kMakeSlots);
      add(session, kMakeSubscriptions);
    }
    return all;
  }

  Session gate_, watch_;
  std::map<std::string, Session> databases_;
  std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + kTimeToDrain;
};

bool has_logical_replication(const Node& node) {
  return !ask(node.login(), fmt::format("SELECT 1 FROM {} UNION ALL SELECT 1 FROM pg_replication_origin UNION ALL "
                                        "SELECT 1 FROM pg_subscription",
                                        kLogicalSlots))
              .empty();
}

json::object read_note_of_drain(const Upgrade& upgrade) {
  if (!fs::exists(note_of_drain(upgrade))) return {};
  return read_json_file(note_of_drain(upgrade), 1U << 30U).as_object();
}

constexpr const char* kNotCarriedOver = "could not carry logical replication over to the new version";

}  // namespace

Words obstacles_in_replication(const Node& node) {
  Words reasons;
  for (const std::string& database : databases_that_replicate(node.login())) {
    Session session(node.login(database));
    for (const std::string& reason : session.ask_column(kTablesInTheMiddle)) reasons.push_back(reason);
    for (const Words& slot : session.ask(
             fmt::format("SELECT slot_name FROM {} AND NOT active AND database = current_database()", kLogicalSlots))) {
      const std::string why = unread_in(session, slot[0], kTimeToDrain);
      if (!why.empty()) reasons.push_back(not_drained(slot[0], why, false));
    }
  }
  return reasons;
}

void try_replication_on(const Node& node, const PrivateServer& trial) {
  Words reasons;
  for (const Words& row :
       ask(node.login(),
           fmt::format("SELECT plugin, string_agg(slot_name, ', ') FROM {} GROUP BY plugin", kLogicalSlots))) {
    const std::string failure = failure_of([&] {
      ask(trial.login(),
          fmt::format("SELECT pg_drop_replication_slot(slot_name) FROM pg_create_logical_replication_slot('trial', {})",
                      sql_literal(row[0])));
    });
    if (!failure.empty())
      reasons.push_back(fmt::format(
          "logical slot {} could not be recreated: install and allow the output plugin {} for the new version ({})",
          row[1], row[0], failure));
  }
  const std::string origins = ask_one(node.login(), "SELECT count(*) FROM pg_replication_origin");
  if (ask_one(trial.login(), "SELECT current_setting('max_active_replication_origins', true)::int < " + origins) == "t")
    reasons.push_back(
        fmt::format("the new version's limit is too low for {} replication origins: set max_active_replication_origins "
                    "in postgresql.parameters",
                    origins));
  refuse_for(reasons);
}

void drain_and_stop(const Upgrade& upgrade, const Words& members) {
  std::optional<Drain> drain;
  stop_promptly(upgrade.node, members, [&] {
    fs::remove(note_of_drain(upgrade));
    json::object note;
    const std::string failure = failure_of([&] {
      if (has_logical_replication(upgrade.node)) note = drain.emplace(upgrade.node).run();
    });
    note["objection"] = failure;
    must(system::write_atomically(note_of_drain(upgrade), json::serialize(note)));
  });
}

std::string objection_to_drain(const Upgrade& upgrade) {
  const json::object note = read_note_of_drain(upgrade);
  if (note.empty()) return "the primary was stopped outside the upgrade: try again";
  if (!note.contains("last_xid")) return text_at(note, "objection");
  const std::uint64_t next = std::stoull(text_at(note, "last_xid")) + 1;
  if (control_lines(upgrade.old_bin, upgrade.node.data()).at("Latest checkpoint's NextXID") !=
      fmt::format("{}:{}", next >> 32U, next & 0xFFFF'FFFFU))
    return "a transaction started after the logical slots were drained: try again";
  return {};
}

// pg_upgrade counts any abort as a change that the slot lacks, including that of the transaction which held the gate.
void move_drained_slots_to_the_end(const Upgrade& upgrade) {
  if (std::stoi(upgrade.from) < 17 || !read_note_of_drain(upgrade).contains("last_xid")) return;
  const PrivateServer server{upgrade.old_bin, upgrade.node.data(), upgrade.node.run_directory / "upgrade",
                             upgrade.old.username};
  Texts settings = silence_of(upgrade.from);
  // What is not archived stays, and no standby is waited for.
  settings.insert({{"config_file", upgrade.config_file()},
                   {"archive_mode", "on"},
                   {"archive_command", ""},
                   {"synchronized_standby_slots", ""}});
  while_it_runs(server, settings, kNotCarriedOver, [&] {
    for (const Words& slot :
         ask(quiet_login(server, "template1"), fmt::format("SELECT slot_name, database FROM {}", kLogicalSlots)))
      ask(quiet_login(server, slot[1]),
          fmt::format("SELECT pg_replication_slot_advance({}, pg_current_wal_lsn())", sql_literal(slot[0])));
  });
}

void carry_replication_over(const Upgrade& upgrade, const Texts& settings) {
  const json::object note = read_note_of_drain(upgrade);
  if (!note.contains("statements")) return;
  const PrivateServer server = new_server_on(upgrade, upgrade.new_data());
  while_it_runs(server, settings, kNotCarriedOver, [&] {
    for (const auto& [database, statements] : note.at("statements").as_object()) {
      Session session(quiet_login(server, database));
      for (const auto& statement : statements.as_array()) session.ask(statement.as_string().c_str());
    }
  });
}

}  // namespace matriarch::operations
