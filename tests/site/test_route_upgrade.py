"""Routers that version 0.4.0 has set up, through the steps of CHANGELOG.md. In this order."""
import json
import shutil

import pytest
from base_system import packages_of
from cluster import Cluster
from hosts import Site
from manual import until
from ways_in import POOLED, answer, causes, route, wait_for

pytestmark = pytest.mark.long
DSN, SET = f"{POOLED} dbname=postgres", "SET search_path = other"


@pytest.fixture(scope="module")
def installed_site():
    with Site() as site:
        site.install(packages_of("21e7e9f5"))
        shutil.copy(next(packages_of(None).glob("matriarch_*.deb")), site.shared / "new.deb")
        yield site


@pytest.fixture(scope="module")
def cluster(site):
    return Cluster(site.begin("db1", "db2", "db3"))


@pytest.fixture(scope="module")
def gate(cluster):
    [host] = cluster.site.begin("app")
    for program in ("pgbouncer", "haproxy"):
        route(host, cluster, program)
    return host


@pytest.fixture(scope="module")
def stranger(cluster):
    cluster.type("matriarch hba add --force --first 'host all all 10.0.0.21/32 reject'")
    return cluster.site.begin("warehouse")[0]


def test_they_serve_on_and_are_a_risk(cluster, gate, stranger):
    for host in (*cluster.hosts, gate):
        host.type("dpkg --install /src/new.deb")
    until(lambda: {"pool_unguarded", "router_bypasses_hba", "router_outdated"} <= set(causes(cluster)), 40, lambda: causes(cluster))
    assert [answer(stranger, f"{DSN} port={port}") for port in (6432, 5000)] == ["f", "f"], "the risk is real"
    assert gate.type(f"psql -Atq -c '{SET}' -c 'SHOW search_path' -c 'RESET ALL' '{DSN}'") == "other\n", "no reset without the guard"


def test_route_names_whom_it_would_exclude_and_keeps_the_pool(cluster, gate, stranger):
    stranger.serve("present", f"psql -c 'SELECT pg_sleep(300)' '{DSN}'")
    until(lambda: "10.0.0.21" in gate.type("ss -tn sport :6432"), 10, "it is in")
    said = route(gate, cluster, "pgbouncer 2>&1", may_fail=True, answers="n\n")
    assert "10.0.0.21, which is connected now" in said and "nothing was changed" in said and answer(stranger, DSN) == "f"
    assert "reports RISK until you fix this" in route(gate, cluster, "pgbouncer 2>&1", answers="y\n")
    route(gate, cluster, "haproxy --force")
    assert "f" not in [answer(stranger, f"{DSN} port={port}") for port in (6432, 5000)]
    assert [way.get("pool") for way in json.loads(cluster.type("matriarch route --json"))["ways_in"] if way["port"] == 6432] == ["transaction"]
    until(lambda: {"pool_unguarded", "router_bypasses_hba", "router_outdated"} & set(causes(cluster)) == {"pool_unguarded"}, 40, lambda: causes(cluster))


def test_reset_and_guard_come_together_with_the_servers_restart(cluster, gate):
    cluster.type("matriarch rolling-restart --force")
    until(lambda: "use the session pool" in answer(gate, DSN, SET), 20, "the guard is there")
    assert "server_reset_query_always|1" in gate.type("matriarch route console 'SHOW CONFIG' | tr -d ' '", quiet=True)
    wait_for(cluster)


def test_one_command_makes_it_a_pool_of_sessions(cluster, gate):
    assert "port=6432" in route(gate, cluster, "pgbouncer --pool session")
    assert gate.type(f"psql -Atq -c '{SET}' -c 'SHOW search_path' '{DSN}'") == "other\n"
    assert answer(gate, DSN, "SHOW search_path") != "other"
    wait_for(cluster)
