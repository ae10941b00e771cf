"""Every mode of replication under a steady writer and three faults a minute: never two writers, nothing lost that was promised, and healed each time.

MATRIARCH_SOAK_MINUTES (20) for each mode; MATRIARCH_SOAK_SEED repeats the order of the faults.
"""
import os
import random
import signal
import statistics
import time

import pytest
from herd import system
from herd.cluster import Herd
from herd.watch import Watch
from herd.writer import Writer, lost_writes, prepare, two_writers

pytestmark = [pytest.mark.long, pytest.mark.soak, pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces need root")]

MINUTES = float(os.environ.get("MATRIARCH_SOAK_MINUTES", "20"))
FAULT_EVERY_S = 20
MODES = {
    "async": {"synchronous_mode": False},
    "sync": {"synchronous_mode": True},
    "strict": {"synchronous_mode": True, "synchronous_mode_strict": True},
    "quorum of 1": {"synchronous_mode": "quorum"},
    "quorum of 2": {"synchronous_mode": "quorum", "synchronous_node_count": 2},
}


# ---- faults: each strikes one node and returns what ends it ----

def power_loss(herd, node):
    node.kill_everything()
    return node.start


def killed_postmaster(herd, node):
    system.send([node.postmaster()], signal.SIGKILL)
    return lambda: None


def killed_agent(herd, node):
    system.send(node.agent(), signal.SIGKILL)
    return lambda: None


def hung_agent(herd, node):
    pids = node.agent()
    system.send(pids, signal.SIGSTOP)
    return lambda: system.send(pids, signal.SIGCONT)


def suspended_node(herd, node):
    pids = system.freeze_family(node.process.pid)
    return lambda: system.send(reversed(pids), signal.SIGCONT)


def cut_off(herd, node):
    node.place.cut()
    return node.place.mend


def words_lost(herd, node):
    node.place.cut(inbound=False)
    return node.place.mend


def switchover(herd, node):
    """May be refused while the cluster is busy: then it was no fault, but an operator's attempt."""
    herd.ctl("switchover", herd.scope, "--leader", herd.leader().name, "--candidate", herd.candidate().name, "--force", timeout=60)
    return lambda: None


FAULTS = (power_loss, killed_postmaster, killed_agent, hung_agent, cut_off, words_lost, switchover)


def faults_of(mode):
    """An asynchronous primary that wakes up may send what it had on its way: that is known, and would be taken for a second writer."""
    return FAULTS if mode == "async" else (*FAULTS, suspended_node)


def strike(herd, watch, fault, chance):
    """One fault, half of them on the primary; returns how long the cluster took to be whole again after its end."""
    leader = herd.leader()
    node = leader if chance.random() < 0.5 else chance.choice([node for node in herd.nodes if node is not leader])
    end = fault(herd, node)
    time.sleep(chance.uniform(0.5, 6))
    end()
    ended = time.monotonic()
    watch.client.wait_for_acks(20, 60)
    herd.wait_healthy(90)
    return time.monotonic() - ended


@pytest.mark.parametrize("mode", MODES)
def test_nothing_promised_is_lost(build, mode):
    seed = int(os.environ.get("MATRIARCH_SOAK_SEED", time.time_ns() % 10**6))
    chance = random.Random(seed)
    print(f"seed {seed}")
    with Herd(build, size=4 if mode == "quorum of 2" else 3, dynamic=MODES[mode], scope="soak", networked=True) as herd:
        herd.start(90)
        prepare(herd.leader())
        struck, healed = [], []
        with Watch(herd, beside=herd.nodes) as watch:
            end = time.monotonic() + MINUTES * 60
            while time.monotonic() < end:
                next_one = time.monotonic() + FAULT_EVERY_S
                fault = chance.choice(faults_of(mode))
                struck.append(fault.__name__)
                healed.append(strike(herd, watch, fault, chance))
                time.sleep(max(0, next_one - time.monotonic()))
            watch.heal()
        lost = lost_writes(watch.writers, herd.leader())
        acks = sum(len(writer.acks) for writer in watch.writers)
        silences = [later - earlier for earlier, later in watch.client.silences(0.5)]
        print(f"{mode}: {acks} commits, {len(struck)} faults ({', '.join(f'{name} {struck.count(name)}' for name in sorted(set(struck)))}), lost {len(lost)}; "
              f"whole again after: median {statistics.median(healed):.1f} s, longest {max(healed):.1f} s; longest silence for the client {max(silences, default=0):.1f} s")
        assert len(struck) >= 2 * MINUTES and acks > 1000 * MINUTES, "less happened than was planned"
        assert two_writers(watch.writers) == []
        assert lost == [] or mode == "async"


def test_memory_stays_flat(build):
    """What otherwise happens in weeks, on processes that are never restarted: their memory is the same in the middle and at the end."""
    # The history in the store grows by a line for each change of primary, unless it is told not to.
    with Herd(build, dynamic={"synchronous_mode": True, "max_timelines_history": 10}, scope="flat") as herd:
        herd.start(90)
        prepare(herd.leader())
        pids = {pid for node in herd.nodes for pid in node.own_memory()}
        for _ in range(220):  # an agent keeps its last 1,000 events, and a switchover makes five
            switchover(herd, None)
            herd.wait_healthy(60)
        sizes, requests, handovers = [], 0, 0
        with Writer(herd.nodes, pause_s=0.002):
            began = time.monotonic()
            while time.monotonic() < began + MINUTES * 60:
                round_ends = time.monotonic() + 20
                while time.monotonic() < round_ends:
                    for node in herd.nodes:
                        for path in ("/patroni", "/cluster", "/metrics", "/matriarch/status", "/history", "/config"):
                            node.get(path)
                            requests += 1
                switchover(herd, None)
                herd.wait_healthy(60)
                handovers += 1
                sizes.append({pid: size for node in herd.nodes for pid, size in node.own_memory().items()})
        assert set(sizes[-1]) == pids, "a process was restarted"
        half = sizes[len(sizes) // 2 - 1]
        growth = {pid: sizes[-1][pid] - half[pid] for pid in pids}
        print(f"{requests} requests, {handovers} switchovers; largest process {max(sizes[-1].values()) / 2**20:.1f} MB, "
              f"grown most in the second half: {max(growth.values()) / 1024:.0f} KB")
        assert requests > 1000 * MINUTES and handovers > MINUTES, "less happened than was planned"
        assert max(growth.values()) < 512 * 1024
