"""The last primary comes back from a snapshot that no published position gives away, or the store does."""
import signal

import pytest
from herd import system
from herd.cluster import Herd


def snapshot_before_a_commit(old, standbys):
    old.query("CREATE TABLE kept (id int); SELECT 1")
    snapshot = old.directory / "snapshot"
    system.send(old.agent(), signal.SIGSTOP)  # it publishes no further position, and renews no lease: the ttl must outlast the copy
    server = system.family(old.postmaster())
    system.send(server, signal.SIGSTOP)
    assert system.run(["cp", "-al", str(old.data), str(snapshot)]).returncode == 0
    for name in ("pg_wal", "global"):  # the other files do not change without a checkpoint
        assert system.run(["cp", "-a", "--remove-destination", str(old.data / name), str(snapshot)]).returncode == 0
    system.send(server, signal.SIGCONT)
    old.query("INSERT INTO kept VALUES (1) RETURNING id")
    for node in standbys:
        system.wait_until(lambda: node.rows_so_far("SELECT id FROM kept") == [(1,)], 10, "the row has arrived")
    return snapshot


def put_back(old, snapshot):
    old.kill_everything()
    old.data.rename(old.directory / "lost")
    snapshot.rename(old.data)


def assert_the_commit_is_kept(herd, old):
    system.wait_until(lambda: any(node.get("/primary")[0] == 200 for node in herd.nodes), 60, "a primary")
    herd.wait_healthy(90)
    assert herd.leader() is not old
    for node in herd.nodes:
        system.wait_until(lambda: node.rows_so_far("SELECT id FROM kept") == [(1,)], 10, f"{node.name} has the row")


@pytest.mark.parametrize("mode", ["true", "quorum"])
def test_a_standby_that_has_more_leads_though_it_was_not_synchronous(build, mode):
    with Herd(build, scope="older", dynamic={"synchronous_mode": False, "ttl": 10}) as herd:
        for node in herd.nodes:
            node.extra = {"tags": {"nosync": True}}
        herd.start(90)
        old, standbys = herd.leader(), herd.replicas()
        assert herd.ctl("edit-config", "--force", "-s", f"synchronous_mode={mode}").returncode == 0
        system.wait_until(lambda: "Enabled synchronous replication" in old.log.read_text(), 10, "/sync names the primary")
        put_back(old, snapshot_before_a_commit(old, standbys))
        system.wait_until(lambda: standbys[0].status().get("cluster_unlocked"), 30, "its lock has expired")
        old.start()
        assert_the_commit_is_kept(herd, old)


def test_a_synchronous_standby_that_starts_later_is_waited_for(build):
    with Herd(build, scope="older", dynamic={"synchronous_mode": True, "ttl": 10}) as herd:
        herd.start(90)
        old = herd.leader()
        voter = system.wait_until(lambda: next((n for n in herd.replicas() if n.get("/sync")[0] == 200), None), 30, "a voter")
        snapshot = snapshot_before_a_commit(old, herd.replicas())
        voter.kill_everything()
        put_back(old, snapshot)
        old.start()
        system.wait_until(lambda: "[leader-is-older-copy]" in old.log.read_text(), 40, "the third member gives it away")
        voter.start()
        system.wait_until(lambda: voter.get("/primary")[0] == 200, 60, "the voter leads")
        assert_the_commit_is_kept(herd, old)


STRICT = {"synchronous_mode": True, "synchronous_mode_strict": True, "ttl": 10}


def store_snapshot_before_a_failover(herd):
    old = herd.leader()
    voter = system.wait_until(lambda: next((n for n in herd.replicas() if n.get("/sync")[0] == 200), None), 30, "a voter")
    third = next(node for node in herd.replicas() if node is not voter)
    file = third.directory / "store.snapshot"
    assert herd.ctl("store", "snapshot", str(file), node=third).returncode == 0
    old.stop()
    system.wait_until(lambda: voter.get("/primary")[0] == 200 and third.get("/sync")[0] == 200, 60, "the failover")
    return file, old, voter, third


def test_store_restore_brings_back_the_configuration_and_undoes_no_failover(build):
    with Herd(build, scope="older", dynamic=STRICT) as herd:
        herd.start(90)
        file, old, voter, third = store_snapshot_before_a_failover(herd)
        old.start()
        herd.wait_healthy(90)
        assert herd.ctl("edit-config", "--force", "-p", "work_mem=7MB").returncode == 0
        system.wait_until(lambda: voter.query("SHOW work_mem") == [("7MB",)], 30, "the new configuration")
        [(sender,)] = voter.query(f"SELECT pid FROM pg_stat_replication WHERE application_name = '{old.name}'")
        system.send([sender], signal.SIGSTOP)
        voter.query("CREATE TABLE kept AS SELECT 1 AS id; SELECT 1")
        herd.do("store", "restore", "--force", str(file), node=third)
        # The restore ends the lease, so the primary may be another by now.
        system.wait_until(lambda: herd.wait_leader(60).query("SHOW work_mem") == [("4MB",)], 30, "the primary has the old configuration")
        system.send([sender], signal.SIGCONT)
        assert_the_commit_is_kept(herd, old)


@pytest.mark.parametrize("by_hand", [False, True])
def test_a_store_from_before_a_failover_does_not_undo_it(build, by_hand):
    with Herd(build, scope="older", dynamic=STRICT) as herd:
        herd.start(90)
        file, old, voter, third = store_snapshot_before_a_failover(herd)
        voter.query("CREATE TABLE kept AS SELECT 1 AS id; SELECT 1")
        system.send(voter.agent(), signal.SIGSTOP)  # its store is needed for the majority
        assert herd.ctl("store", "restore", "--all-keys", "--force", str(file), node=third).returncode == 0
        system.wait_until(lambda: [m["name"] for m in third.members()] == [third.name], 30, "it has written its key again")
        voter.kill_everything()
        old.start()
        system.wait_until(lambda: "the store may have been restored" in old.log.read_text(), 60, "it does not lead")
        told = herd.ctl("why-no-leader", node=third).stdout
        assert "the store may have been restored" in told, told
        if by_hand:
            assert herd.ctl("failover", "--candidate", third.name, "--force", node=third).returncode == 0
        voter.start()
        assert_the_commit_is_kept(herd, old)


def test_a_synchronous_standby_that_has_not_replayed_its_wal_is_not_overtaken(build):
    """After a restart it reports what it has replayed, which is less than what it has confirmed."""
    with Herd(build, scope="older", dynamic={"synchronous_mode": True, "ttl": 10}) as herd:
        herd.start(90)
        old = herd.leader()
        voter = system.wait_until(lambda: next((n for n in herd.replicas() if n.get("/sync")[0] == 200), None), 30, "a voter")
        third = next(node for node in herd.replicas() if node is not voter)
        system.send(old.agent(), signal.SIGSTOP)  # it publishes no further position
        [(end,)] = old.query("CHECKPOINT; SELECT pg_current_wal_flush_lsn()")
        system.wait_until(lambda: voter.query(f"SELECT 1 WHERE pg_last_wal_replay_lsn() >= '{end}'"), 5, "the checkpoint has arrived")
        voter.query("CHECKPOINT; SELECT 1")  # its next start replays from here
        old.query("CREATE TABLE kept (id int); SELECT 1")
        system.wait_until(lambda: third.query("SELECT 1 FROM pg_class WHERE relname = 'kept'"), 5, "the table has arrived")
        system.send([pid for pid, in old.query("SELECT pid FROM pg_stat_replication WHERE sync_state <> 'sync'")], signal.SIGSTOP)
        old.query("INSERT INTO kept VALUES (1) RETURNING id")
        old.kill_everything()
        voter.kill_everything()
        voter.extra = {"postgresql": {"recovery_conf": {"recovery_min_apply_delay": "1h"}}}
        voter.write_settings()
        voter.start()
        new = system.wait_until(lambda: next((node for node in (voter, third) if node.get("/primary")[0] == 200), None), 90, "a primary")
        assert new.query("SELECT id FROM kept") == [(1,)]
