"""The synchronous record when it vanishes, and when a write of it comes late."""
import json
import signal

import pytest
from herd import system
from herd.etcd import EtcdHerd, in_base64

pytestmark = pytest.mark.long
SETTINGS = {"ttl": 6, "loop_wait": 1, "retry_timeout": 2, "synchronous_mode": True}


def lose_with_the_record(herd, *lost):
    for node in lost:
        node.kill_everything()
    herd.etcd.ctl("del", herd.path("sync"))


@pytest.mark.parametrize("mode", [True, "quorum"])
def test_who_was_outside_leads_only_by_a_failover(build, mode):
    with EtcdHerd(build, servers=1, dynamic=SETTINGS | {"synchronous_mode": mode}) as herd:
        outside = herd.nodes.pop()
        herd.start(90)
        herd.nodes.append(outside)
        outside.extra["tags"] = {"nosync": True}
        outside.start()
        lose_with_the_record(herd, herd.wait_healthy(90), herd.candidate())
        rule = "[votes-missing]" if mode == "quorum" else "[outside-sync]"
        system.wait_until(lambda: rule in outside.log.read_text(), 30, lambda: f"it stands back{herd.diagnosis}")
        assert "/sync has disappeared" in outside.log.read_text() and not outside.is_leader()
        outside.kill_everything()
        outside.log.unlink()
        outside.start()
        system.wait_until(lambda: rule in outside.log.read_text(), 30, lambda: f"so does its next agent{herd.diagnosis}")
        assert f"failover {herd.scope} --candidate {outside.name}" in herd.ctl("status", herd.scope).stdout
        herd.do("failover", herd.scope, "--candidate", outside.name, "--force")
        assert herd.wait_leader() is outside


def test_the_synchronous_standby_leads_though_another_is_preferred(build):
    with EtcdHerd(build, servers=1, dynamic=SETTINGS) as herd:
        outside = herd.nodes.pop()
        herd.start(90)
        herd.nodes.append(outside)
        outside.extra["tags"] = {"nosync": True, "failover_priority": 5}
        outside.start()
        primary, complete = herd.wait_healthy(90), herd.candidate()
        lose_with_the_record(herd, primary)
        assert herd.wait_leader() is complete
        system.wait_until(complete.postmaster_is_primary, 30, "its promotion")
        assert herd.key("sync")["leader"] == complete.name


def test_a_write_of_the_agent_before_cannot_land(build):
    with EtcdHerd(build, size=2, servers=1, dynamic=SETTINGS) as herd:
        def version():
            return herd.etcd.get(herd.path("sync"))["kvs"][0]["mod_revision"]

        herd.start(90)
        record, sent_on = herd.key("sync"), version()
        system.send(herd.leader().agent(), signal.SIGKILL)
        system.wait_until(lambda: version() != sent_on, 30, "the next agent writes the record again")
        written = version()
        herd.etcd.replace(herd.path("sync"), in_base64(json.dumps(record | {"sync_standby": "gone"})), sent_on)
        herd.wait_healthy()
        assert (herd.key("sync"), version()) == (record, written)
