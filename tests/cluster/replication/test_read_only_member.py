"""A read replica (docs/read-replicas.md): n3. In this order."""
import psycopg2
import pytest
from herd import system
from herd.cluster import Herd
from herd.locks import Sessions

ROWS = 20_000
HELD_ROWS = "SELECT age(xmin) FROM pg_replication_slots WHERE slot_name = 'n3'"


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, dynamic={"synchronous_mode": True}, scope="reports") as cluster:
        cluster.start(120)
        if cluster.leader() is cluster.nodes[2]:
            cluster.do("switchover", "--force")
            cluster.wait_healthy(90)
        cluster.leader().query(f"CREATE TABLE sales AS SELECT generate_series(1, {ROWS}) AS id, 1 AS amount; SELECT")
        # So that replay cancels a query after 1 s, and not after 30.
        cluster.configure(**{"postgresql.parameters.max_standby_streaming_delay": "1s"})
        yield cluster


def begin_report(node):
    system.wait_until(lambda: node.rows_so_far("SELECT count(*) FROM sales") == [(ROWS,)], 60, f"{node.name} has the table")
    connection = node.connect()
    cursor = connection.cursor()
    cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT sum(amount) FROM sales")
    return cursor, cursor.fetchone()


def goes_on(report):
    cursor, first = report
    try:
        cursor.execute("SELECT sum(amount) FROM sales")
    except psycopg2.Error:
        return False
    return cursor.fetchone() == first


def test_the_leader_and_the_last_standby_keep_their_role(herd):
    other = next(node for node in herd.replicas() if node.name != "n3")
    assert "switchover" in herd.says("read-only", herd.leader().name, "on", code=1)
    assert "--before-join" in herd.says("read-only", "n4", "on", code=1)
    herd.do("read-only", "n3", "on")
    assert "is the only standby that can be promoted" in herd.says("read-only", other.name, "on", code=1)
    assert herd.do("read-only") == "n3: read replica, for queries of up to 4 h\n"
    assert herd.candidate() is other
    assert "read-only n3 off" in herd.says("switchover", "--candidate", "n3", "--force", code=1)


def test_a_report_outlasts_vacuum_a_lock_and_a_switchover(herd):
    reader, ordinary = herd.nodes[2], herd.candidate()
    system.wait_until(lambda: reader.query("SHOW hot_standby_feedback") == [("on",)], 30, "the member has reloaded")
    cancelled = begin_report(ordinary)
    herd.leader().query("UPDATE sales SET amount = 0")
    system.wait_until(lambda: herd.leader().query("VACUUM sales") or not goes_on(cancelled), 60, "an ordinary standby cancels it", every_s=1)
    report = begin_report(reader)
    herd.leader().query("UPDATE sales SET amount = 2", "VACUUM sales")
    system.wait_until(lambda: reader.query("SELECT min(amount) FROM sales") == [(2,)], 30, "others see new rows meanwhile")
    assert goes_on(report)
    system.wait_until(lambda: "has held back vacuum" in herd.ctl("status").stdout, 30, lambda: herd.ctl("status").stdout)
    assert not [cause for cause in herd.causes().values() if "n3" in cause["text"]]

    herd.leader().query("ALTER TABLE sales ADD note text")
    herd.do("switchover", "--force")
    assert herd.wait_leader(60) is ordinary
    ordinary.query("UPDATE sales SET amount = 3", "VACUUM sales", "SELECT pg_sleep(5)")
    assert goes_on(report)
    report[0].connection.close()
    system.wait_until(lambda: reader.query("SELECT min(amount) FROM sales") == [(3,)], 90, "it catches up")
    herd.wait_healthy(90)


def test_readers_behind_replay_are_told_of_the_report_that_it_waits_for(herd):
    reader = herd.nodes[2]
    with Sessions(reader) as sessions:
        report = sessions.open().begin("SELECT count(*) FROM sales")
        later = [sessions.open() for _ in range(2)]
        herd.leader().query("ALTER TABLE sales ADD remark text")
        sessions.wait_until_blocked(1)
        for session in later:
            session.send("SELECT count(*) FROM sales")
        cause = system.wait_until(lambda: herd.causes().get("lock_queue"), 60, lambda: herd.ctl("status").stdout, every_s=1)
        assert f"blocked by session {report.pid}," in cause["text"]
        assert reader.query(cause["steps"][0]["sql"]) == [(True,)]
        assert [session.finish().cursor.fetchone() for session in later] == [(ROWS,)] * 2


def test_away_for_longer_than_a_report_it_holds_back_no_vacuum_and_its_wal_is_kept(herd):
    reader, primary = herd.nodes[2], herd.leader()
    slot = "SELECT xmin IS NULL, active, restart_lsn FROM pg_replication_slots WHERE slot_name = 'n3'"
    begin_report(reader)
    system.wait_until(lambda: not primary.query(slot)[0][0], 30, "its slot has an xmin")
    reader.kill_everything()
    system.wait_until(lambda: not primary.query(slot)[0][1], 30, "its stream has ended")
    [(_, _, kept_from)] = primary.query(slot)
    primary.query("UPDATE sales SET amount = 4", "SELECT pg_switch_wal()", "CHECKPOINT")

    def slot_after_a_look():
        herd.ctl("status", node=primary)
        return primary.query(slot)

    herd.configure(**{"matriarch.read_only.n3": "1h"})
    assert [slot_after_a_look() for _ in range(5)] == [[(False, False, kept_from)]] * 5, "its report might go on"
    herd.configure(**{"matriarch.read_only.n3": "2s"})
    system.wait_until(lambda: slot_after_a_look() == [(True, False, kept_from)], 90, lambda: f"vacuum is free: {primary.query(slot)}", every_s=1)
    herd.configure(**{"matriarch.read_only.n3": "4h"})
    reader.start()
    herd.wait_healthy(90)
    assert reader.query("SELECT min(amount) FROM sales") == [(4,)]


def test_a_report_past_the_limit_is_ended_and_the_primary_vacuums_again(herd):
    reader, primary = herd.nodes[2], herd.leader()
    report = begin_report(reader)
    primary.query(*["SELECT txid_current()"] * 100)
    system.wait_until(lambda: (primary.query(HELD_ROWS)[0][0] or 0) >= 100, 30, "the report holds the primary back")
    herd.do("read-only", "n3", "on", "--longest-report", "2s")
    system.wait_until(lambda: not goes_on(report), 90, "the report is ended")
    system.wait_until(lambda: (primary.query(HELD_ROWS)[0][0] or 0) < 100, 60, "the primary is free")
    assert "--longest-report" in herd.do("events")


def test_it_confirms_nothing_and_does_not_lead_until_it_is_an_ordinary_member(herd):
    reader, primary = herd.nodes[2], herd.leader()
    herd.do("maintenance", herd.candidate().name, "on")
    system.wait_until(lambda: primary.query("SHOW synchronous_standby_names") == [("",)], 60, "commits wait for nobody")
    assert "not-allowed-to-promote" in herd.ctl("what-if", f"{primary.name}=down", node=primary).stdout
    assert "read-only n3 off" in herd.ctl("status", node=primary).stdout
    herd.do("read-only", "n3", "off", node=primary)
    system.wait_until(lambda: primary.query("SHOW synchronous_standby_names") == [("n3",)], 60, "it confirms commits")
    assert reader.query("SHOW hot_standby_feedback") == [("off",)]
    herd.do("switchover", "--candidate", "n3", "--force", node=primary)
    assert reader.query("SELECT count(*), pg_is_in_recovery() FROM sales") == [(ROWS, False)]
