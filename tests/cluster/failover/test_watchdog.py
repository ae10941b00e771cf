"""The machine's watchdog, tied to the lease. The kernels of test machines have none: a pipe stands for the device, and whoever reads it for
the hardware. It takes the bytes of the driver's protocol and resets "the machine" when they stop coming."""
import signal
import time

import pytest
from herd import system
from herd.cluster import Herd
from herd.watch import Watch
from herd.watchdog import StandInDevice
from herd.writer import prepare, two_writers

TTL_S, BITES_AFTER_S = 4, 2  # safety_margin -1: half of the lease


class GuardedHerd(Herd):
    """Every machine has a device that its node must have to lead."""

    def __init__(self, build, mode, without=()):
        super().__init__(build, dynamic={"ttl": TTL_S, "loop_wait": 1, "retry_timeout": 1, "synchronous_mode": False}, scope="watchdog",
                         fsync="off")  # a server inside an fsync outlives its kill, and then the device is right to bite
        self.devices = {node.name: StandInDevice(node) for node in self.nodes if node.name not in without}
        for node in self.nodes:
            node.extra = {"watchdog": {"mode": mode, "device": str(node.directory / "watchdog"), "driver": "testing", "safety_margin": -1}}
        for device in self.devices.values():
            device.start()

    def clean_up(self, kind, error, trace):
        for device in self.devices.values():
            device.stopping.set()
            device.join(5)
        super().clean_up(kind, error, trace)

    def armed(self):
        return {name for name, device in self.devices.items() if device.is_armed}


def freeze_matriarch(node):
    """Whoever could fence PostgreSQL, and not PostgreSQL."""
    pids = [pid for pid in node.family() if "matriarch" in system.command_line(pid).split(" ")[0]]
    assert len(pids) >= 3, pids
    system.send(pids, signal.SIGSTOP)
    return pids


@pytest.fixture(scope="module")
def herd(build):
    with GuardedHerd(build, "required") as cluster:
        cluster.start(90)
        prepare(cluster.leader())
        yield cluster


def test_it_is_armed_where_writes_are_taken(herd):
    leader = herd.leader()
    assert herd.armed() == {leader.name}
    pings = herd.devices[leader.name].pings
    system.wait_until(lambda: herd.devices[leader.name].pings > pings + 3, 10, "it is kept alive")


def test_watchdog_after_handover(herd):
    for _ in range(2):
        leader, target = herd.leader(), herd.candidate()
        done = herd.ctl("switchover", herd.scope, "--leader", leader.name, "--candidate", target.name, "--force", timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
        herd.wait_healthy(60)
        system.wait_until(lambda: herd.armed() == {target.name}, 10, lambda: f"only {target.name}'s is armed, not {herd.armed()}")
    time.sleep(3 * BITES_AFTER_S)
    assert not any(device.bites for device in herd.devices.values())


def test_it_sleeps_in_pause(herd):
    assert herd.ctl("pause", herd.scope, "--wait").returncode == 0
    system.wait_until(lambda: not herd.armed(), 10, "none is armed")
    assert herd.ctl("resume", herd.scope, "--wait").returncode == 0
    system.wait_until(lambda: herd.armed() == {herd.leader().name}, 10, "the leader's is armed again")


def test_watchdog_without_store(herd):
    leader = herd.leader()
    stores = [pid for node in herd.replicas() for pid in node.store()]
    system.send(stores, signal.SIGSTOP)
    try:
        system.wait_until(lambda: not herd.armed(), 10, "none is armed")
        assert not herd.devices[leader.name].bites and not leader.postmaster_is_primary()
    finally:
        system.send(stores, signal.SIGCONT)
    herd.wait_healthy(60)


def test_it_resets_a_machine_on_which_nobody_is_left_to_fence(herd):
    leader = herd.leader()
    device = herd.devices[leader.name]
    with Watch(herd) as watch:
        freeze_matriarch(leader)
        system.wait_until(lambda: device.bites, 10, "the device resets the machine")
        herd.wait_leader(30, other_than=leader)
        leader.start()
        watch.judge()


def test_without_it_there_would_be_two_primaries(build):
    """The culprit that the test above must be able to see."""
    with GuardedHerd(build, "off") as herd:
        herd.start(90)
        prepare(herd.leader())
        leader = herd.leader()
        with Watch(herd) as watch:
            frozen = freeze_matriarch(leader)
            herd.wait_leader(30, other_than=leader, without=leader)
            watch.client.wait_for_acks(200, 30)
            time.sleep(2)
            system.send(reversed(frozen), signal.SIGCONT)
            watch.heal()
        assert two_writers(watch.writers) != []


def test_nobody_leads_without_the_device_that_is_required(build):
    with GuardedHerd(build, "required", without=("n1",)) as herd:
        others = [node for node in herd.nodes if node.name != "n1"]
        for node in herd.nodes:
            node.start()
        herd.wait_leader(60)
        if herd.nodes[0].process.poll() is not None:  # it began a cluster, found out that it may not lead it, and ended
            herd.nodes[0].start()
        herd.wait_healthy(90)
        prepare(herd.leader())
        for node in others:
            node.kill_everything()
        system.wait_until(lambda: not herd.armed(), 10, "the device of the dead leader has run out")  # or it would reset the next life
        others[0].start()  # the store has its majority again; this one may lead, n1 may not
        system.wait_until(lambda: others[0].get("/primary")[0] == 200, 60, lambda: f"{others[0].name} is the primary{herd.diagnosis}")
        assert herd.wait_healthy(90) is others[0]
        refused = herd.ctl("switchover", herd.scope, "--candidate", "n1", "--force", timeout=60)
        assert refused.returncode != 0 and "no good candidates have been found" in refused.stdout
        assert herd.nodes[0].status()["watchdog_failed"]
