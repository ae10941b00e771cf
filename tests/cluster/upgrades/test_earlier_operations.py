"""A restore that a released program has begun is finished or taken back by this one."""
import subprocess

import pytest
from herd import system
from herd.day_two import DayTwo

pytestmark = [pytest.mark.long, pytest.mark.earlier]


@pytest.fixture(scope="module")
def earlier(request):
    programs = request.config.getoption("--earlier")[-1]
    if subprocess.check_output([f"{programs}/matriarch", "--version"], text=True).startswith("matriarch 0.1."):
        pytest.skip("the restore came with 0.2.0")
    return programs


@pytest.mark.parametrize("word", ["--finish", "--rollback"])
def test_a_paused_restore_goes_on_with_the_new_programs(build, earlier, word):
    with DayTwo(earlier, size=2, postgresql={"parameters": {"archive_mode": "on"}}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        cluster.write("SELECT pg_sleep(2)")  # the backup's end is known to the second
        then, moment, now = cluster.add_row(), cluster.now(), cluster.add_row()
        assert "down until you decide" in cluster.do("restore", "--to", moment, "--force")
        cluster.programs = system.copy_programs(build, cluster.work / "new")
        for node in cluster.nodes:
            node.programs = cluster.programs
        cluster.reboot()
        cluster.do("restore", word)
        cluster.all_have(then if word == "--finish" else now)
        cluster.do("backup", "verify")
