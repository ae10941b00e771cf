"""One backup and one restore, in short. test_backups.py has the bad days."""
import pytest
from herd import system
from herd.day_two import DayTwo

pytestmark = pytest.mark.smoke


def test_a_dropped_table_comes_back_and_the_sites_files_stay(build):
    with DayTwo(build, size=2, postgresql={"parameters": {"archive_mode": "on"}}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        for node in cluster.nodes:
            (node.data / "backup_notes.txt").write_text(node.name)
        rows = cluster.add_row()
        cluster.write("SELECT pg_create_restore_point('2 minutes before')")
        cluster.write("DROP TABLE rows")
        assert "with the last commit at" in cluster.do("restore", "--to-name", "2 minutes before", "--force", "--finish")
        cluster.all_have(rows)
        assert [(node.data / "backup_notes.txt").read_text() for node in cluster.nodes] == [node.name for node in cluster.nodes]
        system.wait_until(lambda: "to now (to about " in cluster.do("backup", "list"), 10, "the present can be restored")
