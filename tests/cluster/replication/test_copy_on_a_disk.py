"""A new copy of a standby whose data lies on a disk of its own: what is deleted for it, and what stays."""
import shutil

import pytest
from herd import system
from herd.cluster import Herd
from herd.disk import disk, is_possible

pytestmark = pytest.mark.skipif(not is_possible(), reason="needs root and loop devices")
DYNAMIC = {"synchronous_mode": False, "matriarch": {"health": {"ballast": 0}}}


def with_a_stopped_standby(herd):
    herd.start(90)
    leader, standby = herd.leader(), herd.replicas()[0]
    leader.query("CREATE TABLE kept AS SELECT generate_series(1, 1000) i; SELECT 1")
    standby.stop()
    return leader, standby


def copy_anew(herd, leader, standby):
    (standby.data / "base/of_the_old_copy").touch()
    herd.do("reinit", herd.scope, standby.name, "--force", "--wait", timeout=90)
    leader.query("INSERT INTO kept VALUES (0) RETURNING i")
    system.wait_until(lambda: standby.rows_so_far("SELECT count(*) FROM kept") == [(1001,)], 60, standby.tail)
    assert not (standby.data / "base/of_the_old_copy").exists()


def test_the_old_data_makes_room_where_two_copies_do_not_fit(build):
    with Herd(build, scope="disk", dynamic=DYNAMIC) as herd, disk(herd.work) as (place, _):
        leader, standby = with_a_stopped_standby(herd)
        system.check("mv", standby.data, system.owned_directory(place / "postgresql"))
        standby.data = place / "postgresql/data"
        standby.extra = {"matriarch": {"run_dir": str(standby.directory / "run")}}
        standby.start()
        herd.wait_healthy(60)
        neighbour = standby.data.with_name("data.old")
        system.check("fallocate", "-l", shutil.disk_usage(place).free - (25 << 20), neighbour)
        copy_anew(herd, leader, standby)
        assert "removing the old data first" in standby.log.read_text()
        assert neighbour.exists() and not (standby.data / ".clone").exists()
        standby.kill_everything()


def test_a_disk_that_is_mounted_at_pg_wal_stays_and_gets_the_new_wal(build):
    with Herd(build, scope="disk", dynamic=DYNAMIC) as herd, disk(herd.work) as (place, _):
        leader, standby = with_a_stopped_standby(herd)
        wal = standby.data / "pg_wal"
        system.check("cp", "-a", f"{wal}/.", place)
        shutil.rmtree(wal)
        system.owned_directory(wal)
        system.check("mount", "--bind", place, wal)
        try:
            standby.start()
            herd.wait_healthy(60)
            (old := wal / "00000009.history").touch()
            copy_anew(herd, leader, standby)
            assert wal.is_mount() and not old.exists()
            assert list(place.glob("00000001*")) and not list(place.glob(".*")) + list(standby.data.glob(".*"))
        finally:
            standby.kill_everything()
            system.check("umount", "-l", wal)
