"""Five nodes in three sites, 10 ms apart (docs/multi-datacenter.md). The tests run in order."""
import json
import time
import urllib.error
import urllib.request

import pytest
from herd import system
from herd.client import Client
from herd.distance import Distance
from herd.hosts import Hosts, takeover_settings
from herd.marks import needs_root

pytestmark = [pytest.mark.long, needs_root]
SITES = "AABBC"


@pytest.fixture(scope="module")
def herd(build):
    dynamic = takeover_settings() | {"ttl": 10, "loop_wait": 2, "retry_timeout": 3, "synchronous_cross_site": "remote_only"}
    herd = Hosts(build, size=5, dynamic=dynamic, bare=True, ends_quiet=False)
    herd.network = Distance(SITES, 0.010)
    for node, place, site in zip(herd.nodes, herd.network.places, SITES):
        node.place, node.extra["site"] = place, site
    with herd:
        herd.start()
        yield herd


def site_of(node):
    return node.extra["site"]


def wait_for_synchronous_sites(herd, are_right):
    def sites():
        return {member["site"] for member in herd.wait_leader().members() if member["role"].endswith("_standby")}
    system.wait_until(lambda: sites() and are_right(sites()), 30, lambda: f"other sites than {sites()} are synchronous")


def lead_in_a(herd):
    done = herd.ctl("switchover", "--site", "A", "--force")
    assert "Successfully switched over" in done.stdout, done.stdout + done.stderr + herd.diagnosis
    assert site_of(herd.wait_ready()) == "A"
    wait_for_synchronous_sites(herd, lambda sites: "A" not in sites)
    return herd.wait_ready()


def test_sites_are_shown(herd):
    assert [node.status()["site"] for node in herd.nodes] == [row["Site"] for row in json.loads(herd.ctl("list", "--json").stdout)] == list(SITES)
    assert "| Site | Member" in herd.ctl("list").stdout
    only_c = herd.ctl("list", "--site", "C").stdout
    assert "Site: C, Cluster: herd" in only_c and "n5" in only_c and "n1" not in only_c
    assert sorted(member["site"] for member in json.loads(herd.ctl("store", "status", "--json").stdout)["members"]) == list(SITES)


def test_a_calm_cluster_writes_little(herd):
    def revision():
        return json.loads(herd.ctl("store", "status", "--json").stdout)["revision"]
    before, began = revision(), time.monotonic()
    herd.ctl("doctor")
    assert revision() - before < 10 + 5 * (time.monotonic() - began)


def test_a_switchover_goes_to_a_site(herd):
    first = lead_in_a(herd)
    second = lead_in_a(herd)
    assert first is not second
    with pytest.raises(urllib.error.HTTPError) as refused:
        urllib.request.urlopen(second.url("/switchover"), json.dumps({"leader": second.name, "site": "D"}).encode())
    assert (refused.value.code, refused.value.read()) == (412, b"switchover is not possible: can not find members in site D")
    herd.ctl("switchover", "--site", "B", "--scheduled", "2099-01-01T00:00Z", "--force")
    assert "to: site B" in herd.ctl("list").stdout
    assert herd.ctl("flush", herd.scope, "switchover", "--force").returncode == 0


def test_the_loss_of_each_site_is_foreseen(herd):
    def survived():
        return {row["site"] for row in json.loads(herd.ctl("doctor", "--json").stdout)["sites"] if row["survived"]}
    herd.configure(synchronous_cross_site="local_only")
    wait_for_synchronous_sites(herd, lambda sites: sites == {"A"})
    assert survived() == {"B", "C"} and "acknowledged commits may be" in herd.ctl("what-if", "site=A=down").stdout
    herd.configure(synchronous_cross_site="remote_only")
    wait_for_synchronous_sites(herd, lambda sites: "A" not in sites)
    assert survived() == set(SITES) and "no acknowledged commits" in herd.ctl("what-if", "site=A=down").stdout
    assert "loses its quorum" in herd.ctl("what-if", "site=B=down", "site=C=down").stdout


@pytest.mark.parametrize("mode", ["true", "quorum"])
def test_another_site_takes_over_with_every_commit(herd, mode):
    herd.configure(synchronous_mode=mode)
    primary = lead_in_a(herd)
    wait_for_synchronous_sites(herd, lambda sites: len(sites) == (2 if mode == "quorum" else 1))
    with Client(herd.nodes, again_after_s=0.02) as client:
        client.wait_for_acks(100)
        times = [ack.acknowledged for ack in client.acks]
        assert times[-1] - times[0] > 0.020 * (len(times) - 1), "each commit has been to another site and back"
        at = time.monotonic()
        herd.network.connect("A", False)
        successor = client.wait_for_acks(50, other_than=primary)
        print(f"synchronous_mode {mode}: {client.gap_after(at):.2f} s without a commit")
        wait_for_synchronous_sites(herd, lambda sites: not sites & {"A", site_of(successor)})
        herd.network.connect("A", True)
        assert site_of(successor) != "A" and herd.wait_ready() is successor and not client.lost(successor)


def test_status_names_what_is_out_of_place(herd):
    def codes():
        return herd.ctl("status").stdout
    [neighbour] = set(herd.nodes[:2]) - {lead_in_a(herd)}
    herd.configure(synchronous_cross_site="prefer_local")
    neighbour.stop()
    del neighbour.extra["site"]
    neighbour.start()
    system.wait_until(lambda: f"no site is set on {neighbour.name}" in codes() and "but is not in a site" in codes(), 30, codes)
