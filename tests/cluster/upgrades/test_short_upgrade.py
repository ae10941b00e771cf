"""One major upgrade of a small cluster with a past (docs/upgrading.md). test_major_upgrade*.py have the bad days."""
import pytest
from herd import system
from herd.day_two import DayTwo, fetched

pytestmark = pytest.mark.smoke

LOGICAL = {"postgresql": {"parameters": {"wal_level": "logical"}}, "slots": {"capture": {"type": "logical", "database": "postgres", "plugin": "test_decoding"}}}
CHANGES = "SELECT data FROM pg_logical_slot_get_changes('capture', NULL, NULL) WHERE data ~ '^table'"


def inodes_of_the_table(cluster):
    [(path,)] = cluster.leader().query("SELECT pg_relation_filepath('rows')")
    return [(node.data / path).stat().st_ino for node in cluster.nodes]


def test_rows_slots_and_the_files_of_the_site_outlast_an_upgrade(build):
    with DayTwo(build, size=2, **LOGICAL) as cluster:
        cluster.start()
        primary = cluster.leader()
        system.wait_until(lambda: primary.query("SELECT FROM pg_replication_slots WHERE slot_name = 'capture'"), 20, "the slot is made")
        cluster.write("CREATE UNLOGGED TABLE staging AS SELECT generate_series(1, 500) AS number")
        rows = cluster.add_row()
        cluster.all_have(rows)
        primary.query(CHANGES)
        notes = [node.data / "pg_audit" for node in cluster.nodes]
        for note in notes:
            note.write_text(str(note))
        before = [note.stat() for note in notes]
        cluster.wait_healthy()
        files = inodes_of_the_table(cluster)

        cluster.do("upgrade-major", "--to", 17, "--bin-dir", fetched(17), "--force")

        cluster.all_have(rows, 17)
        assert inodes_of_the_table(cluster) == files, "no member copies data, so the stop does not grow with its size"
        assert primary.query("SELECT count(*) FROM staging") == [(500,)]
        cluster.add_row()
        assert primary.query(CHANGES) == [("table public.rows: INSERT: number[integer]:0",)]
        assert [(note.read_text(), note.stat().st_ino, note.stat().st_uid) for note in notes] == [
            (str(note), was.st_ino, was.st_uid) for note, was in zip(notes, before)]
        assert not list(cluster.work.glob("n?/data.operation")) + list(cluster.work.glob("n?/data/pg_wal/matriarch.[fn]*"))
