"""A member comes back by itself from damaged lock files and from a source that falls silent."""
import shutil
import signal
import socket
import subprocess
import time

import pytest
from herd import system
from herd.pair import pair


def leave(node, file, content):
    file.write_text(content)
    shutil.chown(file, node.directory.owner())


def socket_lock(node, directory=None):
    return (directory or node.directory) / f".s.PGSQL.{node.postgres_port}.lock"


def status_with(herd, words):
    def told():
        text = herd.ctl("status").stdout
        return words in text and text
    return system.wait_until(told, 40, lambda: f"{words} in {herd.ctl('status').stdout}")


def test_damaged_lock_files_are_removed(build):
    with pair(build) as herd:
        herd.start(90)
        [node] = herd.replicas()
        with subprocess.Popen([*node.prefix, "cat"], stdin=subprocess.PIPE) as stranger:
            for of_data, of_socket in [("", ""), ("\0" * 90, "rubbish\n"), ("\n", f"{stranger.pid}\n")]:
                node.kill_everything()
                leave(node, node.data / "postmaster.pid", of_data)
                leave(node, socket_lock(node), of_socket)
                node.start()
                herd.wait_healthy()
        assert node.log.read_text().count("removed the stale lock file") == 6

        elsewhere = system.owned_directory(herd.work / "a b")
        node.query(f"ALTER SYSTEM SET unix_socket_directories = '{node.directory}', '{elsewhere}'")
        node.kill_everything()
        leave(node, socket_lock(node, elsewhere), "")
        node.start()
        leader = herd.wait_healthy()

        leader.kill_everything()
        leave(leader, leader.data / "postmaster.pid", "")
        herd.wait_leader(60, other_than=leader)
        leader.start()
        herd.wait_healthy()


def test_a_stranger_with_the_postmasters_number_and_time_is_not_taken_for_it(build):
    with pair(build) as herd:
        herd.start(90)
        [node] = herd.replicas()
        node.kill_everything()
        with subprocess.Popen([*node.prefix, "cat"], stdin=subprocess.PIPE, cwd="/") as stranger:
            _, directory, _, *rest = (node.data / "postmaster.pid").read_text().split("\n")
            leave(node, node.data / "postmaster.pid", "\n".join([str(stranger.pid), directory, str(int(time.time())), *rest]))
            node.start()
            herd.wait_healthy()
            assert stranger.poll() is None


def test_a_lock_file_that_may_be_in_use_stays(build):
    with pair(build) as herd:
        herd.start(90)
        [node] = herd.replicas()
        node.stop()
        with socket.socket(socket.AF_UNIX) as other:
            path = socket_lock(node).with_suffix("")
            other.bind(str(path))
            path.chmod(0o777)
            other.listen(100)
            leave(node, socket_lock(node), "")
            node.start()
            status_with(herd, "may be listening")
            assert socket_lock(node).read_text() == ""
        herd.wait_healthy()

        node.stop()
        by_hand = subprocess.Popen([*node.prefix, system.POSTGRES_BIN / "postgres", "-D", node.data, "-h", ""], cwd="/")
        try:
            system.wait_until(lambda: socket_lock(node).exists() and "ready" in (node.data / "postmaster.pid").read_text(), 30, "the server runs")
            leave(node, node.data / "postmaster.pid", "")
            node.start()
            status_with(herd, "is using the data directory")
            assert (node.data / "postmaster.pid").read_text() == ""
        finally:
            by_hand.send_signal(signal.SIGINT)
            by_hand.wait(30)
        herd.wait_healthy()


@pytest.mark.long
def test_a_rewind_that_stalls_before_it_changed_anything_is_repeated(build):
    with pair(build) as herd:
        herd.start(90)
        old = herd.leader()
        system.send(old.find("walsender"), signal.SIGSTOP)
        old.query("CREATE TABLE lost ()")
        old.kill_everything()
        herd.wait_leader(60, other_than=old)
        with socket.create_server(("127.0.0.1", 0)) as silent:
            tool = old.directory / "pg_rewind"
            tool.write_text(f'#!/bin/sh\n[ "$1" != --help ] && mkdir {old.directory}/once && '
                            f'set -- "$@" --source-server=postgres://127.0.0.1:{silent.getsockname()[1]}\n{system.POSTGRES_BIN}/pg_rewind "$@"\n')
            tool.chmod(0o755)
            old.extra = {"postgresql": {"bin_name": {"pg_rewind": str(tool)}}}
            old.start()
            assert "start failed" not in status_with(herd, "has made no progress")
            herd.wait_healthy(90)
        assert old.query("SELECT to_regclass('lost')") == [(None,)] and "bootstrapped from" not in old.log.read_text().split("made no progress")[-1]


@pytest.mark.long
@pytest.mark.parametrize("sender", ["backup", "streaming"])
def test_a_copy_that_stalls_is_made_again_with_its_tablespace(build, sender):
    with pair(build) as herd:
        first, second = herd.nodes
        first.start()
        herd.wait_leader(90)
        there, here = (system.owned_directory(node.directory / "space") for node in herd.nodes)
        first.query(f"CREATE TABLESPACE space LOCATION '{there}'", "CREATE TABLE t TABLESPACE space AS SELECT generate_series(1, 500000)")
        second.extra = {"postgresql": {"basebackup": {"max-rate": "5M", "tablespace-mapping": f"{there}={here}"}}}
        second.start()
        system.wait_until(lambda: list(here.iterdir()), 30, second.tail)
        [stopped] = system.wait_until(lambda: first.query(f"SELECT pid FROM pg_stat_replication WHERE state = '{sender}'"), 10, "the sender")
        system.send(stopped, signal.SIGSTOP)
        try:
            status_with(herd, "the base backup from n1 has made no progress")
            system.wait_until(second.is_streaming, 100, second.tail)
        finally:
            system.send(stopped, signal.SIGCONT)
        assert second.query("SELECT count(*) FROM t") == [(500000,)]


@pytest.mark.long
@pytest.mark.parametrize("options", [{"max-rate": "300k"}, {"checkpoint": "spread"}], ids=["link", "checkpoint"])
def test_a_slow_copy_is_waited_for(build, options):
    with pair(build) as herd:
        first, second = herd.nodes
        first.start()
        herd.wait_leader(90)
        first.query("CHECKPOINT", "CREATE TABLE t (i int)", "INSERT INTO t SELECT generate_series(1, 170000)")  # ten pages a second are spread
        second.extra = {"postgresql": {"basebackup": options}}
        began = time.monotonic()
        second.start()
        herd.wait_healthy(240)
        assert time.monotonic() - began > 70 and "no progress" not in second.log.read_text()
