"""docs/install.md, "In a container": the image, and three containers that nothing but variables makes a cluster. Needs root."""
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from base_system import PROJECT, run
from manual import blocks, until

# For any machine that tests: runc takes control groups of both versions side by side, which crun does not; these limits
# need no right to raise any; and the test asks for health, since no systemd does.
LIMITS = ["nofile=4096:4096", "nproc=4096:4096"]
CONTAINERS = """
[containers]
default_ulimits = {limits}
[engine]
runtime = "runc"
[network]
network_config_dir = "{work}/networks"
"""
STORAGE = """
[storage]
driver = "overlay"
graphroot = "{work}/storage"
runroot = "{work}/run"
"""


class Podman:
    """With images, containers, volumes and networks of its own."""

    def __init__(self):
        self.work = Path(tempfile.mkdtemp(prefix="podman-", dir="/var/tmp"))
        files = {"CONTAINERS_CONF": CONTAINERS, "CONTAINERS_STORAGE_CONF": STORAGE}
        for name, text in files.items():
            (self.work / name).write_text(text.format(work=self.work, limits=json.dumps(LIMITS)))
        self.environment = os.environ | {name: str(self.work / name) for name in files} | {"DISABLE_HC_SYSTEMD": "true"}

    def type(self, command, may_fail=False):
        """What a shell does with these lines. Returns what it printed."""
        done = subprocess.run(["bash", "-c", command], cwd=self.work, env=self.environment, capture_output=True, text=True, timeout=100)
        print(f"# {command}\n{done.stdout}{done.stderr}", flush=True)
        assert may_fail or done.returncode == 0
        return done.stdout

    def destroy(self):
        for command in ("rm --all --force --volumes --time 0", "network prune --force", "image umount --all", "rmi --all --force"):
            subprocess.run(["podman", *command.split()], env=self.environment, capture_output=True, timeout=100)
        shutil.rmtree(self.work)


@pytest.fixture(scope="module")
def podman():
    podman = Podman()
    try:
        run(PROJECT / "packaging/container/build", env=podman.environment)
        yield podman
    finally:
        podman.destroy()


@pytest.fixture(scope="module")
def start(podman):
    """The manual's commands, but for a network without a way out, and a user and group that differ from node to node."""
    _, variables, commands = blocks("docs/install.md", "## In a container")
    (podman.work / "cluster.env").write_text("\n".join(variables).replace("CHANGE-ME", "secret"))
    network, *nodes, look = commands
    podman.type(network.replace("network create", "network create --internal"))
    start = "\n".join(nodes).replace("podman run", "podman run --user 1234$i:$((i - 1))")
    podman.type(start)
    until(lambda: streaming(podman, "db1") == 2, 60, "two standbys stream")
    assert "Leader" in podman.type(look)
    return start


def members(podman, node):
    return {row["Member"]: row for row in json.loads(podman.type(f"podman exec {node} matriarch list --format json", may_fail=True) or "[]")}


def streaming(podman, node):
    return sum(row["State"] == "streaming" for row in members(podman, node).values())


def leader(podman, node):
    return next((name for name, row in members(podman, node).items() if row["Role"] == "Leader"), None)


def ask(podman, node, query):
    return podman.type(f'podman exec {node} psql -U postgres -Atc "{query}"').strip()


def test_nothing_of_the_machine_is_in_the_image(podman):
    root = Path(podman.type("podman image mount localhost/matriarch").strip())
    left = ("etc/apt/sources.list", "etc/apt/apt.conf.d/99mmdebstrap", "etc/hostname", "etc/machine-id", "etc/resolv.conf")
    assert not [name for name in left if (root / name).exists()]
    for directory in ("etc/ssl/private", "tmp", "var/cache/apt/archives", "var/lib/apt/lists", "var/lib/postgresql"):
        assert not [path for path in (root / directory).rglob("*") if path.is_file() and path.stat().st_size], directory
    podman.type("podman image umount localhost/matriarch")


def test_who_they_run_as(podman, start):
    for number in (1, 2, 3):
        assert podman.type(f"podman exec db{number} sh -c 'id -u; id -g; stat -c %u /proc/1'").split() == [f"1234{number}", str(number - 1), f"1234{number}"]


def test_commits_are_protected(podman, start):
    assert ask(podman, leader(podman, "db1"), "SHOW matriarch.commits_protected") == "on"


def test_connections_are_encrypted(podman, start):
    assert ask(podman, leader(podman, "db1"), "SELECT count(*) FROM pg_stat_ssl JOIN pg_stat_replication USING (pid) WHERE ssl") == "2"
    assert "no encryption" in podman.type("podman exec db1 psql 'host=10.89.0.12 user=postgres password=secret sslmode=disable' -l 2>&1", may_fail=True)


def test_the_health_check(podman, start):
    for number in (1, 2, 3):
        podman.type(f"podman healthcheck run db{number}")
    podman.type("podman run --detach --name idle --network none --entrypoint sleep localhost/matriarch 60")
    assert "unhealthy" in podman.type("podman healthcheck run idle", may_fail=True)


def test_process_1_reaps_orphans(podman, start):
    podman.type("podman exec db1 sh -c 'sleep 2 & sleep 2 &' > /dev/null")
    processes = "podman top db1 state ppid comm"
    assert len(re.findall(r"S +1 +sleep", podman.type(processes))) == 2
    until(lambda: "sleep" not in podman.type(processes), 10, "no zombie is left")
    for number in (1, 2, 3):
        assert not re.findall("^Z", podman.type(f"podman top db{number} state comm"), re.M)


def test_a_witness(podman, start):
    """As the manual says, with the words that it gives."""
    options = re.search(r"- \*\*Witness:\*\* (.*?)(?:\n\n|\Z)", (PROJECT / "docs/install.md").read_text(), re.S)[1]
    *before, command = [re.sub(r"\s+", " ", words) for words in re.findall("`(.*?)`", options, re.S)]
    witness = start.replace("1 2 3", "4").replace("localhost/matriarch", f"{' '.join(before)} localhost/matriarch {command}")
    podman.type(witness.replace("ADDRESS:7400", "10.89.0.14:7400"))
    until(lambda: re.search("db4 .* witness", podman.type("podman exec db1 matriarch store status", may_fail=True)), 20, "it is a member of the store")


def test_a_stopped_leader_hands_over_and_a_new_container_goes_on_with_its_volume(podman, start):
    old = leader(podman, "db1")
    ask(podman, old, "CREATE TABLE kept AS SELECT 42 AS answer")
    podman.type(f"podman stop {old}")
    assert podman.type(f"podman inspect --format '{{{{.State.ExitCode}}}}' {old}") == "0\n"
    assert "database system is shut down" in podman.type(f"podman logs {old} 2>&1")
    other = next(name for name in ("db1", "db2") if name != old)
    until(lambda: leader(podman, other) not in (None, old), 10, "another node leads")
    assert ask(podman, leader(podman, other), "SELECT answer FROM kept") == "42"
    podman.type(f"podman rm {old}")
    podman.type(start.replace("1 2 3", old[-1]))
    until(lambda: streaming(podman, other) == 2, 30, "the former leader follows")
    assert "bootstrap from leader" not in podman.type(f"podman logs {old} 2>&1")
    assert ask(podman, old, "SELECT answer FROM kept") == "42"
