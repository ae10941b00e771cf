"""A failover leaves a member with more WAL than the new primary. It connects on the old timeline, and reports a position that is beyond the new commits."""
import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing

import psycopg2.extras
import pytest
from herd import system
from herd.cluster import Herd
from herd.node import PASSWORDS

WAL_FILE = 16 << 20
STRICT = {"synchronous_mode": True, "synchronous_mode_strict": True}


def fail_over_past(herd, ahead):
    leader = herd.leader()
    leader.query("CREATE TABLE promised (id int); SELECT")
    [(sender,)] = leader.query("SELECT pid FROM pg_stat_replication WHERE sync_state = 'sync'")
    system.send([sender], signal.SIGSTOP)
    leader.query("SET synchronous_commit = local; CREATE TABLE unconfirmed AS SELECT generate_series(1, 10000); SELECT")
    system.wait_until(lambda: ahead.query("SELECT to_regclass('unconfirmed')") != [(None,)], 10, "the other standby has it")
    leader.kill_everything()
    return herd.wait_leader(30, other_than=leader)


def linger_as(ahead, leader, commit):
    """Does what its WAL receiver does, and stays. That one leaves after a round trip, so the primary's agent sees it only by chance."""
    [(position,)] = ahead.query("SELECT (pg_last_wal_replay_lsn() - '0/0')::bigint")
    with closing(psycopg2.connect(leader.dsn(), user="replication", password=PASSWORDS["replication"], application_name=ahead.name, connect_timeout=10,
                                  connection_factory=psycopg2.extras.PhysicalReplicationConnection)) as connection:
        stream = connection.cursor()
        stream.start_replication(start_lsn=position - position % WAL_FILE, timeline=1)
        for _ in range(100):
            stream.send_feedback(write_lsn=position, flush_lsn=position, apply_lsn=position, force=True)
            assert not wait([commit], 0.1).done, f"confirmed, and on no standby\n{leader.tail()}"
        assert leader.query("SELECT FROM pg_stat_replication WHERE state = 'streaming' AND flush_lsn > pg_current_wal_flush_lsn()")


def test_it_confirms_no_commit_until_it_has_the_new_timeline(build):
    with ThreadPoolExecutor() as pool, Herd(build, scope="ahead", dynamic=STRICT) as herd:
        for node in herd.nodes:
            node.extra = {"postgresql": {"use_pg_rewind": False}}  # so that it stays ahead
        herd.start(90)
        [ahead] = [node for node in herd.replicas() if node is not herd.candidate()]
        leader = fail_over_past(herd, ahead)
        system.wait_until(leader.postmaster_is_primary, 30, "the promotion")
        commit = pool.submit(leader.query, "INSERT INTO promised VALUES (1) RETURNING id")
        linger_as(ahead, leader, commit)
        assert "forked off current database system timeline" in ahead.log.read_text()
        assert f"Assigning synchronous_standby_names to {ahead.name}" not in leader.log.read_text()

        herd.do("reinit", herd.scope, ahead.name, "--force", timeout=90)
        assert commit.result(60) == [(1,)]
        system.wait_until(lambda: ahead.can_only_be_read() and ahead.query("SELECT id FROM promised") == [(1,)], 30, "the standby has the commit")


@pytest.mark.parametrize("mode", [True, "quorum"])
def test_the_former_primary_confirms_nothing_with_the_wal_that_only_it_has(build, mode):
    """It stays a synchronous standby in /sync. Without pg_rewind it starts as it is, and asks for WAL every five seconds."""
    with ThreadPoolExecutor() as pool, Herd(build, scope="former", dynamic=STRICT | {"synchronous_mode": mode}) as herd:
        for node in herd.nodes:
            node.extra = {"postgresql": {"use_pg_rewind": False}}
        herd.nodes[2].extra["tags"] = {"nosync": True, "nofailover": True}
        herd.start(90)
        former = herd.leader()
        former.query("CREATE TABLE promised (id int); SELECT")
        system.send([pid for (pid,) in former.query("SELECT pid FROM pg_stat_replication")], signal.SIGSTOP)
        former.query("SET synchronous_commit = local; CREATE TABLE unconfirmed AS SELECT generate_series(1, 10000); SELECT")
        former.kill_everything()
        leader = herd.wait_leader(30, other_than=former)
        system.wait_until(leader.postmaster_is_primary, 30, "the promotion")
        commit = pool.submit(leader.query, "INSERT INTO promised VALUES (1) RETURNING id")
        former.start()
        system.wait_until(lambda: commit.done() or former.log.read_text().count("forked off current database system timeline") >= 3, 60, "it has tried")
        assert not commit.done(), f"confirmed, and on no synchronous standby\n{leader.tail()}"

        herd.do("reinit", herd.scope, former.name, "--force", timeout=90)
        assert commit.result(60) == [(1,)]
        system.wait_until(lambda: former.can_only_be_read() and former.query("SELECT id FROM promised") == [(1,)], 30, "the standby has the commit")


def test_one_without_data_checksums_is_not_rewound_from_one_with(build):
    """As while they are switched on member by member. pg_rewind would leave it with pages that all count as damaged."""
    with Herd(build, scope="checksums", dynamic={"synchronous_mode": True}) as herd:
        herd.start(90)
        [ahead] = [node for node in herd.replicas() if node is not herd.candidate()]
        ahead.stop()
        subprocess.run([*system.unprivileged(), system.POSTGRES_BIN / "pg_checksums", "--disable", ahead.data], check=True)
        ahead.start()
        herd.wait_healthy()
        fail_over_past(herd, ahead)
        system.wait_until(lambda: "has data checksums enabled, but this member does not" in herd.ctl("why", ahead.name).stdout, 40, "the rewind is refused")
        assert "matriarch reinit" in herd.ctl("why", ahead.name).stdout
        system.wait_until(lambda: f"reinit {herd.scope} {ahead.name}" in herd.ctl("status").stdout, 40, "status names the way out")
        assert re.search(r"checksum version: +0", system.run([system.POSTGRES_BIN / "pg_controldata", ahead.data]).stdout), "its data is as it was"
        herd.do("reinit", herd.scope, ahead.name, "--force", timeout=90)
        system.wait_until(lambda: ahead.is_streaming() and ahead.query("SELECT count(*) FROM promised") == [(0,)], 60, "its new copy can be read")
