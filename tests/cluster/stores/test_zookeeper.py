"""A cluster whose state is in ZooKeeper."""
import time

import pytest
from herd import system
from herd.days import fail_over_both_ways, hand_over_both_ways, live_through_its_days
from herd.patroni import ZooKeeperSite
from herd.writer import Writer, lost_writes, prepare, two_writers
from herd.zookeeper import ZooKeeperHerd

TIMING = {"ttl": 20, "loop_wait": 2, "retry_timeout": 3}


def command(herd, *arguments):
    done = system.run([*system.unprivileged(), str(herd.programs / "matriarch"), "-d", f"zookeeper://{herd.zookeeper.hosts[0]}", *arguments])
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_a_cluster_lives_through_its_days(build):
    with ZooKeeperHerd(build, scope="days", dynamic=TIMING | {"synchronous_mode": True}) as herd:
        live_through_its_days(herd, herd.zookeeper)  # a session ends after its ttl and up to a tick
        herd.configure(maximum_lag_on_failover=2000000)
        assert command(herd, "list", herd.scope).count("streaming") == 2


def test_it_is_shared_with_patroni(build):
    with ZooKeeperSite(build, runs=("patroni", "matriarch")) as site:
        hand_over_both_ways(site)


@pytest.mark.long
@pytest.mark.stores
def test_patroni_and_matriarch_replace_each_other(build):
    with ZooKeeperSite(build, runs=("patroni", "matriarch")) as site:
        fail_over_both_ways(site)


@pytest.mark.long
def test_any_server_may_be_lost(build):
    with ZooKeeperHerd(build, scope="three", zookeepers=3, dynamic=TIMING) as herd:
        herd.start(90)
        primary = herd.leader()
        prepare(primary)
        with Writer(herd.nodes) as writer:
            writer.wait_for_acks(100)
            for which in (herd.zookeeper.leader, lambda: (herd.zookeeper.leader() + 1) % 3):
                herd.zookeeper.kill(which())
                time.sleep(25)  # longer than a session lasts
                assert herd.leader() is primary
                herd.zookeeper.start()
        assert two_writers([writer]) == []
        assert lost_writes([writer], primary) == []
