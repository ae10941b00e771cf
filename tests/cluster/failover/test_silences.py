"""With the settings of `create`, a healthy primary outlasts what the manual says it bears, and `status` blames the right thing."""
import re
import subprocess

import pytest
from herd import disturbances, system
from herd.client import Client
from herd.created import settings_of_create
from herd.hosts import STORES
from herd.marks import needs_root
from herd.reloading import reload

pytestmark = needs_root


@pytest.fixture(scope="module")
def herd(build):
    with STORES["embedded"](build, dynamic=settings_of_create(build), ends_quiet=False, bare=True) as herd:
        herd.start()
        yield herd


def first_causes(herd):
    return [cause["code"] for cause in herd.report()["because"] if not cause["follows"]]


def test_no_recovery_of_the_store_while_only_its_port_is_closed(build):
    with STORES["embedded"](build, dynamic=settings_of_create(build), ends_quiet=False, bare=True) as herd:
        herd.start()
        primary = herd.wait_ready()
        with disturbances.dropping(herd, herd.nodes, "tcp dport { %s }" % ", ".join(str(node.raft_port) for node in herd.nodes)):
            primary.stop()
            refused = herd.ctl("store", "recover", "--force", node=primary)
        assert refused.returncode == 1 and "only their stores are unreachable" in refused.stderr, refused.stderr


def test_no_recovery_of_the_store_beside_a_primary_that_serves_without_it(build):
    with STORES["embedded"](build, dynamic=settings_of_create(build), ends_quiet=False, bare=True) as herd:
        for node in herd.nodes:
            node.postgres_port = herd.nodes[0].postgres_port
        herd.start()
        primary = herd.wait_ready()
        stopped, lost = (node for node in herd.nodes if node is not primary)
        assert herd.ctl("pause", "--wait").returncode == 0
        lost.kill_everything()
        stopped.stop()
        with disturbances.dropping(herd, [primary], f"tcp dport {primary.raft_port}"):  # only its agent tells of it
            refused = herd.ctl("store", "recover", "--force", node=stopped)
        assert refused.returncode == 1 and f"{primary.name} is running as a primary" in refused.stderr, refused.stderr
        primary.stop()
        refused = herd.ctl("store", "recover", "--force", node=stopped)
        assert refused.returncode == 1 and f"PostgreSQL on {primary.name} is running without its agent" in refused.stderr, refused.stderr
        assert herd.ctl("store", "recover", "--force", "--risk-two-primaries", node=stopped).returncode == 0
        stopped.start()
        system.wait_until(lambda: f"do not fail over: PostgreSQL on {primary.name}" in herd.ctl("status", node=stopped).stdout, 40,
                          lambda: herd.ctl("status", node=stopped).stdout)
        refused = herd.ctl("failover", "--candidate", stopped.name, "--force", node=stopped)
        assert refused.returncode == 1 and "is running without its agent" in refused.stderr, refused.stdout + refused.stderr
        stopped.stop()
        system.kill_family(int((primary.data / "postmaster.pid").read_text().split()[0]))
        herd.do("store", "recover", "--force", node=stopped)


@pytest.mark.parametrize("disturb, seconds", [(disturbances.pause_host, 1), (disturbances.lose_link, 1), (disturbances.lose_network, 5),
                                              (disturbances.upgrade_package, 0)])
def test_no_session_ends(herd, disturb, seconds):
    primary = herd.wait_ready()
    with Client(herd.nodes, 0.02, 0.1) as client:
        client.wait_for_acks(5)
        disturb(herd, primary, seconds)
        assert client.wait_for_acks(100) is primary and not client.writers[primary].errors


def test_commits_that_wait_are_shown(herd):
    primary = herd.wait_ready()
    with Client(herd.nodes, 0.02, 0.1), disturbances.dropping(herd, [primary], f"tcp sport {primary.postgres_port} ip saddr {primary.host}"):
        system.wait_until(lambda: f"commits on {primary.name} have been waiting" in herd.ctl("status").stdout, 10, "status says so")


def test_a_closed_port_of_the_primary_is_one_finding(herd):
    primary = herd.wait_ready()
    with Client(herd.nodes, 0.02, 0.1), disturbances.dropping(herd, [primary], f"tcp dport {primary.postgres_port} ip daddr {primary.host}"):
        system.wait_until(lambda: first_causes(herd) == ["primary_port_closed"], 100, lambda: herd.ctl("status").stdout)
        assert f"not guaranteed: {primary.name} is running, but no standby" in herd.ctl("status").stdout


def test_a_store_whose_disk_fills_is_named_before_and_after(herd):
    herd.wait_ready()
    node = herd.nodes[-1]
    store = node.directory / "consensus"
    node.stop()
    subprocess.run(f"mv {store} {store}.old && mkdir {store} && mount -t tmpfs -o size=1g none {store} && cp -a {store}.old/. {store}", shell=True, check=True)
    try:
        node.start()
        herd.wait_ready()
        subprocess.run(["fallocate", "-l", "930M", store / ".filler"], check=True)
        system.wait_until(lambda: first_causes(herd) == ["store_disk_nearly_full"], 30, lambda: herd.ctl("status").stdout)
        subprocess.run(f"cat /dev/zero >> {store}/.filler", shell=True, stderr=subprocess.DEVNULL)
        system.wait_until(lambda: first_causes(herd) == ["store_ended"], 40, lambda: herd.ctl("status").stdout)
        (store / ".filler").unlink()
        system.wait_until(lambda: not first_causes(herd), 60, lambda: herd.ctl("status").stdout)
        node.stop()
        subprocess.run(f"rm -r {store}.old && cp -a {store} {store}.old", shell=True, check=True)
    finally:
        subprocess.run(f"umount -l {store} && mv -T {store}.old {store}", shell=True, check=True)
    node.start()
    herd.wait_ready()


def test_a_former_primary_that_cannot_be_rewound_is_told_its_way_out(herd):
    for node in herd.nodes:
        reload(node, "postgresql", use_pg_rewind=False)
    primary = herd.wait_ready()
    with Client(herd.nodes, 0.02, 0.1) as client:
        disturbances.lose_link(herd, primary, 4)
        client.wait_for_acks(5, other_than=primary)
    system.wait_until(lambda: first_causes(herd) == ["diverged"], 60, lambda: herd.ctl("status").stdout)
    assert re.search(f"reinit {herd.scope} {primary.name}.*{primary.name} +standby +diverged", herd.ctl("status").stdout, re.S)
