"""Whatever replaces a member's data leaves the site's files alone, in every directory that the member uses.

MATRIARCH_SEED repeats a run. Each node has a mount namespace, in which the tablespace's path leads to its own disk.
"""
import contextlib
import os
import random
import shlex
import signal

import pytest
from herd import system
from herd.by_hand import psql
from herd.day_two import DayTwo
from herd.marks import needs_root

pytestmark = needs_root
SEED = int(os.environ.get("MATRIARCH_SEED", random.randrange(10**6)))
NAMES = ["dump.sql", "lost and found", ".hidden", "PG_15_copy", "PG_11_201809051", "clone", "ünï", "a=b", "pg_notes",
         "000000010000000000000001.gz", "before-restore-1", "data.clone", "base.old", "it's"]


class Scattered:
    def __init__(self, places, dice):
        self.files = {}
        for place in places:
            for name in dice.sample(NAMES, 7):
                file = place / name
                if dice.random() < 0.5:
                    if dice.random() < 0.5:
                        system.owned_directory(file)
                    else:
                        file.mkdir()  # root's
                    file /= dice.choice(NAMES)
                file.write_text(f"{dice.random()}\n" * dice.choice([1, 70_000]))
                self.files[file] = self.facts(file)

    @staticmethod
    def facts(file):
        return (file.read_bytes(), file.stat().st_uid, file.stat().st_mode) if file.exists() else None

    def check(self, after):
        changed = [str(file) for file, facts in self.files.items() if self.facts(file) != facts]
        assert not changed, f"seed {SEED}, after {after}"


@contextlib.contextmanager
def cluster_with_disks(build, layout):
    with DayTwo(build, size=2, postgresql={"use_pg_rewind": True, "parameters": {"archive_mode": "on"}}) as cluster:
        location = system.owned_directory(cluster.work / "fast")
        for node in cluster.nodes:
            node.disk = system.owned_directory(node.directory / "disk")
            mounts = [(node.disk, location)]
            if layout == "mounted":
                mounts.append((system.owned_directory(node.data), node.data))
                node.data.chmod(0o700)
            script = "".join(f"mount --bind {shlex.quote(str(what))} {where} && " for what, where in mounts)
            node.prefix[:0] = ["unshare", "--mount", "sh", "-c", script + 'exec "$@"', "-"]
        cluster.start()
        psql(cluster.leader(), f"CREATE TABLESPACE fast LOCATION '{location}'", "ALTER TABLE rows SET TABLESPACE fast")
        cluster.all_have(1000)
        yield cluster


def link_wal(node):
    node.stop()
    (node.data / "pg_wal").symlink_to((node.data / "pg_wal").rename(node.directory / "wal"))
    node.start()


def fail_over_with_a_lost_row(cluster):
    former, [standby] = cluster.leader(), cluster.replicas()
    system.wait_until(lambda: psql(former, "SELECT sync_state FROM pg_stat_replication") == "sync", 30, "it is synchronous")
    os.kill(psql(former, "SELECT pid FROM pg_stat_replication"), signal.SIGSTOP)
    psql(former, "SET synchronous_commit = local", "CREATE TABLE only_here AS SELECT 'a row that is lost'::text")
    former.kill_everything()
    former.start()
    return former, standby


@pytest.mark.parametrize("layout", ["plain", "linked", "mounted"])
def test_each_way_to_replace_data_leaves_them(build, layout):
    dice = random.Random(f"{SEED} {layout}")
    with cluster_with_disks(build, layout) as cluster:
        for node in cluster.nodes if layout == "linked" else []:
            link_wal(node)
            cluster.wait_healthy()
        places = [place for node in cluster.nodes for place in (node.directory, node.data, node.data / "pg_wal", node.disk)]
        scattered = Scattered(places, dice)
        rules = {}
        for node in cluster.nodes:
            with (node.data / "pg_ident.conf").open("a") as file:
                file.write(f"# of {node.name}\n")
            rules[node] = (node.data / "pg_ident.conf").read_text()

        def check(after):
            cluster.all_have(cluster.add_row())
            scattered.check(after)
            assert rules == {node: (node.data / "pg_ident.conf").read_text() for node in cluster.nodes}
            assert not [left for place in places for left in place.glob(".matriarch*")]
            assert [(node.data / "pg_wal").is_symlink() for node in cluster.nodes] == [layout == "linked"] * 2

        former, _ = fail_over_with_a_lost_row(cluster)
        system.wait_until(lambda: "was rewound" in cluster.ctl("events").stdout, 90, former.tail)
        check("a rewind")
        [kept] = former.data.glob("pgsql_tmp.matriarch.kept/wal-*")
        assert str(kept) in cluster.do("events")
        assert any(b"a row that is lost" in file.read_bytes() for file in kept.iterdir())

        cluster.do("reinit", cluster.scope, former.name, "--force", "--wait")
        check("a copy")
        assert kept.exists()

        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        cluster.do("reinit", cluster.scope, cluster.replicas()[0].name, "--force", "--wait")
        check("a copy from the repository")
        if layout == "mounted":
            return  # `restore` refuses there
        for ending in "--rollback", "--finish":
            cluster.write("SELECT pg_create_restore_point('then')")
            cluster.do("restore", "--to-name", "then", "--force")
            cluster.do("restore", ending)
            check(f"restore {ending}")


def test_a_copy_that_was_cut_short_leaves_nothing_that_a_later_one_could_meet(build):
    with cluster_with_disks(build, "plain") as cluster:
        primary, [standby] = cluster.leader(), cluster.replicas()
        cluster.write("CREATE TABLE large TABLESPACE fast AS SELECT generate_series(1, 300000)")
        cluster.do("edit-config", "--force", "-s", "postgresql.basebackup={max-rate: 2M}")
        cluster.do("reinit", cluster.scope, standby.name, "--force", "--no-wait")
        system.wait_until(lambda: list(standby.disk.glob(".matriarch-work/PG_*/*")), 30, "the copy is under way")
        standby.kill_everything()
        standby.start()
        cluster.all_have(cluster.add_row())
        assert not [*standby.data.glob(".clone"), *standby.data.rglob(".matriarch*"), *standby.disk.glob(".matriarch*")]

        for name in ".clone", ".matriarch-work":  # as at a source that has not tidied up
            system.owned_directory(system.owned_directory(primary.data / name) / "pg_tblspc")
        cluster.do("edit-config", "--force", "-s", "postgresql.basebackup=null")
        cluster.do("reinit", cluster.scope, standby.name, "--force", "--wait")
        cluster.all_have(cluster.add_row())
