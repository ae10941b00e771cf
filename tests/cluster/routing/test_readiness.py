"""What a disruption budget may count on."""
import signal

import pytest
from herd import system
from herd.cluster import Herd


@pytest.mark.long
def test_a_node_whose_store_hangs_is_not_ready(build):
    with Herd(build, dynamic={"ttl": 20}) as herd:
        herd.start(90)
        for node in (herd.replicas()[0], herd.leader()):
            system.wait_until(lambda: all(one.get("/readiness")[0] == 200 for one in herd.nodes), 30, "all are ready")
            store = node.store()
            system.send(store, signal.SIGSTOP)
            assert node.get("/readiness", timeout=5)[0] == 503
            assert node.get("/liveness")[0] == 200
            system.send(store, signal.SIGCONT)
