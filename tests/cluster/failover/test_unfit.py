"""A member that runs and cannot serve gives way, and `status` promises writes only after a commit. Judged by an application's rows."""
import contextlib
import os
import re
import signal
import time
from pathlib import Path

import pytest
from herd import system
from herd.by_hand import psql, reload_with
from herd.cluster import Herd
from herd.writer import Writer, lost_writes, prepare

GOAL_S = 30
DYNAMIC = {"synchronous_mode": True, "ignore_slots": [{"name": "consumer"}], "postgresql": {"use_pg_rewind": True, "parameters": {"wal_level": "logical"}}}


@pytest.fixture
def herd(build):
    with Herd(build, dynamic=DYNAMIC, scope="unfit", fsync="off", bare=True) as herd:
        herd.start(90)
        prepare(herd.leader())
        yield herd


@pytest.fixture
def application(herd):
    with Writer(herd.nodes) as writer:
        writer.wait_for_acks(5)
        yield writer


def serves_again(herd, application):
    application.wait_for_acks(20, GOAL_S)
    leader = herd.wait_leader()
    application.stop()
    assert not lost_writes([application], leader)
    return leader


def causes(herd):
    return {cause["code"]: cause["text"] for cause in herd.report()["because"]}


def await_cause(herd, code, deadline_s=20):
    return system.wait_until(lambda: causes(herd).get(code), deadline_s, lambda: f"{code} in {herd.ctl('status').stdout}")


def hang_replay(node):
    system.send(node.find(": startup "), signal.SIGSTOP)


@pytest.mark.smoke
def test_a_winner_whose_script_refuses_leaves_the_lead_to_the_asynchronous_standby(herd, application):
    old, winner = herd.leader(), herd.candidate()
    reload_with(winner, pre_promote="false")
    old.kill_everything()
    assert serves_again(herd, application) not in (old, winner)
    assert f"{winner.name} stepped down because the pre_promote script failed" in herd.ctl("events").stdout


def test_a_winner_whose_script_hangs_does_too(herd, application):
    old, winner = herd.leader(), herd.candidate()
    reload_with(winner, pre_promote="sleep 600")
    old.kill_everything()
    assert serves_again(herd, application) not in (old, winner)
    assert not winner.find("sleep 600")


def test_a_winner_whose_replay_hangs_does_too(herd, application):
    old, winner = herd.leader(), herd.candidate()
    hang_replay(winner)
    old.kill_everything()
    assert serves_again(herd, application) not in (old, winner)


def test_a_synchronous_standby_whose_replay_hangs_is_named_and_replaced(herd, application):
    primary, hung = herd.leader(), herd.candidate()
    hang_replay(hung)
    assert "replay is stalled" in await_cause(herd, "replay_stands")
    system.wait_until(lambda: psql(primary, "SHOW synchronous_standby_names") not in (hung.name, ""), 10, "another is chosen")
    system.wait_until(lambda: herd.candidate() is not hung, 10, "another is synchronous")
    assert herd.ctl("switchover", "--force", "--candidate", hung.name).returncode != 0
    system.send(hung.find(": startup "), signal.SIGCONT)
    system.wait_until(lambda: "replay_stands" not in causes(herd), 20, "the finding ends")
    assert serves_again(herd, application) is primary


def test_servers_whose_shared_memory_was_removed_serve_again(herd, application):
    if psql(herd.leader(), "SELECT current_setting('server_version_num')::int") < 150000:
        pytest.skip("sessions need no such file before PostgreSQL 15")
    old = herd.leader()
    [standby] = set(herd.replicas()) - {herd.candidate()}
    before = standby.postmaster()
    for node in old, standby:
        for pid in node.find("postgres"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # sessions come and go
                for file in re.findall(r"/dev/shm/PostgreSQL\.\d+", Path(f"/proc/{pid}/maps").read_text()):
                    Path(file).unlink(missing_ok=True)
    herd.wait_leader(GOAL_S, other_than=old)
    serves_again(herd, application)
    system.wait_until(lambda: standby.postmaster() not in (before, None), GOAL_S, "the standby is restarted")
    herd.wait_healthy()


def test_an_idle_primary_probes_once_for_each_change_and_no_consumer_sees_it(herd):
    primary = herd.leader()
    psql(primary, "SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')")

    def next_id():
        system.wait_until(lambda: "possible on " in herd.ctl("status").stdout, 20, lambda: herd.ctl("status").stdout)
        return psql(primary, "SELECT txid_snapshot_xmax(txid_current_snapshot())")
    time.sleep(3)  # the last reload of a new cluster
    before = next_id()
    assert [next_id() for _ in range(3)] == [before] * 3
    psql(primary, "SELECT pg_reload_conf()")
    system.wait_until(lambda: next_id() == before + 1, 20, "one probe")
    assert psql(primary, "SELECT count(*) FROM pg_logical_slot_get_changes('consumer', NULL, NULL)") == 0
    psql(primary, "SELECT pg_drop_replication_slot('consumer')")


def test_no_writes_are_promised_while_no_standby_would_confirm_them(herd):
    primary = herd.leader()
    receivers = [pid for node in herd.replicas() for pid in node.find(": walreceiver")]
    system.send(receivers, signal.SIGSTOP)
    try:
        psql(primary, "SELECT pg_reload_conf()")
        system.wait_until(lambda: "no commit has been acknowledged" in herd.ctl("status").stdout, 20, lambda: herd.ctl("status").stdout)
    finally:
        system.send(receivers, signal.SIGCONT)
    system.wait_until(lambda: "possible on " in herd.ctl("status").stdout, 20, lambda: herd.ctl("status").stdout)


@pytest.fixture
def alone(build):
    with Herd(build, size=1, scope="alone", fsync="off", bare=True) as herd:
        herd.start(90)
        yield herd


@pytest.mark.parametrize("age, code", [(600_000_000, "transaction_ids_old"), (2_147_000_000, "transaction_ids_used_up")])
def test_old_transaction_ids_are_named_with_their_database(alone, age, code):
    node = alone.leader()
    psql(node, f"UPDATE pg_database SET datfrozenxid = ((txid_current() - {age} + 4294967296) % 4294967296)::text::xid WHERE datname = 'template0'")
    assert "database template0" in await_cause(alone, code)
    assert ("possible on " in alone.ctl("status").stdout) == (code == "transaction_ids_old")
    metric = re.compile(r"^matriarch_transaction_id_age\S* (\S+)", re.M)
    system.wait_until(lambda: any(float(value) >= age for value in metric.findall(node.get("/metrics")[1])), 20, "the metric shows it")


def test_crashes_of_a_process_are_events_and_then_a_finding(alone):
    node = alone.leader()
    for count in range(1, 4):
        os.kill(node.find(": background writer")[0], signal.SIGKILL)
        system.wait_until(lambda: alone.ctl("events", "--json").stdout.count("process_crashed") == count, 20, lambda: alone.ctl("events").stdout)
    assert "3 times" in await_cause(alone, "repeated_crashes")
