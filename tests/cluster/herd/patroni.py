"""Clusters on a real store of which every node may run Patroni or Matriarch, with the very same configuration file.

Patroni is unpacked aside by scripts/fetch-package: Debian's newest, or bookworm's own.
"""
import os
import shutil
import signal
import time

from . import system
from .cluster import Herd
from .consul import ConsulHerd
from .etcd import EtcdHerd
from .kubernetes import KubernetesHerd
from .node import Node
from .system import PROJECT
from .zookeeper import ZooKeeperHerd


def fetch(target, major=4):
    """A copy of Patroni where the unprivileged user can read it. Returns its version."""
    version = system.output(PROJECT / "scripts/fetch-package", f"patroni-{major}", timeout=300)
    shutil.copytree(PROJECT / f"build/patroni-{major}", target)
    return version


def install(herd, major=4):
    """Gives the herd such a copy in `patroni`, its `version`, and the `python_environment` to run it."""
    herd.patroni = herd.work / "patroni"
    herd.version = fetch(herd.patroni, major)
    herd.python_environment = os.environ | {"PYTHONPATH": str(herd.patroni / "usr/lib/python3/dist-packages"), "PYTHONDONTWRITEBYTECODE": "1"}


class SiteNode(Node):
    """A node of a site that may move between the two: `runs` says which program its service is."""

    def __init__(self, herd, index, runs, **options):
        super().__init__(herd, index, **options)
        self.runs = runs

    def command(self):
        if self.runs == "matriarch":
            return super().command()
        return ["/usr/bin/python3", str(self.herd.patroni / "usr/bin/patroni"), str(self.file)]

    def spawn(self, command=None):
        return super().spawn(command, env=self.herd.python_environment)

    def family(self):
        """The service and PostgreSQL, which is no child of Patroni, nor of a Matriarch that took it over."""
        postmaster = self.postmaster()
        service = system.family(self.process.pid) if self.process else []
        return service + (system.family(postmaster) if postmaster else [])

    def kill_everything(self):
        at = time.monotonic()
        self.kill(system.freeze(self.family))
        return at

    def kill_service(self):
        """Nothing of the service is left, PostgreSQL goes on if it is no part of it."""
        self.kill(system.family(self.process.pid))

    def kill(self, pids):
        system.send(pids, signal.SIGKILL)
        if self.process is not None:
            self.process.wait(10)
            self.process = None
        system.wait_until(lambda: not any(system.is_alive(pid) for pid in pids), 10, f"every process of {self.name} is gone")

    def destroy(self):
        self.kill_everything()

    def postmaster(self):
        """Also when a crash left the file behind: only a living process counts."""
        pid = super().postmaster()
        return pid if pid and system.is_alive(pid) else None

    def reload(self):
        self.write_settings()
        system.send([self.process.pid], signal.SIGHUP)

    def is_streaming(self):
        """Patroni 3.0 does not say so: its server does."""
        if super().is_streaming():
            return True
        status = self.status()
        is_old = status.get("patroni", {}).get("version", "4").startswith("3.0")
        return is_old and status.get("state") == "running" and self.query("SELECT status FROM pg_stat_wal_receiver") == [("streaming",)]

    def in_recovery(self):
        return self.query("SELECT pg_is_in_recovery()")[0][0]


class Site(Herd):
    """`runs` names the program of each node: "patroni" or "matriarch". All share one store. `major` is the version of Patroni."""

    def __init__(self, build, runs=("patroni", "patroni", "patroni"), scope="site", dynamic=None, major=4, **options):
        super().__init__(build, size=0, scope=scope, dynamic={"ttl": 20, "loop_wait": 2, "retry_timeout": 3} | (dynamic or {}), **options)
        install(self, major)
        self.nodes = [SiteNode(self, index + 1, program) for index, program in enumerate(runs)]

    def are_listed(self, replicas, leader):
        """Patroni 3.0 lists nobody as streaming."""
        return self.version.startswith("3.0") or super().are_listed(replicas, leader)

    def tool(self, program, *arguments):
        """Runs `patronictl` or `matriarch`, as the user of the services; returns what it printed."""
        program = {"patronictl": ["/usr/bin/python3", str(self.patroni / "usr/bin/patronictl")], "matriarch": [str(self.programs / "matriarch")]}[program]
        done = system.run([*self.nodes[0].prefix, *program, *arguments], env=self.python_environment, timeout=120)
        assert done.returncode == 0, f"{arguments}: {done.stdout}{done.stderr}{self.diagnosis}"
        return done.stdout

    def ask(self, program, *arguments):
        """As tool(), with the configuration of the first node."""
        return self.tool(program, "-c", str(self.nodes[0].file), *arguments)

    def switch_to(self, target, program="matriarch"):
        leader = self.leader()
        self.ask(program, "switchover", self.scope, "--leader", leader.name, "--candidate", target.name, "--force")
        system.wait_until(lambda: self.leader() is target, 30, lambda: f"{target.name} leads{self.diagnosis}")

    def start(self, deadline_s=90):
        """The first node leads, so that two sites look the same."""
        first, *others = self.nodes
        first.start()
        system.wait_until(first.is_leader, deadline_s, f"{first.name} leads")
        for node in others:
            node.start()
        self.wait_healthy(deadline_s)

    def patronictl(self, *arguments, tool="patroni", node=None, environment=None, **options):
        """Patroni's own tool, or ours under its name, with the configuration of a node."""
        node = node or self.nodes[0]
        ours = self.programs / "patronictl"
        if tool == "matriarch" and not ours.exists():
            ours.symlink_to(self.programs / "matriarch")
        program = [str(ours)] if tool == "matriarch" else ["/usr/bin/python3", str(self.patroni / "usr/bin/patronictl")]
        return system.run([*program, "-c", str(node.file), *arguments], env=self.python_environment | (environment or {}), **options)


class SiteHerd(Site, EtcdHerd):
    def __init__(self, build, *arguments, **options):
        super().__init__(build, *arguments, servers=1, **options)


class ConsulSite(Site, ConsulHerd):
    pass


class ZooKeeperSite(Site, ZooKeeperHerd):
    pass


class KubernetesSite(Site, KubernetesHerd):
    pass
