#include "operations/steps/import/sequences.hpp"

namespace matriarch::operations::importing {

namespace {

constexpr const char* kSequencesAsJson = "SELECT coalesce(json_agg(s), '[]') FROM matriarch_import.sequences() s";

// An extension's sequences are skipped if they belong to the cloud provider.
constexpr std::string_view kSetSequences = R"(
SELECT count(setval(c.oid, value, is_called))
FROM (SELECT * FROM json_to_recordset({}) AS s (name text, value bigint, is_called bool)
      EXCEPT SELECT * FROM matriarch_import.sequences()) changed
JOIN pg_class c ON c.oid = to_regclass(name) WHERE pg_has_role(relowner, 'usage'); )";

}  // namespace

std::string statement_that_copies_sequences(Database& database) {
  return fmt::format(kSetSequences, sql_literal(database.open().ask_one(kSequencesAsJson)));
}

// The query holds a lock on each sequence that it has read, so it must not wait for another lock.
bool follow_sequences(Database& database) {
  const std::string patience = fmt::format("SET LOCAL lock_timeout = {}; ", kFirstPatience.count());
  try {
    const std::string values = database.open().ask_one(patience + kSequencesAsJson);
    database.closed().ask(database.claim() + patience + fmt::format(kSetSequences, sql_literal(values)));
    return true;
  } catch (const QueryFailed& failure) {
    // A sequence is locked, was just dropped, or has bounds that were changed on only one side so far.
    if (!has({kLockNotAvailable, "42P01", "22003"}, failure.sqlstate)) throw;
    return false;
  }
}

}  // namespace matriarch::operations::importing
