"""matriarch.health.command and matriarch.slot_wal_budget (docs/failover.md)."""
import os
import shutil

import pytest
from herd import system
from herd.client import Client
from herd.cluster import Herd
from herd.disk import disk
from herd.writer import prepare


def wait_for_status(herd, words):
    system.wait_until(lambda: words in herd.ctl("status").stdout, 15, lambda: f"status says '{words}':\n{herd.ctl('status').stdout}")


@pytest.mark.parametrize("synchronous", [False, True])
def test_a_primary_that_its_health_command_calls_unfit_hands_over(build, synchronous):
    with Herd(build, dynamic={"synchronous_mode": synchronous}) as herd:
        for node in herd.nodes:
            (node.directory / "health").write_text("exit 0")
            node.extra["matriarch"] = {"health": {"command": f"sh {node.directory}/health", "command_timeout": "1s"}}
        herd.start()
        prepare(herd.leader())
        with Client(herd.nodes) as client:
            primary = client.wait_for_acks(20)
            for script, words in (("exit 1", "exited with code 1"), ("sleep 60", "timed out")):
                (primary.directory / "health").write_text(script)
                wait_for_status(herd, f"fails its health command, which {words}")
            assert herd.leader() is primary
            (primary.directory / "health").write_text("exit 2")
            successor = client.wait_for_acks(20, 15, other_than=primary)
            assert herd.wait_healthy() is successor and not client.lost(successor)
        assert "health.command" in herd.ctl("events").stdout


@pytest.mark.skipif(os.geteuid() != 0, reason="a disk of its own needs root")
def test_a_primary_whose_disk_is_full_hands_over(build):
    with Herd(build) as herd, disk(herd.work, size_mb=400) as (place, _):
        node = herd.nodes[0]
        node.data = system.owned_directory(place / "n1") / "data"
        node.extra = {"matriarch": {"run_dir": str(node.directory / "run")}}
        herd.start(90)
        if herd.leader() is not node:
            assert herd.ctl("switchover", "--force", "--candidate", node.name).returncode == 0
        assert herd.wait_healthy() is node
        prepare(herd.leader())
        with Client(herd.nodes) as client:
            client.wait_for_acks(20)
            assert system.run(["fallocate", "-l", str(shutil.disk_usage(place).free - (20 << 20)), str(place / "filler")]).returncode == 0
            assert not client.lost(client.wait_for_acks(20, 20, other_than=node))
        assert "[unfit-and-successor-ready]" in node.log.read_text()
        node.kill_everything()


def test_a_forgotten_slot_is_named_and_then_given_up(build):
    dynamic = {"ignore_slots": [{"name": "forgotten"}], "matriarch": {"slot_wal_budget": "160MB"}}
    with Herd(build, size=1, dynamic=dynamic, bare=True) as herd:
        herd.start()
        herd.leader().query("SELECT pg_create_physical_replication_slot('forgotten', true)")
        for words in ("invalidated beyond 160 MB", "has the invalidated slot forgotten"):
            for _ in range(7):
                herd.leader().query("SELECT txid_current(); CHECKPOINT; SELECT pg_switch_wal()")
            wait_for_status(herd, words)
