"""What a node may find in the store when it starts."""
import pytest
from herd.etcd import EtcdHerd

pytestmark = pytest.mark.smoke


@pytest.fixture(scope="module")
def herd(build):
    with EtcdHerd(build, servers=1, size=2, scope="start", dynamic={"ttl": 20, "loop_wait": 2, "retry_timeout": 3}) as herd:
        herd.start(90)
        yield herd


def test_another_node_under_its_name(herd):
    leader, [copy] = herd.leader(), herd.replicas()
    copy.stop()
    copy.extra = {"name": leader.name}
    code, said = copy.run_to_its_end()
    copy.extra = {}
    copy.start()
    assert code == 1 and f"CRITICAL: Can't start; there is already a node named '{leader.name}' running" in said
    assert herd.wait_healthy(60) is leader


def test_14_megabytes_of_others_below_the_scope(herd):
    leader, [standby] = herd.leader(), herd.replicas()
    standby.stop()
    for number in range(14):
        herd.etcd.put(herd.path(f"others/{number}"), "x" * 1_000_000)
    standby.start()
    assert herd.wait_healthy(60) is leader
