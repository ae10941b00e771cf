"""Waiting, commands, processes, users and ports: for every harness and benchmark. It needs the standard library alone."""
import ctypes
import fcntl
import os
import pwd
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from contextlib import contextmanager, suppress
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[3]
POSTGRES_BIN = Path(os.environ.get("MATRIARCH_TEST_POSTGRES", "/usr/lib/postgresql/15/bin"))
PGBOUNCER = os.environ.get("MATRIARCH_TEST_PGBOUNCER", "pgbouncer")


def within(deadline_s, condition, every_s):
    """What the condition returns once that is true, or else at the deadline."""
    end = time.monotonic() + deadline_s
    while not (found := condition()) and time.monotonic() < end:
        time.sleep(every_s)
    return found


def wait_until(condition, deadline_s, what, every_s=0.02):
    """Returns the first true value of condition(); fails with `what`, or what it returns then, after the deadline."""
    if found := within(deadline_s, condition, every_s):
        return found
    raise TimeoutError(f"after {deadline_s} s still not: {what() if callable(what) else what}")


class PortPool:
    """Ports that were free a moment ago, each given out once: to all herds of this process, and to no other process that runs these tests
    beside it. They lie below the range of outgoing connections."""

    SIZE = 1500
    lock = next = first = None

    def take(self):
        if PortPool.lock is None:
            PortPool.claim()
        while True:
            PortPool.next += 1
            if PortPool.next >= PortPool.first + PortPool.SIZE:
                PortPool.next = PortPool.first
            with socket.socket() as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                try:
                    probe.bind(("127.0.0.1", PortPool.next))
                    return PortPool.next
                except OSError:
                    continue

    @staticmethod
    def claim():
        """A range of its own, for as long as this process lives."""
        for number in range(8):
            try:
                lock = open(Path(tempfile.gettempdir()) / f"matriarch-test-ports-{number}", "w")
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except OSError:
                continue
            PortPool.lock, PortPool.first = lock, 20000 + number * PortPool.SIZE
            PortPool.next = PortPool.first
            return
        raise RuntimeError("eight runs of these tests have all the ports")


def unprivileged(capabilities=()):
    """What comes before a command to drop root, in the same process: PostgreSQL refuses to run as root.

    `capabilities`, such as sys_nice, are kept, as a service manager's AmbientCapabilities= does it.
    """
    if os.geteuid() != 0:
        return []
    kept = ",".join(f"+{name}" for name in capabilities)
    return ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", *([f"--inh-caps={kept}", f"--ambient-caps={kept}"] if kept else [])]


def as_nobody():
    """Arguments of Popen for a bystander that owns nothing of the herd's."""
    if os.geteuid() != 0:
        return {}
    entry = pwd.getpwnam("nobody")
    return {"user": entry.pw_uid, "group": entry.pw_gid, "extra_groups": []}


def owned_directory(path):
    """A private directory that belongs to the user who will run the nodes."""
    path.mkdir(parents=True, exist_ok=True)
    path.chmod(0o700)
    if os.geteuid() == 0:
        entry = pwd.getpwnam("postgres")
        os.chown(path, entry.pw_uid, entry.pw_gid)
    return path


def copy_programs(build, programs):
    """Copies of the programs, where the unprivileged user can execute them (a clone under a private home is not)."""
    owned_directory(programs)
    for name in ("matriarch", "matriarch-guardian", *(library.name for library in build.glob("matriarch_commits-*.so"))):
        target = programs / name
        shutil.copy2(build / name, target)
        target.chmod(0o755)
    programs.chmod(0o755)
    return programs


def children(pid):
    try:
        tasks = os.listdir(f"/proc/{pid}/task")
    except FileNotFoundError:
        return []
    found = []
    for task in tasks:
        try:
            found += [int(child) for child in Path(f"/proc/{pid}/task/{task}/children").read_text().split()]
        except (FileNotFoundError, ProcessLookupError):
            continue
    return found


def of_directory(path):
    """Processes whose program or working directory lies below the path, whoever started them."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        for link in ("exe", "cwd"):
            try:
                if os.readlink(f"/proc/{pid}/{link}").startswith(f"{path}/"):
                    found.append(int(pid))
                    break
            except OSError:
                continue
    return found


def family(pid):
    """pid and everything below it, parents first."""
    result, queue = [], [pid]
    while queue:
        current = queue.pop(0)
        result.append(current)
        queue += children(current)
    return result


def command_line(pid):
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace").strip()
    except (FileNotFoundError, ProcessLookupError):
        return ""


def is_alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] not in ("Z", "X") or len(os.listdir(f"/proc/{pid}/task")) > 1
    except (FileNotFoundError, ProcessLookupError):
        return False


def own_memory(pid):
    """Bytes of memory that no file stands behind."""
    return next(int(line.split()[1]) * 1024 for line in Path(f"/proc/{pid}/status").read_text().splitlines() if line.startswith("RssAnon:"))


def cpu_seconds(pids):
    """The scheduler's nanoseconds, as in schedstat, but with the threads that have ended. Children that have ended are known only in ticks."""
    seconds = 0.0
    for pid in pids:
        with suppress(OSError):  # it has ended, and counts with its parent
            ticks = sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]))
            clock = ~pid << 3 | 2  # clock_getcpuclockid(3), which Python lacks
            seconds += time.clock_gettime(clock) + ticks / os.sysconf("SC_CLK_TCK")
    return seconds


def age_s(pid):
    """Seconds since the process was started."""
    ticks = int(Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[19])
    return time.clock_gettime(time.CLOCK_BOOTTIME) - ticks / os.sysconf("SC_CLK_TCK")


def send(pids, which):
    for pid in pids:
        try:
            os.kill(pid, which)
        except ProcessLookupError:
            pass


@contextmanager
def thread_held(thread):
    """One thread stands still, as on a disk that hangs; a signal would stop the others too."""
    seize, interrupt, detach, any_child = 0x4206, 0x4207, 17, 0x40000000
    ptrace = ctypes.CDLL(None, use_errno=True).ptrace
    if ptrace(seize, thread, None, None) != 0 or ptrace(interrupt, thread, None, None) != 0:
        raise OSError(ctypes.get_errno(), f"cannot hold thread {thread}")
    os.waitpid(thread, any_child)
    try:
        yield
    finally:
        ptrace(detach, thread, None, None)


def freeze(find):
    """Stops the processes that find() names, and returns them."""
    stopped = []
    while (pids := find()) != stopped:  # who was forked meanwhile is stopped too
        send(pids, signal.SIGSTOP)
        stopped = pids
    return stopped


def freeze_family(pid):
    """Stops everything of a node. Returns its processes, parents first."""
    return freeze(lambda: family(pid))


def kill_family(pid):
    """SIGKILL everything of a node at the same time: stopped first, so that nobody can react to another's death."""
    pids = freeze_family(pid)
    send(pids, signal.SIGKILL)
    wait_until(lambda: not any(is_alive(p) for p in pids), 10, "every process of the node is gone")


def run(command, **options):
    return subprocess.run(command, text=True, capture_output=True, **options)


def stdout_of(done):
    """Of what run() has returned. It must have succeeded."""
    assert done.returncode == 0, f"{done.args}: {done.stdout}{done.stderr}"
    return done.stdout


def check(*command, **options):
    """Raises unless it succeeds. What it prints is not captured."""
    return subprocess.run([str(word) for word in command], check=True, **options)


def output(*command, **options):
    return check(*command, stdout=subprocess.PIPE, text=True, **options).stdout.strip()


def spawn(command, log, **options):
    """Starts a service, which appends to that file and gets no signal from our terminal."""
    with open(log, "ab") as file:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True, **options)


def in_control_group(group):
    """What comes before a command to move it there, in the same process."""
    return ["sh", "-ec", 'echo $$ > "$0"; exec "$@"', f"{group}/cgroup.procs"]


def remove_control_group(group):
    """With all below it. Nothing may run there."""
    for directory, _, _ in os.walk(group, topdown=False):
        os.rmdir(directory)
