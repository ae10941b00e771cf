"""A real Consul server, unpacked aside by scripts/fetch-package, and herds that keep their cluster there."""
import json
import shutil
import urllib.error
import urllib.request

from . import system
from .cluster import Herd
from .server import Server
from .system import PROJECT


class Consul(Server):
    """One server. Its own limits are those of a site: a session lives ten seconds at least."""

    def __init__(self, herd, name="consul"):
        super().__init__(herd.work / name)
        system.output(PROJECT / "scripts/fetch-package", "consul-1.8", timeout=300)
        self.program = shutil.copy(PROJECT / "build/consul-1.8/usr/bin/consul", herd.programs)
        self.name = name
        self.host, self.port, self.ports = herd.store_host, herd.ports.take(), [herd.ports.take() for _ in range(2)]
        self.extra = {}  # settings that go over those below
        self.token = ""  # of the tests' own requests

    def start(self, deadline_s=30):
        if self.process is None:
            self.spawn()
        system.wait_until(lambda: self.get("status/leader"), deadline_s, f"Consul has a leader: see {self.log}")

    def spawn(self):
        settings = {"server": True, "bootstrap_expect": 1, "bind_addr": self.host, "client_addr": self.host, "data_dir": str(self.directory / "data"),
                    "node_name": self.name, "disable_update_check": True, "leave_on_terminate": False, "performance": {"raft_multiplier": 1},
                    "ports": {"http": self.port, "server": self.ports[0], "serf_lan": self.ports[1], "serf_wan": -1, "dns": -1, "grpc": -1}}
        file = self.directory / "consul.json"
        file.write_text(json.dumps(settings | self.extra | {"ports": settings["ports"] | self.extra.get("ports", {})}))
        file.chmod(0o644)
        self.run(self.program, "agent", "-config-file", file)

    def request(self, method, path, body=None):
        request = urllib.request.Request(f"http://{self.host}:{self.port}/v1/{path}", body and json.dumps(body).encode(), {"X-Consul-Token": self.token}, method=method)
        with urllib.request.urlopen(request, timeout=5) as answer:
            return json.loads(answer.read() or "null")

    def get(self, path):
        """The answer to a GET; nothing when there is none."""
        try:
            return self.request("GET", path)
        except (urllib.error.URLError, OSError):
            return None


class ConsulHerd(Herd):
    """A herd whose cluster lives in Consul, and whose members are in its catalogue."""

    def __init__(self, build, **options):
        super().__init__(build, **options)
        self.consul = Consul(self)

    def store_section(self, node):
        return {"consul": {"host": f"{self.consul.host}:{self.consul.port}", "register_service": True}}

    def start_store(self):
        self.consul.start()

    def kill_store(self):
        self.consul.kill()

    def primaries_in_catalogue(self):
        """Ports of those that Consul's DNS would name as primary.SCOPE.service.consul."""
        return [service["ServicePort"] for service in self.consul.get(f"catalog/service/{self.scope}") or [] if "primary" in service["ServiceTags"]]
