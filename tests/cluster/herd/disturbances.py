"""What a healthy primary should outlast. Each takes a networked herd and its primary, and returns when it is over. As root."""
import contextlib
import os
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import psycopg2

from . import system
from .cluster import Herd
from .node import Node

POSTINST = system.PROJECT / "packaging/debian/postinst"


@contextlib.contextmanager
def dropping(herd: Herd, nodes: list[Node], match: str = "") -> Iterator[None]:
    """At the switch, all at once: no sender learns of it, so TCP backs off as it does on a real network."""
    table = f"bridge {herd.network.tag}"
    rules = [f"add rule {table} loss {side} {node.place.outer} {match} drop" for node in nodes for side in ("iifname", "oifname")]
    lines = [f"add table {table}", f"add chain {table} loss {{ type filter hook forward priority 0; }}", *rules]
    with subprocess.Popen(["nft", "-f", "-"], stdin=subprocess.PIPE, text=True) as mending:  # started now, or its start would add to the time
        try:
            subprocess.run(["nft", "-f", "-"], input="\n".join(lines), text=True, check=True)
            yield
        finally:
            mending.communicate(f"delete table {table}\n")


def lose_link(herd: Herd, primary: Node, seconds: float) -> None:
    with dropping(herd, [primary]):
        time.sleep(seconds)


def lose_network(herd: Herd, _: Node, seconds: float) -> None:
    with dropping(herd, herd.nodes):
        time.sleep(seconds)


def pause_host(herd: Herd, primary: Node, seconds: float) -> None:
    """As a paused virtual machine: nothing runs, and nothing is answered."""
    processes = primary.family()
    with dropping(herd, [primary]):
        system.send(processes, signal.SIGSTOP)
        time.sleep(seconds)
    system.send(processes, signal.SIGCONT)


def keep_busy(primary: Node, seconds: float) -> None:
    with contextlib.suppress(psycopg2.Error):  # its timeout, or no connection in time
        psycopg2.connect(f"{primary.dsn()} connect_timeout=10 options='-c statement_timeout={seconds * 1000:.0f}'").cursor().execute("do $$ begin loop end loop; end $$")


def limit_processor(herd: Herd, primary: Node, seconds: float) -> None:
    """As in a container: half a processor for the whole node, and forty busy queries."""
    is_old = Path("/sys/fs/cgroup/cpu/cpu.shares").exists()
    root = Path("/sys/fs/cgroup/cpu" if is_old else "/sys/fs/cgroup")
    group = root / herd.work.name

    def move(pids: list[int], target: Path) -> None:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                (target / "cgroup.procs").write_text(str(pid))

    group.mkdir()
    try:
        (group / ("cpu.cfs_quota_us" if is_old else "cpu.max")).write_text("50000" if is_old else "50000 100000")
        move(primary.family(), group)
        queries = [threading.Thread(target=keep_busy, args=(primary, seconds)) for _ in range(40)]
        for query in queries:
            query.start()
            time.sleep(0.05)
        for query in queries:
            query.join()
    finally:
        while left := [int(pid) for pid in (group / "cgroup.procs").read_text().split()]:
            move(left, root)
        group.rmdir()


def upgrade_package(herd: Herd, primary: Node, _: float) -> None:
    """New files in place of the programs, and then the package's own script, while something writes to the same disk."""
    for name in ("matriarch", "matriarch-guardian"):
        os.replace(shutil.copy(herd.programs / name, herd.programs / "new"), herd.programs / name)
    old = [*primary.agent(), *primary.store()]
    user = primary.data.owner()
    script = POSTINST.read_text().replace("/usr/bin/matriarch", str(herd.programs / "matriarch"))
    systemctl = f"systemctl() {{ case $2 in *=User) echo {user} ;; *=MainPID) echo {primary.guardian()} ;; *) return 1 ;; esac; }}"
    writing = f"while dd if=/dev/zero of={herd.work}/bulk bs=1M count=256 conv=fsync status=none; do :; done"
    with subprocess.Popen(["sh", "-c", writing], start_new_session=True) as writer:
        try:
            subprocess.run(["sh", "-c", f"{script}\n{systemctl}\ntake_up_new_programs node"], check=True)
        finally:
            os.killpg(writer.pid, signal.SIGKILL)
    if set(old) & set(primary.family()):
        raise RuntimeError(f"{primary.name} still runs an old program")
