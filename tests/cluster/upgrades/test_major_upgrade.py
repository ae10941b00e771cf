"""upgrade-major on its bad days (docs/upgrading.md). tests/site has the good one, under load."""
import itertools

import pytest
from herd import system
from herd.day_two import DayTwo, upgrade_to

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def cluster(build):
    with DayTwo(build, newer_pgbackrest=True) as herd:
        herd.start()
        herd.write("CREATE UNLOGGED TABLE unlogged AS SELECT 1 AS one; CREATE EXTENSION pg_buffercache")
        herd.do("backup", "setup", "--repo", herd.repository, "--force")
        yield herd


def test_check_names_each_obstacle(cluster):
    assert "install postgresql-29" in cluster.refuses("upgrade-major", "--to", 29, "--check")
    cluster.write("CREATE VIEW stale AS SELECT checkpoints_timed FROM pg_stat_bgwriter; CREATE TABLE rights (one aclitem)")
    cursor = cluster.replicas()[0].connect().cursor()
    cursor.execute("ALTER SYSTEM SET vacuum_defer_cleanup_age = 0")
    said = cluster.refuses(*upgrade_to(17), "--check")
    cursor.execute("ALTER SYSTEM RESET ALL")
    cluster.write("DROP VIEW stale; DROP TABLE rights")
    assert all(words in said for words in ("checkpoints_timed", "public.rights.one", "no parameter vacuum_defer_cleanup_age")), said


@pytest.mark.parametrize("number, after_s", [(5, 0.1), (7, 2), (9, 0.02), (10, 0)])
def test_it_goes_back_after_all_hosts_were_lost(cluster, number, after_s):
    rows = cluster.add_row()
    assert cluster.kill_in_step(number, *upgrade_to(17), after_s=after_s, and_then=cluster.reboot)
    cluster.do("upgrade-major", "--rollback")
    cluster.all_have(rows, 15)


def test_a_standby_that_was_kept_back_is_the_way_back(cluster):
    rows, kept = cluster.add_row(), cluster.replicas()[0]
    assert "keeps the old data" in cluster.do(*upgrade_to(17), "--keep-back", kept.name)
    cluster.add_row()
    assert "committed since then will be lost" in cluster.do("upgrade-major", "--rollback", "--force", "--accept-loss")
    cluster.all_have(rows, 15)
    cluster.do("backup", "verify")


def test_it_goes_on_after_a_kill_in_every_step(cluster):
    rows = cluster.add_row()
    for number in itertools.count(1):
        if not cluster.kill_in_step(number, *upgrade_to(17), after_s=2 if number == 7 else 0, and_then=cluster.reboot if number in (8, 9) else lambda: None):
            break
    assert number > 19
    cluster.all_have(rows, 17)
    cluster.write("INSERT INTO unlogged VALUES (2)")
    assert not cluster.leader().query("SELECT FROM pg_available_extensions WHERE installed_version <> default_version")
    assert not list(cluster.work.glob("n?/data.operation"))


def test_a_standby_that_is_behind_is_copied_anew(cluster):
    behind = next(node for node in cluster.replicas() if node is not cluster.candidate())
    behind.query("SELECT pg_wal_replay_pause()")
    rows = cluster.add_row()
    assert f"{behind.name} will be reinitialized" in cluster.do(*upgrade_to(18))
    cluster.all_have(rows, 18)
    (old := cluster.leader()).kill_everything()
    system.wait_until(lambda: cluster.leader() and cluster.leader().postmaster_is_primary(), 20, "another leads")
    old.start()
    cluster.all_have(rows, 18)
