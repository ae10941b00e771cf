"""A standby loses files of its data directory while it runs."""
import json
import os
import signal
import time

import pytest
from herd import system
from herd.cluster import Herd

pytestmark = pytest.mark.long


@pytest.fixture
def herd(build):
    with Herd(build) as cluster:
        cluster.start()
        yield cluster


def test_without_pg_control_it_can_be_copied_anew(herd):
    standby = herd.replicas()[0]
    postmaster = standby.postmaster()
    (standby.data / "global/pg_control").unlink()
    os.kill(postmaster, signal.SIGKILL)
    system.wait_until(lambda: "pg_controldata" in standby.log.read_text(), 20, "the agent misses the file")
    time.sleep(2)
    herd.do("reinit", herd.scope, standby.name, "--force")
    herd.wait_healthy()
    assert standby.log.read_text().count("WARNING: pg_controldata") == 1


def test_with_disk_trouble_in_a_pause_it_leaves_the_store_in_peace(herd):
    def revision():
        return json.loads(herd.ctl("store", "status", "--json").stdout)["revision"]
    standby = herd.replicas()[0]
    assert herd.ctl("pause", "--wait").returncode == 0
    (standby.data / "PG_VERSION").unlink()
    system.wait_until(lambda: "disk_trouble" in standby.status()["matriarch"], 40, "the agent misses the file")
    before = revision()
    time.sleep(5)
    assert revision() - before < 20  # it once wrote its key twenty times a second
