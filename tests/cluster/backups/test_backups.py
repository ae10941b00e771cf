"""Backups by pgBackRest, and restores beside the cluster and in its place (docs/backups.md)."""
import concurrent.futures
import json
import os
import shlex
import shutil
import time

import psycopg2
import pytest
from herd import system
from herd.day_two import DayTwo
from herd.disk import small_disk
from herd.marks import needs_root


@pytest.fixture(scope="module")
def cluster(build):
    with DayTwo(build) as herd:
        herd.start()
        assert "backups are not set up" in herd.refuses("backup", "now")
        herd.do("backup", "setup", "--repo", herd.repository, "--force")
        yield herd


def backups(cluster):
    return json.loads(cluster.do("backup", "list", "--json"))["backups"]


def drop_table(cluster):
    """Returns how many rows it had, and a time when it had them."""
    ended = max(one["ended"] for one in backups(cluster))
    system.wait_until(lambda: time.strftime("%FT%T+00:00", time.gmtime()) >= ended, 3, "the second of the last backup is over")
    rows, moment = cluster.add_row(), cluster.now()
    cluster.write("DROP TABLE rows")
    return rows, moment


def test_the_first_backup_can_be_verified(cluster):
    assert [one["type"] for one in backups(cluster)] == ["full"]
    assert "every row was read" in cluster.do("backup", "verify")
    assert "; last restore test passed 2" in cluster.ctl("status").stdout
    assert not cluster.causes().keys() & {"backup_overdue", "repository_trouble", "archive_gap", "operation_unfinished"}


def test_a_mistyped_option_leaves_the_backups_working(cluster):
    assert "invalid option 'compres'" in cluster.refuses("backup", "setup", "--repo", cluster.repository, "--option", "compres=y")
    assert backups(cluster) and not any("compres=" in file.read_text() for file in cluster.work.glob("n?/pgbackrest.conf"))


@pytest.mark.parametrize("target, words", [("Wed Jan  1 10:00:00 UTC 2020", "before the oldest backup"), ("-30d", "before the oldest backup"),
                                           ("05/06/2020", "is not a valid time"), ("Wed Jan  1 10:00:00 XYZ 2020", "is not a valid time"),
                                           ("relaese", "no restore point named"),

                                           ("2200-01-01 10:00Z", "in the future"), ("FF/0", "in the future")])
def test_a_bad_target_stops_nothing(cluster, target, words):
    started = cluster.leader().status()["postmaster_start_time"]
    assert words in cluster.refuses("restore", "--to", target, "--force")
    assert cluster.leader().status()["postmaster_start_time"] == started


def test_a_dropped_table_comes_back_after_a_switchover(cluster):
    rows, moment = drop_table(cluster)
    cluster.do("switchover", "--force")
    cluster.wait_healthy()
    beside = cluster.nodes[0].directory / "l'été 100% $(x)"
    said = cluster.do("restore", "--to", moment, "--beside", beside)
    cursor = psycopg2.connect(host=beside, user="postgres", options="-c lock_timeout=5s").cursor()
    cursor.execute("SELECT count(*) FROM rows")
    assert cursor.fetchone() == (rows,)
    assert system.run([*system.unprivileged(), "sh", "-c", f"PATH={cluster.programs}:$PATH; {said.splitlines()[-1]}"]).returncode == 0
    assert not beside.exists()

    assert "down until you decide" in cluster.do("restore", "--to", moment, "--force")
    said = cluster.ctl("status").stdout
    assert "restore --finish" in said and "cannot reach the store" not in said and cluster.leader() is None
    assert "restore has not finished" in cluster.refuses("rolling-restart", "--force")
    cluster.do("restore", "--finish")
    cluster.all_have(rows)
    assert len(list(cluster.work.glob("n?/data.before-restore-*/PG_VERSION"))) == 1


def test_a_recovery_that_meets_damage_is_taken_back(cluster):
    cluster.write("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one")
    damaged, _, _ = (cluster.archive_a_row() for _ in range(3))
    cluster.write("SELECT pg_create_restore_point('3 files later')")
    rows, whole = cluster.add_row(), damaged.read_bytes()
    spoil = '$real "$@"; printf XXXXXXXX | dd of=${!#} bs=1 seek=64 conv=notrunc; exit'
    with cluster.before_pgbackrest(f'[[ "$*" == *"archive-get {damaged.name[:24]} pg_wal"* ]] && {{ {spoil}; }}'):
        said = cluster.refuses("restore", "--to-name", "3 files later", "--force")
    assert f"{damaged.name[:24]} is corrupt" in said and "were rolled back" in said and damaged.read_bytes() == whole
    cluster.all_have(rows)
    assert cluster.leader().query("SELECT one FROM staging") == [(1,)]
    assert len(list(cluster.work.glob("n?/data.before-restore-*"))) == 1, "only that of the test before"


def test_a_recovery_outlasts_an_outage_of_the_repository(cluster):
    missed, _ = (cluster.archive_a_row() for _ in range(2))
    rows, moment, count = cluster.add_row(), cluster.now(), cluster.nodes[0].directory / "outages"
    with cluster.before_pgbackrest(f'''[[ "$*" == *"archive-get {missed.name[:24]} pg_wal"* ]] && echo >> {count} && (($(wc -l < {count}) < 9)) && exit 49'''):
        assert cluster.rows_beside("--to", moment) == rows
    assert len(count.read_text()) >= 9


def test_a_restore_that_went_too_far_back_is_followed_by_a_later_one(cluster):
    few, early = cluster.add_row(), cluster.now()
    more, late = cluster.add_row(), cluster.now()
    cluster.write("DROP TABLE rows")
    cluster.do("restore", "--to", early, "--force", "--finish")
    cluster.all_have(few)
    assert "abandoned by an earlier restore" in cluster.do("restore", "--to", late, "--force", "--finish")
    cluster.all_have(more)


def test_backups_wait_for_each_other(cluster):
    before = len(backups(cluster))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        said = list(pool.map(lambda _: cluster.do("backup", "now", "--type", "incr"), range(2)))
    assert any("waiting for the running backup" in one for one in said)
    assert [one["type"] for one in backups(cluster)][-2:] == ["incr", "incr"] and len(backups(cluster)) <= before + 2


@pytest.mark.long
def test_a_restore_goes_on_after_a_kill_in_every_step(cluster):
    rows, moment = drop_table(cluster)
    killed = [0]
    while cluster.kill_in_step(killed[-1] + 1, "restore", "--to", moment, "--force", "--finish", after_s=0.1 if killed[-1] == 3 else 0):
        killed.append(cluster.step_begun)
        (cluster.reboot if killed[-1] in (4, 7, 10) else cluster.kill_agents)()
    # Steps 5 and 8 take no time, so their kills strike 6 and 9.
    assert set(killed) >= set(range(12)) - {6, 9}
    cluster.all_have(rows)


@pytest.mark.long
@pytest.mark.parametrize("number", range(1, 5))
def test_a_restore_goes_back_after_a_kill(cluster, number):
    moment, rows = cluster.now(), cluster.add_row()
    assert cluster.kill_in_step(number, "restore", "--to", moment, "--force", and_then=cluster.reboot)
    cluster.do("restore", "--rollback")
    cluster.all_have(rows)


def test_a_standby_is_made_anew_from_the_repository(cluster):
    standby, rows = cluster.replicas()[0], cluster.add_row()
    (log := standby.directory / f"{cluster.scope}-restore.log").unlink(missing_ok=True)
    (own := standby.data / "only_here").write_text("a copy of the primary lacks it")
    cluster.do("reinit", cluster.scope, standby.name, "--force", "--wait")
    cluster.all_have(rows)
    assert "completed successfully" in log.read_text() and own.exists()


def test_a_gap_is_named_until_the_schedule_has_taken_a_backup(cluster):
    _, lost, _ = (cluster.archive_a_row() for _ in range(3))
    lost.write_bytes(b"")
    assert "the WAL archive is missing" in cluster.refuses("backup", "verify")
    assert {"archive_gap", "backup_unverified"} <= cluster.causes().keys()
    before = backups(cluster)[-1]["ended"]
    cluster.configure(**{"matriarch.backup.every": "20s"})
    system.wait_until(lambda: "archive_gap" not in cluster.causes(), 60, "a new backup leads past the gap")
    cluster.configure(**{"matriarch.backup.every": "1d"})
    assert [one["type"] for one in backups(cluster) if one["ended"] > before] == ["diff"]


def test_a_repository_that_fails_is_named(cluster):
    (directory := cluster.repository / "backup" / cluster.scope).chmod(0o500)
    assert "Permission denied" in cluster.refuses("backup", "now")
    directory.chmod(0)
    assert "Permission denied" in cluster.refuses("backup", "list")
    directory.chmod(0o750)
    assert {"backup_overdue", "repository_trouble"} <= cluster.causes().keys()


def test_damaged_pages_are_named_and_cost_no_sound_backup(build):
    with DayTwo(build, size=2) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        cluster.write("CHECKPOINT")
        [standby], [(file,)], rows = cluster.replicas(), cluster.leader().query("SELECT pg_relation_filepath('rows')"), cluster.add_row()
        cluster.all_have(rows)
        cluster.do("switchover", "--force")
        cluster.wait_healthy()
        with open(standby.data / file, "r+b") as table:
            table.seek(4000)
            table.write(b"damage")
        for _ in range(2):
            assert "invalid checksums" in cluster.refuses("backup", "now", "--type", "full", "--member", standby.name)
        assert "damaged_pages" in cluster.causes()
        cluster.do("switchover", "--force")
        cluster.wait_healthy()
        cluster.do("backup", "now")
        assert [(one["type"], one["usable"]) for one in backups(cluster)] == [("full", True), ("full", False), ("full", False), ("full", True)]
        assert "damaged_pages" in cluster.causes()

        # The second step of the advice finds the member running. Without certificates, only a primary's files can be read.
        [cause] = [cause for cause in cluster.report()["because"] if cause["code"] == "damaged_pages"]
        copy, read = (shlex.split(step["command"][step["command"].index(word):]) for step, word in zip(cause["steps"], (" reinit ", " backup ")))
        cluster.do(*copy, "--force")
        cluster.do(*read, "--dry-run")
        cluster.wait_healthy()
        cluster.do("switchover", "--force")
        cluster.wait_healthy()
        cluster.do(*read)
        assert "damaged_pages" not in cluster.causes()


def test_backups_go_on_after_the_newest_full_one_was_expired_by_hand(build):
    with DayTwo(build, size=1) as alone:
        alone.start()
        alone.do("backup", "setup", "--repo", alone.repository, "--force")
        alone.do("backup", "now", "--type", "full")
        first, second = (one["label"] for one in backups(alone))
        system.check(*alone.nodes[0].prefix, "pgbackrest", f"--stanza={alone.scope}", f"--set={second}", "expire", cwd="/")
        alone.do("backup", "now")
        assert [(one["label"] == first, one["type"], one["usable"]) for one in backups(alone)] == [(True, "full", True), (False, "full", True)]


def test_a_backup_that_has_failed_its_trial_displaces_no_sound_one(build):
    with DayTwo(build, size=1) as alone:
        alone.start()
        alone.do("backup", "setup", "--repo", alone.repository, "--force")
        alone.do("backup", "now", "--type", "full")
        with open(alone.repository / "backup" / alone.scope / backups(alone)[-1]["label"] / "bundle/1", "r+b") as bundle:
            bundle.seek(100_000)
            bundle.write(b"damage" * 1000)
        assert "has been marked as unusable" in alone.refuses("backup", "verify")
        alone.do("backup", "now")
        assert [(one["type"], one["usable"]) for one in backups(alone)] == [("full", True), ("full", False), ("full", True)]
        alone.do("backup", "verify")


@pytest.mark.long
def test_an_outage_during_a_trial_spoils_no_backup(build):
    with DayTwo(build, size=1) as alone:
        alone.start()
        alone.do("backup", "setup", "--repo", alone.repository, "--force")
        everything, [files] = alone.repository / "backup", alone.repository.glob("backup/*/*F/bundle")
        outage = f'[[ $* == *--delta* ]] && mkdir {alone.repository}/$name && {{ mv {files} {files}.away; $real "$@"; code=$?; mv {files}.away {files}'
        with alone.before_pgbackrest(f"name=brief; {outage}; exit $code; }}"):
            alone.do("backup", "verify")
        assert (alone.repository / "brief").exists()
        with alone.before_pgbackrest(f"name=lasting; {outage}; mv {everything} {everything}.away; exit $code; }}"):
            assert "is the repository mounted" in alone.refuses("backup", "verify")
        everything.with_suffix(".away").rename(everything)
        assert [one["usable"] for one in backups(alone)] == [True]


@needs_root
def test_a_trial_leaves_the_member_its_room(build):
    with DayTwo(build, size=1) as alone:
        node = alone.nodes[0]
        with small_disk(disk := node.directory / "disk", 900 << 10):
            node.data = disk / "data"
            alone.start()
            alone.do("backup", "setup", "--repo", alone.repository, "--force")
            alone.write("CREATE TABLE later AS SELECT repeat('x', 1000) FROM generate_series(1, 150000)")
            alone.archive_a_row()
            with open(disk / "other", "wb") as other:
                os.posix_fallocate(other.fileno(), 0, shutil.disk_usage(disk).free - (400 << 20))
            assert "it would fill the disk" in alone.refuses("backup", "verify")
            assert not (disk / "data.verify").exists() and alone.add_row() == 1002
            assert [one["usable"] for one in backups(alone)] == [True]
            node.kill_everything()


def test_a_second_setup_keeps_encryption_and_retention(build):
    with DayTwo(build, size=1) as alone:
        alone.start()
        options = ("repo1-cipher-type=aes-256-cbc", "repo1-cipher-pass=first", "repo1-retention-full=3")
        alone.do("backup", "setup", "--repo", alone.repository, "--force", *(word for one in options for word in ("--option", one)))
        second, third = (system.owned_directory(alone.work / name) for name in ("second", "third"))
        alone.do("backup", "setup", "--repo", second)
        assert (second / "backup" / alone.scope / "backup.info").read_bytes().startswith(b"Salted__")
        alone.configure(**{"matriarch.backup.keep": 1})
        for _ in range(3):
            alone.do("backup", "now", "--type", "full")
        assert len(backups(alone)) == 3
        assert "no longer encrypted" in alone.do("backup", "setup", "--repo", third, "--option", "repo1-cipher-type=none")
        assert "second had the passphrase first" in (alone.nodes[0].directory / "pgbackrest.conf").read_text()
        assert "write 7d" in alone.refuses("edit-config", "--force", "-s", "matriarch.backup.full_every=7")
        alone.do("edit-config", "--force", "-s", "matriarch.backup.full_every=2w", "-s", "matriarch.backup.verify_every=never")


def test_a_foreign_timeline_is_named(build):
    with DayTwo(build, size=1) as alone:
        alone.start()
        alone.do("backup", "setup", "--repo", alone.repository, "--force")
        (alone.archive_a_row().parent.parent / "00000009.history").write_text("1\t0/3000000\tno recovery target specified\n")
        assert "Another server" in alone.do("backup", "list") and "foreign_timeline" in alone.causes()
        assert alone.rows_beside("--to", "now") == 1001


def test_a_newer_tablespace_is_not_written_to(build):
    with DayTwo(build, size=1) as alone:
        alone.start()
        alone.do("backup", "setup", "--repo", alone.repository, "--force")
        rows, moment = alone.add_row(), alone.now()
        alone.leader().connect().cursor().execute(f"CREATE TABLESPACE late LOCATION '{system.owned_directory(alone.work / 'late')}'")
        assert "is newer than backup" in alone.refuses("backup", "verify")
        assert alone.rows_beside("--to", moment) == rows
        alone.do("backup", "now")
        alone.do("backup", "verify")


def test_a_standby_is_not_restored_onto_a_foreign_timeline(build):
    with DayTwo(build, size=2) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        standby = cluster.replicas()[0]
        (cluster.archive_a_row().parent.parent / "00000009.history").write_text("1\t0/3000000\tno recovery target specified\n")
        cluster.do("reinit", cluster.scope, standby.name, "--force", "--wait")
        cluster.all_have(cluster.add_row())
        assert not (standby.directory / f"{cluster.scope}-restore.log").exists()


def test_only_postgresqls_own_directory_leaves_a_tablespace(build):
    with DayTwo(build, size=1) as alone:
        alone.start()
        alone.do("backup", "setup", "--repo", alone.repository, "--force")
        place = system.owned_directory(alone.work / "passing")
        statements = alone.leader().connect().cursor()
        statements.execute(f"CREATE TABLESPACE passing LOCATION '{place}'")
        [own] = place.iterdir()
        (copy := system.owned_directory(place / f"{own.name}.copy") / "file").write_text("somebody's")
        alone.write("CREATE TABLE brief TABLESPACE passing AS SELECT 1")
        alone.write("DROP TABLE brief")
        statements.execute("DROP TABLESPACE passing")
        alone.do("backup", "verify")
        assert list(place.iterdir()) == [copy.parent]
        statements.execute(f"CREATE TABLESPACE passing LOCATION '{place}'")
        alone.write("ALTER TABLE rows SET TABLESPACE passing; SELECT pg_create_restore_point('then')")
        alone.do("restore", "--to-name", "then", "--force")
        assert "restore --rollback" in alone.ctl("status").stdout
        assert copy.exists()
        alone.do("restore", "--rollback")
        alone.all_have(1000)
        assert sorted(place.glob("PG_*")) == [own, copy.parent] and copy.exists()


def test_another_cluster_is_kept_out_of_the_repository(cluster, build):
    with DayTwo(build, size=1) as other:
        other.start()
        assert "another cluster" in other.refuses("backup", "setup", "--repo", cluster.repository, "--force")
        assert "archive_mode" not in other.do("show-config")


@pytest.mark.parametrize("is_primary", [False, True])
def test_a_restore_goes_back_without_a_lost_member(build, is_primary):
    with DayTwo(build) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        cluster.write("SELECT pg_create_restore_point('then')")
        rows = cluster.add_row()
        lost = cluster.leader() if is_primary else next(node for node in cluster.replicas() if node is not cluster.candidate())
        cluster.do("restore", "--to", "then", "--force")
        lost.kill_everything()
        cluster.do("restore", "--rollback", "--without", lost.name)
        assert cluster.add_row() == rows + 1


@needs_root
def test_the_repositorys_keys_cross_the_network_in_clear_only_if_that_is_allowed(build):
    with DayTwo(build, size=2, networked=True, postgresql={"parameters": {"archive_mode": "on"}}) as herd:
        herd.start()
        files = [node.directory / "pgbackrest.conf" for node in herd.nodes]
        setup = ("backup", "setup", "--repo", herd.repository, "--option=repo1-cipher-type=aes-256-cbc", "--option=repo1-cipher-pass=Sesame", "--force")
        assert "n1, n2 does not use TLS" in herd.refuses(*setup)
        assert not any(file.read_text() for file in files) and not any(herd.repository.iterdir())
        herd.do(*setup, "--allow-plain-http")
        lacking = herd.replicas()[0].directory / "pgbackrest.conf"
        lacking.write_text("")  # as on a member that joins later
        herd.do("backup", "now")
        assert all("Sesame" in file.read_text() for file in files)
