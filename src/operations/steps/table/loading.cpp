#include "operations/steps/table/loading.hpp"

namespace matriarch::operations::one_table {
namespace {

// Each column of the table {0}, with the base type of its domains.
constexpr std::string_view kBaseTypes = R"(
WITH RECURSIVE chain (number, type, is_lax) AS (
  SELECT attnum, atttypid, false FROM pg_attribute WHERE attrelid = {0} AND attnum > 0 AND NOT attisdropped
  UNION ALL SELECT number, typbasetype, is_lax OR EXISTS (SELECT FROM pg_constraint WHERE contypid = t.oid AND NOT convalidated)
  FROM chain JOIN pg_type t ON t.oid = type WHERE typtype = 'd'),
columns AS (SELECT a.*, is_lax, type, typtype, typelem FROM chain JOIN pg_type t ON t.oid = type AND typtype <> 'd'
  JOIN pg_attribute a ON attrelid = {0} AND attnum = number))";

constexpr std::string_view kRules = R"(
SELECT relchecks, relispartition, ARRAY(SELECT oid FROM pg_constraint WHERE conrelid = {0} AND contype = 'c'), changed.*
FROM pg_class, (SELECT array_agg(attnum), array_agg(attgenerated::text), array_agg(atttypid),
    array_agg(nullif(attgenerated::text, 's')), array_agg(CASE WHEN is_lax THEN type ELSE atttypid END)
  FROM columns WHERE attgenerated = 's' OR is_lax AND attgenerated = '') changed WHERE oid = {0})";

// One statement, so that the server never reads catalogs that contradict each other.
constexpr std::string_view kSetRules = R"(
WITH checks AS (UPDATE pg_constraint SET conrelid = {checks_of} WHERE oid = ANY ('{checks}'::oid[])),
  columns AS (UPDATE pg_attribute SET attgenerated = coalesce(generated, '')::"char", atttypid = type
    FROM unnest(nullif('{numbers}', '')::int2[], nullif('{generated}', '')::text[], nullif('{types}', '')::oid[]) u (number, generated, type)
    WHERE attrelid = {table} AND attnum = number)
UPDATE pg_class SET relchecks = {count}, relispartition = '{is_partition}' WHERE oid = {table})";

// An array, range or composite type may have a domain inside.
constexpr std::string_view kLandingTypes = R"(
SELECT quote_ident(attname), format_type(atttypid, atttypmod), type = 'oid'::regtype, format_type(landed, -1), landed,
  landed = atttypid AND atttypmod = -1 FROM columns,
  LATERAL (SELECT CASE WHEN type < 16384 OR typtype IN ('b', 'e') AND NOT EXISTS (
    SELECT FROM pg_type e WHERE e.oid = columns.typelem AND e.typtype NOT IN ('b', 'e')) THEN type ELSE 'text'::regtype::oid END) l (landed))";

// Even reading a bound may run the owner's code. With constraint exclusion, the planner would assume that the bound
// holds.
constexpr std::string_view kOutOfBounds = "MT001";
constexpr std::string_view kBoundCheck = R"(
CREATE FUNCTION pg_temp.require_bound(part regclass, name text) RETURNS void LANGUAGE plpgsql SET constraint_exclusion = off AS $$
DECLARE bound pg_catalog.text := pg_catalog.pg_get_partition_constraintdef(part::pg_catalog.oid); is_outside boolean;
BEGIN
  IF bound IS NULL THEN RETURN; END IF;
  EXECUTE pg_catalog.format('SELECT EXISTS (SELECT FROM ONLY %s WHERE NOT (%s))', part, bound) INTO is_outside;
  IF is_outside THEN RAISE 'rows of % now belong in another partition', name USING ERRCODE = '{}'; END IF;
END$$;
GRANT EXECUTE ON FUNCTION pg_temp.require_bound(regclass, text) TO PUBLIC)";

std::string oid_of(Session& living, const std::string& table) {
  return living.ask_one(fmt::format("SELECT {}::regclass::oid", sql_literal(table)));
}

}  // namespace

void without_rules(Session& living, const std::string& table, const std::function<void()>& work) {
  const std::string oid = oid_of(living, table);
  const Words rules = living.ask(fmt::format(kBaseTypes, oid) + fmt::format(kRules, oid)).at(0);
  if (rules[0] == "0" && rules[1] == "f" && rules[3].empty()) return work();
  const auto set_rules = [&](bool hold) {
    living.ask(fmt::format(kSetRules, fmt::arg("table", oid), fmt::arg("count", hold ? rules[0] : "0"),
                           fmt::arg("is_partition", hold ? rules[1] : "f"), fmt::arg("checks", rules[2]),
                           fmt::arg("checks_of", hold ? oid : "0"), fmt::arg("numbers", rules[3]),
                           fmt::arg("generated", rules[hold ? 4 : 6]), fmt::arg("types", rules[hold ? 5 : 7])));
  };
  set_rules(false);
  work();
  set_rules(true);
}

void require_bounds(Session& living, Sandbox& sandbox, const Original& original, const std::string& prelude) {
  if (original.parts.at(original.root).kind != Part::Kind::kPartitioned) return;
  living.ask(fmt::format(kBoundCheck, kOutOfBounds));
  Words statements{prelude};
  for (const auto& [oid, part] : original.parts) {
    if (part.kind == Part::Kind::kTable)
      statements.push_back(
          fmt::format("SELECT pg_temp.require_bound({}, {})", sql_literal(part.staged), sql_literal(part.there)));
  }
  try {
    sandbox.run(joined(statements, ";"));
  } catch (const QueryFailed& failure) {
    if (failure.sqlstate != kOutOfBounds) throw;
    throw Failure(
        fmt::format("{}: a type, collation or function in the partition key has changed. Restore each partition by its "
                    "own name, and insert their rows into a new table",
                    failure.what()));
  }
  living.ask("DROP FUNCTION pg_temp.require_bound(regclass, text)");
}

void open_generated_columns(Session& copy, const std::string& tables) {
  copy.ask(fmt::format(
      "BEGIN; UPDATE pg_attribute SET attgenerated = '' WHERE attgenerated = 's' AND attrelid = ANY ({})", tables));
}

Landing landing_for(Session& living, const Part& part) {
  std::map<std::string, Words> by_name;
  for (const Words& row : living.ask(fmt::format(kBaseTypes, oid_of(living, part.staged)).append(kLandingTypes)))
    by_name[row[0]] = row;
  Landing landing;
  for (const std::string& name : part.columns) {
    const Words& column = by_name.at(name);
    const std::string landed = fmt::format("c{}", landing.columns.size());
    landing.columns.push_back(fmt::format("{} {}", landed, column[3]));
    landing.types.push_back(column[4]);
    landing.values.push_back(column[5] == "t" ? landed : fmt::format("{}::{}", landed, column[1]));
    if (column[2] == "t") landing.oids.push_back(landed);
  }
  return landing;
}

}  // namespace matriarch::operations::one_table
