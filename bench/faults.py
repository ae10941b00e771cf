"""One loss of the primary, as a client sees it."""
import random
import sys
import time
from typing import Any

from figures import ROOT

sys.path.insert(0, str(ROOT / "tests/cluster"))
from herd import system  # noqa: E402
from herd.client import Client  # noqa: E402

MODES = {"synchronous": True, "quorum": "quorum"}


def one_round(cluster: Any, fault: str, waits_for_lease: bool) -> float:
    """The write gap in seconds."""
    cluster.moves_store_leader = True
    primary = cluster.wait_ready()
    # The fault comes at any moment between two renewals, or two probes. A gap as long as a lease needs no fine clock.
    time.sleep(random.uniform(0, cluster.dynamic["loop_wait"] if waits_for_lease else 0.3))
    pause_s = 0.025 if waits_for_lease else 0.004
    with Client(cluster.nodes, pause_s, pause_s) as client:
        if client.wait_for_acks(50) is not primary:
            raise RuntimeError("the primary has changed without a fault")
        at = {"killed": cluster.kill, "cut": cluster.cut_off, "switchover": cluster.switch_over}[fault](primary)
        successor = client.wait_for_acks(30, 2 * cluster.dynamic["ttl"] + 60, other_than=primary)
        gap: float = client.gap_after(at)
        cluster.bring_back(primary)
        # What it confirms on its return counts too.
        system.wait_until(lambda: fault != "cut" or not primary.postmaster_is_primary(), 60, f"{primary.name} has stopped being a primary")
        if lost := client.lost(successor):
            raise RuntimeError(f"{successor.name} has LOST {len(lost)} confirmed commits, the first with id {lost[0]}")
    return gap
