"""For each row of docs/reference/checks.md, how its trouble is made and mended. test_checks.py plays them one after another.

    @trouble("paused")
    def pause(scene):
        scene.primary.type("matriarch pause")
        found = yield                           # until status on the primary's host names it; `yield host` asks there
        scene.follow(found["paused"])           # types the next step; one that is no command is done by hand

Afterwards the rows must pass again, and `status` must say OK.
"""
import base64
import contextlib
import json
from typing import Callable, NamedTuple

import yaml
from manual import until

FILE, SERVICE, DATA = "/etc/matriarch/main.yml", "matriarch@main", "/var/lib/postgresql/15/main"


class Trouble(NamedTuple):
    checks: tuple
    command: str
    play: Callable


TROUBLES = []
NOT_AT_A_SITE = {}  # check -> why its trouble cannot be made here, and where it is tested


def trouble(*checks, command="status"):
    return lambda play: TROUBLES.append(Trouble(checks, command, play))


class Scene:
    """A healthy cluster, with its hosts by role."""

    def __init__(self, cluster, repository):
        self.cluster, self.repository, self.hosts = cluster, repository, cluster.hosts
        self.primary, self.synchronous = cluster.settle(), cluster.synchronous_standby()
        [self.standby] = set(self.hosts) - {self.primary, self.synchronous}

    def follow(self, cause, more="", step=0):
        """Types a next step, and answers yes."""
        step = cause["steps"][step]
        host = next((host for host in self.hosts if host.name == step["host"]), self.cluster.running()[0])
        if step["sql"]:
            return [host.ask(statement) for statement in step["sql"].split("; ")]
        return host.type(f"{step['action']} {more}", "y\n")

    def configure(self, options):
        self.cluster.type(f"matriarch edit-config --force {options}")

    @contextlib.contextmanager
    def file_changed(self, host, change, then=f"systemctl reload {SERVICE}"):
        """`change` edits the node's file, as a dictionary."""
        before = host.read(FILE)
        settings = yaml.safe_load(before)
        change(settings)
        host.write(FILE, yaml.safe_dump(settings))
        host.type(then)
        try:
            yield
        finally:
            host.write(FILE, before)
            host.type(then)

    @contextlib.contextmanager
    def calls_delayed(self, host, process, calls, delay, threads="-f"):
        """Of the process "agent" or "store". With threads="", of its main thread alone."""
        host.type(f"systemd-run -G -u delay strace -qo /dev/null {threads} -e inject={calls}:delay_enter={delay} "
                  f"-p $(pgrep -of 'matriarch [{process[0]}]{process[1:]}')")
        try:
            yield
        finally:
            host.type("systemctl kill -s KILL delay", may_fail=True)

    @contextlib.contextmanager
    def service_changed(self, host, lines):
        file, restart = f"/run/systemd/system/{SERVICE}.service.d/trouble.conf", f"systemctl daemon-reload && systemctl restart {SERVICE}"
        host.write(file, f"[Service]\n{lines}\n")
        host.type(restart)
        try:
            yield
        finally:
            host.type(f"rm {file} && {restart}")

    @contextlib.contextmanager
    def long_ttl(self):
        """A member that hangs is not lost so soon."""
        def ttl():
            return json.loads(self.standby.type("curl -sk https://127.0.0.1:8008/matriarch/status", quiet=True))["lease"]["ttl_seconds"]
        self.configure("-s ttl=30")
        until(lambda: ttl() == 30, 20, "a long ttl")
        try:
            yield
        finally:
            self.primary.type("matriarch edit-config --force -s ttl=12")

    def write_key(self, key, value):
        """Past every check, as etcdctl would. None deletes it."""
        body = {"key": f"/service/main/{key}"} | ({} if value is None else {"value": value})
        text = json.dumps({name: base64.b64encode(plain.encode()).decode() for name, plain in body.items()})
        self.primary.type("cd /etc/matriarch/main && curl -fsS --cacert authority.crt --cert node.crt --key node.key "
                          f"https://127.0.0.1:7401/v3/kv/{'deleterange' if value is None else 'put'} -d '{text}'")
