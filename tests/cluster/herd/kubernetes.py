"""A real kube-apiserver, fetched by scripts/fetch-kube-apiserver, and herds that keep their cluster there.

No kubelet runs, and a controller only on demand: the nodes are processes as anywhere, and each has a Pod of its name for its labels.
"""
import json
import os
import re
import shutil
import ssl
import subprocess
import urllib.request
from pathlib import Path

import yaml

from . import system, web
from .authority import Authority, publish
from .cluster import Herd
from .etcd import Etcd
from .server import Server
from .system import PROJECT

TOKEN, TOKEN_OF_NODES = "admin-token", "node-token"
LABELS = {"application": "patroni"}


class KubeApiserver(Server):
    """One API server with an etcd of its own. `kill` and `freeze` meet the API server alone."""

    def __init__(self, herd, etcd_servers=1):
        super().__init__(herd.work / "kubernetes")
        fetched = Path(system.output(PROJECT / "scripts/fetch-kube-apiserver"))
        self.program, self.controller_manager = shutil.copy(fetched, herd.programs), fetched.with_name("kube-controller-manager")
        self.etcd, self.port = Etcd(herd, etcd_servers), herd.ports.take()
        self.host = f"{herd.network.prefix}.254" if herd.network else "127.0.0.1"
        self.url = f"https://{self.host}:{self.port}"
        self.authority = Authority(self.directory)
        self.certificate = self.authority.issue("server", self.host)
        subprocess.run(["openssl", "genrsa", "-out", self.file("accounts.key"), "2048"], check=True, capture_output=True)
        self.trust = ssl._create_unverified_context()  # the tests' own requests also reach a server whose certificate has expired
        (self.directory / "tokens.csv").write_text(f'{TOKEN},admin,1,"system:masters"\n{TOKEN_OF_NODES},system:serviceaccount:default:matriarch,2\n')
        self.kubeconfig = self.directory / "kubeconfig"
        self.contexts = {}
        self.add_context("test", {"server": self.url, "certificate-authority": self.authority.file}, {"token": TOKEN_OF_NODES})
        for file in self.directory.iterdir():
            file.chmod(0o644)

    def file(self, name):
        return str(self.directory / name)

    def add_context(self, name, cluster, user):
        """To the kubeconfig, which a node may be reading meanwhile."""
        self.contexts[name] = {"cluster": cluster, "user": user, "context": {"cluster": name, "user": name}}
        lists = {f"{part}s": [{"name": one, part: parts[part]} for one, parts in self.contexts.items()] for part in ("cluster", "user", "context")}
        publish(self.kubeconfig, yaml.safe_dump({"apiVersion": "v1", "kind": "Config", "current-context": "test"} | lists).encode())

    def start(self, deadline_s=120):
        self.etcd.start()
        if self.process is None:
            self.spawn()
        system.wait_until(self.is_ready, deadline_s, f"Kubernetes is ready: see {self.log}")

    def spawn(self):
        options = {"bind-address": self.host, "advertise-address": "192.0.2.1", "endpoint-reconciler-type": "none", "secure-port": self.port,
                   "client-ca-file": self.authority.file, "etcd-servers": f"http://{self.etcd.endpoint}", "cert-dir": self.directory,
                   "tls-cert-file": self.certificate, "tls-private-key-file": self.certificate, "token-auth-file": self.file("tokens.csv"),
                   "authorization-mode": "RBAC", "service-account-issuer": "https://kubernetes.default.svc",
                   "service-account-signing-key-file": self.file("accounts.key"), "service-account-key-file": self.file("accounts.key"),
                   "service-cluster-ip-range": "10.96.0.0/16", "disable-admission-plugins": "ServiceAccount"}
        self.run(self.program, *[f"--{name}={value}" for name, value in options.items()])

    def request(self, method, path, body=None, token=TOKEN):
        """(status, document) of the answer; (0, reason) when there is none."""
        request = urllib.request.Request(self.url + path, method=method, data=None if body is None else json.dumps(body).encode(),
                                         headers={"Authorization": f"Bearer {token}", "Content-Type": f"application/{'merge-patch+' if method == 'PATCH' else ''}json"})
        status, text = web.answer(request, 5, self.trust)
        return status, json.loads(text) if 200 <= status < 300 and text.startswith("{") else text

    def is_ready(self):
        namespace = self.request("GET", "/api/v1/namespaces/default")
        return self.request("GET", "/readyz") == (200, "ok") and namespace[0] == 200

    def objects(self, kind):
        """By name."""
        status, found = self.request("GET", f"/api/v1/namespaces/default/{kind}")
        assert status == 200, found
        return {item["metadata"]["name"]: item for item in found["items"] or []}

    def change(self, method, path, body=None):
        """Of something in the namespace; it must succeed."""
        status, answer = self.request(method, f"/api/v1/namespaces/default/{path}", body)
        assert status in (200, 201), answer
        return answer

    def grant_rights(self, file, use_endpoints):
        """What that file gives to the Pods of a cluster, and nothing else. Its comments say what `use_endpoints` changes."""
        text = (PROJECT / file).read_text()
        if use_endpoints:
            text = re.sub(r"# (?=- |  )", "", text).replace("[configmaps]", "[endpoints]")
        for one in yaml.safe_load_all(text):
            group, kind = one["apiVersion"], one["kind"].lower() + "s"
            for subject in one.get("subjects", []):
                subject |= {"namespace": "default", "name": "matriarch"}  # whose token the nodes have
            status, answer = self.request("POST", f"/{'api' if group == 'v1' else 'apis'}/{group}/namespaces/default/{kind}", one)
            assert status == 201, answer

    def create_pod(self, name, labels, address=None):
        pod = {"metadata": {"name": name, "labels": labels}, "spec": {"containers": [{"name": "postgres", "image": "none"}]}}
        self.change("POST", "pods", pod)
        if address:
            self.change("PATCH", f"pods/{name}/status", {"status": {"podIP": address, "podIPs": [{"ip": address}]}})

    def sweep_endpoints(self):
        """Runs a controller manager until it has deleted the Endpoints that it takes for left over."""
        config = yaml.safe_load(self.kubeconfig.read_text())
        config["users"] = [{"name": "test", "user": {"token": TOKEN}}]
        publish(self.directory / "admin", yaml.safe_dump(config).encode())
        self.change("POST", "endpoints", {"metadata": {"name": "left-over"}})
        with open(self.directory / "controller.log", "ab") as log:
            manager = subprocess.Popen([self.controller_manager, f"--kubeconfig={self.file('admin')}", "--controllers=endpoint", "--leader-elect=false",
                                        "--secure-port=0", "--concurrent-endpoint-syncs=1"], stdout=log, stderr=log)
        try:
            system.wait_until(lambda: "left-over" not in self.objects("endpoints"), 90, f"the sweep begins: see {log.name}")
            # Its one worker comes to this after all that it found at its start.
            self.change("POST", "services", {"metadata": {"name": "last"}, "spec": {"clusterIP": "None", "selector": {"no": "pod"}}})
            system.wait_until(lambda: "last" in self.objects("endpoints"), 30, f"the sweep ends: see {log.name}")
        finally:
            manager.kill()
            manager.wait(10)


class KubernetesHerd(Herd):
    """A herd whose cluster lives in Kubernetes. Endpoints refuse loopback addresses, so `use_endpoints` needs `networked`."""

    def __init__(self, build, use_endpoints=False, etcd_servers=1, **options):
        super().__init__(build, **options)
        self.kubernetes, self.use_endpoints = KubeApiserver(self, etcd_servers), use_endpoints
        os.environ["KUBECONFIG"] = str(self.kubernetes.kubeconfig)  # what a node outside of a Pod finds its way by

    rights = "packaging/kubernetes/store-rbac.yaml"

    def store_section(self, node):
        endpoints = {"use_endpoints": True, "ports": [{"name": "postgresql", "port": node.postgres_port}]} if self.use_endpoints else {}
        return {"kubernetes": {"context": "test", "labels": LABELS} | endpoints}

    def apply_manifests(self):
        self.kubernetes.grant_rights(self.rights, self.use_endpoints)
        for node in self.nodes:
            self.kubernetes.create_pod(node.name, LABELS | {"cluster-name": self.scope}, node.place and node.host)

    def start_store(self):
        self.kubernetes.start()
        self.apply_manifests()

    def kill_store(self):
        os.environ.pop("KUBECONFIG", None)
        self.kubernetes.kill()
        self.kubernetes.etcd.kill()

    def called_primary(self):
        """The names of those that a service with the selector role=primary leads to."""
        return [name for name, pod in self.kubernetes.objects("pods").items() if pod["metadata"]["labels"].get("role") == "primary"]

    def endpoints(self):
        """Where a service of the cluster's name without a selector leads: (Pod, address, port)."""
        subsets = self.kubernetes.objects("endpoints").get(self.scope, {}).get("subsets", [])
        return [(address["targetRef"]["name"], address["ip"], port["port"]) for one in subsets for address in one["addresses"] for port in one["ports"]]


class PodsHerd(KubernetesHerd):
    """A herd in Pods that has its embedded store, and only tells Kubernetes who leads."""
    rights = "tests/kubernetes/released-manifests/rbac.yaml"

    def store_section(self, node):
        return Herd.store_section(self, node) | {"matriarch": super().store_section(node)}
