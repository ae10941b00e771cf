"""The section `etcd`, beside Patroni and alone."""
import os
import signal

import pytest
from herd import system
from herd.client import Client
from herd.etcd import EtcdHerd
from herd.hosts import takeover_settings
from herd.patroni import SiteHerd
from herd.writer import prepare


class OldSite(SiteHerd):
    login = {}

    def __init__(self, build, **options):
        super().__init__(build, etcd_options=("--enable-v2",), **options)

    def store_section(self, node):
        return {"etcd": {"host": self.etcd.endpoint, **self.login}}

    def etcdctl(self, *words):
        patience = ["--timeout=10s", "--total-timeout=20s"]  # etcd hashes the password anew for each request
        done = system.run(["etcdctl", f"--endpoints=http://{self.etcd.endpoint}", *patience, *words], env=os.environ | {"ETCDCTL_API": "2"})
        assert done.returncode == 0, done.stderr


@pytest.mark.long
def test_a_cluster_is_shared_with_patroni(build):
    with OldSite(build, runs=("patroni", "matriarch"), dynamic={"synchronous_mode": True}) as site:
        site.start()
        patroni, ours = site.nodes
        prepare(patroni)
        with Client(site.nodes, again_after_s=0.1) as client:
            for target, tool in ((ours, "patronictl"), (patroni, "matriarch")):
                site.switch_to(target, tool)
                site.wait_healthy()
            for lost, successor in ((patroni, ours), (ours, patroni)):
                lost.kill_everything()
                assert client.wait_for_acks(20, 60, other_than=lost) is successor
                lost.start()
                site.wait_healthy(90)
            assert not client.lost(patroni)
        assert "store move --to embedded" in site.ctl("doctor", node=ours).stdout
        assert "n1: this member runs Patroni" in site.ctl("store", "move", "--to", "etcd3", "--force", node=ours).stderr


def test_a_login_a_restarted_agent_and_a_takeover(build):
    with OldSite(build, runs=("matriarch",) * 2, dynamic={"synchronous_mode": True} | takeover_settings()) as site:
        site.start()
        primary, standby = site.nodes
        site.etcdctl("user", "add", "root:p&ä ss")
        site.etcdctl("auth", "enable")
        site.login = {"username": "root", "password": "p&ä ss"}
        for node in site.nodes:
            node.reload()
        site.etcdctl("-u", "root:p&ä ss", "role", "revoke", "guest", "--path", "/*", "--readwrite")
        server = primary.postmaster()
        system.send(primary.agent(), signal.SIGKILL)
        system.wait_until(lambda: site.is_healthy() and site.offers_takeover(), 30, lambda: f"a take-over is offered{site.diagnosis}")
        assert primary.postmaster() == server and "the session has expired or was closed" not in primary.log.read_text()
        primary.kill_everything()
        assert site.wait_leader(12) is standby


@pytest.mark.smoke
def test_a_server_without_it_is_named(build):
    with EtcdHerd(build, size=1, servers=1) as site:
        site.store_section = lambda node: {"etcd": {"host": site.etcd.endpoint}}
        [node] = site.nodes
        node.start()
        system.wait_until(lambda: "Rename the section to `etcd3`" in node.tail(), 15, node.tail)
        assert "does not offer etcd's v2 API" in site.ctl("list").stderr and not (node.data / "PG_VERSION").exists()
