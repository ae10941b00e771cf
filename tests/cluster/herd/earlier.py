"""The programs of a release, as --earlier names them."""
import re
import signal
from pathlib import Path

import pytest

from . import system

PREINST = system.PROJECT / "packaging/debian/preinst"
OLDEST_PARTNER = (0, 4)  # the oldest release that may share a cluster with these programs


class Release:
    def __init__(self, programs):
        self.programs = Path(programs)
        said = system.output(self.programs / "matriarch", "--version")
        self.version = tuple(map(int, re.match(r"matriarch (\d+)\.(\d+)", said).groups()))
        self.is_partner = self.version >= OLDEST_PARTNER

    def needs(self, version, what):
        if self.version < version:
            pytest.skip(f"{what} came with {version[0]}.{version[1]}.0")

    def needs_command(self, command):
        """The first two releases have the same version. The first answers for any word with its general help."""
        asked = system.run([self.programs / "matriarch", command, "--help"])
        if asked.returncode != 0 or not asked.stdout.startswith("Usage:"):
            pytest.skip(f"this release has no `{command}`")


def restart_with(herd, build, name="now"):
    """All nodes stop, and start with other programs."""
    for node in sorted(herd.nodes, key=lambda node: node.is_leader()):
        node.stop()
    herd.programs = system.copy_programs(build, herd.work / name)
    for node in herd.nodes:
        node.programs = herd.programs
        node.start()


def upgrade_in_place(node, build):
    """As the package does it: PostgreSQL goes on, and the programs are replaced one by one."""
    def is_new(pids, program):
        try:
            return any(Path(f"/proc/{pid}/exe").readlink() == node.programs / program for pid in pids)
        except (FileNotFoundError, ProcessLookupError):  # the old one has just ended
            return False

    for program in node.programs.iterdir():
        program.unlink()
    system.copy_programs(build, node.programs)
    system.send([node.guardian()], signal.SIGUSR2)
    system.wait_until(lambda: is_new([node.guardian()], "matriarch-guardian"), 20, f"the new guardian of {node.name}")
    for role in (node.store, node.agent):
        system.send(role(), signal.SIGKILL)
        system.wait_until(lambda: is_new(role(), "matriarch") and is_whole(node.herd), 30, lambda: f"{node.name} is back{node.herd.diagnosis}")


def is_whole(herd):
    return all(len(node.members()) == len(herd.nodes) and herd.ctl("store", "status", node=node).returncode == 0 for node in herd.nodes)


def before_installation(node):
    """What the package's own script says on that node's host, whose one unit is the node."""
    script = PREINST.read_text().replace("/usr/bin/matriarch", str(node.programs / "matriarch"))
    systemctl = f"""systemctl() {{ case $2 in
        *=User) echo {node.data.owner()} ;; *=MainPID) echo {node.guardian()} ;; --plain) echo matriarch@herd.service loaded ;; esac; }}"""
    return system.run(["sh", "-c", f"{script}\n{systemctl}\ncheck_running_units"])
