"""A primary that is cut off from the members, and not from its clients."""
import signal
import subprocess

import psycopg2
import pytest
from herd import system
from herd.cluster import Herd
from herd.marks import needs_root
from herd.routers import RIGHTS, VirtualIp

pytestmark = [needs_root, pytest.mark.long]
DYNAMIC = {"synchronous_mode": True, "ttl": 20, "loop_wait": 1, "retry_timeout": 3, "postgresql": {"use_pg_rewind": True},
           "matriarch": {"failover": {"takeover": True, "takeover_after": "1300ms"}}}


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, dynamic=DYNAMIC, scope="cutoff", networked=True, capabilities=RIGHTS) as herd:
        VirtualIp(herd, f"{herd.network.prefix}.100", 24)
        herd.start(90)
        yield herd


def neighbours(nodes, verb, *words):
    """With a card that nobody has, they hear nothing of each other."""
    for node in nodes:
        for other in set(nodes) - {node}:
            subprocess.run([*node.place.command_prefix, "ip", "neigh", verb, other.host, *words, "dev", "eth0"], check=True)


def cut_off(herd, groups):
    leader = herd.wait_healthy(90)
    system.wait_until(herd.offers_takeover, 60, "a take-over is offered")
    waiting, said = leader.connect(), len(leader.log.read_text())
    for nodes in groups:
        neighbours(nodes, "replace", "lladdr", "02:00:00:00:ff:ff")
    with pytest.raises(psycopg2.OperationalError):
        waiting.cursor().execute("CREATE TABLE unconfirmed ()")
    system.wait_until(lambda: "PostgreSQL has exited" in leader.log.read_text()[said:], 10, "its server has stopped")
    assert "[cut-off]" in leader.log.read_text()[said:]
    return leader, said


def test_it_ends_its_sessions_and_leaves_the_virtual_ip_to_its_successor(herd):
    old = herd.wait_healthy(90)
    pairs = [(old, other) for other in herd.replicas()]
    _, said = cut_off(herd, pairs)
    system.wait_until(lambda: "read-only-without-store" in old.log.read_text()[said:], 30, "its lease has ended")
    assert "eth0: set" not in old.log.read_text()[said:]
    for pair in pairs:
        neighbours(pair, "del")
    assert herd.wait_healthy(90) is not old


def test_if_nobody_has_taken_over_the_cluster_serves_again_by_itself(herd):
    cut_off(herd, [herd.nodes])
    neighbours(herd.nodes, "del")
    assert herd.wait_healthy(90).query("CREATE TABLE again (); SELECT 1") == [(1,)]


def test_an_agent_that_starts_meanwhile_does_not_take_the_virtual_ip_back(herd):
    old = herd.wait_healthy(90)
    system.wait_until(herd.offers_takeover, 60, "a take-over is offered")
    pairs, said, others = [(old, other) for other in herd.replicas()], len(old.log.read_text()), herd.replicas()
    for pair in pairs:
        neighbours(pair, "replace", "lladdr", "02:00:00:00:ff:ff")
    system.wait_until(lambda: "eth0: removed" in old.log.read_text()[said:], 10, "it doubts")
    system.send(old.agent(), signal.SIGKILL)
    system.wait_until(lambda: any(node.is_leader() for node in others), 15, "another leads")
    for pair in pairs:
        neighbours(pair, "del")
    assert herd.wait_healthy(90) is not old
    assert "[deposed]" in old.log.read_text()[said:] and "eth0: set" not in old.log.read_text()[said:]
