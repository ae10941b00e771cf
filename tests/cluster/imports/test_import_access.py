"""An import admits no client that the source rejects, and makes no role a superuser (docs/reference/import.md)."""
import contextlib
import json

import psycopg2
import pytest
from herd import system
from herd.importing import connect, is_open, sides, start

SPY = """CREATE FUNCTION {name}(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  ASSERT NOT (SELECT rolsuper FROM pg_catalog.pg_roles WHERE rolname = current_user); RETURN $1; END $$"""
# The superuser would run each of these functions, even with PostgreSQL 16 or later on both sides.
EXPOSED = {
    "folded": "CREATE TABLE t1 (id int PRIMARY KEY, n int GENERATED ALWAYS AS (id * folded(19)) STORED)",
    "in_index": "CREATE TABLE t2 (id int PRIMARY KEY); CREATE INDEX ON t2 ((id + in_index(1)))",
    "in_statistics": "CREATE STATISTICS s ON (id + in_statistics(1)) FROM t2",
    "in_literal": "CREATE DOMAIN d1 AS int CHECK (in_literal(VALUE) > 0); CREATE VIEW v1 AS SELECT '{1}'::d1[]",
    "in_bound": """CREATE DOMAIN d2 AS int CHECK (in_bound(VALUE) > 0); CREATE TABLE t3 (id d2 PRIMARY KEY) PARTITION BY LIST (id);
                   CREATE TABLE t4 PARTITION OF t3 FOR VALUES IN (1)""",
    "in_rule": "CREATE RULE r AS ON DELETE TO t2 DO ALSO SELECT in_rule(1); ALTER TABLE t2 ENABLE REPLICA RULE r",
    "in_view": "CREATE VIEW v2 AS SELECT in_view(1)"}
HARMLESS = """CREATE TABLE safe (id int PRIMARY KEY CHECK (checks(id) > 0), n int DEFAULT fills(1)); INSERT INTO safe VALUES (1);
    ALTER TABLE safe ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON safe USING (fills(1) > 0); CREATE MATERIALIZED VIEW m AS SELECT fills(1)"""


def named_functions(said):
    listed = said.partition("could become superusers: ")[2].partition(". Review")[0]
    return {name.removeprefix("public.").partition("(")[0] for name in listed.split(", ")}


def gets_in(side, user):
    try:
        return bool(side.ask("SELECT 1", user=user))
    except psycopg2.OperationalError as refusal:
        assert "pg_hba.conf" in str(refusal)
        return False


def put_first(source, line):
    source.hba.write_text(f"{line}\n{source.hba.read_text()}")
    source.ask("SELECT pg_reload_conf()")


def test_functions_run_as_their_owner_or_are_named(build):
    with sides(build, version=17, source_version=17) as (source, target):
        source.ask("; ".join([SPY.format(name="checks"), SPY.format(name="fills"), HARMLESS]), user="app")
        start(source, target)
        source.ask("INSERT INTO safe VALUES (2)", user="app")
        target.do("import", "cut", "--force")
        target.ask("INSERT INTO safe VALUES (3)", user="app")
        target.do("import", "back", "--force")
        assert source.ask("SELECT count(*) FROM safe") == [(3,)]

        for name, use in EXPOSED.items():
            source.ask(f"{SPY.format(name=name)}; {use}", user="app")
        source.ask("CREATE MATERIALIZED VIEW of_superuser AS TABLE v2 WITH NO DATA")
        assert named_functions(target.refuses("import", "cut", "--force")) == set(EXPOSED)


@pytest.mark.parametrize("version", [None, 17], ids=["the copy", "the rollback"])
def test_rows_that_a_superuser_applies_need_a_flag(build, version):
    with sides(build, version=version) as (source, target):
        source.ask("""CREATE FUNCTION fits(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
                      ALTER TABLE counter ADD CHECK (fits(n))""", user="app")
        said = target.refuses("import", "start", *target.naming(source), "--force")
        assert named_functions(said) == {"fits"} and "--trust-functions-of app" in said
        start(source, target, "--trust-functions-of", "app")
        target.do("import", "cut", "--force")


def test_the_sources_pg_hba_comes_along_and_no_cutover_widens_it(build):
    with sides(build, shares_hba=True) as (source, target):
        source.ask("CREATE ROLE leaver LOGIN PASSWORD 'leaver'; CREATE ROLE later LOGIN PASSWORD 'later'")
        (source.hba.parent / "leavers").write_text("leaver\n")
        put_first(source, "host all @leavers all reject\nhost all all 10.1.0.0/16 trust")
        assert "host all all 10.1.0.0/16 scram-sha-256" in start(source, target)
        put_first(source, "host all later all reject")
        assert "rejects with the line 'host all later all reject'" in target.refuses("import", "cut", "--force") and is_open(source.port)
        target.do("hba", "add", "--force", "--first", "host all later all reject")
        system.wait_until(lambda: all(node.query("SELECT 1 FROM pg_hba_file_rules WHERE 'later' = ANY (user_name)") for node in target.nodes), 20, "the line")

        target.do("import", "cut", "--force")

        assert [gets_in(target, user) for user in ("app", "leaver", "later")] == [True, False, False]
        target.do("hba", "add", "--force", "--first", "host all app 10.2.0.0/16 reject")
        system.wait_until(lambda: target.ask("SELECT 1 FROM pg_hba_file_rules WHERE address = '10.2.0.0'"), 20, "the line")
        assert "the source would admit" in target.refuses("import", "back", "--force")
        target.do("import", "back", "--force", "--keep-hba")


def test_the_copied_pg_hba_does_not_defeat_a_router(build):
    def enter(program):
        entry = {"program": program, "host": "10.9.0.1", "port": 6432, "edition": 4, "sources": {node.name: "10.9.0.1" for node in target.nodes}}
        target.do("edit-config", "--force", "-s", f"matriarch.routers.{program}={json.dumps(entry)}")

    with sides(build, size=1, shares_hba=True) as (source, target):
        put_first(source, "host all app 10.1.0.0/16 reject")
        enter("pgbouncer")
        enter("haproxy")
        start(source, target)
        assert target.ask("SELECT 1 FROM pg_hba_file_rules WHERE address = '10.9.0.1' AND database = '{matriarch_pgbouncer}'")
        assert "HAProxy at 10.9.0.1:6432 would admit" in target.refuses("import", "cut", "--force") and is_open(source.port)
        target.do("edit-config", "--force", "-s", "matriarch.routers.haproxy=null")
        target.do("import", "cut", "--force")


def test_start_asks_about_what_it_cannot_know_or_limit(build):
    with sides(build, size=1, is_hosted=True) as (source, target):
        def question():
            return target.says("import", "start", *target.naming(source), input="n\n", code=1).rpartition("Start the import?")[0].rpartition("\n")[2]

        assert "pg_hba cannot be read" in (asked := question()) and "max_slot_wal_keep_size is not set" in asked
        source.ask("ALTER SYSTEM SET max_slot_wal_keep_size = '1GB'")
        source.ask("GRANT EXECUTE ON FUNCTION pg_hba_file_rules TO mover")
        put_first(source, "host all app 10.1.0.0/16 reject")
        assert "rejects with the line 'host all app 10.1.0.0 255.255.0.0 reject'" in target.do("import", "check", *target.naming(source))
        assert "pg_hba" not in (asked := question()) and "max_slot_wal_keep_size" not in asked


def test_an_open_transaction_of_a_role_that_may_stay_blocks_the_cutover(build):
    with sides(build) as (source, target):
        source.ask("CREATE ROLE watcher LOGIN SUPERUSER PASSWORD 'watcher'; CREATE TABLE late (id int PRIMARY KEY)")
        start(source, target, "--leave-out", "watcher")
        with contextlib.closing(connect(source.port, user="watcher")) as watcher:
            watcher.cursor().execute("BEGIN; SELECT")
            assert "could commit after the cutover, of these roles: watcher" in target.refuses("import", "cut", "--force") and is_open(source.port)
            watcher.cursor().execute("INSERT INTO late VALUES (1); COMMIT")
            target.do("import", "cut", "--force")
        assert target.ask("TABLE late") == [(1,)]


def test_the_constraints_of_postgresql_18(build):
    with sides(build, version=18, source_version=18) as (source, target):
        source.ask("CREATE EXTENSION btree_gist")
        source.ask("""CREATE TABLE legacy (code int UNIQUE); INSERT INTO legacy VALUES (NULL), (-1);
                      ALTER TABLE legacy ADD CONSTRAINT has_code NOT NULL code NOT VALID, ADD CONSTRAINT positive CHECK (code > 0) NOT ENFORCED,
                        ADD FOREIGN KEY (code) REFERENCES counter NOT ENFORCED;
                      CREATE TABLE rooms (id int, during int4range, guest text, PRIMARY KEY (id, during WITHOUT OVERLAPS));
                      INSERT INTO rooms VALUES (1, '[1,2)'), (1, '[2,3)')""", user="app")
        said = target.says("import", "check", *target.naming(source), code=1)
        assert "has_code is NOT VALID" in said and "positive" not in said and "a unique index becomes the REPLICA IDENTITY" not in said
        source.ask("DELETE FROM legacy WHERE code IS NULL; ALTER TABLE legacy VALIDATE CONSTRAINT has_code")
        start(source, target)
        source.ask("UPDATE rooms SET guest = 'a' WHERE during = '[2,3)'; UPDATE legacy SET code = -2")
        target.do("import", "cut", "--force")
        assert target.ask("SELECT code, guest FROM legacy, rooms WHERE during = '[2,3)'") == [(-2, "a")]
