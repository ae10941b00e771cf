"""A cluster whose state is in Consul."""
import pytest
from herd import system
from herd.consul import ConsulHerd
from herd.days import fail_over_both_ways, hand_over_both_ways, live_through_its_days
from herd.patroni import ConsulSite
from herd.watch import Watch
from herd.writer import prepare

TIMING = {"ttl": 20, "loop_wait": 2, "retry_timeout": 3}


def is_known_as_primary(herd, node):
    return herd.primaries_in_catalogue() == [node.postgres_port]


def test_a_cluster_lives_through_its_days(build):
    def is_in_catalogue(node):
        system.wait_until(lambda: is_known_as_primary(herd, node), 20, lambda: f"the primary is in the catalogue, which has {herd.primaries_in_catalogue()}")

    with ConsulHerd(build, scope="days", dynamic=TIMING | {"synchronous_mode": True}) as herd:
        # Consul ends a session between once and twice its ttl after the last renewal; it has half of ours.
        live_through_its_days(herd, herd.consul, is_in_catalogue)
        herd.configure(maximum_lag_on_failover=2000000)
        listed = system.run([*system.unprivileged(), str(herd.programs / "matriarch"), "-d", f"consul://127.0.0.1:{herd.consul.port}", "list", herd.scope])
        assert listed.stdout.count("streaming") == 2, listed.stdout + listed.stderr


@pytest.mark.long
@pytest.mark.stores
def test_a_failed_health_check_takes_the_lease_away(build):
    """Consul ends the session at once, while its holder still counts on it."""
    with ConsulHerd(build, scope="checked", dynamic=TIMING | {"synchronous_mode": False}) as herd:
        for node in herd.nodes:
            herd.consul.request("PUT", "agent/check/register", {"Name": f"host-{node.name}", "TTL": "1h", "Status": "passing"})
            node.extra = {"consul": {"checks": [f"host-{node.name}"]}}
        herd.start(90)
        leader = herd.leader()
        prepare(leader)
        with Watch(herd) as watch:
            herd.consul.request("PUT", f"agent/check/fail/host-{leader.name}")
            herd.wait_leader(60, other_than=leader)
            assert not leader.postmaster_is_primary()
            assert f"host-{leader.name}" in leader.log.read_text()
            herd.consul.request("PUT", f"agent/check/pass/host-{leader.name}")
            watch.judge()


def test_it_is_shared_with_patroni(build):
    with ConsulSite(build, runs=("patroni", "matriarch")) as site:
        hand_over_both_ways(site)


@pytest.mark.long
@pytest.mark.stores
def test_patroni_and_matriarch_replace_each_other(build):
    with ConsulSite(build, runs=("patroni", "matriarch")) as site:
        fail_over_both_ways(site)
