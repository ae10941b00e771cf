"""A host for `matriarch route`, on the caller's side of a networked herd. It has its own processes, /etc, /run and /var/lib."""
import os
import shutil
import signal
from pathlib import Path

from . import system

API_LOGIN = {"username": "operator", "password": "for the API"}  # for restapi.authentication of each node

PREPARE = """set -e
mkdir upper work
mount -t overlay -o lowerdir=/etc,upperdir=upper,workdir=work none /etc
for directory in /run /var/lib /usr/local/sbin; do mount -t tmpfs -o mode=755 none $directory; done
mkdir -p /run/systemd/system /etc/systemd/system
cp "$1" /usr/local/sbin/systemctl
ln -s "$2" /usr/local/sbin/pgbouncer
touch "$3"
while :; do sleep 3600 & wait; done"""


class RouterHost:
    """Use as a context manager."""

    def __init__(self, herd):
        self.herd, self.address = herd, f"{herd.network.prefix}.254"
        self.directory = herd.work / "router-host"
        self.journal = self.directory / "journal"

    def __enter__(self):
        layers = self.directory / "layers"
        layers.mkdir(parents=True)
        ready = self.directory / "ready"
        words = [Path(__file__).with_name("systemctl"), shutil.which(system.PGBOUNCER), ready]
        self.holder = system.spawn(["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
                                    f"mount -t tmpfs none {layers}; cd {layers}; {PREPARE}", "-", *words], self.journal)
        system.wait_until(ready.exists, 20, self.journal.read_text)
        [self.init] = system.children(self.holder.pid)
        return self

    def __exit__(self, kind, error, trace):
        os.kill(self.init, signal.SIGKILL)
        self.holder.wait(20)

    def run(self, *command):
        environment = {"PATH": "/usr/local/sbin:/usr/sbin:/usr/bin", "JOURNAL": str(self.journal),
                       "PATRONI_CTL_USERNAME": API_LOGIN["username"], "PATRONI_CTL_PASSWORD": API_LOGIN["password"]}
        return system.run(["nsenter", "--target", str(self.init), "--mount", "--pid", *map(str, command)], env=environment, timeout=120)

    def matriarch(self, *words):
        node = self.herd.nodes[0]
        return self.run(self.herd.programs / "matriarch", "-d", f"http://{node.host}:{node.rest_port}", *words)

    def route(self, *words):
        return self.matriarch("route", *words, "--address", self.address)
