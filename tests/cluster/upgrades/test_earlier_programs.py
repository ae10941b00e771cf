"""What the released programs stored opens in these, and the other way round: a cluster goes from one to the other and back, node by node,
while clients write."""
import itertools
import json
import signal
import tempfile
import time
from pathlib import Path

import pytest
from herd import system
from herd.cluster import Herd
from herd.etcd import EtcdHerd
from herd.watch import Watch
from herd.writer import prepare

pytestmark = [pytest.mark.long, pytest.mark.earlier]

SETTINGS = {"ttl": 4, "maximum_lag_on_failover": 2097152, "synchronous_mode": True, "member_slots_ttl": "10min"}
BETWEEN_NODES_S = SETTINGS["ttl"] + 1  # what a node has left in the store is gone by then, unless it takes part again


def pytest_generate_tests(metafunc):
    metafunc.parametrize("earlier", metafunc.config.getoption("--earlier") or [""], indirect=True)


@pytest.fixture
def earlier(request):
    assert request.param, "give the directories of the earlier programs: --earlier DIRECTORY for each (scripts/build-commit makes them)"
    return Path(request.param)


def change_programs(herd, node, programs):
    """With a restart of the service: the primary gives way first."""
    if node.is_leader():
        assert herd.ctl("switchover", herd.scope, "--leader", node.name, "--candidate", herd.candidate().name, "--force").returncode == 0
        herd.wait_leader(30, other_than=node)
        herd.wait_healthy(60)
    node.stop()
    node.programs = programs
    node.start()
    herd.wait_healthy(90)


def what_is_kept(herd):
    leader = herd.leader()
    return {
        "configuration": json.loads(leader.get("/config")[1]),
        "system": leader.status()["database_system_identifier"],
        "rows": leader.query("SELECT count(*) FROM kept")[0][0],
    }


@pytest.mark.parametrize("kind", [Herd, EtcdHerd])
def test_a_cluster_goes_over_and_comes_back(build, earlier, kind):
    with kind(earlier, scope="promise", dynamic=SETTINGS | ({} if kind is Herd else {"ttl": 20, "loop_wait": 1, "retry_timeout": 3})) as herd:
        herd.start(120)
        before = herd.programs
        now = system.copy_programs(build, herd.work / "now")
        prepare(herd.leader())
        connection = herd.leader().connect()
        connection.cursor().execute("CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id")
        connection.close()
        first = what_is_kept(herd)
        timelines = herd.leader().status()["timeline"]
        with Watch(herd) as watch:
            for programs in (now, before):
                for node in sorted(herd.nodes, key=lambda node: node.is_leader()):  # the primary last
                    change_programs(herd, node, programs)
                assert what_is_kept(herd) == first
            watch.judge(nothing_may_be_lost=True)
        assert herd.leader().status()["timeline"] > timelines, "nobody gave way"
        history = json.loads(herd.leader().get("/history")[1])
        assert len(history) == herd.leader().status()["timeline"] - 1


def upgrade_in_place(node, build):
    """As the package does it: PostgreSQL goes on, and the programs are replaced one by one."""
    def is_new(pids, program):
        try:
            return any(Path(f"/proc/{pid}/exe").readlink() == node.programs / program for pid in pids)
        except (FileNotFoundError, ProcessLookupError):  # the old one has just ended
            return False

    for program in node.programs.iterdir():
        program.unlink()
    system.copy_programs(build, node.programs)
    system.send([node.guardian()], signal.SIGUSR2)
    system.wait_until(lambda: is_new([node.guardian()], "matriarch-guardian"), 20, f"the new guardian of {node.name}")
    for role in (node.store, node.agent):
        system.send(role(), signal.SIGKILL)
        system.wait_until(lambda: is_new(role(), "matriarch") and is_whole(node.herd), 30, lambda: f"{node.name} is back{node.herd.diagnosis}")


def is_whole(herd):
    return all(len(node.members()) == 3 and herd.ctl("store", "status", node=node).returncode == 0 for node in herd.nodes)


@pytest.fixture
def in_memory():
    with tempfile.TemporaryDirectory(dir="/dev/shm") as directory:
        Path(directory).chmod(0o755)
        yield Path(directory)


@pytest.mark.parametrize("order", itertools.permutations(["primary", "synchronous", "other"]), ids="-".join)
def test_nodes_are_upgraded_in_any_order(build, earlier, order, in_memory):
    with Herd(earlier, scope="order", dynamic=SETTINGS) as herd:
        for node in herd.nodes:
            node.programs = system.copy_programs(earlier, node.directory / "bin")
            # The first release writes each renewal of a lease to the disk, which the clusters of other tests keep busy.
            node.extra["embedded"] = {"data_dir": str(system.owned_directory(in_memory / node.name) / "consensus")}
        herd.start(120)
        nodes = {"primary": herd.leader(), "synchronous": herd.candidate()}
        nodes["other"] = next(node for node in herd.nodes if node not in nodes.values())
        postmasters = [node.postmaster() for node in herd.nodes]
        prepare(nodes["primary"])
        with Watch(herd) as watch:
            for role in order:
                upgrade_in_place(nodes[role], build)
                end = time.monotonic() + BETWEEN_NODES_S
                while time.monotonic() < end:
                    watch.client.wait_for_acks(10)
                system.wait_until(lambda: is_whole(herd), 10, lambda: f"all three take part after the upgrade of {role}{herd.diagnosis}")
            watch.judge(nothing_may_be_lost=True)
        assert herd.leader() is nodes["primary"]
        assert [node.postmaster() for node in herd.nodes] == postmasters
        system.wait_until(lambda: herd.ctl("status").returncode == 0, 20, lambda: herd.ctl("status").stdout)
