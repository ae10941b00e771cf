"""What a look at the backups fetches, and that it overlooks nothing for that (docs/reference/recovery.md)."""
import contextlib
import json
import os
import re

import pytest
from herd.day_two import DayTwo


@pytest.fixture(scope="module")
def cluster(build):
    with DayTwo(build, size=1, postgresql={"parameters": {"archive_mode": "on"}}) as herd:
        herd.start(120)
        herd.do("backup", "setup", "--repo", herd.repository, "--force")
        herd.configure(**{"matriarch.backup.keep": 9})
        for kind in ("diff", "full", "full"):
            herd.add_row()
            herd.do("backup", "now", "--type", kind)
        yield herd


def labels(cluster):
    """A full backup, a differential one, and two more full ones."""
    return sorted(path.name for path in cluster.repository.glob("backup/*/2*"))


def flaws(cluster):
    return [backup["flaw"] for backup in json.loads(cluster.do("backup", "list", "--json"))["backups"]]


def calls_for(cluster, *words):
    """Of pgBackRest."""
    (log := cluster.nodes[0].directory / "calls").unlink(missing_ok=True)
    with cluster.before_pgbackrest(f'echo "$*" >> {log}'):
        cluster.do(*words)
    return log.read_text()


@contextlib.contextmanager
def overwritten(cluster, label, pattern, change, keeps_time=False):
    files = {path: (path.read_bytes(), path.stat()) for path in cluster.repository.glob(f"backup/*/{label}/{pattern}")}
    assert files and not any(flaws(cluster))
    for path, (content, status) in files.items():
        path.write_bytes(change(content))
        os.utime(path, (status.st_atime, status.st_mtime + (0 if keeps_time else 5)))
    yield
    for path, (content, status) in files.items():
        path.write_bytes(content)
    assert not any(flaws(cluster))


def zeros(content):
    return bytes(len(content))


def test_it_fetches_two_manifests_and_two_listings_however_many_backups_there_are(cluster):
    calls = calls_for(cluster, "backup", "list")
    assert re.findall(r"repo-get backup/\w+/(.*)/backup.manifest", calls) == [labels(cluster)[0], labels(cluster)[-1]]
    assert calls.count("--recurse") == 2


def test_a_file_that_has_changed_shows_at_the_next_look(cluster):
    with overwritten(cluster, labels(cluster)[2], "bundle/1", lambda content: content[:-1], keeps_time=True):
        assert flaws(cluster) == ["", "", "the repository is missing its bundle 1", ""]
    with overwritten(cluster, labels(cluster)[1], "backup.manifest*", zeros):
        assert flaws(cluster) == ["", "the repository is missing its manifest", "", ""]


def test_so_does_damage_that_no_listing_shows_in_the_oldest_and_the_newest(cluster):
    with overwritten(cluster, labels(cluster)[0], "backup.manifest*", zeros, keeps_time=True):
        assert flaws(cluster) == ["the repository is missing its manifest", f"the repository is missing its prior backup {labels(cluster)[0]}", "", ""]
    with overwritten(cluster, labels(cluster)[3], "backup.manifest*", zeros, keeps_time=True):
        assert flaws(cluster) == ["", "", "", "the repository is missing its manifest"]


def test_neither_a_restore_nor_an_expiry_relies_on_an_earlier_look(cluster):
    before = labels(cluster)
    [position] = re.findall(r'backup-lsn-stop="(.*)"', next(cluster.repository.glob(f"backup/*/{before[2]}/backup.manifest")).read_text())
    plan = "restore", "--to", position, "--beside", cluster.nodes[0].directory / "beside", "--dry-run"
    assert f"uses backup {before[2]} " in cluster.do(*plan)
    with overwritten(cluster, before[2], "backup.manifest*", zeros, keeps_time=True):
        assert f"uses backup {before[1]} " in cluster.do(*plan)
        assert flaws(cluster)[2] == "the repository is missing its manifest"
    with overwritten(cluster, before[2], "backup.manifest*", zeros, keeps_time=True):
        assert "nothing was expired" in cluster.refuses("backup", "expire", "--keep", 2, "--force")
    assert labels(cluster) == before


def test_what_it_remembers_may_be_damaged_and_lasts_a_day(cluster):
    [file] = cluster.nodes[0].directory.glob("*/whole-backups.json")
    aged = re.sub(r'(?<="found_at":)\d+', lambda found: str(int(found[0]) - 24 * 3600), file.read_text())
    for text in (aged, aged[:50]):
        file.write_text(text)
        assert calls_for(cluster, "backup", "list").count("/backup.manifest") == 4
        assert calls_for(cluster, "backup", "list").count("/backup.manifest") == 2


def test_a_plan_fetches_no_wal_file_twice(cluster):
    for _ in range(3):
        cluster.archive_a_row()
    moment = cluster.now()
    cluster.archive_a_row()
    calls = calls_for(cluster, "restore", "--to", moment, "--beside", cluster.nodes[0].directory / "beside", "--dry-run")
    fetched = re.findall(r"archive-get (\w{24}) ", calls)
    assert len(fetched) == len(set(fetched)) > 3, fetched
