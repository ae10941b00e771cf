"""Routers follow a take-over, without a wait for the old lease. bench/applications measures how soon."""
import contextlib
import time

import pytest
from herd import system
from herd.cluster import Herd
from herd.hosts import DYNAMIC, takeover_settings
from herd.marks import needs_root
from herd.routers import RIGHTS, Client, Haproxy, Pgbouncer, VirtualIp, cut, first_after, kill
from herd.writer import lost_writes, prepare

pytestmark = [needs_root, pytest.mark.long]


@pytest.fixture(scope="module")
def address(build):
    with Herd(build, dynamic=DYNAMIC | takeover_settings() | {"ttl": 120}, scope="quick", networked=True, capabilities=RIGHTS) as herd:
        way = VirtualIp(herd, f"{herd.network.prefix}.100", 24)
        herd.start(90)
        prepare(herd.leader())
        yield way


def write_through(herd, way, fault):
    leader = herd.wait_healthy(90)
    system.wait_until(herd.offers_takeover, 60, "a take-over is offered")
    timeline = leader.status()["timeline"]
    with Client(way, first_id=time.monotonic_ns(), pause_s=0.01) as client:
        client.wait_for_acks(50, 30)
        _, make_good = fault(herd, leader, way)
        try:
            system.wait_until(lambda: first_after([client], timeline), 20, "a commit on the new primary")
        finally:
            make_good()
    assert lost_writes([client], herd.wait_healthy(90)) == []


@pytest.mark.parametrize("fault", [kill, cut])
@pytest.mark.parametrize("router", [Haproxy, Pgbouncer, VirtualIp])
def test_writes_return_before_the_lease_would_end(address, router, fault):
    with contextlib.nullcontext(address) if router is VirtualIp else router(address.herd) as way:
        write_through(address.herd, way, fault)
