"""Nothing that a replica method has started writes into the data directory after the method was given up."""
import signal

import pytest
from herd import disk, system
from herd.etcd import EtcdHerd

# Its child has a session of its own, no parent and no environment, and ignores SIGTERM.
METHOD = """#!/bin/sh
[ -e {pid} ] && exit 1
( trap '' TERM; env -i setsid sleep 600 & echo $! > {pid}.new; mv {pid}.new {pid} )
{rest}
"""


@pytest.mark.parametrize("end", ["cancelled", "failed", "agent killed", "agent and guardian killed"])
def test_its_descendants_have_ended_before_the_next_copy(build, end):
    with EtcdHerd(build, servers=1, size=2, dynamic={"synchronous_mode": False, "ttl": 10, "retry_timeout": 3}, bare=True) as herd:
        first, last = herd.nodes
        method, pid = last.directory / "restore", last.directory / "pid"
        method.write_text(METHOD.format(pid=pid, rest="exit 1" if end == "failed" else "sleep 600"))
        method.chmod(0o755)
        last.extra = {"postgresql": {"create_replica_methods": ["nightly", "basebackup"], "nightly": {"command": str(method), "no_params": True}}}
        first.start()
        herd.wait_healthy(90)
        last.start()
        system.wait_until(pid.exists, 60, "the method runs")
        writer = int(pid.read_text())
        try:
            if end == "cancelled":
                system.wait_until(lambda: last.name in herd.do("list"), 30, "it is a member")
                herd.do("reinit", herd.scope, last.name, "--force", "--from-leader")
            elif end == "agent killed":
                system.send(last.agent(), signal.SIGKILL)
            elif end == "agent and guardian killed":
                system.send([last.guardian(), *last.agent()], signal.SIGKILL)
                last.process.wait(10)
                last.start()
            system.wait_until((last.data / "PG_VERSION").exists, 90, lambda: f"it is copied{herd.diagnosis}")
            assert not system.is_alive(writer)
        finally:
            if "sleep" in system.command_line(writer):
                system.send([writer], signal.SIGKILL)
        herd.wait_healthy(90)


@pytest.mark.skipif(not disk.is_possible(), reason="needs root and loop devices")
def test_a_descendant_that_survives_the_kill_is_named_and_awaited(build):
    with EtcdHerd(build, servers=1, size=2, dynamic={"synchronous_mode": False, "ttl": 10, "retry_timeout": 3}, bare=True) as herd:
        first, last = herd.nodes
        first.start()
        herd.wait_healthy(90)
        system.check("truncate", "-s", "16M", herd.work / "image")
        with disk.file_system(herd.work / "image", herd.work / "slow") as slow:
            method = last.directory / "restore"
            method.write_text(f"#!/bin/sh\nsetsid touch {system.owned_directory(slow / 'own')}/file &\nsleep 1\nexit 1\n")
            method.chmod(0o755)
            last.extra = {"postgresql": {"create_replica_methods": ["nightly", "basebackup"], "nightly": {"command": str(method), "no_params": True}}}
            with disk.hanging(slow):  # no signal ends a wait for a frozen file system
                last.start()
                system.wait_until(lambda: "touch (pid" in herd.ctl("status").stdout, 60, lambda: herd.ctl("status").stdout)
                assert not (last.data / "PG_VERSION").exists()
            herd.wait_healthy(90)
