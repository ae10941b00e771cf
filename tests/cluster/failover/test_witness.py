"""Two nodes with PostgreSQL and a witness: the loss of any one of the three is survived."""
import re

import pytest
from herd import system
from herd.witness import WitnessedHerd
from herd.writer import Writer, lost_writes, prepare, two_writers

pytestmark = pytest.mark.smoke


@pytest.fixture(scope="module")
def herd(build):
    # Who is lost may lead Raft, and an election on a busy disk may outlast the default ttl.
    with WitnessedHerd(build, dynamic={"synchronous_mode": True, "ttl": 5}, scope="witnessed") as herd:
        herd.start(90)
        prepare(herd.leader())
        yield herd


@pytest.mark.parametrize("victim", ["primary", "standby", "witness"])
def test_loss_of_any_one(herd, victim):
    leader = herd.leader()
    lost = {"primary": leader, "standby": herd.replicas()[0], "witness": herd.witness}[victim]
    writer = Writer(herd.nodes, first_id={"primary": 1, "standby": 10**6, "witness": 2 * 10**6}[victim])
    writer.start()
    try:
        writer.wait_for_acks(50, 30)
        lost.kill_everything()
        if victim == "primary":
            herd.wait_leader(30, other_than=leader)
        writer.wait_for_acks(100, 30)  # without it
        if victim != "primary":
            assert herd.leader() is leader
        lost.start()
        herd.wait_healthy(90)
        system.wait_until(lambda: herd.ctl("store", "status", node=herd.leader()).returncode == 0, 20, "all three vote again")
        writer.wait_for_acks(50, 30)
    finally:
        writer.stop()
    assert two_writers([writer]) == []
    assert lost_writes([writer], herd.leader()) == []


def test_the_witness_runs_no_postgres(herd):
    pids = system.family(herd.witness.process.pid)
    assert not [pid for pid in pids if "postgres" in system.command_line(pid).split(" ")[0] or "matriarch agent" in system.command_line(pid)]
    status = herd.ctl("store", "status", node=herd.nodes[0]).stdout
    assert re.search(rf"{herd.witness.name}\b.*witness", status), status
