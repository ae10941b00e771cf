"""docs/getting-started.md as it is written, on fresh hosts with Debian 12 and 13. In this order."""
import json

import pytest
from manual import blocks, join_lines

NAMES = ("db1", "db2", "db3")


def section(heading):
    return blocks("docs/getting-started.md", f"## {heading}\n", r"\n## ")


def in_one_shell(host, *parts, answers="y\n", **environment):
    return host.type("\n".join(["set -eo pipefail", *(line for part in parts for line in part)]), answers, **environment)


def leader(hosts):
    members = json.loads(next(host for host in hosts if host.is_on).type("matriarch list --format json"))
    return next(host for host in hosts for member in members if member["Member"] == host.name and member["Role"] == "Leader")


@pytest.fixture(scope="module")
def hosts(site, url, releaser):
    """The first takes the same package from the repository."""
    hosts = site.begin(*NAMES)
    for host in hosts:
        host.type("! command -v matriarch && test ! -e /usr/lib/postgresql/*/bin/postgres")
    in_one_shell(hosts[0], *blocks("docs/packages.md", "## Debian and Ubuntu", r"\n## "), URL=url)
    _, (_, install) = section("Install")  # these hosts reach no mirror
    for host in hosts[1:]:
        host.type(f"cp /src/published/apt/pool/matriarch_{releaser.version}+*_amd64.deb /tmp && {install}", "y\n")
    return hosts


def test_a_cluster_is_made(hosts, releaser):
    assert hosts[0].type("matriarch --version").startswith(f"matriarch {releaser.version}+")
    [create], _, look = section("Create the cluster")
    for host, line in zip(hosts[1:], join_lines(hosts[0].type(create)), strict=True):
        host.type(line)
    said = in_one_shell(hosts[2], look)
    assert said.count("streaming") >= 2 and "Sync Standby" in said and "main  OK" in said


def test_one_connection_string_follows_a_switchover(hosts):
    make_user, connect = section("Connect")
    in_one_shell(hosts[0], make_user)
    said = in_one_shell(hosts[1], connect, section("Test switchover and failover")[0], answers="\n\n\ny\n")
    assert leader(hosts) is not hosts[0]
    assert said.split()[-5:-2] == [leader(hosts).address, "|", "1000"]


def test_a_lost_primary_is_replaced_and_returns(hosts, site):
    _, (status, events), [wait] = section("Test switchover and failover")
    hosts[0].type(wait)
    lost = leader(hosts)
    lost.cut_power()
    hosts[0].type("matriarch wait --for writable --timeout 20s")
    assert lost.name in hosts[0].type(status, may_fail=True)
    assert f"the host of {lost.name} became unreachable" in hosts[0].type(events)
    site.boot([lost])
    hosts[0].type(wait)


def test_a_dropped_table_comes_back(hosts):
    in_one_shell(hosts[0], *section("Set up backups"))
    primary = leader(hosts)
    in_one_shell(primary, *section("Restore a dropped table"))
    assert primary.type("runuser -u postgres -- psql -Atc 'SELECT count(*), max(id) FROM orders' shop") == "1001|1001\n"
    primary.type("matriarch status")


def test_apt_refuses_the_repository_with_another_key(hosts, releaser, site):
    host = hosts[0]
    host.write("/usr/share/keyrings/matriarch.asc", releaser.gpg("--armor", "--export", releaser.new_key(f"Impostor at {site.network}")))
    said = host.type("rm /var/lib/apt/lists/10.0.0.*; apt update 2>&1", may_fail=True)
    assert "is not signed" in said
