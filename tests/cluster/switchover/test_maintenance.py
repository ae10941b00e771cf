"""Work on the cluster, or on one member, announced with a time: the others go on, and it ends by itself."""
import signal

import pytest
from herd import system
from herd.cluster import Herd
from herd.watch import Watch
from herd.writer import prepare


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, dynamic={"synchronous_mode": True}, scope="works") as cluster:
        cluster.start(90)
        prepare(cluster.leader())
        yield cluster


def test_pause_ends_in_time(herd):
    herd.ctl("pause", herd.scope, "--for", "5s", "--reason", "new switches")
    assert "new switches" in herd.ctl("status", herd.scope).stdout
    system.wait_until(lambda: "pause" not in herd.leader().status(), 30, "the pause is over")
    assert "matriarch" not in herd.leader().get("/config")[1]


def test_member_is_left_alone(herd):
    leader = herd.leader()
    member = next(node for node in herd.nodes if node is not leader)
    with Watch(herd) as watch:
        herd.ctl("maintenance", herd.scope, member.name, "on", "--reason", "new disks")
        system.wait_until(lambda: member.status().get("tags", {}).get("nosync"), 20, "it confirms no commits any more")
        system.send([member.postmaster()], signal.SIGINT)
        system.wait_until(lambda: member.status().get("state") == "stopped", 20, "its PostgreSQL is stopped")
        watch.client.wait_for_acks(200, 30)
        assert member.status()["state"] == "stopped"
        assert herd.ctl("switchover", herd.scope, "--candidate", member.name, "--force").returncode != 0
        herd.ctl("maintenance", herd.scope, member.name, "off")
        system.wait_until(member.is_streaming, 60, "it takes part again")
        watch.judge(nothing_may_be_lost=True)


def test_the_leader_hands_over_first(herd):
    refused = herd.ctl("maintenance", herd.scope, herd.leader().name, "on")
    assert refused.returncode == 1 and "switchover" in refused.stderr
