"""What a quiet cluster asks of its store, and how long the loss of the primary's host takes."""
import time

import pytest
from herd.stores import GuardedEmbedded, every_store
from herd.writer import Writer, lost_writes, prepare, two_writers

pytestmark = [pytest.mark.long, pytest.mark.stores]
TTL_S = 20  # the least that every store has
SETTLED_S = 20  # PostgreSQL writes its last record up to 15 s after a change, and the nodes publish that position


def requests_a_minute(herd):
    time.sleep(SETTLED_S)
    before = herd.requests()
    time.sleep(60)
    return herd.requests() - before


def failover_s(herd):
    leader = herd.leader()
    with Writer(herd.nodes, pause_s=0.02, again_after_s=0.2, first_id=time.monotonic_ns()) as writer:
        writer.wait_for_acks(20, 30)
        killed_at = leader.kill_everything()
        writer.wait_for_acks(20, 3 * TTL_S)
    leader.start()
    assert lost_writes([writer], herd.wait_healthy(120)) == [] and two_writers([writer]) == []
    return writer.gap_after(killed_at)


@pytest.mark.parametrize("kind", every_store("figures"))
def test_at_rest_and_in_a_failover(build, kind):
    with kind(build, dynamic={"ttl": TTL_S, "loop_wait": 10, "retry_timeout": 5}, in_clear=True) as herd:
        herd.start()
        if kind is not GuardedEmbedded:  # it asks no other server
            requests = requests_a_minute(herd)
            print(f"three quiet nodes: {requests} requests a minute")
            assert 20 < requests < 300
        prepare(herd.leader())
        gaps = sorted(failover_s(herd) for _ in range(3))
        print(f"ttl {TTL_S} s: writes again after {', '.join(f'{gap:.1f}' for gap in gaps)} s")
        assert gaps[-1] < TTL_S + 8
