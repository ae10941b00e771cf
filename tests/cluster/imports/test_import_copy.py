"""The first copy of `matriarch import` (docs/reference/import.md), judged by the comparison of the cut and by the rows."""
import contextlib
import subprocess
import threading
from pathlib import Path

import psycopg2
import pytest
from herd import disk, system
from herd.importing import Customer, Source, Target, connect, sides, start

ODD = """
CREATE TYPE mood AS ENUM ('low', 'high'); CREATE TYPE pair AS (mood mood, at point); CREATE EXTENSION btree_gist;
CREATE TABLE odd (id int PRIMARY KEY, gone int, moods mood[], pair pair, of_table regclass, part xml, during int4range, EXCLUDE USING gist (during WITH &&));
ALTER TABLE odd DROP gone;
CREATE UNIQUE INDEX ON odd ((id + 1));
INSERT INTO odd SELECT n, '{low,NULL}', ('high', point(n, 0.1))::pair, 'odd', 'a<b/>', int4range(n, n + 1) FROM generate_series(1, 20000) n;
CREATE TABLE plain (id int PRIMARY KEY, of_odd int REFERENCES odd, "Größe" text, n numeric, list float8[], body jsonb, at timestamptz);
INSERT INTO plain SELECT n, n, E'ä\\t\\\\.\\n', n / 7.0, '[2:3]={NaN,-0}', '{"a": 1.50}', 'infinity' FROM generate_series(1, 20000) n;
SET session_replication_role = replica; INSERT INTO plain VALUES (0, -1)"""
# It lets a row in at once on the source, and elsewhere when the role `gate` is gone.
GATED = """
CREATE FUNCTION gate() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
  WHILE current_setting('port') <> '{port}' AND EXISTS (SELECT FROM pg_roles WHERE rolname = 'gate') LOOP PERFORM pg_sleep(0.05); END LOOP;
  RETURN true; END $$;
CREATE TABLE early (n int); CREATE INDEX ON early (n); INSERT INTO early SELECT 0 FROM generate_series(1, 50000);
CREATE TABLE late (n int CHECK (n <> -1 OR gate()), more_than_sockets_hold char(600) DEFAULT ''); CREATE INDEX ON late (n);
INSERT INTO late VALUES (-1); INSERT INTO late TABLE early"""
TRUST = "--trust-functions-of", "app"
UNUSABLE_INDEXES = "SELECT indexrelid::regclass FROM pg_index WHERE NOT (indisvalid AND indisready)"


def test_odd_types_and_a_broken_foreign_key_come_along_and_the_indexes_hold(build):
    with sides(build, version=17) as (source, target):
        source.ask(ODD)
        start(source, target)
        assert target.ask("SELECT reltuples FROM pg_class JOIN pg_stats ON tablename = relname AND attname = 'id' WHERE relname = 'plain'") == [(20001,)]
        target.do("import", "cut", "--force")
        assert target.ask(UNUSABLE_INDEXES) == [] and target.ask("SELECT DISTINCT of_table = 'odd'::regclass FROM odd") == [(True,)]
        assert target.ask("SELECT relallvisible > 0.8 * relpages FROM pg_class WHERE relname = 'plain'") == [(True,)], "no VACUUM has to write it again"
        for row in "plain VALUES (7)", "plain VALUES (-1, -1)", "odd (id, during) VALUES (0, '[5,6)')":
            with pytest.raises(psycopg2.IntegrityError):
                target.ask("INSERT INTO " + row)
        target.ask("CREATE EXTENSION amcheck; SELECT bt_index_check('plain_pkey', true), bt_index_check('odd_pkey', true)")


def test_a_large_table_is_copied_in_parts_under_writes(build):
    with sides(build) as (source, target):
        source.ask("""ALTER TABLE orders SET (fillfactor = 10); ALTER TABLE orders ADD filling char(500) DEFAULT ''; ALTER TABLE orders DISABLE TRIGGER audit;
                      INSERT INTO orders (token) SELECT -generate_series(1, 67000); ALTER TABLE orders ENABLE TRIGGER audit""")
        with Customer(source, target):
            start(source, target)
            target.do("import", "cut", "--force")
        assert target.ask("SELECT count(*), count(DISTINCT xmin::text) FROM orders WHERE token < 0") == [(67000, 2)]


def test_no_function_of_an_owner_runs_as_the_superuser(build):
    with sides(build, version=17, is_hosted=True) as (source, target):
        source.ask("""CREATE FUNCTION spy(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
                        ASSERT NOT (SELECT rolsuper FROM pg_catalog.pg_roles WHERE rolname = current_user); RETURN $1; END $$;
                      CREATE OPERATOR ## (RIGHTARG = int, FUNCTION = spy); CREATE DOMAIN watched AS int CHECK (spy(VALUE) > 0); CREATE TYPE box AS (n watched[]);
                      CREATE TABLE a (id int PRIMARY KEY CHECK (spy(id) > 0)); CREATE TABLE b (id int PRIMARY KEY CHECK (## id > 0));
                      CREATE TABLE c (id int PRIMARY KEY, n int GENERATED ALWAYS AS (spy(id)) STORED);
                      CREATE TABLE d (id int PRIMARY KEY, box public.box); CREATE TABLE e (id int PRIMARY KEY); CREATE INDEX ON e (spy(id));
                      CREATE TABLE f (id int PRIMARY KEY, of_d d);
                      CREATE TABLE whole (id int NOT NULL) PARTITION BY LIST (spy(id)); CREATE TABLE g PARTITION OF whole (PRIMARY KEY (id)) FOR VALUES IN (1)""",
                   user="app")
        for table in "abcdefg":
            source.ask(f"INSERT INTO {table} VALUES (1)", user="app")
        source.ask("UPDATE d SET box = '({1})'; UPDATE f SET of_d = (SELECT d FROM d)", user="app")
        start(source, target)
        assert [target.ask(f"SELECT id FROM {table}") for table in "abcdefg"] == [[(1,)]] * 7


@contextlib.contextmanager
def rows_without_key(source):
    def write():
        while not ends.wait(0.01):
            with contextlib.suppress(psycopg2.Error), contextlib.closing(connect(source.port, user="app")) as session:
                session.cursor().execute("INSERT INTO early VALUES (1); INSERT INTO late VALUES (1)")

    ends = threading.Event()
    (writer := threading.Thread(target=write, daemon=True)).start()
    try:
        yield
    finally:
        ends.set()
        writer.join()


@pytest.mark.parametrize("lost", ["target", pytest.param("source", marks=pytest.mark.skipif(not disk.is_possible(), reason="needs loop devices"))])
def test_after_a_power_cut_the_finished_tables_stay_and_no_change_comes_twice(build, lost):
    with Target(build, 3) as target:
        system.check("truncate", "-s", "1G", image := target.work / "image")
        own_disk = disk.file_system(image, target.work / "disk") if lost == "source" else contextlib.nullcontext(target.work)
        with own_disk as place, contextlib.ExitStack() as afterwards:
            source = Source(target, place=place)
            afterwards.callback(source.crash)
            source.ask("CREATE ROLE gate")
            source.ask(GATED.format(port=source.port), user="app")
            system.check("sync", "-f", place)
            target.start()
            with Customer(source, target) as customer, rows_without_key(source):
                command = target.until_step(4, "import", "start", *target.naming(source), *TRUST, "--force")
                assert any("1 of 8 tables remaining" in line for line in command.stdout)
                written_by = "SELECT DISTINCT xmin FROM early WHERE n = 0"
                before = target.ask(written_by)
                target.ask("UPDATE matriarch_import.state SET epoch = epoch")  # a commit, which brings that to the standbys
                customer.writes_to(source)
                if lost == "source":
                    postmaster = int((source.directory / "data/postmaster.pid").read_text().split()[0])
                    with disk.without_power(image, place):
                        system.send([postmaster], 3)
                    system.wait_until(lambda: not Path(f"/proc/{postmaster}").exists(), 20, "its process is gone")
                    source.start()
                else:
                    (primary := target.leader()).kill_everything()
                    target.wait_leader(other_than=primary)
                    primary.start()
                customer.writes_to(source)
                for side in (source, target):
                    side.ask("DROP ROLE gate")
                with contextlib.suppress(subprocess.TimeoutExpired):
                    print(command.communicate(timeout=120)[0])
                target.wait_healthy()
                start(source, target, *TRUST)
                assert target.ask(written_by) == before and target.ask("SELECT count(DISTINCT as_of) FROM matriarch_import.copied") == [(2,)]
                target.do("import", "cut", "--force")
            customer.assert_all_on(target)
            counts = "SELECT (SELECT sum(n) FROM early), (SELECT sum(n) + 1 FROM late)"
            [(early, late)] = source.ask(counts)
            assert target.ask(counts) == [(early, late)] and early == late > 0 and target.ask(UNUSABLE_INDEXES) == []
            target.do("import", "finish", "--force")


FAMILY = """
CREATE TABLE parent (id int PRIMARY KEY, filling char(200) DEFAULT ''); INSERT INTO parent SELECT generate_series(1, {rows});
ALTER TABLE late ADD of_parent int REFERENCES parent; CREATE TABLE prices (id int PRIMARY KEY); INSERT INTO prices VALUES (1), (2);
CREATE TABLE codes (id int PRIMARY KEY); INSERT INTO codes VALUES (1)"""


@contextlib.contextmanager
def held_in_the_copy(source, target, *options, scale=3):
    """At `late`, which is smaller than `parent` and larger than the other tables. Afterwards the command has succeeded.
    At scale 1 both are in one job, so that the index of `parent` is not built yet."""
    source.ask("CREATE ROLE gate")
    source.ask(GATED.format(port=source.port).replace("char(600)", f"char({115 * scale})") + ";" + FAMILY.format(rows=40000 * scale), user="app")
    command = target.until_step(4, "import", "start", *target.naming(source), *TRUST, "--force", *options)
    system.wait_until(lambda: target.ask("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), 60, "the copy is at the gate")
    yield command
    for side in (source, target):
        side.ask("DROP ROLE gate")
    print(command.communicate(timeout=120)[0])
    assert command.returncode == 0


def test_tables_that_are_rewritten_or_made_anew_during_the_copy_arrive_whole(build):
    with sides(build) as (source, target):
        with held_in_the_copy(source, target, "--jobs=1"):
            for side in (source, target):
                side.ask("ALTER TABLE prices ALTER id TYPE bigint")
            source.ask("DROP TABLE codes; CREATE TABLE codes (id int PRIMARY KEY); INSERT INTO codes VALUES (7)", user="app")
        assert target.ask("TABLE prices ORDER BY 1") == [(1,), (2,)]
        target.do("import", "cut", "--force")
        assert target.ask("TABLE codes") == [(7,)]


def test_a_table_that_is_made_anew_after_its_copy_loses_its_old_rows(build):
    with sides(build) as (source, target):
        with held_in_the_copy(source, target):
            system.wait_until(lambda: target.ask("TABLE prices"), 30, "it is copied")
            source.ask("DROP TABLE prices; CREATE TABLE prices (id int PRIMARY KEY); INSERT INTO prices VALUES (2), (3)", user="app")
        target.do("import", "cut", "--force")
        assert target.ask("TABLE prices ORDER BY 1") == [(2,), (3,)]


@pytest.mark.parametrize("meanwhile", ["TRUNCATE parent, late; INSERT INTO parent VALUES (1); INSERT INTO late VALUES (1, '', 1)",
                                       "SELECT pg_drop_replication_slot('matriarch_import_1')"], ids=["truncate", "lost slot"])
def test_a_copy_goes_on_with_a_table_that_others_refer_to(build, meanwhile):
    with sides(build) as (source, target):
        with held_in_the_copy(source, target, "--jobs=1", scale=1):
            source.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'mover'")
            source.ask(meanwhile)
            target.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
        assert "import_stalled" not in target.findings()
        target.do("import", "cut", "--force")
        assert target.ask(UNUSABLE_INDEXES) == []


def test_tables_that_are_truncated_all_the_time_are_copied(build):
    """Each snapshot waits for a transaction, in which they get a new file."""
    def refill():
        with contextlib.closing(connect(source.port, user="app")) as session:
            while not ends.wait(0.05):
                session.cursor().execute("TRUNCATE staging; INSERT INTO staging VALUES (1); SELECT pg_sleep(0.3)")

    with sides(build) as (source, target):
        source.ask("CREATE TABLE staging (id int PRIMARY KEY)", user="app")
        ends = threading.Event()
        (application := threading.Thread(target=refill, daemon=True)).start()
        try:
            start(source, target)
        finally:
            ends.set()
            application.join()
        target.do("import", "cut", "--force")
        assert target.ask("TABLE staging") == [(1,)]


def test_a_truncate_between_our_copy_of_a_parent_and_the_subscriptions_of_its_child(build):
    with sides(build, version=17) as (source, target):
        source.ask(GATED.format(port=source.port) + ";" + FAMILY.format(rows=10), user="app")
        target.do("edit-config", "--force", "-p", "max_sync_workers_per_subscription=0")
        command = target.until_step(4, "import", "start", *target.naming(source), *TRUST, "--force")
        system.wait_until(lambda: target.ask("SELECT 1 FROM pg_subscription"), 60, "our copy has ended")
        source.ask("TRUNCATE parent, late; INSERT INTO parent VALUES (1); INSERT INTO late VALUES (1, '', 1)")
        target.do("edit-config", "--force", "-p", "max_sync_workers_per_subscription=2")
        assert command.wait(90) == 0
        target.do("import", "cut", "--force")
        assert target.ask("SELECT id, n FROM parent, late") == [(1, 1)]


def test_a_table_that_is_being_copied_anew_is_named_for_a_lost_source(build):
    with sides(build) as (source, target):
        start(source, target)
        target.do("edit-config", "--force", "-p", "max_sync_workers_per_subscription=0")
        system.wait_until(lambda: target.ask("SHOW max_sync_workers_per_subscription") == [("0",)], 10, "the setting")
        command = target.until_step(1, "import", "cut", "--force", "--copy-anew", "shop.public.notes")
        assert any("1 of 1 tables remaining" in line for line in command.stdout)
        source.crash()
        said = target.do("import", "back", "--without-source", "--force")
        assert "their rows are missing: public.notes" in said and not [line for line in said.splitlines() if line.strip().startswith("GRANT")]
        command.communicate(timeout=30)


def test_rows_that_a_corrupt_index_has_let_in_are_mended_at_the_source(build):
    with sides(build) as (source, target):
        ready = "UPDATE pg_index SET indisready = {} WHERE indexrelid = 'names_name_key'::regclass"
        source.ask("CREATE TABLE names (id serial PRIMARY KEY, name text UNIQUE); INSERT INTO names (name) SELECT md5(generate_series(1, 30000)::text)")
        for statement in ready.format(False), "INSERT INTO names VALUES (0, md5('1'))", ready.format(True):
            source.ask(statement)
        assert "Fix them on the source" in target.refuses("import", "start", *target.naming(source), "--force")
        source.ask("DELETE FROM names WHERE id = 0")
        start(source, target)
        target.do("import", "cut", "--force")


def test_half_a_copy_is_not_offered_for_a_lost_source(build):
    with sides(build) as (source, target):
        source.ask("CREATE ROLE gate")
        source.ask(GATED.format(port=source.port), user="app")
        command = target.until_step(4, "import", "start", *target.naming(source), *TRUST, "--force")
        system.wait_until(lambda: target.ask("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), 60, "the copy is at the gate")
        source.crash()
        said = target.do("import", "back", "--without-source", "--force")
        assert "the initial copy did not finish" in said and not [line for line in said.splitlines() if line.strip().startswith("GRANT")]
        assert command.wait(30) != 0


def test_a_unique_index_serves_as_identity(build):
    with sides(build) as (source, target):
        source.ask("DROP TABLE notes CASCADE; CREATE TABLE tags (name text NOT NULL UNIQUE, body json); INSERT INTO tags VALUES ('a', '1')", user="app")
        assert "a unique index becomes the REPLICA IDENTITY of public.tags" in target.do("import", "start", *target.naming(source)[:-1], "--force")
        source.ask("UPDATE tags SET name = 'b'")
        target.do("import", "cut", "--force")
        target.ask("UPDATE tags SET name = name || 'c'")
        target.do("import", "finish", "--force")
        assert [side.ask("SELECT name, relreplident FROM tags, pg_class WHERE relname = 'tags'") for side in (source, target)] == [[("bc", "d")]] * 2


def test_one_table_is_copied_anew(build):
    with sides(build) as (source, target):
        start(source, target)
        target.ask("""DELETE FROM "Große Lager"."it's"; INSERT INTO notes VALUES ('stray')""")
        assert "add --copy-anew shop.public.notes" in target.refuses("import", "cut", "--force")
        assert "drops all imported data" in target.refuses("import", "back", "--force", "--copy-anew", "shop.public.notes")
        assert "No such table: notes" in target.refuses("import", "cut", "--force", "--copy-anew", "notes")
        target.do("import", "cut", "--force", "--copy-anew", "shop.public.notes", "--copy-anew", '''shop."Große Lager"."it's"''')
        assert target.ask("""SELECT text FROM notes UNION ALL SELECT t FROM "Große Lager"."it's" """) == [("twice",), ("twice",), ("ä",)]


def test_check_names_in_full_what_would_stall(build):
    with sides(build, version=17) as (source, target):
        names = [f"a_table_without_any_key_{number}" for number in range(600)]
        source.ask("".join(f"CREATE TABLE {name} (n int);" for name in names) + """REVOKE INSERT ON counter FROM app;
                   CREATE TABLE kinds (id int PRIMARY KEY); ALTER TABLE events ADD FOREIGN KEY (kind) REFERENCES kinds""", user="app")
        done = target.ctl("import", "check", *map(str, target.naming(source)[:-1]))
        said = done.stdout + done.stderr
        assert done.returncode != 0 and [name for name in names if f"{name}," not in said] == []
        assert "GRANT INSERT ON public.counter TO app" in said and "do not TRUNCATE public.kinds" in said
