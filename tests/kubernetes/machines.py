"""Hosts made of namespaces and control groups of their own. None has a link to the machine's network. Needs root."""
import subprocess
from pathlib import Path

from herd import system
from images import INIT

NAMESPACES = ["--net", "--mount", "--pid", "--uts", "--ipc", "--cgroup"]
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
WEIGHTS = {"cpu.shares": "4096", "cpu.weight": "400"}  # by default a whole host would count as one process of a busy machine


def until(condition, deadline_s, what):
    """Asks seldom, since an API server answers most of these."""
    return system.wait_until(condition, deadline_s, what, every_s=0.3)


def run(*command, **options):
    return system.stdout_of(system.run(command, timeout=300, **options))


def own_groups():
    """The control group of this process in each mounted hierarchy."""
    mounts = [line.split() for line in run("findmnt", "-rn", "-t", "cgroup,cgroup2", "-o", "TARGET,FSTYPE,FS-OPTIONS").splitlines()]
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, group = line.split(":", 2)
        for target, kind, options in mounts:
            if controllers and controllers.split(",")[0] in options.split(","):
                yield Path(target + group)
            elif not controllers and kind == "cgroup2":
                yield Path(target)  # below a group with processes there would be no controllers


class Machine:
    def __init__(self, name, address, work):
        self.name, self.address, self.directory = name, address, work / name
        self.groups = [group / f"{work.name}-{name}" for group in own_groups()]
        self.holder, self.pid, self.services = None, None, []
        self.directory.mkdir()

    def in_groups(self):
        """What a command begins with."""
        leaves = [group / "system" if (group / "system").exists() else group for group in self.groups]
        return ["sh", "-ec", "".join(f"echo $$ > {leaf}/cgroup.procs; " for leaf in leaves) + 'exec "$@"', "sh"]

    def boot(self):
        for group in self.groups:
            group.mkdir()
            if (group / "cpuset.cpu_exclusive").exists():  # version 1 begins with none
                for name in ("cpuset.cpus", "cpuset.mems"):
                    (group / name).write_text((group.parent / name).read_text())
            for name, weight in WEIGHTS.items():
                if (group / name).exists():
                    (group / name).write_text(weight)
        command = ["unshare", *NAMESPACES, "--kill-child", "--mount-proc", INIT, "--", Path(__file__).with_name("boot"), self.name, self.directory]
        self.holder = subprocess.Popen(self.in_groups() + command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={"PATH": PATH}, start_new_session=True)
        assert self.holder.stdout.readline() == b"up\n", f"{self.name} does not boot"
        self.pid = int(run("pgrep", "--parent", str(self.holder.pid)))

    def inside(self):
        return [*self.in_groups(), "nsenter", f"--target={self.pid}", *NAMESPACES]

    def run(self, *command):
        return run(*self.inside(), *command, env={"PATH": PATH})

    def ip(self, *commands):
        for command in commands:
            run("nsenter", f"--target={self.pid}", "--net", "ip", *command.split())

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return self.directory / name

    def serve(self, program, options):
        command = [*self.inside(), program, *[f"--{name}={value}" for name, value in options.items()]]
        self.services.append(system.spawn(command, self.directory / f"{Path(program).name}.log", env={"PATH": PATH}))

    def power_off(self):
        """Process 1 ends with its input. The kernel kills all others, and with them go mounts, links and packet filters."""
        for process in filter(None, [self.holder, *self.services]):
            process.communicate(timeout=60)
        self.holder, self.pid, self.services = None, None, []
        for group in self.groups:
            system.remove_control_group(group)
