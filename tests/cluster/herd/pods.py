"""The StatefulSet of tests/kubernetes/released-manifests, with the test as its controller, kubelet and DNS. Needs root.

A Pod runs with the file and the variables of the manifests, in namespaces of its own for network and mounts, at a new address each time.
"""
import json
import os

import yaml

from . import system
from .authority import publish
from .kubernetes import TOKEN_OF_NODES, KubernetesHerd
from .network import Place, ip
from .node import PASSWORDS, Node
from .system import PROJECT

BASE = PROJECT / "tests/kubernetes/released-manifests"
# Arguments: the herd's directory, the Pod's volume, its command.
MOUNTS = """set -e
mount --bind "$1/hosts" /etc/hosts
mount --bind "$1/nsswitch.conf" /etc/nsswitch.conf
mount --bind "$2" /var/lib/postgresql
mount -t tmpfs tmpfs /run
install -d -m 1777 /run/matriarch /run/postgresql /run/secrets/kubernetes.io
ln -s "$1/serviceaccount" /run/secrets/kubernetes.io
shift 2
exec "$@"
"""


class Pod(Node):
    def __init__(self, herd, index):
        super().__init__(herd, index)
        self.name, self.postgres_port, self.rest_port = f"main-{index}", 5432, 8008
        self.closed_port = herd.ports.take()

    def settings(self):
        return self.herd.settings

    def dsn(self):
        """Without a Pod a service refuses at once."""
        return super().dsn() if self.process else f"host=127.0.0.1 port={self.closed_port}"

    def environment(self):
        secrets = {line.split("=")[0]: PASSWORDS["superuser"] for line in (BASE / "secrets.env").read_text().split()}
        own = {one["name"]: one.get("value", self.name).replace("$(PATRONI_NAME)", self.name) for one in self.herd.template["spec"]["containers"][0]["env"]}
        api = {"KUBERNETES_SERVICE_HOST": self.herd.kubernetes.host, "KUBERNETES_SERVICE_PORT": str(self.herd.kubernetes.port)}
        return {"PATH": os.environ["PATH"], "HOME": "/var/lib/postgresql", "MATRIARCH_CONFIG_FILE": str(self.file)} | secrets | own | api

    def start(self):
        herd = self.herd
        self.place = Place(herd.network, len(herd.network.places) + 1)
        herd.network.places.append(self.place)
        self.place.make()
        self.host = self.place.host
        herd.kubernetes.create_pod(self.name, herd.template["metadata"]["labels"], self.host)
        herd.publish_names()
        self.write_settings()
        self.process = system.spawn([*self.place.command_prefix, "unshare", "--mount", "sh", "-c", MOUNTS, "pod", herd.work, self.directory,
                                     *system.unprivileged(), *self.command()], self.log, cwd=self.directory, env=self.environment())

    def delete(self):
        """SIGTERM. Returns the exit code."""
        process = self.process
        self.stop()
        self.vanish()
        return process.returncode

    def lose(self):
        """With its host: none of its connections is closed."""
        self.place.cut()
        self.kill_everything()
        self.vanish()

    def vanish(self):
        ip("link", "del", self.place.outer)
        self.place = None
        self.herd.publish_names()
        self.herd.kubernetes.change("DELETE", f"pods/{self.name}")

    def execute(self, *arguments, check=True):
        """`kubectl exec POD -- matriarch ...`"""
        done = system.run(["nsenter", f"--target={self.guardian()}", "--net", "--mount", *system.unprivileged(), self.programs / "matriarch", *arguments],
                          env=self.environment(), timeout=90)
        assert done.returncode == 0 or not check, done.stdout + done.stderr + self.herd.diagnosis
        return done.stdout


class StatefulSet(KubernetesHerd):
    """`pods` are the five that it can have, `nodes` those that it has. `settings` is their file, with `use_endpoints`."""
    rights = "tests/kubernetes/released-manifests/rbac.yaml"

    def __init__(self, build, dynamic=None):
        super().__init__(build, size=0, scope="main", networked=True, use_endpoints=True)
        self.template = yaml.safe_load((BASE / "nodes.yaml").read_text())["spec"]["template"]
        self.settings = yaml.safe_load((BASE / "node.yml").read_text())
        self.settings["matriarch"]["kubernetes"]["use_endpoints"] = True
        self.dynamic = self.settings["bootstrap"]["dcs"]
        self.dynamic |= dynamic or {}
        self.pods = [Pod(self, index) for index in range(5)]
        account = system.owned_directory(self.work / "serviceaccount")
        (account / "ca.crt").symlink_to(self.kubernetes.authority.file)
        for file, text in ((account / "token", TOKEN_OF_NODES), (account / "namespace", "default"), (self.work / "hosts", ""),
                           (self.work / "nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n")):
            publish(file, text.encode())

    def publish_names(self):
        """In place and in one write, as the Pods have the file mounted."""
        with open(self.work / "hosts", "r+") as hosts:
            hosts.write(("127.0.0.1 localhost\n" + "".join(f"{pod.host} {pod.name}.main-nodes\n" for pod in self.pods if pod.place)).ljust(512, "\n"))

    def scale(self, replicas):
        """Up."""
        for pod in self.pods[len(self.nodes):replicas]:
            self.nodes.append(pod)
            pod.start()
        self.wait_whole()

    def wait_whole(self):
        """Until all stream and are the members of the store, of which an odd number votes. Returns the primary."""
        def store_is_whole():
            members = json.loads(self.nodes[0].execute("store", "status", "--json", check=False) or "{}").get("members", [])
            voters = [member for member in members if member["role"] == "voter" and member.get("alive")]
            return sorted(member["name"] for member in members) == [pod.name for pod in self.nodes] and len(voters) == (len(self.nodes) - 1) | 1

        self.wait_healthy(120)
        system.wait_until(store_is_whole, 60, lambda: f"the store is whole:\n{self.nodes[0].execute('store', 'status', check=False)}{self.diagnosis}")
        return self.wait_healthy(60)

    def hand_over_to(self, pod):
        if self.leader() is not pod:
            system.wait_until(lambda: pod.get("/sync")[0] == 200, 30, lambda: f"{pod.name} is a synchronous standby{self.diagnosis}")
            pod.execute("switchover", "--force", "--candidate", pod.name)
        assert self.wait_whole() is pod
