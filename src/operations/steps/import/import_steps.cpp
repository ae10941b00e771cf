// The steps of an import, in the order of its state machine.
#include "operations/steps/import/client_access.hpp"
#include "operations/steps/import/closing.hpp"
#include "operations/steps/import/comparison.hpp"
#include "operations/steps/import/definitions.hpp"
#include "operations/steps/import/first_copy.hpp"
#include "operations/steps/import/materialized_views.hpp"
#include "operations/steps/import/meaning.hpp"
#include "operations/steps/import/obstacles.hpp"
#include "operations/steps/import/replication.hpp"
#include "operations/steps/import/sequences.hpp"
#include "operations/steps/import/slots.hpp"
#include "operations/steps/import/source_cluster.hpp"
#include "operations/steps/import/standbys.hpp"
#include "operations/steps/import/table_sync.hpp"
#include "operations/steps/steps.hpp"

namespace matriarch::operations {
namespace importing {
namespace {

constexpr model::Milliseconds kLongestMove = 30s, kLongestLastWait = 1min;

// Turns a function that takes the sides, or each database in turn, into a step.
template <auto kWork>
auto with_sides(const Node& node, const ImportOrder& order) {
  Sides sides(node, order);
  return std::invoke(kWork, sides);
}
template <void (*kWork)(Database&)>
void in_each_database(const Node& node, const ImportOrder& order) {
  Sides sides(node, order);
  for (Database& database : sides.databases) kWork(database);
}

// The text format of `money` depends on a setting, so the settings must be in force before any row is copied.
void prepare_target(Sides& sides) {
  await_settings(sides);
  copy_definitions(sides);
}

// The source's agent would create a slot immediately, and the slot must not be older than the publication. Until the
// subscription starts, a slot that was lost in a failover can be recreated.
Remarks publish_source(Sides& sides) {
  sides.in_parallel([](Database& database) {
    publish(database);
    if (!is_followed(database)) make_slot(database, Side::kSource);
  });
  tell_source_cluster(sides);
  return sides.order.is_cluster ? await_copies_of_slots(sides, Side::kSource) : Remarks();
}

void copy_and_subscribe(Sides& sides) {
  copy_rows(sides);
  await_table_sync(sides, Copy::kFirst);
}

void subscribe_to_new_tables(Sides& sides) {
  sides.lend_password();
  for (Database& database : sides.databases) publish(database);
  tell_source_cluster(sides);
  for (Database& database : sides.databases) subscribe(database);
}

Remarks make_slots_for_way_back(Sides& sides) {
  sides.in_parallel([](Database& database) { make_slot(database, Side::kTarget); });
  return await_copies_of_slots(sides, Side::kTarget);
}

// The routers are told again, because a late step or an aborted cutover may have left them pointing at the inactive
// side.
Replication watch_sides(Sides& sides) {
  sides.lend_password();
  const std::string trouble = failure_of([&] { tell_source_cluster(sides); });
  Replication seen = watch(sides);
  if (seen.trouble.empty()) seen.trouble = trouble;
  return seen;
}

template <bool kAreListed>
void list_poolers(Sides& sides) {
  list_poolers_of_source(sides, kAreListed);
}

// This cluster's slot is created after this step, so it contains nothing of the initial copy.
void analyze(Sides& sides) {
  analyze_tables(sides);
  sides.in_parallel([](Database& database) {
    follow_sequences(database);
    forget_strays(database, database.closed().ask_one("SELECT pg_current_wal_insert_lsn()"));
  });
}

// The quick checks, which run before the rows are compared.
Words differences_without_rows(Sides& sides) {
  Words found;
  if (const std::string why = why_source_may_lose_commits(sides); !why.empty()) return {why};
  if (const std::string why = why_not_closable(sides, sides.databases.front().open()); !why.empty()) return {why};
  if (const std::string why = why_standbys_would_be_late(sides); !why.empty()) return {why};
  if (const std::string why = why_databases_stay_behind(sides); !why.empty()) return {why};
  for (Database& database : sides.databases) {
    database.require_slot();
    std::ranges::move(obstacles_in(database, sides.order.open), std::back_inserter(found));
  }
  if (found.empty()) found = compare_definitions(sides);
  if (!found.empty()) return found;
  if (const std::string why = why_settings_differ(sides); !why.empty()) return {why};
  // All members have just been checked. This catches a change since then, which the stamp would not show.
  if (sides.order.compares_hba()) found = compare_hba(sides).lines;
  if (!found.empty()) return found;
  if (const Words roles = copy_passwords(sides); !roles.empty())
    return {
        fmt::format("These roles have no password in this cluster, and could not log in: {}. Set one for each, for "
                    "example with \\password in psql",
                    some_of(roles))};
  return {};
}

Comparison compare_sides(Sides& sides) {
  for (Database& database : sides.databases) {
    auto wait = waiting(2min, 200ms);
    for (std::string why; !(why = why_slot_is_held(database)).empty(); wait.tell(why)) {
      if (!wait.again()) throw Failure(why);
    }
  }
  const std::string before = stamp_of_definitions(sides);
  if (Words differences = differences_without_rows(sides); !differences.empty())
    return {std::move(differences), {}, {}};
  if (stamp_of_definitions(sides) != before) throw Failure("definitions changed during the comparison");
  if (const std::string why = note_tables_to_copy_anew(sides); !why.empty()) return {{why}, {}, {}};
  subscribe_to_new_tables(sides);
  const std::string stamp = stamp_of_definitions(sides);
  await_table_sync(sides, Copy::kLater);
  ComparedRows compared;
  for (Database& database : sides.databases) {
    const std::string position = database.closed().ask_one("SELECT pg_current_wal_insert_lsn()");
    compare_rows(database, compared);
    if (compared.differences.empty()) forget_strays(database, position);
  }
  if (!compared.differences.empty()) return {std::move(compared.differences), {}, {}};
  for (Database& database : sides.databases) refresh_materialized_views(database);
  return {{},
          stamp,
          fmt::format("Roles and schemas match, and so do all {} rows of {} tables.", compared.rows, compared.tables)};
}

// The last check before clients are paused. A mark must arrive as quickly as it will have to during the cutover.
ProofState catch_up(Sides& sides) {
  if (stamp_of_definitions(sides) != sides.order.proof) return {.is_void = true};  // as after a failover
  for (Database& database : sides.databases) {
    database.await_mark(database.send_mark(), 10min);
    if (has_strays(database)) return {.is_void = true};
  }
  if (const std::string why = why_standbys_would_be_late(sides); !why.empty()) throw Failure(why);
  for (Database& database : sides.databases) database.await_mark(database.send_mark(), 1s);
  return {.is_void = stamp_of_definitions(sides) != sides.order.proof};
}

ProofState close_side(Sides& sides) {
  hand_over(sides);
  return {.is_void = stamp_of_definitions(sides) != sides.order.proof};
}

void move_clients(Sides& sides) {
  const ImportOrder& order = sides.order;
  move_routers(sides);
  if (order.move_clients.empty()) return;
  const std::string failure = failure_of([&] {
    run({"/bin/sh", "-c", order.move_clients},
        {.environment = {"MATRIARCH_CLIENTS_TO=" + name_of(order.open)}, .limit = kLongestMove});
  });
  if (!failure.empty()) throw Failure("--move-clients: " + failure);
}

void open_side(Database& database) {
  let_in(database, database.sides.order.open);
}

void turn_replication(Sides& sides) {
  sides.lend_password();
  for (Database& database : sides.databases) turn_round(database);
}

// If an import has ended early, some of its databases do not exist in this cluster.
bool is_reached(Database& database, Side side) {
  const Sides& sides = database.sides;
  if (side == Side::kSource) return !sides.order.without_source;
  return !ask(sides.login(side), "SELECT FROM pg_database WHERE datname = " + sql_literal(database.name)).empty();
}

void follow_once_more(Database& database) {
  if (!is_followed(database)) return;
  if (const std::string why = database.why_not_following(); !why.empty()) throw Failure(why);
  database.await_mark(database.send_mark(), kLongestLastWait);
  // This is the last chance to copy the sequences.
  for (auto wait = waiting(5s, 200ms); !follow_sequences(database);) {
    if (!wait.again())
      throw Failure(
          database.name +
          ": could not copy the sequences, because a sequence is locked or its definition differs between the sides");
  }
}

// Does what a cutover would have done. A failure must not keep the copy closed, so it is reported as an SQL comment.
void prepare_opening(Database& database, Words& lines) {
  const auto attempt = [&](const std::function<void()>& work) {
    if (const std::string why = failure_of(work); !why.empty())
      lines.push_back(fmt::format("-- {}: fix this first: {}", database.name, first_line(why)));
  };
  attempt([&] {
    tell_progress(database.name + ": advancing the sequences");
    Words unknown;
    for (const Words& row : database.closed().ask("SELECT matriarch_import.advance_sequences()", kLongestStep))
      unknown.push_back(row[0]);
    if (!unknown.empty())
      lines.push_back(
          fmt::format("-- {}: no column uses these sequences, so their last values are unknown. Advance them first: {}",
                      database.name, joined(unknown, ", ")));
  });
  attempt([&] { fill_materialized_views(database); });
}

bool is_copy_all_that_is_left(const Sides& sides) {
  return sides.order.without_source && sides.order.open == Side::kSource;
}

// Empty if nothing is known to be missing. analyze() is the first to set quiet_from.
std::string why_copy_is_partial(Database& database) {
  if (database.closed().ask_one("SELECT quiet_from IS NULL FROM matriarch_import.state") == "t")
    return "the initial copy did not finish, so rows and indexes are missing";
  const Words tables = unfinished_tables(database);
  return tables.empty() ? ""
                        : "these tables were still being copied, so their rows are missing: " + joined(tables, ", ");
}

void end_subscriptions(Database& database) {
  if (is_copy_all_that_is_left(database.sides) && is_reached(database, Side::kTarget) && is_followed(database))
    note_unfinished_tables(database);
  for (const Side side : {Side::kTarget, Side::kSource}) {
    if (is_reached(database, side)) unsubscribe(database, side);
  }
}

Remarks leave_sides(Sides& sides) {
  release_source_cluster(sides);
  Remarks to_open;
  for (Database& database : sides.databases) {
    for (const Side side : kBothSides) {
      if (!is_reached(database, side) || !database.is_installed(side)) continue;
      const std::string lack = is_copy_all_that_is_left(sides) ? why_copy_is_partial(database) : "";
      if (!lack.empty()) to_open.lines.push_back(fmt::format("-- {}: {}", database.name, lack));
      if (is_copy_all_that_is_left(sides)) prepare_opening(database, to_open.lines);
      for (const std::string& grant : database.at(side).ask_column("SELECT statement FROM matriarch_import.to_open"))
        to_open.lines.push_back((lack.empty() ? "" : "-- ") + grant + ";");
      leave(database, side);
    }
  }
  return to_open;
}

void forget_import(Sides& sides) {
  sides.take_password_back();
  Session target(sides.login(Side::kTarget));
  for (const char* database : {kOurName, kForComparison})
    target.ask(fmt::format("DROP DATABASE IF EXISTS {} (FORCE)", database));
  if (target.ask_one("SELECT to_regrole('matriarch_import') IS NOT NULL") == "t")
    target.ask("DROP OWNED BY matriarch_import; DROP ROLE matriarch_import");
}

}  // namespace
}  // namespace importing

std::vector<StepWork> import_steps() {
  using namespace importing;
  return {{step::kCheckImport, check_import},
          {step::kCheckMemberForImport, check_member},
          {step::kKeepSourcePassword, with_sides<&Sides::keep_passwords>},
          {step::kCopyDefinitions, with_sides<prepare_target>},
          {step::kReadSourceHba, with_sides<lines_to_take>},
          {step::kCompareHba, with_sides<compare_hba>},
          {step::kPublish, with_sides<publish_source>},
          {step::kCopyRows, with_sides<copy_and_subscribe>},
          {step::kAnalyzeImport, with_sides<importing::analyze>},
          {step::kMakeImportSlots, with_sides<make_slots_for_way_back>},
          {step::kTryWayBack, in_each_database<try_way_back>},
          {step::kWatchImport, with_sides<watch_sides>},
          {step::kListPoolers, with_sides<list_poolers<true>>},
          {step::kUnlistPoolers, with_sides<list_poolers<false>>},
          {step::kCompareSides, with_sides<compare_sides>},
          {step::kCatchUp, with_sides<catch_up>},
          {step::kCloseSide, with_sides<close_side>},
          {step::kMoveClients, with_sides<move_clients>},
          {step::kOpenSide, in_each_database<open_side>},
          {step::kTurnReplication, with_sides<turn_replication>},
          {step::kFollowOnceMore, in_each_database<follow_once_more>},
          {step::kUnsubscribe, in_each_database<end_subscriptions>},
          {step::kLeaveSides, with_sides<leave_sides>},
          {step::kDiscardCopy, with_sides<discard_copy>},
          {step::kForgetImport, with_sides<forget_import>}};
}

}  // namespace matriarch::operations
