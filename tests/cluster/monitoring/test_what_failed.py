"""What has failed is named, and not done again to the next member or without a pause."""
import re
import signal
import time
import urllib.request

import psycopg2
import pytest
from herd import system
from herd.cluster import Herd
from herd.etcd import EtcdHerd
from herd.node import Node

pytestmark = pytest.mark.long


def test_a_setting_that_keeps_one_member_down_is_not_tried_on_the_others(build):
    with Herd(build, dynamic={"synchronous_mode": False}) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.replicas()[0]
        postmaster = leader.postmaster()
        for node in herd.nodes:  # in the configuration it would be refused
            node.query("ALTER SYSTEM SET shared_preload_libraries = no_such_thing")
        herd.configure(**{"postgresql.parameters.huge_pages": "off"})
        system.wait_until(lambda: all("pending_restart" in node.status() for node in herd.nodes), 20, "the setting is read")
        assert herd.ctl("restart", herd.scope, standby.name, "--force").returncode != 0
        system.wait_until(lambda: "start failed" in herd.ctl("list").stdout, 20, "the failure is published")

        done = herd.ctl("restart", herd.scope, "--pending", "--force")
        assert done.returncode != 0
        assert f"{standby.name} fails to start, and the other members may fail in the same way" in done.stderr
        done = herd.ctl("restart", herd.scope, "--scheduled", "2100-01-01T00:00+00:00", "--force")
        assert "will restart at the same time" in done.stderr
        assert leader.postmaster() == postmaster


def test_a_rewind_that_fails_is_an_event_and_keeps_the_data(build):
    with Herd(build, dynamic={"synchronous_mode": False}) as herd:
        herd.start(90)
        old = herd.leader()
        old.kill_everything()
        herd.wait_leader(30, other_than=old, without=old)
        alone = ["setpriv", f"--reuid={old.data.stat().st_uid}", system.POSTGRES_BIN / "postgres", "--single", "-D", old.data, "postgres"]
        (old.data / "postmaster.pid").unlink()
        assert system.run(alone, input="SET synchronous_commit = local; CREATE TABLE only_here ()\n").returncode == 0
        tool = old.directory / "pg_rewind"
        tool.write_text(f'#!/bin/sh\nexec {system.POSTGRES_BIN}/pg_rewind "$@" --source-server=host=/nowhere\n')
        tool.chmod(0o755)
        old.extra = {"postgresql": {"bin_name": {"pg_rewind": str(tool)}, "remove_data_directory_on_rewind_failure": False}}
        mark = (old.data / "PG_VERSION").stat().st_ino
        old.start()
        system.wait_until(lambda: re.search("rewind_failed.*/nowhere", herd.ctl("events").stdout), 40, lambda: f"the event{herd.diagnosis}")
        assert (old.data / "PG_VERSION").stat().st_ino == mark


def test_a_full_etcd_is_not_flooded_with_the_writes_that_it_refuses(build):
    def refused():
        with urllib.request.urlopen(f"http://{herd.etcd.endpoint}/metrics", timeout=5) as answer:
            counts = re.findall(r'^grpc_server_handled_total{grpc_code="ResourceExhausted".* (\S+)$', answer.read().decode(), re.M)
        return sum(map(float, counts))

    with EtcdHerd(build, servers=1, dynamic={"synchronous_mode": True, "ttl": 20, "loop_wait": 1, "retry_timeout": 3}) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.candidate()
        alarm = {"memberID": herd.etcd.get("/")["header"]["member_id"], "alarm": "NOSPACE"}
        herd.etcd.post("/maintenance/alarm", alarm | {"action": "ACTIVATE"})
        standby.kill_everything()
        system.wait_until(lambda: "could not write /sync" in leader.log.read_text(), 20, "the leader wants another synchronous standby")
        began, before = time.monotonic(), refused()
        system.wait_until(lambda: refused() > before + 50, 30, "it goes on trying")
        assert time.monotonic() - began > 2
        assert leader.log.read_text().count("could not write /sync") < 10
        herd.etcd.post("/maintenance/alarm", alarm | {"action": "DEACTIVATE"})
        system.wait_until(lambda: herd.key("sync")["sync_standby"] not in (None, standby.name), 20, "the other standby takes its place")


def test_no_switchover_to_a_standby_that_lacks_a_logical_slot(build):
    dynamic = {"synchronous_mode": False, "postgresql": {"use_pg_rewind": True, "parameters": {"wal_level": "logical"}}}
    with Herd(build, dynamic=dynamic) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.candidate()
        assert herd.ctl("pause", herd.scope, "--wait").returncode == 0  # no standby is restarted for its copy
        herd.configure(slots="{changes: {type: logical, database: postgres, plugin: test_decoding}}")
        system.wait_until(lambda: f"{standby.name} has no copy of the logical slots [changes]" in herd.ctl("status").stdout, 30, "status warns")
        done = herd.ctl("switchover", herd.scope, "--candidate", standby.name, "--force")
        assert done.returncode != 0 and "consumers would miss changes" in done.stdout + done.stderr
        assert herd.leader() is leader
        assert herd.ctl("resume", herd.scope, "--wait").returncode == 0
        system.wait_until(lambda: herd.ctl("status").returncode == 0, 60, lambda: f"the slot is copied{herd.diagnosis}")
        herd.do("switchover", herd.scope, "--candidate", standby.name, "--force")


def test_a_switchover_to_a_standby_that_is_far_behind_says_so(build):
    with Herd(build, dynamic={"synchronous_mode": False}) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.candidate()
        receiver = standby.find("walreceiver")
        system.send(receiver, signal.SIGSTOP)
        leader.query("CREATE TABLE ahead AS SELECT generate_series(1, 100000); SELECT 1")
        system.wait_until(lambda: standby.get("/replica?lag=1MB")[0] == 503, 30, "the leader has published its position")
        assert standby.is_streaming() and not herd.is_healthy()
        done = herd.ctl("switchover", herd.scope, "--candidate", standby.name, "--force")
        assert done.returncode == 1 and f"Switchover failed: Member {standby.name} exceeds maximum replication lag" in done.stdout
        system.send(receiver, signal.SIGCONT)
        assert herd.wait_healthy() is leader
        herd.do("switchover", herd.scope, "--candidate", standby.name, "--force")


def test_a_copied_file_does_not_wait_for_its_place_in_the_embedded_store(build):
    """It would take it when the node that it was copied from is stopped for a moment."""
    with Herd(build) as herd:
        herd.start(90)
        original, copy = herd.candidate(), Node(herd, 4)
        copy.extra = {"name": original.name}
        herd.nodes.append(copy)
        code, said = copy.run_to_its_end()
        herd.nodes.remove(copy)
        assert code != 0 and f"there is already a node named '{original.name}' running" in said
        herd.wait_healthy(60)


def test_status_says_how_to_bring_back_the_agents_database(build):
    with Herd(build, size=1, bare=True) as herd:
        herd.start(90)
        [node] = herd.nodes
        template = psycopg2.connect(node.dsn(), dbname="template1", connect_timeout=10)
        template.autocommit = True
        template.cursor().execute("DROP DATABASE postgres WITH (FORCE)")
        system.wait_until(lambda: "CREATE DATABASE postgres" in herd.ctl("status").stdout, 60, lambda: herd.ctl("status").stdout)
        assert "not possible" not in herd.ctl("status").stdout
        template.cursor().execute("CREATE DATABASE postgres")
        system.wait_until(lambda: node.get("/primary")[0] == 200, 60, "the agent is back")
