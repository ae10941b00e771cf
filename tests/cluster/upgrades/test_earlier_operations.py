"""The records that a release keeps of its backups, restores and imports open in these programs. The package refuses while one is unfinished."""
import json

import pytest
from herd import system
from herd.day_two import DayTwo
from herd.earlier import before_installation, restart_with
from herd.importing import sides, start

pytestmark = [pytest.mark.long, pytest.mark.earlier]


@pytest.fixture
def with_backup(earlier):
    earlier.needs((0, 2), "`backup`")
    with DayTwo(earlier.programs, size=2, postgresql={"parameters": {"archive_mode": "on"}}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        cluster.write("SELECT pg_sleep(2)")  # the backup's end is known to the second
        yield cluster


def labels(cluster):
    return [backup["label"] for backup in json.loads(cluster.do("backup", "list", "--json"))["backups"]]


def test_backups_from_before_and_after_a_finished_restore_are_listed_and_restored(build, with_backup):
    cluster = with_backup
    then, moment, _ = cluster.add_row(), cluster.now(), cluster.add_row()
    cluster.do("restore", "--to", moment, "--force")
    cluster.do("restore", "--finish")
    cluster.all_have(then)
    before = labels(cluster)
    restart_with(cluster, build)
    cluster.all_have(then)
    assert cluster.report()["operation"] is None
    assert before and labels(cluster) == before
    assert cluster.rows_beside("--to", moment) == then


@pytest.mark.parametrize("word", ["--finish", "--rollback"])
def test_a_restore_that_waits_stops_the_package_and_opens_all_the_same(build, earlier, with_backup, word):
    cluster = with_backup
    then, moment, now = cluster.add_row(), cluster.now(), cluster.add_row()
    assert "down until you decide" in cluster.do("restore", "--to", moment, "--force")
    asked = before_installation(cluster.nodes[0])
    assert asked.returncode == 1 and ("restore --finish" if earlier.is_partner else "First install 0.4.0") in asked.stderr, asked.stderr
    cluster.programs = system.copy_programs(build, cluster.work / "new")
    for node in cluster.nodes:
        node.programs = cluster.programs
    cluster.reboot()
    shown = cluster.report()["operation"]
    is_format_1 = earlier.version < (0, 3)  # which does not tell a wait from a stop
    assert (shown["kind"], shown["state"]) == ("restore", "stopped" if is_format_1 else "waits")
    if is_format_1:
        assert "0.4.0 is the last release that can finish it" in cluster.refuses("restore", word)
        return
    cluster.do("restore", word)
    cluster.all_have(then if word == "--finish" else now)
    cluster.do("backup", "verify")
    assert before_installation(cluster.nodes[0]).returncode == 0, "an operation that has ended is in nobody's way"


def test_an_import_that_follows_stops_the_package_and_opens_all_the_same(build, earlier):
    earlier.needs((0, 4), "`import`")
    with sides(earlier.programs) as (source, target):
        start(source, target)
        asked = before_installation(target.nodes[0])
        assert asked.returncode == 1 and "import cut" in asked.stderr, asked.stderr
        restart_with(target, build)
        target.wait_healthy()
        source.ask("INSERT INTO orders (token) VALUES (7)")
        system.wait_until(lambda: target.ask("SELECT token FROM orders") == [(7,)], 60, "it still follows")
        target.do("import", "cut", "--force")
        target.do("import", "finish", "--force")
        assert target.ask("SELECT token FROM orders", user="app") == [(7,)]
