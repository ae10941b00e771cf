"""A Kubernetes of real programs: one host for the control plane, the name server and the clients, and hosts with a kubelet each."""
import itertools
import json
import os
import subprocess
from pathlib import Path

import images
import requests
import yaml
from herd import network
from herd.authority import Authority
from machines import PATH, Machine, run, until

CONTROL, API, TOKEN = "10.90.0.254", "10.96.0.1", "admin-token"
# Answers and denials are kept for 30 s, as in many clusters: so long the name of a new Pod may lead to the old one.
COREFILE = """.:53 {{
  errors
  kubernetes cluster.local in-addr.arpa {{
    kubeconfig {kubeconfig} test
    ttl 30
  }}
  cache 30
}}
"""
CONTAINERD = f"""version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{images.SANDBOX}"
restrict_oom_score_adj = true  # so that the tests need no CAP_SYS_RESOURCE
disable_apparmor = true  # a profile would be loaded for the whole machine
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "{{directory}}"
"""
KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs", "failSwapOn": False,
           "clusterDNS": [CONTROL], "clusterDomain": "cluster.local", "resolvConf": "", "oomScoreAdj": 0, "authorization": {"mode": "AlwaysAllow"},
           "evictionHard": {"nodefs.available": "100Mi"}, "imageGCHighThresholdPercent": 100, "localStorageCapacityIsolation": False}


class Kubernetes:
    def __init__(self, programs, work, archives):
        self.programs, self.work, self.archives = programs, work, archives
        self.control, self.hosts, self.numbers = Machine("control", CONTROL, work), {}, itertools.count(1)
        self.authority, self.kubeconfig = Authority(work), work / "kubeconfig"
        self.environment = {"PATH": f"{programs}:{PATH}", "HOME": str(work), "KUBECONFIG": str(self.kubeconfig)}
        self.session = requests.Session()
        self.session.trust_env, self.session.verify, self.session.headers["Authorization"] = False, self.authority.file, f"Bearer {TOKEN}"
        self.outside = os.open("/proc/thread-self/ns/net", os.O_RDONLY)

    def start(self):
        """Until `destroy`, the calling thread and what it starts are in the network of the control plane."""
        self.control.boot()
        self.control.ip("link add hosts address 02:00:00:00:00:fe type bridge", f"address add {CONTROL}/24 dev hosts", f"address add {API} dev lo",
                        "link set hosts up", "route add 10.96.0.0/16 dev hosts")
        self.control.run("sysctl", "--ignore", "net.bridge.bridge-nf-call-iptables=0")  # a plain switch
        network.enter(f"/proc/{self.control.pid}/ns/net")
        self.start_api()
        client = {"kubeconfig": self.kubeconfig, "leader-elect": "false", "secure-port": 0}
        self.control.serve(self.programs / "kube-controller-manager", client | {"root-ca-file": self.authority.file})
        self.control.serve(self.programs / "kube-scheduler", client)
        self.control.serve(self.programs / "coredns", {"conf": self.control.write("Corefile", COREFILE.format(kubeconfig=self.kubeconfig))})
        self.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "control"}, "spec": {"unschedulable": True},
                     "status": {"addresses": [{"type": "InternalIP", "address": CONTROL}]}},  # for its kube-proxy
                    {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
                     "metadata": {"name": "disks", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}})
        self.start_proxy(self.control)
        self.grow_to(3)

    def start_api(self):
        parts = {"cluster": {"server": f"https://{CONTROL}:6443", "tls-server-name": API, "certificate-authority": self.authority.file},
                 "user": {"token": TOKEN}, "context": {"cluster": "test", "user": "test"}}
        lists = {f"{kind}s": [{"name": "test", kind: part}] for kind, part in parts.items()}
        self.kubeconfig.write_text(yaml.safe_dump({"apiVersion": "v1", "kind": "Config", "current-context": "test"} | lists))
        certificate, key = self.authority.issue("api", API, user="api"), self.control.write("accounts.key", run("openssl", "genrsa", "2048"))
        self.control.serve("etcd", {"data-dir": "/run/etcd"})
        self.control.serve(self.programs / "kube-apiserver", {
            "advertise-address": CONTROL, "etcd-servers": "http://127.0.0.1:2379", "service-cluster-ip-range": "10.96.0.0/16",
            "tls-cert-file": certificate, "tls-private-key-file": certificate, "kubelet-client-certificate": certificate, "kubelet-client-key": certificate,
            "kubelet-preferred-address-types": "InternalIP", "authorization-mode": "RBAC",
            "token-auth-file": self.control.write("tokens.csv", f'{TOKEN},admin,1,"system:masters"\n'),
            "service-account-issuer": "https://kubernetes.default.svc", "service-account-signing-key-file": key, "service-account-key-file": key})
        until(lambda: self.control.run("ss", "-Hltn", "sport = 6443"), 120, "the API server listens")
        until(lambda: self.request("GET", "/readyz").ok, 120, "the API server is ready")

    def start_proxy(self, host):
        # The size of the table of connections is the machine's.
        host.serve(self.programs / "kube-proxy", {"kubeconfig": self.kubeconfig, "cluster-cidr": "10.0.0.0/8", "conntrack-max-per-core": 0})

    def grow_to(self, count):
        while len(self.hosts) < count:
            number = next(self.numbers)
            host = self.hosts[f"host{number}"] = Machine(f"host{number}", f"10.90.0.{number}", self.work)
            self.power_on(host)
        until(lambda: all(is_ready(self.objects("/api/v1/nodes").get(name)) for name in self.hosts), 120, "the hosts are ready")

    def forget(self, host):
        """One that is off."""
        del self.hosts[host.name]
        self.kubectl("delete", "node", host.name)

    def power_on(self, host):
        pods = f"10.91.{host.address.split('.')[-1]}.0/24"
        host.boot()
        self.control.ip(f"link add {host.name} type veth peer eth0 netns {host.pid}", f"link set {host.name} master hosts up",
                        f"route replace {pods} via {host.address}")
        host.ip(f"address add {host.address}/24 dev eth0", "link set eth0 up", f"route add 10.0.0.0/8 via {CONTROL}")
        plugin = {"type": "ptp", "ipam": {"type": "host-local", "subnet": pods, "routes": [{"dst": "10.0.0.0/8"}]}}
        host.write("pods.conflist", json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [plugin]}))
        host.serve("containerd", {"config": host.write("containerd.toml", CONTAINERD.format(directory=host.directory))})
        until(Path(f"/proc/{host.pid}/root/run/containerd/containerd.sock").exists, 60, "containerd listens")
        self.give_images(host)
        settings = host.write("kubelet.yaml", yaml.safe_dump(KUBELET | {"authentication": {"x509": {"clientCAFile": self.authority.file}}}))
        host.serve(self.programs / "kubelet", {"config": settings, "kubeconfig": self.kubeconfig, "node-ip": host.address})
        self.start_proxy(host)

    def give_images(self, host):
        for name, archive in self.archives.items():
            if name not in host.run("ctr", "--namespace=k8s.io", "images", "list", "--quiet").split():
                host.run("ctr", "--namespace=k8s.io", "images", "import", archive)

    def add_image(self, name, build):
        """It is built outside, where Debian can be reached."""
        network.enter(f"/proc/self/fd/{self.outside}")
        try:
            self.archives[name] = build()
        finally:
            network.enter(f"/proc/{self.control.pid}/ns/net")
        for host in self.hosts.values():
            self.give_images(host)

    def power_off(self, host):
        """The link goes first, so that no connection is closed."""
        self.control.ip(f"link delete {host.name}")
        host.power_off()

    def add_disks(self, count):
        """Empty volumes that belong to root and that any host can mount, like a cloud's."""
        anywhere = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}
        for _ in range(count):
            disk = self.work / f"disk{len(list(self.work.glob('disk*')))}"
            (disk / "lost+found").mkdir(0o700, parents=True)
            spec = {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "disks", "local": {"path": str(disk)}}
            volume = {"metadata": {"name": disk.name}, "spec": spec | {"nodeAffinity": anywhere}}
            self.request("POST", "/api/v1/persistentvolumes", volume).raise_for_status()

    def request(self, method, path, body=None):
        return self.session.request(method, f"https://{API}:6443{path}", json=body, timeout=60)

    def objects(self, path):
        """By name."""
        answer = self.request("GET", path)
        answer.raise_for_status()
        return {item["metadata"]["name"]: item for item in answer.json()["items"]}

    def kubectl(self, *arguments, **options):
        return run("kubectl", *arguments, env=self.environment, **options)

    def try_kubectl(self, *arguments):
        return subprocess.run(["kubectl", *arguments], env=self.environment, capture_output=True, text=True, timeout=120)

    def create(self, *objects):
        self.kubectl("create", "-f", "-", input=yaml.safe_dump_all(objects))

    def destroy(self):
        self.session.close()
        network.enter(f"/proc/self/fd/{self.outside}")
        os.close(self.outside)
        for host in (*self.hosts.values(), self.control):
            host.power_off()


def is_ready(one):
    """Of a Node or a Pod, or None."""
    conditions = one["status"].get("conditions", []) if one and "deletionTimestamp" not in one["metadata"] else []
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)
