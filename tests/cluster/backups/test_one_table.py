"""`restore --table` (docs/backups.md, "One table back"), judged by rows."""
import contextlib
import json
import subprocess
import threading
import time

import psycopg2
import pytest
from herd import sql, system
from herd.day_two import DayTwo

IS_NEWER_THAN_15 = int(system.output(system.POSTGRES_BIN / "postgres", "--version").split()[2][:2]) > 15
PARTITIONED = """
CREATE TABLE {0} (id bigserial, region int, note text CHECK (note <> ''), twice bigint GENERATED ALWAYS AS (id * 2) STORED, PRIMARY KEY (id, region))
  PARTITION BY LIST (region);
CREATE TABLE {0}_0 PARTITION OF {0} FOR VALUES IN (0);
CREATE TABLE {0}_rest PARTITION OF {0} DEFAULT PARTITION BY HASH (id);
CREATE TABLE {0}_even PARTITION OF {0}_rest FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE {0}_odd PARTITION OF {0}_rest FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX ON {0} (lower(note));
INSERT INTO {0} (region, note) SELECT n % 3, md5(n::text) || E'\\t\\\\\\n' FROM generate_series(1, {1}) n"""


class Shop(DayTwo):
    def connect(self, database="postgres"):
        connection = psycopg2.connect(self.nodes[0].dsn(), dbname=database, application_name="shop", connect_timeout=30)
        connection.autocommit = True
        return connection

    def sql(self, *statements, database="postgres"):
        return sql.in_session(self.connect(database), *statements)

    def digest(self, table, **where):
        return self.sql(f"SELECT count(*), sum(hashtext(t::text)) FROM {table} t", **where)[0]

    def fill(self, table, rows=300, **where):
        self.sql(f"CREATE TABLE {table} (id serial PRIMARY KEY, note text); INSERT INTO {table} (note) SELECT n FROM generate_series(1, {rows}) n", **where)
        return self.digest(table, **where)

    def restore(self, *words, answer="", code=0, timeout=300):
        said = self.says("restore", "--table", *map(str, words), input=answer, code=code, timeout=timeout)
        assert code != 0 or not self.copy.exists()
        return said

    def sees(self, role, query):
        """None if it may not ask."""
        with contextlib.suppress(psycopg2.errors.InsufficientPrivilege):
            return self.sql(f"SET ROLE {role}", query)[0][0]
        return None

    @property
    def copy(self):
        return self.nodes[0].data.with_suffix(".table")

    @contextlib.contextmanager
    def under_writes(self):
        stops, written = threading.Event(), []

        def write():
            with contextlib.closing(self.connect()) as connection:
                while not stops.wait(0.05):
                    written.append(sql.execute(connection, "INSERT INTO rows VALUES (-1)"))

        before, writer = self.digest("rows")[0], threading.Thread(target=write)
        writer.start()
        try:
            yield
            assert writer.is_alive(), "no write has failed"
        finally:
            stops.set()
            writer.join()
        assert self.digest("rows")[0] == before + len(written) > before


@pytest.fixture(scope="module")
def shop(build):
    """Its WAL files are small, for each search reads them all."""
    with Shop(build, size=1, newer_pgbackrest=IS_NEWER_THAN_15, postgresql={"parameters": {"wal_level": "logical"}}) as herd:
        [node] = herd.nodes
        node.extra["bootstrap"] = {"initdb": [*node.settings()["bootstrap"]["initdb"], {"wal-segsize": "1"}]}
        herd.start()
        herd.sql(PARTITIONED.format("orders", 3000), "CREATE DATABASE other", "CREATE ROLE clerk; CREATE ROLE reader; CREATE ROLE intern")
        herd.do("backup", "setup", "--repo", herd.repository, "--force", timeout=300)
        yield herd


def test_a_partitioned_table_that_was_dropped_before_the_last_backup(shop):
    shop.sql("INSERT INTO orders (region, note) VALUES (0, 'in no backup')",
             "CREATE TABLE lines (id bigint, region int, FOREIGN KEY (id, region) REFERENCES orders)")
    rows = {table: shop.digest(table) for table in ("orders", "orders_0", "orders_even", "orders_odd")}
    indexes = "SELECT indexdef FROM pg_indexes JOIN pg_index ON indexrelid = to_regclass(indexname) WHERE tablename ~ '^orders' AND indisvalid ORDER BY 1"
    had = shop.sql(indexes)
    with shop.under_writes():
        shop.sql("DROP TABLE orders CASCADE")
        for _ in range(3):
            shop.sql("CREATE TABLE passing AS SELECT generate_series(1, 9000)", "DROP TABLE passing")
        shop.do("backup", "now", timeout=300)
        assert "postgres.public.orders: dropped at" in shop.restore("orders", "--dry-run")
        assert shop.sql("SELECT to_regclass('orders')") == [(None,)]
        said = shop.restore("orders")
    assert {table: shop.digest(table) for table in rows} == rows and rows["orders"][0] == 3001
    assert shop.sql(indexes) == had and len(had) == 10
    assert shop.sql("INSERT INTO orders (region, note) VALUES (1, 'next') RETURNING id > 3001") == [(True,)]
    assert shop.sql("SELECT count(*) FROM pg_constraint WHERE contype = 'f'") == [(0,)]
    shop.sql(next(line for line in said.splitlines() if "FOREIGN KEY" in line), "DROP TABLE lines")


def test_one_that_was_made_after_the_backup_and_rewritten(shop):
    table = '"Odd; \'näme\' ""1"""'
    shop.fill(table)
    shop.sql(f"VACUUM FULL {table}", f"ALTER TABLE {table} ALTER id TYPE bigint", f"INSERT INTO {table} (note) VALUES (NULL)")
    rows = shop.digest(table)
    shop.sql(f"DROP TABLE {table}")
    shop.restore(table)
    assert shop.digest(table) == rows


def test_one_that_was_dropped_and_made_again_comes_beside_the_living_one(shop):
    rows = shop.fill("again")
    shop.sql("DROP TABLE again")
    living = shop.fill("again", 5)
    untouched = (other_disk := system.owned_directory(shop.work / "disk")).stat().st_mtime_ns
    shop.restore("again", "--since", "-1h", "--beside", other_disk)
    assert other_disk.stat().st_mtime_ns > untouched and not any(other_disk.iterdir())
    assert (shop.digest("again_restored"), shop.digest("again")) == (rows, living)
    shop.sql("INSERT INTO again_restored DEFAULT VALUES")
    assert shop.sql("SELECT nextval('again_id_seq')") == [(6,)]


def test_a_truncation_is_told_from_the_rewrites_after_it(shop):
    shop.sql(PARTITIONED.format("emptied", 200), "CREATE TABLE audit (id bigint)",
             "CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.audit VALUES (new.id); RETURN new; END'",
             "CREATE TRIGGER audit AFTER INSERT ON emptied FOR EACH ROW EXECUTE FUNCTION audit(); COMMENT ON TRIGGER audit ON emptied IS 'stays'")
    rows = shop.digest("emptied")
    shop.sql("BEGIN; SAVEPOINT s; TRUNCATE emptied; COMMIT", "INSERT INTO emptied (region, note) VALUES (0, 'new')", "REINDEX TABLE emptied_0",
             "VACUUM FULL emptied", "ALTER TABLE emptied ALTER note TYPE varchar(50)")
    living = shop.digest("emptied")
    assert "truncated at" in shop.restore("emptied")
    assert (shop.digest("emptied_restored"), shop.digest("emptied")) == (rows, living)
    shop.sql("INSERT INTO emptied_restored (region, note) VALUES (0, 'unseen')")
    assert shop.digest("audit")[0] == 1


def test_a_partition_comes_back_alone(shop):
    shop.sql(PARTITIONED.format("parted", 90))
    rows = shop.digest("parted_0")
    shop.sql("DROP TABLE parted_0")
    living = shop.digest("parted")
    shop.restore("parted_0")
    assert (shop.digest("parted_0"), shop.digest("parted")) == (rows, living)


def test_namesakes_get_a_question(shop):
    shop.sql("CREATE SCHEMA east; CREATE SCHEMA west AUTHORIZATION clerk")
    shop.fill("east.stock", 1)
    rows = shop.fill("west.stock", 2)
    elsewhere = shop.fill("stock", 3, database="other")
    moment = shop.now()
    shop.sql("DROP TABLE east.stock", "DROP SCHEMA west CASCADE")
    shop.sql("DROP TABLE stock", database="other")
    asked = json.loads(shop.expect(1, "restore", "--table", "stock", "--json", timeout=300).stdout)
    assert [one["option"] for one in asked["choices"]] == ["--table other.public.stock", "--table SCHEMA.TABLE", "--table postgres.east.stock"]
    shop.restore("stock", answer="7\n2\n")
    assert shop.digest("west.stock") == rows and shop.sql("SELECT to_regclass('east.stock')") == [(None,)]
    assert shop.sql("SELECT nspowner::regrole::text FROM pg_namespace WHERE nspname = 'west'") == [("clerk",)]
    assert "postgres.west.stock" in shop.restore("stock", "--to", moment, "--force", code=1)
    shop.restore("stock", "--to", moment, "--database", "other", "--as", "Yesterday")
    assert shop.digest("yesterday", database="other") == elsewhere


def test_a_wrong_delete_is_picked_from_a_list(shop):
    shop.fill("people", 2000)
    shop.sql("UPDATE people SET note = 'early' WHERE id <= 150", "BEGIN; DELETE FROM people; ROLLBACK")
    rows = shop.digest("people")
    shop.sql("DELETE FROM people WHERE id > 10", "VACUUM FULL people", "UPDATE people SET note = 'late' WHERE id = 1")
    living = shop.digest("people")
    said = shop.restore("people", answer="2\n")
    assert [line.split(" at ")[0].strip() for line in said.splitlines() if "(--to " in line] == [
        "1. 0 deleted and 1 updated rows", "2. 1990 deleted and 0 updated rows", "3. 0 deleted and 150 updated rows"]
    assert (shop.digest("people_restored"), shop.digest("people")) == (rows, living)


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


def test_subscribers_get_none_of_its_rows(shop):
    rows = {table: shop.fill(table) for table in ("sent", "cleared")}
    shop.sql("CREATE PUBLICATION everything FOR ALL TABLES", "DROP TABLE sent", "TRUNCATE cleared")
    with contextlib.closing(shop.connect()) as subscriber:
        sql.execute(subscriber, "SELECT pg_create_logical_replication_slot('subscriber', 'pgoutput', true)")
        shop.restore("sent")
        assert "it is unlogged" in shop.restore("cleared")
        shop.sql("INSERT INTO cleared_restored DEFAULT VALUES; DELETE FROM cleared_restored WHERE id > 300")
        assert {"sent": shop.digest("sent"), "cleared": shop.digest("cleared_restored")} == rows
        shop.sql("INSERT INTO sent DEFAULT VALUES")
        assert sql.execute(subscriber, """SELECT count(*) FROM pg_logical_slot_get_binary_changes('subscriber', NULL, NULL,
            'proto_version', '1', 'publication_names', 'everything') WHERE get_byte(data, 0) = ascii('I')""") == [(1,)]
    shop.sql("DROP PUBLICATION everything")


def test_a_failed_or_killed_run_leaves_nothing_and_is_repeated(shop):
    shop.sql("CREATE TYPE mood AS ENUM ('calm'); CREATE TABLE moods AS SELECT 'calm'::mood AS mood, generate_series(1, 50) AS id",
             "CREATE FUNCTION waits() RETURNS bool LANGUAGE sql AS 'SELECT pg_advisory_xact_lock_shared(1) IS NOT NULL'",
             "ALTER TABLE moods ADD CHECK (waits())")
    rows = shop.digest("moods")
    shop.sql("DROP TABLE moods", "DROP TYPE mood")
    catalogs = "SELECT (SELECT count(*) FROM pg_class WHERE relpersistence <> 't'), count(*) FROM pg_namespace WHERE nspname !~ '^pg_'"
    before = shop.sql(catalogs)
    assert 'type "public.mood" does not exist' in shop.restore("moods", code=1)
    fetched = (shop.copy / "matriarch.beside").stat().st_mtime_ns
    shop.sql("CREATE TYPE mood AS ENUM ('calm')")
    node = shop.nodes[0]
    with contextlib.closing(shop.connect()) as holder:
        sql.execute(holder, "SELECT pg_advisory_lock(1)")
        command = subprocess.Popen([*node.prefix, shop.programs / "matriarch", "-c", node.file, "restore", "--table", "moods"])
        system.wait_until(lambda: shop.sql("SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), 300, "it inserts the rows", 0.5)
        command.kill()
        command.wait()
        system.send([pid for pid in node.family() if " step " in system.command_line(pid)], 9)
    assert shop.sql(catalogs) == before and (shop.copy / "matriarch.beside").stat().st_mtime_ns == fetched
    shop.restore("moods")
    assert shop.digest("moods") == rows


@pytest.mark.parametrize("words, says", [(["a b"], "is no name"), (["a.b.c.d"], "too many parts"), (["nowhere.public.rows"], "no database nowhere"),
                                         (["never"], "there is no table never"), (["rows"], "was not dropped or truncated")])
def test_what_cannot_be_found_is_refused(shop, words, says):
    assert says in shop.restore(*words, code=1)
    assert not shop.copy.exists()


def test_no_older_mishap_is_taken_while_the_newest_wal_is_not_archived(shop):
    shop.sql("TRUNCATE again")
    with shop.before_pgbackrest('case "$*" in *archive-push*) exit 1;; esac'):
        assert "newest WAL cannot be searched" in shop.restore("again", code=1)


@pytest.mark.long
def test_a_million_rows_that_were_dropped_an_hour_of_wal_ago(build):
    """An hour is 60 files, as archive_timeout makes them, with 10,000 changed rows in each."""
    with Shop(build, size=1, newer_pgbackrest=IS_NEWER_THAN_15) as shop:
        shop.start()
        shop.sql(PARTITIONED.format("orders", 1_000_000), "CREATE TABLE busy AS SELECT generate_series(1, 10000) AS id, repeat('x', 80) AS note")
        shop.do("backup", "setup", "--repo", shop.repository, "--force", timeout=600)
        rows = shop.digest("orders")
        with shop.under_writes():
            [(dropped_at,)] = shop.sql("DROP TABLE orders", "SELECT pg_current_wal_lsn()")
            for _ in range(60):
                shop.sql("UPDATE busy SET id = id + 1", "SELECT pg_switch_wal()")
            began = time.monotonic()
            shop.restore("orders", timeout=1800)
            print(f"{time.monotonic() - began:.0f} s, dropped at {dropped_at}")
        assert shop.digest("orders") == rows and rows[0] == 1_000_000
