"""preload/pool_guard.c: what a transaction pool's reset would lose gets an error, and nothing else does."""
import contextlib
import io
import subprocess

import psycopg2
import pytest
from herd import system
from herd.lone_server import LoneServer
from herd.sql import execute

pytestmark = pytest.mark.smoke
PREPARATION = """CREATE ROLE tenant; CREATE TABLE rows (n int);
CREATE FUNCTION become() RETURNS void LANGUAGE plpgsql AS 'BEGIN SET ROLE tenant; END';
CREATE FUNCTION briefly() RETURNS int SET work_mem = '9MB' LANGUAGE plpgsql AS 'BEGIN CREATE TEMP TABLE t AS SELECT 1; DROP TABLE t; RETURN 1; END'"""


@pytest.fixture(scope="module")
def server(build):
    with LoneServer(build) as running:
        running.ask(PREPARATION)
        yield running


@pytest.fixture
def pooled(server):
    """As PgBouncer leaves a connection after its first client."""
    with contextlib.closing(server.connect()) as connection:
        execute(connection, "SET matriarch.transaction_pool = 'application_name,TimeZone, work_mem'")
        execute(connection, "DISCARD ALL")
        yield connection


LASTING = ["SET ROLE tenant", "SET SESSION AUTHORIZATION tenant", "SET search_path = other", "SET app.tenant = 'anna'", "SET work_mem = '9MB'",
           "SELECT set_config('app.tenant', 'anna', false)", "SELECT become()", "DO 'BEGIN SET statement_timeout = 9000; END'",
           "UPDATE pg_settings SET setting = 'off' WHERE name = 'enable_sort'", "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE",
           "SET extra_float_digits = 0", "SET search_path = other; SET LOCAL search_path = DEFAULT",
           "SET enable_seqscan = off", "SET random_page_cost = 2.5", "SET bytea_output = escape", "SET default_text_search_config = 'pg_catalog.german'",
           "SAVEPOINT s; SET ROLE tenant; RELEASE s",
           "CREATE TEMP TABLE t (n int)", "CREATE TEMP TABLE t (n int) ON COMMIT DELETE ROWS", "SELECT 1 INTO TEMP t", "CREATE TEMP SEQUENCE s",
           "CREATE FUNCTION pg_temp.f() RETURNS int LANGUAGE sql AS 'SELECT 1'",
           "SELECT pg_advisory_lock(1)", "SELECT pg_try_advisory_lock_shared(1)", "SELECT pg_advisory_lock(1, 2)",
           "SELECT pg_try_advisory_lock_shared(1, 2)", "SELECT setseed(0.5)", "LISTEN news",
           "PREPARE p AS SELECT 1", "DECLARE c CURSOR WITH HOLD FOR SELECT 1"]


@pytest.mark.parametrize("statement", LASTING)
def test_what_would_outlive_its_transaction_is_refused_and_commits_nothing(server, pooled, statement):
    with pytest.raises(psycopg2.errors.FeatureNotSupported, match="use the session pool"):
        execute(pooled, f"BEGIN; INSERT INTO rows VALUES (1); {statement}; COMMIT")
    assert server.ask("SELECT count(*) FROM rows") == [(0,)]


@pytest.mark.parametrize("statement", [
    "SET LOCAL ROLE tenant", "SELECT set_config('app.tenant', 'anna', true)", "SET ROLE tenant; RESET ROLE", "RESET ALL",
    "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY, DEFERRABLE", "SAVEPOINT s; SET ROLE tenant; ROLLBACK TO s",
    "SET application_name = 'shop'", "SET TIME ZONE 'Asia/Tokyo'", "SET extra_float_digits = 3", "SET client_min_messages = warning",
    "SET enable_seqscan = on", "SET statement_timeout = 0", "SET random_page_cost = 4", "SET bytea_output = hex", 'SET search_path = "$user", public',
    "SET bytea_output = hex; SET LOCAL bytea_output = escape", "CREATE TEMP TABLE t (id serial PRIMARY KEY, line text) ON COMMIT DROP", "SELECT briefly()",
    "SELECT pg_advisory_xact_lock(1), pg_advisory_unlock_all()", "DECLARE c CURSOR FOR SELECT 1", "NOTIFY news"])
def test_what_ends_with_its_transaction_or_is_kept_by_the_pool_passes(pooled, statement):
    for _ in range(2):
        execute(pooled, f"BEGIN; {statement}; COMMIT")
        execute(pooled, "DISCARD ALL")


def test_a_reset_that_fails_ends_the_session(pooled):
    with pytest.raises(psycopg2.OperationalError):
        execute(pooled, "BEGIN; DISCARD ALL")
    assert pooled.closed


@pytest.mark.long
def test_a_connection_that_is_not_reset_after_a_failed_copy_ends(server, pooled):
    """PgBouncer counts the rest of the data as the start of another statement."""
    with contextlib.closing(server.connect()) as released:
        execute(released, "SET matriarch.transaction_pool = 'TimeZone'")
        for connection in (released, pooled):
            with pytest.raises(psycopg2.DataError):
                connection.cursor().copy_expert("COPY rows FROM STDIN", io.StringIO("wrong\n" + "1\n" * 500_000))
        execute(released, "DISCARD ALL")
        look = f"SELECT pid FROM pg_stat_activity WHERE pid = {pooled.get_backend_pid()}"
        system.wait_until(lambda: not server.ask(look), 60, "it has ended")
        assert execute(released, "SELECT 1") == [(1,)]


def test_an_error_after_a_reset_ends_no_session(pooled):
    with pytest.raises(psycopg2.DataError):
        execute(pooled, "SELECT 1 / 0")
    assert execute(pooled, "SELECT 1") == [(1,)]


@pytest.mark.parametrize("begin, rows", [("BEGIN;", 1), ("BEGIN;\nCOMMIT AND CHAIN;", 1), ("", 0)])
def test_the_end_of_a_pipeline_whose_beginning_was_lost_commits_nothing(server, begin, rows):
    body = f"{begin}\nINSERT INTO rows VALUES (1);\nCOMMIT;"
    if server.ask("SHOW server_version_num") < [("140000",)]:  # its pgbench has no pipelines
        body = body if begin else "COMMIT;"
    else:
        body = f"\\startpipeline\n{body}\n\\endpipeline"
    script = f"SET matriarch.transaction_pool = 'TimeZone';\n{body}\n"
    done = subprocess.run([system.POSTGRES_BIN / "pgbench", "-n", "-t1", "-Mextended", "-f-", "-Upostgres", "-h", server.directory, "postgres"],
                          input=script, text=True, capture_output=True, timeout=30)
    assert ("lost its BEGIN" in done.stderr) == (rows == 0), done.stderr
    assert len(server.ask("DELETE FROM rows RETURNING n")) == rows


def test_no_client_turns_it_off(pooled):
    with pytest.raises(psycopg2.errors.FeatureNotSupported):
        execute(pooled, "SET matriarch.transaction_pool = ''; SET ROLE tenant")


def test_other_sessions_keep_their_state(server):
    with contextlib.closing(server.connect()) as connection:
        for statement in ("CREATE TEMP TABLE t (n int)", "SELECT pg_advisory_lock(1)", "LISTEN news", "SET ROLE tenant"):
            execute(connection, statement)
        assert execute(connection, "SELECT current_user") == [("tenant",)]
