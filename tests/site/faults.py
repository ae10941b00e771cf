"""What goes wrong while a command runs."""
import os
import signal
import threading
from pathlib import Path

from manual import until
from old_cluster import sql


class Fault:
    """It strikes when the command has printed `line` lines, and is mended when the command has ended. This one does nothing.

    A command may fail by a fault that `PASSES`, and is then repeated. Of any other it can know before it stops a server.
    """

    PASSES, line = False, 0
    COUNTS_STEPS = False  # only the lines of numbered steps count

    def __str__(self):
        return ""

    def strike(self, cluster, command):
        """`command` is its process, or None before it has begun."""

    def mend(self, cluster):
        pass


class Kill(Fault):
    PASSES = True

    def __init__(self, line):
        self.line = line

    def __str__(self):
        return f"killed at line {self.line}"

    def strike(self, cluster, command):
        os.killpg(command.pid, signal.SIGKILL)


class RollbackInStep(Fault):
    """The program of a step hangs, and another operator takes the operation back."""

    PROGRAMS = {"restore": "pgbackrest .* [r]estore$", "upgrade-major": "[p]g_restore "}
    line, COUNTS_STEPS = 1, True  # the checks before an upgrade run that program too, and have nothing to take back

    def __init__(self, operation, host):
        self.operation, self.host, self.said = operation, host, None

    def __str__(self):
        return "rollback while its step hangs"

    def strike(self, cluster, command):
        self.operator = threading.Thread(target=self.hang_and_roll_back, args=[command])
        self.operator.start()

    def hang_and_roll_back(self, command):
        program = self.PROGRAMS[self.operation]
        while not self.host.type(f"for _ in $(seq 20); do pkill -e -STOP -u postgres -f '{program}' && break; done", may_fail=True, quiet=True):
            if command.poll() is not None:
                return
        self.said = self.host.type(f"matriarch {self.operation} --rollback --force && ! pgrep -a -u postgres -f '{program}' && echo none is left", may_fail=True)

    def mend(self, cluster):
        self.operator.join()


class PowerCut(Fault):
    PASSES = True

    def __init__(self, line, host):
        self.line, self.host = line, host

    def __str__(self):
        return f"power cut of {self.host.name} at line {self.line}"

    def strike(self, cluster, command):
        self.host.cut_power()
        cluster.site.boot([self.host])

    def mend(self, cluster):
        until(lambda: self.host.name in cluster.members(), 90, f"{self.host.name} is a member again")


class RepositoryAway(Fault):
    PASSES = True

    def __init__(self, line, seconds):
        self.line, self.seconds = line, seconds

    def __str__(self):
        return f"repository away for {self.seconds} s at line {self.line}"

    def strike(self, cluster, command):
        cluster.site.nfs.chmod(0)
        self.outage = threading.Timer(self.seconds, cluster.site.nfs.chmod, [0o755])
        self.outage.start()

    def mend(self, cluster):
        self.outage.join()


class RepositoryReadOnly(Fault):
    """For 20 s at most, since a command may rightly wait for the archive."""

    PASSES = True

    def __str__(self):
        return "repository read-only"

    @staticmethod
    def remount(cluster, option):
        # The service has mounts of its own.
        command = f"for one in 1 $(pgrep -o matriarch-guard); do nsenter -m -t $one mount -o remount,bind,{option} /mnt/nfs || exit; done; echo done"
        for host in cluster.site.hosts:
            if host.is_on:
                until(lambda: host.type(command, may_fail=True, quiet=True), 30, "no file is being written")

    def strike(self, cluster, command):
        self.remount(cluster, "ro")
        self.outage = threading.Timer(20, self.remount, [cluster, "rw"])
        self.outage.start()

    def mend(self, cluster):
        self.outage.cancel()
        self.outage.join()
        self.remount(cluster, "rw")


class LostWal(Fault):
    def __init__(self, segment, leaves_empty_file):
        self.segment, self.leaves_empty_file = segment, leaves_empty_file

    def __str__(self):
        return f"{self.segment} {'empty' if self.leaves_empty_file else 'missing'}"

    def strike(self, cluster, command):
        self.file = cluster.archived(self.segment)
        self.kept = self.file.rename(cluster.site.work / "lost-wal")
        if self.leaves_empty_file:
            self.file.touch()

    def mend(self, cluster):
        self.kept.replace(self.file)


class DamagedPage(Fault):
    """Of a table that nobody writes, on those members' disks. It is mended there, and stays only in a backup that has read it."""

    OFFSET = 2 * 8192 - 8  # in the first row of the second page

    def __init__(self, hosts):
        self.hosts = hosts

    def __str__(self):
        return f"damaged page on {' '.join(host.name for host in self.hosts)}"

    def strike(self, cluster, command):
        self.files = [Path(f"{host.root}{cluster.data}") / sql(host, "CHECKPOINT; SELECT pg_relation_filepath('ledger')", "shop") for host in self.hosts]
        self.flip()

    def mend(self, cluster):
        self.flip()

    def flip(self):
        for path in self.files:
            with open(path, "r+b") as file:
                [byte] = os.pread(file.fileno(), 1, self.OFFSET)
                os.pwrite(file.fileno(), bytes([byte ^ 1]), self.OFFSET)
