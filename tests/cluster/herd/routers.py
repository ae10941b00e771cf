"""Programs that lead clients to the primary, each with the file that `matriarch generate` writes for it; and a client that knows one address."""
import shlex
import shutil
import socket
import subprocess
import time

import psycopg2

from . import sql, system
from .node import PASSWORDS
from .system import PROJECT
from .writer import Stopped, Writer

RIGHTS = ("net_admin", "net_raw")  # what nodes need for a VirtualIp


class Router:
    """Runs beside the herd, on the caller's side of its network. Use as a context manager."""

    program = ""

    def __init__(self, herd):
        self.herd, self.name, self.host = herd, self.program, "127.0.0.1"
        self.port = two_ports(herd.ports)
        self.directory = system.owned_directory(herd.work / f"{self.program}-{self.port}")
        self.directory.chmod(0o755)
        self.file, self.log = self.directory / "generated", self.directory / "log"
        self.processes = []
        self.options = ()  # more words for `generate`
        self.source = None  # words that name the cluster; else a member's API is asked, as on a host that has no store and no node

    def dsn(self, port=None):
        return f"host={self.host} port={port or self.port} user=postgres password={PASSWORDS['superuser']} dbname=postgres connect_timeout=1"

    # ---- the file ----

    def command(self, *words):
        node = next(node for node in self.herd.nodes if node.is_in_sight)
        source = self.source or ["-d", f"http://{node.host}:{node.rest_port}"]
        return [str(self.herd.programs / "matriarch"), *source, "generate", self.program, "--output", str(self.file), *map(str, words), *self.options]

    def generate(self, *words):
        system.stdout_of(system.run(self.command(*words)))

    def follow(self, *words):
        """Keeps the file true from now on."""
        self.run(self.command("--follow", *words))

    # ---- life ----

    def run(self, command):
        process = system.spawn(command, self.log, cwd=self.directory)
        self.processes.append(process)
        return process

    def wait_open(self):
        def is_open():
            with socket.socket() as probe:
                return probe.connect_ex((self.host, self.port)) == 0
        system.wait_until(is_open, 15, lambda: f"{self.program} listens:\n{self.log.read_text()}")

    def start(self):
        raise NotImplementedError

    def lose_host(self, node):
        """The node's host is gone, with whatever of the router runs there."""

    def regain_host(self, node):
        """It is back."""

    def stop(self):
        for process in self.processes:
            if process.poll() is None:
                system.kill_family(process.pid)
            process.wait(10)
        self.processes = []

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, kind, error, trace):
        self.stop()


def two_ports(pool):
    """The first of two free ports side by side."""
    first = pool.take()
    while (second := pool.take()) != first + 1:
        first = second
    return first


class Haproxy(Router):
    program = "haproxy"

    def __init__(self, herd, *words):
        super().__init__(herd)
        self.words = ("--port", self.port, *words)

    def start(self):
        self.generate(*self.words)
        self.main = self.run(["haproxy", "-W", "-f", str(self.file)])
        self.wait_open()

    def ask(self, statement, port):
        """What the server behind this port answers."""
        return sql.in_session(psycopg2.connect(self.dsn(port)), statement)[0][0]

    def wait_true(self, statement, port, what):
        """Each port has its own checks. Until their first round every server counts as up, and sessions with a wrong one are ended."""
        def is_true():
            try:
                return self.ask(statement, port)
            except psycopg2.OperationalError:
                return False
        system.wait_until(is_true, 10, lambda: f"{what}:\n{self.log.read_text()}")


class Pgbouncer(Router):
    program = "pgbouncer"

    def __init__(self, herd, settings=""):
        super().__init__(herd)
        self.settings = settings

    def start(self):
        own = self.directory / "pgbouncer.ini"
        (self.directory / "users").write_text(f'"postgres" "{PASSWORDS["superuser"]}"\n')
        own.write_text(f"[pgbouncer]\n%include {self.file}\nlogfile = {self.directory}/pgbouncer.log\npidfile = {self.directory}/pid\n"
                       f"unix_socket_dir = {self.directory}\nauth_file = {self.directory}/users\n{self.settings}")
        self.generate("--port", self.port)
        self.main = self.run([*system.unprivileged(), system.PGBOUNCER, str(own)])
        self.wait_open()
        self.file.unlink()
        self.follow("--port", self.port, "--reload", f"kill -HUP {self.main.pid}")
        system.wait_until(self.file.exists, 20, lambda: f"the file is followed:\n{self.log.read_text()}")


class Pgpool(Router):
    """Behind an HAProxy of its own."""

    program = "pgpool"

    def start(self):
        self.haproxy = Haproxy(self.herd)
        self.haproxy.start()
        self.generate("--port", self.port, "--haproxy", f"{self.haproxy.host}:{self.haproxy.port}")
        own = self.directory / "pgpool.conf"
        own.write_text(f"include '{self.file}'\nsocket_dir = '{self.directory}'\npcp_socket_dir = '{self.directory}'\npcp_port = {self.herd.ports.take()}\n"
                       f"pid_file_name = '{self.directory}/pid'\nlogdir = '{self.directory}'\nnum_init_children = 8\nunix_socket_directories = '{self.directory}'\n")
        (self.directory / "pool_hba.conf").write_text("host all all all scram-sha-256\n")
        (self.directory / "pool_passwd").write_text(f"postgres:TEXT{PASSWORDS['superuser']}\n")
        (self.directory / "pcp.conf").write_text("")
        self.run([*system.unprivileged(), "pgpool", "-n", "-D", "-f", str(own), "-a", str(self.directory / "pool_hba.conf"), "-F", str(self.directory / "pcp.conf")])
        self.wait_open()

    def stop(self):
        super().stop()
        self.haproxy.stop()


class VipManager(Router):
    """One on every node: the address is where the primary is. The nodes of the herd must have one port."""

    program = "vip-manager"

    def __init__(self, herd):
        super().__init__(herd)
        system.output(PROJECT / "scripts/fetch-package", "vip-3", timeout=300)
        self.binary = shutil.copy(PROJECT / "build/vip-3/usr/bin/vip-manager", self.directory)
        self.host, self.port = f"{herd.network.prefix}.200", herd.nodes[0].postgres_port
        self.managers = {}

    def start(self):
        for node in self.herd.nodes:
            self.regain_host(node)
        self.wait_open()

    def regain_host(self, node):
        made = self.herd.ctl("generate", "vip-manager", "--address", f"{self.host}/24", "--interface", "eth0", node=node)
        assert made.returncode == 0, made.stderr
        settings = dict(word.split("=", 1) for word in shlex.split(made.stdout, comments=True))
        self.managers[node] = self.run([*node.place.command_prefix, "env", *(f"{name}={value}" for name, value in settings.items()), str(self.binary)])

    def lose_host(self, node):
        system.kill_family(self.managers.pop(node).pid)
        self.drop_address(node)

    def drop_address(self, node):
        subprocess.run([*node.place.command_prefix, "ip", "addr", "del", f"{self.host}/24", "dev", "eth0"], capture_output=True)  # fails where it is not

    def stop(self):
        super().stop()
        for node in self.herd.nodes:
            self.drop_address(node)


class VirtualIp(Router):
    program = "vip"

    def __init__(self, herd, host, width):
        super().__init__(herd)
        self.host, self.port = host, herd.nodes[0].postgres_port
        for node in herd.nodes:
            node.postgres_port = self.port
            node.extra = {"postgresql": {"listen": f"*:{self.port}"}, "matriarch": {"vip": {"address": f"{host}/{width}", "interface": "eth0"}}}

    def holders(self):
        return [node for node in self.herd.nodes if f" {self.host}/" in system.run(["ip", "-n", node.place.name, "-o", "address"]).stdout]

    def wait_for_holder(self, node):
        system.wait_until(lambda: self.holders() == [node], 10, lambda: f"{node.name} alone has the address{self.herd.diagnosis}")


class Client(Writer):
    """An application that knows the router's address and nothing else: after any error it connects again."""

    def __init__(self, router, **options):
        super().__init__([router], **options)
        self.is_pinned = False
        self.failed = 0  # statements; what failed to connect is in `errors` alone

    def dsn_of(self, router):
        return router.dsn()

    def write(self, connection, router):
        try:
            super().write(connection, router)
        except Stopped:
            raise
        except Exception:
            self.failed += 1
            raise


def writes_to_an_old_primary(clients, others):
    """What clients were told to be committed on a timeline although a newer one had begun before it was sent."""
    began = {}
    for writer in (*clients, *others):
        for ack in writer.acks:
            began[ack.timeline] = min(ack.acknowledged, began.get(ack.timeline, ack.acknowledged))
    return [ack for client in clients for ack in client.acks if any(timeline > ack.timeline and ack.sent > at for timeline, at in began.items())]


def first_after(writers, timeline):
    return min((ack.acknowledged for writer in writers for ack in writer.acks if ack.timeline > timeline), default=None)


# ---- faults: each returns the moment it began, and a function that makes it good ----

def kill(herd, leader, way):
    at = leader.kill_everything()
    way.lose_host(leader)

    def start_again():
        leader.start()
        way.regain_host(leader)
    return at, start_again


def cut(herd, leader, way):
    at = time.monotonic()
    leader.place.cut()
    return at, leader.place.mend
