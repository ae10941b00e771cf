"""`restore --table` in a cluster with standbys, whose primary changes."""
import contextlib
import shutil
import signal

import pytest
from herd import disk, system
from herd.shop import PARTITIONED, Shop

pytestmark = pytest.mark.skipif(not disk.is_possible(), reason="needs root")


@pytest.fixture(scope="module")
def shop(build):
    with Shop(build, size=3) as herd, contextlib.ExitStack() as disks:
        for node in herd.nodes:
            disks.enter_context(disk.small_disk(node.data, 1_000_000))
        herd.start(180)
        herd.sql("CREATE PUBLICATION everything FOR ALL TABLES")
        herd.do("backup", "setup", "--repo", herd.repository, "--force", timeout=300)
        yield herd


def test_a_standby_without_room_is_named_beforehand(shop):
    rows = shop.fill("large", 100_000)
    shop.sql("DROP TABLE large")
    small = shop.replicas()[0]
    # More than the 256 MB that are always left.
    system.check("fallocate", "-l", str(shutil.disk_usage(small.data).free - (262 << 20)), filler := small.data / "filler")
    try:
        assert f"{small.name}: not enough disk space: {small.data}" in shop.restore("large", code=1)
        assert shop.sql("SELECT to_regclass('large')") == [(None,)]
    finally:
        filler.unlink()
    with shop.under_writes():
        shop.restore("large")
    assert shop.digest("large") == rows


def test_it_is_on_every_standby_when_the_command_ends_or_the_command_says_so(shop):
    shop.fill_waiting("lagging")
    shop.sql("DROP TABLE lagging")
    [late] = [node for node in shop.replicas() if node is not shop.candidate()]
    [(receiver,)] = late.query("SELECT pid FROM pg_stat_wal_receiver")
    try:
        with shop.in_the_middle("lagging") as command:
            system.send([receiver], signal.SIGSTOP)
        said = command.communicate(timeout=200)[0]
    finally:
        system.send([receiver], signal.SIGCONT)
    assert command.returncode == 0 and f"Warning: the table has not been replicated to {late.name} yet" in said, said
    shop.wait_healthy()


def test_it_survives_a_failover_and_comes_from_before_one(shop):
    shop.sql(PARTITIONED.format("orders", 600))
    rows = {"orders": shop.digest("orders"), "cleared_restored": shop.fill("cleared")}
    shop.sql("DROP TABLE orders", "TRUNCATE cleared")
    with shop.under_writes():
        assert "not been replicated" not in shop.restore("cleared")
    former = shop.wait_healthy()
    former.kill_everything()
    try:
        shop.wait_primary(90, other_than=former)
        assert shop.digest("cleared_restored") == rows["cleared_restored"]
        shop.restore("orders")
        assert shop.digest("orders") == rows["orders"]
    finally:
        former.start()
        shop.wait_healthy(180)


def test_a_switchover_in_the_middle_leaves_nothing_and_needs_no_archiver(shop):
    with shop.before_pgbackrest('case "$*" in *archive-push*) exit 1;; esac'):
        rows = shop.fill_waiting("moved")
        shop.sql("DROP TABLE moved")
        former, copy = shop.leader(), shop.copy
        with shop.in_the_middle("moved") as command:
            shop.do("switchover", "--candidate", shop.candidate().name, "--force", timeout=120)
        said = command.communicate(timeout=120)[0]
        assert command.returncode == 1 and f"{former.name} is no longer the primary" in said, said
        assert not copy.exists()
        assert shop.wait_healthy(180) is not former and shop.sql("SELECT to_regclass('moved')") == [(None,)]
        shop.restore("moved")
    assert shop.digest("moved") == rows
