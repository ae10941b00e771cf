"""A primary that led for a moment has sent its standby only the beginning of the new timeline's first WAL file."""
import shutil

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
