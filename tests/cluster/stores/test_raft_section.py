"""Patroni's section `raft` has no key for the store's client port."""
import json

import pytest
from herd.cluster import Herd


class RaftHerd(Herd):
    def store_section(self, node):
        partners = [f"127.0.0.1:{other.raft_port}" for other in self.nodes if other is not node]
        return {"raft": {"self_addr": f"127.0.0.1:{node.raft_port}", "partner_addrs": partners, "password": self.secret}}


@pytest.mark.long
def test_nodes_and_clusters_share_a_host(build):
    with RaftHerd(build, scope="first", dynamic={"ttl": 10}) as first, RaftHerd(build, size=1, scope="second", dynamic={"ttl": 10}) as second:
        for herd in (first, second):
            herd.start(90)
            for node in herd.nodes:
                assert len(json.loads(herd.ctl("list", "-f", "json", node=node).stdout)) == len(herd.nodes)
        second.nodes[0].stop()
        assert second.ctl("store", "status", node=second.nodes[0]).returncode != 0, "it has reached the store of the other cluster"
