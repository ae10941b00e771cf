"""Memory stays flat under requests and switchovers, for MATRIARCH_SOAK_MINUTES (20)."""
import os
import time

import pytest
from herd.cluster import Herd
from herd.writer import Writer, prepare

pytestmark = [pytest.mark.long, pytest.mark.endurance]

MINUTES = float(os.environ.get("MATRIARCH_SOAK_MINUTES", "20"))


def switchover(herd):
    herd.ctl("switchover", herd.scope, "--leader", herd.leader().name, "--candidate", herd.candidate().name, "--force", timeout=60)


def test_memory_stays_flat(build):
    """What otherwise happens in weeks, on processes that are never restarted: their memory is the same in the middle and at the end."""
    # The history in the store grows by a line for each change of primary, unless it is told not to.
    with Herd(build, dynamic={"synchronous_mode": True, "max_timelines_history": 10}, scope="flat") as herd:
        herd.start(90)
        prepare(herd.leader())
        pids = {pid for node in herd.nodes for pid in node.own_memory()}
        for _ in range(220):  # an agent keeps its last 1,000 events, and a switchover makes five
            switchover(herd)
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
                switchover(herd)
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
