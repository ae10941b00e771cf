"""A change of the configuration, a failover, and then a power cut of all hosts. In this order."""
import json

import pytest
import yaml
from manual import until


def promotions(host):
    events = map(json.loads, host.type("matriarch events --json 2>/dev/null", quiet=True).splitlines())
    return [(event["member"], event["details"].get("cause")) for event in events if event["kind"] == "promoted"]


def wait_for_work_mem(cluster, value):
    until(lambda: all(host.ask("SHOW work_mem").strip() == value for host in cluster.hosts), 30, f"work_mem is {value} everywhere")


@pytest.fixture(scope="module")
def failover(cluster):
    """As `promotions` is to tell it. Afterwards only the host that had no part in it is on."""
    old = cluster.settle()
    for user, value in (("anna", "7MB"), ("bob", "9MB")):
        old.type(f"matriarch edit-config --force -p work_mem={value}", SUDO_USER=user)
        wait_for_work_mem(cluster, value)
    old.cut_power()
    new = cluster.settle()
    [bystander] = set(cluster.running()) - {new}
    for host in (bystander, new):
        host.cut_power()
    cluster.site.boot([bystander])
    return new.name, f"the host of {old.name} became unreachable, and it was fenced"


def test_one_host_without_a_store_tells_the_failover_and_its_cause(cluster, failover):
    until(lambda: failover in promotions(cluster), 30, lambda: cluster.type("matriarch events"))


def test_it_writes_a_report_without_secrets(cluster, failover):
    cluster.type("matriarch report -o /root/report.tar.gz")
    everything = cluster.type("tar -xzOf /root/report.tar.gz", quiet=True)
    assert failover[1] in everything and "systemd[1]" in everything
    logins = yaml.safe_load(cluster.running()[0].read("/etc/matriarch/main.yml"))["postgresql"]["authentication"]
    assert logins["replication"]["password"] not in everything


def test_the_whole_cluster_tells_it_once(cluster, failover):
    told = promotions(cluster.heal())
    assert told.count(failover) == 1
    assert told[0][1].startswith("switchover by root@"), "that of the README"


def test_the_last_change_is_rolled_back(cluster, failover):
    versions = json.loads(cluster.type("matriarch config history --json"))["versions"]
    assert [version["by"].split("@")[0] for version in versions[-2:]] == ["anna", "bob"]
    cluster.type("matriarch config rollback", answers="y\n")
    wait_for_work_mem(cluster, "7MB")
