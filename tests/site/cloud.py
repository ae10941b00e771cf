"""What a cloud adds to a site: disks with latency and an IOPS limit, and a distance between zones. The kernel needs neither netem nor dm-delay."""
import contextlib
import multiprocessing
import os
import subprocess
from pathlib import Path

from base_system import output, run
from herd.distance import carry, open_tap
from manual import until

BLKIO = Path("/sys/fs/cgroup/blkio")  # version 1 of control groups
PLACE = "/mnt/bay/cloud"


class CloudDisk:
    """An ext4 that the host sees at PLACE. Each read waits for `latency_ms` in nbdkit."""

    def __init__(self, host, size, latency_ms):
        self.host, self.place, self.image, self.served = host, host.bay / "cloud", host.disk / "cloud.ext4", host.disk / "cloud.nbd"
        self.size, self.latency_ms = size, latency_ms

    def __enter__(self):
        run("mkfs.ext4", "-q", "-m0", "-Elazy_journal_init", "-i65536", self.image, self.size, stdout=subprocess.DEVNULL)
        self.served.touch()
        self.server = subprocess.Popen(["nbdfuse", self.served, "--command", "nbdkit", "-s", "--exit-with-parent", "--filter=delay", "file", self.image,
                                        f"delay-read={self.latency_ms}ms"])
        until(lambda: self.served.stat().st_size, 10, "nbdfuse serves the image")
        self.device = output("losetup", "--find", "--show", "--direct-io=on", self.served)
        self.place.mkdir()
        run("mount", "-o", "noinit_itable", self.device, self.place)
        return self

    def limit_reads(self, iops):
        """None: no limit. To be repeated after a boot."""
        number = os.stat(self.device).st_rdev
        device = f"{os.major(number)}:{os.minor(number)}"
        if BLKIO.exists():
            (BLKIO / "blkio.throttle.read_iops_device").write_text(f"{device} {iops or 0}")
        elif self.host.is_on:
            (self.host.cgroup.parent / "cgroup.subtree_control").write_text("+io")
            (self.host.cgroup / "io.max").write_text(f"{device} riops={iops or 'max'}")

    def empty_cache(self):
        """As after a reboot."""
        run("sync", "--file-system", self.place)
        for file in self.place.glob("**/base/*/*"):
            with contextlib.suppress(FileNotFoundError), open(file) as opened:
                os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def __exit__(self, *error):
        self.limit_reads(None)
        for host in self.host.site.hosts:
            if host.is_on:
                host.cut_power()  # each has a copy of this machine's mounts
        run("umount", self.place)
        run("losetup", "--detach", self.device)
        until(lambda: subprocess.run(["umount", self.served], capture_output=True).returncode == 0, 30, "the image is free")
        self.server.wait(30)


@contextlib.contextmanager
def in_zones(hosts, round_trip_ms):
    """Each host is that far from the others, and half as far from the rest of the site. It lasts until a host boots."""
    network, ends = hosts[0].site.network, {}

    def plug(name, bridge):
        device = open_tap(name)
        run("ip", "link", "set", name, "netns", network)
        run("ip", "-n", network, "link", "set", name, "master", bridge, "up")
        return device

    for host in hosts:
        run("ip", "-n", network, "link", "add", f"zone-{host.name}", "up", "type", "bridge")
        near, far = plug(f"in-{host.name}", f"zone-{host.name}"), plug(f"to-{host.name}", "lan")
        ends |= {near: far, far: near}
    lines = multiprocessing.Process(target=carry, args=(ends, round_trip_ms / 4000), daemon=True)
    lines.start()
    for host in hosts:
        run("ip", "-n", network, "link", "set", host.name, "master", f"zone-{host.name}")
    try:
        yield
    finally:
        for host in hosts:
            if host.is_on:
                run("ip", "-n", network, "link", "set", host.name, "master", "lan")
            run("ip", "-n", network, "link", "del", f"zone-{host.name}")
        lines.kill()
        lines.join()
        for device in ends:
            os.close(device)
