"""What a release has stored opens in these programs. Its programs in turn take no harm from the files of these, and do none."""
import json
import re

import pytest
from herd import system
from herd.cluster import Herd
from herd.consul import ConsulHerd
from herd.earlier import restart_with, upgrade_in_place
from herd.etcd import EtcdHerd
from herd.kubernetes import KubernetesHerd
from herd.zookeeper import ZooKeeperHerd

pytestmark = [pytest.mark.long, pytest.mark.earlier]

SETTINGS = {"ttl": 20, "loop_wait": 1, "retry_timeout": 3, "synchronous_mode": True, "maximum_lag_on_failover": 2097152}


class EtcdApi2Herd(EtcdHerd):
    def __init__(self, build, **options):
        super().__init__(build, servers=1, etcd_options=("--enable-v2",), **options)

    def store_section(self, node):
        return {"etcd": {"hosts": self.etcd.endpoints}}


def switch_over(herd):
    old, new = herd.leader(), herd.candidate()
    herd.do("switchover", herd.scope, "--leader", old.name, "--candidate", new.name, "--force")
    herd.wait_leader(60, other_than=old)
    herd.wait_healthy(90)


def fill(herd):
    herd.start(120)
    herd.leader().query("CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id; SELECT")


def what_is_kept(herd):
    leader = herd.leader()
    return {"configuration": json.loads(leader.get("/config")[1]), "system": leader.status()["database_system_identifier"],
            "first switchover": json.loads(leader.get("/history")[1])[0], "rows": leader.query("SELECT count(*) FROM kept")}


@pytest.mark.parametrize("kind", [Herd, EtcdHerd, ConsulHerd, ZooKeeperHerd, KubernetesHerd, EtcdApi2Herd])
def test_the_keys_in_each_store(build, earlier, kind):
    if kind not in (Herd, EtcdHerd):
        earlier.needs_command("create")  # the release that brought that command brought these stores
    if kind is EtcdApi2Herd:
        earlier.needs((0, 2), "version 2 of etcd's API")
    with kind(earlier.programs, scope="stored", dynamic=SETTINGS) as herd:
        fill(herd)
        herd.configure(**{"postgresql.parameters.work_mem": "7MB"})
        switch_over(herd)
        system.wait_until(lambda: json.loads(herd.leader().get("/history")[1]), 30, "the switchover is on record")
        before = what_is_kept(herd)
        restart_with(herd, build)
        herd.wait_healthy(120)
        assert what_is_kept(herd) == before
        switch_over(herd)
        assert herd.leader().query("SHOW work_mem") == [("7MB",)]
        if kind is Herd:
            system.wait_until(lambda: json.loads(herd.do("store", "status", "--json"))["feature_level"] == 3, 30, "the store has its newest level")


def test_the_run_directory_beside_a_server_that_goes_on(build, earlier):
    """The lease must outlast the start of the only store."""
    with Herd(earlier.programs, size=1, scope="stored", dynamic=SETTINGS | {"synchronous_mode": False}) as herd:
        [node] = herd.nodes
        fill(herd)
        postmaster = node.postmaster()
        upgrade_in_place(node, build)
        herd.wait_healthy()
        assert (node.postmaster(), node.query("SELECT count(*) FROM kept")) == (postmaster, [(1000,)])


def test_the_copy_of_the_configuration_in_the_data_directory(build, earlier):
    """It comes back into a store that has lost its keys."""
    with EtcdHerd(earlier.programs, servers=1, size=1, scope="stored", dynamic=SETTINGS | {"synchronous_mode": False}) as herd:
        [node] = herd.nodes
        fill(herd)
        herd.configure(**{"postgresql.parameters.work_mem": "7MB"})
        system.wait_until(lambda: "7MB" in (node.data / "patroni.dynamic.json").read_text(), 30, "the copy has the change")
        node.stop()
        herd.etcd.ctl("del", "--prefix", "/service/")
        restart_with(herd, build)
        herd.wait_healthy(90)
        system.wait_until(lambda: "7MB" in node.get("/config")[1], 30, "the store has it again")


def test_the_roster_sites_and_histories(build, earlier):
    earlier.needs((0, 2), "the roster")
    with Herd(earlier.programs, scope="stored", dynamic=SETTINGS | {"matriarch": {"failover": {"takeover": True}}}) as herd:
        for node in herd.nodes:
            node.extra["site"] = f"hall-{node.index}"
        fill(herd)
        herd.configure(**{"postgresql.parameters.work_mem": "7MB"})
        switch_over(herd)
        system.wait_until(herd.offers_takeover, 30, "a take-over is offered")
        lost = next(node for node in herd.replicas() if node is not herd.candidate())
        lost.stop()
        herd.nodes.remove(lost)
        events = [json.loads(line) for line in herd.do("events", "--json").splitlines()]
        restart_with(herd, build)
        herd.wait_healthy(120)
        system.wait_until(herd.offers_takeover, 30, "a take-over is offered again")
        assert lost.name in [row["name"] for row in herd.report()["members"] if row["lost"]]
        assert {member.get("site") for member in json.loads(herd.ctl("store", "status", "--json").stdout)["members"]} == {"hall-1", "hall-2", "hall-3"}
        assert "work_mem" in herd.do("config", "history")
        now = [json.loads(line) for line in herd.do("events", "--json").splitlines()]
        assert events and {(one["member"], one["kind"]) for one in events} <= {(one["member"], one["kind"]) for one in now}


def test_harms_and_derived_settings(build, earlier):
    earlier.needs((0, 4), "the record of harms")
    with Herd(earlier.programs, scope="stored", dynamic=SETTINGS | {"matriarch": {"derive_parameters": True, "keep_logical_slots": False},
                                                                    "postgresql": {"parameters": {"wal_level": "logical"}}}) as herd:
        fill(herd)
        herd.leader().query("SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
        system.wait_until(lambda: "slot_dropped" in herd.causes(), 60, "the slot is dropped")
        derived = herd.leader().query("SHOW checkpoint_timeout")
        assert derived != [("5min",)]
        restart_with(herd, build)
        assert herd.wait_healthy(120).query("SHOW checkpoint_timeout") == derived
        assert "slot_dropped" in herd.causes()
        herd.do("clear", "slot_dropped:feed")


def test_its_programs_serve_or_stop_cleanly_on_the_files_of_these(build, earlier):
    with Herd(build, size=1, scope="stored") as herd:
        [node] = herd.nodes
        fill(herd)
        system.wait_until(lambda: json.loads(herd.do("store", "status", "--json"))["feature_level"] == 3, 30, "the store has its newest level")
        node.stop()
        logged = node.log.stat().st_size
        restart_with(herd, earlier.programs, "earlier")

        def log():
            return node.log.read_bytes()[logged:].decode(errors="replace")
        system.wait_until(lambda: node.is_leader() or re.search("newer than this program|needs feature level", log()), 60, node.tail)
        assert not re.search(r"signal (6|11)\b|terminate called|SIGSEGV|SIGABRT", log())
        restart_with(herd, build)
        assert herd.wait_healthy(90).query("SELECT count(*) FROM kept") == [(1000,)]
