"""One node: its directory, its configuration, its processes."""
import json
import os
import re
import signal
import subprocess
import time

import psycopg2
import psycopg2.errors
import yaml

from . import sql, system, web

# What a writer pinned to a replica leaves in its log, many times a second.
REFUSED_WRITE = re.compile(r"cannot execute INSERT in a read-only transaction|STATEMENT:  INSERT INTO acknowledged")
PASSWORDS = {"superuser": "s3cret-super", "replication": "s3cret-repl", "rewind": "s3cret-rewind"}
NEAR_BYTES = 512 * 1024  # half of the default maximum_lag_on_failover


def position(status):
    """How much WAL it has, by its answer to /patroni."""
    return max(status.get("xlog", {}).get(name) or 0 for name in ("location", "received_location", "replayed_location"))


class Node:
    trust = None  # the ssl.SSLContext of clients, if its REST API has TLS

    def __init__(self, herd, index, place=None, capabilities=()):
        self.herd, self.index, self.name, self.place = herd, index, f"n{index}", place
        self.host = place.host if place else "127.0.0.1"
        self.prefix = [*(place.command_prefix if place else []), *system.unprivileged(capabilities)]
        self.directory = system.owned_directory(herd.work / self.name)
        self.postgres_port, self.rest_port = herd.ports.take(), herd.ports.take()
        self.raft_port, self.store_port = herd.ports.take(), herd.ports.take()
        self.data = self.directory / "data"
        self.programs = herd.programs
        self.process = None
        self.extra = {}  # merged into the configuration before it is written

    # ---- configuration ----

    def settings(self):
        herd = self.herd
        tree = {
            "scope": herd.scope,
            "name": self.name,
            "log": {"level": herd.log_level},
            "restapi": {"listen": f"{self.host}:{self.rest_port}", "connect_address": f"{self.host}:{self.rest_port}"},
            "bootstrap": {
                "dcs": herd.dynamic,
                "initdb": [{"encoding": "UTF8"}, "data-checksums", {"auth-local": "trust"}, {"auth-host": "scram-sha-256"}],
            },
            "postgresql": {
                "listen": f"{self.host}:{self.postgres_port}",
                "connect_address": f"{self.host}:{self.postgres_port}",
                "data_dir": str(self.data),
                "bin_dir": str(system.POSTGRES_BIN),
                "pgpass": str(self.directory / "pgpass"),
                "use_unix_socket": False,
                "authentication": {role: {"username": "postgres" if role == "superuser" else role, "password": word}
                                   for role, word in PASSWORDS.items()},
                "parameters": {"unix_socket_directories": str(self.directory), "shared_buffers": "16MB", "fsync": herd.fsync,
                               "max_connections": 60, "wal_log_hints": "on", "logging_collector": "off"},
                "pg_hba": ["local all all trust", "host replication replication all scram-sha-256", "host all all all scram-sha-256"],
                "use_pg_rewind": True,
            },
        }
        if self.place:
            tree["matriarch"] = {"insecure_api": True}  # the tests call from an address that is no member's
        tree.update(herd.store_section(self))
        for section, content in self.extra.items():
            if isinstance(content, dict):
                tree.setdefault(section, {}).update(content)
            else:
                tree[section] = content
        if herd.archive and not re.search("archive_mode|restore_command", json.dumps(tree, default=str)):
            herd.archive.add_to(tree["postgresql"])
        return tree

    @property
    def file(self):
        return self.directory / "node.yml"

    @property
    def log(self):
        return self.directory / "log"

    def write_settings(self):
        self.file.write_text(yaml.safe_dump(self.settings(), sort_keys=False))
        self.file.chmod(0o600)
        if os.geteuid() == 0:
            owner = self.directory.stat()
            os.chown(self.file, owner.st_uid, owner.st_gid)

    # ---- life ----

    def command(self):
        return [str(self.programs / "matriarch"), str(self.file)]

    def spawn(self, command=None, **options):
        """Another process of its service, or that command in its place."""
        return system.spawn([*self.prefix, *(command or self.command())], self.log, cwd=self.directory, **options)

    def start(self):
        """What a service manager does: starts the node's one service."""
        self.write_settings()
        self.process = self.spawn()

    def run_to_its_end(self, deadline_s=30):
        """Starts the service and waits until it gives up by itself: (exit code, everything it said)."""
        began = self.log.stat().st_size if self.log.exists() else 0
        self.start()
        try:
            code = self.process.wait(deadline_s)
        except subprocess.TimeoutExpired:
            self.destroy()
            raise TimeoutError(f"{self.name} still runs after {deadline_s} s:\n{self.tail()}") from None
        self.process = None
        return code, self.log.read_bytes()[began:].decode(errors="replace")

    def stop(self, deadline_s=60):
        if self.process is None:
            return
        if self.process.poll() is None:
            system.send([self.guardian()], signal.SIGTERM)
            try:
                self.process.wait(deadline_s)
            except subprocess.TimeoutExpired:
                system.kill_family(self.process.pid)
                self.process.wait(10)
                raise
        self.process = None

    def kill_everything(self):
        """Power loss as far as processes go. Returns the moment before the first signal."""
        self.herd.shared_memory.note(self.family())
        at = time.monotonic()
        system.kill_family(self.process.pid)
        self.process.wait(10)
        self.process = None
        return at

    def destroy(self):
        if self.process is not None:
            self.kill_everything()

    @property
    def is_in_sight(self):
        """It was started, and the caller's network reaches it."""
        return self.process is not None and not (self.place and self.place.is_cut)

    # ---- processes ----

    def guardian(self):
        """The service's main process: every prefix ends in an exec."""
        return self.process.pid

    def family(self):
        return system.family(self.process.pid)

    def find(self, what):
        """Processes of this node whose command line contains `what`."""
        return [pid for pid in self.family() if what in system.command_line(pid)]

    def agent(self):
        return self.find("matriarch agent")

    def store(self):
        return self.find("matriarch store")

    def own_memory(self):
        """Bytes that each process of Matriarch has of its own, by its pid."""
        return {pid: system.own_memory(pid) for pid in [self.guardian(), *self.agent(), *self.store()]}

    def postmaster(self):
        pid_file = self.data / "postmaster.pid"
        return int(pid_file.read_text().split("\n")[0]) if pid_file.exists() else None

    def postmaster_is_primary(self):
        """Whether a server runs here that is not in recovery, as its processes tell: asks nobody, so it works for a node that is cut off."""
        return any("walwriter" in system.command_line(pid) for pid in self.family())

    def can_only_be_read(self):
        try:
            return self.query("SELECT pg_is_in_recovery()")[0][0]
        except psycopg2.Error:
            return False

    # ---- asking ----

    def url(self, path):
        return f"{'https' if self.trust else 'http'}://{self.host}:{self.rest_port}{path}"

    def get(self, path, timeout=2.0):
        """(status, body) of a GET on the REST API; (0, reason) when nobody answers."""
        return web.answer(self.url(path), timeout, self.trust)

    def status(self):
        code, body = self.get("/patroni")
        try:
            return json.loads(body) if code else {}
        except ValueError:
            return {}

    def members(self):
        code, body = self.get("/cluster")
        return json.loads(body)["members"] if code == 200 else []

    def is_leader(self):
        return self.get("/leader")[0] == 200

    def is_streaming(self):
        status = self.status()
        return status.get("state") == "running" and status.get("replication_state") == "streaming"

    def keeps_up_with(self, leader_status):
        """It streams, and is near enough to take over: one that has just connected may be whole WAL files behind."""
        status = self.status()
        return (self.is_streaming() and status.get("timeline") == leader_status.get("timeline")
                and position(leader_status) - position(status) <= NEAR_BYTES)

    def dsn(self):
        return (f"host={self.host} port={self.postgres_port} user=postgres password={PASSWORDS['superuser']} dbname=postgres "
                "connect_timeout=1")

    def connect(self):
        """For a test's own questions. A login can take seconds beside other clusters; who measures a silence connects with dsn()."""
        connection = psycopg2.connect(self.dsn(), connect_timeout=10)
        connection.autocommit = True
        return connection

    def query(self, *statements):
        """In one session, each with a commit of its own. Returns the rows of the last one."""
        return sql.in_session(self.connect(), *statements)

    def rows_so_far(self, statement):
        """None while a standby has not replayed the table."""
        try:
            return self.query(statement)
        except psycopg2.errors.UndefinedTable:
            return None

    def tail(self, lines=40):
        """The end of its log, without the many writes that a replica refused."""
        if not self.log.exists():
            return "(no log)"
        said = [line for line in self.log.read_text(errors="replace").splitlines() if not REFUSED_WRITE.search(line)]
        return "\n".join(said[-lines:])
