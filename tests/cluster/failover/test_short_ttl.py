"""A ttl that only a cluster without Patroni may have."""
import json

import pytest
from herd import system
from herd.etcd import EtcdHerd


@pytest.mark.long
def test_an_adjustment_is_said_when_it_happens(build):
    with EtcdHerd(build, size=1, servers=1, dynamic={"ttl": 6, "loop_wait": 1, "retry_timeout": 2}) as herd:
        node = herd.nodes[0]
        herd.start()
        node.stop()
        herd.start()
        herd.wait_for_lease_of(6)
        assert "adjusting" not in node.log.read_text()
        herd.etcd.put(herd.path("members/guest"), json.dumps({"version": "4.0.0", "state": "stopped"}))
        herd.wait_for_lease_of(20)
        system.wait_until(lambda: node.log.read_text().count("while a member runs Patroni: ttl 6 can't be smaller than 20") == 1, 10, node.tail)
