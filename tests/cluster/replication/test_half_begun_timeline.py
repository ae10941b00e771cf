"""A primary that led for a moment has sent its standby only the beginning of the new timeline's first WAL file."""
import shutil
import signal

import pytest
from herd import system
from herd.cluster import Herd

ROWS = 20000
RECEIVED = (128 << 10) + 100


def begin_timeline_2(standby, file, rest):
    """What its WAL receiver would have left. `rest`: of a file that is new, or one that is used again."""
    wal = standby.data / "pg_wal"
    whole = (wal / file).read_bytes()
    position = standby.query("SELECT pg_last_wal_replay_lsn()")[0][0]
    for name, content in (("00000002" + file[8:], whole[:RECEIVED].ljust(len(whole), rest)), ("00000002.history", f"1\t{position}\tpromoted\n".encode())):
        (wal / "new").write_bytes(content)
        shutil.chown(wal / "new", wal.stat().st_uid)
        (wal / "new").rename(wal / name)


@pytest.mark.parametrize("restarts, rest", [(False, b"\0"), (True, b"\1")], ids=["promoted as it runs", "restarted first"])
def test_the_standby_loses_nothing(build, restarts, rest):
    with Herd(build, scope="begun", dynamic={"synchronous_mode": True, "ttl": 8, "loop_wait": 4}) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.candidate()
        leader.query("SELECT pg_switch_wal()")
        file = leader.query(f"SET synchronous_commit = remote_apply; CREATE TABLE t AS SELECT generate_series(1, {ROWS}); "
                            "SELECT pg_walfile_name(pg_current_wal_lsn())")[0][0]
        leader.kill_everything()
        begin_timeline_2(standby, file, rest)
        system.wait_until(lambda: "new target timeline is 2" in standby.log.read_text(), 5, "the standby turns to that timeline")
        if restarts:
            standby.kill_everything()
            standby.start()
        system.wait_until(lambda: standby.get("/primary")[0] == 200, 40, lambda: f"it takes over\n{standby.tail()}")
        assert standby.query("SELECT count(*) FROM t") == [(ROWS,)]
        assert "PANIC" not in standby.log.read_text()
        herd.wait_healthy(60)


def test_a_timeline_that_the_agent_has_not_seen_is_told_with_its_position(build):
    """Else the others take that WAL for what the old timeline gave up, and count this standby's vote for one that lacks its commits."""
    with Herd(build, scope="begun", dynamic={"synchronous_mode": False, "ttl": 20}) as herd:
        herd.start(90)
        leader, standby = herd.leader(), herd.replicas()[0]
        rules = standby.data / "pg_hba.conf"  # no second connection can ask for it afterwards
        rules.write_text("local replication all reject\nhost replication all all reject\n" + rules.read_text())
        standby.query("SELECT pg_reload_conf()")
        agents = [pid for node in herd.replicas() for pid in node.agent()]
        system.send(agents, signal.SIGSTOP)
        leader.stop()
        leader.start()
        system.wait_until(lambda: leader.get("/primary")[0] == 200 and leader.status()["timeline"] == 2, 30, "it leads again, on a new timeline")
        leader.query("SELECT 1 AS id INTO t; SELECT 1")
        system.wait_until(lambda: standby.query("SELECT to_regclass('t')") == [("t",)], 10, "the standby has followed by itself")
        leader.kill_everything()
        system.wait_until(lambda: not standby.query("SELECT FROM pg_stat_wal_receiver"), 10, "its receiver has ended")
        system.send(agents, signal.SIGCONT)
        assert system.wait_until(lambda: standby.status().get("timeline"), 10, "it tells a timeline") == 2
