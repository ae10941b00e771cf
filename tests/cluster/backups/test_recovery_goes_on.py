"""A recovery that meets a lost directory, an interruption or the site's own options comes to its end (docs/reference/recovery.md)."""
import shutil

import pytest
from herd import system
from herd.day_two import DayTwo

pytestmark = pytest.mark.long
RESTORE = ("restore", "--to-name", "then", "--force")


def backed_up(cluster, *options):
    cluster.do("backup", "setup", "--repo", cluster.repository, "--force", *options)
    cluster.write("SELECT pg_create_restore_point('then')")
    cluster.archive_a_row()
    return cluster


@pytest.fixture
def cluster(build):
    with DayTwo(build, postgresql={"parameters": {"archive_mode": "on"}}) as herd:
        herd.start()
        yield backed_up(herd)


@pytest.fixture
def alone(build):
    """Its WAL lies elsewhere, and its custom_conf in the data directory."""
    with DayTwo(build, size=1, postgresql={"parameters": {"archive_mode": "on"}}) as herd:
        herd.start()
        [node] = herd.nodes
        node.stop()
        (node.data / "pg_wal").symlink_to((node.data / "pg_wal").rename(node.directory / "wal"))
        (node.data / "site.conf").write_text("work_mem = 11MB")
        node.extra.setdefault("postgresql", {})["custom_conf"] = str(node.data / "site.conf")
        del node.write_settings
        node.start()
        herd.wait_healthy()
        system.wait_until(lambda: herd.ctl("backup", "setup", "--repo", herd.repository, "--dry-run").returncode == 0, 30, "the store shows it as the primary")
        yield herd


def lose(cluster, directory):
    [node] = cluster.nodes
    node.stop()
    shutil.rmtree(directory)
    node.start()
    system.wait_until(lambda: node.name in cluster.ctl("list").stdout, 30, "the member is back")


def test_a_reinit_goes_on_after_a_power_cut(cluster):
    standby = cluster.replicas()[0]
    (standby.data / "own").write_text("")
    hangs = standby.directory / "hangs"
    with cluster.before_pgbackrest(f'[[ "$*" == --stanza*" restore" ]] && rm {standby.data}/.restoring/global/pg_control && touch {hangs} && sleep 600'):
        cluster.do("reinit", cluster.scope, standby.name, "--force", "--no-wait")
        system.wait_until(hangs.exists, 30, "the fetch has begun")
        standby.kill_everything()
    standby.start()
    cluster.all_have(1001)
    assert (standby.data / "own").exists() and not list(standby.data.glob(".*"))


def test_standbys_are_copied_if_the_backup_has_expired(cluster):
    cluster.do("backup", "now", "--type", "full")
    cluster.do(*RESTORE)
    shutil.rmtree(min(cluster.repository.glob("backup/*/2*F")))
    cluster.do("restore", "--finish")
    cluster.all_have(1000)


def test_options_of_the_site_do_not_lead_a_recovery_astray(alone):
    directory = alone.nodes[0].directory
    statements = alone.leader().connect().cursor()
    statements.execute(f"CREATE TABLESPACE fast LOCATION '{system.owned_directory(directory / 'fast')}'")
    statements.execute("CREATE DATABASE shop TABLESPACE fast")
    backed_up(alone, "--option", f"link-map=pg_wal={directory}/wal", "--option", f"tablespace-map=fast={directory}/fast", "--option", "db-exclude=shop")
    assert "passed the restore test" in alone.do("backup", "verify")
    alone.do(*RESTORE, "--finish")
    alone.all_have(1000)


def test_a_lost_disk_of_the_wal_is_named_before_the_fetch(alone):
    lose(backed_up(alone), wal := alone.nodes[0].directory / "wal")
    assert f"{wal}, which does not exist" in alone.refuses(*RESTORE, "--dry-run")
    system.owned_directory(wal)
    alone.do(*RESTORE, "--finish")
    alone.all_have(1000)


def test_without_a_primary_a_failure_keeps_what_was_fetched(alone):
    lose(backed_up(alone), data := alone.nodes[0].data)
    with alone.before_pgbackrest('[[ "$*" == --stanza*" restore" ]] && $real "$@" && exit 1'):
        assert "The files fetched so far are kept" in alone.refuses(*RESTORE)
    fetched = (data / "base/1/1255").stat().st_ctime_ns
    alone.do(*RESTORE, "--finish")
    alone.all_have(1000)
    assert (data / "base/1/1255").stat().st_ctime_ns == fetched and alone.leader().query("SHOW work_mem") == [("11MB",)]
