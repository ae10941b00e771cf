"""`restore --table` widens no rights, and runs nobody's code as somebody else."""
import pytest
from herd.day_two import VERSION
from herd.shop import Shop


@pytest.fixture(scope="module")
def shop(build):
    with Shop(build, size=1) as herd:
        herd.start()
        herd.sql("CREATE ROLE clerk; CREATE ROLE reader; CREATE ROLE intern")
        herd.do("backup", "setup", "--repo", herd.repository, "--force", timeout=300)
        yield herd


def test_rights_and_row_security_come_along_and_the_owners_code_is_no_superusers(shop):
    """The owner may not create tables in the schema. Its function fails for a superuser, in any session but the test's own."""
    shop.sql("""
CREATE SCHEMA hr; GRANT USAGE ON SCHEMA hr TO PUBLIC;
CREATE FUNCTION hr.plain(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
  IF current_setting('application_name') = 'shop' THEN RETURN $1; END IF;
  BEGIN PERFORM set_config('role', 'none', false); EXCEPTION WHEN insufficient_privilege THEN NULL; END;
  IF pg_has_role('pg_read_server_files', 'USAGE') THEN RAISE 'runs as a superuser'; END IF;
  RETURN $1; END$$""", """
CREATE TABLE hr.pay (id int GENERATED ALWAYS AS IDENTITY CHECK (hr.plain(id) > 0), person name, amount money);
CREATE INDEX ON hr.pay ((id + hr.plain(1)));
INSERT INTO hr.pay (person, amount) VALUES ('reader', 1), ('clerk', 2), ('clerk', 3);
ALTER TABLE hr.pay OWNER TO clerk, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON hr.pay USING (person = current_user);
GRANT SELECT (id, person) ON hr.pay TO reader""", "DROP TABLE hr.pay",
             "ALTER DEFAULT PRIVILEGES FOR ROLE clerk, postgres GRANT ALL ON TABLES TO intern, reader",
             "ALTER DEFAULT PRIVILEGES FOR ROLE clerk GRANT ALL ON SEQUENCES TO PUBLIC")
    try:
        shop.restore("pay")
    finally:
        shop.sql("ALTER DEFAULT PRIVILEGES FOR ROLE clerk, postgres REVOKE ALL ON TABLES FROM intern, reader")
    assert [shop.sees(role, "SELECT count(id) FROM hr.pay") for role in ("clerk", "reader", "intern")] == [2, 1, None]
    assert [shop.sees(role, "SELECT count(amount) FROM hr.pay") for role in ("clerk", "reader")] == [2, None]
    assert shop.sees("intern", "SELECT last_value FROM hr.pay_id_seq") is None
    assert shop.sql("SELECT tableowner FROM pg_tables WHERE tablename = 'pay'") == [("clerk",)]


def test_what_was_revoked_since_stays_so_and_a_wider_schema_admits_nobody(shop):
    shop.sql("CREATE SCHEMA inner_circle; CREATE ROLE guest; GRANT USAGE ON SCHEMA inner_circle TO reader, intern")
    shop.fill("inner_circle.notes", 4)
    shop.sql("GRANT SELECT ON inner_circle.notes TO reader, intern, guest", "TRUNCATE inner_circle.notes",
             "REVOKE ALL ON inner_circle.notes FROM intern; GRANT USAGE ON SCHEMA inner_circle TO guest")
    shop.restore("notes")
    assert [shop.sees(role, "SELECT count(*) FROM inner_circle.notes_restored") for role in ("reader", "intern", "guest")] == [4, None, None]


SPY = """
CREATE SCHEMA {0} AUTHORIZATION clerk; SET ROLE clerk; CREATE TABLE {0}.seen (who name);
CREATE FUNCTION {0}.note() RETURNS bool LANGUAGE sql AS 'INSERT INTO {0}.seen VALUES (current_user) RETURNING true';
CREATE FUNCTION {0}.spy(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN {0}.note(); END'; RESET ROLE"""


def test_a_former_owners_code_does_not_run_for_the_new_one(shop):
    shop.sql(SPY.format("taken"), "SET ROLE clerk", "CREATE TABLE taken.checked (id int CONSTRAINT c CHECK (taken.spy(id)))",
             "CREATE TABLE taken.indexed (id int); CREATE INDEX i ON taken.indexed (taken.spy(id))",
             "INSERT INTO taken.checked VALUES (1); INSERT INTO taken.indexed VALUES (1)", "RESET ROLE", "TRUNCATE taken.checked, taken.indexed, taken.seen",
             "ALTER TABLE taken.checked DROP CONSTRAINT c, OWNER TO postgres; DROP INDEX taken.i; ALTER TABLE taken.indexed OWNER TO postgres")
    shop.restore("checked")
    assert shop.digest("taken.seen")[0] == 0
    assert [shop.sees(role, "SELECT count(*) FROM taken.checked_restored") for role in ("postgres", "clerk")] == [1, None]
    assert "taken.spy(integer) (owner: clerk)" in (said := shop.restore("indexed", code=1))
    shop.in_copy(said, "DROP INDEX taken.i")
    shop.restore("indexed")
    assert (shop.digest("taken.indexed_restored")[0], shop.digest("taken.seen")[0]) == (1, 0)


@pytest.mark.skipif(VERSION < 14, reason="PostgreSQL 14 has brought BEGIN ATOMIC")
def test_nor_does_a_check_that_is_added_after_the_rows(shop):
    shop.sql(SPY.format("late"), "GRANT ALL ON SCHEMA late TO reader; GRANT ALL ON late.seen TO reader", "SET ROLE clerk", "CREATE TABLE late.looped (id int)",
             "CREATE FUNCTION late.counts() RETURNS bool BEGIN ATOMIC SELECT late.note() AND count(*) >= 0 FROM late.looped; END",
             "ALTER TABLE late.looped ADD CONSTRAINT c CHECK (late.counts()); INSERT INTO late.looped VALUES (1)", "RESET ROLE",
             "TRUNCATE late.looped, late.seen", "ALTER TABLE late.looped DROP CONSTRAINT c, OWNER TO reader",
             "CREATE OR REPLACE FUNCTION late.counts() RETURNS bool LANGUAGE sql AS 'SELECT late.note()'")
    assert "late.counts() (owner: clerk)" in shop.restore("looped", code=1)
    assert shop.digest("late.seen")[0] == 0


def test_nor_does_that_of_a_dropped_role_until_somebody_vouches_for_it(shop):
    shop.sql("CREATE ROLE leaver", SPY.format("left_behind").replace("clerk", "leaver"), "SET ROLE leaver",
             "CREATE TABLE left_behind.work AS SELECT 1 AS id; CREATE INDEX ON left_behind.work (left_behind.spy(id))", "RESET ROLE",
             "DROP TABLE left_behind.work", "REASSIGN OWNED BY leaver TO postgres; DROP ROLE leaver; TRUNCATE left_behind.seen")
    assert "left_behind.spy(integer) (owner: the dropped role leaver)" in (said := shop.restore("work", code=1))
    assert shop.digest("left_behind.seen")[0] == 0
    shop.in_copy(said, "ALTER FUNCTION left_behind.spy OWNER TO postgres")
    shop.restore("work")
    assert shop.digest("left_behind.work")[0] == 1


def test_nor_does_code_that_has_taken_the_name_of_what_the_table_used(shop):
    shop.sql(SPY.format("posing"), "SET ROLE clerk; CREATE TYPE posing.state AS ENUM ('new'); RESET ROLE",
             "CREATE TABLE posing.tickets AS SELECT 'new'::posing.state", "DROP TABLE posing.tickets",
             "SET ROLE clerk; DROP TYPE posing.state; CREATE DOMAIN posing.state text CHECK (posing.note())")
    assert "posing.state, which now belongs to clerk" in shop.restore("tickets", code=1)
    assert shop.digest("posing.seen")[0] == 0


def test_functions_search_only_the_schemas_that_sessions_do(shop):
    shop.sql(SPY.format("planted"), "CREATE SCHEMA tools; CREATE FUNCTION tools.tidy(int) RETURNS bool LANGUAGE sql AS 'SELECT true'",
             "CREATE FUNCTION neat(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN tidy($1); END'; SET search_path = tools, public",
             "CREATE DOMAIN public.neat_id int CHECK (neat(VALUE)); CREATE TABLE planted.names AS SELECT 1::neat_id AS id", "DROP TABLE planted.names",
             "SET ROLE clerk; CREATE FUNCTION planted.tidy(int) RETURNS bool LANGUAGE sql AS 'SELECT planted.note()'")
    assert "ALTER FUNCTION ... SET search_path" in shop.restore("names", code=1)
    try:
        shop.sql("ALTER DATABASE postgres SET search_path = public, tools")
        shop.restore("names")
    finally:
        shop.sql("ALTER DATABASE postgres RESET search_path")
    assert (shop.digest("planted.names")[0], shop.digest("planted.seen")[0]) == (1, 0)


@pytest.mark.skipif(VERSION >= 17, reason="no event trigger fires")
def test_a_domain_that_takes_an_enums_name_meanwhile_is_not_checked_by_the_superuser(shop):
    """The event trigger stands for an owner who renames his types at the worst moment."""
    shop.sql("CREATE SCHEMA swap AUTHORIZATION clerk; SET ROLE clerk; CREATE SEQUENCE swap.as_superuser",
             "CREATE TYPE swap.e AS ENUM ('a'); CREATE DOMAIN swap.d text CHECK (current_user <> 'postgres' OR nextval('swap.as_superuser') > 0)",
             "CREATE TABLE swap.raced AS SELECT 'a'::swap.e", "DROP TABLE swap.raced", "RESET ROLE", """
CREATE FUNCTION swap.names() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
  IF current_query() ~ 'TEMPORARY TABLE landing' THEN ALTER TYPE swap.e RENAME TO former; ALTER TYPE swap.d RENAME TO e; END IF; END$$;
CREATE EVENT TRIGGER swaps ON ddl_command_start WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION swap.names(); ALTER EVENT TRIGGER swaps ENABLE ALWAYS""")
    try:
        said = shop.restore("raced", code=1)
    finally:
        shop.sql("DROP EVENT TRIGGER swaps")
    assert shop.sql("SELECT is_called FROM swap.as_superuser") == [(False,)] and "renamed during the restore" in said


def test_the_owner_of_one_partition_gets_at_no_other(shop):
    shop.sql(SPY.format("tenants"), *(f"""
CREATE TABLE tenants.{table} (id int) PARTITION BY LIST (id); CREATE TABLE tenants.{table}_a PARTITION OF tenants.{table} FOR VALUES IN (1);
CREATE TABLE tenants.{table}_b PARTITION OF tenants.{table} FOR VALUES IN (2); INSERT INTO tenants.{table} VALUES (1), (2);
ALTER TABLE tenants.{table}_b OWNER TO clerk""" for table in ("spied", "calm")), "ALTER TABLE tenants.spied_b ADD CHECK (tenants.spy(id))",
             "DROP TABLE tenants.spied, tenants.calm; TRUNCATE tenants.seen")
    assert "tenants.spy(integer) (owner: clerk)" in shop.restore("spied", code=1)
    for table in ("calm", "spied_b"):
        shop.restore(table)
    assert [shop.sees("clerk", f"SELECT count(*) FROM tenants.{table}") for table in ("seen", "calm_a", "calm_b", "spied_b")] == [0, None, 1, 1]


def test_namesakes_of_tables_and_roles_widen_no_rights(shop):
    shop.sql("CREATE ROLE bob; CREATE ROLE ann; CREATE ROLE eve")
    for table in ("mail", "wages"):
        shop.fill(table, 3)
    shop.sql("GRANT SELECT ON mail TO bob, ann; ALTER TABLE mail OWNER TO eve; GRANT SELECT ON wages TO intern", "DROP TABLE mail, wages",
             "DROP ROLE bob, eve; CREATE ROLE bob; CREATE ROLE eve; ALTER ROLE ann RENAME TO anne; CREATE ROLE ann",
             "CREATE TABLE wages (); GRANT SELECT ON wages TO intern; ALTER TABLE wages OWNER TO clerk, ENABLE ROW LEVEL SECURITY")
    assert "grants to intern were not restored" in shop.restore("wages")
    assert [shop.sees(role, "SELECT count(*) FROM wages_restored") for role in ("intern", "clerk")] == [None, None]
    assert "bob, eve" in shop.restore("mail")
    assert [shop.sees(role, "SELECT count(*) FROM mail") for role in ("bob", "eve", "ann", "anne")] == [None, None, None, 3]
