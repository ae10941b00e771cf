"""What must not keep the clients waiting: a disk that hangs, a guardian that dies, an archiver that takes its time."""
import os
import re
import shutil
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from pathlib import Path

import pytest
from herd import system
from herd.cluster import Herd
from herd.disk import disk, hanging, hanging_in_a_commit, is_possible
from herd.etcd import EtcdHerd
from herd.watch import Uneventful, Watch
from herd.writer import prepare


def files_in(archive):
    """The numbers of the first timeline's."""
    return sorted(int(file.name[16:], 16) for file in archive.iterdir() if len(file.name) == 24 and file.name.startswith("00000001"))


def is_whole(archive, last):
    files = files_in(archive)
    return bool(files) and files == list(range(1, files[-1] + 1)) and files[-1] >= last


def with_a_long_lease(kind, build):
    """It outlasts the waits of these tests, so a successor in time has not waited for its end."""
    return kind(build, scope="calm", dynamic={"synchronous_mode": True, "ttl": 120, "loop_wait": 2, "retry_timeout": 3})


@pytest.mark.parametrize("kind", [Herd, EtcdHerd], ids=["embedded", "etcd"])
def test_a_killed_guardian_costs_no_lease(build, kind):
    """Who stops PostgreSQL in its place gives the lease back."""
    with with_a_long_lease(kind, build) as herd:
        herd.start(90)
        leader = herd.leader()
        prepare(leader)
        with Watch(herd) as watch:
            at = time.monotonic()
            leader.process.send_signal(signal.SIGKILL)
            leader.process.wait(10)
            herd.wait_leader(30, other_than=leader, without=leader)
            watch.client.wait_for_acks(100, 30)
            leader.process = None
            leader.start()
            watch.judge(nothing_may_be_lost=True)
        print(f"{watch.client.gap_after(at):.1f} s without a commit")


@pytest.mark.parametrize("kind", [Herd, EtcdHerd], ids=["by the store", "by the next guardian's agent"])
def test_the_lease_is_given_back_when_the_agent_dies_with_the_guardian(build, kind):
    with with_a_long_lease(kind, build) as herd:
        herd.start(90)
        leader = herd.leader()
        prepare(leader)
        with Watch(herd) as watch:
            at = time.monotonic()
            if kind is EtcdHerd:
                leader.kill_everything()
                leader.start()
            else:
                both = [leader.guardian(), *leader.agent()]
                system.send(both, signal.SIGSTOP)
                system.send(both, signal.SIGKILL)
            herd.wait_leader(30, other_than=leader, without=leader)
            watch.client.wait_for_acks(100, 30)
            if kind is Herd:
                leader.process.wait(10)
                leader.start()
            watch.judge(nothing_may_be_lost=True)
        print(f"{watch.client.gap_after(at):.1f} s without a commit")
        assert kind is EtcdHerd or "the guardian and the agent have died" in leader.log.read_text()
        assert kind is EtcdHerd or "same device as pg_wal" in leader.log.read_text()


@pytest.mark.parametrize("other", ["frozen agent", "killed agent", pytest.param(
    "frozen store, and the agent's loop hangs", marks=pytest.mark.skipif(os.geteuid() != 0, reason="needs root to hold one thread"))])
def test_a_guardian_that_stands_still_leaves_no_second_primary(build, other):
    """Whichever of the three still runs keeps the end of the lease. An agent that works would renew it through the other nodes' stores."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": False}) as herd:
        herd.start(90)
        leader = herd.leader()
        prepare(leader)
        [agent], [store] = leader.agent(), leader.store()
        frozen = [leader.guardian(), agent if other.endswith("agent") else store]
        with Watch(herd) as watch:
            with system.thread_held(agent) if other.endswith("hangs") else nullcontext():
                system.send(frozen, signal.SIGSTOP)
                if other == "killed agent":
                    system.send([agent], signal.SIGKILL)
                herd.wait_leader(60, other_than=leader, without=leader)
                watch.client.wait_for_acks(100, 30)
                assert not leader.postmaster_is_primary()
            system.send(frozen, signal.SIGCONT)
            watch.judge()


def test_a_guardian_that_stands_still_alone_costs_no_primary(build):
    with Herd(build, scope="calm") as herd:
        herd.start(90)
        leader = herd.leader()
        prepare(leader)
        with Uneventful(herd) as time_span:
            system.send([leader.guardian()], signal.SIGSTOP)
            time_span.last(5)
            system.send([leader.guardian()], signal.SIGCONT)
            time_span.last(1)


def test_a_guardian_that_stood_still_starts_nothing_that_was_given_up(build):
    """Meanwhile the agent may have taken standby.signal away, as it does for a rewind: that server would be a second primary."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": False}) as herd:
        herd.start(90)
        standby = herd.replicas()[0]
        system.send([standby.guardian()], signal.SIGSTOP)
        system.send([standby.postmaster()], signal.SIGQUIT)
        system.wait_until(lambda: "the guardian did not respond in time" in standby.tail(), 30, lambda: f"the agent gives a start up\n{standby.tail()}")
        system.send([standby.guardian()], signal.SIGCONT)
        herd.wait_healthy(60)
        afterwards = standby.log.read_text().split("the guardian did not respond in time", 1)[1]
        assert "no longer waiting for this start" in afterwards.split("guardian: PostgreSQL started")[0]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root to hand on a capability")
def test_the_code_that_renews_the_lease_is_not_paged_out(build):
    with Herd(build, size=1, scope="calm", capabilities=("ipc_lock",)) as herd:
        herd.start(90)
        [agent], [store] = herd.leader().agent(), herd.leader().store()
        for pid in (agent, store):
            code = re.findall(r"^\S+ r-xp .* /.*\n(?:.*\n)*?VmFlags:(.*)", Path(f"/proc/{pid}/smaps").read_text(), re.M)
            assert sum("lo" in flags.split() for flags in code) > len(code) - 3 > 0  # but what is loaded later, to look up names


@pytest.mark.parametrize("hangs", [False, True], ids=["slow", "hanging"])
def test_a_restart_does_not_wait_for_the_archiver(build, hangs):
    """Nor does it cost the archive a file, or cut off a command that ends soon."""
    with Herd(build, size=1, scope="calm") as herd:
        archive = system.owned_directory(herd.work / "archive")
        delay = f"until [ -e {herd.work}/go ]; do sleep 0.2; done" if hangs else f"[ -e {herd.work}/go ] || sleep 2"
        herd.dynamic["postgresql"] = {"parameters": {"archive_mode": "on", "archive_command": f"{delay}; cp %p {archive}/%f"}}
        herd.start(90)
        leader = herd.leader()
        for _ in range(12):
            leader.query("SELECT pg_logical_emit_message(false, 'test', ''), pg_switch_wal()")
        herd.do("restart", herd.scope, "--force", timeout=60)
        assert len(files_in(archive)) < 12
        said = leader.log.read_text()
        assert ("so that the restart can continue" in said) == hangs and "not properly shut down" not in said
        (herd.work / "go").touch()
        system.wait_until(lambda: is_whole(archive, 12), 30, "the archive has every file")


@pytest.mark.parametrize("how", ["switchover", "stop of the service"])
def test_a_switchover_does_not_wait_for_the_archiver(build, how):
    """Nor does it cost the archive a file. The archive hangs until clients write to the successor."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": True}) as herd:
        archive = herd.work / "archive"
        archive.mkdir()
        archive.chmod(0o777)
        herd.dynamic["postgresql"] = {"parameters": {"archive_mode": "on", "archive_command": f"until [ -e {herd.work}/go ]; do sleep 0.2; done; cp %p {archive}/%f"}}
        herd.start(90)
        leader, target = herd.leader(), herd.candidate()
        prepare(leader)
        with Watch(herd) as watch:
            for _ in range(3):
                watch.client.wait_for_acks(50, 30)
                leader.query("SELECT pg_switch_wal()")
            at = time.monotonic()
            if how == "switchover":
                herd.do("switchover", herd.scope, "--leader", leader.name, "--candidate", target.name, "--force", timeout=60)
                assert "the shutdown is waiting until archive_command" in herd.ctl("status").stdout
            else:
                system.send([leader.guardian()], signal.SIGTERM)
                herd.wait_leader(15, other_than=leader)
            watch.client.wait_for_acks(50, 30)
            assert leader.find("archiver"), "the old primary still waits for its archive"
            (herd.work / "go").touch()
            if how != "switchover":
                assert leader.process.wait(60) == 0
                leader.start()
            watch.judge(nothing_may_be_lost=True)
        print(f"{watch.client.gap_after(at):.2f} s without a commit")
        assert herd.leader() is target
        last = int(target.query("SELECT pg_walfile_name(pg_current_wal_lsn())")[0][0][16:], 16)
        # The new primary archives the end of the timeline under the name of its own.
        system.wait_until(lambda: is_whole(archive, last - 3), 60, lambda: f"every file is archived, not {files_in(archive)} of {last}{herd.diagnosis}")


@pytest.mark.skipif(not is_possible(), reason="needs root and loop devices")
@pytest.mark.parametrize("what", ["device", "journal", "file system"])
def test_a_hanging_disk_below_the_store_costs_no_lease(build, what):
    """Of all three nodes at once, for longer than a lease lasts. A file system is frozen by whoever takes a snapshot of it."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": True}) as herd:
        with disk(herd.work) as (place, below):
            for node in herd.nodes:
                system.owned_directory(place / node.name)
                node.extra = {"embedded": {"data_dir": str(place / node.name / "consensus")}}
            herd.start(90)
            prepare(herd.leader())
            hang = {"device": hanging(below), "journal": hanging_in_a_commit(place, below), "file system": hanging(place)}[what]
            with Uneventful(herd) as calm, hang:
                calm.last(5)

            def tells_of_slow_write(node):
                metrics = [line for line in node.get("/metrics")[1].splitlines() if line.startswith("matriarch_store_fsync_seconds")]
                return "fsync in the consensus directory" in node.log.read_text() and any(float(line.split()[-1]) > 1 for line in metrics)

            # One node may have ended its write just in time, and gets no other until a second one has.
            system.wait_until(lambda: sum(map(tells_of_slow_write, herd.nodes)) >= 2, 20, herd.leader().tail)
            for node in herd.nodes:
                node.kill_everything()


@pytest.mark.skipif(not is_possible(), reason="needs root and loop devices")
@pytest.mark.parametrize("case", ["serving", "switchover", *(pytest.param(case, marks=pytest.mark.long) for case in ("restart", "stop", "pg_wal elsewhere"))])
def test_a_primary_whose_disk_hangs_is_replaced(build, case):
    """No commit that waits for it is confirmed, not even when the disk comes back."""
    health = {"storage_stall_after": 3}
    with Herd(build, scope="calm", dynamic={"synchronous_mode": True, "matriarch": {"health": health}}) as herd, disk(herd.work, size_mb=900) as (place, below):
        system.owned_directory(place / "n1")
        first = herd.nodes[0]
        first.data = place / "n1" / "data"
        parameters = {"unix_socket_directories": str(first.directory), "max_wal_size": "200MB"}
        first.extra = {"matriarch": {"run_dir": str(first.directory / "run")}, "postgresql": {"parameters": parameters}}
        herd.start(90)
        if case == "pg_wal elsewhere":
            first.stop()
            subprocess.run(["mv", first.data / "pg_wal", first.directory / "wal"], check=True)
            (first.data / "pg_wal").symlink_to(first.directory / "wal")
            first.start()
            herd.wait_healthy(90)
        if herd.leader() is not first:
            done = herd.ctl("failover", herd.scope, "--candidate", first.name, "--force", timeout=60)
            assert done.returncode == 0, done.stdout + done.stderr
            herd.wait_healthy(90)
        prepare(first)
        blocker = first.connect()
        with Watch(herd) as watch:
            at = time.monotonic()
            with hanging(below):
                if case in ("switchover", "restart"):  # an operator who sees commits hang; its checkpoint never ends
                    done = herd.ctl(case, herd.scope, *([first.name] if case == "restart" else []), "--force", timeout=60)
                    assert case == "switchover" or done.returncode != 0
                    assert "[task-stalls-and-successor-ready]" in first.log.read_text()
                if case == "stop":
                    system.send([first.guardian()], signal.SIGTERM)
                if case == "pg_wal elsewhere":  # commits go on from memory, until they wait for somebody who needs the disk
                    system.wait_until(lambda: "has been blocked for" in first.log.read_text(), 20, "the disk is named")
                    watch.client.wait_for_acks(100, 30)
                    assert first.is_leader()
                    blocker.cursor().execute("BEGIN; LOCK TABLE acknowledged")
                herd.wait_leader(40, other_than=first)
                watch.client.wait_for_acks(100, 30)
            if case == "stop":
                first.stop()
                first.start()
            watch.judge(nothing_may_be_lost=True)
        print(f"{watch.client.gap_after(at):.1f} s without a commit")
        for node in herd.nodes:
            node.kill_everything()


@pytest.mark.long
@pytest.mark.skipif(not is_possible(), reason="needs root and loop devices")
def test_a_disk_that_hangs_below_all_nodes_costs_no_primary(build):
    """Nobody could do better. Several times, as the nodes look at their disks at other moments."""
    dynamic = {"synchronous_mode": True, "matriarch": {"health": {"storage_stall_after": 4}}}
    with Herd(build, scope="calm", dynamic=dynamic) as herd, disk(herd.work, size_mb=1500) as (place, below):
        for node in herd.nodes:
            node.data = system.owned_directory(place / node.name) / "data"
            node.extra = {"matriarch": {"run_dir": str(node.directory / "run")}, "embedded": {"data_dir": str(node.directory / "consensus")},
                          "postgresql": {"parameters": {"unix_socket_directories": str(node.directory)}}}
        herd.start(90)
        leader = herd.leader()
        postmaster = leader.postmaster()
        for times in range(1, 5):
            with hanging(below):
                system.wait_until(lambda: all(node.log.read_text().count("pg_wal has been blocked for 4 s") >= times for node in herd.nodes), 20, "each names its disk")
            system.wait_until(lambda: not any("disk_trouble" in node.status().get("matriarch", {}) for node in herd.nodes), 20, "the disks write again")
            assert herd.leader() is leader and leader.postmaster() == postmaster
        for node in herd.nodes:
            node.kill_everything()


@pytest.mark.long
@pytest.mark.skipif(not is_possible(), reason="needs root and loop devices")
@pytest.mark.parametrize("command", ["restart", "switchover"])
def test_a_disk_that_hangs_when_the_primary_has_just_stopped(build, command):
    """The moment is held by a pg_controldata that waits for the disk once no server runs."""
    with Herd(build, scope="calm", dynamic={"matriarch": {"health": {"storage_stall_after": 2}}}) as herd, disk(herd.work, size_mb=900) as (place, _):
        first = herd.nodes[0]
        first.data = system.owned_directory(place / "n1") / "data"
        armed, reached, tool = (first.directory / name for name in ("armed", "reached", "pg_controldata"))
        tool.write_text(f"""#!/bin/sh
            if [ -e {armed} ]; then
              while [ -e {first.data}/postmaster.pid ]; do sleep 0.05; done
              touch {reached}; sleep 1; touch {place}/n1/file
            fi
            exec {system.POSTGRES_BIN}/pg_controldata "$@"\n""")
        tool.chmod(0o755)
        first.extra = {"matriarch": {"run_dir": str(first.directory / "run")},
                       "postgresql": {"parameters": {"unix_socket_directories": str(first.directory)}, "bin_name": {"pg_controldata": str(tool)}}}
        herd.start(90)
        for leader in (herd.nodes[1], first):  # the timeline that it had as a standby is not where it stands
            if herd.leader() is not leader:
                assert herd.ctl("failover", herd.scope, "--candidate", leader.name, "--force", timeout=60).returncode == 0
                herd.wait_healthy(90)
        prepare(first)
        with Watch(herd) as watch, ThreadPoolExecutor() as operator:
            armed.touch()
            operator.submit(herd.ctl, command, herd.scope, *([first.name] if command == "restart" else []), "--force", timeout=60)
            system.wait_until(reached.exists, 30, "the server has stopped")
            with hanging(place):
                herd.wait_leader(15, other_than=first)
                watch.client.wait_for_acks(100, 30)
                armed.unlink()
            assert "[task-stalls-and-successor-ready]" in first.log.read_text()
            herd.wait_healthy(60)
            watch.judge(nothing_may_be_lost=True)
        for node in herd.nodes:
            node.kill_everything()


@pytest.mark.skipif(not is_possible(), reason="needs root and loop devices")
def test_a_full_disk_gives_up_its_ballast(build):
    """Under a server that runs, and for one that has to start. It counts as full until somebody makes room."""
    with Herd(build, size=1, scope="calm") as herd, disk(herd.work, size_mb=400) as (place, _):
        node = herd.nodes[0]
        node.data = system.owned_directory(place / "n1") / "data"
        node.extra = {"matriarch": {"run_dir": str(node.directory / "run")}}
        ballast, filler = node.data / "pg_wal/pgsql_tmp.matriarch-ballast", place / "filler"
        herd.start(90)
        for runs in (True, False):
            system.wait_until(lambda: ballast.exists() and ballast.stat().st_blocks * 512 >= 64 << 20, 20, "room is reserved")
            system.wait_until(lambda: "free up space" not in herd.ctl("status").stdout, 20, "status has no complaint")
            if not runs:
                node.kill_everything()
            assert system.run(["fallocate", "-l", str(shutil.disk_usage(place).free + (1 << 20)), str(filler)]).returncode == 0
            if not runs:
                node.start()
            system.wait_until(lambda: "its reserved space was released" in herd.ctl("status", "--events", "0").stdout, 30, lambda: f"status says so{herd.diagnosis}")
            system.wait_until(lambda: node.get("/primary")[0] == 200, 30, lambda: f"it serves{herd.diagnosis}")
            assert node.query("CREATE TEMP TABLE t AS SELECT generate_series(1, 100000); SELECT pg_switch_wal()")
            assert "free up space" in herd.ctl("status").stdout and "disk_trouble" in herd.ctl("events").stdout
            filler.unlink()
        assert "same device as pg_wal" not in node.log.read_text()
        herd.configure(**{"matriarch.health.ballast": 0})
        system.wait_until(lambda: not ballast.exists(), 20, "the ballast is gone")
        node.kill_everything()


def test_in_strict_mode_a_crashed_primary_is_a_standby_until_its_wal_has_arrived(build):
    """It stays the primary, as nobody may take over."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": True, "synchronous_mode_strict": True, "ttl": 20}) as herd:
        herd.start(90)
        leader, standbys = herd.leader(), herd.replicas()
        leader.query("CREATE TABLE t(i int); SELECT 1")
        deaf = [pid for node in standbys for pid in (node.postmaster(), *node.agent(), *node.find("walreceiver"))]
        system.send([*deaf, *leader.find("walsender")], signal.SIGSTOP)
        leader.query("SET synchronous_commit = local; INSERT INTO t VALUES (1) RETURNING i")
        system.send([leader.postmaster()], signal.SIGKILL)
        system.wait_until(lambda: "[own-wal-only-here]" in leader.tail(), 12, lambda: f"it waits for a standby\n{leader.tail()}")
        assert leader.can_only_be_read()
        system.send(deaf, signal.SIGCONT)
        system.wait_until(lambda: leader.get("/primary")[0] == 200, 10, lambda: f"it leads again{herd.diagnosis}")
        assert herd.wait_healthy(60) is leader
        system.wait_until(lambda: all(node.rows_so_far("SELECT i FROM t") == [(1,)] for node in standbys), 10, "the standbys have the row")


def test_in_strict_mode_a_restarted_primary_waits_for_a_standby_that_is_not_connected(build):
    """But not for its archive, which was lost with the standbys."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": True, "synchronous_mode_strict": True}) as herd:
        herd.dynamic["postgresql"]["parameters"] = {"archive_mode": "on", "archive_command": f"while [ -e {herd.work}/lost ]; do sleep 0.2; done"}
        herd.start(90)
        leader, standbys = herd.leader(), herd.replicas()
        leader.query("CREATE TABLE t(i int); SELECT 1")
        postmasters = [node.postmaster() for node in standbys]
        before = len(leader.log.read_text())  # it was alone at its start, too
        system.send(postmasters, signal.SIGSTOP)
        system.send([pid for node in standbys for pid in node.find("walreceiver")], signal.SIGTERM)
        system.wait_until(lambda: "No active replication connections" in leader.log.read_text()[before:], 20, leader.tail)
        leader.query("SET synchronous_commit = local; INSERT INTO t VALUES (1) RETURNING i")
        (herd.work / "lost").touch()
        with ThreadPoolExecutor() as operator:
            restart = operator.submit(herd.ctl, "restart", "calm", leader.name, "--force", timeout=90)
            system.wait_until(lambda: "[own-wal-only-here]" in leader.tail(), 52, lambda: f"it waits for a standby\n{leader.tail()}")
            assert leader.can_only_be_read() and not restart.done()
            system.send(postmasters, signal.SIGCONT)
            assert restart.result().returncode == 0
        system.wait_until(lambda: leader.get("/primary")[0] == 200, 20, lambda: f"it leads again{herd.diagnosis}")
        system.wait_until(lambda: all(node.rows_so_far("SELECT i FROM t") == [(1,)] for node in standbys), 10, "the standbys have the row")


@pytest.mark.parametrize("synchronous", [False, pytest.param(True, marks=pytest.mark.long)])
def test_a_primary_that_dies_in_its_recovery_is_not_waited_for(build, synchronous):
    """As if it were starting, for primary_start_timeout. Its recovery is held up by a file that has to be read first."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": synchronous}) as herd:
        herd.start(60)
        first = herd.leader()
        prepare(first)
        with Watch(herd) as watch:
            os.mkfifo(first.data / "backup_label")
            shutil.chown(first.data / "backup_label", first.data.owner())
            system.send(first.find("walwriter"), signal.SIGKILL)
            system.wait_until(lambda: first.find(": startup"), 10, "the recovery has begun")
            startup = first.find(": startup")
            system.send(startup, signal.SIGSTOP)
            (first.data / "backup_label").unlink()
            system.send(startup, signal.SIGKILL)
            watch.client.wait_for_acks(100, 20)
            herd.wait_healthy(60)
            watch.judge(nothing_may_be_lost=synchronous)


@pytest.mark.long
def test_a_standby_whose_wal_ends_inside_a_lost_record_follows(build):
    """At the end of a file: it would ask the new primary for the next one of the old timeline, for ever."""
    with EtcdHerd(build, scope="calm", dynamic={"synchronous_mode": False, "maximum_lag_on_failover": 2**30}) as herd:
        herd.start(60)
        first = herd.leader()
        ahead, behind = herd.replicas()
        behind.stop()
        ahead.query("SELECT pg_wal_replay_pause()")
        system.wait_until(lambda: ahead.query("SELECT pg_get_wal_replay_pause_state()") == [("paused",)], 30, "its replay stands")
        [(end, file)] = first.query("SELECT lsn, pg_walfile_name(lsn) FROM pg_logical_emit_message(true, '', repeat('x', 17000000)) lsn")
        system.wait_until(lambda: ahead.query(f"SELECT pg_last_wal_receive_lsn() >= '{end}'") == [(True,)], 30, "it has the record")
        ahead.kill_everything()
        first.kill_everything()
        (ahead.data / "pg_wal" / file).unlink()
        (ahead.data / "pg_wal" / "archive_status" / f"{file}.done").unlink(missing_ok=True)
        behind.start()
        system.wait_until(lambda: behind.is_leader() and behind.query("SELECT WHERE NOT pg_is_in_recovery()"), 60, lambda: f"{behind.name} leads{herd.diagnosis}")
        ahead.start()
        behind.query("SELECT txid_current()")
        [(end,)] = behind.query("SELECT pg_current_wal_lsn()")
        has_replayed = f"SELECT FROM pg_stat_replication WHERE replay_lsn >= '{end}'"
        system.wait_until(lambda: behind.query(has_replayed), 60, lambda: f"{ahead.name} replays up to {end}{herd.diagnosis}")
        assert "does not switch to timeline 2" in ahead.log.read_text()


def test_a_standby_that_missed_too_much_is_copied_anew(build):
    """Its leader removed the WAL that it needs next; nobody has to notice."""
    parameters = {"wal_keep_size": "0", "max_wal_size": "32MB", "min_wal_size": "32MB"}
    postgresql = {"use_slots": False, "remove_data_directory_on_diverged_timelines": True, "parameters": parameters}
    with Herd(build, scope="calm", dynamic={"synchronous_mode": False, "postgresql": postgresql}) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.replicas()[0]
        prepare(leader)
        standby.stop()
        for _ in range(6):
            leader.query("SELECT pg_switch_wal() FROM pg_logical_emit_message(false, '', repeat('x', 1000000))")
            leader.query("SELECT 1 FROM pg_stat_activity LIMIT 1")
        connection = leader.connect()
        connection.cursor().execute("CHECKPOINT")
        connection.cursor().execute("CHECKPOINT")
        connection.close()
        standby.start()
        herd.wait_healthy(90)
        events = herd.ctl("events").stdout
        assert "copied" in events.split("start_failed")[-1]


def test_the_operator_is_told_in_the_words_of_the_server(build):
    """Why a standby does not start, and why one receives nothing."""
    with Herd(build, scope="calm", dynamic={"synchronous_mode": False}) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.replicas()[0]
        standby.query("ALTER SYSTEM SET shared_preload_libraries = no_such_thing")  # in its own file it would be left out
        herd.ctl("reload", herd.scope, standby.name, "--force")
        system.wait_until(lambda: "pending_restart" in standby.status(), 20, "the setting is read")
        assert herd.ctl("restart", herd.scope, standby.name, "--force").returncode != 0
        reason = 'could not access file "no_such_thing": No such file or directory'
        for command in ("status", "why", "events"):
            assert reason in herd.ctl(command, node=leader).stdout, command
        assert f"restart {herd.scope} {standby.name}" in herd.ctl("status", node=leader).stdout
        (standby.data / "postgresql.auto.conf").write_text("")
        herd.wait_healthy(60)

        for value in ("off", "null"):
            herd.configure(**{"postgresql.parameters.huge_pages": value})
            system.wait_until(lambda: ("pending_restart" in leader.status()) == (value == "off"), 20, "a restart is pending until the change is taken back")

        leader.extra = {"postgresql": {"pg_hba": ["local all all trust", "host all all all scram-sha-256"]}}
        leader.write_settings()
        herd.ctl("reload", herd.scope, leader.name, "--force")
        system.wait_until(lambda: leader.query("SELECT count(*) FROM pg_hba_file_rules WHERE 'replication' = ANY(database)") == [(0,)], 20, "the file is written")
        leader.query("SELECT pg_reload_conf()")
        system.send([pid for pid in standby.family() if "walreceiver" in system.command_line(pid)], signal.SIGTERM)
        system.wait_until(lambda: "no pg_hba.conf entry for replication connection" in herd.ctl("status", node=leader).stdout, 30,
                          lambda: f"status names the missing line{herd.ctl('status', node=leader).stdout}")
        system.wait_until(lambda: "no pg_hba.conf entry" in herd.ctl("events", node=leader).stdout, 30, "events name it too")


def test_a_setting_that_the_next_start_would_fail_on_is_named_at_once(build):
    def status_has(words):
        system.wait_until(lambda: words in herd.ctl("status").stdout, 30, lambda: f"status says {words}:\n{herd.ctl('status').stdout}")

    def reload_with(*pg_hba):
        standby.extra = {"postgresql": {"pg_hba": list(pg_hba)}} if pg_hba else {}
        standby.write_settings()
        herd.ctl("reload", herd.scope, standby.name, "--force")

    with Herd(build, scope="calm", dynamic={"synchronous_mode": False}) as herd:
        herd.start(90)
        standby = herd.replicas()[0]
        altered = standby.data / "postgresql.auto.conf"  # in the configuration it would be refused
        altered.write_text("timezone = 'Europe/Berln'\n")
        herd.do("reload", herd.scope, standby.name, "--force")
        status_has("the next start would fail because of timezone = 'Europe/Berln'")
        altered.write_text("")
        herd.configure(**{"postgresql.parameters.huge_pages": "off"})
        status_has("rolling-restart")  # what only waits for a restart is no mistake
        reload_with("local all all trust", "host all all all scram-sha-256", "host app app all md6")
        status_has('invalid authentication method "md6"')
        reload_with("local all all trust", "host all all all scram-sha-256", "hostssl app app all md5")  # which can never match
        status_has("rolling-restart")
        reload_with("host app app all md5")
        herd.ctl("restart", herd.scope, standby.name, "--force")
        status_has("PostgreSQL refuses the agent's connection: FATAL:  no pg_hba.conf entry")
        reload_with()
        herd.wait_healthy(60)
