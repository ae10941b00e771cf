"""Sites that are far apart: each has a bridge, and a slow line to the network's. Needs root, but no netem in the kernel."""
import collections
import fcntl
import multiprocessing
import os
import select
import struct
import time

from .network import Network, ip

TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454ca, 0x1002


def open_tap(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), TAP_WITHOUT_HEADER))
    return device


def tap(name: str, bridge: str) -> int:
    device = open_tap(name)
    ip("link", "set", name, "master", bridge, "up")
    return device


def carry(other_end: dict[int, int], delay_s: float) -> None:
    os.nice(-10)
    frames: collections.deque[tuple[float, int, bytes]] = collections.deque(maxlen=10000)
    while True:
        for device in select.select(list(other_end), [], [], max(frames[0][0] - time.monotonic(), 0) if frames else None)[0]:
            frames.append((time.monotonic() + delay_s, other_end[device], os.read(device, 65536)))
        while frames and frames[0][0] <= time.monotonic():
            os.write(*frames.popleft()[1:])


class Distance(Network):
    """`sites` has a letter for each node. A packet takes `one_way_s` from one site to another."""

    def __init__(self, sites: str, one_way_s: float) -> None:
        super().__init__(len(sites))
        self.sites, self.one_way_s = sites, one_way_s
        self.lines: multiprocessing.Process | None = None
        for place, site in zip(self.places, sites):
            place.bridge = self.bridge + site

    def make(self) -> None:
        for site in set(self.sites):
            ip("link", "add", self.bridge + site, "up", "type", "bridge")
        super().make()
        ends = {tap(f"{self.tag}in{site}", self.bridge + site): tap(f"{self.tag}to{site}", self.bridge) for site in set(self.sites)}
        ends |= {far: near for near, far in ends.items()}
        self.lines = multiprocessing.Process(target=carry, args=(ends, self.one_way_s / 2), daemon=True)
        self.lines.start()
        for device in ends:
            os.close(device)

    def connect(self, site: str, is_connected: bool) -> None:
        """Within the site all goes on."""
        ip("link", "set", f"{self.tag}in{site}", *(("master", self.bridge + site) if is_connected else ("nomaster",)))
        for place, its in zip(self.places, self.sites):
            if its == site:
                place.is_cut = not is_connected

    def destroy(self) -> None:
        if self.lines:
            self.lines.kill()
            self.lines.join()
        super().destroy()
        for site in set(self.sites):
            ip("link", "del", self.bridge + site)
