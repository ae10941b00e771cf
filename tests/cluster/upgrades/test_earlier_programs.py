"""A cluster of a release goes over to these programs node by node, while clients write, or the package refuses."""
import itertools
import json
import os
import time

import pytest
from herd import system
from herd.cluster import Herd
from herd.earlier import before_installation, is_whole, upgrade_in_place
from herd.etcd import EtcdHerd
from herd.watch import Watch
from herd.writer import prepare

pytestmark = [pytest.mark.long, pytest.mark.earlier]

SETTINGS = {"ttl": 4, "maximum_lag_on_failover": 2097152, "synchronous_mode": True, "member_slots_ttl": "10min"}
BETWEEN_NODES_S = SETTINGS["ttl"] + 1  # what a node has left in the store is gone by then, unless it takes part again


@pytest.fixture
def partner(earlier):
    if not earlier.is_partner:
        pytest.skip("this release shares no cluster with these programs")
    return earlier.programs


def change_programs(herd, node, programs):
    """With a restart of the service: the primary gives way first."""
    if node.is_leader():
        assert herd.ctl("switchover", herd.scope, "--leader", node.name, "--candidate", herd.candidate().name, "--force").returncode == 0
        herd.wait_leader(30, other_than=node)
        herd.wait_healthy(60)
    node.stop()
    node.programs = programs
    node.start()
    herd.wait_healthy(90)


def what_is_kept(herd):
    leader = herd.leader()
    return {
        "configuration": json.loads(leader.get("/config")[1]),
        "system": leader.status()["database_system_identifier"],
        "rows": leader.query("SELECT count(*) FROM kept")[0][0],
    }


@pytest.mark.parametrize("kind", [Herd, EtcdHerd])
def test_a_cluster_goes_over_with_restarts(build, partner, kind):
    with kind(partner, scope="promise", dynamic=SETTINGS | ({} if kind is Herd else {"ttl": 20, "loop_wait": 1, "retry_timeout": 3})) as herd:
        herd.start(120)
        now = system.copy_programs(build, herd.work / "now")
        prepare(herd.leader())
        connection = herd.leader().connect()
        connection.cursor().execute("CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id")
        connection.close()
        first = what_is_kept(herd)
        timelines = herd.leader().status()["timeline"]
        with Watch(herd) as watch:
            for node in sorted(herd.nodes, key=lambda node: node.is_leader()):  # the primary last
                change_programs(herd, node, now)
            assert what_is_kept(herd) == first
            watch.judge(nothing_may_be_lost=True)
        assert herd.leader().status()["timeline"] > timelines, "nobody gave way"
        history = json.loads(herd.leader().get("/history")[1])
        assert len(history) == herd.leader().status()["timeline"] - 1


@pytest.mark.parametrize("order", itertools.permutations(["primary", "synchronous", "other"]), ids="-".join)
def test_nodes_are_upgraded_in_any_order(build, partner, order):
    with Herd(partner, scope="order", dynamic=SETTINGS) as herd:
        for node in herd.nodes:
            node.programs = system.copy_programs(partner, node.directory / "bin")
        herd.start(120)
        nodes = {"primary": herd.leader(), "synchronous": herd.candidate()}
        nodes["other"] = next(node for node in herd.nodes if node not in nodes.values())
        postmasters = [node.postmaster() for node in herd.nodes]
        prepare(nodes["primary"])
        with Watch(herd) as watch:
            for role in order:
                asked = before_installation(nodes[role])
                assert (asked.returncode, asked.stderr) == (0, "")
                upgrade_in_place(nodes[role], build)
                end = time.monotonic() + BETWEEN_NODES_S
                while time.monotonic() < end:
                    watch.client.wait_for_acks(10)
                system.wait_until(lambda: is_whole(herd), 10, lambda: f"all three take part after the upgrade of {role}{herd.diagnosis}")
            watch.judge(nothing_may_be_lost=True)
        assert herd.leader() is nodes["primary"]
        assert [node.postmaster() for node in herd.nodes] == postmasters
        herd.programs = nodes["primary"].programs  # the package replaces the command too
        system.wait_until(lambda: herd.ctl("status").returncode == 0, 20, lambda: herd.ctl("status").stdout)


def test_the_package_refuses_beside_an_older_program(build, earlier):
    if earlier.is_partner:
        pytest.skip("this release shares a cluster with these programs")
    with Herd(earlier.programs, size=1, scope="old") as herd:
        [node] = herd.nodes
        herd.start(120)
        asked = before_installation(node)
        assert asked.returncode == 1 and "matriarch@herd.service is older than 0.4.0. First install 0.4.0" in asked.stderr
        for program in node.programs.iterdir():  # the files are newer than what runs
            program.unlink()
        system.copy_programs(build, node.programs)
        asked = before_installation(node)
        assert asked.returncode == 1 and "older than 0.4.0: n1. First install 0.4.0 there" in asked.stderr


@pytest.mark.parametrize("variable", ["PATRONI_SCOPE", "MATRIARCH_SCOPE"])
def test_the_package_asks_with_the_variables_of_the_service(partner, variable):
    with Herd(partner, size=1) as herd:
        [node] = herd.nodes
        node.write_settings()
        node.file.write_text(node.file.read_text().replace(f"scope: {herd.scope}\n", ""))
        node.process = node.spawn(env=os.environ | {variable: herd.scope})
        herd.wait_leader(120)
        asked = before_installation(node)
        assert (asked.returncode, asked.stderr) == (0, "")
