"""A site of Patroni on version 2 of etcd's API moves its keys, as docs/migrating-from-patroni.md says, and goes on."""
import pytest
from herd import system
from herd.guide import follow, steps
from herd.patroni import SiteHerd

pytestmark = pytest.mark.long


class OldSite(SiteHerd):
    section = "etcd"

    def store_section(self, node):
        return {self.section: {"host": self.etcd.endpoint}}


def test_the_keys_move_while_postgresql_goes_on(build):
    with OldSite(build, runs=("patroni", "patroni"), etcd_options=("--enable-v2",)) as site:
        site.start()
        primary, servers = site.leader(), [node.postmaster() for node in site.nodes]
        primary.query("CREATE TABLE kept AS SELECT 1 AS a; SELECT 1")
        follow(site, "E1", primary)
        for node in site.nodes:
            follow(site, "E2", node)
        [command] = steps()["E3"]
        moved = system.run(["bash", "-c", command.replace("ENDPOINT", f"http://{site.etcd.endpoint}").replace("SCOPE", site.scope)])
        assert moved.stdout.count("OK") >= 2, moved.stdout + moved.stderr
        site.section = "etcd3"
        for node in site.nodes:
            follow(site, "E4", node)
        site.wait_leader(60)
        follow(site, "E5", primary)
        site.wait_healthy(60)
        assert site.leader() is primary
        assert [node.postmaster() for node in site.nodes] == servers, "PostgreSQL was not restarted"
        site.switch_to(site.nodes[1])
