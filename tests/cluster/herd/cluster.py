"""A cluster of nodes in one work directory."""
import json
import secrets
import shutil
import signal
import tempfile
from pathlib import Path

from . import system
from .archive import Archive
from .network import Network
from .node import Node
from .quiet import assert_quiet
from .shared_memory import SharedMemory


class Herd:
    """Nodes that share a scope. Use as a context manager: everything is stopped and removed at the end.

    With `networked`, every node has a network namespace and an address of its own, and can be cut off (as root only).
    `capabilities` are kept by the nodes when root is dropped. Unless it is `bare`, or its configuration names another, it has an
    archive.
    """

    store_host = "127.0.0.1"  # where the servers of an external store listen

    def __init__(self, build, size=3, dynamic=None, scope="herd", log_level="INFO", fsync="on", keep=False, networked=False,
                 capabilities=(), bare=False):
        self.build, self.scope, self.log_level, self.fsync, self.keep = Path(build), scope, log_level, fsync, keep
        # Short: a Unix socket's path has at most 107 bytes.
        self.work = Path(tempfile.mkdtemp(prefix="herd-", dir="/tmp"))
        self.work.chmod(0o755)
        self.archive = None if bare else Archive(self.work / "repository")
        self.ports = system.PortPool()
        self.shared_memory = SharedMemory()
        self.secret = secrets.token_hex(16)
        self.dynamic = {"postgresql": {"use_pg_rewind": True}} | (dynamic or {})
        self.programs = system.copy_programs(self.build, self.work / "bin")
        self.network = Network(size) if networked else None
        places = self.network.places if networked else [None] * size
        self.nodes = [Node(self, index + 1, place=place, capabilities=capabilities) for index, place in enumerate(places)]

    def store_section(self, node):
        return {"embedded": {
            "data_dir": str(node.directory / "consensus"),
            "listen": f"{node.host}:{node.raft_port}",
            "advertise": f"{node.host}:{node.raft_port}",
            "client_listen": f"127.0.0.1:{node.store_port}",
            "peers": [f"{other.host}:{other.raft_port}" for other in self.nodes],
            "secret": self.secret,
        }}

    def start_store(self):
        """The servers of an external one."""

    def kill_store(self):
        """The same; also those that have not started."""

    def __enter__(self):
        try:
            if self.network:
                self.network.make()
            self.start_store()
        except BaseException as error:
            self.clean_up(type(error), error, None)
            raise
        return self

    def __exit__(self, kind, error, trace):
        try:
            if kind is None:
                self.assert_quiet_if_settled()
        except TimeoutError:
            kind = TimeoutError
            raise
        finally:
            self.shared_memory.note(system.of_directory(self.work))
            self.clean_up(kind, error, trace)

    def assert_quiet_if_settled(self):
        """A test may also end with a cluster that is broken on purpose."""
        running = [node for node in self.nodes if node.process is not None and node.process.poll() is None]
        if running and self.is_healthy():
            assert_quiet(running)

    def clean_up(self, kind, error, trace):
        for node in self.nodes:
            node.destroy()
        self.kill_store()
        # What somebody started by hand beside us, in a demo.
        system.wait_until(lambda: not (left := system.of_directory(self.work)) or system.send(left, signal.SIGKILL), 10,
                          f"nothing runs in {self.work} any more")
        self.shared_memory.release()
        if self.network:
            self.network.destroy()
        if kind is None and not self.keep:
            shutil.rmtree(self.work, ignore_errors=True)
        elif kind is not None:
            print(f"kept for a look: {self.work}")

    # ---- life ----

    def start(self, deadline_s=60):
        """Starts every node and waits until one leads and all others stream from it."""
        for node in self.nodes:
            node.start()
        self.wait_healthy(deadline_s)

    def leader(self, without=None):
        """The node that says it leads; None when none does, or more than one. `without`: one that is known not to answer."""
        leaders = [node for node in self.nodes if node.is_in_sight and node is not without and node.is_leader()]
        return leaders[0] if len(leaders) == 1 else None

    def wait_leader(self, deadline_s=30, other_than=None, without=None):
        def other_leader():
            found = self.leader(without)
            return found if found is not other_than else None
        return system.wait_until(other_leader, deadline_s, lambda: f"one leader{' other than ' + other_than.name if other_than else ''}{self.diagnosis}")

    def wait_primary(self, deadline_s, other_than):
        """It takes writes, which whoever has the lock does not at once."""
        return system.wait_until(lambda: next((node for node in self.nodes if node is not other_than and node.get("/primary")[0] == 200), None), deadline_s,
                                 lambda: f"another primary{self.diagnosis}")

    def replicas(self):
        leader = self.leader()
        return [node for node in self.nodes if node is not leader and node.is_in_sight]

    def candidate(self):
        """A node that may take over in a switchover: in synchronous mode the synchronous standby, else any replica."""
        if not self.dynamic.get("synchronous_mode"):
            return self.replicas()[0]
        roles = {member["name"]: member["role"] for member in json.loads(self.leader().get("/cluster")[1])["members"]}
        return next(node for node in self.nodes if roles.get(node.name) in ("sync_standby", "quorum_standby"))

    def is_healthy(self):
        leader = self.leader()
        if leader is None:
            return False
        others = [node for node in self.nodes if node is not leader and node.is_in_sight]
        status = leader.status()
        if status.get("role") == "replica":  # it has the lock, and is still to be promoted
            return False
        return all(node.keeps_up_with(status) for node in others) and self.are_listed(others, leader) and self.sync_is_complete(leader)

    def are_listed(self, replicas, leader):
        """Commands and the leader go by the members' keys, which follow a moment later."""
        return sum(member.get("state") == "streaming" for member in leader.members()) >= len(replicas)

    def sync_is_complete(self, leader):
        if not self.dynamic.get("synchronous_mode") or len([n for n in self.nodes if n.process]) < 2:
            return True
        code, body = leader.get("/cluster")
        return code == 200 and any(member.get("role") in ("sync_standby", "quorum_standby") for member in json.loads(body)["members"])

    def wait_healthy(self, deadline_s=60):
        try:
            system.wait_until(self.is_healthy, deadline_s, "one leader and every replica streaming close behind it")
        except TimeoutError as error:
            raise TimeoutError(f"{error}{self.diagnosis}") from None
        return self.leader()

    def offers_takeover(self):
        """The primary offers it, and every standby could vote."""
        primary = self.leader()
        return primary is not None and all(node.status().get("matriarch", {}).get("offers_takeover" if node is primary else "complete")
                                           for node in self.nodes if node.is_in_sight)

    @property
    def diagnosis(self):
        """What the nodes say of themselves, and the ends of their logs. For wait_until() inside of a lambda: what counts is what they say at
        the end."""
        return "".join(f"\n--- {node.name} ---\n{json.dumps(node.status())}\n{node.tail()}" for node in self.nodes)

    def ctl(self, *arguments, node=None, **options):
        """Runs an operator command with the configuration of a node."""
        node = node or next(n for n in self.nodes if n.process is not None)
        return system.run([*node.prefix, str(self.programs / "matriarch"), "-c", str(node.file), *arguments], **options)

    def do(self, *words, **options):
        """A command that must succeed. Returns its standard output."""
        return self.expect(0, *words, **options).stdout

    def says(self, *words, code=0, timeout=180, **options):
        """A command that must end with that code. Returns all that it printed."""
        done = self.expect(code, *words, timeout=timeout, **options)
        return done.stdout + done.stderr

    def expect(self, code, *words, **options):
        done = self.ctl(*map(str, words), **{"input": ""} | options)
        print(f"$ {' '.join(map(str, words))}\n{done.stdout}{done.stderr}")
        assert done.returncode == code, done.stdout + done.stderr + self.diagnosis
        return done

    def report(self, *words, **options):
        """`status --json`, whatever its verdict. `words` come before the command."""
        return json.loads(self.ctl(*words, "status", "--json", **options).stdout)

    def causes(self, **options):
        """What `status` finds, by its code."""
        return {cause["code"]: cause for cause in self.report(**options)["because"]}

    def configure(self, **settings):
        """Changes the dynamic configuration, as an operator does."""
        system.stdout_of(self.ctl("edit-config", self.scope, *[word for name, value in settings.items() for word in ("--set", f"{name}={value}")], "--force"))

    def wait_for_lease_of(self, ttl_s):
        """A new ttl holds only when the leader has exchanged its lease."""
        leader = self.leader()
        system.wait_until(lambda: json.loads(leader.get("/matriarch/status", timeout=20)[1])["lease"]["ttl_seconds"] == ttl_s, 20, f"a lease of {ttl_s} s")

    def topology(self):
        return self.ctl("topology").stdout
