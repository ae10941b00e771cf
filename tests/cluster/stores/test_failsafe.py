"""failsafe_mode: etcd hangs for longer than any lease lasts, and a primary serves on as long as every member agrees.

MATRIARCH_FAILSAFE_MINUTES (5): how long it hangs in the long test.
"""
import os
import time

import psycopg2
import pytest
from herd import system
from herd.etcd import EtcdHerd
from herd.patroni import SiteHerd
from herd.watch import Uneventful, Watch
from herd.writer import prepare

TTL_S = 20
DYNAMIC = {"failsafe_mode": True, "ttl": TTL_S, "loop_wait": 2, "retry_timeout": 3}
MINUTES = float(os.environ.get("MATRIARCH_FAILSAFE_MINUTES", "5"))


def begin(herd):
    herd.start(90)
    prepare(herd.leader())
    system.wait_until(lambda: len(herd.key("failsafe") or {}) == len(herd.nodes), 30, lambda: f"/failsafe names every node{herd.diagnosis}")
    return herd


@pytest.fixture(scope="module")
def herd(build):
    with EtcdHerd(build, scope="failsafe", dynamic=DYNAMIC | {"synchronous_mode": True}) as herd:
        yield begin(herd)


def test_metrics_tell_of_it(herd):
    values = {line.split("{")[0]: line.split()[-1] for line in herd.leader().get("/metrics")[1].splitlines()}
    assert [values[f"patroni_failsafe_{name}"] for name in ("mode_enabled", "member", "mode_is_active")] == ["1", "1", "0"]


def hang(herd, seconds):
    """Nobody may notice, neither that the store goes nor that it comes back."""
    with Uneventful(herd) as time_span:
        herd.etcd.freeze()
        try:
            time_span.last(seconds)
        finally:
            herd.etcd.thaw()
        time_span.last(TTL_S / 2)


@pytest.mark.parametrize("seconds", [2 * TTL_S, pytest.param(MINUTES * 60, marks=pytest.mark.long)], ids=["two leases", "minutes"])
def test_writes_go_on_while_every_member_agrees(herd, seconds):
    hang(herd, seconds)


def test_a_switchover_to_a_member_that_has_just_started_does_not_wait_for_a_lease(herd):
    old, new = herd.leader(), herd.candidate()
    new.stop()
    new.start()
    herd.wait_healthy()
    began = time.monotonic()
    done = herd.ctl("switchover", "--candidate", new.name, "--force", timeout=3 * TTL_S)
    assert done.returncode == 0, done.stdout + done.stderr
    assert herd.wait_leader(TTL_S, other_than=old) is new and time.monotonic() - began < TTL_S / 2
    herd.wait_healthy()


def serve_without_store(herd, watch, seconds):
    began = time.monotonic()
    system.wait_until(lambda: watch.client.acks[-1].acknowledged > began + seconds, 2 * seconds,
                      lambda: f"somebody serves for longer than a lease{herd.diagnosis}")


@pytest.mark.long
def test_a_silent_member_ends_it(herd):
    """It may have been made the leader by a store that only the primary does not see."""
    leader = herd.leader()
    silent = next(node for node in herd.replicas() if node is not herd.candidate())
    others = [node for node in herd.nodes if node is not silent]
    with Watch(herd) as watch:
        herd.etcd.freeze()
        try:
            serve_without_store(herd, watch, 1.2 * TTL_S)
            died = silent.kill_everything()
            system.wait_until(lambda: not leader.postmaster_is_primary(), TTL_S + 5, lambda: f"{leader.name} is no primary any more{herd.diagnosis}")
            system.wait_until(lambda: all(node.can_only_be_read() for node in others), 20, lambda: f"both can be read{herd.diagnosis}")
        finally:
            returned = time.monotonic()
            herd.etcd.thaw()
        watch.client.wait_for_acks(50, 60)
        silent.start()
        watch.judge()
    last = max(ack.acknowledged for ack in watch.client.acks if ack.acknowledged < returned)
    first = min(ack.acknowledged for ack in watch.client.acks if ack.acknowledged > returned)
    print(f"last commit {last - died:.1f} s after the member had died, the next {first - returned:.1f} s after the store was back")


@pytest.mark.long
def test_a_member_that_left_before_is_not_asked(herd):
    leader = herd.leader()
    gone = next(node for node in herd.replicas() if node is not herd.candidate())
    gone.stop()
    system.wait_until(lambda: gone.name not in herd.key("failsafe"), 3 * TTL_S, lambda: f"/failsafe names {gone.name} no more{herd.diagnosis}")
    with Watch(herd) as watch:
        herd.etcd.freeze()
        try:
            serve_without_store(herd, watch, 1.2 * TTL_S)
        finally:
            herd.etcd.thaw()
        watch.assert_undisturbed(leader)
        gone.start()
        watch.judge(nothing_may_be_lost=True)
    assert herd.leader() is leader


def test_the_copies_of_a_slot_follow_it_while_the_store_is_away(build):
    slots = {"changes": {"type": "logical", "database": "postgres", "plugin": "test_decoding"}}
    dynamic = {"failsafe_mode": True, "ttl": 20, "loop_wait": 2, "retry_timeout": 5, "slots": slots, "postgresql": {"parameters": {"wal_level": "logical"}}}

    def position_on(node):
        try:
            return node.query("SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = 'changes'")
        except psycopg2.OperationalError:  # it restarts for its copy
            return []
    with EtcdHerd(build, scope="copies", size=2, servers=1, dynamic=dynamic, bare=True) as herd:
        begin(herd)
        primary, [standby] = herd.leader(), herd.replicas()
        system.wait_until(lambda: position_on(standby), 90, "the standby has its copy")
        herd.wait_healthy()
        herd.etcd.freeze()
        try:
            for _ in range(2):
                primary.query("SELECT pg_logical_emit_message(true, '', '')")
                primary.query("SELECT count(*) FROM pg_logical_slot_get_changes('changes', NULL, NULL)")
                began, read_to = time.monotonic(), position_on(primary)
                system.wait_until(lambda: position_on(standby) >= read_to, 15, "the copy has got there")
                print(f"the copy followed after {time.monotonic() - began:.0f} s")
        finally:
            herd.etcd.thaw()


# ---- beside Patroni --------------------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def mixed(build):
    with SiteHerd(build, ("patroni", "matriarch", "matriarch"), scope="mixed", dynamic=DYNAMIC | {"synchronous_mode": False}) as herd:
        print(f"Patroni {herd.version}")
        yield begin(herd)


@pytest.mark.long
@pytest.mark.parametrize("program", ["patroni", "matriarch"])
def test_one_member_is_a_patroni_and_that_program_leads(mixed, program):
    if mixed.leader().runs != program:
        mixed.switch_to(next(node for node in mixed.nodes if node.runs == program))
        mixed.wait_healthy(60)
    hang(mixed, 2 * TTL_S)
