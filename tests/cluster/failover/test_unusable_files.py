"""A primary that runs on, but cannot use its data directory."""
import contextlib
import os
import shutil
import signal
import time
from pathlib import Path

import pytest
from herd import system
from herd.by_hand import psql
from herd.cluster import Herd
from herd.etcd import EtcdHerd

PATIENCE_S = 2
DYNAMIC = {"synchronous_mode": True, "matriarch": {"health": {"storage_stall_after": f"{PATIENCE_S}s"}, "failover": {"backoff_after": 0}}}


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, dynamic=DYNAMIC, scope="files", bare=True) as herd:
        herd.start()
        psql(herd.leader(), "CREATE TABLE kept AS SELECT 1 AS id")
        yield herd


def test_the_files_of_a_table_and_the_agents_own_cause_no_failover(herd):
    primary = herd.wait_healthy()
    files = [primary.data / psql(primary, "SELECT pg_relation_filepath('kept')"), primary.data / "pg_wal/matriarch.probe"]
    psql(primary, "CHECKPOINT")
    for file in files:
        file.chmod(0)
    time.sleep(3 * PATIENCE_S)
    for file in files:
        file.chmod(0o600)
    assert herd.leader() is primary and primary.status()["timeline"] == 1


def test_while_no_standby_is_better_off_it_stays_and_promises_no_writes(herd):
    primary = herd.wait_healthy()
    for node in herd.nodes:
        (node.data / "global/pg_filenode.map").chmod(0)
    time.sleep(3 * PATIENCE_S)
    said = herd.ctl("status").stdout
    for node in [primary, *herd.replicas()]:
        (node.data / "global/pg_filenode.map").chmod(0o600)
    assert "pg_filenode.map: Permission denied" in said and "possible on " not in said
    assert herd.wait_healthy() is primary and primary.status()["timeline"] == 1


def close(data):
    data.chmod(0)


def close_databases(data):
    for database in (data / "base").iterdir():
        database.chmod(0)


def close_one_database(data):
    (data / "base/1").chmod(0)


def close_subtransactions(data):
    (data / "pg_subtrans").chmod(0)


def empty(data):
    for entry in data.iterdir():
        shutil.rmtree(entry, ignore_errors=True) if entry.is_dir() else entry.unlink(missing_ok=True)


@pytest.mark.parametrize("spoil", [close, close_databases, close_one_database, close_subtransactions, empty])
def test_a_standby_takes_over(herd, spoil):
    old = herd.wait_healthy()
    system.wait_until(lambda: "disk_trouble" not in herd.ctl("status", "--json").stdout.split('"checks"')[0], 20, "all disks are sound")
    spoil(old.data)
    new = herd.wait_leader(30, other_than=old)  # PostgreSQL itself looks once a minute
    system.wait_until(lambda: new.query("SELECT pg_is_in_recovery()") == [(False,)], 20, "it is promoted")
    assert new.query("SELECT * FROM kept") == [(1,)] and not old.postmaster_is_primary()
    if spoil is close_subtransactions:
        starts = old.log.read_text().count("PostgreSQL started")
        time.sleep(2 * PATIENCE_S)
        assert old.log.read_text().count("PostgreSQL started") == starts
    for directory in (old.data, *old.data.glob("base/*"), *old.data.glob("pg_subtrans")):
        directory.chmod(0o700)
    herd.wait_healthy(90)


@contextlib.contextmanager
def pair_with_a_tablespace(build):
    """Yields it, its primary, its standby, and the directory of that one in the tablespace."""
    postgresql = {"use_pg_rewind": True, "parameters": {"allow_in_place_tablespaces": "on"}}  # so that each member has its own
    dynamic = DYNAMIC | {"postgresql": postgresql, "ttl": 6, "loop_wait": 1, "retry_timeout": 2}
    with EtcdHerd(build, servers=1, size=2, dynamic=dynamic, scope="spaces", bare=True) as pair:
        pair.start()
        old, [standby] = pair.wait_healthy(), pair.replicas()
        psql(old, "CREATE TABLESPACE cold LOCATION ''", "CREATE TABLE archive TABLESPACE cold AS SELECT 1 AS id", "CHECKPOINT")
        table = psql(old, "SELECT pg_relation_filepath('archive')")
        system.wait_until(lambda: psql(standby, "SELECT count(*) FROM pg_class WHERE relname = 'archive'") == 1, 20, "the standby has it")
        psql(standby, "CHECKPOINT")
        for node in pair.nodes:  # pg_rewind takes only a link
            [link] = (node.data / "pg_tblspc").iterdir()
            link.symlink_to(link.rename(node.directory / "mount"))
        system.wait_until(lambda: all("tables" in "".join(map(Path.read_text, node.data.glob("*.tablespaces"))) for node in pair.nodes), 20, "both have noted it")
        yield pair, old, standby, (standby.data / table).parent.parent


def test_a_member_without_its_tablespace_is_named_and_costs_no_other_its_copy(build):
    with pair_with_a_tablespace(build) as (pair, old, standby, place):
        table, away = psql(old, "SELECT pg_relation_filepath('archive')"), pair.work / "unmounted"
        place.rename(away)
        system.wait_until(lambda: "is missing, or not accessible" in pair.ctl("status").stdout, 20, "status names it")
        os.kill(psql(old, "SELECT pid FROM pg_stat_replication"), signal.SIGSTOP)
        psql(old, "SET synchronous_commit = local", "CREATE TABLE diverged ()")
        old.kill_everything()
        system.wait_until(lambda: "not promoting because a tablespace" in standby.log.read_text(), 90, "the only standby stands back")
        assert pair.ctl("failover", "--force", "--candidate", standby.name, node=standby).returncode == 0
        psql(standby, "CREATE TABLE later ()")
        old.start()
        system.wait_until(lambda: "would be deleted here" in old.log.read_text(), 60, old.log.read_text)
        assert (old.data / table).exists() and "possible on " not in pair.ctl("status", node=standby).stdout
        away.rename(place)
        pair.wait_healthy(120)
        assert old.query("SELECT * FROM archive") == standby.query("SELECT * FROM archive") == [(1,)]


def test_no_wal_is_replayed_into_an_empty_mount_point(build):
    with pair_with_a_tablespace(build) as (pair, primary, standby, place):
        standby.stop()
        place.rename(away := pair.work / "unmounted")
        psql(primary, "INSERT INTO archive VALUES (2)")
        system.owned_directory(place)  # as when somebody has made it by hand
        standby.start()
        system.wait_until(lambda: "mount its disk" in pair.ctl("status").stdout, 30, standby.log.read_text)
        assert not any(place.iterdir())
        away.rename(place)
        pair.wait_healthy(120)
        system.wait_until(lambda: standby.query("SELECT count(*) FROM archive") == [(2,)], 20, "it has both rows")

        place.rename(away)
        psql(primary, "INSERT INTO archive VALUES (3)", "CREATE TABLE anew TABLESPACE cold AS SELECT 1")
        system.wait_until(lambda: "may lack files" in pair.ctl("status").stdout, 30, lambda: pair.ctl("status").stdout)
        standby.stop()
        standby.start()
        pair.wait_healthy(120)
        said = system.wait_until(lambda: "may lack files" in (text := pair.ctl("status").stdout) and text, 30, "a restart does not cure it")
        assert "can fail without data loss" not in said
