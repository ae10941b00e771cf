"""What the operator did on purpose stays."""
import itertools
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import psycopg2
import pytest
from herd import system
from herd.by_hand import pg_ctl, psql, tool, wait_for_complaint
from herd.cluster import Herd
from herd.node import PASSWORDS

pytestmark = pytest.mark.long

PATIENT = {"ttl": 10, "retry_timeout": 3}


def never(condition, seconds):
    with pytest.raises(TimeoutError):
        system.wait_until(condition, seconds, "")


def switch_over(herd, candidate):
    herd.do("switchover", herd.scope, "--candidate", candidate.name, "--force")
    system.wait_until(lambda: candidate.get("/primary")[0] == 200, 30, "the new primary")


def test_the_old_primary_comes_back_in_a_pause(build):
    with Herd(build, dynamic=PATIENT) as herd:
        herd.start()
        herd.do("pause", "--wait")
        for _ in range(4):
            switch_over(herd, herd.candidate())
            herd.wait_healthy()


def takes_a_write(node):
    try:
        psql(node, "CREATE TABLE IF NOT EXISTS astray ()", "INSERT INTO astray DEFAULT VALUES")
    except psycopg2.Error:
        return False
    return True


def test_a_former_primary_that_is_started_by_hand_and_shuts_out_its_agent_stops_after_the_pause(build):
    with Herd(build, dynamic=PATIENT) as herd:
        herd.start()
        former = herd.leader()
        former.kill_everything()
        primary = herd.wait_leader(other_than=former)
        herd.do("pause", "--wait")
        former.start()
        system.wait_until(lambda: "PAUSE: postgres is not running" in former.log.read_text(), 30, former.tail)
        rules = former.directory / "only-local.conf"  # the agent comes by TCP, and would write pg_hba.conf anew
        rules.write_text("local all all trust\n")
        pg_ctl(former, "start", "-o", f"-c hba_file={rules}")
        wait_for_complaint(former, "PostgreSQL refuses the agent's connection")
        assert takes_a_write(former)

        began = time.monotonic()
        herd.do("resume")
        system.wait_until(lambda: not takes_a_write(former), 5, lambda: f"it takes no more writes{herd.diagnosis}")
        print(f"it took writes for {time.monotonic() - began:.1f} s more")
        assert herd.wait_healthy() is primary
        assert [node.query("SELECT to_regclass('astray')") for node in herd.nodes] == [[(None,)]] * 3


@pytest.mark.parametrize("successor", ["synchronous", "asynchronous"])
def test_a_switchover_by_hand_in_a_pause_keeps_its_writes(build, successor):
    with Herd(build, dynamic=PATIENT | {"synchronous_mode": True}) as herd:
        herd.start()
        former, synchronous = herd.leader(), herd.candidate()
        [promoted] = [node for node in herd.replicas() if (node is synchronous) == (successor == "synchronous")]
        herd.do("pause", "--wait")
        pg_ctl(former, "stop")
        pg_ctl(promoted, "promote")
        psql(promoted, "CREATE TABLE by_hand AS SELECT 1")

        def commands():
            return [step["action"] for step in herd.report()["steps"] if step["command"]]
        failover = f"failover {herd.scope} --candidate {promoted.name}"
        system.wait_until(lambda: any(one.endswith(failover) for one in commands()), 20, lambda: herd.ctl("status").stdout)
        assert not [one for one in commands() if " restart " in one or " resume " in one]
        for refused in (("resume",), ("restart", herd.scope, former.name, "--force")):
            done = herd.ctl(*refused)
            assert done.returncode == 1 and f"failover --candidate {promoted.name}" in done.stderr, done.stdout + done.stderr
        herd.do(*failover.split(), "--force")
        herd.do("resume")
        assert herd.wait_healthy() is promoted
        system.wait_until(lambda: [node.rows_so_far("SELECT * FROM by_hand") for node in herd.nodes] == [[(1,)]] * 3, 20, "all have its row")


@pytest.mark.parametrize("ending", ["crash", "crash of all", "switchover", "switchover without the other"])
def test_a_standby_with_writes_of_its_own_does_not_win_a_failover_by_them(build, ending):
    with Herd(build, dynamic=PATIENT | {"synchronous_mode": False}) as herd:
        for node in herd.nodes:
            node.extra["postgresql"] = {"use_pg_rewind": False}
        herd.start()
        primary, (astray, sound) = herd.leader(), herd.replicas()
        herd.do("pause", "--wait")
        pg_ctl(astray, "promote")
        psql(astray, "CREATE TABLE astray AS SELECT generate_series(1, 20000)")
        herd.do("resume")
        diverged = f"{astray.name} has diverged and cannot replicate"
        system.wait_until(lambda: astray.get("/health")[0] == 200 and diverged in herd.ctl("status").stdout, 40, "it runs, diverged")
        psql(primary, "CREATE TABLE confirmed AS SELECT 1")
        system.wait_until(lambda: sound.rows_so_far("SELECT * FROM confirmed"), 20, "the other standby has the row")
        promised = herd.ctl("status").stdout
        assert f"ready: {sound.name} " in promised and f"{astray.name} (0 B" not in promised, promised
        if ending == "switchover without the other":
            sound.stop()
            refused = herd.ctl("switchover", "--force")
            assert refused.returncode == 1 and "has diverged" in refused.stdout + refused.stderr and primary.is_leader(), refused
            return
        if ending == "switchover":
            herd.ctl("switchover", "--force")
        for node in {"crash": [primary], "crash of all": herd.nodes}.get(ending, []):
            node.kill_everything()
        for node in (astray, sound) if ending == "crash of all" else ():
            node.start()
        system.wait_until(lambda: astray.is_leader() or sound.is_leader(), 60, "a new leader")
        assert sound.is_leader(), astray.tail()


def test_a_primary_that_is_restarted_by_hand_confirms_no_commit_that_is_lost(build):
    """Its agent gives way within milliseconds, and prepares a standby while pg_ctl starts a primary. Who is quicker is chance."""
    with Herd(build, dynamic=PATIENT | {"synchronous_mode": True}) as herd, ThreadPoolExecutor() as pool:
        herd.start()
        psql(herd.leader(), "CREATE TABLE written (number int)")
        numbers, confirmed = itertools.count(), set()

        def write(node, is_over):
            while not is_over.wait(0.01):
                with suppress(psycopg2.Error):
                    confirmed.add(psql(node, f"INSERT INTO written VALUES ({next(numbers)}) RETURNING number"))
        for _ in range(10):
            herd.candidate()
            former, is_over = herd.leader(), threading.Event()
            writer = pool.submit(write, former, is_over)
            with suppress(AssertionError):  # the agent may stop that server again
                pg_ctl(former, "restart", "-t", "10")
            never(writer.done, 2)
            is_over.set()
            writer.result(60)
            assert confirmed <= {number for (number,) in herd.wait_healthy().query("SELECT number FROM written")}


def test_the_cluster_is_taken_back_in_time_as_the_manual_says(build):
    with Herd(build, dynamic=PATIENT) as herd:
        herd.start()
        node, standbys = herd.leader(), herd.replicas()
        backup, old = node.directory / "backup", node.directory / "old"
        login = f"host={node.host} port={node.postgres_port} user=replication password={PASSWORDS['replication']}"
        tool(node, "pg_basebackup", "-D", backup, "-c", "fast", "-d", login)
        psql(node, "CREATE TABLE kept AS SELECT 1", "SELECT pg_create_restore_point('before')", "DROP TABLE kept")
        herd.do("pause", "--wait")
        for one in [node, *standbys]:
            pg_ctl(one, "stop")
        way_back = [(one.data / "global/pg_control").read_bytes() for one in standbys]
        asked = f"restore_command = 'cp {old}/pg_wal/%f %p'\nrecovery_target_name = 'before'\n"
        (backup / "postgresql.auto.conf").write_text(asked)
        (backup / "recovery.signal").touch()
        node.data.rename(old)
        backup.rename(node.data)
        wait_for_complaint(node, "recovery.signal and recovery_target_name")
        assert "restart failed" in str(herd.ctl("restart", herd.scope, node.name, "--force"))

        pg_ctl(node, "start")
        system.wait_until(lambda: psql(node, "SELECT pg_is_wal_replay_paused()"), 30, "recovery has reached its target")
        herd.do("reload", herd.scope, node.name, "--force")
        never(lambda: (node.data / "postgresql.auto.conf").read_text() != asked, 2)
        psql(node, "SELECT pg_wal_replay_resume()")
        assert herd.wait_leader() is node
        never(lambda: any(one.postmaster() for one in standbys), 3)
        assert [(one.data / "global/pg_control").read_bytes() for one in standbys] == way_back

        herd.do("resume", "--wait")
        herd.wait_healthy(90)
        for one in herd.nodes:
            system.wait_until(lambda: one.rows_so_far("TABLE kept") == [(1,)], 20, f"the table is back on {one.name}")


def test_a_node_that_is_started_on_a_restore_says_what_to_do(build):
    with Herd(build, size=1, dynamic=PATIENT) as herd:
        herd.start()
        node = herd.nodes[0]
        node.stop()
        (node.data / "recovery.signal").touch()
        (node.data / "postgresql.auto.conf").write_text("restore_command = 'false'\n")
        node.start()
        wait_for_complaint(node, "remove recovery.signal")
        never(node.postmaster, 3)
        assert "recovery.signal" in herd.ctl("status").stdout
        (node.data / "recovery.signal").unlink()
        herd.wait_healthy()
        assert "removing restore_command from postgresql.auto.conf" in node.log.read_text()


def test_the_server_of_pg_upgrade_does_not_lead(build):
    with Herd(build, size=1, dynamic=PATIENT) as herd:
        herd.start()
        node = herd.nodes[0]
        herd.do("pause", "--wait")
        pg_ctl(node, "stop")
        pg_ctl(node, "start", "-o", f"-p {herd.ports.take()} -b -c listen_addresses=''")
        wait_for_complaint(node, "pg_upgrade")
        system.wait_until(lambda: not node.is_leader(), 10, "the leader key is given back")
        never(node.is_leader, 3)
        pg_ctl(node, "stop")
        pg_ctl(node, "start")
        herd.wait_leader()


@pytest.mark.parametrize("hold, release", [("SELECT pg_wal_replay_pause()", "SELECT pg_wal_replay_resume()"), ("BEGIN; TABLE report", "COMMIT")])
def test_a_standby_whose_replay_is_held_outlasts_a_switchover(build, hold, release):
    with Herd(build, dynamic=PATIENT | {"postgresql": {"parameters": {"max_standby_streaming_delay": -1, "max_standby_archive_delay": -1}}}) as herd:
        herd.start()
        held, candidate = herd.replicas()
        psql(herd.leader(), "CREATE TABLE report AS SELECT 1")
        system.wait_until(lambda: held.rows_so_far("TABLE report"), 20, "the table is on the standby")
        session, postmaster = held.connect().cursor(), held.postmaster()
        session.execute(hold)
        psql(herd.leader(), "DROP TABLE report")
        switch_over(herd, candidate)
        wait_for_complaint(held, "replay is waiting")
        never(lambda: held.postmaster() != postmaster, 6)
        session.execute(release)
        herd.wait_healthy()
        assert held.postmaster() == postmaster


def test_a_scheduled_restart_outlasts_the_agent_and_so_does_its_flush(build):
    with Herd(build, size=1, dynamic=PATIENT) as herd:
        node = herd.nodes[0]
        node.extra = {"matriarch": {"run_dir": str(node.directory / "run")}}
        herd.start()

        def schedule_of_next_agent():
            (old,) = node.agent()
            system.send([old], signal.SIGKILL)
            system.wait_until(lambda: not system.is_alive(old) and node.status().get("state") == "running", 20, "the next agent has looked")
            return node.status().get("scheduled_restart")

        herd.do("restart", herd.scope, "--scheduled", "+12h", "--pg-version", "99.1", "--force")
        system.wait_until(lambda: "scheduled_restart" in node.members()[0], 10, "it is listed")
        scheduled = node.status()["scheduled_restart"]
        (file,) = system.wait_until(lambda: list(node.directory.glob("*/scheduled_restart.json")), 10, "it is kept")
        assert schedule_of_next_agent() == scheduled
        file.unlink()  # earlier versions write none
        assert schedule_of_next_agent() == scheduled
        herd.do("flush", herd.scope, "restart", "--force")
        system.wait_until(lambda: file.read_text() == "null", 10, "it is dropped")
        assert schedule_of_next_agent() is None
