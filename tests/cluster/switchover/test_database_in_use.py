"""No client holds up a change of the primary (docs/reference/sessions.md)."""
import concurrent.futures
import contextlib
import json
import signal
import subprocess
import time

import psycopg2
import psycopg2.extras
import pytest
from herd import system
from herd.cluster import Herd
from herd.etcd import EtcdHerd
from herd.node import PASSWORDS

# PostgreSQL itself never ends a session here.
PATIENT = {"postgresql": {"use_pg_rewind": True, "parameters": {
    "max_standby_streaming_delay": -1, "max_standby_archive_delay": -1, "wal_sender_timeout": 0, "wal_level": "logical", "autovacuum": "off"}}}
SYNCHRONOUS = PATIENT | {"synchronous_mode": True}
# What a reader does, and what the primary does against it before a vacuum.
CONFLICTS = {
    "lock": ("BEGIN; SELECT FROM held", ["ALTER TABLE held ADD more int"]),
    "snapshot": ("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM held", ["DELETE FROM held"]),
    "buffer pin": ("BEGIN; DECLARE pin CURSOR FOR SELECT * FROM held; FETCH pin", []),
}
WAITS = "SELECT 1 FROM pg_stat_activity WHERE backend_type = 'startup' AND (wait_event_type ~ 'Lock|Buffer' OR wait_event ~ 'Conflict')"


def session(node, application, statement):
    connection = node.connect()
    connection.cursor().execute(f"SET application_name = '{application}'")
    connection.cursor().execute(statement)
    return connection


def lives(connection):
    try:
        connection.cursor().execute("SELECT 1")
    except psycopg2.Error:
        return False
    return True


def hold_replay(herd, standbys, conflict="lock"):
    """The readers that do it."""
    primary = herd.leader()
    primary.query("DROP TABLE IF EXISTS held", "CREATE TABLE held AS SELECT 1 id", "BEGIN; INSERT INTO held VALUES (2); ROLLBACK", "CHECKPOINT")
    [(end,)] = primary.query("SELECT pg_current_wal_flush_lsn()")
    for node in standbys:
        system.wait_until(lambda: node.query(f"SELECT 1 WHERE pg_last_wal_replay_lsn() >= '{end}'"), 20, "the table is there")
    reading, writing = CONFLICTS[conflict]
    readers = [session(node, "report", reading) for node in standbys]
    primary.query(*writing)

    def all_wait():
        # Each time: any query under way on the primary keeps a vacuum from removing the row.
        primary.query("VACUUM (TRUNCATE false) held", "CHECKPOINT")
        return all(node.query(WAITS) for node in standbys)

    system.wait_until(all_wait, 20, f"replay waits for a {conflict}")
    return readers


def switch_over(herd, new, *options):
    done = herd.ctl("switchover", "--candidate", new.name, "--force", *options, timeout=60)
    return done.returncode, done.stdout + done.stderr


def wait_primary(herd, node, deadline_s=15):
    system.wait_until(lambda: node.get("/primary")[0] == 200, deadline_s, lambda: f"{node.name} is the primary{herd.diagnosis}")


def start_with_login(herd):
    """Only an admin sees the users and applications of sessions."""
    for node in herd.nodes:
        node.extra = {"restapi": {"authentication": {"username": "admin", "password": "of the test"}}}
    herd.start()


def ended_on(node):
    assert "application" not in "".join(event["details"].get("sessions", "") for event in json.loads(node.get("/matriarch/events")[1]))
    events = [json.loads(line) for line in node.herd.do("events", "--json", node=node).splitlines()]
    return "; ".join(event["details"]["sessions"] for event in events if event["kind"] == "sessions_ended" and event["member"] == node.name)


@contextlib.contextmanager
def suspended(pid):
    system.send([pid], signal.SIGSTOP)
    try:
        yield
    finally:
        system.send([pid], signal.SIGCONT)


@contextlib.contextmanager
def silent_receivers(herd, node):
    """A logical consumer and pg_receivewal that read nothing, with more WAL than their sockets take."""
    consumer = psycopg2.connect(node.dsn(), application_name="capture", connection_factory=psycopg2.extras.LogicalReplicationConnection)
    cursor = consumer.cursor()
    cursor.execute("CREATE_REPLICATION_SLOT capture TEMPORARY LOGICAL test_decoding")
    cursor.start_replication("capture", slot_type=psycopg2.extras.REPLICATION_LOGICAL)
    directory = herd.work / f"wal-{time.monotonic_ns()}"
    directory.mkdir()
    login = f"host={node.host} port={node.postgres_port} user=replication password={PASSWORDS['replication']}"
    with contextlib.closing(consumer), subprocess.Popen([system.POSTGRES_BIN / "pg_receivewal", "-n", "-D", directory, "-d", login]) as receiver:
        try:
            system.wait_until(lambda: node.query("SELECT 1 FROM pg_stat_replication WHERE application_name = 'pg_receivewal' AND state = 'streaming'"),
                              20, "pg_receivewal streams")
            receiver.send_signal(signal.SIGSTOP)
            node.query("SELECT pg_logical_emit_message(true, 'filler', repeat('x', 1000000)) FROM generate_series(1, 20)")
            yield
        finally:
            receiver.kill()


@pytest.mark.smoke
def test_a_switchover_ends_who_holds_up_replay_and_no_other(build):
    with EtcdHerd(build, size=2, dynamic=SYNCHRONOUS) as herd:
        start_with_login(herd)
        for conflict in CONFLICTS:
            herd.wait_healthy()
            new = herd.candidate()
            [reader] = hold_replay(herd, [new], conflict)
            harmless = session(new, "harmless", "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
            named = f"user postgres, application report, database postgres (pid {reader.get_backend_pid()})"
            assert named in switch_over(herd, new, "--dry-run")[1] and lives(reader), conflict
            code, said = switch_over(herd, new)
            assert code == 0, said + herd.diagnosis
            wait_primary(herd, new)
            assert not lives(reader) and lives(harmless), conflict
            assert named in ended_on(new) and "harmless" not in ended_on(new)
            harmless.close()


@pytest.mark.parametrize("mode", [{}, {"synchronous_mode": True, "synchronous_mode_strict": True}, {"synchronous_mode": "quorum"}], ids=str)
def test_a_failover_ends_readers_on_the_standbys_that_it_needs(build, mode):
    with Herd(build, dynamic=PATIENT | mode) as herd:
        herd.start()
        old, standbys = herd.leader(), herd.replicas()
        if mode.get("synchronous_mode") == "quorum":  # the second standby joins it a moment after it streams
            system.wait_until(lambda: all(node.get("/quorum")[0] == 200 for node in standbys), 20, "both are in the quorum")
        readers = dict(zip(standbys, hold_replay(herd, standbys)))
        processes = old.family()
        system.send(processes, signal.SIGSTOP)  # as a lost host, it closes no connection
        try:
            new = herd.wait_leader(other_than=old, without=old)
            wait_primary(herd, new)
            subprocess.run([system.POSTGRES_BIN / "psql", new.dsn(), "-c", "INSERT INTO held VALUES (3)"], check=True, timeout=15)
        finally:
            system.send(processes, signal.SIGKILL)
        assert {node.name for node in standbys if not lives(readers[node])} == {node.name for node in (standbys if mode else [new])}


def test_a_reader_that_does_not_end_refuses_a_switchover_but_not_a_failover(build):
    with Herd(build, dynamic=SYNCHRONOUS) as herd:
        herd.start()
        old, new = herd.leader(), herd.candidate()
        [reader] = hold_replay(herd, [new])
        client = old.connect()
        with suspended(reader.get_backend_pid()):
            code, said = switch_over(herd, new)
            assert code == 1 and f"session {reader.get_backend_pid()}" in said and "the primary was not stopped" in said, said
            assert lives(client)
            old.kill_everything()
            wait_primary(herd, new, 30)
        assert new.query("SELECT more FROM held") == [(None,)]


@pytest.mark.smoke
def test_no_receiver_holds_up_a_switchover_a_restart_or_a_stop(build):
    with Herd(build, dynamic=SYNCHRONOUS) as herd:
        start_with_login(herd)
        old, new = herd.leader(), herd.candidate()
        with silent_receivers(herd, old):
            assert "application capture" in switch_over(herd, new, "--dry-run")[1]
            assert switch_over(herd, new)[0] == 0, herd.diagnosis
            herd.wait_healthy(30)
        assert "capture" in ended_on(old) and "pg_receivewal" in ended_on(old)
        with silent_receivers(herd, new):
            assert herd.ctl("restart", herd.scope, new.name, "--force", timeout=30).returncode == 0
        herd.wait_healthy()
        with silent_receivers(herd, new):
            new.stop(30)
        herd.wait_leader(other_than=new, without=new)
        assert not any("PostgreSQL is being killed" in node.tail(10000) for node in herd.nodes)


@pytest.mark.parametrize("dynamic", [PATIENT, SYNCHRONOUS], ids=["asynchronous", "synchronous"])
def test_a_session_that_does_not_end_is_fenced(build, dynamic):
    with EtcdHerd(build, size=2, dynamic=dynamic) as herd:
        start_with_login(herd)
        old, new = herd.leader(), herd.candidate()
        old.query("CREATE TABLE last AS SELECT 1 id", "CREATE USER writer PASSWORD 'secret'")  # named as a process of the server
        stuck = psycopg2.connect(old.dsn(), user="writer", password="secret", application_name="stuck")
        with suspended(stuck.get_backend_pid()):
            assert switch_over(herd, new)[0] == 0, herd.diagnosis
        wait_primary(herd, new)
        assert new.query("TABLE last") == [(1,)] and "application stuck" in ended_on(old)
        assert "could not confirm that the candidate has all WAL" not in old.tail(10000)
        herd.wait_healthy()


def test_after_a_fence_the_old_primary_starts_again_if_the_candidate_lacks_a_commit(build):
    with EtcdHerd(build, size=2, dynamic=PATIENT) as herd:
        herd.start()
        old, new = herd.leader(), herd.candidate()
        stuck = session(old, "stuck", "SELECT 1")
        [(sender,)] = old.query("SELECT pid FROM pg_stat_replication")
        [(checkpointer,)] = old.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
        with suspended(stuck.get_backend_pid()), concurrent.futures.ThreadPoolExecutor() as pool:
            with suspended(checkpointer):  # the candidate has caught up, and the primary still serves
                pool.submit(switch_over, herd, new)
                system.wait_until(lambda: old.query("SELECT 1 FROM pg_stat_activity WHERE query = 'CHECKPOINT'"), 20, "the switchover begins")
                system.send([sender], signal.SIGSTOP)
                old.query("CREATE TABLE last AS SELECT 1 id")
            wait_primary(herd, new, 40)
        assert "starting the primary again" in old.tail(10000)
        assert new.query("TABLE last") == [(1,)]


def test_a_candidate_that_is_lost_during_a_long_checkpoint_stops_nothing(build):
    with EtcdHerd(build, size=2, dynamic=PATIENT) as herd, concurrent.futures.ThreadPoolExecutor() as pool:
        herd.start()
        old, new = herd.leader(), herd.candidate()
        client = old.connect()
        [(checkpointer,)] = old.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
        with suspended(checkpointer):
            asked = pool.submit(switch_over, herd, new)
            system.wait_until(lambda: old.query("SELECT 1 FROM pg_stat_activity WHERE query = 'CHECKPOINT' AND now() - query_start > '1.5 s'"),
                              20, "the checkpoint lasts")
            new.kill_everything()
        assert asked.result()[0] == 1 and lives(client), herd.diagnosis
