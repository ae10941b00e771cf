"""upgrade-major believes what it has seen, and deletes only what is PostgreSQL's (docs/upgrading.md)."""
import shutil
import subprocess

import pytest
from herd import system
from herd.day_two import DayTwo, fetched, programs_with, upgrade_to

pytestmark = pytest.mark.long


@pytest.fixture
def single(build):
    with DayTwo(build, size=1, newer_pgbackrest=True) as herd:
        herd.start()
        yield herd


@pytest.fixture(scope="module")
def pair(build):
    with DayTwo(build, size=2) as herd:
        herd.start()
        herd.write("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one")
        yield herd


def serves_as_before(cluster, said, rows):
    assert "All changes were rolled back" in said, said
    cluster.all_have(rows, 15)
    assert cluster.leader().query("SELECT one FROM staging") == [(1,)]
    assert not list(cluster.work.glob("n?/data.operation")) + list(cluster.work.glob("n?/data/pg_wal/matriarch.[fn]*"))


def test_a_write_during_pg_upgrade_takes_it_back(pair):
    rows, primary = pair.add_row(), pair.wait_healthy()
    write = f"echo 'INSERT INTO rows VALUES (0)' | {system.POSTGRES_BIN}/postgres --single -c synchronous_commit=local -D {primary.data} postgres"
    said = pair.refuses(*upgrade_to(17, programs_with(pair, "writes", before_pg_upgrade=write)))
    assert "wrote to the old cluster while pg_upgrade was running" in said, said
    serves_as_before(pair, said, rows + 1)


def test_a_change_without_a_transaction_shows_in_the_wal(pair):
    rows, primary = pair.add_row(), pair.wait_healthy()
    vacuum = f"echo 'VACUUM FREEZE rows' | {system.POSTGRES_BIN}/postgres --single -D {primary.data} postgres"
    said = pair.refuses(*upgrade_to(17, programs_with(pair, "vacuums", before_pg_upgrade=vacuum)))
    assert "PostgreSQL 15 changed a table or index" in said, said
    serves_as_before(pair, said, rows)


def test_a_new_server_that_does_not_start_is_taken_back(pair):
    rows, primary = pair.add_row(), pair.wait_healthy()
    only_for_the_old = f"echo 'vacuum_defer_cleanup_age = 0' >> {primary.data}/postgresql.auto.conf"
    said = pair.refuses(*upgrade_to(17, programs_with(pair, "fails", after_pg_upgrade=only_for_the_old)))
    primary.query("ALTER SYSTEM RESET ALL")
    assert "vacuum_defer_cleanup_age" in said, said
    serves_as_before(pair, said, rows)


def test_the_check_tries_logins_paths_and_the_way_back(pair):
    pair.wait_healthy()
    standby = pair.replicas()[0]
    odd = pair.work / "$(touch ran)"
    odd.symlink_to(fetched(17))
    assert "use a path without it for --bin-dir" in pair.refuses(*upgrade_to(17, odd), "--check")

    pair.write("CREATE ROLE reports; ALTER ROLE reports SET session_preload_libraries = 'old_snapshot'")  # gone in 17
    original = standby.file.read_text()
    standby.file.write_text(original + "tags: {nofailover: true}\n")
    said = pair.refuses(*upgrade_to(17), "--check", "--keep-back", standby.name)
    standby.file.write_text(original)
    pair.write("DROP ROLE reports")
    assert "an ordinary user could not connect" in said and "old_snapshot" in said and "forbids a promotion" in said, said


def test_a_standby_that_is_copied_anew_keeps_the_files_of_the_site(pair):
    primary = pair.wait_healthy()
    standby = pair.replicas()[0]
    (standby.data / "backup_notes").write_text("the standby's")
    (primary.data / "only_here").write_text("the primary's")
    standby.query("SELECT pg_wal_replay_pause()")
    rows = pair.add_row()
    assert f"{standby.name} will be reinitialized" in pair.do(*upgrade_to(17))
    pair.all_have(rows, 17)
    assert (standby.data / "backup_notes").read_text() == "the standby's" and not (standby.data / "only_here").exists()
    assert not list(pair.work.glob("n?/data.operation"))


def test_what_a_rehearsal_left_in_a_tablespace_is_not_ours(single):
    node, place = single.leader(), system.owned_directory(single.work / "fast")
    node.query(f"CREATE TABLESPACE fast LOCATION '{place}'")
    single.write("ALTER TABLE rows SET TABLESPACE fast")
    needed, other = place / "PG_17_202406281", place / "PG_17_of_the_rehearsal"
    for directory in (needed, other):
        (system.owned_directory(directory) / "file").write_text("somebody's")
    assert f"{needed} already exists, and the upgrade needs that name" in single.refuses(*upgrade_to(17))
    assert (needed / "file").exists()
    shutil.rmtree(needed)
    single.do(*upgrade_to(17))
    single.all_have(1000, 17)
    assert sorted(place.glob("PG_*")) == [needed, other] and (other / "file").exists()


def test_what_pg_upgrade_takes_is_taken(single):
    node = single.leader()
    for statement in ("CREATE ROLE owner", "CREATE DATABASE app OWNER owner", "ALTER DATABASE app SET role = owner",
                      "CREATE EXTENSION pg_stat_statements; CREATE VIEW slow AS SELECT * FROM pg_stat_statements"):
        node.query(statement)
    said = single.do(*upgrade_to(17))
    single.all_have(1000, 17)
    assert "pg_stat_statements" in said, "the view keeps the extension from its update"
    assert node.query("SELECT setconfig FROM pg_db_role_setting, pg_views WHERE viewname = 'slow'") == [(["role=owner"],)]


def test_damage_stops_it_and_the_old_files_stay(single):
    node = single.leader()
    single.write("CREATE TABLE torn AS SELECT generate_series(1, 1000); CREATE INDEX lost ON rows (number)")
    [(torn, lost)] = node.query("SELECT pg_relation_filepath('torn'), pg_relation_filepath('lost')")
    spoil = f"echo garbage | dd of={node.data}/{torn} bs=1 seek=4000 conv=notrunc; rm {node.data}.operation/new/{lost}"
    said = single.refuses(*upgrade_to(17, programs_with(single, "spoils", after_pg_upgrade=spoil)))
    assert "found corrupt data" in said and "public.torn" in said, said
    said = single.refuses("upgrade-major", "--finish")
    assert "have no file" in said and "public.lost" in said, said
    (node.data / lost).hardlink_to(node.directory / "data.operation/former" / lost)
    single.do("upgrade-major", "--finish")
    assert not (node.directory / "data.operation").exists()


def test_wal_that_the_archive_lacks_is_pushed_and_holds_nothing_up(single):
    node = single.leader()
    single.do("backup", "setup", "--repo", single.repository, "--force")
    [archive] = single.repository.glob("archive/*/15-1")
    subprocess.run(["chmod", "-R", "a-w", archive], check=True)
    owed = []
    for _ in range(3):
        single.add_row()
        owed += node.query("SELECT pg_walfile_name(pg_switch_wal())")[0]
    assert "could not archive the last WAL of PostgreSQL 15" in single.refuses(*upgrade_to(17))
    assert single.add_row() == 1004 and node.status()["server_version"] // 10000 == 17
    subprocess.run(["chmod", "-R", "u+w", archive], check=True)
    single.do(*upgrade_to(17))
    assert set(owed) <= {file.name[:24] for file in archive.glob("*/*")}
    single.do("backup", "verify")
