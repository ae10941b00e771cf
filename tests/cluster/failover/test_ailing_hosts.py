"""Faults of a member's host, with the settings of `create`. tests/site/ailments.py has more, for the campaign."""
import json
import shutil
import signal
import subprocess
import threading
import time
from contextlib import ExitStack, closing, suppress

import psycopg2
import pytest
from herd import disk, disturbances, system
from herd.by_hand import psql
from herd.client import Client
from herd.created import settings_of_create
from herd.hosts import STORES

pytestmark = pytest.mark.skipif(not disk.is_possible(), reason="network namespaces and loop devices need root")
GOAL_S = 30


def cluster_of(build, size=3, synchronous_mode=True):
    settings = settings_of_create(build) | {"synchronous_mode": synchronous_mode}
    settings["matriarch"]["failover"]["takeover"] = synchronous_mode  # or the harness would wait for its offer
    return STORES["embedded" if size > 2 else "etcd"](build, size=size, dynamic=settings, ends_quiet=False, bare=True)


@pytest.fixture
def herd(build):
    with cluster_of(build) as herd:
        herd.start(60)
        yield herd


def take_processes_from(node):
    assert system.run([*node.prefix, "prlimit", f"--pid={node.postmaster()}", "--nproc=1:"]).returncode == 0


def test_a_primary_that_cannot_fork_gives_way(herd):
    primary = herd.wait_ready()
    with Client(herd.nodes, 0.02, 0.1) as client:
        client.wait_for_acks(5)
        take_processes_from(primary)
        successor = client.wait_for_acks(20, GOAL_S, other_than=primary)
        assert not client.lost(successor)
    system.wait_until(lambda: f"{primary.name} stepped down because" in herd.ctl("why", successor.name).stdout, 10, lambda: herd.ctl("why").stdout)


def test_a_standby_that_cannot_fork_does_not_stay_synchronous(herd):
    herd.wait_ready()
    standby = herd.candidate()
    take_processes_from(standby)
    system.wait_until(lambda: herd.candidate() not in (standby, None), GOAL_S, lambda: herd.ctl("status").stdout)


def test_a_successor_that_cannot_fork_is_restarted(herd):
    primary, successor = herd.wait_ready(), herd.candidate()
    take_processes_from(successor)
    primary.kill_everything()
    with Client([node for node in herd.nodes if node is not primary], 0.02, 0.1) as client:
        client.wait_for_acks(5, GOAL_S)


def test_a_primary_gives_way_when_a_session_hangs_in_the_flush_of_wal(herd):
    primary = herd.wait_ready()
    with Client(herd.nodes, 0.02, 0.1) as client, closing(primary.connect()) as session:
        client.wait_for_acks(5)
        # It sleeps while it holds the lock for writing WAL.
        session.cursor().execute("SET commit_siblings = 0; SET commit_delay = 100000; CREATE TABLE slow ()")
        pid = session.get_backend_pid()

        def commit_on():
            with suppress(psycopg2.Error):
                while True:
                    session.cursor().execute("INSERT INTO slow DEFAULT VALUES")

        def is_caught():
            system.send([pid], signal.SIGSTOP)
            time.sleep(0.3)
            if primary.query("SELECT FROM pg_stat_activity WHERE wait_event ~* '^WALWrite(Lock)?$'"):
                return True
            system.send([pid], signal.SIGCONT)
        threading.Thread(target=commit_on, daemon=True).start()
        system.wait_until(is_caught, 30, "it is stopped with the lock")
        assert not client.lost(client.wait_for_acks(20, GOAL_S, other_than=primary))


def test_commits_do_not_wait_for_a_wal_sender_that_is_stopped(herd):
    primary = herd.wait_ready()
    with Client(herd.nodes, 0.02, 0.1) as client:
        client.wait_for_acks(5)
        system.send([psql(primary, "SELECT pid FROM pg_stat_replication WHERE sync_state = 'sync'")], signal.SIGSTOP)
        assert client.wait_for_acks(50, GOAL_S) is primary and not client.lost(primary)


def test_no_switchover_to_a_member_that_is_read_only(herd):
    primary, standby = herd.wait_ready(), herd.candidate()
    psql(standby, "ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
    system.wait_until(lambda: "default_transaction_read_only is on" in herd.ctl("status").stdout, 20, lambda: herd.ctl("status").stdout)
    assert herd.ctl("switchover", "--force", "--candidate", standby.name).returncode == 1
    assert herd.wait_leader() is primary


def test_members_of_multixacts_are_named_before_they_run_out(herd):
    members = herd.wait_ready().data / "pg_multixact/members"
    for number in range(1, 60_000):
        (members / f"{number:04X}").touch()
    system.wait_until(lambda: "73 % of its multixact member space" in herd.ctl("status").stdout, 20, lambda: herd.ctl("status").stdout)


def test_a_session_inside_a_hanging_disk_is_told_of_its_end(herd):
    """Its process cannot die, and its host answers keep-alives."""
    primary, ended = herd.wait_ready(), threading.Event()
    session = primary.connect()
    temporary = primary.data / "base/pgsql_tmp"

    def sort():
        with closing(session), pytest.raises(psycopg2.OperationalError):
            session.cursor().execute("SET work_mem = 64; SELECT count(*) FROM (SELECT generate_series(1, 100000) ORDER BY 1) sorted")
        ended.set()
    system.check("truncate", "-s", "50M", herd.work / "image")
    shutil.rmtree(temporary, ignore_errors=True)
    with ExitStack() as stack:
        place = stack.enter_context(disk.file_system(herd.work / "image", herd.work / "temporary"))
        shutil.chown(place, primary.data.owner())
        temporary.symlink_to(place)
        stack.enter_context(disk.hanging(place))
        threading.Thread(target=sort, daemon=True).start()
        assert not ended.wait(1)
        subprocess.run(["kill", "-KILL", str(primary.postmaster())], check=True)
        assert ended.wait(GOAL_S)


@pytest.mark.parametrize("size, mode", [(3, False), (2, True)], ids=["asynchronous", "one standby"])
def test_lost_large_packets_are_named_where_nobody_can_take_over(build, size, mode):
    with cluster_of(build, size, synchronous_mode=mode) as herd:
        herd.start(60)
        primary = herd.wait_leader()
        with disturbances.dropping(herd, [primary], "meta length > 1450"):
            cause = system.wait_until(lambda: (said := herd.ctl("status", "--json", node=primary).stdout) and next(
                (one for one in json.loads(said)["because"] if one["code"] == "large_packets_lost"), None), 40, lambda: herd.ctl("status", node=primary).stdout)
            assert cause["member"] == primary.name and all(node.name in cause["text"] for node in herd.nodes if node is not primary)
        system.wait_until(lambda: "large_packets_lost" not in herd.causes(), 40, "the finding ends")
        assert herd.wait_leader() is primary


def test_a_primary_that_commits_stays_when_only_the_api_loses_large_packets(herd):
    primary = herd.wait_ready()
    with Client(herd.nodes, 5, 0.1) as client, ExitStack() as stack:
        client.wait_for_acks(1)
        ports = ", ".join(str(node.rest_port) for node in herd.nodes)
        stack.enter_context(disturbances.dropping(herd, [primary], f"tcp dport {{ {ports} }} meta length > 1450"))
        system.wait_until(lambda: "large_packets_lost" in herd.causes(), 40, lambda: herd.ctl("status").stdout)
        assert client.wait_for_acks(3) is primary and not client.writers[primary].errors


def test_a_host_whose_server_would_not_start_again_is_not_drained(herd):
    primary = herd.wait_ready()
    standby = next(node for node in herd.nodes if node is not primary)
    psql(standby, "ALTER SYSTEM SET shared_preload_libraries = 'not_installed'", "SELECT pg_reload_conf()")
    system.wait_until(lambda: "library_missing" in herd.causes(), 75, lambda: herd.ctl("status").stdout)
    before = standby.postmaster()
    done = herd.ctl("drain", node=standby)
    assert done.returncode == 1 and "not_installed" in done.stderr
    assert standby.postmaster() == before and standby.name not in herd.ctl("show-config").stdout


def test_a_rewind_is_an_event(build):
    with cluster_of(build, synchronous_mode=False) as herd:
        herd.start(60)
        old = herd.wait_leader()
        old.kill_everything()
        new = herd.wait_leader(30, other_than=old, without=old)
        (old.data / "postmaster.pid").unlink()
        alone = ["setpriv", f"--reuid={old.data.stat().st_uid}", system.POSTGRES_BIN / "postgres", "--single", "-D", old.data, "postgres"]
        assert system.run(alone, input="SET synchronous_commit = local; CREATE TABLE only_here ()\n").returncode == 0
        old.start()
        system.wait_until(lambda: f"was rewound from {new.name}" in herd.ctl("events").stdout, 60, lambda: herd.ctl("events").stdout)
