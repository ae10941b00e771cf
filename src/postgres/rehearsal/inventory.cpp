#include "postgres/rehearsal/inventory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <span>

#include "model/quantity.hpp"
#include "postgres/connection/past_conflicts.hpp"
#include "postgres/formats/control_data.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"
#include "postgres/rehearsal/compared_settings.hpp"
#include "postgres/rehearsal/logins.hpp"
#include "system/locales.hpp"

namespace matriarch::postgres {
namespace {

using Inventoried = asio::awaitable<QueryResult<void>>;

// ---- libraries -----------------------------------------------------------------------------------------------------
//
// Whether this host has the libraries that its server would load, and which versions of them.

// Rows of kind, name, size or version, who needs it. The search is that of the manual's "Dynamic Loading"; from version
// 18 on "$libdir/name" is searched for like "name".
constexpr std::string_view kLibrariesHere = R"(
WITH needed(name, needed_by) AS (SELECT * FROM unnest(ARRAY[{}]::text[], ARRAY[{}]::text[])
    UNION ALL SELECT plugin::text, 'slot ' || slot_name FROM pg_replication_slots WHERE plugin IS NOT NULL),
  libdir AS MATERIALIZED (SELECT setting AS path FROM pg_config WHERE name = 'PKGLIBDIR')
SELECT 'library', short, (
    SELECT size::text FROM libdir, unnest(ARRAY['', '.so']) suffix,
      unnest(string_to_array(current_setting('dynamic_library_path'), ':')) WITH ORDINALITY place(directory, number),
      pg_stat_file(replace(CASE WHEN short LIKE '%/%' OR (name <> short AND current_setting('server_version_num')::int < 180000)
        THEN name ELSE directory || '/' || short END, '$libdir', libdir.path) || suffix, true)
    WHERE NOT isdir ORDER BY suffix, number LIMIT 1), needed_by
  FROM needed, regexp_replace(name, '^\$libdir/(?=[^/]*$)', '') short
UNION ALL SELECT 'extension', wanted, COALESCE(default_version, 'none'), NULL
  FROM unnest(ARRAY[{}]::text[]) wanted LEFT JOIN pg_available_extensions() ON name = wanted
UNION ALL SELECT 'build', NULL, md5(version()), NULL)";

// Each library, with one of the settings or databases that need it.
std::map<std::string, std::string> needed_libraries(const FileSettings& files, const Databases& databases) {
  std::map<std::string, std::string> needed;
  for (const auto& [name, setting] : files) {
    if (!name.ends_with("_preload_libraries") && name != "archive_library") continue;
    for (const std::string_view entry : split(setting.value, ',')) {
      std::string library(trim(entry));
      std::erase(library, '"');
      if (library.empty()) continue;
      if (name.starts_with("local_") && !library.contains('/')) library.insert(0, "$libdir/plugins/");
      needed.emplace(library, name);
    }
  }
  for (const auto& [name, needs] : databases) {
    for (const std::string& library : needs.libraries) needed.emplace(library, "database " + name);
  }
  return needed;
}

std::string libraries_query(const Connection& connection, const FileSettings& files, const Databases& databases) {
  std::vector<std::string> libraries, needed_by;
  for (const auto& [library, who] : needed_libraries(files, databases)) {
    libraries.push_back(connection.literal(library));
    needed_by.push_back(connection.literal(who));
  }
  std::set<std::string> extensions;
  for (const auto& [name, needs] : databases) {
    for (const std::string& extension : needs.extensions) {
      if (extension != "plpgsql") extensions.insert(connection.literal(extension));  // it comes with the server
    }
  }
  return fmt::format(fmt::runtime(kLibrariesHere), fmt::join(libraries, ","), fmt::join(needed_by, ","),
                     fmt::join(extensions, ","));
}

void note_libraries(const Rows& rows, Probed& probed) {
  model::Inventory::Versions sizes, versions;
  std::set<std::string> missing;
  for (const Row& row : rows) {
    const std::string name = row[1].value_or(""), value = row[2].value_or("");
    if (row[0] == "build") {
      probed.inventory.build = value;
    } else if (row[0] == "extension") {
      versions[name] = value;
    } else if (!value.empty()) {
      sizes[name] = value + " bytes";
    } else if (missing.insert(name).second) {
      probed.fail("library_missing", fmt::format("lacks the library {}, which {} needs", name, row[3].value_or("")));
    }
  }
  for (const std::string& name : missing) versions.erase(name);  // reported only once
  probed.inventory.libraries = std::move(sizes);
  probed.inventory.extensions = std::move(versions);
}

model::NextStep step_to_reset(std::string_view setting) {
  return model::NextStep::sql(fmt::format("ALTER SYSTEM RESET {}; SELECT pg_reload_conf()", setting)).on_member();
}

// ALTER SYSTEM writes an empty list as "", which is one library without a name.
void note_nameless_libraries(const FileSettings& files, Probed& probed) {
  for (const auto& [name, setting] : files) {
    if (!name.ends_with("_preload_libraries") || trim(setting.value) != R"("")") continue;
    probed.fail("library_missing", fmt::format(R"(would fail to load the library "", which {} names)", name),
                setting.is_altered ? step_to_reset(name) : model::NextStep());
  }
}

// Adds to `probed`. The files are looked for, and never loaded: that would run their code.
asio::awaitable<QueryResult<void>> look_for_libraries(Connection& connection, const FileSettings& files,
                                                      const Databases& databases, Probed& probed) {
  const auto rows = co_await query_past_conflicts(connection, libraries_query(connection, files, databases),
                                                  deadline_in(kRehearsalPatience));
  if (!rows) co_return std::unexpected(rows.error());
  note_libraries(*rows, probed);
  note_nameless_libraries(files, probed);
  co_return QueryResult<void>();
}

// ---- locales --------------------------------------------------------------------------------------------------------

// Rows of a locale, and whether text is sorted by it. The provider has a column from version 15 on.
constexpr const char* kLocalesOfDatabases = R"(
SELECT DISTINCT datcollate::text, COALESCE(to_jsonb(d) ->> 'datlocprovider', 'c') = 'c' FROM pg_database d
UNION SELECT datctype::text, false FROM pg_database)";

// A server opens no database without its locales, and does not start without the locales in its settings.
Inventoried list_locales(Connection& connection, const FileSettings& files, const Databases& databases,
                         Probed& probed) {
  const auto rows = co_await query_past_conflicts(connection, kLocalesOfDatabases, deadline_in(kRehearsalPatience));
  if (!rows) co_return std::unexpected(rows.error());
  model::Inventory::Versions locales;
  const auto note = [&](const std::string& name, bool sorts) {
    if (name.empty() || name == "C" || name == "POSIX") return;
    std::string& version = locales[name];
    if (sorts && !name.starts_with("C.")) version = system::c_library_version();
  };
  for (const Row& row : *rows) note(row[0].value_or(""), row[1] == "t");
  for (const auto& [name, setting] : files) {
    if (name.starts_with("lc_")) note(setting.value, false);
  }
  for (const auto& [name, needs] : databases) {
    for (const std::string& locale : needs.locales) note(locale, true);
  }
  probed.inventory.locales = std::move(locales);
  co_return QueryResult<void>();
}

// ---- settings and databases -----------------------------------------------------------------------------------------

constexpr const char* kLinesOfFiles = R"(
SELECT lower(f.name), f.setting, s.vartype, s.unit, s.boot_val, f.sourcefile LIKE '%/postgresql.auto.conf'
FROM pg_file_settings f LEFT JOIN pg_settings s ON lower(s.name) = lower(f.name) WHERE f.name IS NOT NULL ORDER BY seqno)";

// For each application database: its name, and the default set by ALTER DATABASE, by ALTER ROLE ALL, and by the
// server's configuration. The last is NULL if another default hides it from this session.
constexpr const char* kReadOnlyDefaults = R"(
WITH defaults AS (SELECT setdatabase, split_part(entry, '=', 2) AS value FROM pg_db_role_setting, unnest(setconfig) entry
    WHERE setrole = 0 AND entry LIKE 'default_transaction_read_only=%'),
  usable AS (SELECT oid, datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND datname <> 'matriarch_pgbouncer')
SELECT quote_ident(datname), (SELECT value FROM defaults WHERE setdatabase = usable.oid),
  (SELECT value FROM defaults WHERE setdatabase = 0),
  (SELECT setting FROM pg_settings WHERE name = 'default_transaction_read_only'
     AND source IN ('default', 'configuration file', 'command line'))
FROM usable WHERE datname <> 'postgres' OR (SELECT count(*) FROM usable) = 1 ORDER BY 1)";

FileSettings read_file_settings(const Rows& lines) {
  FileSettings files;
  for (const Row& line : lines) {
    const auto text = [&](std::size_t column) { return line[column].value_or(""); };
    if (files.contains(text(0)) && files[text(0)].value == text(1)) continue;
    files[text(0)] = {
        .value = text(1), .vartype = text(2), .unit = text(3), .built_in = text(4), .is_altered = text(5) == "t"};
  }
  return files;
}

// Single roles, and single databases next to writable ones, are read-only on purpose.
ProbeFindings judge_read_only(const Rows& databases, const FileSettings& files) {
  const std::string name = "default_transaction_read_only";
  const FileSetting in_files = files.contains(name) ? files.at(name) : FileSetting{};
  const auto is_read_only = [&](const Row& row) {
    return model::parse_server_boolean(row[1].value_or(row[2].value_or(row[3].value_or(in_files.value)))) == true;
  };
  auto found = std::ranges::find_if(databases, [&](const Row& row) { return !row[1] && is_read_only(row); });
  if (found == databases.end() && std::ranges::all_of(databases, is_read_only)) found = databases.begin();
  if (found == databases.end()) return {};
  const Row& row = *found;
  const std::string says = fmt::format("is read-only: {} is on", name);
  if (row[1] || row[2]) {
    const std::string by = row[1] ? "ALTER DATABASE " + row[0].value_or("") : "ALTER ROLE ALL";
    return {{.says = fmt::format("{}, set by {}", says, by),
             .next = model::NextStep::sql(fmt::format("BEGIN READ WRITE; {} RESET {}; COMMIT", by, name)).on_member()}};
  }
  if (!in_files.is_altered) return {{.says = says}};
  return {{.says = says + ", set by ALTER SYSTEM", .next = step_to_reset(name)}};
}

// The key is the "Mock authentication nonce": initdb generates it, every copy has it, and no client can read it.
Inventoried learn_fingerprint_key(LocalServer& local, InventoryMemory& memory) {
  const auto outcome = co_await run_controldata(local);
  if (!outcome) co_return std::unexpected(QueryError{.what = outcome.error()});
  memory.fingerprint_key = control_fields(outcome->output)["Mock authentication nonce"];
  if (memory.fingerprint_key.empty())
    co_return std::unexpected(QueryError{.what = "could not parse the output of pg_controldata"});
  co_return QueryResult<void>();
}

// No view shows that OpenSSL rejects a value. Our own files are tested before they are written.
asio::awaitable<void> try_altered_tls(LocalServer& local, const FileSettings& files, InventoryMemory& memory) {
  std::map<std::string, std::string> altered;
  for (const auto& [name, setting] : files) {
    if (setting.is_altered && name.starts_with("ssl")) altered[name] = setting.value;
  }
  std::string& rejected = local.configuration.rejected_alteration;
  if (std::exchange(memory.tried_tls, altered) == altered && rejected.empty()) co_return;
  const auto names = altered | std::views::keys | std::ranges::to<std::set>();
  auto trial = [program = local.program("postgres"), version = local.major_version(), paths = local.paths(), names] {
    return names.empty() ? std::string() : try_alterations(program, version, paths, names);
  };
  const auto reason = co_await on_file_thread(local.files, std::move(trial));
  if (!reason) local.warn("could not test the TLS settings made by ALTER SYSTEM: " + reason.error());
  rejected = reason && !reason->empty() ? fmt::format("ALTER SYSTEM SET {}: {}", fmt::join(names, ", "), *reason) : "";
}

Inventoried look_at_settings(LocalServer& local, Connection& connection, InventoryMemory& memory, FileSettings& files,
                             Probed& probed) {
  const auto lines = co_await query_past_conflicts(connection, kLinesOfFiles, deadline_in(kRehearsalPatience));
  if (!lines) co_return std::unexpected(lines.error());
  files = read_file_settings(*lines);
  co_await try_altered_tls(local, files, memory);
  // A library or locale that is missing here is still needed here.
  for (const auto& [name, value] : local.configuration.untaken) {
    if (value && (name.ends_with("_libraries") || name.starts_with("lc_"))) files[name].value = *value;
  }
  const auto read_only = files.find("default_transaction_read_only");
  const bool is_on = read_only != files.end() && model::parse_server_boolean(read_only->second.value) == true;
  note_troubles(local, model::Topic::kDefaults,
                {{model::TroubleKind::kReadOnly, is_on ? "its default_transaction_read_only is on" : ""}});
  if (local.board.now().is_primary) {
    const auto defaults = co_await query_past_conflicts(connection, kReadOnlyDefaults, deadline_in(kRehearsalPatience));
    if (!defaults) co_return std::unexpected(defaults.error());
    probed.findings["primary_read_only"] = judge_read_only(*defaults, files);
  }
  if (memory.fingerprint_key.empty() && (needs_fingerprints(files) || !local.settings->restapi.username.empty())) {
    const auto learnt = co_await learn_fingerprint_key(local, memory);
    if (!learnt) co_return learnt;
  }
  probed.inventory.settings = compared_settings(files, *local.settings, memory.fingerprint_key);
  co_return QueryResult<void>();
}

constexpr auto kChecksBehindLogin = std::span(kChecksOfInventory).subspan<1>();
constexpr auto kChecksOfDatabases = std::span(kChecksOfInventory).last<4>();

void note_not_seen(std::span<const char* const> checks, const ProbeFinding& why, Probed& probed) {
  for (const char* check : checks) probed.findings[check].push_back(why);
  if (why.kind == ProbeFinding::Kind::kUnknown) probed.wants_retry = true;
}

void note_databases(const Databases& databases, Probed& probed) {
  model::Inventory::Versions versions;
  std::map<ProbeFinding::Kind, ProbeFinding> not_seen;  // one stands for all of its kind
  for (const auto& [name, needs] : databases) {
    std::ranges::copy(needs.collations, std::back_inserter(probed.findings["collation_version"]));
    std::ranges::copy(needs.missing_tables, std::back_inserter(probed.findings["subscription_incomplete"]));
    if (!needs.missing_tables.empty()) probed.wants_retry = true;
    for (const auto& [locale, version] : needs.compared_collations) versions[locale] = version;
    if (const auto& why = needs.not_seen) not_seen.emplace(why->kind, *why);
  }
  for (const auto& [kind, why] : not_seen) note_not_seen(kChecksOfDatabases, why, probed);
  probed.inventory.collations = std::move(versions);
}

Probed without_login(const LocalServer& local, const QueryError& error, bool is_retry) {
  const FailedLogin login{local.postgresql().superuser.username, "its own server", "superuser", error, is_retry};
  Probed probed{.wants_retry = login.may_pass()};
  ProbeFinding finding = finding_of(login);
  const bool is_named_already =
      !local.session.refusal_of_new_login().empty() && !local.of_configuration.refused.empty();
  if (is_named_already) finding.kind = ProbeFinding::Kind::kExcused;
  probed.findings["agent_login"].push_back(std::move(finding));
  note_not_seen(kChecksBehindLogin, {.says = "cannot open a new session", .kind = ProbeFinding::Kind::kExcused},
                probed);
  return probed;
}

}  // namespace

std::string query_for_libraries(const Connection& connection, const std::map<std::string, std::string>& parameters) {
  FileSettings files;
  for (const auto& [name, value] : parameters) files[name].value = value;
  return libraries_query(connection, files, {});
}

asio::awaitable<Probed> take_inventory(LocalServer& local, std::shared_ptr<InventoryMemory> memory, bool is_retry) {
  const auto connection = co_await Connection::open(rehearsal_conninfo(local), deadline_in(kRehearsalPatience));
  if (!connection) co_return without_login(local, connection.error(), is_retry);
  Probed probed;
  FileSettings files;
  std::span<const char* const> left = kChecksBehindLogin;
  auto done = co_await look_at_settings(local, **connection, *memory, files, probed);
  if (done) {
    left = kChecksOfDatabases;
    done = co_await visit_databases(local, **connection, memory->databases);
  }
  if (done) {
    note_databases(memory->databases, probed);
    probed.wants_retry = awaits_second_look(memory->databases);
    done = co_await look_for_libraries(**connection, files, memory->databases, probed);
  }
  if (done) done = co_await list_locales(**connection, files, memory->databases, probed);
  if (!done && is_conflict(done.error()) && !is_retry) co_return co_await take_inventory(local, memory, true);
  if (!done) {
    note_not_seen(left,
                  {.says = "could not query its server: " + done.error().what, .kind = ProbeFinding::Kind::kUnknown},
                  probed);
  }
  co_return probed;
}

}  // namespace matriarch::postgres
