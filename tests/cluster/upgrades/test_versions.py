"""What a site relies on, with the PostgreSQL that MATRIARCH_TEST_POSTGRES names (./check --full versions)."""
import re
import signal

import pytest
from herd import system
from herd.cluster import Herd
from herd.writer import Writer, lost_writes, prepare, two_writers

pytestmark = pytest.mark.long

SLOTS = {"reporting": {"type": "physical"}, "changes": {"type": "logical", "database": "postgres", "plugin": "test_decoding"}}


@pytest.fixture(scope="module")
def herd(build):
    # One test loses a primary that is far ahead, and may have published that.
    dynamic = {"slots": SLOTS, "maximum_lag_on_failover": 2**30, "postgresql": {"use_pg_rewind": True, "parameters": {"wal_level": "logical"}}}
    with Herd(build, dynamic=dynamic, scope="versions") as cluster:
        cluster.start(90)
        prepare(cluster.leader())
        yield cluster


def slots_of(node):
    return {name for (name,) in node.query("SELECT slot_name FROM pg_replication_slots")}


def test_bootstrap_makes_a_whole_cluster_of_this_version(herd):
    programs = system.run([str(system.POSTGRES_BIN / "postgres"), "--version"]).stdout
    for node in herd.nodes:
        (version,) = node.query("SHOW server_version")[0]
        assert version.split()[0] in programs
        system.wait_until(lambda: set(SLOTS) <= slots_of(node), 30, f"the permanent slots on {node.name}")


def test_pg_hosts_is_kept_from_version_19_on(herd):
    herd.configure(**{"postgresql.pg_hosts": "['* all.crt all.key']", "postgresql.pg_hosts_primary": "['db primary.crt primary.key']",
                      "postgresql.parameters.work_mem": "5MB"})
    for node in herd.nodes:
        system.wait_until(lambda: node.query("SHOW work_mem") == [("5MB",)], 30, "it has reloaded")
        if int(node.query("SHOW server_version_num")[0][0]) < 190000:
            assert node.query("SELECT pg_read_file('pg_hosts.conf', 0, 1000, true)") == [(None,)]
        else:
            [(text,)] = node.query("SELECT pg_read_file(current_setting('hosts_file'))")
            assert text.splitlines()[-1] == ("db primary.crt primary.key" if node.is_leader() else "* all.crt all.key")


def test_switchover_loses_nothing(herd):
    old, new = herd.leader(), herd.candidate()
    with Writer(herd.nodes) as writer:
        writer.wait_for_acks(50)
        herd.do("switchover", herd.scope, "--candidate", new.name, "--force")
        assert herd.wait_primary(30, other_than=old) is new
        writer.wait_for_acks(50)
    herd.wait_healthy()
    assert lost_writes([writer], new) == []
    assert two_writers([writer]) == []


def test_a_consumer_misses_nothing(herd):
    old = herd.leader()
    old.query("SELECT pg_logical_slot_get_changes('changes', NULL, NULL)", "CREATE TABLE consumed (id int)",
              "INSERT INTO consumed SELECT generate_series(1, 100)")
    herd.do("switchover", herd.scope, "--candidate", herd.candidate().name, "--force")
    new = herd.wait_primary(30, other_than=old)
    changes = new.query("SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL)")
    assert len([data for (data,) in changes if re.search(r"consumed: INSERT", data)]) == 100
    herd.wait_healthy()


def test_a_primary_with_wal_of_its_own_is_rewound(herd):
    old = herd.leader()
    directory = (old.data / "PG_VERSION").stat().st_ino
    standbys = [pid for node in herd.replicas() for pid in system.family(node.postmaster())]
    system.send(standbys, signal.SIGSTOP)  # what follows does not fit into the buffers of a connection
    old.query("CREATE TABLE alone AS SELECT generate_series(1, 1000000) AS id")
    old.kill_everything()
    system.send(standbys, signal.SIGCONT)
    new = herd.wait_primary(30, other_than=old)
    new.query("CREATE TABLE together (id int)")
    old.start()
    herd.wait_healthy(90)
    assert "running pg_rewind" in old.log.read_text()
    assert (old.data / "PG_VERSION").stat().st_ino == directory, "rewound, not copied"
    assert old.query("SELECT to_regclass('alone'), to_regclass('together')") == [(None, "together")]


def test_parameters_reach_every_member(herd):
    herd.configure(**{"postgresql.parameters.work_mem": "5MB", "postgresql.parameters.max_connections": "120"})
    for node in herd.nodes:
        system.wait_until(lambda: node.query("SHOW work_mem") == [("5MB",)], 20, f"work_mem on {node.name}")
        system.wait_until(lambda: "pending_restart" in node.status(), 20, f"{node.name} says that it must be restarted")
    herd.do("restart", herd.scope, "--force")
    herd.wait_healthy()
    for node in herd.nodes:
        assert node.query("SHOW max_connections") == [("120",)]
