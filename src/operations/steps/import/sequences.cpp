#include "operations/steps/import/sequences.hpp"

namespace matriarch::operations::importing {

const char* const kAdvanceSequences = R"(
CREATE FUNCTION matriarch_import.advance_sequences() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE counter record; place record; edge bigint;
BEGIN
  FOR counter IN
    SELECT seqrelid::regclass AS name, sign(seqincrement)::int AS direction, seqmin, seqmax
    FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
    WHERE relpersistence <> 't' AND pg_has_role(relowner, 'usage') ORDER BY 1
  LOOP
    FOR place IN
      SELECT attrelid::regclass AS name, attname
      FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid
      WHERE relkind IN ('r', 'p') AND relpersistence <> 't'
        AND coalesce(nullif(typbasetype, 0), atttypid) = ANY (ARRAY['int2', 'int4', 'int8', 'numeric']::regtype[])
        AND (attrelid, attnum) IN (
          SELECT refobjid, refobjsubid FROM pg_depend  -- OWNED BY, or an identity
          WHERE classid = 'pg_class'::regclass AND objid = counter.name AND refclassid = 'pg_class'::regclass
          UNION
          SELECT adrelid, adnum FROM pg_depend JOIN pg_attrdef d ON d.oid = objid AND classid = 'pg_attrdef'::regclass
          WHERE refclassid = 'pg_class'::regclass AND refobjid = counter.name)
    LOOP
      EXECUTE format('SELECT %s(%I)::bigint FROM %s WHERE %2$I BETWEEN $1 AND $2',
                     CASE counter.direction WHEN 1 THEN 'max' ELSE 'min' END, place.attname, place.name)
        INTO edge USING counter.seqmin, counter.seqmax;
      EXECUTE format('SELECT setval($1, $2) FROM %s WHERE ($2::numeric - last_value) * $3 >= 0', counter.name)
        USING counter.name, edge, counter.direction;
    END LOOP;
    IF NOT FOUND THEN RETURN NEXT counter.name::text; END IF;
  END LOOP;
END $$)";

namespace {

constexpr const char* kSequencesAsJson = "SELECT coalesce(json_agg(s), '[]') FROM matriarch_import.sequences() s";

// Sequences of an extension that belong to the provider are passed over.
constexpr std::string_view kSetSequences = R"(
SELECT count(setval(c.oid, value, is_called))
FROM (SELECT * FROM json_to_recordset({}) AS s (name text, value bigint, is_called bool)
      EXCEPT SELECT * FROM matriarch_import.sequences()) changed
JOIN pg_class c ON c.oid = to_regclass(name) WHERE pg_has_role(relowner, 'usage'); )";

}  // namespace

std::string statement_that_copies_sequences(Database& database) {
  return fmt::format(kSetSequences, sql_literal(database.open().ask_one(kSequencesAsJson)));
}

// It holds a lock on each sequence that it has read, so it must not wait for one.
void follow_sequences(Database& database) {
  const std::string patience = fmt::format("SET LOCAL lock_timeout = {}; ", kFirstPatience.count());
  try {
    const std::string values = database.open().ask_one(patience + kSequencesAsJson);
    database.closed().ask(database.claim() + patience + fmt::format(kSetSequences, sql_literal(values)));
  } catch (const QueryFailed& failure) {
    // Locked, dropped meanwhile, or with bounds that were changed on one side only so far.
    if (!has({kLockNotAvailable, "42P01", "22003"}, failure.sqlstate)) throw;
  }
}

}  // namespace matriarch::operations::importing
