"""ALTER SYSTEM on settings that Matriarch owns."""
import signal

import pytest
from herd import system
from herd.by_hand import psql
from herd.etcd import EtcdHerd
from herd.quiet import assert_quiet

pytestmark = pytest.mark.long
STRICT = {"ttl": 20, "loop_wait": 1, "retry_timeout": 5, "synchronous_mode_strict": True}
NO_NAMES = "ALTER SYSTEM SET synchronous_standby_names = ''"
RELOAD = "SELECT pg_reload_conf()"


@pytest.fixture(scope="module", params=[True, "quorum"])
def herd(build, request):
    with EtcdHerd(build, size=2, servers=1, fsync="off", dynamic=STRICT | {"synchronous_mode": request.param}) as herd:
        herd.start(90)
        yield herd


def altered(node):
    return {line.split()[0] for line in (node.data / "postgresql.auto.conf").read_text().splitlines() if not line.startswith("#")}


def names(node):
    return node.query("SHOW synchronous_standby_names")[0][0]


def test_only_what_is_owned_is_taken_out_on_every_member(herd):
    herd.wait_healthy()
    for node in herd.nodes:
        others = ("restart_after_crash = on", "max_connections = 77", "primary_conninfo = 'password=hidden'", "work_mem = '7MB'")
        psql(node, NO_NAMES, *(f"ALTER SYSTEM SET {setting}" for setting in others))
        system.wait_until(lambda: altered(node) == {"work_mem"}, 20, lambda: f"{altered(node)} is cleaned")
        system.wait_until(lambda: "primary_conninfo" in node.get("/matriarch/events")[1], 20, "the event")
    events = herd.ctl("events").stdout
    assert "override_removed" in events and "hidden" not in events
    assert names(herd.wait_healthy())


def test_an_override_does_not_come_alive_at_a_start(herd):
    herd.wait_healthy()
    (standby,) = herd.replicas()
    standby.stop()
    with open(standby.data / "postgresql.auto.conf", "a") as file:
        file.write("Synchronous_Standby_Names=''\n")
    standby.start()
    herd.wait_healthy()
    assert altered(standby) <= {"work_mem"}


@pytest.mark.parametrize("is_connected", [True, False])
def test_a_standby_that_missed_commits_counts_only_when_it_has_them(herd, is_connected):
    primary = herd.wait_healthy()
    (standby,) = herd.replicas()
    assert herd.ctl("pause", "--wait").returncode == 0
    receiver = standby.query("SELECT pid FROM pg_stat_wal_receiver")[0]
    system.send(receiver, signal.SIGSTOP)
    try:
        if not is_connected:
            psql(primary, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
        psql(primary, NO_NAMES, RELOAD, f"CREATE TABLE missed_{is_connected} ()")
        system.wait_until(lambda: not herd.key("sync")["sync_standby"], 20, "the standby leaves the record")
        assert_quiet([primary])
        assert not names(primary) and "ALTER SYSTEM RESET" in herd.ctl("status").stdout
        assert herd.ctl("resume").returncode == 0
        system.wait_until(lambda: names(primary), 20, "commits wait again")
        assert_quiet([primary])
        assert not herd.key("sync")["sync_standby"]
    finally:
        system.send(receiver, signal.SIGCONT)
    system.wait_until(lambda: herd.key("sync")["sync_standby"] == standby.name, 30, "it has caught up")
