"""Routers keep up with a take-over."""
import contextlib
import statistics
import time

import pytest
from herd import system
from herd.cluster import Herd
from herd.hosts import DYNAMIC, takeover_settings
from herd.routers import Client, Haproxy, Pgbouncer
from herd.writer import lost_writes, prepare
from test_routing import Direct, cut, first_after, kill, needs_root
from test_virtual_ip import RIGHTS, VirtualIp

pytestmark = [needs_root, pytest.mark.long, pytest.mark.alone]
ROUNDS = 3


@pytest.fixture(scope="module")
def address(build):
    with Herd(build, dynamic=DYNAMIC | takeover_settings(), scope="quick", networked=True, capabilities=RIGHTS) as herd:
        way = VirtualIp(herd, f"{herd.network.prefix}.100", 24)
        herd.start(90)
        prepare(herd.leader())
        yield way


def delay_behind_direct(herd, way, fault):
    leader = herd.wait_healthy(90)
    system.wait_until(herd.offers_takeover, 60, "a take-over is offered")
    timeline = leader.status()["timeline"]
    with Direct(herd) as direct, Client(way, first_id=time.monotonic_ns(), pause_s=0.01) as client:
        client.wait_for_acks(50, 30)
        _, make_good = fault(herd, leader, way)
        try:
            found = system.wait_until(lambda: first_after([client], timeline), 20, "a commit on the new primary")
            served = system.wait_until(lambda: first_after(direct.writers, timeline), 20, "a direct one")
        finally:
            make_good()
    assert lost_writes([client], herd.wait_healthy(90)) == []
    return max(0, found - served)


@pytest.mark.parametrize("fault", [kill, cut])
@pytest.mark.parametrize("router", [Haproxy, Pgbouncer, VirtualIp])
def test_writes_return_soon_after_direct_ones(address, router, fault):
    with contextlib.nullcontext(address) if router is VirtualIp else router(address.herd) as way:
        delays = [delay_behind_direct(address.herd, way, fault) for _ in range(ROUNDS)]
    print(f"| {way.program} | {fault.__name__} | {statistics.median(delays):.2f} s ({min(delays):.2f} to {max(delays):.2f}) |")
    assert statistics.median(delays) <= 0.5
