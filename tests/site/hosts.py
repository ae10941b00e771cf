"""Debian hosts with systemd as process 1, on a bridge that leads nowhere. Needs root."""
import ctypes
import re
import shlex
import shutil
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from base_system import PROJECT, base_root, download, download_for, output, run
from herd.disk import lose_power, unmount
from herd.system import in_control_group, remove_control_group, spawn
from manual import blocks, until

HERE = Path(__file__).resolve().parent
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive"}
DECODERS = {"bookworm": "postgresql-15-wal2json", "trixie": "postgresql-17-wal2json"}  # for a resident
LOGS = "journalctl --output=short-precise; tail -n 2000 $(find /var/log/postgresql -type f) $(find /run/matriarch -name log -type f)"
CLONE_NEWNS = 0x20000
# db1 is 10.0.0.1, as in the manual and the packaged samples.
NUMBERS = {f"db{number}": number for number in range(1, 10)} | {"backup": 10, "app": 20, "warehouse": 21, "supplier": 22, "mirror": 23, "store": 24, "image": 30}


def keep_mounts_to_this_process():
    """Any other program that copied this machine's mounts would keep a disk busy."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    run("mount", "--make-rslave", "/")


class Ext4:
    """A file system in an image, mounted at `place`."""

    def __init__(self, place, size="4G"):
        self.place, self.image = place, place.with_suffix(".ext4")
        place.mkdir()
        run("mkfs.ext4", "-q", "-m0", "-Elazy_journal_init", "-i65536", self.image, size, stdout=subprocess.DEVNULL)
        self.mount()

    def mount(self):
        run("mount", "-o", "loop,discard,noinit_itable", self.image, self.place)

    def unmount(self):
        unmount(self.image, self.place, 30)

    def come_back(self):
        self.unmount()
        self.mount()


class MemoryGroup:
    """Limits a host's memory, with its page cache. In version 1 of control groups that is a tree of its own, and we stay below our place in it."""

    def __init__(self, host, megabytes):
        place = re.search(r"^\d+:memory:/(.*)", Path("/proc/self/cgroup").read_text(), re.M)
        self.host, self.limit = host, str(megabytes << 20)
        self.own = place and Path("/sys/fs/cgroup/memory") / place[1] / host.network
        self.prefix = in_control_group(self.own) if self.own else []

    def make(self):
        if self.own:
            self.own.mkdir()
            (self.own / "memory.limit_in_bytes").write_text(self.limit)
        else:
            (self.host.cgroup.parent / "cgroup.subtree_control").write_text("+memory")
            (self.host.cgroup / "memory.max").write_text(self.limit)

    def remove(self):
        if self.own:
            (self.own / "memory.force_empty").write_text("0")
            self.own.rmdir()


class Host:
    """A disk that begins as the site's layers, and keeps what is written through every power cut. /mnt/volumes is a second file system.
    Further disks can be attached below /mnt/bay."""

    def __init__(self, site, name, memory_mb=None):
        self.site, self.name, self.address = site, name, f"10.0.0.{NUMBERS[name]}"
        self.disk, self.network, self.cgroup = site.work / name, f"{site.network}-{name}", site.cgroup / name
        self.nspawn = self.init = None
        self.memory = MemoryGroup(self, memory_mb) if memory_mb else None
        self.prefix = self.memory.prefix if self.memory else []
        self.ext4s = [Ext4(self.disk)] if site.loses_unsynced and name.startswith("db") else []
        self.bay = site.work / f"{name}-bay"
        self.bay.mkdir()
        for directory in ("upper/etc/systemd/network", "work", "root", "volumes"):
            (self.disk / directory).mkdir(parents=True)
        # Its own name as Debian's installer writes it.
        names = "".join(f"{'127.0.1.1' if one == name else f'10.0.0.{number}'} {one}.example.org {one}\n" for one, number in NUMBERS.items())
        files = {"hostname": f"{name}\n", "hosts": f"127.0.0.1 localhost\n{names}", "resolv.conf": "", "machine-id": f"{uuid.uuid4().hex}\n",
                 "systemd/network/eth0.network": f"[Match]\nName=eth0\n[Network]\nAddress={self.address}/24\nLinkLocalAddressing=no\n"}
        for path, text in files.items():
            (self.disk / "upper/etc" / path).write_text(text)

    @property
    def is_on(self):
        return self.nspawn is not None

    @property
    def root(self):
        """Its files, while it is on."""
        return Path(f"/proc/{self.init}/root")

    def power_on(self):
        """Each boot has a new boot id, a new network stack, and monotonic clocks that begin anew."""
        self.sync()
        self.cgroup.mkdir()
        if self.memory:
            self.memory.make()
        run("ip", "netns", "add", self.network)
        run("ip", "-n", self.site.network, "link", "add", "name", self.name, "up", "master", "lan", "type", "veth",
            "peer", "name", "eth0", "address", f"02:00:00:00:00:{NUMBERS[self.name]:02x}", "netns", self.network)
        back = 5 - int(time.monotonic())
        self.nspawn = spawn(
            [*self.prefix, "unshare", "--mount", "--propagation=slave", "--time", f"--monotonic={back}", f"--boottime={back}", "--fork", HERE / "boot",
             self.disk, ":".join(map(str, self.site.layers)), self.cgroup, self.network, self.site.shared, base_root(), self.site.nfs, self.bay], self.disk / "console")

    def wait_for_boot(self):
        def listens():
            assert self.nspawn.poll() is None, (self.disk / "console").read_text()
            try:
                processes = (self.cgroup / "payload/init.scope/cgroup.procs").read_text().split()
                self.init = next((pid for pid in processes if re.search(r"^NSpid:.*\s1$", Path(f"/proc/{pid}/status").read_text(), re.M)), None)
            except (FileNotFoundError, ProcessLookupError):
                return False
            return self.init and (self.root / "run/systemd/private").exists()
        until(listens, 60, f"systemd runs on {self.name}", every_s=0.1)
        (self.cgroup / "payload/login").mkdir()
        self.type("systemctl start multi-user.target network-online.target", quiet=True)

    def cut_power(self):
        """No process says goodbye, and no connection is reset. The page cache survives, unless the site `loses_unsynced`."""
        (self.cgroup / "cgroup.freeze").write_text("1")
        if self.name in output("ip", "-n", self.site.network, "-brief", "link").replace("@", " ").split():  # not after an interrupted cut
            run("ip", "-n", self.site.network, "link", "del", "dev", self.name)
        for ext4 in self.ext4s:
            lose_power(ext4.place)
        (self.cgroup / "cgroup.kill").write_text("1")
        self.nspawn.wait(120)
        until(lambda: "populated 0" in (self.cgroup / "cgroup.events").read_text(), 120, f"nothing runs on {self.name}", every_s=0.05)
        remove_control_group(self.cgroup)
        if self.memory:
            self.memory.remove()
        run("ip", "netns", "del", self.network)
        self.nspawn = self.init = None
        for ext4 in self.ext4s:
            ext4.come_back()

    def attach(self, name, size):
        """A disk that is mounted at /mnt/bay/NAME from now on, if there is none yet. For a site that `loses_unsynced`."""
        if not (self.bay / name).exists():
            self.ext4s.append(Ext4(self.bay / name, size))

    def sync(self):
        """What was written so far outlasts a power cut."""
        if self.ext4s:
            run("sync", "--file-system", self.disk)

    def shell(self, command, **environment):
        """The words that run that line as root on this host."""
        login = [*in_control_group(self.cgroup / "payload/login"), "nsenter", "--all", f"--target={self.init}"]
        variables = [f"{key}={value}" for key, value in (ENVIRONMENT | environment).items()]
        return [*self.prefix, *login, "/usr/bin/env", "-i", *variables, "bash", "-c", command]

    def type(self, command, answers="", may_fail=False, quiet=False, limit_s=180, **environment):
        """What a shell does with that line, as root on this host. Returns what it printed."""
        done = subprocess.run(self.shell(command, **environment), input=answers, capture_output=True, text=True, timeout=limit_s)
        failed = done.returncode != 0 and not may_fail
        if failed or not quiet:
            print(f"{time.strftime('%T')} {self.name}# {command}\n{done.stdout}{done.stderr}", flush=True)
        assert not failed, f"{self.name}# {command}: {done.returncode}\n{done.stdout[-2000:]}{done.stderr}"
        return done.stdout

    def ask(self, statement, **options):
        """Of its PostgreSQL."""
        return self.type(f"runuser -u postgres -- psql -Atc {shlex.quote(statement)}", **options).strip()

    def read(self, path):
        return (self.root / path.lstrip("/")).read_text()

    def write(self, path, text):
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def change(self, path, *changes):
        """As with an editor: each change is a pattern and what takes its place."""
        text = self.read(path)
        for pattern, instead in changes:
            text, count = re.subn(pattern, instead, text)
            assert count, f"{path} has no {pattern}"
        self.write(path, text)

    def serve(self, name, command, user="root", again_after_s=None):
        """A service that runs from now on, also after a boot. With `again_after_s` it is started anew whenever it has ended."""
        again = f"Restart=always\nRestartSec={again_after_s}\n[Unit]\nStartLimitIntervalSec=0\n" if again_after_s else ""
        self.write(f"/etc/systemd/system/{name}.service", f"[Service]\nUser={user}\nExecStart={command}\n{again}[Install]\nWantedBy=multi-user.target\n")
        self.type(f"systemctl -q enable --now {name}")

    def journal(self):
        """With the files into which a node of `create` puts PostgreSQL's part."""
        return self.type("journalctl -q --output=short-precise --unit='matriarch*'; cat /var/log/postgresql/*/postgresql-*.log 2>/dev/null", may_fail=True, quiet=True)

    def destroy(self):
        if self.is_on:
            self.cut_power()
        for ext4 in self.ext4s:
            ext4.unmount()
            ext4.image.unlink(missing_ok=True)
        shutil.rmtree(self.disk)
        shutil.rmtree(self.bay)
        self.site.hosts.remove(self)


class Site:
    """This machine itself has no address there. Hosts see `shared` as /src: the packages, and the programs of this directory.
    They see `nfs` as /mnt/nfs, and can write there. Disks `in_memory` are quicker, and say nothing about times on real ones.
    Where it `loses_unsynced`, a power cut takes from a node what no fsync has saved."""

    def __init__(self, suite="bookworm", in_memory=False, loses_unsynced=False):
        self.loses_unsynced, in_memory = loses_unsynced, in_memory or loses_unsynced
        self.layers, self.hosts, self.in_memory, self.decoder = [base_root(suite)], [], in_memory, DECODERS[suite]
        self.work = Path(tempfile.mkdtemp(prefix="site-", dir="/tmp"))
        self.shared, self.nfs, self.network = self.work / "shared", self.work / "nfs", f"site{uuid.uuid4().hex[:6]}"
        self.cgroup = Path(output("findmnt", "--first-only", "-n", "-t", "cgroup2", "-o", "TARGET")) / self.network

    def __enter__(self):
        if self.loses_unsynced:
            keep_mounts_to_this_process()
        if self.in_memory:
            # Shared, so that a disk is unmounted in the hosts' copies of the mounts too.
            run("mount", "--make-shared", "-t", "tmpfs", "-o", "mode=700", "tmpfs", self.work)
        self.nfs.mkdir()
        self.cgroup.mkdir()
        run("ip", "netns", "add", self.network)
        run("ip", "-n", self.network, "link", "add", "name", "lan", "up", "type", "bridge")
        return self

    def install(self, packages=PROJECT / "build/packages"):
        """The README's `apt install`, typed once: each later host begins with a copy of that disk."""
        shutil.copytree(packages, self.shared / "build/packages", ignore=shutil.ignore_patterns("*.ddeb", "arm64"))
        shutil.copytree(HERE / "programs", self.shared / "programs")
        [package] = self.shared.glob("build/packages/matriarch_*.deb")
        download_for(self.layers[0], package)
        download(self.layers[0], self.decoder)
        [image] = self.begin("image")
        image.type(f"cd /src && {blocks('README.md')[1][1]}", "y\n", quiet=True)
        image.type(f"apt-get install -qq {self.decoder}", quiet=True)
        image.type("systemctl stop 'postgresql@*'", quiet=True)
        self.add_layer(image)

    def add_layer(self, host):
        """That host ends, and each later one begins with what was written on it."""
        host.cut_power()
        self.layers.insert(0, (host.disk / "upper").rename(self.work / f"layer-{len(self.layers)}"))
        host.destroy()

    def save(self, name):
        """All hosts end. Returns their disks and what /mnt/nfs had, for `revive`."""
        saved = self.work / name
        for host in self.hosts:
            host.sync()
            host.cut_power()
            (saved / "hosts" / host.name).mkdir(parents=True)
            for directory in ("upper", "volumes"):
                run("mv", host.disk / directory, saved / "hosts" / host.name)
        self.nfs.rename(saved / "nfs")
        self.nfs.mkdir()
        self.clear()
        return saved

    def revive(self, saved):
        """Hosts with copies of those disks. As layers they would not do: no directory of a layer can be renamed."""
        hosts = [Host(self, disk.name) for disk in sorted((saved / "hosts").iterdir())]
        for source, place in [(saved / "nfs", self.nfs), *((saved / "hosts" / host.name, host.disk) for host in hosts)]:
            run("cp", "--archive", "--sparse=always", "--no-target-directory", source, place)
        self.hosts += hosts
        self.boot(hosts)
        return hosts

    def begin(self, *names, memory_mb=None):
        """Fresh hosts, on each of which Debian's own empty cluster runs."""
        hosts = [Host(self, name, memory_mb) for name in names]
        self.hosts += hosts
        self.boot(hosts)
        return hosts

    @staticmethod
    def boot(hosts):
        for host in hosts:
            host.power_on()
        for host in hosts:
            host.wait_for_boot()

    def keep_logs(self, directory):
        for host in self.hosts:
            if host.init:
                (directory / f"{host.name}.log").write_text(host.type(LOGS, may_fail=True, quiet=True))

    def clear(self):
        for host in list(self.hosts):
            host.destroy()
        shutil.rmtree(self.nfs)
        self.nfs.mkdir()

    def __exit__(self, kind, error, trace):
        self.clear()
        run("ip", "netns", "del", self.network)
        self.cgroup.rmdir()
        if self.in_memory:
            run("umount", self.work)
        shutil.rmtree(self.work)
