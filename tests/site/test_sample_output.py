"""The program prints what the manual shows after `list`, `status`, `events` and `doctor`. In this order."""
import re

import pytest
from manual import blocks, join_lines, listings, until

TUTORIAL, MONITORING = "docs/getting-started.md", "docs/monitoring.md"


def shape(line):
    """Without what differs between two runs: figures, also those in the members' names, their units, and the widths of columns."""
    line = re.sub(r"\d[\dA-F./:]*(?: (?:[kMG]?B|m?s|min)\b)?", "0", line)
    return re.sub(r"-+", "-", " ".join(line.split()))


def assert_prints(host, command, sample):
    """A sample may leave lines out, and marks that with an ellipsis."""
    wanted, said = [line for line in sample.splitlines() if line.strip() not in ("", "...")], ""

    def missing():
        printed = set(map(shape, said.splitlines()))
        return [line for line in wanted if shape(line) not in printed]

    def has_all():
        nonlocal said
        said = host.type(command, may_fail=True)
        return not missing()
    assert wanted
    until(has_all, 90, lambda: "\n".join([f"`{command}` prints these lines:", *missing(), "It printed:", said]), every_s=3)


def samples(document, heading):
    return listings(document, "text", f"## {heading}\n", r"\n## ")


@pytest.fixture(scope="module")
def hosts(site):
    first, *others = hosts = site.begin("db1", "db2", "db3")
    [create], *_ = blocks(TUTORIAL, "## Create the cluster\n")
    for host, line in zip(others, join_lines(first.type(create)), strict=True):
        host.type(line)
    first.type("matriarch wait --for protected --timeout 2min")
    return hosts


def test_a_healthy_cluster(hosts):
    members, status = samples(TUTORIAL, "Create the cluster")
    assert_prints(hosts[0], "matriarch list", members)
    assert_prints(hosts[0], "matriarch status", status)


def test_doctor(hosts):
    [doctor] = samples(MONITORING, "Checking the hosts: `doctor`")
    assert_prints(hosts[0], "matriarch doctor", doctor)


def test_after_a_failover(hosts):
    status, events = samples(TUTORIAL, "Test switchover and failover")
    hosts[0].cut_power()
    assert_prints(hosts[1], "matriarch status", status)
    assert_prints(hosts[1], "matriarch events", events)


def test_without_a_quorum(hosts):
    [status] = samples(MONITORING, "Cluster health: `status`")
    primary = next(host for host in hosts[1:] if host.ask("SELECT pg_is_in_recovery()") == "f")
    [standby] = [host for host in hosts[1:] if host is not primary]
    primary.cut_power()
    assert_prints(standby, "matriarch status", status)
    said = standby.type("matriarch status", may_fail=True)
    assert re.search(rf"{primary.name} +\? +unreachable", said), "neither the store nor the member has stated its role"
