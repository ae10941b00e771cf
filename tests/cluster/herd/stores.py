"""The five stores behind one face: each real, with TLS, client certificates and its access control, and reached through a relay.

A store of another program has two servers, and the nodes know the first: without the second it answers, but has no leader.
"""
import base64
import hashlib
import json
import re
import shutil
import signal
import ssl
import uuid
from contextlib import contextmanager
from functools import cached_property
from typing import NamedTuple

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import NoNodeError

from . import system, web
from .authority import Authority, publish
from .cluster import Herd
from .consul import Consul, ConsulHerd
from .etcd import EtcdHerd, in_base64
from .kubernetes import LABELS, KubernetesHerd
from .relay import Relay
from .zookeeper import ZooKeeperHerd


class Access(NamedTuple):
    """How a client comes to the store. Without `cacert` it speaks in clear."""
    port: int
    password: str | None = None
    cacert: str | None = None
    cert: str | None = None
    host: str = "127.0.0.1"

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    @property
    def scheme(self):
        return "https" if self.cacert else "http"

    @property
    def files(self):
        return given(cacert=self.cacert, cert=self.cert, key=self.cert)


def given(**settings):
    return {name: value for name, value in settings.items() if value}


class Guarded(Herd):
    """What the five have in common. With `in_clear` nodes that are started from then on do without TLS.

    Each has `section(access)` for a file, `record(name)` to read past the relay, `admit_nodes()` for a store without data, and its own way to
    each fault. `tls_port` and `clear_port` lead through the relay.
    """
    ttl_s = lease_s = 12  # the primary counts on `lease_s` after a renewal
    user = None  # in the certificates of clients

    def __init__(self, build, dynamic=None, in_clear=False, **options):
        timing = {"ttl": self.ttl_s, "loop_wait": 2, "retry_timeout": 4, "synchronous_mode": True}
        super().__init__(build, scope="guarded", dynamic=timing | (dynamic or {}), fsync="off", **options)
        self.in_clear, self.relay, self.password = in_clear, Relay(self.ports), str(uuid.uuid4())
        self.server_certificate, self.client_certificate = self.authority.issue("server"), self.authority.issue("client", user=self.user)

    @cached_property
    def authority(self):
        return Authority(self.work)

    @property
    def access(self):
        return Access(self.clear_port, self.password) if self.in_clear else Access(self.tls_port, self.password, self.authority.file, self.client_certificate)

    @property
    def store_ports(self):
        """All that nodes and commands reach the store by."""
        return [self.tls_port, self.clear_port]

    def store_section(self, node):
        return self.section(self.access)

    def start(self, deadline_s=120):
        self.admit_nodes()
        super().start(deadline_s)

    def clean_up(self, *trouble):
        super().clean_up(*trouble)
        self.relay.close()

    def key_of(self, name):
        return f"/service/{self.scope}/{name}"

    def advertises(self, leader):
        """Whether applications that go by the store find this primary."""
        return self.record("leader") == leader.name

    def requests(self):
        """How many have passed the relay in clear."""
        return sum(len(re.findall(rb" HTTP/1\.1\r\n", bytes(line.sent))) for line in self.relay.lines)

    def reload(self):
        for node in self.nodes:
            node.write_settings()
            system.send([node.guardian()], signal.SIGHUP)

    @contextmanager
    def gone(self):
        self.kill_servers()
        try:
            yield
        finally:
            self.start_servers()

    @contextmanager
    def leaderless(self):
        self.kill_second_server()
        try:
            yield
        finally:
            self.start_servers()

    @contextmanager
    def credentials_expired(self):
        self.replace_password()
        try:
            yield
        finally:
            self.reload()

    @contextmanager
    def certificate_expired(self):
        """That of the nodes. It counts from the next connection on, and is renewed without a word to them."""
        log = self.leader().log
        logged = log.stat().st_size
        self.authority.issue("client", user=self.user, expired=True)
        try:
            self.relay.break_connections()
            # While one thread of a node reads the new file, another may connect with the old certificate, and renew the lease on and on.
            system.wait_until(lambda: b" expired on " in log.read_bytes()[logged:], self.ttl_s, lambda: f"the primary has read the file{self.diagnosis}")
            self.relay.break_connections()
            yield
        finally:
            self.authority.issue("client", user=self.user)

    @contextmanager
    def server_certificate_expired(self):
        self.show_certificate(expired=True)
        try:
            yield
        finally:
            self.show_certificate(expired=False)

    def show_certificate(self, expired):
        with self.gone():
            self.authority.issue("server", expired=expired)

    def lose_data(self):
        with self.relay.down():
            with self.gone():
                for directory in self.data_directories():
                    shutil.rmtree(directory)
            self.admit_nodes()
            assert self.record("config") is None

    def break_watches(self, node):
        """Those of that node at least; and where the store keeps a history to go on from, it is dropped."""
        self.relay.break_connections()

    def remote_node(self):
        """One whose writes pass the relay."""
        return self.leader()


class GuardedEtcd(Guarded, EtcdHerd):
    ROOT = ("--user", "root:of-etcd")

    def __init__(self, build, **options):
        super().__init__(build, servers=2, etcd_options=["--bcrypt-cost", "4"], **options)
        first, port = self.etcd.servers[0], self.ports.take()
        first.options = ["--listen-client-urls", f"http://{first.endpoint},https://127.0.0.1:{port}", "--client-cert-auth", "--trusted-ca-file", self.authority.file,
                         "--cert-file", self.server_certificate, "--key-file", self.server_certificate]
        self.tls_port, self.clear_port = self.relay.to(port), self.relay.to(first.client_port)
        self.start_servers, self.kill_servers, self.kill_second_server = self.etcd.start, self.etcd.kill, self.etcd.servers[1].kill

    @staticmethod
    def section(access):
        login = {"username": "pg", "password": access.password} if access.password else {}
        return {"etcd3": {"hosts": [access.address], "protocol": access.scheme, "use_proxies": True} | access.files | login}

    def admit_nodes(self):
        for command in (f"user add {self.ROOT[1]}", "user grant-role root root", f"user add pg:{self.password}", "role add pg",
                        f"role grant-permission pg --prefix readwrite {self.key_of('')}", "user grant-role pg pg", "auth enable"):
            self.etcd.ctl(*command.split())

    def replace_password(self):
        self.password = str(uuid.uuid4())
        for command in ("user delete pg", f"user add pg:{self.password}", "user grant-role pg pg"):
            self.etcd.ctl(*self.ROOT, *command.split())
        self.break_watches(None)  # etcd renews a lease for anybody, and an open watch still tells the primary that it leads

    def record(self, name):
        return self.etcd.ctl(*self.ROOT, "get", "--print-value-only", self.key_of(name)).strip() or None

    def lease(self):
        return next((key["lease"] for key in json.loads(self.etcd.ctl(*self.ROOT, "get", "-w", "json", self.key_of("leader"))).get("kvs", [])), None)

    def revoke_lease(self):
        self.etcd.ctl(*self.ROOT, "lease", "revoke", f"{self.lease():x}")

    def break_watches(self, node):
        super().break_watches(node)
        self.etcd.compact(*self.ROOT)

    def data_directories(self):
        return [server.directory / "data" for server in self.etcd.servers]


class GuardedConsul(Guarded, ConsulHerd):
    ttl_s, lease_s = 20, 10

    def __init__(self, build, **options):
        super().__init__(build, **options)
        self.servers, port, self.consul.token = [self.consul, Consul(self, "second")], self.ports.take(), str(uuid.uuid4())
        for server, other in zip(self.servers, reversed(self.servers)):
            server.extra = {"bootstrap_expect": 2, "retry_join": [f"127.0.0.1:{other.ports[1]}"], "retry_interval": "1s", "primary_datacenter": "dc1",
                            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": self.consul.token, "agent": self.consul.token}}}
        self.consul.extra |= {"ports": {"https": port}, "verify_incoming_https": True, "ca_file": self.authority.file,
                              "cert_file": self.server_certificate, "key_file": self.server_certificate}
        self.tls_port, self.clear_port = self.relay.to(port), self.relay.to(self.consul.port)
        self.kill_second_server = self.servers[1].kill

    def start_store(self):
        self.servers[1].spawn()
        super().start_store()

    def kill_store(self):
        self.kill_servers()

    def start_servers(self):
        for server in self.servers:
            if server.process is None:
                server.spawn()
        system.wait_until(lambda: self.consul.get("acl/tokens?consistent"), 60, f"Consul has a leader and its access control: see {self.consul.directory}")

    def kill_servers(self):
        for server in self.servers:
            server.kill()

    def section(self, access):
        return {"consul": {"url": f"{access.scheme}://{access.address}", "register_service": True} | access.files | given(token=access.password)}

    def admit_nodes(self):
        """With the rights that docs/consensus-store.md names."""
        self.start_servers()
        rules = {"key_prefix": f"service/{self.scope}", "session_prefix": "", "service_prefix": self.scope}
        self.consul.request("PUT", "acl/policy", {"Name": "pg", "Rules": "\n".join(f'{kind} "{name}" {{ policy = "write" }}' for kind, name in rules.items())})
        self.make_token()

    def make_token(self):
        self.accessor = self.consul.request("PUT", "acl/token", {"SecretID": self.password, "Policies": [{"Name": "pg"}]})["AccessorID"]

    def replace_password(self):
        self.consul.request("DELETE", f"acl/token/{self.accessor}")
        self.password = str(uuid.uuid4())
        self.make_token()

    def entry(self, name):
        return (self.consul.get(f"kv{self.key_of(name)}?consistent") or [{}])[0]

    def record(self, name):
        return base64.b64decode(self.entry(name).get("Value") or "").decode() or None

    def advertises(self, leader):
        return self.primaries_in_catalogue() == [leader.postgres_port] and len(self.consul.get(f"catalog/service/{self.scope}")) == len(self.nodes)

    def lease(self):
        return self.entry("leader").get("Session")

    def revoke_lease(self):
        self.consul.request("PUT", f"session/destroy/{self.lease()}")

    def data_directories(self):
        return [server.directory / "data" for server in self.servers]


class GuardedZooKeeper(Guarded, ZooKeeperHerd):
    ttl_s, lease_s = 20, 10

    def __init__(self, build, **options):
        super().__init__(build, zookeepers=2, **options)
        port = self.ports.take()
        self.zookeeper.extra[0] = {"secureClientPort": port, "secureClientPortAddress": "127.0.0.1", "ssl.clientAuth": "need",
                                   "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
                                   "ssl.keyStore.location": self.server_certificate, "ssl.trustStore.location": self.authority.file, "ssl.trustStore.type": "PEM"}
        self.tls_port, self.clear_port = self.relay.to(port), self.relay.to(self.zookeeper.ports[0])
        self.start_servers, self.kill_servers = self.zookeeper.start, self.zookeeper.kill

    def kill_second_server(self):
        self.zookeeper.kill(1)

    def section(self, access):
        digest = in_base64(hashlib.sha1(f"pg:{access.password}".encode()).digest())
        login = {"auth_data": {"digest": f"pg:{access.password}"}, "set_acls": {f"digest:pg:{digest}": ["ALL"]}} if access.password else {}
        return {"zookeeper": {"hosts": [access.address], "use_ssl": bool(access.cacert)} | access.files | login}

    def admit_nodes(self):
        """ZooKeeper has no list of users: the nodes protect what they create."""

    @contextmanager
    def client(self, **options):
        client = KazooClient(self.zookeeper.hosts[0], auth_data=[("digest", f"pg:{self.password}")], **options)
        client.start()
        try:
            yield client
        finally:
            client.stop()
            client.close()

    def entry(self, name):
        """Its value, and the session that it lives with."""
        with self.client() as client:
            client.sync("/")
            try:
                value, about = client.get(self.key_of(name))
            except NoNodeError:
                return None, None
        return value.decode(), about.ephemeralOwner

    def record(self, name):
        return self.entry(name)[0]

    def lease(self):
        return self.entry("leader")[1]

    def revoke_lease(self):
        """A session is ended by a client that has it. The node keeps it in its run directory, which is the last argument of its agent."""
        with open(system.command_line(self.leader().agent()[0]).split()[-1] + "/zookeeper.session", "rb") as file:
            session = int(file.readline().split()[0]), file.read()
        with self.relay.down(), self.client(client_id=session):
            pass

    def data_directories(self):
        return [self.zookeeper.directory / str(server) for server in range(2)]

    def requests(self):
        count = 0
        for line in self.relay.lines:
            at = 0
            while at < len(line.sent):
                at, count = at + 4 + int.from_bytes(line.sent[at:at + 4], "big"), count + 1
        return count


class GuardedKubernetes(Guarded, KubernetesHerd):
    """A token or a certificate is enough there. The nodes have a token of their service account in a file, as in a Pod."""
    user = "system:serviceaccount:default:matriarch"

    def __init__(self, build, **options):
        super().__init__(build, etcd_servers=2, **options)
        self.tls_port, self.clear_port = self.relay.to(self.kubernetes.port), self.relay.to(self.kubernetes.port, self.kubernetes.trust)
        self.start_servers, self.kill_second_server = self.kubernetes.start, self.kubernetes.etcd.servers[1].kill
        self.token_file = self.work / "token"

    @property
    def authority(self):
        return self.kubernetes.authority

    @property
    def access(self):
        return super().access._replace(cert=None)

    def kill_servers(self):
        self.kubernetes.kill()
        self.kubernetes.etcd.kill()

    def section(self, access):
        name = f"context-{len(self.kubernetes.contexts)}"
        token = {"tokenFile": str(self.token_file)} if access.password == self.password else {"token": access.password}
        self.kubernetes.add_context(name, given(**{"server": f"{access.scheme}://{access.address}", "certificate-authority": access.cacert}),
                                    given(**{"client-certificate": access.cert, "client-key": access.cert} | token))
        return {"kubernetes": {"context": name, "labels": LABELS}}

    def admit_nodes(self):
        if not self.kubernetes.objects("pods"):
            self.apply_manifests()
        self.make_token()
        self.reload()

    def make_token(self):
        """It is good for as long as a Secret exists."""
        self.kubernetes.change("POST", "secrets", {"metadata": {"name": "token"}})
        wanted = {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Secret", "name": "token"}}}
        self.password = self.kubernetes.change("POST", "serviceaccounts/matriarch/token", wanted)["status"]["token"]

    def replace_password(self):
        old = self.password
        self.kubernetes.change("DELETE", "secrets/token")
        self.make_token()
        system.wait_until(lambda: self.kubernetes.request("GET", "/api", token=old)[0] == 401, 30, "the API server has forgotten the old token")

    def reload(self):
        """As the kubelet does it: the nodes are not told."""
        publish(self.token_file, self.password.encode())

    def certificate_expired(self):
        return self.server_certificate_expired()

    def show_certificate(self, expired):
        """The server follows its file."""
        with open(self.authority.issue("server", expired=expired)) as file:
            issued = file.read()
        system.wait_until(lambda: ssl.get_server_certificate(("127.0.0.1", self.kubernetes.port)) in issued, 90, "the API server shows the new certificate")
        self.relay.break_connections()

    def metadata(self, suffix):
        return self.kubernetes.objects("configmaps").get(f"{self.scope}-{suffix}", {}).get("metadata", {})

    def key_of(self, name):
        return f"{self.scope}-{name}"

    def record(self, name):
        return self.metadata("leader" if name == "leader" else "config").get("annotations", {}).get(name)

    def advertises(self, leader):
        return self.called_primary() == [leader.name]

    def lease(self):
        return self.record("leader") and self.metadata("leader").get("uid")

    def revoke_lease(self):
        self.kubernetes.change("DELETE", f"configmaps/{self.scope}-leader")

    def break_watches(self, node):
        super().break_watches(node)
        self.kubernetes.etcd.compact()

    def data_directories(self):
        return [server.directory / "data" for server in self.kubernetes.etcd.servers]


class GuardedEmbedded(Guarded):
    """An agent has its store on a Unix socket, so the relay lies between the stores. `in_clear` they have the secret in place of certificates.

    `access` is that of a program that takes the first node for an etcd.
    """
    ttl_s = lease_s = 8
    section = staticmethod(GuardedEtcd.section)

    def __init__(self, build, dynamic=None, **options):
        super().__init__(build, {"loop_wait": 1, "retry_timeout": 3} | (dynamic or {}), **options)
        self.relayed = {node: self.relay.to(node.raft_port) for node in self.nodes}
        self.tls_port = self.clear_port = self.nodes[0].store_port

    @property
    def store_ports(self):
        return [*self.relayed.values(), *(node.store_port for node in self.nodes)]

    def store_section(self, node):
        section = Herd.store_section(self, node)["embedded"] | {"client_username": "pg", "client_password": self.password}
        section |= {"advertise": f"127.0.0.1:{self.relayed.get(node, node.raft_port)}", "peers": [f"127.0.0.1:{port}" for port in self.relayed.values()]}
        if not self.in_clear:
            del section["secret"]
            section |= {"certfile": self.server_certificate, "cafile": self.authority.file}
        return {"embedded": section}

    def admit_nodes(self):
        """They are the store."""

    def post(self, path, body, node=None):
        tls = ssl.create_default_context(cafile=self.authority.file)
        tls.load_cert_chain(self.client_certificate)
        return web.post(f"{self.access.scheme}://127.0.0.1:{(node or self.nodes[0]).store_port}{path}", body, 10, tls)

    def entry(self, name):
        return self.post("/v3/kv/range", {"key": in_base64(self.key_of(name))}).get("kvs", [{}])[0]

    def record(self, name):
        return base64.b64decode(self.entry(name).get("value", "")).decode() or None

    def lease(self):
        return self.entry("leader").get("lease")

    def revoke_lease(self):
        self.post("/v3/lease/revoke", {"ID": self.lease()})

    @contextmanager
    def gone(self):
        """A store that dies is started again at once, so they hang first."""
        stores = [pid for node in self.nodes for pid in node.store()]
        system.send(stores, signal.SIGSTOP)
        try:
            yield
        finally:
            system.send(stores, signal.SIGKILL)

    def leaderless(self):
        return self.relay.down()

    def certificate_expired(self):
        return self.server_certificate_expired()

    def show_certificate(self, expired):
        self.authority.issue("server", expired=expired)
        self.relay.break_connections()

    def lose_data(self):
        with self.gone():
            for node in self.nodes:
                shutil.rmtree(node.directory / "consensus")
        system.wait_until(lambda: self.ctl("store", "status").returncode == 0, 60, lambda: f"the stores have founded a cluster{self.diagnosis}")

    def break_watches(self, node):
        system.send(node.store(), signal.SIGKILL)

    def remote_node(self):
        return next(node for node in self.replicas() if self.post("/matriarch/store/status", {}, node)["node"]["state"] != "leader")


KINDS = {"embedded": GuardedEmbedded, "etcd": GuardedEtcd, "consul": GuardedConsul, "zookeeper": GuardedZooKeeper, "kubernetes": GuardedKubernetes}


def every_store(group):
    """Parameters for a fixture or a test. Those of one group and store stay in one process of pytest."""
    return [pytest.param(kind, id=name, marks=pytest.mark.xdist_group(f"{group}-{name}")) for name, kind in KINDS.items()]
