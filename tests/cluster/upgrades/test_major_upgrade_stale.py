"""After upgrade-major, no client reads a result that only the old version would have computed (docs/reference/major-upgrade.md)."""
import contextlib
import shutil
import tempfile
import time
from pathlib import Path

import psycopg2
import pytest
from herd import system
from herd.day_two import VERSION, DayTwo, upgrade_to
from herd.sql import in_session

pytestmark = pytest.mark.long

# `era` stands for any function whose result changes with the version. It also proves who runs it.
ERA = """CREATE FUNCTION era(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  ASSERT NOT (SELECT rolsuper FROM pg_catalog.pg_roles WHERE rolname = current_user);
  RETURN $1 + (current_setting('server_version_num')::int >= 180000)::int; END $$"""
SHOP = ERA + """;
CREATE TABLE notes (id int PRIMARY KEY, body text, words tsvector GENERATED ALWAYS AS (to_tsvector('simple', body)) STORED,
  n int GENERATED ALWAYS AS (era(id)) STORED, doubled int GENERATED ALWAYS AS (2 * id) STORED, CHECK (body <> ''));
INSERT INTO notes VALUES (1, 'ÄRGER'), (2, 'other');
CREATE INDEX by_words ON notes USING gin (words); CREATE UNIQUE INDEX by_era ON notes (era(id));
CREATE INDEX partial ON notes (id) WHERE era(id) = 2; CREATE INDEX plain ON notes (doubled) WHERE body = 'other';
ALTER TABLE notes ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY reads ON notes FOR SELECT USING (true);
CREATE TABLE parts (id int) PARTITION BY LIST (era(id));
CREATE TABLE part_1 PARTITION OF parts FOR VALUES IN (1); CREATE TABLE part_2 PARTITION OF parts FOR VALUES IN (2); INSERT INTO parts VALUES (1);
CREATE TABLE parent (id int); CREATE TABLE child (CONSTRAINT early CHECK (era(id) < 2)) INHERITS (parent); INSERT INTO child VALUES (1)"""
FOUND = "SET enable_seqscan = off", """SELECT (SELECT count(*) FROM notes WHERE words @@ plainto_tsquery('simple', 'ÄRGER')),
  (SELECT count(*) FROM notes WHERE n = era(1)), (SELECT min(id) FROM notes WHERE era(id) = era(1)),
  (SELECT count(*) FROM parts WHERE era(id) = era(1)), (SELECT count(*) FROM parent WHERE era(id) = era(1))"""


def run(node, *statements, user="app"):
    login = {"user": "app", "password": "app"} if user == "app" else {}
    return in_session(psycopg2.connect(node.dsn(), client_encoding="UTF8", dbname="shop", **login), *statements)


@contextlib.contextmanager
def shop(build, size):
    with DayTwo(build, size=size) as cluster:
        cluster.start()
        cluster.leader().query("CREATE ROLE app LOGIN PASSWORD 'app'",
                               "CREATE DATABASE shop OWNER app TEMPLATE template0 ENCODING UTF8 LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'de' "
                               "CONNECTION LIMIT 30")
        yield cluster


def test_every_query_finds_the_same_rows_throughout(build):
    with shop(build, 2) as cluster:
        run(cluster.leader(), SHOP)
        plan = cluster.do(*upgrade_to(18), "--check")
        assert all(name in plan for name in ("notes.words", "notes.n", "by_era", "partial", "public.parts", "child.early", "accepts only superusers"))
        assert not any(name in plan for name in ("doubled", "notes_pkey", "public.plain", "notes_body_check")), plan
        command, answers = cluster.until_step(1, *upgrade_to(18)), set()
        while command.poll() is None:
            for node in cluster.nodes:
                with contextlib.suppress(psycopg2.OperationalError):
                    answers.update(run(node, *FOUND))
            time.sleep(0.05)
        assert command.returncode == 1 and "rows now violate constraint early" in command.stdout.read()
        cluster.all_have(1000, 18)
        for node in cluster.nodes:
            answers.update(run(node, *FOUND))
            assert run(node, """SELECT datconnlimit, relforcerowsecurity, (SELECT bool_and(indisvalid) FROM pg_index)
                                FROM pg_database, pg_class WHERE datname = 'shop' AND relname = 'notes'""") == [(30, True, True)]
        assert answers == {(1, 1, 1, 1, 1)}


def test_what_cannot_be_recomputed_is_refused_or_stays_closed(build):
    with shop(build, 1) as cluster:
        [node] = cluster.nodes
        run(node, ERA, """CREATE TABLE keys (id int, n int GENERATED ALWAYS AS (era(id)) STORED UNIQUE CHECK (n < 2)); INSERT INTO keys VALUES (1);
                          CREATE TABLE uses (n int CONSTRAINT uses_keys REFERENCES keys (n)); CREATE TABLE by_trigger (words tsvector);
                          CREATE MATERIALIZED VIEW search AS SELECT to_tsvector('simple', 'ÄRGER') AS words""")
        said = cluster.refuses(*upgrade_to(18), "--check")
        assert "the foreign key uses_keys" in said and "public.by_trigger.words, public.search.words" in said
        run(node, "DROP TABLE uses")

        assert "accepts only superusers" in cluster.refuses(*upgrade_to(18), "--risk-stale-text-search")

        with pytest.raises(psycopg2.OperationalError, match="too many connections"):
            run(node, "SELECT")
        run(node, "ALTER TABLE keys DROP CONSTRAINT keys_n_check", user="postgres")
        assert "public.by_trigger.words" in cluster.do(*upgrade_to(18))
        assert run(node, "SELECT n FROM keys") == [(2,)]


@pytest.mark.skipif(not Path(f"/etc/postgresql/{VERSION}").is_dir(), reason="needs Debian's package")
def test_configuration_that_a_purge_would_delete_is_refused(build):
    directory = system.owned_directory(Path(tempfile.mkdtemp(dir=f"/etc/postgresql/{VERSION}")))
    try:
        with DayTwo(build, size=1) as cluster:
            cluster.start()
            [node] = cluster.nodes
            node.stop()
            for file in node.data.glob("*.conf"):
                shutil.chown(shutil.copy(file, directory), "postgres")
            original = node.file.read_text()
            node.extra["postgresql"] = {"config_dir": str(directory)}
            type(node).write_settings(node)
            node.start()
            cluster.wait_healthy()
            assert f"purging the package postgresql-{VERSION} would delete" in cluster.refuses(*upgrade_to(17), "--check")
            node.stop()
            node.file.write_text(original)
            node.start()
            cluster.wait_healthy()
            cluster.do(*upgrade_to(17), "--check")
    finally:
        shutil.rmtree(directory)
