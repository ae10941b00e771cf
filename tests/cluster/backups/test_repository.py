"""What the repository gets besides backups, and when it takes no more (docs/backups.md)."""
import contextlib
import json
import subprocess

import pytest
from herd import system
from herd.by_hand import psql
from herd.day_two import DayTwo
from herd.disk import small_disk
from herd.marks import needs_root

pytestmark = pytest.mark.long


@contextlib.contextmanager
def backed_up(build, size_mb=None):
    with DayTwo(build, size=1, postgresql={"parameters": {"archive_mode": "on"}}) as cluster, contextlib.ExitStack() as stack:
        if size_mb:
            stack.enter_context(small_disk(cluster.repository, size_mb << 10))
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force", "--allow-plain-http", "--option=repo1-cipher-type=aes-256-cbc",
                   "--option=repo1-cipher-pass=secret")
        yield cluster


def pgbackrest(cluster, *words):
    return subprocess.run([*cluster.nodes[0].prefix, "pgbackrest", f"--stanza={cluster.scope}", *map(str, words)], stdout=subprocess.PIPE, text=True).stdout


def files_of(cluster):
    return sorted(path for path in cluster.repository.rglob("*") if path.is_file())


def test_each_change_of_the_configuration_goes_there_encrypted(build):
    with backed_up(build) as cluster:
        def saved():
            return pgbackrest(cluster, "repo-get", f"archive/{cluster.scope}/15-1/matriarch.configuration")
        cluster.do("edit-config", "-p", "timezone=Asia/Tokyo", "--force")
        system.wait_until(lambda: "Asia/Tokyo" in saved(), 5, "the parameter is saved")
        cluster.do("hba", "add", "--force", "--first", "host all leaver all reject")
        system.wait_until(lambda: "host all leaver all reject" in saved(), 10, "the line is saved")
        [node] = cluster.nodes
        (node.data / "staff").write_text('anna, "van Dam"  # and a user of this name:\n"all"')
        cluster.do("hba", "add", "--force", "--first", "host all @staff,bob 10.0.0.0/8 scram-sha-256")
        system.wait_until(lambda: r'host all anna,\"van Dam\",\"all\",bob 10.0.0.0/8 scram-sha-256' in saved(), 10, "the names are written out")
        (node.data / "staff").write_text("anna")
        psql(node, "ALTER SYSTEM SET work_mem = '77MB'", "SELECT pg_reload_conf()")
        system.wait_until(lambda: "77MB" in (now := saved()) and "van Dam" not in now, 10, "the reload is saved")
        assert b"leaver" not in next(cluster.repository.rglob("matriarch.configuration")).read_bytes()


def test_a_cluster_that_has_a_successor_changes_nothing_there(build):
    with backed_up(build) as cluster:
        cluster.archive_a_row()
        [node] = cluster.nodes
        node.stop()
        (mark := node.directory / "matriarch.successor.0").write_text("as `create --from-backup` writes it")
        pgbackrest(cluster, "archive-push", mark)
        before = files_of(cluster)
        (node.data / "pgsql_tmp.matriarch.repository").unlink(missing_ok=True)  # ten seconds have passed
        node.start()
        cluster.wait_healthy()
        cluster.add_row()
        cluster.write("SELECT pg_switch_wal()")
        system.wait_until(lambda: node.query("SELECT failed_count > 0 FROM pg_stat_archiver") == [(True,)], 20, "its archiver is refused")
        for command in (("backup", "now", "--type", "full"), ("backup", "expire", "--force")):
            assert "has taken over the repository" in cluster.refuses(*command)
        assert "has taken over the repository" in cluster.causes()["repository_trouble"]["text"]
        assert files_of(cluster) == before
        cluster.do("edit-config", "--force", "-s", "matriarch.backup.generation=1")
        system.wait_until(lambda: "Error" not in cluster.ctl("backup", "now").stderr, 30, "it is the successor now")
        assert "must not decrease" in cluster.refuses("edit-config", "--force", "-s", "matriarch.backup.generation=null")


@needs_root
def test_a_full_one_is_named_and_expire_makes_room(build):
    with backed_up(build, size_mb=200) as cluster:
        cluster.write("CREATE TABLE noise AS SELECT sha256(number::text::bytea) FROM generate_series(1, 700000) number")
        cluster.do("backup", "now", "--type", "full")
        cluster.write("DROP TABLE noise")
        cluster.do("backup", "now", "--type", "full")
        older, newer = sorted(path.name for path in cluster.repository.glob("backup/*/2*F"))
        subprocess.run(["dd", "if=/dev/zero", f"of={cluster.repository}/other", "bs=64k"], stderr=subprocess.DEVNULL)
        assert "the repository is full" in cluster.refuses("backup", "now")
        assert "backup expire" in json.dumps(cluster.causes()["repository_full"])
        assert older in cluster.do("backup", "expire", "--dry-run") and (cluster.repository / "backup" / cluster.scope / older).exists()
        cluster.refuses("backup", "expire")  # nobody has said yes
        cluster.do("backup", "expire", "--force")
        assert "repository_full" not in cluster.causes()
        cluster.do("backup", "expire", "--force")
        assert [path.name for path in cluster.repository.glob("backup/*/2*F")] == [newer]
        cluster.archive_a_row()
        assert "passed the restore test" in cluster.do("backup", "verify")
