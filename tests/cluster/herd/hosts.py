"""Test clusters of Matriarch or Patroni on any store, whose hosts can be killed, cut off and brought back.

    with STORES["consul"](build, dynamic=takeover_settings(), bare=True) as herd:
        herd.start()
        primary = herd.wait_ready()
        with Client(herd.nodes) as client:
            client.wait_for_acks(20)
            at = herd.cut_off(primary)
            successor = client.wait_for_acks(20, other_than=primary)
            print(client.gap_after(at))
            assert not client.lost(successor)
        herd.bring_back(primary)

Without `bare` a host that is cut off still reaches the archive, which can hide a lost commit.
"""
import compileall
import contextlib
import json
import os
import re
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from . import system, web
from .cluster import Herd
from .consul import ConsulHerd
from .etcd import EtcdHerd
from .kubernetes import KubernetesHerd
from .network import Network, enter
from .patroni import SiteNode, install
from .writer import prepare
from .zookeeper import ZooKeeperHerd

DYNAMIC = {"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "synchronous_mode": True}  # Patroni's default times


def takeover_settings(after_s: float = 0.3) -> dict[str, Any]:
    """Dynamic configuration for one take-over after another."""
    return {"matriarch": {"failover": {"takeover": True, "takeover_after": after_s, "backoff_after": 0}}}


class OwnPorts:
    """For a cluster with addresses of its own, which needs none of PortPool's few ranges."""

    last = 15000

    def take(self) -> int:
        self.last += 1
        return self.last


class Hosts(Herd):
    """`runs` is "matriarch" or "patroni". An external store has one server, which no fault of a host touches.

    `networked` needs root, and a process can have one such cluster at a time. Without `ends_quiet` the logs are not judged at the end.
    """

    def __init__(self, build: Path | str, size: int = 3, dynamic: dict[str, Any] | None = None, runs: str = "matriarch", networked: bool = True,
                 ends_quiet: bool = True, capabilities: tuple[str, ...] = (), **options: Any) -> None:
        super().__init__(build, size=0, dynamic=DYNAMIC | (dynamic or {}), **options)
        self.runs, self.ends_quiet, self.python_environment = runs, ends_quiet, dict(os.environ)
        if networked:
            self.network = Network(size)
            self.store_host, self.ports = f"{self.network.prefix}.254", OwnPorts()
        if runs == "patroni":
            install(self)
            compileall.compile_dir(self.python_environment["PYTHONPATH"], quiet=1)  # as its installation does: or each start would pay for it
        places = self.network.places if networked else [None] * size
        self.nodes = [SiteNode(self, index + 1, runs, place=place, capabilities=capabilities) for index, place in enumerate(places)]

    def assert_quiet_if_settled(self) -> None:
        if self.ends_quiet:
            super().assert_quiet_if_settled()

    def start(self, deadline_s: float = 180) -> None:
        """Also makes the table that a Client writes to."""
        for node in self.nodes:
            node.start()
        prepare(self.wait_ready(deadline_s))

    def store_is_settled(self, primary: SiteNode) -> bool:
        return True

    def awaited(self) -> str | None:
        """What must still come true before the next fault."""
        if not self.is_healthy() or (primary := self.leader()) is None:
            return "one primary, and every standby streams"
        if self.dynamic["synchronous_mode"] == "quorum" and sum(member["role"] == "quorum_standby" for member in primary.members()) < len(self.replicas()):
            return "every standby is in the quorum"
        if self.dynamic.get("matriarch", {}).get("failover", {}).get("takeover") and not self.offers_takeover():
            return "the primary offers a take-over, and the standbys are complete"
        return None if self.store_is_settled(primary) else "the store's leader is in its place"

    def wait_ready(self, deadline_s: float = 180) -> SiteNode:
        """Returns the primary. Asks seldom, since another cluster may be measured meanwhile."""
        system.wait_until(lambda: not self.awaited(), deadline_s, lambda: f"{self.awaited()}{self.diagnosis}", 1 if self.runs == "patroni" else 0.1)
        return self.wait_leader()

    # ---- faults: each returns the moment before it, on the monotonic clock ----

    def kill(self, node: SiteNode) -> float:
        """All processes of the host. Its kernel still answers."""
        at = time.monotonic()
        node.kill_everything()
        return at

    def cut_off(self, node: SiteNode) -> float:
        """Its processes run on, and all packets are dropped silently."""
        at = time.monotonic()
        node.place.cut()
        return at

    def switch_over(self, primary: SiteNode) -> float:
        """By the REST API, so that no tool's start competes for the processors."""
        body = json.dumps({"leader": primary.name, "candidate": self.candidate().name}).encode()
        request, at = urllib.request.Request(primary.url("/switchover"), body, {"Content-Type": "application/json"}), time.monotonic()
        try:
            urllib.request.urlopen(request, timeout=120, context=primary.trust).close()
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"the switchover failed with {error.code}: {error.read().decode()}") from None
        return at

    def bring_back(self, node: SiteNode) -> None:
        """Undoes kill() and cut_off()."""
        if node.place and node.place.is_cut:
            node.place.mend()
        if node.process is None:
            node.start()


class EmbeddedHosts(Hosts):
    awaits_store_leader = True
    moves_store_leader = False  # by itself it may take half a minute after a member's return

    def make_store_leader(self, node: SiteNode) -> None:
        def ask() -> None:
            if node.place:
                enter(node.place.namespace)  # the client port is on its loopback
            with contextlib.suppress(OSError):  # it is asked again until it leads
                urllib.request.urlopen(f"http://127.0.0.1:{node.store_port}/matriarch/store/transfer", json.dumps({"member": node.name}).encode(), 5).close()

        with ThreadPoolExecutor(1) as thread:
            thread.submit(ask).result()

    def store_is_settled(self, primary: SiteNode) -> bool:
        """Raft's leadership has followed the primary, so a fault takes both."""
        if not self.awaits_store_leader:
            return True
        log = primary.log.read_text(errors="replace")
        leads = re.findall(r"(\w+) leads Raft in term", log)[-1] in (primary.name, *re.findall(r"store node \w+ \(id (\w+)\)", log))
        if self.moves_store_leader and not leads:
            self.make_store_leader(primary)
        return leads


class EtcdHosts(EtcdHerd, Hosts):
    def __init__(self, build: Path | str, servers: int = 1, **options: Any) -> None:
        super().__init__(build, servers=servers, **options)


class EtcdOnHosts(EtcdHosts):
    """Each host has a member of etcd, which shares its faults. wait_ready() moves etcd's leader to a standby's host."""

    leads_beside_primary = False

    def __init__(self, build: Path | str, size: int = 3, **options: Any) -> None:
        super().__init__(build, servers=size, size=size, **options)
        self.members = dict(zip(self.nodes, self.etcd.servers))
        for node, server in self.members.items():
            server.host, server.prefix = node.host, node.prefix
            server.options = ["--pre-vote"]  # the default since etcd 3.5: a member that returns forces no election

    def ask_member(self, node: SiteNode, call: str, **body: str) -> Any:
        return web.post(f"http://{self.members[node].endpoint}/v3/maintenance/{call}", body)

    def store_is_settled(self, primary: SiteNode) -> bool:
        try:
            statuses = {node: self.ask_member(node, "status") for node in self.nodes if node.is_in_sight}
            ids = {node: status["header"]["member_id"] for node, status in statuses.items()}
            leader = next((node for node in ids if all(status.get("leader") == ids[node] for status in statuses.values())), None)
            wanted = [node for node in ids if (node is primary) == self.leads_beside_primary]
            if leader and leader not in wanted:
                self.ask_member(leader, "transfer-leadership", targetID=ids[wanted[0]])
            return leader in wanted
        except OSError:
            return False

    def kill(self, node: SiteNode) -> float:
        at = time.monotonic()
        self.members[node].freeze()
        node.kill_everything()
        self.members[node].kill()
        return at

    def bring_back(self, node: SiteNode) -> None:
        if self.members[node].process is None:
            self.members[node].spawn(self.etcd.servers, self.etcd.options)
        super().bring_back(node)


class EtcdLeaderOnPrimary(EtcdOnHosts):
    """The worse case: etcd loses its leader with the primary."""

    leads_beside_primary = True


class ConsulHosts(ConsulHerd, Hosts):
    pass


class ZooKeeperHosts(ZooKeeperHerd, Hosts):
    pass


class KubernetesHosts(KubernetesHerd, Hosts):
    def __init__(self, build: Path | str, **options: Any) -> None:
        super().__init__(build, **options)
        self.python_environment["KUBECONFIG"] = str(self.kubernetes.kubeconfig)


STORES = {"embedded": EmbeddedHosts, "etcd": EtcdHosts, "consul": ConsulHosts, "zookeeper": ZooKeeperHosts, "kubernetes": KubernetesHosts,
          "etcd-on-hosts": EtcdOnHosts, "etcd-leader-on-primary": EtcdLeaderOnPrimary}
