#include "operations/steps/import/sides.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "net/base64.hpp"
#include "net/stream_cipher.hpp"
#include "node_files/node_file.hpp"
#include "operations/steps/import/work_pool.hpp"
#include "postgres/connection/host_names.hpp"
#include "postgres/formats/session_options.hpp"
#include "system/file.hpp"

namespace matriarch::operations::importing {
namespace {

// These override the usual options. A session whose client host has failed must release its locks and its snapshot.
constexpr const char* kOptionsOfImport =
    " -c client_encoding=UTF8 -c synchronous_commit=on -c row_security=off -c lc_monetary=C"
    " -c idle_in_transaction_session_timeout=5s"
    " -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=3 -c tcp_keepalives_count=3";
constexpr std::chrono::seconds kSilenceOfLostHost{6};

// Relative to the data directory, which is the server's working directory. The server removes such a file when it
// starts, and backups exclude it.
constexpr const char* kPassfile = "base/pgsql_tmp/pgsql_tmp_matriarch_import";

// Only `mark` is published. The other tables have a primary key in case the user publishes all tables.
constexpr std::string_view kOurSchema = R"(
CREATE SCHEMA matriarch_import;
COMMENT ON SCHEMA matriarch_import IS 'Used by matriarch import, and removed when the import ends';
CREATE TABLE matriarch_import.mark (number bigint PRIMARY KEY);
CREATE TABLE matriarch_import.state (import text PRIMARY KEY, epoch bigint NOT NULL, is_closed bool NOT NULL,
  quiet_from pg_lsn, opens_at pg_lsn, has_strays bool NOT NULL, known_members text[] NOT NULL DEFAULT '{{}}');
INSERT INTO matriarch_import.state VALUES ({id}, 0, false, NULL, NULL, false);
CREATE TABLE matriarch_import.locked_out (grantee text PRIMARY KEY, is_grantable bool NOT NULL);
CREATE TABLE matriarch_import.former_identity (name text PRIMARY KEY, was_nothing bool NOT NULL);
CREATE TABLE matriarch_import.to_copy_anew (name text PRIMARY KEY);

CREATE VIEW matriarch_import.to_open AS
SELECT format('GRANT CONNECT ON DATABASE %I TO %s%s', current_database(),
  CASE grantee WHEN 'public' THEN 'PUBLIC' ELSE quote_ident(grantee) END,
  CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END) AS statement
FROM matriarch_import.locked_out WHERE grantee = 'public' OR grantee IN (SELECT rolname FROM pg_roles);

CREATE FUNCTION matriarch_import.claim(id text, new_epoch bigint) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
  UPDATE matriarch_import.state SET epoch = new_epoch WHERE import = id AND epoch <= new_epoch;
  IF NOT FOUND THEN RAISE 'this step was superseded by a later step, or by another import'; END IF;
END $$;

CREATE FUNCTION matriarch_import.sequences(OUT name text, OUT value bigint, OUT is_called bool)
RETURNS SETOF record LANGUAGE plpgsql AS $$ BEGIN
  FOR name IN SELECT seqrelid::regclass FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
    WHERE relpersistence <> 't' AND pg_has_role(relowner, 'usage') LOOP
    EXECUTE 'SELECT last_value, is_called FROM ' || name INTO value, is_called;
    RETURN NEXT;
  END LOOP;
END $$;

-- For statements with a password. Neither log_statement = ddl nor an error brings them into the log.
CREATE FUNCTION matriarch_import.run_quietly(statements text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
  EXECUTE statements;
EXCEPTION WHEN query_canceled OR others THEN RAISE '%', SQLERRM;
END $$;

-- Waits only for the first table, while it holds no lock, so it cannot deadlock with an application.
CREATE FUNCTION matriarch_import.hold_writes(names text[]) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE name text;
BEGIN
  EXECUTE format('LOCK ONLY %s IN SHARE MODE', names[1]::regclass);
  FOREACH name IN ARRAY names LOOP
    BEGIN
      EXECUTE format('LOCK ONLY %s IN SHARE MODE NOWAIT', name::regclass);
      RETURN NEXT name;
    EXCEPTION WHEN lock_not_available THEN NULL;
    END;
  END LOOP;
END $$)";

// Advances each sequence past the values in the columns that use it, and returns the sequences that no column uses.
constexpr const char* kAdvanceSequences = R"(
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

constexpr std::string_view kOurDatabase = R"(
REVOKE ALL ON DATABASE matriarch_import FROM PUBLIC;
COMMENT ON DATABASE matriarch_import IS 'Used by matriarch import, and removed when the import ends';
CREATE TABLE IF NOT EXISTS public.made (kind text, name text, PRIMARY KEY (kind, name));
CREATE TABLE IF NOT EXISTS public.passwords (source text, way_back text);
DELETE FROM public.passwords;
INSERT INTO public.passwords VALUES ({source}, {way_back});
DO $$ BEGIN
  IF to_regrole('matriarch_import') IS NULL THEN CREATE ROLE matriarch_import; END IF;
  IF to_regrole('pg_read_all_data') IS NOT NULL THEN GRANT pg_read_all_data TO matriarch_import; END IF;
END $$;
GRANT pg_signal_backend TO matriarch_import;
ALTER ROLE matriarch_import SET statement_timeout = 0;
ALTER ROLE matriarch_import SET idle_in_transaction_session_timeout = 0;
ALTER ROLE matriarch_import SET default_transaction_read_only = off;
ALTER ROLE matriarch_import LOGIN REPLICATION BYPASSRLS PASSWORD {verifier})";

// The end of the last transaction that the subscription has applied. A transaction that changes no published table does
// not count.
constexpr std::string_view kLastApplied = R"(
SELECT remote_lsn FROM pg_replication_origin_status JOIN pg_subscription s ON external_id = 'pg_' || s.oid
WHERE subname = '{}')";

// The password for reverse replication is regenerated each time the row is written, so it serves as the nonce.
std::string through_cipher(const ImportOrder& order, const std::string& way_back, std::string bytes) {
  auto result = net::apply_cipher(order.key, way_back, std::move(bytes));
  if (!result) throw Failure("OpenSSL cannot encrypt or decrypt the source's password");
  return std::move(*result);
}

}  // namespace

std::string sql_name(const std::string& name) {
  return '"' + boost::replace_all_copy(name, "\"", "\"\"") + '"';
}

std::string sql_array(const Words& texts) {
  Words literals;
  std::ranges::transform(texts, std::back_inserter(literals), sql_literal);
  return fmt::format("ARRAY[{}]::text[]", fmt::join(literals, ", "));
}

std::string some_of(const Words& names) {
  constexpr std::ptrdiff_t kShown = 8;
  if (std::ssize(names) <= kShown) return joined(names, ", ");
  return fmt::format("{} and {} more", fmt::join(names.begin(), names.begin() + kShown, ", "),
                     std::ssize(names) - kShown);
}

Words roles_of_members(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  return {own.superuser.username, own.replication.username, own.rewind.value_or(own.superuser).username};
}

void hush(Session& session) {
  session.ask(R"(
SELECT set_config(name, value, false) FROM (VALUES ('log_statement', 'none'), ('log_min_error_statement', 'panic'),
  ('log_min_duration_statement', '-1'), ('log_min_duration_sample', '-1'), ('log_transaction_sample_rate', '0'),
  ('track_activities', 'off'), ('pgaudit.log', 'none')) quiet (name, value)
WHERE current_setting('is_superuser')::bool)");
}

// ---- Database ----

Session& Database::at(Side side) {
  std::optional<Session>& session = sessions_.at(static_cast<std::size_t>(side));
  if (session) return *session;
  const Login login = sides.login(side, name);
  try {
    return session.emplace(login);
  } catch (const QueryFailed& failure) {
    throw QueryFailed(
        fmt::format("could not connect to database {1} on {0}: {2}", title_of(side), name, failure.what()),
        failure.sqlstate);
  }
}

Session& Database::open() {
  return at(sides.order.open);
}

Session& Database::closed() {
  return at(other(sides.order.open));
}

bool Database::is_installed(Side side) {
  const auto found = at(side).ask(
      "SELECT nspowner = (SELECT oid FROM pg_roles WHERE rolname = current_user) FROM pg_namespace "
      "WHERE nspname = 'matriarch_import'");
  if (!found.empty() && found[0][0] != "t")
    throw Failure(
        fmt::format("schema matriarch_import in database {} on {} was created by another role", name, title_of(side)));
  return !found.empty();
}

void Database::install(Side side) {
  if (is_installed(side)) return;
  // The target gets its mark from the initial copy.
  at(side).ask(fmt::format(kOurSchema, fmt::arg("id", sql_literal(sides.order.id))) + ";" + kAdvanceSequences +
               (side == Side::kSource ? "; INSERT INTO matriarch_import.mark VALUES (0)" : ""));
}

std::string Database::claim() const {
  return fmt::format("SELECT matriarch_import.claim({}, {}); ", sql_literal(sides.order.id), sides.order.epoch);
}

std::string Database::position_before_commit() {
  return open().ask_one(claim() + "SELECT pg_current_wal_insert_lsn()");
}

std::int64_t Database::send_mark() {
  return std::stoll(open().ask_one(claim() + "UPDATE matriarch_import.mark SET number = number + 1 RETURNING number"));
}

void Database::await_mark(std::int64_t number, model::Milliseconds limit) {
  const std::string look = fmt::format("SELECT FROM matriarch_import.mark WHERE number >= {}", number);
  const char* follower = title_of(other(sides.order.open));
  for (auto wait = waiting(limit, 1s); wait.again();) {
    for (system::Wait quick(std::min<model::Milliseconds>(limit, 1s), 2ms); quick.again();) {
      if (!closed().ask(look).empty()) return;
    }
    if (wait.is_over()) break;
    require_slot();
    const std::string why = why_not_following();
    wait.tell(why.empty() ? fmt::format("{}: waiting for {} to catch up", name, follower) : why);
  }
  throw Failure(fmt::format("{}: {} has not caught up within {:.0f} s", name, follower,
                            std::chrono::duration<double>(limit).count()));
}

std::string Database::why_not_following() {
  if (!closed()
           .ask("SELECT FROM pg_stat_subscription WHERE received_lsn > '0/0' AND subname = " + sql_literal(slot))
           .empty())
    return {};
  return fmt::format("{}: subscription {} is not running on {}. See PostgreSQL's log there for the cause", name, slot,
                     title_of(other(sides.order.open)));
}

std::string Database::last_applied(Side subscriber) {
  if (!sides.is_superuser(subscriber)) return "0/0";
  const Words position = at(subscriber).ask_column(fmt::format(kLastApplied, slot));
  return position.empty() ? "0/0" : position.front();
}

void Database::require_slot() {
  if (!open()
           .ask("SELECT FROM pg_replication_slots WHERE wal_status IS DISTINCT FROM 'lost' AND slot_name = " +
                sql_literal(slot))
           .empty())
    return;
  throw Failure(fmt::format(
      "{} has lost replication slot {}, because of a failover or a WAL size limit. Changes to database {} can no "
      "longer be replicated: {}",
      title_of(sides.order.open), slot, name,
      sides.order.open == Side::kSource ? "abandon this import, and start over" : "rollback is no longer possible"));
}

// ---- Sides ----

Sides::Sides(const Node& on, ImportOrder as) : node(on), order(std::move(as)) {
  for (const std::string& name : order.databases) databases.emplace_back(*this, name, databases.size());
}

const Words& Sides::passwords() const {
  const std::scoped_lock lock(reading_passwords_);
  if (passwords_.empty()) passwords_ = ask(node.login(kOurName), "SELECT source, way_back FROM public.passwords").at(0);
  return passwords_;
}

void Sides::in_parallel(const std::function<void(Database&)>& work) {
  for_each_in_parallel(databases, jobs(), work);
}

SourceOffer Sides::offer() const {
  std::string text = order.offer.empty() ? passwords().at(0) : order.offer;
  if (order.offer.empty() && !order.key.empty())
    text = through_cipher(order, passwords().at(1), net::base64_decode(text).value_or(""));
  return decode<SourceOffer>(model::read_json_object(text));
}

Login Sides::remote_login(Side side, const std::string& database) const {
  Login login =
      postgres::parse_conninfo(side == Side::kSource ? order.source : order.cluster.hosts()).value_or(Login());
  if (side == Side::kTarget) {
    login["user"] = kOurName;
    // The source has no file with this cluster's CA certificate. SCRAM with channel binding authenticates the server
    // instead.
    const auto& parameters = node.settings.postgresql.parameters;
    if (parameters.contains("ssl_cert_file")) login["sslmode"] = login["channel_binding"] = "require";
  }
  login["password"] = side == Side::kSource ? offer().password : passwords().at(1);
  if (!database.empty()) login["dbname"] = database;
  login["application_name"] = "Matriarch import";
  if (mentions(login["host"], ",")) login["target_session_attrs"] = "read-write";
  postgres::give_up_after(login, kSilenceOfLostHost);
  return login;
}

std::vector<Login> Sides::hosts(Side side) const {
  std::vector<Login> logins = postgres::host_by_host(remote_login(side, order.databases.front()));
  for (Login& host : logins) {
    host.erase("target_session_attrs");
    host["options"] = postgres::session_options({.version = order.source_version, .is_superuser = false});
  }
  return logins;
}

Login Sides::login(Side side, const std::string& database) const {
  Login login = side == Side::kTarget ? node.login(database) : remote_login(side, database);
  if (side == Side::kSource)
    login["options"] = postgres::session_options({.version = order.source_version, .is_superuser = order.is_superuser});
  login["options"] += kOptionsOfImport;
  if (is_superuser(side)) login["options"] += " -c session_replication_role=replica";  // no event trigger fires
  return login;
}

std::string Sides::for_program(Side side, const std::string& database, const Scratch& scratch) const {
  Login whole = login(side, database);
  // What a program restores counts only after one of our later commits.
  whole["options"] = "-c default_transaction_read_only=off -c role=none -c synchronous_commit=off";
  whole["passfile"] = scratch.path() / ("passwords-" + name_of(side));
  must(system::write_atomically(whole["passfile"], postgres::passfile_content(whole).value_or("")));
  return postgres::render(whole, 130000);
}

std::string Sides::for_subscription(Side side, const std::string& database, int version) const {
  Login publisher = remote_login(side, database);
  // In version 15 and later, a subscriber requests these settings automatically.
  publisher["options"] = "-c DateStyle=ISO -c IntervalStyle=postgres -c extra_float_digits=3";
  if (side == Side::kTarget) return postgres::render_with_password(publisher, version);
  publisher["passfile"] = kPassfile;
  return postgres::render(publisher, version);
}

void Sides::lend_password() const {
  const fs::path file = node.data() / kPassfile;
  const std::string content = postgres::passfile_content(remote_login(Side::kSource, {})).value_or("");
  if (system::read_file(file, 1U << 16U) == content) return;
  std::error_code error;  // writing the file reports any error
  if (fs::create_directory(file.parent_path(), error)) fs::permissions(file.parent_path(), fs::perms::owner_all, error);
  must(system::write_atomically(file, content));
}

void Sides::take_password_back() const {
  must(system::remove_tree(node.data() / kPassfile));
}

std::string Sides::keepers() const {
  // A superuser needs no privilege, and on a managed service the superuser's name may belong to the application's role.
  const Words roles = without(roles_of_members(node), {node.settings.postgresql.superuser.username});
  return fmt::format("{} || '{}'::text || current_user::text", sql_array(roles), kOurName);
}

void Sides::keep_passwords() const {
  Session server(login(Side::kTarget));
  if (server.ask("SELECT FROM pg_database WHERE datname = 'matriarch_import'").empty())
    server.ask("CREATE DATABASE matriarch_import TEMPLATE template0");
  Session ours(login(Side::kTarget, kOurName));
  hush(ours);
  const std::string way_back = must(node_files::make_password());
  const auto verifier = ours.connection().encrypt_password(kOurName, way_back, "scram-sha-256");
  if (!verifier) throw Failure("could not encrypt the password for reverse replication");
  const std::string kept =
      order.key.empty() ? order.offer : net::base64_encode(through_cipher(order, way_back, order.offer));
  ours.ask(fmt::format(kOurDatabase, fmt::arg("source", sql_literal(kept)), fmt::arg("way_back", sql_literal(way_back)),
                       fmt::arg("verifier", sql_literal(*verifier))));
}

void Sides::note_made(std::string_view kind, const Words& names) const {
  ask(login(Side::kTarget, kOurName),
      fmt::format("INSERT INTO public.made SELECT '{}', unnest({}) ON CONFLICT DO NOTHING", kind, sql_array(names)));
}

Words Sides::made(std::string_view kind) const {
  return ask_column(login(Side::kTarget, kOurName),
                    fmt::format("SELECT name FROM public.made WHERE kind = '{}'", kind));
}

}  // namespace matriarch::operations::importing
