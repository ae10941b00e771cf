"""What `create`, `route`, `drain` and `migrate` of releases before 0.4.0 have left on hosts, through the steps of CHANGELOG.md."""
import shutil

import pytest
from base_system import download_for, packages_of
from cluster import Cluster
from debian_site import BACK, MOVE, UNITS, DebianSite
from hosts import Site
from manual import join_lines, until
from ways_in import POOLED, VIP, add_virtual_ip, answer, causes, route

pytestmark = pytest.mark.long
LAST = "08c92add"  # the first with `route`, `drain` and `migrate`


@pytest.fixture
def installed_site(request):
    [new] = packages_of(None).glob("matriarch_*.deb")
    with Site() as site:
        download_for(site.layers[0], new)
        site.install(packages_of(request.param))
        shutil.copy(new, site.shared / "new.deb")
        yield site


class EarlierCluster(Cluster):
    """Today's README has commands that those releases lacked."""

    def __init__(self, hosts):
        self.hosts, self.site = hosts, hosts[0].site
        for host in hosts:
            host.type("pg_dropcluster --stop 15 main")
        for host, line in zip(hosts[1:], join_lines(hosts[0].type("matriarch create")), strict=True):
            host.type(line)
        self.settle().ask("CREATE USER app PASSWORD 'secret'; CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id; GRANT ALL ON kept TO app")


def upgrade_stopped(units, primary, routers=()):
    """`units` by host."""
    for host in (*routers, *units):
        host.type("systemctl stop 'matriarch-*-follower.service'")
    for host in sorted(units, key=lambda host: host is primary):
        host.type(f"systemctl stop {units[host]}")
    for host in (*units, *routers):
        host.type("apt-get install -qq /src/new.deb")
    for host, unit in units.items():
        host.type(f"systemctl start --no-block {unit}")


def upgrade(cluster, routers=()):
    upgrade_stopped({host: cluster.service for host in cluster.hosts}, cluster.settle(), routers)
    cluster.type("matriarch wait --for primary --for sync --timeout 120s")


@pytest.mark.parametrize("installed_site", ["fd7fe5f", "3c1e5e3"], indirect=True, scope="function")
def test_the_files_of_create_serve_and_admit_a_new_member(installed_site):
    cluster = EarlierCluster(installed_site.begin("db1", "db2", "db3"))
    upgrade(cluster)
    before = cluster.settle()
    cluster.type("matriarch switchover --force")
    assert cluster.settle() is not before
    [new] = installed_site.begin("db4")
    new.type("apt-get install -qq /src/new.deb")
    new.type(join_lines(cluster.type("matriarch invite"))[0])
    dsn = cluster.type("matriarch dsn --all").strip()
    assert answer(before, f"{dsn} user=app password=secret dbname=postgres", "INSERT INTO kept VALUES (0)") == "INSERT 0 1"
    for host in (*cluster.hosts, new):
        until(lambda: host.ask("SELECT count(*) FROM kept", may_fail=True) == "1001", 30, f"{host.name} has every row")


@pytest.mark.parametrize("installed_site", [LAST], indirect=True, scope="function")
def test_the_files_of_route_and_drain_are_taken_up(installed_site):
    cluster = EarlierCluster(installed_site.begin("db1", "db2", "db3"))
    [gate] = installed_site.begin("app")
    for program in ("pgbouncer", "haproxy"):
        route(gate, cluster, program)
    add_virtual_ip(cluster)
    drained = cluster.synchronous_standby()
    drained.type("matriarch drain")

    upgrade(cluster, [gate])
    assert drained.name in causes(cluster)["maintenance"]
    assert not drained.ask("SELECT 1", may_fail=True), "what was stopped in a maintenance stays stopped"
    drained.cut_power()
    cluster.heal()
    until(lambda: "maintenance" not in cluster.type("matriarch show-config"), 90, "the boot ends it")

    for program in ("pgbouncer", "haproxy"):
        route(gate, cluster, f"{program} --force")
    cluster.type("matriarch rolling-restart --force", limit_s=400)
    primary = cluster.settle()
    for number, way in enumerate(("port=6432", "port=5000", f"host={VIP} port=5432"), start=1001):
        until(lambda: answer(gate, f"{POOLED} dbname=postgres {way}") == "f", 30, f"{way} leads to the primary")
        assert answer(gate, f"{POOLED} dbname=postgres {way}", "INSERT INTO kept VALUES (0)") == "INSERT 0 1"
        assert primary.ask("SELECT count(*) FROM kept") == str(number)
    until(lambda: not causes(cluster), 60, lambda: causes(cluster))


@pytest.mark.parametrize("installed_site", [LAST], indirect=True, scope="function")
def test_a_migration_goes_back_and_is_finished(installed_site):
    cluster = DebianSite(installed_site)
    cluster.all_at_once(MOVE)
    cluster.primary().ask("CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id")
    upgrade_stopped({host: UNITS[host.name] for host in cluster.hosts}, cluster.primary())
    cluster.hosts[0].type("matriarch wait --for primary --for streaming=all --for sync --timeout 120s")
    assert cluster.programs() == ["matriarch"] * 3
    standby = cluster.standbys()[0]
    standby.type(BACK)
    assert cluster.programs().count("patroni") == 1
    standby.type(MOVE)
    cluster.all_at_once("matriarch migrate finish")
    for host in cluster.hosts:
        assert host.type("systemctl is-active matriarch@15-main") == "active\n"
        assert host.ask("SELECT count(*) FROM kept") == "1000"
