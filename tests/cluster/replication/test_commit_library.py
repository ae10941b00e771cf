"""preload/matriarch_commits in a server of its own, whose synchronous standby never comes."""
import contextlib
import select
import subprocess
import time
from pathlib import Path

import psycopg2
import psycopg2.extras
import pytest
from herd import system
from herd.by_hand import receiving_wal
from herd.lone_server import LoneServer
from herd.sql import execute

pytestmark = pytest.mark.smoke
MOMENT_S = 0.4  # in which what is wrongly let through would arrive


@pytest.fixture(scope="module")
def running(build):
    with LoneServer(build) as server:
        yield server


@pytest.fixture
def server(running):
    running.ask("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
    running.ask("DROP TABLE IF EXISTS t; CREATE TABLE t (id int)")
    running.ask("CREATE OR REPLACE PROCEDURE twice() LANGUAGE plpgsql AS 'BEGIN INSERT INTO t VALUES (1); COMMIT; PERFORM pg_sleep(60); END'")
    running.ask("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')")
    running.name_standby("absent")
    yield running
    running.name_standby("")
    running.ask("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots")
    system.wait_until(lambda: not running.ask("SELECT 1 FROM pg_replication_slots WHERE active"), 10, "the consumer is gone")


def outlasts_a_cancel(server, connection, sql):
    answer = server.pool.submit(execute, connection, sql)
    pid = server.waiting()
    connection.cancel()
    time.sleep(MOMENT_S)
    assert not answer.done() and server.waiting() == pid
    return answer


@pytest.mark.parametrize("before, commit", [("", "INSERT INTO t VALUES (1)"), ("BEGIN; INSERT INTO t VALUES (1)", "COMMIT"),
                                            ("SET synchronous_commit = local; BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'a'", "COMMIT PREPARED 'a'")])
def test_a_cancelled_commit_stays_hidden_and_succeeds_with_its_standby(server, before, commit):
    client = server.connect()
    execute(client, before or "SELECT")
    execute(client, "RESET synchronous_commit; SET log_min_duration_statement = 0")  # whose line would notice a cancel that is left over
    answer = outlasts_a_cancel(server, client, commit)
    assert server.ask("SELECT * FROM t") == []
    server.name_standby("")
    answer.result(10)
    assert execute(client, "SELECT * FROM t") == [(1,)] and not client.notices


def test_so_do_prepare_and_its_rollback(server):
    client = server.connect()
    for sql in ("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'b'", "ROLLBACK PREPARED 'b'"):
        server.name_standby("absent")
        answer = outlasts_a_cancel(server, client, sql)
        server.name_standby("")
        answer.result(10)


def test_a_procedure_is_cancelled_only_after_its_commit(server):
    answer = outlasts_a_cancel(server, server.connect(options="-c statement_timeout=200"), "CALL twice()")
    assert server.ask("SELECT * FROM t") == []
    server.name_standby("")
    assert isinstance(answer.exception(10), psycopg2.errors.QueryCanceled) and server.ask("SELECT * FROM t") == [(1,)]


@pytest.mark.parametrize("fails", [["COMMIT PREPARED 'unknown'"], ["BEGIN", "SAVEPOINT s", "COMMIT PREPARED 'unknown'"]])
def test_cancels_work_again_after_a_commit_that_failed(server, fails):
    client = server.connect(options="-c statement_timeout=200")
    with pytest.raises(psycopg2.Error):
        for sql in fails:
            execute(client, sql)
    if len(fails) > 1:
        execute(client, "ROLLBACK TO s")
    with pytest.raises(psycopg2.errors.QueryCanceled):
        execute(client, "SELECT pg_sleep(10)")


def test_a_session_that_is_ended_reports_no_success(server):
    answer = server.pool.submit(execute, server.connect(), "INSERT INTO t VALUES (1)")
    server.ask(f"SELECT pg_terminate_backend({server.waiting()})")
    assert isinstance(answer.exception(10), psycopg2.Error)


def test_a_fast_stop_does_not_wait_for_the_commit(server):
    answer = server.pool.submit(execute, server.connect(), "INSERT INTO t VALUES (1)")
    server.waiting()
    server.run("pg_ctl", "restart", "-m", "fast", "-t", "20", "-l", "log")
    assert isinstance(answer.exception(10), psycopg2.Error)


def stream(server, **more):
    cursor = server.connect(connection_factory=psycopg2.extras.LogicalReplicationConnection, **more).cursor()
    cursor.start_replication("changes", decode=True)
    return cursor


def reads_the_insert(cursor, seconds):
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        message = cursor.read_message()
        if message and "INSERT" in message.payload:
            return True
        if not message:
            select.select([cursor], [], [], left)
    return False


@pytest.mark.parametrize("level", ["on", "local"])
def test_a_stream_gets_neither_the_change_nor_its_position(server, level):
    server.name_standby("")
    cursor = stream(server, options=f"-c synchronous_commit={level}")
    server.ask("INSERT INTO t VALUES (0)")
    assert reads_the_insert(cursor, 10)
    server.name_standby("absent")
    [(before,)] = server.ask("SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint")
    server.ask("INSERT INTO t VALUES (1)")
    pid = server.waiting()
    server.ask(f"SELECT pg_cancel_backend({pid})" if level == "local" else "SELECT")
    cursor.send_feedback(reply=True, force=True)
    assert not reads_the_insert(cursor, MOMENT_S) and cursor.wal_end <= before
    if level == "on":
        server.name_standby("")
        assert reads_the_insert(cursor, 10)


def test_a_keep_alive_vouches_for_no_record_that_is_half_flushed(server):
    server.name_standby("")
    cursor = stream(server)
    server.ask("INSERT INTO t VALUES (0)")
    assert reads_the_insert(cursor, 10)
    [(before,)] = server.ask("SELECT pg_current_wal_insert_lsn()")
    client = server.connect()
    # The WAL writer flushes its whole pages, and the open transaction leaves the rest.
    execute(client, "BEGIN; SELECT pg_logical_emit_message(false, 'INSERT', repeat('x', 30000))")
    system.wait_until(lambda: server.ask(f"SELECT pg_current_wal_flush_lsn() > '{before}'") == [(True,)], 10, "a part is flushed")
    cursor.send_feedback(reply=True, force=True)
    if not reads_the_insert(cursor, MOMENT_S):  # unless somebody else has flushed the rest
        server.name_standby("absent")
        assert not reads_the_insert(cursor, MOMENT_S)
    client.close()


def test_a_stream_can_end_at_the_end_of_a_page(server):
    server.name_standby("")
    bystander = server.connect()
    address = bystander.get_dsn_parameters()
    server.ask("INSERT INTO t VALUES (0)")
    server.ask("SELECT pg_switch_wal()")
    [(end,)] = server.ask("SELECT pg_current_wal_flush_lsn()")
    subprocess.run([system.POSTGRES_BIN / "pg_recvlogical", "--slot=changes", "--start", "--no-loop", f"--endpos={end}", "--file=-",
                    "--dbname=" + " ".join(f"{key}={address[key]}" for key in ("host", "port", "user", "dbname"))], check=True, timeout=20)
    time.sleep(MOMENT_S)
    execute(bystander, "SELECT")


def test_the_snapshot_of_a_new_slot_has_no_commit_that_waits(server):
    first, second = server.connect(), server.connect()
    copier = server.connect(replication="database")
    execute(first, "BEGIN; SELECT txid_current()")
    execute(copier, "BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ")
    made = server.pool.submit(execute, copier, "CREATE_REPLICATION_SLOT copy LOGICAL test_decoding USE_SNAPSHOT")

    def slot_waits_for(session):
        blockers = f"SELECT pg_blocking_pids({copier_pid})"
        system.wait_until(lambda: server.ask(blockers) == [([session.get_backend_pid()],)], 10, "the new slot waits for a transaction")
    [(copier_pid,)] = system.wait_until(lambda: server.ask("SELECT pid FROM pg_stat_replication"), 10, "it is a sender")
    slot_waits_for(first)
    execute(second, "BEGIN; SELECT txid_current()")
    execute(first, "ROLLBACK")
    slot_waits_for(second)
    inserted = server.pool.submit(execute, server.connect(), "INSERT INTO t VALUES (1)")
    server.waiting()
    execute(second, "ROLLBACK")
    time.sleep(MOMENT_S)
    assert not made.done()
    server.name_standby("")
    made.result(20), inserted.result(10)
    copier.close()


def test_an_idle_sender_sleeps(server):
    server.name_standby("")
    cursor = stream(server)
    server.ask("INSERT INTO t VALUES (1)")
    assert reads_the_insert(cursor, 10)
    statistics = Path(f"/proc/{cursor.connection.get_backend_pid()}/schedstat")
    before_ns = int(statistics.read_text().split()[0])
    reads_the_insert(cursor, MOMENT_S)
    assert int(statistics.read_text().split()[0]) - before_ns < MOMENT_S * 1e9 / 20


def test_a_sender_that_is_ended_lets_nothing_out(server):
    server.ask("INSERT INTO t VALUES (1)")
    cursor = stream(server)
    server.ask(f"SELECT pg_terminate_backend({server.waiting()})")
    with pytest.raises(psycopg2.Error):
        assert not reads_the_insert(cursor, 10)


def test_a_sender_waits_no_longer_than_its_timeout(server):
    server.ask("INSERT INTO t VALUES (1)")
    cursor = stream(server, options="-c wal_sender_timeout=1s")
    with pytest.raises(psycopg2.Error):
        assert not reads_the_insert(cursor, 10)


def test_polling_at_the_end_of_a_page_flushes_a_record_behind_it(server):
    server.name_standby("")
    server.ask("INSERT INTO t VALUES (1)")
    server.ask("SELECT pg_switch_wal()")
    assert server.ask("SELECT count(*) FROM pg_logical_slot_get_changes('changes', NULL, NULL, 'skip-empty-xacts', '1')") == [(3,)]
    assert server.ask("SELECT (pg_current_wal_flush_lsn() - '0/0') % 8192 > 0") == [(True,)]


def test_a_consumer_that_is_the_synchronous_standby_does_not_wait_for_itself(server):
    cursor = stream(server, application_name="absent")
    server.ask("INSERT INTO t VALUES (1)")
    assert reads_the_insert(cursor, 10)


@pytest.mark.parametrize("function, replication", [("get_changes", "off"), ("peek_changes", "off"), ("get_binary_changes", "off"), ("get_changes", "database")])
def test_polling_waits_before_it_consumes(server, function, replication):
    server.ask("INSERT INTO t VALUES (1)")
    position = server.ask("SELECT confirmed_flush_lsn FROM pg_replication_slots")
    answer = server.pool.submit(execute, server.connect(replication=replication),
                                f"SELECT count(*) FROM pg_logical_slot_{function}('changes', NULL, NULL, 'skip-empty-xacts', '1')")
    server.waiting()
    assert server.ask("SELECT confirmed_flush_lsn FROM pg_replication_slots") == position
    server.name_standby("")
    assert answer.result(10) == [(3,)]


@pytest.fixture
def publisher(build, server):
    """The server subscribes to its table t, with PostgreSQL's defaults."""
    with LoneServer(build) as other:
        other.ask("CREATE TABLE t (id int); CREATE PUBLICATION p FOR TABLE t; INSERT INTO t VALUES (0)")
        server.name_standby("")
        server.ask(f"CREATE SUBSCRIPTION s CONNECTION 'host={other.directory} user=postgres' PUBLICATION p")
        system.wait_until(lambda: server.ask("SELECT srsubstate FROM pg_subscription_rel") == [("r",)], 20, "the table is copied")
        yield other
        server.name_standby("")
        server.ask("DROP SUBSCRIPTION s")


def test_a_subscription_confirms_only_what_the_standby_has(server, publisher):
    server.name_standby("absent")
    [(inserted_at,)] = publisher.ask("INSERT INTO t VALUES (1) RETURNING pg_current_wal_insert_lsn()")
    is_confirmed = f"SELECT confirmed_flush_lsn > '{inserted_at}' FROM pg_replication_slots WHERE slot_name = 's'"
    server.waiting()
    server.ask("CHECKPOINT")  # all that it has applied is on its own disk
    time.sleep(MOMENT_S)
    assert publisher.ask(is_confirmed) == [(False,)]
    server.name_standby("")
    system.wait_until(lambda: publisher.ask(is_confirmed) == [(True,)], 20, "it is confirmed")
    assert server.ask("SELECT * FROM t") == [(0,), (1,)]


def test_a_table_is_copied_while_the_publisher_is_written_to(server, publisher):
    """Its worker then has to catch up, and so confirms rows too."""
    for one in server, publisher:
        one.ask("CREATE TABLE late (id int)")
    server.ask("CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN NEW; END';"
               "CREATE TRIGGER stall BEFORE INSERT ON late FOR EACH ROW EXECUTE FUNCTION stall(); ALTER TABLE late ENABLE ALWAYS TRIGGER stall")
    publisher.ask("INSERT INTO late VALUES (1); ALTER PUBLICATION p ADD TABLE late")
    with contextlib.closing(server.connect()) as holder:
        execute(holder, "SELECT pg_advisory_lock(1)")
        server.ask("ALTER SUBSCRIPTION s REFRESH PUBLICATION")
        system.wait_until(lambda: server.ask("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'advisory'"), 20, "the copy has begun")
        publisher.ask("INSERT INTO late VALUES (2); INSERT INTO t VALUES (2)")
        system.wait_until(lambda: server.ask("SELECT 1 FROM t WHERE id = 2"), 20, "the other table is ahead")
    system.wait_until(lambda: server.ask("SELECT * FROM late") == [(1,), (2,)], 20, "the table has caught up")
    assert "terminated by signal" not in (server.directory / "log").read_text()


def list_members(server, names):
    server.ask(f"ALTER SYSTEM SET matriarch.members = '{names}'")
    server.ask("SELECT pg_reload_conf()")
    system.wait_until(lambda: server.ask("SHOW matriarch.members") == [(names,)], 10, "the members are read")


def receiver(server, options=""):
    """It bears the name of the synchronous standby, and confirms at once."""
    return receiving_wal(f"host={server.directory} user=postgres application_name=Absent options='{options}'", server.directory)


def streams_as(server, *senders):
    query = "SELECT application_name, sync_state FROM pg_stat_replication WHERE state = 'streaming' ORDER BY 1"
    system.wait_until(lambda: server.ask(query) == list(senders), 10, lambda: f"{senders}, not {server.ask(query)}")


def test_only_a_member_confirms_under_its_name(server):
    list_members(server, "other,absent")
    with receiver(server):
        streams_as(server, ("not a member: Absent", "async"))
        answer = server.pool.submit(execute, server.connect(), "INSERT INTO t VALUES (1)")
        server.waiting()
        time.sleep(MOMENT_S)
        assert not answer.done()
        with receiver(server, "-c matriarch.member=on"):
            answer.result(20)
    list_members(server, "")


def test_a_stream_that_runs_follows_the_list_of_members(server):
    with receiver(server):
        for names, sender in (("absentee", ("Absent", "sync")), ("absent", ("not a member: Absent", "async")), ("", ("Absent", "sync"))):
            list_members(server, names)
            streams_as(server, sender)


def test_it_says_that_it_is_loaded(server):
    assert server.ask("SHOW matriarch.commits_protected") == [("on",)]
