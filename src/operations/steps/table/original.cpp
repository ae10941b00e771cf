#include "operations/steps/table/original.hpp"

#include <ranges>
#include <set>

#include "operations/steps/table/naming.hpp"
#include "postgres/formats/text.hpp"
#include "system/file.hpp"

namespace matriarch::operations::one_table {
namespace {

// An invalid index is skipped, as in pg_dump.
constexpr std::string_view kParts = R"(
WITH tables AS ({})
SELECT c.oid, relkind, relname, quote_ident(nspname), c.oid::regclass, 'matriarch_restore_' || n.oid, quote_ident(relname), relpersistence = 'u'
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE c.oid IN (TABLE tables)
  OR c.oid IN (SELECT indexrelid FROM pg_index WHERE indrelid IN (TABLE tables) AND (indisvalid AND indisready OR relkind = 'I'))
  OR relkind = 'S' AND c.oid IN (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid
    AND deptype IN ('a', 'i') AND refobjid IN (TABLE tables)))";

// The foreign keys, triggers, rules and extended statistics, each with its catalog and OID. One that a partition
// inherits from its parent has no statement.
constexpr std::string_view kTies = R"(
SELECT tableoid, oid, CASE conparentid WHEN 0 THEN
    format('ALTER TABLE %s ADD CONSTRAINT %I %s;', conrelid::regclass, conname, pg_get_constraintdef(oid)) END
  FROM pg_constraint WHERE contype = 'f' AND (conrelid = ANY ({0}) OR confrelid = ANY ({0}))
UNION ALL SELECT tableoid, oid, CASE WHEN tgparentid = 0 AND NOT tgisinternal AND tgenabled <> 'D' THEN pg_get_triggerdef(oid) || ';' END
  FROM pg_trigger WHERE tgrelid = ANY ({0})
UNION ALL SELECT tableoid, oid, pg_get_ruledef(oid) FROM pg_rewrite WHERE ev_class = ANY ({0})
UNION ALL SELECT tableoid, oid, pg_get_statisticsobjdef(oid) || ';' FROM pg_statistic_ext WHERE stxrelid = ANY ({0}))";

constexpr std::string_view kFormerUsers = R"(
SELECT 'the view ' || ev_class::regclass FROM pg_depend JOIN pg_rewrite r ON r.oid = objid
  WHERE classid = r.tableoid AND refclassid = 'pg_class'::regclass AND refobjid = ANY ({0}) AND rulename = '_RETURN'
UNION SELECT 'the publication ' || quote_ident(pubname) FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = ANY ({0})
UNION SELECT 'the foreign partition ' || inhrelid::regclass FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
  WHERE inhparent = ANY ({0}) AND relkind = 'f' ORDER BY 1)";

constexpr std::string_view kLeavesTree = "(inhrelid = ANY ({0})) <> (inhparent = ANY ({0}))";

// A partition that is restored alone must not be attached to the live parent.
constexpr std::string_view kDetach = R"(
WITH cut AS (DELETE FROM pg_inherits WHERE {} RETURNING inhrelid),
  attributes AS (UPDATE pg_attribute SET attislocal = true, attinhcount = 0,
      attidentity = CASE WHEN relispartition THEN '' ELSE attidentity END
    FROM pg_class c WHERE c.oid = attrelid AND attrelid IN (TABLE cut)),
  constraints AS (UPDATE pg_constraint SET conislocal = true, coninhcount = 0, conparentid = 0 WHERE conrelid IN (TABLE cut))
UPDATE pg_class SET relispartition = false, relpartbound = NULL WHERE oid IN (TABLE cut))";

// Saves what kDetach and forget_tablespaces() change, so that kUndo can restore it.
constexpr std::string_view kRemember = R"(
CREATE TEMPORARY TABLE ties AS SELECT * FROM pg_inherits WHERE {};
CREATE TEMPORARY TABLE attributes AS SELECT attrelid, attnum, attislocal, attinhcount, attidentity FROM pg_attribute
  WHERE attrelid IN (SELECT inhrelid FROM pg_temp.ties);
CREATE TEMPORARY TABLE constraints AS SELECT oid, conislocal, coninhcount, conparentid FROM pg_constraint
  WHERE conrelid IN (SELECT inhrelid FROM pg_temp.ties);
CREATE TEMPORARY TABLE bounds AS SELECT oid, relispartition, relpartbound FROM pg_class WHERE oid IN (SELECT inhrelid FROM pg_temp.ties);
CREATE TEMPORARY TABLE tablespaces AS TABLE pg_tablespace)";
constexpr const char* kUndo = R"(
INSERT INTO pg_tablespace SELECT * FROM pg_temp.tablespaces WHERE oid NOT IN (SELECT oid FROM pg_tablespace);
WITH ties AS (INSERT INTO pg_inherits TABLE pg_temp.ties),
  attributes AS (UPDATE pg_attribute a SET attislocal = t.attislocal, attinhcount = t.attinhcount, attidentity = t.attidentity
    FROM pg_temp.attributes t WHERE a.attrelid = t.attrelid AND a.attnum = t.attnum),
  constraints AS (UPDATE pg_constraint c SET conislocal = t.conislocal, coninhcount = t.coninhcount, conparentid = t.conparentid
    FROM pg_temp.constraints t WHERE c.oid = t.oid)
UPDATE pg_class c SET relispartition = t.relispartition, relpartbound = t.relpartbound FROM pg_temp.bounds t WHERE c.oid = t.oid)";

Part::Kind kind_of_relation(const std::string& relkind) {
  if (relkind == "r") return Part::Kind::kTable;
  if (relkind == "p") return Part::Kind::kPartitioned;
  return relkind == "S" ? Part::Kind::kSequence : Part::Kind::kIndex;
}

Original read_parts(Session& copy, Oid table) {
  Original original{table, {}, {}};
  Words unlogged;
  bool has_logged_rows = false;
  for (const Words& row : copy.ask(fmt::format(kParts, tree_of(table)))) {
    const Part& part = original.parts[oid_in(row[0])] = {kind_of_relation(row[1]), row[2],       row[3], row[4],
                                                         row[5] + "." + row[6],    row[7] == "t"};
    original.schemas[row[5]] = part.schema;
    if (part.kind == Part::Kind::kTable && part.is_unlogged) unlogged.push_back(part.there);
    has_logged_rows = has_logged_rows || (part.kind == Part::Kind::kTable && !part.is_unlogged);
  }
  if (!original.parts.contains(table)) throw Failure("the table does not exist in the temporary instance");
  if (!unlogged.empty() && !has_logged_rows)
    throw Failure("the table was unlogged, and backups do not contain the rows of unlogged tables");
  if (!unlogged.empty())
    original.warnings.push_back("these partitions are empty, because they were unlogged: " + joined(unlogged, ", "));
  for (const Words& row : copy.ask(fmt::format(R"(
SELECT attrelid, quote_ident(attname) FROM pg_attribute
WHERE attrelid IN ({}) AND attnum > 0 AND NOT attisdropped AND attgenerated <> 'v' ORDER BY attnum)",
                                               tree_of(table)))) {
    original.parts.at(oid_in(row[0])).columns.push_back(row[1]);
  }
  return original;
}

// Returns the objects of kTies as pg_restore's list shows them: "CATALOG OID". Their comments are deleted, because that
// list does not tell which object a comment belongs to.
std::set<std::string> note_ties(Session& copy, const std::string& parts, Original& original) {
  const std::string query = fmt::format(kTies, parts);
  std::set<std::string> ties;
  for (const Words& row : copy.ask(query)) {
    ties.insert(row[0] + " " + row[1]);
    if (!row[2].empty()) original.left_out.push_back(row[2]);
  }
  copy.ask(fmt::format("DELETE FROM pg_description WHERE (classoid, objoid) IN (SELECT tableoid, oid FROM ({}) ties)",
                       query));
  original.former_users = copy.ask_column(fmt::format(kFormerUsers, parts));
  return ties;
}

// "3312; 2620 16400 TRIGGER public orders audit shop"
std::string without_entries(const std::string& list, const std::set<std::string>& ties) {
  std::string kept;
  for (const std::string_view line : postgres::lines_of(list)) {
    const auto words = postgres::split(line, ' ');
    if (words.size() < 3 || !ties.contains(fmt::format("{} {}", words[1], words[2]))) kept.append(line) += '\n';
  }
  return kept;
}

// A CHECK has an entry of its own if it is NOT VALID, or if its function depends on the table.
Words constraints_in(const std::string& list) {
  constexpr std::string_view kPgConstraint = "2606";
  Words constraints;
  for (const std::string_view line : postgres::lines_of(list)) {
    const auto words = postgres::split(line, ' ');
    if (words.size() >= 3 && words[1] == kPgConstraint)
      constraints.push_back(std::to_string(oid_in(std::string(words[2]))));
  }
  return constraints;
}

// Newer releases enclose the script in two psql commands. Their key is random, so no text in the dump contains it.
std::string without_psql_commands(std::string script) {
  constexpr std::string_view kBegin = "\n\\restrict ";
  const std::size_t begin = script.find(kBegin);
  if (begin == std::string::npos || begin > script.find("\nSET")) return script;
  const std::size_t key = begin + kBegin.size(), end = script.find('\n', key);
  const std::string last = "\n\\unrestrict " + script.substr(key, end - key);
  if (const std::size_t at = script.rfind(last); at != std::string::npos) script.erase(at, last.size());
  return script.erase(begin, end - begin);
}

void dump_staged(const PrivateServer& server, const std::string& database, const std::set<std::string>& ties,
                 Original& original) {
  const Scratch scratch;
  const fs::path dump = scratch.path() / "dump", list = scratch.path() / "list";
  // In an environment variable, a database's name cannot be mistaken for a connection string.
  run({server.bin_dir / "pg_dump", "--host=" + server.home.string(), "--port=5432", "--username=" + server.user,
       "--no-password", "--format=custom", "--schema-only", "--no-publications", "--no-subscriptions",
       "--table=matriarch_restore_*.*", "--file=" + dump.string()},
      {.environment = {"PGDATABASE=" + database, "PGOPTIONS=" + server.login().at("options"), "PGSERVICE", "PGHOSTADDR",
                       "PGCLIENTENCODING"}});
  const auto print = [&](const Words& options) {
    Words command{server.bin_dir / "pg_restore", "--file=" + (scratch.path() / "printed").string()};
    command.append_range(options);
    command.push_back(dump);
    run(std::move(command));
    return must(system::read_file(scratch.path() / "printed", 256U << 20U));
  };
  const std::string entries = without_entries(print({"--list"}), ties);
  must(system::write_atomically(list, entries));
  original.late_constraints = constraints_in(entries);
  const auto section = [&](const std::string& name) {
    return without_psql_commands(
        print({"--section=" + name, "--use-list=" + list.string(), "--no-owner", "--no-privileges"}));
  };
  original.before_rows = section("pre-data");
  original.after_rows = section("post-data");
}

// A staging schema's name has the OID of the schema that its relations came from.
void put_tables_back(Session& copy) {
  copy.ask(R"(UPDATE pg_class SET relnamespace = substring(nspname FROM '\d+')::oid FROM pg_namespace n
WHERE n.oid = relnamespace AND nspname ~ '^matriarch_restore_\d+$')");
}

bool is_moved(const Share& share) {
  return share.former != 0 && share.is_default;
}

// pg_dump omits a tablespace that has no row in pg_tablespace, and the server finds the files without that row.
void forget_tablespaces(Session& copy, Original& original) {
  for (const Share& share : original.shares) {
    if (!is_moved(share)) continue;
    copy.ask(fmt::format("DELETE FROM pg_tablespace WHERE oid = {}", share.former));
    if (share.is_gone)
      original.warnings.push_back(fmt::format(
          "tablespace {} no longer exists, so its objects were restored into the database's default tablespace",
          share.name));
  }
}

}  // namespace

void free_tables(Session& copy) {
  for (const std::string& name :
       copy.ask_column("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()"))
    copy.ask("ROLLBACK PREPARED " + sql_literal(name));
  put_tables_back(copy);
}

Original read_original(const PrivateServer& server, const std::string& database, Oid table, std::vector<Share> shares,
                       const std::function<void(bool)>& set_whole) {
  Session copy(server.login(database));
  copy.ask("UPDATE pg_event_trigger SET evtenabled = 'D'");
  put_tables_back(copy);
  Original original = read_parts(copy, table);
  original.shares = std::move(shares);
  const std::string parts = oid_array(original.parts | std::views::keys), leaves_tree = fmt::format(kLeavesTree, parts);
  const std::set<std::string> ties = note_ties(copy, parts, original);
  for (const std::string& parent : copy.ask_column(fmt::format(
           "SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid IN ({}) AND {}", tree_of(table), leaves_tree)))
    original.warnings.push_back(
        fmt::format("the table was a partition or child of {}, and was restored as a standalone table", parent));
  const bool is_changed = !copy.ask("SELECT FROM pg_inherits WHERE " + leaves_tree).empty() ||
                          std::ranges::any_of(original.shares, is_moved);
  if (is_changed) {
    copy.ask(fmt::format(kRemember, leaves_tree));
    set_whole(false);
    forget_tablespaces(copy, original);
    copy.ask(fmt::format(kDetach, leaves_tree));
  }
  for (const std::string& staging : original.schemas | std::views::keys)
    copy.ask("CREATE SCHEMA IF NOT EXISTS " + staging);
  copy.ask(fmt::format(
      "UPDATE pg_class SET relnamespace = ('matriarch_restore_' || relnamespace)::regnamespace WHERE oid = ANY ({})",
      parts));
  dump_staged(server, database, ties, original);
  put_tables_back(copy);
  if (is_changed) {
    copy.ask(kUndo);
    set_whole(true);
  }
  return original;
}

}  // namespace matriarch::operations::one_table
