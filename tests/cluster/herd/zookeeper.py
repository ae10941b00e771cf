"""Real ZooKeeper servers, of Debian's package, and herds that keep their cluster there."""
import socket

from . import system
from .cluster import Herd
from .server import Server

JARS = ":".join(f"/usr/share/java/{name}.jar" for name in ("zookeeper", "slf4j-simple", "netty-codec", "netty-resolver", "netty-transport-native-unix-common"))
JAVA = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", JARS]


class ZooKeeper:
    """One server or several. A session lasts 4 to 40 seconds there, as by default."""

    def __init__(self, herd, servers=1):
        self.directory = system.owned_directory(herd.work / "zookeeper")
        self.host, self.ports = herd.store_host, [herd.ports.take() for _ in range(servers)]
        self.peers = [(herd.ports.take(), herd.ports.take()) for _ in range(servers)]
        self.extra = [{} for _ in range(servers)]  # more settings of each
        self.java_options = []
        self.servers = [Server(self.directory, f"{server}.log") for server in range(servers)]

    @property
    def hosts(self):
        return [f"{self.host}:{port}" for port in self.ports]

    def start(self, deadline_s=60):
        for number, server in enumerate(self.servers):
            if server.process is None:
                self.start_one(number)
        system.wait_until(lambda: all(self.mode(server) for server in range(len(self.ports))), deadline_s, f"ZooKeeper has a leader: see {self.directory}")

    def start_one(self, server):
        data = system.owned_directory(self.directory / str(server))
        settings = {"dataDir": data, "clientPort": self.ports[server], "clientPortAddress": self.host, "tickTime": 2000, "initLimit": 10, "syncLimit": 5,
                    "maxClientCnxns": 0, "admin.enableServer": "false"} | self.extra[server]
        if len(self.ports) > 1:
            settings |= {f"server.{index + 1}": f"{self.host}:{peer}:{election}" for index, (peer, election) in enumerate(self.peers)}
        file = self.directory / f"{server}.cfg"
        for path, text in ((file, "".join(f"{key}={value}\n" for key, value in settings.items())), (data / "myid", str(server + 1))):
            path.write_text(text)
            path.chmod(0o644)
        self.servers[server].run(*JAVA, *self.java_options, "org.apache.zookeeper.server.quorum.QuorumPeerMain", file)

    def mode(self, server):
        """standalone, leader or follower; nothing when it does not serve."""
        try:
            with socket.create_connection((self.host, self.ports[server]), 2) as line:
                line.sendall(b"srvr")
                answer = b"".join(iter(lambda: line.recv(4096), b"")).decode()
        except OSError:
            return None
        return next((text.removeprefix("Mode: ") for text in answer.splitlines() if text.startswith("Mode: ")), None)

    def leader(self):
        return next(server for server in range(len(self.ports)) if self.mode(server) in ("leader", "standalone"))

    def freeze(self):
        for server in self.servers:
            server.freeze()

    def thaw(self):
        for server in self.servers:
            server.thaw()

    def kill(self, *servers):
        """These, or all."""
        for server in servers or range(len(self.servers)):
            self.servers[server].kill()


class ZooKeeperHerd(Herd):
    """A herd whose cluster lives in ZooKeeper."""

    def __init__(self, build, *arguments, zookeepers=1, **options):
        super().__init__(build, *arguments, **options)
        self.zookeeper = ZooKeeper(self, zookeepers)

    def store_section(self, node):
        return {"zookeeper": {"hosts": self.zookeeper.hosts}}

    def start_store(self):
        self.zookeeper.start()

    def kill_store(self):
        self.zookeeper.kill()
