"""When the package refuses to replace a running 0.4.0, and when it must not. In this order."""
import shutil

import pytest
from base_system import packages_of
from cluster import Cluster
from hosts import Site
from manual import until
from ways_in import route

pytestmark = pytest.mark.long
INSTALL = "dpkg --install /src/new.deb 2>&1"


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
    route(host, cluster, "haproxy")
    return host


def is_old(host):
    return host.type("matriarch --version").startswith("matriarch 0.4.")


def refusal(host):
    said = host.type(f"! {INSTALL}")
    assert is_old(host) and "nothing was installed" in said
    assert host.type("dpkg-query --show --showformat '${Status}' matriarch") == "install ok installed"
    return said


def test_it_refuses_beside_a_router_of_the_release_before(cluster, gate):
    """That has no edition in the list."""
    cluster.type("matriarch edit-config --force -s matriarch.routers.app-haproxy.edition=null")
    for host in (cluster.hosts[0], gate):
        assert "routers are older than 0.4.0: app-haproxy." in refusal(host)
    cluster.type("matriarch edit-config --force -s matriarch.routers.app-haproxy.edition=1")
    assert "routers are older than 0.4.0: app-haproxy." in refusal(gate)
    route(gate, cluster, "haproxy")


def test_it_refuses_while_an_operation_is_unfinished(cluster, gate):
    host = cluster.hosts[0]
    host.serve("restart", "matriarch rolling-restart --force")
    until(lambda: "is at" in host.type("matriarch operation"), 20, "it has begun", every_s=0.1)
    host.type("matriarch operation stop")
    for one in (host, gate):
        assert "an operation is unfinished" in (said := refusal(one)) and "rolling-restart" in said


def test_the_variable_overrules_that(cluster):
    host = cluster.hosts[0]
    host.type(INSTALL, MATRIARCH_INSTALL_ANYWAY="1")
    assert not is_old(host)
    host.type("matriarch operation resume")
    cluster.settle()


def test_it_installs_where_nothing_is_in_the_way(cluster, gate):
    """Neither a pooler that was removed while a member was down, nor a variable of root's."""
    cluster.type("matriarch edit-config --force -s 'matriarch.routers.gone-pgbouncer={program: pgbouncer, leaving: {host: gone, port: 6432}}'")
    assert "matriarch:" not in gate.type(INSTALL, PATRONI_SCOPE="another")
    assert not is_old(gate)


def test_it_installs_where_the_cluster_does_not_answer(cluster):
    first, second, third = cluster.hosts
    first.cut_power()
    second.type("systemctl stop matriarch@main")
    assert "could not query the cluster" in third.type(INSTALL)
    assert not is_old(third)


def test_it_asks_nothing_where_nothing_runs(cluster):
    stopped = cluster.hosts[1]
    assert "could not query the cluster" not in stopped.type(INSTALL)
    assert not is_old(stopped)
