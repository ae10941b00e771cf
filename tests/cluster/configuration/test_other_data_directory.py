"""The server that runs is not in the data directory of the node's file, when an agent or a step reads that anew."""
import signal

import pytest
from herd import system
from herd.cluster import Herd
from herd.writer import prepare


def edit_the_file(node):
    node.extra["postgresql"] = {"data_dir": str(node.directory / "new")}
    node.write_settings()


def move_the_directory(node):
    node.data.rename(node.directory / "moved")


@pytest.mark.parametrize("change", [edit_the_file, move_the_directory])
def test_no_second_primary_comes_of_it(build, change):
    with Herd(build) as herd:
        herd.start(90)
        old = herd.leader()
        prepare(old)
        postmaster = old.postmaster()
        change(old)
        system.send(old.agent(), signal.SIGKILL)
        herd.wait_leader(30, other_than=old)
        assert not system.is_alive(postmaster)
        assert "is not postgresql.data_dir" in old.log.read_text()
        herd.wait_healthy(90)


def test_a_standby_goes_on_once_the_edit_is_undone(build):
    with Herd(build) as herd:
        herd.start(90)
        standby = herd.replicas()[0]
        postmaster = standby.postmaster()
        edit_the_file(standby)
        system.send(standby.agent(), signal.SIGKILL)
        system.wait_until(lambda: "is not postgresql.data_dir" in standby.log.read_text(), 10, "it says why it has no agent")
        standby.extra.clear()
        standby.write_settings()
        herd.wait_healthy(60)
        assert standby.postmaster() == postmaster and not (standby.directory / "new").exists()


def test_no_step_of_an_operation_works_in_a_directory_that_only_the_file_names(build):
    with Herd(build, size=1) as herd:
        herd.start(90)
        edit_the_file(herd.leader())
        done = herd.ctl("upgrade-major", "--to", "99", "--check")
        assert done.returncode != 0 and "postgresql.data_dir has changed" in done.stdout + done.stderr
