"""The same faults on each of the five stores. Clients write all the time: no two nodes may confirm at once, and nothing may be lost."""
import json
import re
import signal
import time
import urllib.request
from contextlib import contextmanager

import pytest
from herd import system
from herd.stores import GuardedEmbedded, GuardedEtcd, GuardedZooKeeper, every_store
from herd.watch import Uneventful, Watch
from herd.watchdog import StandInDevice
from herd.writer import prepare

pytestmark = [pytest.mark.long, pytest.mark.stores]
STOPS_EARLY_S = 4.5  # up to 3.5 s to stop PostgreSQL before the watchdog bites, and one for the fault to be made
not_on_etcd = pytest.mark.not_on(stores=[GuardedEtcd])  # test_etcd_bad_days.py has the same fault


@pytest.fixture(scope="module", params=every_store("faults"))
def living(build, request):
    with request.param(build) as herd:
        herd.devices = {node.name: StandInDevice(node) for node in herd.nodes}
        for device in herd.devices.values():
            device.node.extra["watchdog"] = {"mode": "required", "device": str(device.path), "driver": "testing", "safety_margin": 2}
            device.start()
        herd.start()
        prepare(herd.leader())
        yield herd
        for device in herd.devices.values():
            device.stopping.set()


@pytest.fixture
def herd(living):
    """No agent dies of a fault, no watchdog resets a machine, and afterwards the store leads applications to the primary."""
    living.wait_healthy(90)
    agents = [node.agent() for node in living.nodes]
    yield living
    assert not any(device.bites for device in living.devices.values())
    leader = living.wait_healthy(90)
    wait(living, lambda: living.advertises(leader), 45, f"the store leads to {leader.name}")
    assert [node.agent() for node in living.nodes] == agents


def wait(herd, condition, deadline_s, what):
    return system.wait_until(condition, deadline_s, lambda: what + herd.diagnosis)


def gently(watch):
    for writer in watch.writers:
        writer.pause_s, writer.again_after_s = 0.02, 0.25
    return watch


@contextmanager
def unnoticed(herd):
    time_span, postmaster = Uneventful(herd), herd.leader().postmaster()
    gently(time_span.watch)
    with time_span:
        yield time_span
    assert time_span.leader.postmaster() == postmaster


def patch_config(node, changes):
    request = urllib.request.Request(f"http://{node.host}:{node.rest_port}/config", json.dumps(changes).encode(), method="PATCH")
    with urllib.request.urlopen(request, timeout=20) as answer:
        assert answer.status == 200


def work_mem(value):
    return {"postgresql": {"parameters": {"work_mem": value}}}


def wait_for_work_mem(herd, value):
    for node in herd.nodes:
        wait(herd, lambda: node.query("SHOW work_mem") == [(value,)], 20, f"{node.name} has work_mem {value}")


def test_the_next_agent_goes_on_with_the_lease(living):
    with unnoticed(living) as time_span:
        system.send(time_span.leader.agent(), signal.SIGKILL)
        time_span.last(living.lease_s + 1)
    assert living.devices[time_span.leader.name].is_armed
    assert not re.search("the session has (ended|expired or was closed)", time_span.leader.log.read_text())


def test_slow(herd):
    with unnoticed(herd) as time_span:
        herd.relay.delay_s = 0.15
        try:
            began = time.monotonic()
            patch_config(herd.remote_node(), work_mem("5MB"))
            assert time.monotonic() - began > 0.3
            time_span.last(herd.ttl_s)
            wait_for_work_mem(herd, "5MB")
        finally:
            herd.relay.delay_s = 0


def test_an_answer_is_lost_after_the_write(herd):
    with unnoticed(herd):
        herd.relay.fatal_size = 4000
        patch_config(herd.remote_node(), work_mem("6MB") | {"padding": "x" * 4000})
        assert herd.relay.lost_answers == 1
        wait_for_work_mem(herd, "6MB")
        patch_config(herd.leader(), {"padding": None})


def test_a_watch_is_broken_and_its_history_dropped(herd):
    """A node sleeps through a change: it learns of that one, and of the next."""
    sleeper = herd.remote_node() if isinstance(herd, GuardedEmbedded) else herd.replicas()[0]
    with unnoticed(herd) as time_span:
        agent = sleeper.agent()
        system.send(agent, signal.SIGSTOP)
        try:
            herd.break_watches(sleeper)
            patch_config(time_span.leader, work_mem("7MB"))
            herd.break_watches(sleeper)
        finally:
            system.send(agent, signal.SIGCONT)
        wait_for_work_mem(herd, "7MB")
        patch_config(time_span.leader, work_mem("8MB"))
        wait_for_work_mem(herd, "8MB")


def live_through(herd, outage):
    """The primary serves while its lease lasts and no longer, all can be read, and writes come back with the store. Returns what the primary logged."""
    leader = herd.leader()
    logged = leader.log.stat().st_size
    with gently(Watch(herd)) as watch:
        with outage:
            began = time.monotonic()
            wait(herd, lambda: not leader.postmaster_is_primary(), 2 * herd.ttl_s, f"{leader.name} is no primary any more")
            wait(herd, lambda: all(node.can_only_be_read() for node in [leader, *herd.nodes]), 30, "every node can be read")
            served_s = max(ack.acknowledged for writer in watch.writers for ack in writer.acks) - began
        returned = time.monotonic()
        watch.client.wait_for_acks(1, 90)
        print(f"ttl {herd.ttl_s} s: writes for {served_s:.1f} s more, and again {time.monotonic() - returned:.1f} s after the store was back")
        watch.judge()
    assert herd.lease_s * 3 / 4 - STOPS_EARLY_S < served_s < herd.lease_s  # it is renewed after a quarter
    return leader.log.read_bytes()[logged:].decode(errors="replace")


def test_gone(herd):
    live_through(herd, herd.gone())


@not_on_etcd
def test_leaderless(herd):
    live_through(herd, herd.leaderless())


@pytest.mark.not_on(stores=[GuardedEmbedded, GuardedZooKeeper])
def test_credentials_expired(herd):
    assert re.search("invalid user ID or password|ACL not found|Unauthorized", live_through(herd, herd.credentials_expired()))


def test_certificate_expired(herd):
    assert re.search(r"the local certificate \S+ expired on|certificate has expired", live_through(herd, herd.certificate_expired()))


def test_out_of_reach_in_failsafe_mode(herd):
    herd.configure(failsafe_mode="true")
    try:
        wait(herd, lambda: all(node.name in herd.leader().get("/failsafe")[1] for node in herd.nodes), 30, "/failsafe names every node")
        with unnoticed(herd) as time_span:
            with herd.relay.down():
                time_span.last(herd.ttl_s + 3)
            time_span.last(herd.lease_s)
    finally:
        herd.configure(failsafe_mode="false")


@not_on_etcd
def test_lease_revoked(herd):
    with gently(Watch(herd)) as watch:
        revoked, began = herd.lease(), time.monotonic()
        herd.revoke_lease()
        wait(herd, lambda: herd.lease() not in (None, revoked), 2 * herd.ttl_s, "somebody leads with another lease")
        watch.judge()
    print(f"{watch.client.gap_after(began):.1f} s without a write")


def test_data_lost(herd):
    """The nodes write again what the cluster is, and none makes a new one."""
    def identity():
        return herd.record("initialize"), json.loads(herd.record("config") or "null")

    before = identity()
    assert all(before)
    with gently(Watch(herd)) as watch:
        began = time.monotonic()
        herd.lose_data()
        wait(herd, lambda: herd.lease() and identity() == before, 90, "the store has the cluster again")
        watch.judge()
    print(f"{watch.client.gap_after(began):.1f} s without a write")
