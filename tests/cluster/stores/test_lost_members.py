"""A lost member is shown until it is removed, on each of the five stores."""
import json
import time
from datetime import datetime

import pytest
from herd import system
from herd.stores import GuardedEmbedded, GuardedKubernetes, every_store

pytestmark = [pytest.mark.long, pytest.mark.stores]


def wait(herd, condition, what):
    return system.wait_until(condition, 90, lambda: f"{what}\n{herd.ctl('status').stdout}{herd.diagnosis}")


def lost(herd, *options):
    return {row["name"]: row["last_seen"] for row in herd.report(*options)["members"] if row["lost"]}


def state_on_roster(node, name):
    code, told = node.get("/matriarch/members")
    return code == 200 and json.loads(told)["roster"].get(name, {}).get("state")


def lose_a_standby(herd):
    leader, gone = herd.leader(), herd.replicas()[-1]
    wait(herd, lambda: state_on_roster(leader, gone.name) == "present", "it is on the roster")
    for name, words in ((gone.name, "is still running"), (leader.name, "it holds the leader lock"), ("n9", "is not a member")):
        refused = herd.ctl("member", "remove", name, "--force")
        assert refused.returncode == 1 and words in refused.stderr
    stopped = time.time()
    gone.stop()
    wait(herd, lambda: state_on_roster(leader, gone.name) == "lost", "it is lost")
    assert stopped - 15 < datetime.fromisoformat(lost(herd)[gone.name]).timestamp() <= time.time()
    return gone


def assert_it_is_shown(herd, gone, since):
    for way in ((), ("-d", f"http://{herd.leader().host}:{herd.leader().rest_port}")):
        assert lost(herd, *way) == since
        assert f"{gone.name}  is lost, last seen 2" in herd.ctl(*way, "why", gone.name).stdout
        if isinstance(herd, GuardedEmbedded):
            assert not herd.report(*way)["failover"]["possible"]
            assert "if one more voting member fails" in herd.ctl(*way, "status").stdout
    assert gone.name not in herd.ctl("list").stdout
    assert herd.ctl("wait", "--for", "streaming=all", "--timeout", "1s").returncode == 4


def remove(herd, gone, others):
    def slots():
        return [row for node in others for row in node.query(f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{gone.name}'")]

    planned = json.loads(herd.ctl("member", "remove", gone.name, "--dry-run", "--json").stdout)
    assert planned["removes"] == {"vote": isinstance(herd, GuardedEmbedded), "slot": True, "row": True}
    assert lost(herd) and slots()
    for words in ("was removed", "has already been removed"):
        done = herd.ctl("member", "remove", gone.name, "--force")
        assert done.returncode == 0 and words in done.stdout, done.stderr
    assert not lost(herd)
    wait(herd, lambda: not slots(), "its slots are gone")


@pytest.mark.parametrize("kind", every_store("members"))
def test_a_member_is_lost_removed_and_let_back_in(build, kind):
    with kind(build) as herd:
        herd.start(120)
        gone = lose_a_standby(herd)
        since, others = lost(herd), [node for node in herd.nodes if node is not gone]
        for node in others:
            node.kill_everything()
        for node in others:
            node.start()
        wait(herd, lambda: herd.leader() and any(node.is_streaming() for node in others), "the others are back")
        assert_it_is_shown(herd, gone, since)
        remove(herd, gone, others)

        if kind is not GuardedKubernetes:
            code, said = gone.run_to_its_end(60)
            assert code == 78 and said.count("and will not start") + said.count("and will stay stopped") == 1, said
            assert state_on_roster(herd.leader(), gone.name) == "removed"
            assert herd.ctl("member", "allow", gone.name).returncode == 0
        if kind is GuardedEmbedded:
            (gone.directory / "consensus").rename(gone.directory / "former")
        gone.start()
        leader = herd.wait_healthy(90)
        wait(herd, lambda: state_on_roster(leader, gone.name) == "present", "it is back")
