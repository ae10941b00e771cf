"""After `matriarch import`, nothing is missing, the same statement gives the same result, and nobody sees more (docs/reference/import.md)."""
import contextlib

from herd import system
from herd.importing import connect, is_open, sides, start

BILL = """INSERT INTO bills (due, paid) VALUES ('03/04/2027', '2027-01-15 12:00')
    RETURNING to_char(due, 'YYYY-MM-DD'), extract(epoch FROM paid)::bigint, current_setting('transaction_isolation'), to_tsvector('running')::text"""
PASSWORDS = "ALTER ROLE app PASSWORD 'app'; ALTER ROLE mover PASSWORD 'another'"


def test_a_superuser_is_not_taken_for_the_provider(build):
    with sides(build, is_hosted=True) as (source, target):
        source.ask("; ".join(f"CREATE ROLE {name} LOGIN SUPERUSER PASSWORD '{name}'" for name in ("jobs", "rdsadmin", "watcher")))
        target.do("import", "start", *target.naming(source), "--leave-out", "watcher", "--force")
        target.ask(PASSWORDS)
        with contextlib.closing(connect(source.port, user="rdsadmin")), contextlib.closing(connect(source.port, user="watcher")):
            with contextlib.closing(connect(source.port, user="jobs")):
                assert "has sessions of roles that cannot be locked out: jobs. " in target.refuses("import", "cut", "--force")
            target.do("import", "cut", "--force")


def test_no_database_that_is_made_meanwhile_stays_behind(build):
    with sides(build) as (source, target):
        start(source, target)
        source.ask("CREATE DATABASE tenant_7")
        source.ask("CREATE TABLE notes ()", "postgres")
        assert "postgres, tenant_7" in target.refuses("import", "cut", "--force") and is_open(source.port)
        source.ask("DROP TABLE notes", "postgres")
        target.ask("CREATE DATABASE tenant_7")
        target.do("import", "cut", "--force")
        target.ask("CREATE DATABASE tenant_8")
        assert "tenant_8" in target.refuses("import", "back", "--force") and is_open(target.port)


def test_settings_that_give_statements_their_meaning_come_along(build):
    with sides(build) as (source, target):
        for setting in "datestyle = 'iso, dmy'", "timezone = 'Asia/Tokyo'", "default_transaction_isolation = 'repeatable read'", "default_text_search_config = simple":
            source.ask("ALTER SYSTEM SET " + setting)
        source.ask("SELECT pg_reload_conf()")
        source.ask("CREATE TABLE bills (id serial PRIMARY KEY, due date, paid timestamptz)", user="app")
        before = source.ask(BILL, user="app")
        assert "TimeZone = Asia/Tokyo" in start(source, target)
        source.ask("ALTER SYSTEM SET transform_null_equals = on")
        source.ask("SELECT pg_reload_conf()")
        assert "edit-config --force -p transform_null_equals=on" in target.refuses("import", "cut", "--force")
        target.do("edit-config", "--force", "-p", "transform_null_equals=on")
        system.wait_until(lambda: target.ask("SHOW transform_null_equals") == [("on",)], 10, "it is in force")
        target.do("import", "cut", "--force")
        assert target.ask(BILL, user="app") == before == [("2027-04-03", 1799982000, "repeatable read", "'running':1")]


def test_what_would_gain_a_superusers_rights_is_refused(build):
    with sides(build, is_hosted=True) as (source, target):
        source.ask("CREATE ROLE setup LOGIN SUPERUSER PASSWORD 'setup'")
        source.ask("""ALTER ROLE postgres RENAME TO provider; CREATE ROLE postgres; GRANT postgres TO mover; ALTER ROLE mover BYPASSRLS; GRANT app TO postgres;
            SET ROLE postgres; CREATE TABLE letters (id int PRIMARY KEY); ALTER TABLE letters ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            CREATE VIEW inbox AS TABLE letters; CREATE VIEW harmless AS TABLE counter; CREATE VIEW hashes AS SELECT rolpassword FROM pg_authid;
            CREATE FUNCTION run(text) RETURNS void LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN EXECUTE $1; END'""", user="setup")
        said = target.refuses("import", "check", *target.naming(source))
        assert "public.hashes, public.inbox, public.run(text)" in said and "harmless" not in said
        source.ask("DROP VIEW hashes; ALTER VIEW inbox OWNER TO app; ALTER FUNCTION run OWNER TO app", user="setup")
        assert "No blocking problems found" in target.do("import", "check", *target.naming(source))


def test_a_copy_that_is_opened_without_its_source_gives_no_number_twice(build):
    with sides(build) as (source, target):
        source.ask("CREATE SEQUENCE down INCREMENT -1; CREATE TABLE debts (id int PRIMARY KEY DEFAULT nextval('down'))", user="app")
        start(source, target)
        source.ask("INSERT INTO orders (token) SELECT generate_series(1, 100); INSERT INTO debts SELECT FROM generate_series(1, 7)", user="app")
        system.wait_until(lambda: target.ask("SELECT count(*) FROM debts") == [(7,)], 10, "the rows have arrived")
        source.crash()
        said = target.do("import", "back", "--without-source", "--force")
        target.ask("\n".join(line for line in said.splitlines() if line.endswith(";")))
        assert target.ask("INSERT INTO orders (token) VALUES (0) RETURNING id, nextval('down'), nextval('spare')") == [(101, -8, 500)]
        assert target.ask("TABLE note_count") == [(2, "twice")] and "public.spare" in said


def test_finish_leaves_the_closed_side_up_to_date(build):
    with sides(build) as (source, target):
        start(source, target)
        target.do("import", "cut", "--force")
        target.ask("INSERT INTO orders (token) SELECT generate_series(1, 100000); SELECT setval('spare', 900)", user="app")
        target.do("import", "finish", "--force")
        assert source.ask("SELECT count(*), (SELECT last_value FROM spare) FROM orders") == [(100000, 900)]


def test_the_sources_password_reaches_neither_wal_nor_a_backup(build):
    with sides(build) as (source, target):
        start(source, target)
        target.ask("CHECKPOINT")
        files = [path for path in target.wait_leader().data.rglob("*") if path.is_file() and "pgsql_tmp" not in path.parts]
        assert any("pg_wal" in path.parts for path in files) and [path for path in files if b"s0urce" in path.read_bytes()] == []
