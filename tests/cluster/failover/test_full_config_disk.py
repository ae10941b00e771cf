"""config_dir is on a disk of its own, as /etc is in Debian's layout, and that disk fills up."""
import os
import shutil
import subprocess

import pytest
from herd import disk, system
from herd.cluster import Herd

pytestmark = pytest.mark.skipif(not disk.is_possible(), reason="needs root and loop devices")


def test_commits_continue_when_synchronous_standbys_are_lost(build):
    with Herd(build, dynamic={"synchronous_mode": True}, bare=True) as herd:
        primary = herd.nodes[0]
        for node in herd.nodes[1:]:
            node.extra = {"tags": {"nofailover": True}}
        herd.start(90)
        primary.query("CREATE TABLE rows (id int)")
        system.check("truncate", "-s", "16M", herd.work / "etc.image")
        with disk.file_system(herd.work / "etc.image", herd.work / "etc") as root:
            etc = system.owned_directory(root / "postgresql")
            for file in primary.data.glob("p*.conf"):
                os.chown(shutil.copy(file, etc), etc.stat().st_uid, -1)
            primary.stop()
            primary.extra = {"postgresql": {"config_dir": str(etc)}}
            primary.start()
            herd.wait_healthy(90)
            # By root, which also takes the reserved blocks: no space that the node frees is the node's.
            subprocess.run(["sh", "-c", 'for size in 1M 1k; do dd if=/dev/zero of="$0/$size" bs=$size; sync -f "$0"; done', root], capture_output=True)
            system.wait_until(lambda: str(etc) in herd.causes().get("disk_trouble", {}).get("text", ""), 30, "status names the disk")
            for _ in range(2):
                lost = herd.candidate()
                lost.kill_everything()
                system.wait_until(lambda: lost.name not in primary.query("SHOW synchronous_standby_names")[0][0], 60,
                                  lambda: f"commits no longer wait for {lost.name}{herd.diagnosis}")
                primary.query("INSERT INTO rows VALUES (1)")
                lost.start()
                herd.wait_healthy(90)
            primary.destroy()
