"""What the database is doing: `top`, the findings about sessions, and their metrics (docs/monitoring.md)."""
import contextlib
import fcntl
import json
import os
import pty
import re
import shlex
import shutil
import signal
import socket
import struct
import subprocess
import tarfile
import termios

import psycopg2
import pytest
from herd import by_hand, system
from herd.etcd import EtcdHerd
from herd.locks import Sessions
from herd.node import PASSWORDS
from herd.routers import Pgbouncer

ADMIN, OPERATOR = ("admin", "of the section"), ("olga", "sesam")
SECRET = "4111-1111"
POOL_SIZE = 8


@pytest.fixture(scope="module")
def way(build):
    """Two nodes in strict mode, behind a transaction pool."""
    dynamic = {"synchronous_mode": True, "synchronous_mode_strict": True, "ttl": 20, "loop_wait": 1, "retry_timeout": 5,
               "postgresql": {"use_pg_rewind": True, "parameters": {"max_connections": 60, "max_prepared_transactions": 5}}}
    with EtcdHerd(build, servers=1, size=2, scope="top", dynamic=dynamic) as herd:
        pooler = Pgbouncer(herd, settings=f"admin_users = postgres\ndefault_pool_size = {POOL_SIZE}\n")
        pooler.options = ("--pool", "transaction", "--risk-lost-session-state", "--risk-partial-pipelines")
        hashed = system.run([build / "matriarch", "hash-password"], input=OPERATOR[1] + "\n", check=True).stdout.strip()
        for node in herd.nodes:
            node.extra = {"restapi": {"authentication": dict(zip(("username", "password"), ADMIN))},
                          "matriarch": {"users": {OPERATOR[0]: {"role": "operator", "password": hashed}},
                                        "pgbouncer": {"hosts": [f"127.0.0.1:{pooler.port}"], "username": "postgres", "password": PASSWORDS["superuser"]}}}
        herd.start(180)
        herd.leader().query("CREATE TABLE orders AS SELECT 1 AS id, 'none' AS card")
        with pooler:
            yield pooler


@pytest.fixture
def herd(way):
    return way.herd


@pytest.fixture
def sessions(herd):
    """At the primary, which none of these troubles moves."""
    primary = herd.wait_healthy()
    with Sessions(primary) as opened:
        yield opened
    assert herd.leader() is primary and primary.status()["timeline"] == 1


@contextlib.contextmanager
def configured(herd, key, value):
    herd.configure(**{key: value})
    try:
        yield
    finally:
        herd.configure(**{key: "null"})


def finding(herd, code, words=""):
    def found():
        return next((cause for cause in herd.report()["because"] if cause["code"] == code and words in cause["text"]), None)
    return system.wait_until(found, 60, lambda: f"{code}, {words}:\n{herd.ctl('status').stdout}", every_s=0.5)


def wait_until_gone(herd, code):
    system.wait_until(lambda: code not in herd.causes(), 60, lambda: herd.ctl("status").stdout, every_s=0.5)


def activity_when(herd, condition):
    """The primary's part of `top --json`."""
    def told():
        activity = json.loads(herd.do("top", "--json"))["members"][0]["activity"]
        return activity if activity and condition(activity) else None
    return system.wait_until(told, 30, lambda: herd.ctl("top").stdout, every_s=0.5)


def queue_of(herd, waiting):
    return activity_when(herd, lambda told: [queue["waiting"] for queue in told["lock_queues"]] == [waiting])["lock_queues"][0]


def metrics_of(node):
    return {name: float(value) for name, value in re.findall(r"^(\w+)\{.*\} (\S+)$", node.get("/metrics", timeout=20)[1], re.M)}


def test_a_pile_up_behind_a_pooler_is_named_and_the_advice_ends_it(way, herd, sessions):
    with Sessions(sessions.node, way.dsn()) as pooled:
        root = pooled.open(application_name="forgetful").begin("SELECT * FROM orders")
        waiting = pooled.pile_up("orders", readers=POOL_SIZE - 2 + 23, at_server=POOL_SIZE - 2)
        cause = finding(herd, "lock_queue")
        assert cause["text"].startswith(f"has 7 sessions waiting for locks, blocked by session {root.pid} (user postgres, database postgres, "
                                        "application forgetful), idle in transaction for ")
        assert cause["severity"] == "risk" and cause["steps"][0]["sql"] in herd.says("status", code=1)

        shown = herd.do("top")
        assert re.search(rf"Locks on {sessions.node.name}: 7 sessions .*\n.*\n  {root.pid} .* idle in transaction .* forgetful .*FROM orders.*\n"
                         r"  `- \d+ .* waits: AccessExclusive .* ALTER TABLE.*\n    `- \d+ .* waits: AccessShare .* SELECT count", shown)
        assert f"pgbouncer at 127.0.0.1:{way.port}: 23 of 31 clients waiting" in shown
        assert re.search(rf"\n  {herd.replicas()[0].name} +standby +\d+ of 60 .* behind +[\d.]+ .B \(\d+ %\)\n", shown)

        [step] = cause["steps"]
        assert step["host"] == sessions.node.name and sessions.node.query(step["sql"]) == [(True,)]
        for session in waiting:
            session.finish()
    wait_until_gone(herd, "lock_queue")


def test_the_wait_of_a_parallel_worker_is_its_leaders(herd, sessions):
    sessions.node.query("CREATE TABLE rates AS SELECT 1 AS rate",
                        "CREATE FUNCTION rate(int) RETURNS int LANGUAGE plpgsql PARALLEL SAFE AS 'BEGIN RETURN (SELECT rate FROM rates); END'")
    [(setting,)] = sessions.node.query("SELECT name FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query')")
    root = sessions.open().begin("LOCK rates")
    reports = [sessions.open().send(f"SET {setting} = on; SELECT rate(id) FROM orders") for _ in range(2)]
    sessions.wait_until_blocked(2)
    assert sessions.node.query("SELECT DISTINCT backend_type FROM pg_stat_activity WHERE wait_event_type = 'Lock'") == [("parallel worker",)]
    assert queue_of(herd, 2)["sessions"][0]["pid"] == root.pid
    cause = finding(herd, "lock_queue", f"has 2 sessions waiting for locks, blocked by session {root.pid} ")
    sessions.node.query(cause["steps"][0]["sql"])
    assert [report.finish().cursor.fetchall() for report in reports] == [[(1,)]] * 2
    wait_until_gone(herd, "lock_queue")


def test_a_root_that_works_is_spared_and_the_statement_that_waits_for_it_is_ended(herd, sessions):
    report = sessions.open().begin("SELECT * FROM orders").send("SELECT pg_sleep(600)")
    alter, *readers = sessions.pile_up("orders", readers=2)
    [command] = re.findall(r"\n  next  \S+ -c \S+ (.*)\n", herd.do("top"))
    assert "application migration" in herd.do(*shlex.split(command), "--force")
    with pytest.raises(psycopg2.OperationalError):
        alter.finish()
    for reader in readers:
        reader.finish()
    assert sessions.node.query(f"SELECT pg_terminate_backend(pid), state FROM pg_stat_activity WHERE pid = {report.pid}") == [(True, "active")]


def test_a_session_that_has_gone_on_to_another_transaction_is_not_ended(herd, sessions):
    """So it is behind a pooler, where the same pid soon serves another client."""
    root = sessions.open().begin("SELECT * FROM orders")
    [alter] = sessions.pile_up("orders", readers=0)
    queue = queue_of(herd, waiting=1)
    assert "no session was terminated" in herd.says("top", "--end", root.pid, code=1, input="n\n")
    assert "PID@TIME" in herd.says("top", "--end", root.pid, "--force", code=2)
    assert "Would send" in herd.do("top", "--end", root.pid, "--dry-run")
    root.send("COMMIT").finish().begin("SELECT 1")
    alter.finish()

    [old] = queue["to_end"]
    assert sessions.node.query(queue["next"]["action"]) == []
    assert by_hand.send(sessions.node, "POST", "/matriarch/activity/end", ADMIN, json={"session": old}).status_code == 404
    herd.says("top", "--end", old, "--force", code=1)
    root.send("SELECT 1").finish()

    assert f"has ended session {root.pid} (user postgres" in herd.do("top", "--end", root.pid, input="y\n")
    with pytest.raises(psycopg2.OperationalError):
        root.send("SELECT 1").finish()
    assert f"ended session {root.pid}" in herd.do("events", "--audit")


def test_a_commit_that_waits_for_its_standby_is_never_ended(herd, sessions):
    root = sessions.open().begin("UPDATE orders SET card = 'unconfirmed'")
    writer = sessions.open().send("UPDATE orders SET id = id")
    sessions.wait_until_blocked(1)
    advice = queue_of(herd, waiting=1)
    receiver = system.freeze(lambda: herd.replicas()[0].find("walreceiver"))
    try:
        root.send("COMMIT")
        activity = activity_when(herd, lambda told: told["lock_queues"][0]["sessions"][0]["wait_event"] == "SyncRep")
        assert activity["lock_queues"][0]["to_end"] == [] and "fix the synchronous standby" in herd.do("top")
        assert sessions.node.query(advice["next"]["action"]) == []
        assert "is waiting for a synchronous standby" in herd.says("top", "--end", *advice["to_end"], "--force", code=1)
        assert sessions.node.query("SELECT card FROM orders") == [("none",)]
    finally:
        system.send(receiver, signal.SIGCONT)
    root.finish()
    writer.finish()
    assert root.connection.notices == []


def test_prepared_and_old_transactions_are_named_with_their_statements(herd, sessions):
    gid = "it's {member} \\ \x1b[2J é"
    sessions.open().begin("SELECT * FROM orders").send("PREPARE TRANSACTION 'harmless'").finish()
    sessions.open().begin("UPDATE orders SET id = 2").send("PREPARE TRANSACTION '" + gid.replace("'", "''") + "'").finish()
    index = sessions.open().send("CREATE INDEX ON orders (id)")
    sessions.wait_until_blocked(1)
    queue = queue_of(herd, waiting=1)
    assert (queue["roots"], queue["sessions"][0]["kind"]) == (1, "prepared") and "\x1b" not in herd.do("top")
    sessions.node.query(queue["next"]["action"])
    index.finish()

    snapshot = sessions.open().begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
    harmless = sessions.open().begin("SELECT 1")
    assert "old_transaction" not in herd.causes()
    with configured(herd, "matriarch.health.old_transaction_after", "2s"):
        finding(herd, "old_transaction", "'harmless'")
        assert not [path for path in ("/matriarch/status", "/matriarch/report", "/matriarch/top") if "harmless" in sessions.node.get(path, timeout=30)[1]]
        for words in ("'harmless'", f"session {snapshot.pid}"):
            sessions.node.query(finding(herd, "old_transaction", words)["steps"][0]["action"])
        wait_until_gone(herd, "old_transaction")
    harmless.send("SELECT 1").finish()
    assert sessions.node.query("SELECT count(*) FROM pg_prepared_xacts") == [(0,)]


def test_a_wait_for_an_advisory_lock_is_shown_and_is_no_finding(herd, sessions):
    for _ in range(3):
        last = sessions.open().send("SELECT pg_advisory_lock(7)")
    sessions.wait_until_blocked(2)
    with configured(herd, "matriarch.health.lock_queue_after", "1s"):
        activity_when(herd, lambda told: told["lock_queues"][0]["longest_wait_seconds"] >= 5)
        assert "lock_queue" not in herd.causes() and last.connection.isexecuting()


def test_queries_are_only_for_an_admin_and_stay_text(herd, sessions):
    node = sessions.node
    node.query("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
    sessions.open(dbname="latin", client_encoding="LATIN1").begin("SELECT 'Müller'")
    root = sessions.open(application_name="payroll").begin(f"SELECT * FROM orders WHERE card = '{SECRET} \x1b]0;title\x07 \u202e' -- a remark\n")
    waiting = sessions.pile_up("orders", readers=1)
    finding(herd, "lock_queue")
    shown = herd.do("top")
    assert rf"{SECRET} \x1b]0;title\x07 \u202e" in shown and r"M\xfcller" in shown and shown.replace("\n", "").isprintable()

    for path in ("/matriarch/activity", "/matriarch/top"):
        assert SECRET in by_hand.send(node, "GET", path, ADMIN).text
        for login in (None, OPERATOR, (ADMIN[0], "wrong")):
            told = by_hand.send(node, "GET", path, login)
            assert told.status_code == 200 and str(root.pid) in told.text and not re.search('orders|payroll|"client": "|"query"', told.text)
    for path in ("/matriarch/status", "/matriarch/report"):
        assert f"blocked by session {root.pid}, idle" in (told := node.get(path, timeout=30)[1]) and "payroll" not in told
    assert "application payroll" in herd.says("status", code=1) and "payroll" not in herd.says("status", "--public", code=1)
    [session] = queue_of(herd, waiting=2)["to_end"]
    for login, status in ((None, 401), (OPERATOR, 403)):
        assert by_hand.send(node, "POST", "/matriarch/activity/end", login, json={"session": session}).status_code == status

    herd.do("report", "-o", node.directory / "report.tar.gz")
    with tarfile.open(node.directory / "report.tar.gz") as archive:
        told = [archive.extractfile(member).read().decode(errors="replace") for member in archive if member.isfile()]
    told += [node.get(path, timeout=30)[1] for path in ("/metrics", "/matriarch/status", "/matriarch/report", "/patroni")] + [herd.do("top", "--public")]
    herd.do("top", "--end", session, "--force")
    for one in waiting:
        one.finish()
    assert "payroll" in herd.do("events", "--audit") and "payroll" not in node.get("/matriarch/events")[1]
    told += [herd.do("events", "--json"), node.log.read_text(errors="replace")]
    assert SECRET not in "".join(told)


def test_it_works_when_the_server_is_full_whoever_hangs_up(herd, sessions):
    node = sessions.node
    root = sessions.open().begin("SELECT * FROM orders")
    waiting = sessions.pile_up("orders", readers=1)
    with pytest.raises(psycopg2.OperationalError, match="too many clients"):
        for _ in range(60):
            sessions.open(application_name="leaky")
    for _ in range(20):
        with socket.create_connection((node.host, node.rest_port)) as caller:
            caller.sendall(b"GET /matriarch/activity HTTP/1.1\r\nHost: n\r\n\r\n")
    shown = herd.do("top")
    assert re.search(r"primary +\d\d of 60 FULL", shown) and re.search(r"Most connections on \w+\n  \d\d +postgres@postgres leaky", shown)
    herd.do("top", "--end", root.pid, input="y\n")
    for session in waiting:
        session.finish()


def test_in_a_terminal_it_refreshes_and_fits(herd, sessions):
    for _ in range(12):
        sessions.open().begin(f"SELECT '{'long ' * 100}'")
    ours, its = pty.openpty()
    fcntl.ioctl(its, termios.TIOCSWINSZ, struct.pack("HHHH", 12, 80, 0, 0))
    with subprocess.Popen([herd.programs / "matriarch", "-c", sessions.node.file, "top"], stdout=its) as top, open(ours, "rb", buffering=0) as terminal:
        os.close(its)
        os.set_blocking(ours, False)
        printed = bytearray()
        try:
            system.wait_until(lambda: printed.extend(terminal.read(1 << 16) or b"") or printed.count(b"\x1b[2J") > 2, 60, lambda: printed)
        finally:
            top.send_signal(signal.SIGINT)
    lines = printed.decode().split("\x1b[2J\x1b[H")[2].splitlines()
    assert len(lines) == 11 and max(map(len, lines)) == 80 and "CONNECTIONS" in lines[1]
    assert any(line.startswith("    BEGIN; SELECT 'long") and line.endswith("~") for line in lines)


def test_the_metrics_tell_of_connections_transactions_and_disks(herd, sessions):
    node = sessions.node
    sessions.open().begin("SELECT * FROM orders")
    sessions.pile_up("orders", readers=2)
    system.wait_until(lambda: (told := metrics_of(node)).get("matriarch_sessions_waiting_for_locks") == 3 and told["matriarch_oldest_transaction_seconds"] >= 1,
                      60, lambda: metrics_of(node), every_s=1)
    told, disk = metrics_of(node), shutil.disk_usage(node.data)
    assert 5 <= told["matriarch_connections"] < told["matriarch_max_connections"] == 60
    assert told["matriarch_disk_size_bytes"] == disk.total and told["matriarch_disk_free_bytes"] == pytest.approx(disk.free, rel=0.2)
    assert f',path="{node.data}"}}' in node.get("/metrics", timeout=20)[1]


def test_a_standby_names_the_lock_that_it_replays(herd, sessions):
    standby = herd.replicas()[0]
    root = sessions.open().begin("LOCK orders")
    sessions.node.query("CREATE TABLE flushed ()")
    system.wait_until(lambda: standby.rows_so_far("SELECT 1 FROM flushed") == [], 30, "the standby has the lock")
    with Sessions(standby) as reading, configured(herd, "matriarch.health.lock_queue_after", "1s"):
        readers = [reading.open().send("SELECT * FROM orders") for _ in range(2)]
        cause = finding(herd, "lock_queue", "(startup)")
        assert cause["member"] == standby.name and "on the primary" in cause["next"][0]
        root.send("COMMIT").finish()
        for reader in readers:
            reader.finish()
