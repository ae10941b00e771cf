"""A pipe stands for the watchdog's device, and whoever reads it for the hardware."""
import os
import re
import select
import threading
import time


class StandInDevice(threading.Thread):
    """Armed by the first byte; disarmed by a V as the last one before it is closed."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.path = node, node.directory / "watchdog"
        os.mkfifo(self.path, 0o600)
        owner = node.directory.stat()
        os.chown(self.path, owner.st_uid, owner.st_gid)
        self.pipe = os.open(self.path, os.O_RDONLY | os.O_NONBLOCK)
        self.bites_at, self.bites, self.pings, self.last = None, [], 0, b""
        self.timeout_s, self.stopping = 0, threading.Event()

    def run(self):
        while not self.stopping.is_set():
            select.select([self.pipe], [], [], 0.02)
            try:
                said = os.read(self.pipe, 4096)
            except BlockingIOError:  # somebody has it open and says nothing
                said = None
            if said:
                self.timeout_s = int([self.timeout_s, *re.findall(rb"Ctimeout=(\d+)\n", said)][-1])
                self.pings, self.last, self.bites_at = self.pings + len(said), said[-1:], time.monotonic() + self.timeout_s
            elif said == b"":
                if self.last == b"V":
                    self.bites_at = None
                time.sleep(0.02)
            if self.bites_at and time.monotonic() > self.bites_at:
                if self.node.process is not None:
                    self.bites.append(self.node.kill_everything())
                self.bites_at, self.last = None, b""

    @property
    def is_armed(self):
        return self.bites_at is not None
