#include "postgres/rehearsal/transaction_ids.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "postgres/formats/login_error.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

// A row for transactions and one for multixacts: the oldest database, its age, and where autovacuum sets in.
constexpr const char* kAges = R"(SET LOCAL lock_timeout = 50;
(SELECT quote_ident(datname), age(datfrozenxid), current_setting('autovacuum_freeze_max_age')
  FROM pg_database ORDER BY 2 DESC LIMIT 1)
UNION ALL (SELECT quote_ident(datname), mxid_age(datminmxid), current_setting('autovacuum_multixact_freeze_max_age')
  FROM pg_database ORDER BY 2 DESC LIMIT 1))";

// The oldest of the things that hold back vacuum: its age, what it is, and the statement that ends it. Anybody may read
// a finding, so it has neither the text of a query nor the name of a prepared transaction.
constexpr const char* kOldestHolder = R"(SET LOCAL lock_timeout = 50;
SELECT GREATEST(age(backend_xid), age(backend_xmin)), format('the session with pid %s', pid),
    format('SELECT pg_terminate_backend(%s)', pid)
  FROM pg_stat_get_activity(NULL) WHERE backend_type <> 'autovacuum worker' AND pid <> pg_backend_pid()
UNION ALL SELECT age(transaction), format('the prepared transaction with the ID %s', transaction),
    format('ROLLBACK PREPARED with the gid that pg_prepared_xacts has for transaction %s', transaction)
  FROM pg_prepared_xact()
UNION ALL SELECT GREATEST(age(xmin), age(catalog_xmin)), format('the slot %s', slot_name),
    format('SELECT pg_drop_replication_slot(%L)', slot_name) FROM pg_get_replication_slots()
ORDER BY 1 DESC NULLS LAST LIMIT 1)";

// No function reports how many multixact members there are. All 2^32 of them fill this many files (multixact.c).
constexpr const char* kFilesOfMembers = "SELECT count(*) FROM pg_ls_dir('pg_multixact/members')";
constexpr std::int64_t kMostFilesOfMembers = 82'040;

// Beyond half of the member space, autovacuum freezes more and more aggressively. PostgreSQL 19 has no such limit.
void judge_members(std::int64_t files, Probed& probed) {
  const std::int64_t percent = 100 * files / kMostFilesOfMembers;
  if (percent < 70) return;
  const bool are_used_up = files >= kMostFilesOfMembers - 2;
  probed.fail(are_used_up ? "transaction_ids_used_up" : "transaction_ids_old",
              are_used_up
                  ? "has exhausted its multixact member space, and refuses to let two sessions lock the same row"
                  : fmt::format("has used {} % of its multixact member space", percent),
              model::NextStep{"vacuumdb --all --freeze", "as postgres; first end the oldest transactions"}.on_member());
}

struct IdAge {
  std::string database;
  std::int64_t age = 0, vacuumed_from = 0;
  // Autovacuum has had time to lower the age. From 1.6 billion on, PostgreSQL itself treats it as an emergency.
  bool is_old() const { return age >= std::clamp<std::int64_t>(2 * vacuumed_from, 500'000'000, 1'600'000'000); }
};

IdAge age_in(const Row& row) {
  const auto number = [&](std::size_t column) {
    return to_number<std::int64_t>(row.at(column).value_or("")).value_or(0);
  };
  return {.database = row.at(0).value_or(""), .age = number(1), .vacuumed_from = number(2)};
}

// Where new ids are refused (varsup.c and multixact.c).
std::int64_t greatest_age(int version, bool of_multixacts) {
  const std::int64_t margin = version >= 140000 ? 3'000'000 : of_multixacts ? 100 : 1'000'000;
  return std::numeric_limits<std::int32_t>::max() - margin;
}

// `holder`: a row of kOldestHolder; empty: none.
void judge_age(const IdAge& ids, bool of_multixacts, const Row& holder, int version, Probed& probed) {
  if (!ids.is_old()) return;
  const std::int64_t left = greatest_age(version, of_multixacts) - ids.age;
  const char* what = of_multixacts ? "multixact IDs" : "transaction IDs";
  const std::string says = left <= 0
                               ? fmt::format("has exhausted its {}, and refuses writes to prevent wraparound", what)
                               : fmt::format("has {} million {} left before it refuses writes to prevent wraparound",
                                             left / 1'000'000, what);
  const std::int64_t held_for = holder.empty() ? 0 : to_number<std::int64_t>(holder.at(0).value_or("")).value_or(0);
  const bool is_held = held_for > ids.age / 2;
  const std::string vacuum = fmt::format("run VACUUM in database {}", ids.database);
  const std::string cause = is_held ? holder.at(1).value_or("") + " holds back vacuum"
                                    : fmt::format("database {} has a table that vacuum has not frozen", ids.database);
  // Which work may be abandoned is for a person to decide.
  const model::NextStep step =
      is_held
          ? model::NextStep{holder.at(2).value_or(""), "if it is no longer needed; then " + vacuum}
          : model::NextStep{vacuum, "its errors name the table; for a temporary table, end the session that owns it"};
  probed.fail(left <= 0 ? "transaction_ids_used_up" : "transaction_ids_old", fmt::format("{}: {}", says, cause),
              step.on_member());
}

}  // namespace

asio::awaitable<Probed> look_at_transaction_ids(LocalServer& local) {
  Probed probed;
  const auto ages = co_await local.session.query(kAges, local.tool_deadline());
  if (!ages) {
    probed.could_not_ask(kChecksOfIds, causes_in(ages.error().what));
    co_return probed;
  }
  const IdAge transactions = age_in(ages->at(0)), multixacts = age_in(ages->at(1));
  local.board.change([&](model::PostgresNode& node) { node.id_ages = {transactions.age, multixacts.age}; });
  if (local.board.now().is_primary && local.version() < 190000) {
    const auto files = co_await local.session.query(kFilesOfMembers, local.tool_deadline());
    if (files)
      judge_members(to_number<std::int64_t>(files->at(0).at(0).value_or("")).value_or(0), probed);
    else
      probed.could_not_ask(kChecksOfIds, causes_in(files.error().what));
  }
  if (!local.board.now().is_primary || (!transactions.is_old() && !multixacts.is_old())) co_return probed;
  const auto holders = co_await local.session.query(kOldestHolder, local.tool_deadline());
  judge_age(transactions, false, holders && !holders->empty() ? holders->front() : Row(), local.version(), probed);
  judge_age(multixacts, true, Row(), local.version(), probed);
  co_return probed;
}

}  // namespace matriarch::postgres
