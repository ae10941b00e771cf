"""What has hurt the users of other systems, on real nodes (tests/simulation/SCARS.md names the tests of the rest)."""
import json
import os
import signal
import socket
import subprocess
import threading
import time

import psycopg2
import pytest
import requests
from herd import system
from herd.cluster import Herd
from herd.watch import Uneventful, Watch
from herd.writer import prepare

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces need root")

NOTE_CALLBACK = """#!/bin/sh
echo "$(date +%s.%N) $1 $2" >> {log}
"""


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, dynamic={"synchronous_mode": True}, scope="scars", networked=True) as cluster:
        for node in cluster.nodes:
            script = node.directory / "callback"
            script.write_text(NOTE_CALLBACK.format(log=node.directory / "callbacks"))
            script.chmod(0o755)
            node.extra = {"postgresql": {"callbacks": {"on_stop": str(script), "on_role_change": str(script)}}}
        cluster.start(90)
        prepare(cluster.leader())
        yield cluster


def has_configuration(node, keys):
    code, body = node.get("/config")
    return code == 200 and all(json.loads(body).get(key) == value for key, value in keys.items())


def configure(herd, **keys):
    leader = herd.leader()
    answer = requests.patch(f"http://{leader.host}:{leader.rest_port}/config", json=keys, timeout=15)
    assert answer.status_code == 200, answer.text + herd.diagnosis
    system.wait_until(lambda: all(has_configuration(node, keys) for node in herd.nodes), 20, "every node has the configuration")


def test_frozen_agent(herd):
    leader = herd.leader()
    frozen = leader.agent()
    with Watch(herd) as watch:
        system.send(frozen, signal.SIGSTOP)
        herd.wait_leader(60, other_than=leader, without=leader)
        system.send(frozen, signal.SIGCONT)
        watch.judge()


def test_slow_monitoring_query(herd):
    """The agent's own session does not answer, again and again; everybody else's does."""
    leader, stopped = herd.leader(), set()
    with Uneventful(herd) as calm:
        end = time.monotonic() + 15
        while time.monotonic() < end:
            held = {row[0] for row in leader.query("SELECT pid FROM pg_stat_activity WHERE application_name = 'Matriarch heartbeat'")}
            system.send(held - stopped, signal.SIGSTOP)
            stopped |= held
            calm.last(0.2)
        system.send(stopped, signal.SIGCONT)
    assert stopped, "there was no such session"


def test_sigstopped_postmaster(herd):
    """Sessions that exist go on, new ones wait for ever."""
    leader = herd.leader()
    with Watch(herd) as watch:
        system.send([leader.postmaster()], signal.SIGSTOP)
        herd.wait_leader(60, other_than=leader)
        watch.judge()


def test_locked_catalog(herd):
    """Whoever logs in waits for it, as beside VACUUM FULL: the postmaster is well, and everybody who is in goes on."""
    leader = herd.leader()
    with Uneventful(herd) as calm:
        lock = leader.connect()
        lock.autocommit = False
        lock.cursor().execute("LOCK TABLE pg_catalog.pg_authid")
        calm.last(12)
        lock.close()


def test_leader_exits_without_release(herd):
    """Agent and server die together: that is known, and a long lease is not waited for."""
    configure(herd, ttl=30)
    herd.wait_for_lease_of(30)
    leader = herd.leader()
    with Watch(herd) as watch:
        at = time.monotonic()
        system.send([*leader.agent(), leader.postmaster()], signal.SIGKILL)
        watch.judge(nothing_may_be_lost=True)
    print(f"{watch.client.gap_after(at) * 1000:.0f} ms without a commit, with a lease of 30 s")
    assert watch.client.gap_after(at) < 15
    configure(herd, ttl=None)


def test_a_change_waits_for_a_store_that_is_slow(herd):
    """For three times retry_timeout nothing can be written, as when the disks are busy."""
    configure(herd, ttl=30)
    herd.wait_for_lease_of(30)
    stores = [pid for node in herd.nodes for pid in node.store()]
    system.send(stores, signal.SIGSTOP)
    threading.Timer(1.5, system.send, [stores, signal.SIGCONT]).start()
    configure(herd, ttl=None)
    herd.wait_healthy()


def test_leaderless_by_bytes(herd):
    """No byte may be missing by the configuration; the synchronous standby has every commit, and leads."""
    configure(herd, maximum_lag_on_failover=0)
    leader = herd.leader()
    with Watch(herd) as watch:
        leader.kill_everything()
        herd.wait_leader(30, other_than=leader)
        leader.start()
        watch.judge()
    configure(herd, maximum_lag_on_failover=None)


def test_dead_sync_standby(herd):
    """The machine is gone: nothing ends its connection, and wal_sender_timeout is a minute."""
    standby = herd.candidate()
    with Watch(herd) as watch:
        at = time.monotonic()
        standby.place.cut()
        watch.client.wait_for_acks(200, 30)
        gap = watch.client.gap_after(at)
        standby.place.mend()
        watch.judge(nothing_may_be_lost=True)
    print(f"{gap * 1000:.0f} ms without a commit")
    assert gap < 60 / 5


def test_cancelled_sync_wait(herd):
    """A commit that waits for a standby when its primary steps down is not told "done": its session is killed, not its wait cancelled."""
    configure(herd, synchronous_mode_strict=True)
    leader, outcome = herd.leader(), []
    others = [node for node in herd.nodes if node is not leader]

    def commit():
        try:
            with leader.connect() as connection, connection.cursor() as cursor:
                cursor.execute("INSERT INTO acknowledged (id, node) VALUES (-1, 'waits')")
            outcome.append("acknowledged")
        except psycopg2.Error as error:
            outcome.append(str(error))

    receivers = [pid for node in others for pid in node.find("walreceiver")]
    system.send(receivers, signal.SIGSTOP)
    client = threading.Thread(target=commit)
    client.start()
    system.wait_until(lambda: leader.query("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'"), 20, "the commit waits")
    assert not outcome
    frozen = leader.agent()
    system.send(frozen, signal.SIGSTOP)  # the lease runs out
    client.join(60)
    system.send([*receivers, *frozen], signal.SIGCONT)
    assert outcome and outcome != ["acknowledged"]
    # In strict mode /sync names standbys that are not back yet. Without it they would leave the record, just before the next test needs one.
    leader = herd.wait_healthy(90)
    confirms = "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync' AND NOT pg_is_in_recovery()"
    system.wait_until(lambda: leader.query(confirms) and leader.status().get("replication"), 30, "a standby confirms commits again")
    configure(herd, synchronous_mode_strict=None)
    herd.wait_healthy(90)


def test_three_primaries_after_partition(herd):
    def seen_leaders():
        return [member["name"] for node in herd.nodes for member in node.members() if member["role"] == "leader"]

    for _ in range(2):
        leader = herd.leader()
        leader.place.cut()
        successor = herd.wait_leader(30, other_than=leader)
        leader.place.mend()
        end = time.monotonic() + 5
        while time.monotonic() < end:
            assert sum(node.get("/primary")[0] == 200 for node in herd.nodes) <= 1
        system.wait_until(lambda: seen_leaders() == [successor.name] * len(herd.nodes), 30, lambda: f"every node sees one leader: {seen_leaders()}")
        herd.wait_healthy(90)


def test_api_starved(herd):
    """Hundreds of connections that say nothing, or nothing whole."""
    leader, idle = herd.leader(), []
    for index in range(600):
        client = socket.socket()
        client.settimeout(2)
        try:
            client.connect((leader.host, leader.rest_port))
            client.send(b"GET /primary HTTP/1.1\r\nX: " if index % 2 else b"")
            idle.append(client)
        except OSError:
            break
    with Uneventful(herd) as calm:
        for _ in range(20):
            assert leader.get("/primary", timeout=5)[0] == 200
            calm.last(0.1)
    for client in idle:
        client.close()


def test_callback_order(herd):
    """A virtual address that goes with on_stop and comes with on_role_change is never on two nodes; each is called once."""
    for node in herd.nodes:
        subprocess.run([*system.unprivileged(), "truncate", "--size=0", node.directory / "callbacks"], check=True)
    wanted = []
    for _ in range(3):
        leader, target = herd.leader(), herd.candidate()
        done = herd.ctl("switchover", herd.scope, "--leader", leader.name, "--candidate", target.name, "--force", timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
        herd.wait_healthy(60)
        wanted += [(leader.name, "on_stop"), (target.name, "on_role_change primary"), (leader.name, "on_role_change replica")]

    def told():
        return sorted((*line.split(maxsplit=1), node.name) for node in herd.nodes for line in (node.directory / "callbacks").read_text().splitlines())

    # A server counts as running when its callback begins.
    system.wait_until(lambda: len(told()) >= len(wanted), 10, lambda: f"{len(wanted)} callbacks, not {told()}")
    assert [(name, call if "role_change" in call else call.split()[0]) for _, call, name in told()] == wanted
