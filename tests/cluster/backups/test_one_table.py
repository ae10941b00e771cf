"""`restore --table` (docs/backups.md, "Restoring a single table"), judged by rows."""
import json
import re
import shlex
import signal
import time

import psycopg2
import pytest
from herd import disk, system
from herd.day_two import VERSION
from herd.shop import PARTITIONED, Shop


@pytest.fixture(scope="module")
def shop(build):
    with Shop(build, size=1) as herd:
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
        "1. 0 rows deleted and 1 updated", "2. 1990 rows deleted and 0 updated", "3. 0 rows deleted and 150 updated"]
    assert (shop.digest("people_restored"), shop.digest("people")) == (rows, living)


def test_rows_come_back_as_they_were_whatever_its_rules_say_today(shop):
    shop.sql(f"""
CREATE FUNCTION vat(numeric) RETURNS numeric IMMUTABLE LANGUAGE sql AS 'SELECT $1 * 1.19';
CREATE FUNCTION follows(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN $1 = 1 OR EXISTS (SELECT FROM bills WHERE id = $1 - 1); END';
CREATE DOMAIN address varchar(9); CREATE DOMAIN sender address; CREATE DOMAIN amount int CHECK (VALUE > 0);
CREATE TABLE bills (id int CHECK (follows(id)), net numeric(6, 2), gross numeric GENERATED ALWAYS AS (vat(net)) STORED, sender sender, parts amount[],
  at timestamptz DEFAULT now() CHECK (at > now() - interval '1s'), flags bit(3), code char(4), note xml,
  {", ".join(f"c{number} float8 DEFAULT random()" for number in range(480))}) PARTITION BY LIST (sender);
CREATE TABLE bills_old PARTITION OF bills FOR VALUES IN ('a@b'); CREATE TABLE bills_rest PARTITION OF bills DEFAULT""",
             "INSERT INTO bills (id, net, sender, parts, flags, code, note) VALUES (1, 100, 'old', '{1, 2}', '101', 'ab', 'a<b/>')",
             "INSERT INTO bills (id, net, sender) VALUES (2, 200, 'a@b')", "ALTER DOMAIN address ADD CHECK (VALUE LIKE '%@%') NOT VALID",
             "CREATE OR REPLACE FUNCTION vat(numeric) RETURNS numeric IMMUTABLE LANGUAGE sql AS 'SELECT $1 * 1.25'")
    if VERSION < 17:  # later ones build no such index
        shop.sql("CREATE FUNCTION taxed(numeric) RETURNS numeric IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN vat($1); END'",
                 "CREATE INDEX ON bills (taxed(net))")
    had = shop.digest("bills"), shop.definition("bills*")
    shop.sql("DROP TABLE bills")
    shop.restore("bills")
    assert (shop.digest("bills"), shop.definition("bills*")) == had
    assert shop.sql("INSERT INTO bills (id, net, sender) VALUES (3, 100, 'c@d') RETURNING gross") == [(125,)]
    for wrong in ("(9, 'c@d')", "(1, 'nobody')"):
        with pytest.raises(psycopg2.errors.CheckViolation):
            shop.sql(f"INSERT INTO bills (id, sender) VALUES {wrong}")


def test_no_row_comes_into_a_partition_where_it_is_not_found(shop):
    """An enum is hashed by the OIDs of its values."""
    make_type = f"CREATE TYPE colour AS ENUM {tuple('abcdefghijklmnopqrstuvwxyz')}"
    shop.sql(make_type, "CREATE TABLE hashed (c colour CHECK (c IS NOT NULL)) PARTITION BY HASH (c)",
             *(f"CREATE TABLE hashed_{n} PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER {n})" for n in (0, 1)),
             "INSERT INTO hashed SELECT unnest(enum_range(NULL::colour))")
    rows = shop.digest("hashed_0")
    shop.sql("DROP TABLE hashed; DROP TYPE colour", make_type)
    assert "Restore each partition by its own name" in shop.restore("hashed", code=1)
    assert shop.sql("SELECT to_regclass('hashed')") == [(None,)]
    shop.restore("hashed_0")
    assert shop.digest("hashed_0") == rows


def test_a_partition_is_mended_in_the_copy_which_still_has_its_parent_whole(shop):
    shop.sql("CREATE FUNCTION norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT $1'", PARTITIONED.format("mended", 0),
             "CREATE UNIQUE INDEX normed ON mended_0 (norm(note)); INSERT INTO mended (region, note) VALUES (0, 'a'), (0, 'A'), (1, 'b')",
             "CREATE OR REPLACE FUNCTION norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)'")
    rows, had = shop.digest("mended"), shop.definition("mended*")
    shop.sql("DROP TABLE mended")
    shop.in_copy(shop.restore("mended_0", code=1), "DROP INDEX normed")
    shop.restore("mended")
    shop.sql("CREATE UNIQUE INDEX normed ON mended_0 (note)")
    assert shop.digest("mended") == rows
    assert [line for line in shop.definition("mended*") if "INDEX normed" not in line] == [line for line in had if "INDEX normed" not in line]


def test_functions_that_count_on_the_search_path_and_what_has_to_be_changed_in_the_copy(shop):
    shop.sql("CREATE EXTENSION earthdistance CASCADE; CREATE DOMAIN tag text",
             "CREATE TABLE geo (la float8, e earth GENERATED ALWAYS AS (ll_to_earth(la, 1)) STORED, tags tag[]); INSERT INTO geo (la, tags) VALUES (1, '{old}')",
             "ALTER DOMAIN tag ADD CHECK (VALUE <> 'old') NOT VALID", "CREATE FUNCTION may(geo) RETURNS bool LANGUAGE sql AS 'SELECT true'",
             "CREATE POLICY p ON geo USING (may(geo))", *["CREATE INDEX ON geo USING gist (ll_to_earth(la, 2))"] * (VERSION < 17))
    rows = shop.digest("geo")
    shop.sql("TRUNCATE geo")
    assert "change the column to a plain type in the temporary instance" in (said := shop.restore("geo", code=1))
    shop.in_copy(said, "ALTER TABLE geo ALTER tags TYPE text[]")
    assert "whole row to a function must be dropped in the temporary instance" in shop.restore("geo", code=1)
    shop.in_copy(said, "DROP POLICY p ON geo")
    shop.restore("geo")
    assert shop.digest("geo_restored") == rows


def test_the_copy_stays_while_it_has_large_objects_that_did_not_come_back(shop):
    shop.sql("CREATE DATABASE files")
    shop.sql("CREATE TABLE docs AS SELECT lo_from_bytea(0, 'old') AS one, ARRAY[lo_from_bytea(0, 'listed')] AS many, lo_from_bytea(0, 'told')::text AS words",
             "SELECT count(lo_from_bytea(0, 'same')) FROM generate_series(1, 1100)",
             "SELECT lo_put(one, 0, 'new'), lo_unlink(many[1]), lo_unlink(words::oid) FROM docs; DROP TABLE docs", database="files")
    said = shop.says("restore", "--table", "files.public.docs", timeout=300)
    assert "2 are still missing and 1 now have different content" in said and shop.digest("docs", database="files")[0] == 1
    assert shop.in_copy(said, "SELECT encode(lo_get(one) || lo_get(many[1]), 'escape') FROM docs", "files") == "oldlisted"
    shop.do(*shlex.split(re.search("`(restore --beside .*? --remove)`", said)[1]), timeout=120)
    assert not shop.copy.exists()
    shop.sql("DROP DATABASE files")


def test_the_large_objects_of_deleted_rows_come_along(shop):
    shop.sql("CREATE EXTENSION lo; CREATE TABLE scans (id int, image lo); GRANT ALL ON scans TO clerk",
             "CREATE TRIGGER unlinks BEFORE DELETE ON scans FOR EACH ROW EXECUTE FUNCTION lo_manage(image)", "SET ROLE clerk",
             "INSERT INTO scans SELECT n, lo_from_bytea(0, repeat(md5(n::text), CASE n WHEN 1 THEN 40000 ELSE n - 2 END)::bytea) FROM generate_series(1, 120) n",
             "INSERT INTO scans VALUES (0, NULL)")
    [(shared,)] = shop.sql("SELECT image FROM scans WHERE id = 3")
    shop.sql(f"GRANT SELECT ON LARGE OBJECT {shared} TO reader")
    objects = "SELECT oid, lomowner, md5(lo_get(oid)) FROM pg_largeobject_metadata ORDER BY 1"
    had = shop.sql(objects)
    shop.sql("DELETE FROM scans WHERE id <= 110")
    said = shop.restore("scans", answer="1\n")
    assert shop.sql(objects) == had and len(had) == 120 and "110 deleted large objects" in said
    assert [shop.sees(role, f"SELECT length(lo_get({shared}))") for role in ("clerk", "reader", "intern")] == [32, 32, None]


def test_names_of_another_encoding_are_printed_in_utf8(shop):
    shop.sql("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
    rows = shop.fill("größe", database="latin")
    shop.sql("DROP TABLE größe", database="latin")
    assert 'public."größe" was restored' in shop.restore("größe")
    assert shop.digest("größe", database="latin") == rows


@pytest.mark.parametrize("tables", ["ALL TABLES", "TABLES IN SCHEMA sales"])
def test_a_subscriber_goes_on_and_gets_none_of_its_rows(shop, tables):
    if "SCHEMA" in tables and VERSION < 15:
        pytest.skip("PostgreSQL 15 has brought such publications")
    here, there = ({"database": f"{side}_{tables.split()[0].lower()}"} for side in ("publisher", "subscriber"))
    for side in (here, there):
        shop.sql(f"CREATE DATABASE {side['database']}")
        shop.sql("CREATE SCHEMA sales", **side)
        rows = {table: shop.fill(f"sales.{table}", **side) for table in ("sent", "cleared")}
    shop.sql(f"CREATE PUBLICATION wide FOR {tables}", "SELECT pg_create_logical_replication_slot('reader', 'pgoutput')", **here)
    shop.sql(f"""CREATE SUBSCRIPTION reader CONNECTION '{shop.nodes[0].dsn()} dbname={here["database"]} connect_timeout=30' PUBLICATION wide
                 WITH (create_slot = false, copy_data = false)""", **there)

    def arrives(table):
        [(number,)] = shop.sql(f"INSERT INTO {table} DEFAULT VALUES RETURNING id", **here)
        return lambda: shop.sql(f"SELECT FROM {table} WHERE id = {number}", **there)

    try:
        shop.sql("ALTER TABLE sales.sent ADD CHECK (id > 0)", "DROP TABLE sales.sent", "TRUNCATE sales.cleared", **here)
        plan = shop.restore("cleared", "--database", here["database"], "--dry-run")
        for table in rows:
            shop.restore(table, "--database", here["database"])
        assert {"sent": shop.digest("sales.sent", **here), "cleared": shop.digest("sales.cleared_restored", **here)} == rows
        assert shop.sql("SELECT relname FROM pg_class WHERE relpersistence = 'u'", **here) == []
        assert "publication wide" in plan
        system.wait_until(arrives("sales.sent"), 60, "the subscriber goes on", 0.5)
        assert [shop.digest(f"sales.{table}", **there)[0] for table in rows] == [301, 0]
        # What the warning says of a later write, and its remedy.
        shop.sql("DELETE FROM sales.cleared_restored WHERE id = 1", **here)
        has_arrived = arrives("sales.sent")
        system.wait_until(lambda: '"sales.cleared_restored" does not exist' in shop.nodes[0].tail(200), 60, "the subscriber stops", 0.5)
        shop.sql("CREATE TABLE sales.cleared_restored (id int PRIMARY KEY, note text)", **there)
        system.wait_until(has_arrived, 60, "the subscriber goes on again", 0.5)
    finally:
        shop.sql("DROP SUBSCRIPTION reader", **there)
        shop.sql(*(f"DROP DATABASE {side['database']} WITH (FORCE)" for side in (here, there)))


@pytest.mark.skipif(not disk.is_possible(), reason="needs root")
def test_it_returns_to_its_tablespaces_if_they_are_there_and_have_room(shop):
    """Its owner may create nothing in them."""
    places = "SELECT relname, spcname FROM pg_class JOIN pg_tablespace t ON t.oid = reltablespace WHERE relname ~ '^placed' ORDER BY 1"
    with disk.small_disk(shop.work / "cold", 400_000):
        for name in ("cold", "fast", "brief"):
            shop.sql(f"CREATE TABLESPACE {name} LOCATION '{shop.work / name if name == 'cold' else system.owned_directory(shop.work / name)}'")
        shop.sql(PARTITIONED.format("placed", 900), "ALTER TABLE placed_0 SET TABLESPACE cold; ALTER TABLE placed_rest SET TABLESPACE cold",
                 "ALTER INDEX placed_0_pkey SET TABLESPACE fast; ALTER INDEX placed_odd_lower_idx SET TABLESPACE fast", "ALTER TABLE placed OWNER TO clerk")
        rows, had = shop.digest("placed"), shop.sql(places)
        shop.sql("ALTER TABLE placed_even SET TABLESPACE brief")
        shop.sql("CREATE DATABASE frozen TABLESPACE cold")
        shop.sql("CREATE TABLE films TABLESPACE fast AS SELECT lo_from_bytea(0, 'long') AS film", database="frozen")
        shop.do("backup", "now", timeout=300)
        shop.sql("SELECT lo_unlink(film) FROM films; DROP TABLE films", database="frozen")
        shop.sql("DROP TABLE placed", "DROP TABLESPACE brief")
        try:
            system.check("fallocate", "-l", "200M", shop.work / "cold/filler")
            for table in ("frozen.public.films", "placed"):
                assert f"n1: not enough disk space: {shop.work / 'cold'} has " in shop.restore(table, code=1)
            (shop.work / "cold/filler").unlink()
            assert "tablespace brief no longer exists" in shop.restore("placed")
            assert shop.digest("placed") == rows and shop.sql(places) == had and len(had) == 4
            assert shop.sql("SELECT has_tablespace_privilege('clerk', 'cold', 'CREATE')") == [(False,)]
        finally:
            shop.sql("DROP TABLE IF EXISTS placed", "DROP DATABASE frozen WITH (FORCE)", "DROP TABLESPACE cold", "DROP TABLESPACE fast")
            shop.do("backup", "now", timeout=300)


def test_a_failed_or_killed_run_leaves_nothing_and_is_repeated(shop):
    shop.fill_waiting("moods")
    shop.sql("CREATE TYPE mood AS ENUM ('calm'); ALTER TABLE moods ADD mood mood DEFAULT 'calm'")
    rows = shop.digest("moods")
    shop.sql("DROP TABLE moods", "DROP TYPE mood")
    catalogs = "SELECT (SELECT count(*) FROM pg_class WHERE relpersistence <> 't'), count(*) FROM pg_namespace WHERE nspname !~ '^pg_'"
    before = shop.sql(catalogs)
    assert 'type "public.mood" does not exist' in shop.restore("moods", code=1)
    fetched = (shop.copy / "matriarch.beside").stat().st_mtime_ns
    shop.sql("CREATE TYPE mood AS ENUM ('calm')")
    with shop.in_the_middle("moods") as command:
        command.kill()
        command.communicate()
        system.send([pid for pid in shop.nodes[0].family() if " step " in system.command_line(pid)], 9)
    assert shop.sql(catalogs) == before and (shop.copy / "matriarch.beside").stat().st_mtime_ns == fetched
    shop.restore("moods")
    assert shop.digest("moods") == rows


def test_an_interrupt_ends_the_work_and_the_events_tell_of_it(shop):
    rows = shop.fill_waiting("halted")
    shop.sql("DROP TABLE halted")

    def interrupt(command):
        command.send_signal(signal.SIGINT)
        said = command.communicate(timeout=30)[0]
        system.wait_until(lambda: not shop.at_work() and not shop.is_waiting(), 60, lambda: f"the work ends: {shop.at_work()}", 0.5)
        return said

    with shop.before_pgbackrest(f'case "$*" in *--delta*) touch {shop.nodes[0].directory}/fetches; sleep 600;; esac'):
        command = shop.begin_restore("halted")
        system.wait_until((shop.nodes[0].directory / "fetches").exists, 300, "it fetches the backup", 0.5)
        interrupt(command)
    assert not shop.copy.exists()
    with shop.in_the_middle("halted") as command:
        assert str(shop.copy) in interrupt(command)
    assert shop.sql("SELECT to_regclass('halted')") == [(None,)]
    assert f"is kept in {shop.copy}" in shop.do("events")
    fetched = (shop.copy / "matriarch.beside").stat().st_mtime_ns
    with shop.in_the_middle("halted") as command:
        assert (shop.copy / "matriarch.beside").stat().st_mtime_ns == fetched
        time.sleep(15)  # a command that goes on asking is not taken for an interrupted one
    said = command.communicate(timeout=120)[0]
    assert command.returncode == 0 and shop.digest("halted") == rows, said
    assert "public.halted was restored in database postgres, with 50 rows" in shop.do("events")


@pytest.mark.parametrize("words, says", [(["a b"], "is not a valid SQL name"), (["a.b.c.d"], "too many dotted names"),
                                         (["nowhere.public.rows"], "database nowhere does not exist"),
                                         (["never"], "table never does not exist"), (["rows"], "has not been dropped or truncated")])
def test_what_cannot_be_found_is_refused(shop, words, says):
    assert says in shop.restore(*words, code=1)
    assert not shop.copy.exists()


def test_the_newest_wal_counts_while_archiving_fails(shop):
    shop.fill("unsent")
    shop.sql("TRUNCATE unsent")
    shop.archive_a_row()
    with shop.before_pgbackrest('case "$*" in *archive-push*) exit 1;; esac'):
        shop.sql("INSERT INTO unsent (note) SELECT n FROM generate_series(1, 20000) n")
        rows, moment = shop.digest("unsent"), shop.now()
        shop.sql("TRUNCATE unsent")
        shop.restore("unsent")
        shop.restore("unsent", "--to", moment, "--as", "unsent_then")
    assert shop.digest("unsent_restored") == shop.digest("unsent_then") == rows


@pytest.mark.long
def test_a_million_rows_that_were_dropped_an_hour_of_wal_ago(build):
    """An hour is 60 files, as archive_timeout makes them, with 10,000 changed rows in each."""
    with Shop(build, size=1, wal_megabytes=16) as shop:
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
