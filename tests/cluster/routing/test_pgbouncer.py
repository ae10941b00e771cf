"""With `matriarch.pgbouncer` a switchover is a delay, and no fault leaves PgBouncer paused."""
import contextlib
import signal
import socket
import threading
import time

import psycopg2
import pytest
from herd import system
from herd.cluster import Herd
from herd.node import PASSWORDS
from herd.pgbench import Pgbench
from herd.routers import Pgbouncer


@pytest.fixture(scope="module")
def way(build):
    with Herd(build, scope="pooled", dynamic={"synchronous_mode": True, "ttl": 5}) as herd:
        pooler = Pgbouncer(herd, settings="admin_users = postgres\n")
        pooler.options = ("--pool", "transaction", "--risk-lost-session-state", "--risk-partial-pipelines")
        for node in herd.nodes:
            node.extra = {"matriarch": {"pgbouncer": {"hosts": [f"127.0.0.1:{pooler.port}"], "username": "postgres", "password": PASSWORDS["superuser"]}}}
        herd.start(90)
        with pooler:
            yield pooler


def switch_over(herd):
    before = herd.wait_healthy(60)
    herd.do("switchover", "--force")
    herd.wait_leader(other_than=before)


def open_transaction(way):
    connection = psycopg2.connect(way.dsn())
    connection.cursor().execute("SELECT 1")
    return connection


@pytest.mark.parametrize("times", [2, pytest.param(20, marks=pytest.mark.long)])
def test_no_transaction_fails_in_a_switchover(way, times):
    with Pgbench(way, sessions=4) as bench:
        bench.wait_for_commits(100)
        for _ in range(times):
            switch_over(way.herd)
            bench.wait_for_commits(100)
    print(f"{times} switchovers, {bench.commits()} transactions, {len(bench.failed)} failed, at most {bench.longest_gap_s():.2f} s without one")
    assert bench.failed + bench.refused == []
    events = way.herd.ctl("events", "--all").stdout
    assert events.count("clients_held") >= times and "_timeout" not in events


def test_nor_when_the_primary_or_its_service_restarts(way):
    herd = way.herd
    with Pgbench(way, sessions=4) as bench:
        bench.wait_for_commits(100)
        assert herd.ctl("restart", herd.scope, herd.wait_healthy(60).name, "--force").returncode == 0
        bench.wait_for_commits(100)
        leader = herd.wait_healthy(60)
        leader.stop()
        bench.wait_for_commits(100)
    leader.start()
    assert bench.failed + bench.refused == []


def test_a_connection_that_says_nothing_holds_up_no_stop(way):
    leader = way.herd.wait_healthy(60)
    asking = threading.Thread(target=switch_over, args=(way.herd,))
    asking.start()
    with contextlib.ExitStack() as silent:
        while asking.is_alive():
            with contextlib.suppress(ConnectionError):
                silent.enter_context(socket.create_connection((leader.host, leader.postgres_port)))
            time.sleep(0.05)
        assert way.herd.wait_healthy(30) is not leader


@pytest.mark.long
def test_a_transaction_that_lasts_fails_alone(way):
    with Pgbench(way) as bench:
        bench.wait_for_commits(50)
        lasting = open_transaction(way)
        switch_over(way.herd)
        bench.wait_for_commits(50)
    with pytest.raises(psycopg2.Error):
        lasting.commit()
    assert bench.failed == []
    assert "take longer than matriarch.pgbouncer.pause_timeout" in way.herd.ctl("events").stdout


@pytest.mark.long
def test_a_pgbouncer_that_hangs_prevents_no_switchover(way):
    way.main.send_signal(signal.SIGSTOP)
    try:
        switch_over(way.herd)
    finally:
        way.main.send_signal(signal.SIGCONT)
    assert "continuing without PAUSE" in way.herd.ctl("events").stdout


@pytest.mark.long
def test_the_pause_of_a_lost_node_is_ended_by_its_successor(way):
    herd = way.herd
    leader = herd.wait_healthy(60)
    with Pgbench(way) as bench:
        bench.wait_for_commits(50)
        lasting, pauses = open_transaction(way), way.log.read_text().count("PAUSE command issued")
        asking = threading.Thread(target=herd.ctl, args=("switchover", "--force"))
        asking.start()
        system.wait_until(lambda: way.log.read_text().count("PAUSE command issued") > pauses, 20, "PgBouncer is paused")
        leader.kill_everything()
        successor = herd.wait_leader(30, other_than=leader)
        bench.wait_for_commits(50)
        asking.join()
        lasting.close()
    assert "had been left paused, and was resumed" in successor.log.read_text()
    leader.start()


@pytest.mark.long
def test_a_new_primary_leaves_a_later_pause_alone(way):
    """Such as that of an import's cut."""
    switch_over(way.herd)
    way.herd.wait_healthy(60)
    time.sleep(2)
    with contextlib.closing(psycopg2.connect(way.dsn(), dbname="pgbouncer", target_session_attrs="any")) as console:
        console.autocommit = True
        console.cursor().execute("PAUSE")
        time.sleep(11)  # longer than resume_timeout
        console.cursor().execute("RESUME")  # fails unless it is paused
