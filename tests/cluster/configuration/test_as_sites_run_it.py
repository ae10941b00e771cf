"""Logins that change, logs of other formats, hosts that are gone, and what newer servers do to slots."""
import json
import socket
import time

import psycopg2
import pytest
from herd import system
from herd.by_hand import own_view, psql, reload_with, wait_for_complaint
from herd.cluster import Herd
from herd.etcd import EtcdHerd

pytestmark = pytest.mark.long

PATIENT = {"ttl": 10, "retry_timeout": 3}
OF_AGENT = "FROM pg_stat_activity WHERE application_name = 'Matriarch heartbeat'"
FEED = {"feed": {"type": "logical", "database": "postgres", "plugin": "test_decoding"}}


def needs_version(major):
    if int(system.run([str(system.POSTGRES_BIN / "postgres"), "--version"]).stdout.split()[2][:2]) < major:
        pytest.skip(f"from PostgreSQL {major} on")


def test_a_reloaded_login_comes_into_force(build):
    with Herd(build, size=1, dynamic=PATIENT) as herd:
        herd.start()
        node = herd.nodes[0]
        logins = node.settings()["postgresql"]["authentication"]
        logins["superuser"] |= {"password": "new", "sslnegotiation": "postgres"}
        reload_with(node, authentication=logins, listen=f"127.0.0.2:{node.postgres_port}")  # which waits for a restart
        wait_for_complaint(node, "password authentication failed")
        assert node.get("/primary")[0] == 200, "by the old connection"
        assert "new connection settings" in herd.ctl("status").stdout
        psql(node, "ALTER ROLE postgres PASSWORD 'new'")
        system.wait_until(lambda: own_view(node)["complaint"] is None, 10, "the new login works")

        psql(node, "ALTER ROLE postgres PASSWORD 'unknown'", f"SELECT pg_terminate_backend(pid) {OF_AGENT}")
        wait_for_complaint(node, "refuses the agent's connection")
        began, before = time.monotonic(), node.log.read_text().count("password authentication failed")
        for _ in range(200):
            node.get("/patroni")
        assert node.log.read_text().count("password authentication failed") - before < 10 + 2 * (time.monotonic() - began)
        reload_with(node, use_unix_socket=True)
        system.wait_until(lambda: psql(node, f"SELECT client_addr IS NULL {OF_AGENT}"), 10, "the agent comes by the socket")


@pytest.mark.parametrize("log, words", [({"log_destination": "csvlog"}, "FATAL:  could not receive"),
                                        ({"log_destination": "jsonlog"}, "FATAL:  could not receive"),
                                        ({"log_error_verbosity": "verbose"}, "FATAL:  could not receive"),
                                        ({"log_min_messages": "panic"}, "its upstream sends no WAL")])  # as little as syslog shows us
def test_removed_wal_is_known_with_any_log(build, log, words):
    if "jsonlog" in log.values():
        needs_version(15)
    with Herd(build, dynamic=PATIENT | {"postgresql": {"use_slots": False, "parameters": {"wal_keep_size": "16MB"}}}) as herd:
        herd.start()
        leader, standby = herd.leader(), herd.candidate()
        standby.stop()
        for _ in range(5):
            psql(leader, "SELECT txid_current()", "SELECT pg_switch_wal()", "CHECKPOINT")
        parameters = standby.settings()["postgresql"]["parameters"] | log | {"logging_collector": "on", "restore_command": "false"}
        standby.extra = {"postgresql": {"parameters": parameters}}
        standby.start()
        wait_for_complaint(standby, words)
        system.wait_until(lambda: "has already been removed" in (said := herd.ctl("status").stdout) and "reinit" in said, 20, "status proposes a new copy")


def test_a_silent_host_of_the_first_site_prevents_no_comparison(build):
    with Herd(build, size=1, dynamic=PATIENT) as first, socket.create_server(("127.0.0.1", 0)) as silent:
        first.start()
        port = first.nodes[0].postgres_port
        with Herd(build, size=1, scope="second", dynamic=PATIENT | {"standby_cluster": {"host": "127.0.0.1", "port": port}}) as second:
            second.start()
            node = second.nodes[0]
            second.configure(standby_cluster="null")
            system.wait_until(lambda: node.get("/primary")[0] == 200, 30, "the second site is promoted")
            # No name server is asked for a name with an empty label.
            second.configure(**{"standby_cluster.host": "no..name,127.0.0.1,127.0.0.1", "standby_cluster.port": f"1,{silent.getsockname()[1]},{port}"})
            system.wait_until(lambda: "this node has diverged" in node.log.read_text(), 40, node.tail)
            silent.close()
            system.wait_until(node.is_streaming, 60, node.tail)


def has_feed(node):
    try:
        return psql(node, "SELECT wal_status <> 'lost' FROM pg_replication_slots WHERE slot_name = 'feed'")
    except psycopg2.OperationalError:  # restarted for it
        return False


def test_the_copy_of_a_quiet_slot_has_its_snapshot_and_does_not_expire(build):
    needs_version(18)
    with Herd(build, dynamic=PATIENT | {"postgresql": {"parameters": {"wal_level": "logical"}}}) as herd:
        herd.start()
        leader, standby = herd.leader(), herd.candidate()
        herd.configure(ignore_slots=[{"name": "feed"}])
        psql(leader, "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
        for _ in range(3):
            psql(leader, "SELECT txid_current()", "CHECKPOINT", "SELECT count(*) FROM pg_logical_slot_get_changes('feed', NULL, NULL)")
        restart = int(psql(leader, "SELECT restart_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = 'feed'"))
        herd.configure(slots=FEED, ignore_slots="null")
        system.wait_until(lambda: has_feed(standby), 60, "the copy")
        assert (standby.data / f"pg_logical/snapshots/0-{restart:X}.snap").exists()

        postmaster, end = standby.postmaster(), time.monotonic() + 12
        psql(standby, "ALTER SYSTEM SET idle_replication_slot_timeout = '5s'", "SELECT pg_reload_conf()")
        while time.monotonic() < end:  # slots expire at restartpoints
            position = psql(leader, "SELECT txid_current()", "CHECKPOINT", "SELECT pg_current_wal_flush_lsn()")
            system.wait_until(lambda: psql(standby, f"SELECT pg_last_wal_replay_lsn() >= '{position}'"), 20, "it is replayed")
            psql(standby, "CHECKPOINT")
            assert has_feed(standby) and standby.postmaster() == postmaster


def test_a_switchover_in_a_standby_cluster_is_recorded_as_one_whoever_requested_it(build):
    with Herd(build, size=1, dynamic=PATIENT) as first:
        first.start()
        source = {"host": "127.0.0.1", "port": first.nodes[0].postgres_port}
        with EtcdHerd(build, size=2, scope="second", dynamic=PATIENT | {"standby_cluster": source}) as second:
            second.start()
            old, [new] = second.leader(), second.replicas()
            # Into the store, as Patroni does it: no member records the request.
            request = json.dumps({"leader": old.name, "member": new.name})
            second.etcd.put(second.path("failover"), request)
            system.wait_until(lambda: f"in place of {old.name}" in second.ctl("events").stdout, 60, new.tail)
            assert f"in place of {old.name}: switchover" in second.do("events")
