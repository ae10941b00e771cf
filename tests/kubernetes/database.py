"""A cluster of Matriarch in a namespace of its own, as its operator and its clients see it."""
import base64
import contextlib
import json
import shutil
import subprocess
import time

import psycopg2
import yaml
from herd import writer as writers
from images import PROJECT
from kubernetes_cluster import is_ready
from machines import run, until

BASE, CHART = PROJECT / "packaging/kubernetes/base", PROJECT / "packaging/kubernetes/chart"
RELEASED_MANIFESTS = PROJECT / "tests/kubernetes/released-manifests"  # of 0.4.0, as its users have them
PASSWORD = "a-password-for-tests"
SECRETS = [f"--set=secrets.{name}={PASSWORD}" for name in ("restapiPassword", "superuserPassword", "replicationPassword", "storeSecret")]
LONGEST_PAUSE_S = 12  # enough for a busy machine, too little for a wait until the name server forgets an address


def longest_pause(writer):
    return writer.gap_after(writer.acks[0].acknowledged)


def edit(file, old, new):
    assert old in file.read_text(), f"{file} has no {old}"
    file.write_text(file.read_text().replace(old, new))


def copy_of_released_manifests(directory):
    shutil.copytree(RELEASED_MANIFESTS, directory)
    edit(directory / "node.yml", "/15/", "/17/")
    edit(directory / "secrets.env", "CHANGE-ME", PASSWORD)
    return directory


class Address:
    """Of a Service or a Pod."""

    def __init__(self, name, host, password):
        self.name, self.host, self.password = name, host, password

    def dsn(self):
        return f"host={self.host} user=postgres password={self.password} connect_timeout=5 tcp_user_timeout=20000 options=-cstatement_timeout=60s"

    def query(self, statement):
        with contextlib.closing(psycopg2.connect(self.dsn())) as connection, connection.cursor() as cursor:
            connection.autocommit = True
            cursor.execute(statement)
            return cursor.description and cursor.fetchall()

    def server(self):
        """The address of the server that a new connection reaches, or why it reaches none."""
        try:
            return self.query("SELECT host(inet_server_addr())")[0][0]
        except psycopg2.OperationalError as error:
            return str(error)


class Database:
    def __init__(self, kubernetes, namespace, name="main", has_own_store=True):
        self.kubernetes, self.namespace, self.name, self.has_own_store = kubernetes, namespace, name, has_own_store
        self.path, self.directory = f"/api/v1/namespaces/{namespace}", kubernetes.work / namespace
        self.logs, self.values = {}, {}

    def __enter__(self):
        self.directory.mkdir()
        self.kubernetes.add_disks(12)
        self.kubectl("create", "namespace", self.namespace)
        self.enforce("restricted")
        return self

    def __exit__(self, kind, error, trace):
        (self.directory / "events.log").write_text(self.kubectl("events"))
        poolers = self.kubernetes.try_kubectl("--namespace", self.namespace, "logs", "--selector=application=matriarch-pooler",
                                              "--all-containers", "--prefix", "--tail=-1")
        (self.directory / "poolers.log").write_text(poolers.stdout)
        for follower in self.logs.values():
            follower.kill()
            follower.wait()
        self.kubectl("delete", "namespace", self.namespace, "--wait=false")
        until(lambda: not self.objects("pods"), 120, "the Pods end")

    def enforce(self, level):
        self.kubectl("label", "--overwrite", "namespace", self.namespace, f"pod-security.kubernetes.io/enforce={level}")

    def kubectl(self, *arguments, **options):
        return self.kubernetes.kubectl("--namespace", self.namespace, *arguments, **options)

    def helm(self, *arguments):
        return run("helm", "--namespace", self.namespace, *arguments, env=self.kubernetes.environment)

    def install(self, values=None, *more, chart=CHART):
        """Or upgrade, with all values so far and these."""
        self.values |= values or {}
        (file := self.directory / "values.yaml").write_text(yaml.safe_dump(self.values))
        self.helm("upgrade", "--install", self.name, chart, f"--values={file}", *more)

    def refusal_of(self, values):
        done = subprocess.run(["helm", "--namespace", self.namespace, "upgrade", self.name, CHART, "--values=-"], input=yaml.safe_dump(self.values | values),
                              env=self.kubernetes.environment, capture_output=True, text=True)
        assert done.returncode != 0
        return done.stderr

    def secret(self, suffix):
        data = self.objects("secrets").get(f"{self.name}-{suffix}", {}).get("data", {})
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def change_secret(self, suffix, data):
        self.kubectl("patch", "secret", f"{self.name}-{suffix}", "--patch", json.dumps({"stringData": data}))

    def password(self):
        return self.secret("passwords").get("PATRONI_SUPERUSER_PASSWORD", PASSWORD)

    def try_matriarch(self, pod, *arguments):
        done = self.kubernetes.try_kubectl("--namespace", self.namespace, "exec", pod, "--", "matriarch", *arguments)
        return done.stdout + done.stderr

    def log_of(self, name):
        self.pods()
        file = self.directory / f"{name}.log"
        return file.read_text() if file.exists() else ""

    def wait_content(self):
        """Until `status` finds nothing, but that a single Pod has no standby."""
        def findings():
            told = self.kubernetes.try_kubectl("--namespace", self.namespace, "exec", self.primary(), "--", "matriarch", "status", "--json").stdout
            return [cause["code"] for cause in json.loads(told)["because"]]
        try:
            until(lambda: findings() == ["no_sync_standby"] * (len(self.pods()) == 1), 120, "status is content")
        except TimeoutError:
            raise TimeoutError(self.try_matriarch(self.primary(), "status")) from None

    def lose_volumes(self, *names):
        self.kubectl("delete", "--wait=false", *(f"pvc/data-{name}" for name in names))
        self.kubectl("delete", "--timeout=120s", *(f"pod/{name}" for name in names))

    def matriarch(self, pod, *arguments):
        return self.kubectl("exec", pod, "--", "matriarch", *arguments)

    def objects(self, kind):
        return self.kubernetes.objects(f"{self.path}/{kind}")

    def pods(self):
        """The members, by name. From now on the logs of their containers are kept."""
        pods = {name: pod for name, pod in self.objects("pods").items() if "-pooler-" not in name}
        for name, pod in pods.items():
            for container in pod["status"].get("containerStatuses", []):
                if "running" in container["state"] and container["containerID"] not in self.logs:
                    with open(self.directory / f"{name}.log", "ab") as log:
                        command = ["kubectl", "--namespace", self.namespace, "logs", "--follow", "--container=matriarch", name]
                        self.logs[container["containerID"]] = subprocess.Popen(command, env=self.kubernetes.environment, stdout=log, stderr=log)
        return pods

    def pod(self, name):
        return Address(name, self.pods()[name]["status"]["podIP"], self.password())

    def service(self, suffix=""):
        return Address(self.name + suffix, self.objects("services")[self.name + suffix]["spec"]["clusterIP"], self.password())

    def host_of(self, name):
        return self.kubernetes.hosts[self.pods()[name]["spec"]["nodeName"]]

    def labelled(self, role):
        return sorted(name for name, pod in self.pods().items() if pod["metadata"]["labels"].get("role") == role)

    def primary(self):
        (name,) = self.labelled("primary")
        return name

    def evict(self, name):
        return self.kubernetes.request("POST", f"{self.path}/pods/{name}/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})

    def wait_routed(self, suffix, names):
        """Until new connections to the Service reach these Pods, and nothing else."""
        service, wanted = self.service(suffix), {self.pod(name).host for name in names}
        until(lambda: {service.server() for _ in range(5 * len(names))} == wanted, 60, f"{service.name} leads to {names}")

    def wait_replaced(self, primary):
        (successor,) = until(lambda: primary not in (names := self.labelled("primary")) and names, 90, f"another than {primary} is the primary")
        self.wait_routed("", [successor])

    def is_rolled_out(self):
        found = self.kubernetes.objects(f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets")[self.name]
        pods, status = self.pods().values(), found["status"]
        return (status.get("observedGeneration") == found["metadata"]["generation"] and len(pods) == found["spec"]["replicas"]
                and all(is_ready(pod) and pod["metadata"]["labels"]["controller-revision-hash"] == status["updateRevision"] for pod in pods))

    def has_whole_store(self):
        names = sorted(self.pods())
        status = self.kubernetes.try_kubectl("--namespace", self.namespace, "exec", names[0], "--", "matriarch", "store", "status", "--json")
        assert status.stdout, status.stderr
        members = json.loads(status.stdout)["members"]
        voters = [member for member in members if member["role"] == "voter" and member["alive"]]
        return status.returncode == 0 and sorted(member["name"] for member in members) == names and len(voters) >= (len(names) - 1) | 1

    def wait_whole(self):
        """Until all Pods are ready, stream and are in the store, one could take over, and both Services know."""
        def has_successor():
            members = json.loads(self.matriarch(self.primary(), "list", "--format=json"))
            return sum(one["State"] == "streaming" for one in members) == len(standbys) and any(one["Role"] == "Sync Standby" for one in members)

        until(lambda: self.is_rolled_out() and (len(self.labelled("primary")), len(self.labelled("replica"))) == (1, len(self.pods()) - 1),
              240, "all Pods are ready and labelled")
        if standbys := self.labelled("replica"):
            until(has_successor, 90, "all stream, one of them synchronously")
            self.wait_routed("-replicas", standbys)
        if self.has_own_store:
            until(self.has_whole_store, 90, "the store is whole")
        self.wait_routed("", [self.primary()])

    @contextlib.contextmanager
    def written_to(self, story):
        """By a client of the Service. Afterwards the cluster is whole, and each Pod has every commit that was confirmed."""
        self.wait_whole()
        service = self.service()
        service.query(f"{writers.TABLE}; TRUNCATE acknowledged")
        # Given twice, so that it connects anew when it has reached a standby.
        with writers.Writer([service, service], pause_s=0.02, again_after_s=0.05) as writer:
            writer.wait_for_acks(20, 60)
            print(f"\n{time.strftime('%T')} {story}", end="")
            yield writer
            self.wait_whole()
            writer.wait_for_acks(20, 60)
        print(f": {len(writer.acks)} commits, at most {longest_pause(writer):.2f} s without one")
        assert writers.lost_writes([writer], self.service()) == []
        assert writers.two_writers([writer]) == []
        for name in self.pods():
            until(lambda: not writers.lost_writes([writer], self.pod(name)), 30, f"{name} has all commits")
