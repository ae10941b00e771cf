"""A step can be ended, no server is stopped for one that cannot start, and no data is thrown away (docs/reference/long-running-operations.md)."""
import json
import shutil
import subprocess
import time

import pytest
from herd import system
from herd.day_two import DayTwo, fetched, programs_with, upgrade_to


@pytest.fixture(scope="module")
def cluster(build):
    with DayTwo(build, size=2, postgresql={"use_pg_rewind": True, "parameters": {"archive_mode": "on"}}) as herd:
        herd.start()
        herd.do("backup", "setup", "--repo", herd.repository, "--force")
        herd.write("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one; SELECT pg_create_restore_point('then')")
        yield herd


@pytest.fixture
def upgradable(build):
    with DayTwo(build, size=2, newer_pgbackrest=True, postgresql={"parameters": {"archive_mode": "on"}}) as herd:
        herd.start()
        yield herd


def runs(pattern):
    return subprocess.run(["pgrep", "-f", str(pattern)], stdout=subprocess.DEVNULL).returncode == 0


def pg_ctl(node, *words):
    subprocess.run([*node.prefix, f"{system.POSTGRES_BIN}/pg_ctl", "-w", *map(str, words)], check=True, stdout=subprocess.DEVNULL, cwd="/")


@pytest.mark.smoke
def test_a_fetch_that_hangs_is_ended_by_stop_and_by_a_rollback(cluster):
    rows, hanging = cluster.add_row(), cluster.work / "hanging"
    with cluster.before_pgbackrest(f'[[ "$*" == --stanza*" restore" ]] && $real "$@" && (exec -a {hanging} sleep 600)'):
        for words, ending in (("--force",), ("operation", "stop", "--now")), ((), ("restore", "--rollback")):
            command = cluster.until_step(4, "restore", "--to-name", "then", *words)
            system.wait_until(lambda: runs(hanging), 30, "the step hangs")
            cluster.do(*ending)
            assert not runs(hanging)
            command.communicate()
    cluster.all_have(rows)
    assert cluster.leader().query("SELECT one FROM staging") == [(1,)]
    assert not list(cluster.work.glob("n?/data.[ob]*"))


def test_no_server_stops_for_one_that_would_not_start(cluster):
    [standby], started = cluster.replicas(), cluster.leader().query("SELECT pg_postmaster_start_time()")
    standby.query("ALTER SYSTEM SET shared_preload_libraries = 'uninstalled'")
    said = cluster.refuses("restore", "--to-name", "then", "--force", "--finish")
    standby.query("ALTER SYSTEM RESET ALL")
    assert f"{standby.name}: " in said and "uninstalled" in said
    assert cluster.leader().query("SELECT pg_postmaster_start_time()") == started


def test_the_trial_finds_a_file_beside_the_data_directory(cluster):
    [standby] = cluster.replicas()
    (standby.directory / "own.so").symlink_to(f"{system.POSTGRES_BIN}/../lib/auto_explain.so")
    standby.query("ALTER SYSTEM SET session_preload_libraries = '../own.so'")
    cluster.do("restore", "--to-name", "then", "--dry-run")
    standby.query("ALTER SYSTEM RESET ALL")


def test_a_held_member_that_was_promoted_is_named_and_keeps_its_commits(cluster):
    [standby] = cluster.replicas()
    cluster.do("restore", "--to-name", "then", "--force")
    assert "held" in cluster.ctl("reinit", cluster.scope, standby.name, "--force").stdout
    by_hand = "-o", "-c archive_mode=off -c synchronous_standby_names=", "-l", standby.directory / "by-hand.log"
    pg_ctl(standby, "start", "-D", standby.data, *by_hand)
    pg_ctl(standby, "promote", "-D", standby.data)
    standby.query("CREATE TABLE only_here AS SELECT 'a commit by hand' AS note")
    [(file,)] = standby.query("SELECT pg_relation_filepath('only_here')")
    system.wait_until(lambda: "two_primaries" in cluster.causes(), 20, "status names it")
    said = cluster.do("restore", "--finish")
    cluster.all_have(1000)
    [kept] = standby.directory.glob("data.promoted-*")
    assert str(kept) in said and b"a commit by hand" in (kept / file).read_bytes()
    assert f"MB of leftover files in {kept}" in cluster.ctl("doctor").stdout


def test_a_damaged_backup_names_the_next_sound_one(cluster):
    cluster.do("backup", "now", "--type", "full")
    *_, sound, newest = sorted(cluster.repository.glob("backup/*/*F"))
    rows, bundle = cluster.add_row(), newest / "bundle/1"
    cluster.write("SELECT pg_create_restore_point('later')")
    bundle.write_bytes(bytes(bundle.stat().st_size))
    assert f"--backup {sound.name}" in cluster.refuses("restore", "--to-name", "later", "--beside", cluster.nodes[0].directory / "beside")
    bundle.write_bytes(b"cut short")
    assert "is missing its bundle 1" in cluster.do("backup", "list")
    assert cluster.rows_beside("--to-name", "later") == rows


def test_only_a_directory_of_beside_is_removed(cluster):
    assert "was not removed, because it is not marked" in cluster.refuses("restore", "--beside", cluster.nodes[0].directory, "--remove")
    cluster.all_have(cluster.add_row())


def test_a_members_own_files_outlast_a_rewind_and_a_new_copy(build):
    with DayTwo(build, postgresql={"use_pg_rewind": True}) as cluster:
        cluster.start()
        for node in cluster.nodes:
            (node.data / "server.key").write_text(node.name)  # root's, where the tests run as root
            (system.owned_directory(node.data / "notes") / node.name).write_text("")
            (system.owned_directory(node.data / "extension") / "pages").write_text(f"\0{node.name}")
            (node.data / "extension/own.keytab").write_text(f"\0{node.name}")
        former = cluster.leader()
        owner = (former.data / "server.key").stat().st_uid

        def has_its_own():
            cluster.all_have(cluster.add_row())
            assert ((former.data / "server.key").read_text(), (former.data / "server.key").stat().st_uid) == (former.name, owner)
            assert {file.name for file in (former.data / "notes").iterdir()} == {former.name, cluster.leader().name}
            assert (former.data / "extension/pages").read_text() == f"\0{cluster.leader().name}"
            assert (former.data / "extension/own.keytab").read_text() == f"\0{former.name}"
            assert not (former.directory / "data.matriarch-files").exists()
        former.stop()
        system.wait_until(lambda: cluster.leader() not in (None, former), 30, "another leads")
        pg_ctl(former, "start", "-D", former.data, "-l", former.directory / "by-hand.log", "-o", "-c listen_addresses=")
        pg_ctl(former, "stop", "-D", former.data)
        former.start()
        has_its_own()
        assert "pg_rewind" in former.log.read_text()
        cluster.do("reinit", cluster.scope, former.name, "--force", "--wait")
        has_its_own()


@pytest.mark.long
def test_after_the_loss_of_all_data_the_advice_brings_every_archived_row_back(upgradable):
    upgradable.do("backup", "setup", "--repo", upgradable.repository, "--force")
    time.sleep(2)
    upgradable.archive_a_row()
    for node in upgradable.nodes:
        shutil.rmtree(node.data.rename(node.directory / "doomed"), ignore_errors=True)
    system.wait_until(lambda: not runs(f"postgres -D {upgradable.work}") and not upgradable.leader(), 150, "no server runs")
    system.wait_until(lambda: "restore --to-end" in upgradable.ctl("status").stdout, 20, lambda: upgradable.ctl("status").stdout)
    assert "has lost its configuration files" in upgradable.do("restore", "--to-end", "--force", "--finish")
    upgradable.all_have(1001)


@pytest.mark.long
def test_an_operation_fails_while_a_member_stays_down(cluster):
    [standby] = cluster.replicas()
    cluster.do("restore", "--to-name", "later", "--force")
    (standby.data / "postgresql.auto.conf").write_text("shared_preload_libraries = 'uninstalled'\n")
    assert f"PostgreSQL is not running on {standby.name}" in cluster.refuses("restore", "--rollback")


@pytest.mark.long
def test_a_pg_upgrade_that_hangs_is_ended_with_its_server(upgradable):
    upgradable.write("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one")
    primary = upgradable.leader()
    hang = f"{system.POSTGRES_BIN}/pg_ctl start -w -D {primary.data} -l /dev/null -o '-c listen_addresses='; touch {primary.directory}/hangs; sleep 600"
    command = upgradable.until_step(7, *upgrade_to(17, programs_with(upgradable, "hanging", hang)))
    system.wait_until((primary.directory / "hangs").exists, 30, "it hangs")
    upgradable.do("operation", "stop", "--now")
    assert not runs(f"postgres -D {primary.data}") and not runs(upgradable.work / "hanging/pg_upgrade")
    command.communicate()
    upgradable.do("upgrade-major", "--rollback")
    upgradable.all_have(1000, 15)
    assert upgradable.leader().query("SELECT one FROM staging") == [(1,)]


@pytest.mark.long
def test_the_time_of_an_upgrade_that_was_taken_back_is_a_gap(upgradable):
    upgradable.do("backup", "setup", "--repo", upgradable.repository, "--force")
    upgradable.write("CREATE TABLE parted (n int) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1)")
    time.sleep(2)
    rows, command = upgradable.add_row(), upgradable.until_step(14, *upgrade_to(17), "--keep-back", upgradable.replicas()[0].name)
    upgradable.add_row()
    meanwhile = upgradable.now()
    command.communicate()
    assert upgradable.leader().query("SELECT count(*) FROM pg_stats WHERE tablename = 'parted'") == [(1,)]
    upgradable.do("upgrade-major", "--rollback", "--force", "--accept-loss")
    assert "another major version" in upgradable.refuses("restore", "--to", meanwhile, "--dry-run")
    listed = json.loads(upgradable.do("backup", "list", "--json"))
    before, after = listed["stretches"]
    assert before["to"] < meanwhile.replace(" ", "T") < after["from"] == listed["restorable_from"]
    assert upgradable.rows_beside("--to", before["to"]) == rows
    upgradable.do("backup", "now", "--type", "diff")  # no backup expires for that of the version that was given up
    before, _ = json.loads(upgradable.do("backup", "list", "--json"))["stretches"]
    assert before["to"] < meanwhile.replace(" ", "T") and upgradable.rows_beside("--to", before["to"]) == rows


@pytest.mark.long
@pytest.mark.parametrize("version, named", [(17, set()), (18, {"by_words", "by_trigrams"}), (19, {"by_words", "by_trigrams", "by_sound"})])
def test_the_check_names_indexes_that_are_read_differently(build, version, named):
    with DayTwo(build, size=1) as single:
        single.start()
        single.leader().query("CREATE DATABASE books TEMPLATE template0 ENCODING UTF8 LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'de'")
        subprocess.run([f"{system.POSTGRES_BIN}/psql", f"{single.leader().dsn()} dbname=books", "-c", """
            CREATE EXTENSION pg_trgm; CREATE EXTENSION fuzzystrmatch; CREATE TABLE books (id int PRIMARY KEY, title text);
            CREATE INDEX by_words ON books USING gin (to_tsvector('simple', title)); CREATE INDEX by_trigrams ON books USING gin (title gin_trgm_ops);
            CREATE INDEX by_sound ON books (soundex(title))"""], check=True)
        said = single.do("upgrade-major", "--to", version, "--bin-dir", fetched(version), "--check")
    of_release_notes = [line for line in said.splitlines() if "These indexes" in line and "the collation" not in line]
    assert {name.removeprefix("public.") for line in of_release_notes for name in line.rpartition(": ")[2].split(", ")} == named
