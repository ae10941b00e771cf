"""`matriarch.vip`: the address follows the lease, whatever becomes of the programs."""
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
from herd import system
from herd.cluster import Herd
from herd.marks import needs_root
from herd.network import ip
from herd.routers import RIGHTS, Client, VirtualIp, writes_to_an_old_primary
from herd.writer import lost_writes, prepare

pytestmark = needs_root

CAP_NET_ADMIN, CAP_NET_RAW = 12, 13


class Removal(threading.Thread):
    """Looks, until the address has left a node, whether another has it too, and whether this one could write then."""

    def __init__(self, way, node):
        super().__init__(daemon=True)
        self.way, self.node, self.shared, self.shared_by_a_primary = way, node, False, False
        self.postmaster = node.postmaster()

    def run(self):
        while True:
            elsewhere = any(other is not self.node for other in self.way.holders())
            if self.node not in self.way.holders():
                return
            self.shared |= elsewhere
            self.shared_by_a_primary |= elsewhere and system.is_alive(self.postmaster)


@pytest.fixture(scope="module")
def way(build):
    with Herd(build, dynamic={"synchronous_mode": True}, scope="vip", networked=True, capabilities=RIGHTS) as herd:
        address = VirtualIp(herd, f"{herd.network.prefix}.100", 24)
        herd.start(90)
        prepare(herd.leader())
        yield address


def switch_over(node):
    assert node.herd.ctl("switchover", "--force").returncode == 0
    return lambda: None


def freeze_agent(node):
    agent = node.agent()
    system.send(agent, signal.SIGSTOP)
    return lambda: system.send(agent, signal.SIGCONT)


def cut(node):
    node.place.cut()
    return node.place.mend


def stop(node):
    node.stop()
    return node.start


def kill_guardian(node):
    node.process.kill()
    node.process.wait(10)
    return node.start


def kill_node(node):
    node.kill_everything()
    return node.start


@pytest.mark.parametrize("fault", [freeze_agent, *(pytest.param(one, marks=pytest.mark.long) for one in (switch_over, cut, stop, kill_guardian, kill_node))])
def test_the_address_follows_the_lease(way, fault):
    herd = way.herd
    leader = herd.wait_healthy(90)
    way.wait_for_holder(leader)
    removal = Removal(way, leader)
    with Client(way, first_id=time.monotonic_ns(), pause_s=0.01) as client:
        client.wait_for_acks(50, 30)
        removal.start()
        at = time.monotonic()
        make_good = fault(leader)
        try:
            way.wait_for_holder(herd.wait_leader(30, other_than=leader, without=leader))
            client.wait_for_acks(50, 10)  # sooner than the neighbour's cache forgets by itself
            removal.join(10)
        finally:
            make_good()
    print(f"| matriarch.vip | {fault.__name__} | {client.gap_after(at):.1f} s | {client.failed} |")
    assert not removal.is_alive() and not removal.shared_by_a_primary
    assert not removal.shared or fault in (kill_guardian, kill_node), "only without a guardian it is left to the kernel"
    assert writes_to_an_old_primary([client], []) == []
    assert lost_writes([client], herd.wait_healthy(90)) == []


@pytest.mark.parametrize("fault", [stop, pytest.param(kill_node, marks=pytest.mark.long)])
def test_the_hosts_own_address_stays_when_the_virtual_one_came_first(way, fault):
    """As after a DHCP client has set the host's address anew. The guardian removes ours, or else the kernel."""
    leader = way.herd.wait_healthy(90)
    way.wait_for_holder(leader)
    there, own = ["ip", "-n", leader.place.name], f"{leader.host}/24"
    subprocess.run([*there, "-batch", "-"], text=True, check=True,
                   input=f"address del {own} dev eth0\naddress replace {way.host}/24 dev eth0 valid_lft 3 preferred_lft 3\naddress add {own} dev eth0\n")
    assert own in system.run([*there, "address", "show", "secondary"]).stdout
    make_good = fault(leader)
    system.wait_until(lambda: leader not in way.holders(), 10, "the virtual IP has gone")
    assert own in system.run([*there, "address"]).stdout
    make_good()


def test_status_names_an_address_that_was_left_on_a_standby(way):
    way.herd.wait_healthy(90)  # a node that finds the address at its start refuses to run
    herd, standby = way.herd, way.herd.replicas()[0]
    address = standby.extra["matriarch"]["vip"]["address"]
    ip("-n", standby.place.name, "address", "add", address, "dev", "eth0")
    system.wait_until(lambda: f"on {standby.name}: ip address del {address} dev eth0" in herd.ctl("status").stdout, 10, "it is named")
    ip("-n", standby.place.name, "address", "del", address, "dev", "eth0")
    system.wait_until(lambda: herd.ctl("status").returncode == 0, 20, lambda: herd.ctl("status").stdout)


def test_only_the_guardian_may_change_the_network(way):
    leader = way.herd.wait_healthy(90)

    def may(pid):
        permitted = int(re.search(r"CapPrm:\s*(\w+)", Path(f"/proc/{pid}/status").read_text())[1], 16)
        return permitted & (1 << CAP_NET_ADMIN | 1 << CAP_NET_RAW) != 0
    assert [pid for pid in (leader.guardian(), *leader.agent(), *leader.store(), leader.postmaster()) if may(pid)] == [leader.guardian()]


@pytest.mark.long
def test_the_address_stays_while_the_programs_are_replaced(way):
    leader = way.herd.wait_healthy(90)
    way.wait_for_holder(leader)
    monitor = subprocess.Popen(["ip", "-n", leader.place.name, "-o", "monitor", "address"], stdout=subprocess.PIPE, text=True)
    with Client(way, first_id=time.monotonic_ns(), pause_s=0.01) as client:
        client.wait_for_acks(20, 30)
        leader.process.send_signal(signal.SIGUSR2)
        system.wait_until(lambda: "re-executed" in leader.tail(), 10, "the guardian is replaced")
        system.send(leader.agent(), signal.SIGKILL)
        client.wait_for_acks(500, 30)  # longer than the address lasts unless it is renewed
    monitor.kill()
    changes = monitor.communicate()[0]
    assert way.host in changes and "Deleted" not in changes
    assert client.errors == []


def test_a_node_that_could_not_hold_it_says_why(way):
    herd = way.herd
    herd.wait_healthy(90)
    node = next(node for node in herd.replicas() if node is not herd.candidate())
    node.stop()
    own = node.extra["matriarch"]
    good, prefix = own["vip"], node.prefix
    for change, words in (({"interface": "eth7"}, "no interface eth7"), ({"address": f"{node.host}/24"}, "already"), ({"address": way.host}, "with a prefix length")):
        own["vip"] = good | change
        code, said = node.run_to_its_end()
        assert code == 1 and words in said, said
    own["vip"], node.prefix = good, [*node.place.command_prefix, *system.unprivileged()]
    assert "AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW" in node.run_to_its_end()[1]
    node.prefix = prefix
    node.start()


@pytest.mark.long
@pytest.mark.long
def test_who_waits_at_the_former_holder_is_told(way):
    """As a client in its login, whose server can send nothing once the address is gone."""
    leader = way.herd.wait_healthy(90)
    way.wait_for_holder(leader)
    listen = f"import socket, time; s = socket.create_server(('{way.host}', 7777), family=socket.getaddrinfo('{way.host}', 0)[0][0]); print(flush=True); time.sleep(60)"
    with subprocess.Popen([*leader.place.command_prefix, sys.executable, "-c", listen], stdout=subprocess.PIPE) as silent:
        try:
            silent.stdout.readline()
            with socket.create_connection((way.host, 7777), timeout=3) as waiting:
                switch_over(leader)
                with pytest.raises(ConnectionResetError):
                    waiting.recv(1)
        finally:
            silent.kill()


def test_ipv6(way):
    """The last one here: it leaves the herd with another address."""
    herd = way.herd
    if not socket.has_dualstack_ipv6():
        pytest.skip("this kernel has no IPv6")
    ip("address", "add", "fd17::fe/64", "dev", herd.network.bridge, "nodad")
    herd.wait_healthy(90)
    for node in (herd.leader(), *herd.replicas()):
        node.kill_everything()
        ip("-n", node.place.name, "address", "add", f"fd17::{node.index}/64", "dev", "eth0", "nodad")
    address = VirtualIp(herd, "fd17::100", 64)
    herd.start(90)
    test_the_address_follows_the_lease(address, switch_over)
    test_who_waits_at_the_former_holder_is_told(address)
