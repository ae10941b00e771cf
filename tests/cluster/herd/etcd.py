"""Real etcd servers, of whatever etcd is first in PATH, and herds that keep their cluster there."""
import base64
import json
import os
import shutil

from . import system, web
from .cluster import Herd
from .server import Server


def in_base64(text):
    return base64.b64encode(text if isinstance(text, bytes) else text.encode()).decode()


class Member(Server):
    """One member of an etcd cluster."""

    def __init__(self, herd, name, program):
        super().__init__(herd.work / name)
        self.name, self.program, self.host = name, program, herd.store_host
        self.client_port, self.peer_port = herd.ports.take(), herd.ports.take()
        self.options = []  # of this one alone

    @property
    def endpoint(self):
        return f"{self.host}:{self.client_port}"

    def spawn(self, everybody, options=()):
        client, peer = f"http://{self.endpoint}", f"http://{self.host}:{self.peer_port}"
        self.run(self.program, "--name", self.name, "--data-dir", self.directory / "data", "--listen-client-urls", client, "--advertise-client-urls", client,
                 "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                 "--initial-cluster", ",".join(f"{server.name}=http://{server.host}:{server.peer_port}" for server in everybody), *options, *self.options)

    def is_healthy(self):
        code, body = web.answer(f"http://{self.endpoint}/health", 1)
        return code == 200 and '"true"' in body


class Etcd:
    """A cluster of etcd. Whatever takes `servers` is done to all of them unless told otherwise."""

    def __init__(self, herd, size=1, options=()):
        program = shutil.copy(shutil.which("etcd"), herd.programs)  # where the unprivileged user can execute it
        self.servers, self.options = [Member(herd, f"etcd{index + 1}", program) for index in range(size)], options

    @property
    def endpoint(self):
        return self.servers[0].endpoint

    @property
    def endpoints(self):
        return [server.endpoint for server in self.servers]

    def start(self, deadline_s=30):
        """Starts those that do not run, and waits until all work."""
        for server in self.servers:
            if server.process is None:
                server.spawn(self.servers, self.options)
        system.wait_until(lambda: all(server.is_healthy() for server in self.servers), deadline_s, f"etcd is healthy: see {self.servers[0].log}")

    def freeze(self, servers=None):
        for server in servers or self.servers:
            server.freeze()

    def thaw(self, servers=None):
        for server in servers or self.servers:
            server.thaw()

    def kill(self, servers=None):
        for server in servers or self.servers:
            server.kill()

    def wipe(self):
        """As if the machines had been replaced: the same addresses, no data."""
        self.kill()
        for server in self.servers:
            shutil.rmtree(server.directory / "data")

    def ctl(self, *arguments):
        """Runs etcdctl on all servers; returns what it printed."""
        done = system.run(["etcdctl", f"--endpoints={','.join(self.endpoints)}", *arguments], errors="replace", env=os.environ | {"ETCDCTL_API": "3"}, timeout=30)
        assert done.returncode == 0, f"{arguments}: {done.stderr}"
        return done.stdout

    def compact(self, *login):
        """Forgets every earlier version of every key."""
        self.ctl(*login, "compact", str(json.loads(self.ctl(*login, "put", "-w", "json", "/compacted", "now"))["header"]["revision"]))

    def post(self, path, body):
        """One call of the API, which takes and gives keys and values in base64; etcdctl does not take any bytes."""
        return web.post(f"http://{self.endpoint}/v3{path}", body)

    def get(self, key):
        return self.post("/kv/range", {"key": in_base64(key)})

    def put(self, key, value):
        self.post("/kv/put", {"key": in_base64(key), "value": in_base64(value)})

    def replace(self, key, value, revision):
        """That value, in base64, unless the key was written since that revision."""
        key = in_base64(key)
        self.post("/kv/txn", {"compare": [{"key": key, "target": "MOD", "mod_revision": revision}], "success": [{"request_put": {"key": key, "value": value}}]})


class EtcdHerd(Herd):
    """A herd whose cluster lives in `servers` of etcd, each started with `etcd_options`."""

    def __init__(self, build, servers=3, etcd_options=(), **options):
        super().__init__(build, **options)
        self.etcd = Etcd(self, servers, etcd_options)

    def store_section(self, node):
        return {"etcd3": {"hosts": self.etcd.endpoints}}

    def start_store(self):
        self.etcd.start()

    def kill_store(self):
        self.etcd.kill()

    def path(self, suffix):
        return f"/service/{self.scope}/{suffix}"

    def text(self, suffix):
        """What stands in that key of the scope; nothing when it is empty or absent."""
        return self.etcd.ctl("get", "--print-value-only", self.path(suffix)).removesuffix("\n")

    def lease_of_the_leader(self):
        found = self.etcd.get(self.path("leader")).get("kvs")
        return int(found[0].get("lease", 0)) if found else None

    def key(self, suffix):
        """The document in that key of the scope, None when there is none."""
        return json.loads(self.text(suffix) or "null")
