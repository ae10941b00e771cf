"""The last primary comes back from a snapshot that no published position gives away."""
import signal

import pytest
from herd import system
from herd.cluster import Herd


@pytest.mark.parametrize("mode", ["true", "quorum"])
def test_a_standby_that_has_more_leads_though_it_was_not_synchronous(build, mode):
    with Herd(build, scope="older", dynamic={"synchronous_mode": False}) as herd:
        for node in herd.nodes:
            node.extra = {"tags": {"nosync": True}}
        herd.start(90)
        old, standbys = herd.leader(), herd.replicas()
        assert herd.ctl("edit-config", "--force", "-s", f"synchronous_mode={mode}").returncode == 0
        system.wait_until(lambda: "Enabled synchronous replication" in old.log.read_text(), 10, "/sync names the primary")
        old.query("CREATE TABLE kept (id int); SELECT 1")
        snapshot = old.directory / "snapshot"
        system.send(old.agent(), signal.SIGSTOP)  # it publishes no further position
        server = system.family(old.postmaster())
        system.send(server, signal.SIGSTOP)
        assert system.run(["cp", "-al", str(old.data), str(snapshot)]).returncode == 0
        for name in ("pg_wal", "global"):  # the other files do not change without a checkpoint
            assert system.run(["cp", "-a", "--remove-destination", str(old.data / name), str(snapshot)]).returncode == 0
        system.send(server, signal.SIGCONT)
        old.query("INSERT INTO kept VALUES (1) RETURNING id")
        for node in standbys:
            system.wait_until(lambda: node.query("SELECT id FROM kept") == [(1,)], 10, "the row has arrived")
        old.kill_everything()
        old.data.rename(old.directory / "lost")
        snapshot.rename(old.data)
        system.wait_until(lambda: standbys[0].status().get("cluster_unlocked"), 30, "its lock has expired")
        old.start()
        herd.wait_healthy(90)
        assert herd.leader() is not old
        for node in herd.nodes:
            system.wait_until(lambda: node.query("SELECT id FROM kept") == [(1,)], 10, f"{node.name} has the row")
