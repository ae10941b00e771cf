#include "operations/steps/table/transfer.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <ranges>
#include <span>

#include "checks/words.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/sandbox.hpp"
#include "operations/steps/table/builder.hpp"
#include "operations/steps/table/large_objects.hpp"
#include "operations/steps/table/loading.hpp"
#include "operations/steps/table/naming.hpp"
#include "operations/steps/table/publications.hpp"
#include "operations/steps/table/rights.hpp"

namespace matriarch::operations::one_table {
namespace {

// The first of NAME, NAME_restored, NAME_restored_2 and so on that nothing else in those schemas has.
constexpr std::string_view kFreeName = R"(
SELECT candidate FROM generate_series({first}, 9999) number,
  LATERAL (SELECT CASE number WHEN 0 THEN '' WHEN 1 THEN '_restored' ELSE '_restored_' || number END) s (suffix),
  LATERAL (SELECT left({name}, kept) || suffix FROM generate_series(63, 1, -1) kept
    WHERE octet_length(left({name}, kept) || suffix) < 64 LIMIT 1) c (candidate)
WHERE NOT EXISTS (SELECT FROM pg_class WHERE relname = candidate::name AND oid <> {own}
    AND relnamespace IN (to_regnamespace({schema}), (SELECT relnamespace FROM pg_class WHERE oid = {own})))
  AND NOT EXISTS (SELECT FROM pg_type WHERE typname = candidate::name AND typnamespace = to_regnamespace({schema}))
LIMIT 1)";

// The SQLSTATEs for a function, a table, and a type or the like.
constexpr std::array<std::string_view, 3> kUnknownNames{"42883", "42P01", "42704"};

// The search_path that a new session of the role {0} would have. Our session has set its own, which hides the server's.
constexpr std::string_view kUsualSearchPath = R"(
SELECT coalesce((SELECT substr(setting, length('search_path=') + 1) FROM pg_db_role_setting, unnest(setconfig) setting
    WHERE starts_with(setting, 'search_path=') AND setrole IN (0, {0}::regrole::oid)
      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) ORDER BY setrole DESC, setdatabase DESC LIMIT 1),
  (SELECT setting FROM pg_file_settings WHERE lower(name) = 'search_path' ORDER BY seqno DESC LIMIT 1),
  (SELECT boot_val FROM pg_settings WHERE name = 'search_path')))";

constexpr std::string_view kRowSecurity =
    "SELECT relrowsecurity, relforcerowsecurity, (SELECT count(*) FROM pg_policy WHERE polrelid = c.oid) "
    "FROM pg_class c WHERE oid = {}";

// The sum does not depend on the order of the rows, and counts every duplicate row.
struct Digest {
  std::uint64_t rows = 0, sum = 0;
  bool operator==(const Digest&) const = default;
};

Digest digest_of(Session& session, const std::string& copy_statement) {
  Digest digest;
  const auto add = [&](std::string_view rows) {
    for (std::size_t end = 0; (end = rows.find('\n')) != std::string_view::npos; rows.remove_prefix(end + 1)) {
      digest.rows += 1;
      digest.sum += std::hash<std::string_view>()(rows.substr(0, end));
    }
  };
  session.read_copy(copy_statement, add, kLongestStep);
  return digest;
}

std::string copy_out(const std::string& table, const Part& part) {
  return fmt::format("COPY {} {} TO STDOUT", table, part.columns.empty() ? "" : "(" + joined(part.columns, ", ") + ")");
}

std::string setting_of_path(const std::string& path) {
  return fmt::format("SELECT pg_catalog.set_config('search_path', {}, false)", sql_literal(path));
}

std::string with_path(const std::string& script_of_pg_dump, const std::string& path) {
  return boost::replace_first_copy(script_of_pg_dump, setting_of_path(""), setting_of_path(path));
}

std::string advice_for(const std::string& sqlstate) {
  std::string advice =
      "Create what is missing in the live database, or drop or change the failing object in the temporary instance, "
      "and repeat the command";
  if (std::ranges::contains(kUnknownNames, sqlstate))
    return advice +
           ".\nIf a function cannot find an object that exists, run ALTER FUNCTION ... SET search_path in the live "
           "database. A policy or index that passes the table's whole row to a function must be dropped in the "
           "temporary instance";
  if (sqlstate == "23514")
    return advice + ".\nIf a domain rejects old values, change the column to a plain type in the temporary instance";
  return advice;
}

class Transfer {
 public:
  Transfer(const Node& node, const PrivateServer& server, const Original& original, const std::string& database)
      : original_(original),
        root_(original.parts.at(original.root)),
        copy_(server.login(database)),
        living_(node.login(database)),
        result_{.database = database, .name = {}, .warnings = original.warnings},
        place_(directory_of_tablespace(node, original.shares.at(0).tablespace)),
        default_place_(directory_of_tablespace(
            node,
            oid_in(living_.ask_one("SELECT dattablespace FROM pg_database WHERE datname = current_database()")))) {
    for (Session* session : {&copy_, &living_}) session->ask("SET lc_monetary = 'C'");
    living_.ask("SET application_name = " + sql_literal(kTransferSession));
  }

  RestoredTable run(const std::string& new_name) {
    choose_name(new_name);
    const Rights rights = rights_to_give(copy_, living_, original_);
    result_.warnings.append_range(rights.warnings);
    builder_ = choose_builder(copy_, living_, original_, rights);
    usual_path_ = living_.ask_one(fmt::format(kUsualSearchPath, sql_literal(builder_)));
    open_generated_columns(copy_, oid_array(original_.parts | std::views::keys));
    begin();
    const Words lent = lend_tablespaces();
    Sandbox sandbox(living_, builder_);
    with_least_path([&](const std::string& path) { sandbox.run(with_path(original_.before_rows, path)); });
    fill_unseen_by_subscribers(sandbox);
    require_bounds(living_, sandbox, original_, setting_of_path(usual_path_));
    tell_progress("building the indexes");
    build_indexes(sandbox);
    sandbox.close();
    for (const std::string& tablespace : lent)
      living_.ask(fmt::format("REVOKE CREATE ON TABLESPACE {} FROM {}", tablespace, builder_));
    find_parts();
    compare();
    move_into_place();
    give_rights(living_, rights, made_);
    if (!is_beside_) tell_what_is_left_out();
    result_.name = in_utf8(copy_, result_.name);
    for (Words* texts : {&result_.warnings, &result_.left_out}) {
      for (std::string& text : *texts) text = in_utf8(copy_, text);
    }
    tell_progress("committing");
    living_.ask("COMMIT", kLongestStep);
    return result_;
  }

 private:
  auto tables_with_rows() const {
    return original_.parts | std::views::values |
           std::views::filter([](const Part& part) { return part.kind == Part::Kind::kTable; });
  }

  std::string free_name(const std::string& name, const std::string& schema, bool may_keep_it, Oid own = 0) {
    return living_.ask_one(fmt::format(kFreeName, fmt::arg("first", may_keep_it ? 0 : 1), fmt::arg("own", own),
                                       fmt::arg("name", sql_literal(name)), fmt::arg("schema", sql_literal(schema))));
  }

  // The session does no encoding conversion, so that no row can fail to convert.
  std::string in_encoding_of_database(const std::string& utf8) {
    return living_.ask_one(fmt::format("SELECT convert_from(decode('{:02x}', 'hex'), 'UTF8')",
                                       fmt::join(std::as_bytes(std::span(utf8)), "")));
  }

  void choose_name(const std::string& typed) {
    std::string wanted = root_.name;
    if (!typed.empty()) {
      const Words parts = parts_of_name(living_, in_encoding_of_database(typed));
      if (parts.size() != 1)
        throw Failure("--as does not accept a schema name, because the table is restored into its original schema");
      wanted = parts.front();
    }
    name_ = free_name(wanted, root_.schema, true);
    if (!typed.empty() && name_ != wanted)
      throw Failure(
          fmt::format("{1} already exists in schema {0}, and will not be overwritten. Choose another name with --as",
                      root_.schema, typed));
    is_beside_ = name_ != root_.name;
  }

  // With session_replication_role = replica, none of the user's ordinary event triggers fires.
  void begin() {
    if (living_.connection().server_version() >= 140000) living_.ask("SET client_connection_check_interval = '1s'");
    living_.ask("BEGIN; SET LOCAL session_replication_role = replica; SET LOCAL search_path = pg_catalog, pg_temp");
    living_.ask("SET LOCAL synchronous_commit = on; SET LOCAL xmloption = content");
    for (const auto& [staging, schema] : original_.schemas) {
      living_.ask(fmt::format("CREATE SCHEMA {0}; GRANT ALL ON SCHEMA {0} TO {1}", staging, builder_));
      if (!living_.ask_one(fmt::format("SELECT to_regnamespace({})", sql_literal(schema))).empty()) continue;
      make_schema_again(copy_, living_, schema);
      result_.warnings.push_back(fmt::format("schema {} had been dropped too, and was recreated", schema));
    }
  }

  // Returns the tablespaces on which the builder was temporarily granted CREATE. Temporary data goes into the
  // tablespace of the largest share.
  Words lend_tablespaces() {
    Words lent;
    for (const Share& share : original_.shares) {
      if (share.is_default ||
          living_.ask_one(fmt::format("SELECT has_tablespace_privilege({}::regrole, {}::oid, 'CREATE')",
                                      sql_literal(builder_), share.tablespace)) == "t")
        continue;
      living_.ask(fmt::format("GRANT CREATE ON TABLESPACE {} TO {}", share.name, builder_));
      lent.push_back(share.name);
    }
    if (const Share& largest = original_.shares.front(); !largest.is_default)
      living_.ask("SET LOCAL temp_tablespaces = " + largest.name);
    return lent;
  }

  bool would_be_decoded() {
    Words schemas;
    for (const std::string& schema : original_.schemas | std::views::values) schemas.push_back(sql_literal(schema));
    return !wide_publications(living_, fmt::format("quote_ident(nspname) IN ({})", joined(schemas, ", "))).empty() ||
           !living_.ask("SELECT FROM pg_replication_slots WHERE database = current_database() AND plugin <> 'pgoutput'")
                .empty();
  }

  // A subscriber stops at rows for a table that it lacks, or at rows that it already has. The rows of an unlogged table
  // are not decoded, and neither is the rewrite by SET LOGGED, which delivers them to the standbys.
  void fill_unseen_by_subscribers(Sandbox& sandbox) {
    const bool is_decoded = would_be_decoded();
    for (const Part& part : tables_with_rows()) {
      if (part.is_unlogged || part.columns.empty()) continue;
      if (is_decoded) sandbox.run(fmt::format("ALTER TABLE {} SET UNLOGGED", part.staged));
      without_rules(living_, part.staged, [&] { fill(sandbox, part); });
      if (is_decoded) sandbox.run(fmt::format("ALTER TABLE {} SET LOGGED", part.staged));
    }
    living_.ask("DROP TABLE IF EXISTS pg_temp.landing");
  }

  // The owner of a type may give its name to a domain at any time, whose check would then run in our COPY.
  void make_landing(const Landing& landing) {
    if (std::exchange(landing_, landing.columns) != landing.columns)
      living_.ask(
          fmt::format("DROP TABLE IF EXISTS pg_temp.landing; CREATE TEMPORARY TABLE landing ({}); GRANT SELECT ON "
                      "pg_temp.landing TO {}",
                      joined(landing.columns, ", "), builder_));
    if (living_.ask_column("SELECT atttypid FROM pg_attribute WHERE attrelid = 'pg_temp.landing'::regclass AND attnum "
                           "> 0 ORDER BY attnum") != landing.types)
      throw Failure("the type of one of the table's columns was renamed during the restore. Repeat the command");
  }

  void fill(Sandbox& sandbox, const Part& part) {
    const Landing landing = landing_for(living_, part);
    make_landing(landing);
    const std::string name = in_utf8(copy_, part.there);
    const auto watching = [&](const fs::path& place) {
      return [&name, place, passed = std::uint64_t{0}](std::size_t bytes) mutable {
        constexpr std::uint64_t kBetweenLooks = 16U << 20U;
        if (passed / kBetweenLooks != (passed + bytes) / kBetweenLooks || passed == 0) {
          require_room(place, 0);
          tell_progress(fmt::format("copying {}: {} so far", name, checks::bytes_text(passed)));
        }
        passed += bytes;
      };
    };
    copy_.pipe_to(living_, copy_out(part.there, part), "COPY pg_temp.landing FROM STDIN", watching(place_),
                  kLongestStep);
    for (const std::string& column : landing.oids)
      result_.large_objects += bring_large_objects(
          copy_, living_, fmt::format("SELECT {0} FROM pg_temp.landing WHERE {0} IS NOT NULL", column),
          watching(default_place_));
    sandbox.run(fmt::format("{}; INSERT INTO {} ({}) OVERRIDING SYSTEM VALUE SELECT {} FROM pg_temp.landing",
                            setting_of_path(usual_path_), part.staged, joined(part.columns, ", "),
                            joined(landing.values, ", ")));
    living_.ask("TRUNCATE pg_temp.landing");
  }

  // pg_dump's empty search_path is safer, so the usual one is used only for functions that fail without it.
  void with_least_path(const std::function<void(const std::string& path)>& work) {
    living_.ask("SAVEPOINT without_path");
    try {
      work("");
    } catch (const QueryFailed& failure) {
      if (!std::ranges::contains(kUnknownNames, failure.sqlstate)) throw;
      living_.ask("ROLLBACK TO without_path");
      work(usual_path_);
    }
    living_.ask("RELEASE without_path");
  }

  // ANALYZE automatically runs index functions as the table's owner, and includes the partitions.
  void build_indexes(Sandbox& sandbox) {
    with_least_path([&](const std::string& path) {
      sandbox.run(with_path(original_.after_rows, path));
      living_.ask(
          fmt::format("{}; ANALYZE {}; SET search_path = pg_catalog, pg_temp", setting_of_path(path), root_.staged),
          kLongestStep);
    });
  }

  void find_parts() {
    for (const auto& [oid, part] : original_.parts) {
      const std::string made = living_.ask_one(fmt::format("SELECT to_regclass({})::oid", sql_literal(part.staged)));
      if (made.empty())
        throw Failure(fmt::format("pg_dump omitted {}. Check whether it belongs to an extension", part.there));
      made_[oid] = oid_in(made);
      result_.partitions += part.is_table() && oid != original_.root ? 1 : 0;
      result_.indexes += part.kind == Part::Kind::kIndex ? 1 : 0;
      result_.sequences += part.kind == Part::Kind::kSequence ? 1 : 0;
      if (part.kind != Part::Kind::kSequence) continue;
      const Words last = copy_.ask("SELECT last_value, is_called FROM " + part.there).at(0);
      living_.ask(fmt::format("SELECT setval({}::oid::regclass, '{}', '{}')", made, last[0], last[1]));
    }
  }

  void compare() {
    for (const Part& part : tables_with_rows()) {
      tell_progress("comparing the rows of " + in_utf8(copy_, part.there));
      const Digest expected = digest_of(copy_, copy_out(part.there, part));
      Digest found;
      without_rules(living_, part.staged, [&] { found = digest_of(living_, copy_out(part.staged, part)); });
      if (found != expected)
        throw Failure(fmt::format(
            "the restored rows of {} differ from those in the temporary instance, which has {} rows; {} were restored",
            part.there, expected.rows, found.rows));
      result_.rows += found.rows;
    }
    for (const auto& [oid, part] : original_.parts) {
      if (part.is_table() &&
          copy_.ask(fmt::format(kRowSecurity, oid)) != living_.ask(fmt::format(kRowSecurity, made_.at(oid))))
        throw Failure(fmt::format("the row-level security settings of {} differ from the original after the restore",
                                  part.there));
    }
  }

  std::string name_today(Oid original) {
    return living_.ask_one(fmt::format("SELECT {}::oid::regclass", made_.at(original)));
  }

  void rename(Oid original, const std::string& name) {
    if (name == original_.parts.at(original).name) return;
    living_.ask(living_.ask_one(fmt::format("SELECT format('ALTER TABLE %s RENAME TO %I', {}::oid::regclass, {})",
                                            made_.at(original), sql_literal(name))));
  }

  // DROP SCHEMA fails if the owner's functions have created anything else in a staging schema.
  void move_into_place() {
    rename(original_.root, name_);
    for (const auto& [oid, part] : original_.parts) {
      if (oid != original_.root) rename(oid, free_name(part.name, part.schema, !is_beside_, made_.at(oid)));
    }
    for (const auto& [oid, part] : original_.parts) {
      if (part.is_table()) living_.ask(fmt::format("ALTER TABLE {} SET SCHEMA {}", name_today(oid), part.schema));
    }
    living_.ask("DROP SCHEMA " + joined(original_.schemas | std::views::keys, ", "));
    result_.name = name_today(original_.root);
  }

  void tell_what_is_left_out() {
    result_.left_out = original_.left_out;
    if (!original_.former_users.empty())
      result_.warnings.push_back("these objects depended on the table, and were not restored: " +
                                 joined(original_.former_users, ", "));
  }

  const Original& original_;
  const Part& root_;
  Session copy_, living_;
  RestoredTable result_;
  fs::path place_;          // of the largest share
  fs::path default_place_;  // the database's, which has the large objects
  std::string name_, builder_;
  std::string usual_path_;   // the builder's search_path, on which functions may rely
  Words landing_;            // the current columns of the landing table
  bool is_beside_ = false;   // the table gets a different name from the original
  std::map<Oid, Oid> made_;  // by the original's OIDs
};

}  // namespace

RestoredTable transfer(const Node& node, const PrivateServer& server, const Original& original,
                       const TableOrder& order) {
  std::string why;
  try {
    return Transfer(node, server, original, order.database).run(order.new_name);
  } catch (const QueryFailed& failure) {
    // The SQLSTATE classes for data, constraints and names, and for errors that a function raises.
    const bool is_of_table = has({"22", "23", "3F", "42", "P0"}, failure.sqlstate.substr(0, 2));
    why = !is_of_table ? failure.what()
                       : fmt::format("could not create the table in the live database: {}\n{}", failure.what(),
                                     advice_for(failure.sqlstate));
  } catch (const Failure& failure) {
    why = failure.what();
  }
  // The message stays unconverted if the temporary instance does not respond.
  failure_of([&] {
    Session copy(server.login(order.database));
    why = in_utf8(copy, why);
  });
  throw Failure(why);
}

}  // namespace matriarch::operations::one_table
