"""Failover beside an archive of WAL (docs/wal-archiving.md)."""
import signal
import time

import pytest
from herd import system
from herd.cluster import Herd
from herd.etcd import EtcdHerd

SYNCHRONOUS = {"synchronous_mode": True}
STRICT = SYNCHRONOUS | {"synchronous_mode_strict": True}
ANY_LAG = {"maximum_lag_on_failover": 2**30}


def execute(node, statement):
    node.query(f"{statement}; SELECT 1")


def next_primary(herd, old, deadline_s=20):
    return herd.wait_primary(deadline_s, other_than=old)


def fill_a_file(node):
    """The name of the WAL file that is complete now."""
    execute(node, "CREATE TABLE IF NOT EXISTS filled (id int); INSERT INTO filled VALUES (1)")
    return node.query("SELECT pg_walfile_name(pg_switch_wal())")[0][0]


def wait_archived(herd, *names):
    system.wait_until(lambda: set(names) <= herd.archive.files(), 40, lambda: f"{set(names) - herd.archive.files()} are archived{herd.diagnosis}")


def wait_for_slots(herd):
    for node in herd.nodes:
        system.wait_until(lambda: node.query("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'matriarch_archive'"), 20, f"{node.name} keeps WAL")


def switch_over(herd):
    old, new = herd.leader(), herd.candidate()
    herd.do("switchover", "--candidate", new.name, "--force", timeout=60)
    return next_primary(herd, old)


def fill_and_recycle(herd, count):
    """Every node gets the chance to remove these files."""
    names = []
    for _ in range(count):
        leader = herd.leader()
        names.append(fill_a_file(leader))
        [(end,)] = leader.query("CHECKPOINT; SELECT pg_current_wal_lsn()")
        for node in herd.replicas():
            let_go = f"SELECT bool_and(restart_lsn >= '{end}') FROM pg_replication_slots WHERE slot_name <> 'matriarch_archive'"
            system.wait_until(lambda: node.query(let_go) == [(True,)], 20, "the members' slots have moved on")
            execute(node, "CHECKPOINT")
    return names


def keeping_little(**parameters):
    return SYNCHRONOUS | {"postgresql": {"use_pg_rewind": True, "parameters": {"wal_keep_size": "16MB"} | parameters}}


@pytest.mark.smoke
def test_nobody_waits_for_an_archive_that_hangs(build):
    """Neither the new primary, nor the standby that it needs for a commit, nor the old primary on its way back."""
    with Herd(build, dynamic=STRICT) as herd:
        herd.start(90)
        wait_for_slots(herd)
        herd.archive.hang()
        old = herd.leader()
        names = [fill_a_file(old)]
        execute(old, "INSERT INTO filled VALUES (1)")  # only a commit waits until the standby has the end of that file
        old.kill_everything()
        next_primary(herd, old)
        names.append(fill_a_file(herd.wait_healthy(20)))
        old.start()
        herd.wait_healthy(40)
        switch_over(herd)
        names.append(fill_a_file(herd.wait_healthy(25)))
        assert not any("could not restore file" in node.log.read_text() for node in herd.nodes)
        herd.archive.mend()
        wait_archived(herd, *names, "00000002.history", "00000003.history")


@pytest.mark.smoke
@pytest.mark.parametrize("can_be_read", [True, False], ids=["with restore_command", "without"])
def test_the_new_primary_archives_what_the_lost_one_had_not(build, can_be_read):
    with Herd(build, size=3, dynamic=keeping_little()) as herd:
        if not can_be_read:
            herd.archive.restore_command = None
        herd.start(90)
        wait_for_slots(herd)
        old = herd.leader()
        herd.archive.refuse_files()
        names = fill_and_recycle(herd, 4)
        old.kill_everything()
        # It got the first one through in its last moment: the command will refuse that.
        (herd.archive.wal / names[0]).write_bytes((old.data / "pg_wal" / names[0]).read_bytes())
        herd.archive.mend()
        new = next_primary(herd, old)
        wait_archived(herd, *names, fill_a_file(new))
        for name in names:
            assert (herd.archive.wal / name).read_bytes() == (old.data / "pg_wal" / name).read_bytes()
        kept_from = "SELECT pg_walfile_name(restart_lsn + 1) = pg_walfile_name(pg_current_wal_lsn() + 1) FROM pg_replication_slots WHERE slot_name ~ 'archive'"
        system.wait_until(lambda: new.query(kept_from) == [(True,)], 30, "no more WAL is kept for the archive")


def test_what_a_former_primary_left_does_not_block_its_archiver(build):
    with Herd(build, size=3, dynamic=ANY_LAG) as herd:
        herd.start(90)
        wait_for_slots(herd)
        first = herd.leader()
        herd.archive.hang()
        name = fill_a_file(first)
        second = switch_over(herd)
        herd.wait_healthy(60)
        herd.archive.mend()
        wait_archived(herd, name)
        assert herd.ctl("switchover", "--candidate", first.name, "--force").returncode == 0
        assert next_primary(herd, second) is first
        system.wait_until(lambda: not list(first.data.glob("pg_wal/archive_status/00000001*.ready")), 30, "the old marks are gone")
        wait_archived(herd, fill_a_file(first))


def test_files_without_a_mark_do_not_block_the_archiver(build):
    """A standby has such files from its copy, and where its stream broke off. The archive may have any of them."""
    with Herd(build, dynamic=keeping_little()) as herd:
        herd.start(90)
        wait_for_slots(herd)
        first = herd.leader()
        wait_archived(herd, fill_a_file(first))
        second = switch_over(herd)
        begun = system.wait_until(lambda: sorted(first.data.glob("pg_wal/00000002" + "?" * 16)), 60, "it is on the new timeline")[0]
        herd.wait_healthy(60)
        ended = begun.with_name(f"00000001{begun.name[8:]}")
        (herd.archive.wal / ended.name).write_bytes(ended.read_bytes())  # as demote-cluster does
        for mark in first.data.glob("pg_wal/archive_status/00000001*"):
            mark.unlink()
        assert herd.ctl("switchover", "--candidate", first.name, "--force").returncode == 0
        assert next_primary(herd, second) is first

        def has_recycled_them():
            fill_a_file(first)
            execute(first, "CHECKPOINT")
            return not list(first.data.glob("pg_wal/00000001" + "?" * 16))
        system.wait_until(has_recycled_them, 30, lambda: f"the first timeline's files are gone{first.tail()}")
        wait_archived(herd, fill_a_file(first))


def test_status_tells_of_the_bound_and_of_the_gap(build):
    with Herd(build, dynamic=keeping_little(max_slot_wal_keep_size="32MB")) as herd:
        herd.start(90)
        wait_for_slots(herd)
        old = herd.leader()
        herd.archive.refuse_files()
        fill_and_recycle(herd, 5)
        system.wait_until(lambda: "a failover would leave a gap" in herd.ctl("status").stdout, 20, "status names the bound")
        assert f"{old.name} cannot archive its WAL" in herd.ctl("status").stdout
        old.kill_everything()
        herd.archive.mend()
        next_primary(herd, old)
        system.wait_until(lambda: "take a new base backup" in herd.ctl("status").stdout, 20, "status names the gap")
        old.start()
        system.wait_until(lambda: herd.ctl("status").returncode == 0, 60, lambda: f"the old primary has closed it{herd.diagnosis}")


def test_the_new_timeline_is_above_those_of_an_archive_that_hangs_by_now(build):
    with Herd(build, dynamic=SYNCHRONOUS) as herd:
        trial = "1\t0/100\tbefore 2026-01-01\n"
        herd.start(90)
        standbys = herd.replicas()
        (herd.archive.wal / "00000002.history").write_text(trial)
        system.wait_until(lambda: all("00000003.history" in herd.archive.questions(of=node) for node in standbys), 45, "both standbys have found it")
        herd.archive.hang()
        new = switch_over(herd)
        assert new.status()["timeline"] == 3
        herd.archive.mend()
        wait_archived(herd, "00000003.history")
        assert (herd.archive.wal / "00000002.history").read_text() == trial


def test_skipped_timelines_reach_the_archive(build):
    with EtcdHerd(build, size=2, servers=1, dynamic=SYNCHRONOUS | {"ttl": 5, "loop_wait": 1, "retry_timeout": 2}) as herd:
        herd.start(90)
        herd.etcd.put(herd.path("matriarch/timeline"), "3")
        assert switch_over(herd).status()["timeline"] == 4
        wait_archived(herd, "00000002.history", "00000003.history", "00000004.history")


@pytest.mark.parametrize("hangs", [False, True], ids=["slow", "hanging"])
def test_an_asynchronous_standby_reads_the_archive_until_the_deadline(build, hangs):
    with Herd(build, dynamic=ANY_LAG) as herd:
        herd.start(90)
        old = herd.leader()
        system.send([pid for (pid,) in old.query("SELECT pid FROM pg_stat_replication")], signal.SIGSTOP)
        wait_archived(herd, fill_a_file(old), fill_a_file(old))
        herd.archive.answer_in(1)
        if hangs:
            herd.archive.hang()
        old.kill_everything()
        new = next_primary(herd, old, 30)
        assert new.rows_so_far("SELECT count(*) FROM filled") == (None if hangs else [(2,)])
        assert not hangs or "the archive did not respond within 5 s" in new.log.read_text()


def test_a_standby_that_lives_on_the_archive_asks_it_as_rarely_as_postgresql_does(build):
    with Herd(build) as herd:
        reader = herd.nodes[2]
        reader.extra["tags"] = {"nostream": True, "nofailover": True}
        for node in herd.nodes:
            node.start()
        system.wait_until(lambda: reader.status().get("replication_state") == "in archive recovery", 90, "it reads the archive")
        before, began = len(herd.archive.questions()), time.monotonic()
        system.wait_until(lambda: len(herd.archive.questions()) >= before + 10, 60, "it goes on asking")
        assert time.monotonic() - began > 4


@pytest.mark.parametrize("ended_by", ["its deadline", "an operator", "the end of the command"])
def test_a_promotion_that_hangs_is_ended(build, ended_by):
    with Herd(build, dynamic={"primary_start_timeout": 300 if ended_by == "an operator" else 5}) as herd:
        herd.start(90)
        old, (stuck, other) = herd.leader(), herd.replicas()
        stuck.extra = {"tags": {"failover_priority": 5}, "postgresql": {"recovery_conf": {"recovery_end_command": "sleep 1000"}}}
        other.extra = {"tags": {"nofailover": ended_by == "the end of the command"}}
        for node in (stuck, other):
            node.write_settings()
            system.send([node.guardian()], signal.SIGHUP)
        system.wait_until(lambda: "sleep" in stuck.query("SHOW recovery_end_command")[0][0], 20, "the command is in force")
        old.stop()
        system.wait_until(lambda: stuck.find("sleep 1000"), 20, lambda: f"the promotion hangs{herd.diagnosis}")
        if ended_by == "an operator":
            herd.do("failover", "--candidate", other.name, "--force")
        assert next_primary(herd, old, 40) is (stuck if ended_by == "the end of the command" else other)
        herd.wait_healthy(60)


def test_a_cleanup_that_hangs_holds_up_no_promotion(build):
    with Herd(build, dynamic=STRICT) as herd:
        for node in herd.nodes:
            node.extra["postgresql"] = {"recovery_conf": {"archive_cleanup_command": "sleep 1000"}}
        herd.start(90)
        old, new = herd.leader(), herd.candidate()

        def cleans_up():
            execute(old, "CHECKPOINT")
            system.run(["timeout", "1", str(system.POSTGRES_BIN / "psql"), new.dsn(), "-c", "CHECKPOINT"])
            return new.find("sleep 1000")

        system.wait_until(cleans_up, 30, "the checkpointer waits for the command")
        old.kill_everything()
        assert next_primary(herd, old) is new
        execute(herd.wait_healthy(), "SET statement_timeout = '20s'; CHECKPOINT")
