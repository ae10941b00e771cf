"""Leases of the store under faults: at no moment do two clients believe that they hold the same one."""
import base64
import http.client
import json
import random
import signal
import socket
import subprocess
import tempfile
import threading
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

from herd import system
from herd.marks import needs_root
from herd.network import Network

TTL_S = 1.0
KEY = base64.b64encode(b"leader").decode()


class Wire(http.client.HTTPConnection):
    """To a store's socket, which no cut of the network reaches."""

    def __init__(self, path, timeout):
        super().__init__("localhost", timeout=timeout)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(str(self.path))


class Store:
    """One member as a process of its own."""

    def __init__(self, driver, place, directory, peers):
        self.socket, self.log, self.place, self.process = directory / f"{place.name}.socket", directory / f"{place.name}.log", place, None
        self.command = [*place.command_prefix, str(driver), "--data", str(directory / place.name), "--name", place.name, "--raft", f"{place.host}:7000",
                        "--socket", str(self.socket), "--secret", "hush", *[word for peer in peers for word in ("--peer", f"{peer.host}:7000")]]

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, stderr=log)

    def kill(self):
        self.process.send_signal(signal.SIGCONT)
        self.process.kill()
        self.process.wait()

    def post(self, path, body, timeout=TTL_S / 3):
        """What it answers; nothing when it does not, or refuses."""
        wire = Wire(self.socket, timeout)
        try:
            wire.request("POST", path, json.dumps(body))
            response = wire.getresponse()
            return json.loads(response.read()) if response.status == 200 else None
        except (OSError, http.client.HTTPException, ValueError):
            return None
        finally:
            wire.close()

    def leads(self):
        status = self.post("/matriarch/store/status", {}, 1)
        return bool(status) and status["node"]["state"] == "leader"


@contextmanager
def stores(driver, size=3):
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="leases-")))
        network = Network(size)
        stack.callback(network.destroy)
        network.make()
        members = [Store(driver, place, directory, network.places) for place in network.places]
        for member in members:
            member.start()
            stack.callback(member.kill)
        yield members


class Contender(threading.Thread):
    """A client as the keeper of a node is: it counts from the sending of what was granted last."""

    def __init__(self, number, members, stopping):
        super().__init__(daemon=True)
        self.number, self.members, self.stopping = number, members, stopping
        self.dice, self.tenures = random.Random(number), []

    def ask(self, path, body):
        return self.dice.choice(self.members).post(path, body)

    def run(self):
        while not self.stopping.is_set():
            asked = time.monotonic()
            lease = (self.ask("/v3/lease/grant", {"TTL_ms": str(int(TTL_S * 1000))}) or {}).get("ID")
            if lease and self.takes_the_key(lease):
                self.hold(lease, time.monotonic(), asked + TTL_S)
            self.stopping.wait(0.05)

    def takes_the_key(self, lease):
        put = {"request_put": {"key": KEY, "value": base64.b64encode(str(self.number).encode()).decode(), "lease": lease}}
        taken = self.ask("/v3/kv/txn", {"compare": [{"key": KEY, "target": "CREATE", "create_revision": "0"}], "success": [put]})
        return bool(taken) and taken.get("succeeded", False)

    def hold(self, lease, begin, end):
        """For some seconds at most, so that there is something to contend for."""
        if begin >= end:
            return
        enough = begin + self.dice.uniform(0, 4)
        while time.monotonic() < min(end, enough) and not self.stopping.is_set():
            sent = time.monotonic()
            kept = self.ask("/v3/lease/keepalive", {"ID": lease})
            if kept and "TTL" in kept["result"] and sent < end:
                end = sent + TTL_S
            self.stopping.wait(TTL_S / 5)
        self.tenures.append((begin, end, self.number))


def strike(members, dice):
    """Longer than a lease lasts, or not: the leader wakes up with answers on its lips."""
    victim = next((member for member in members if member.leads()), members[0]) if dice.random() < 0.75 else dice.choice(members)
    fault = dice.choice(["killed", "frozen", "cut off", "heard but deaf", "hears but is not heard"])
    if fault == "killed":
        victim.kill()
    elif fault == "frozen":
        victim.process.send_signal(signal.SIGSTOP)
    else:
        victim.place.cut(inbound=fault != "hears but is not heard", outbound=fault != "heard but deaf")
    time.sleep(dice.uniform(0, 2.5))
    if fault == "killed":
        victim.start()
    elif fault == "frozen":
        victim.process.send_signal(signal.SIGCONT)
    else:
        victim.place.mend()
    return fault


@needs_root
def test_nobody_holds_a_lease_that_another_was_granted(build):
    with stores(build / "store_driver") as members:
        stopping = threading.Event()
        contenders = [Contender(number, members, stopping) for number in range(4)]
        for contender in contenders:
            contender.start()
        dice = random.Random(11)
        faults = []
        for _ in range(20):
            system.wait_until(lambda: any(member.leads() for member in members), 20, "a leader")
            faults.append(strike(members, dice))
            time.sleep(dice.uniform(0, 1.5))
        stopping.set()
        for contender in contenders:
            contender.join()
        tenures = sorted(tenure for contender in contenders for tenure in contender.tenures)
        print(f"{len(tenures)} tenures, {', '.join(faults)}")
        assert len(tenures) > 5
        for (_, end, holder), (begin, _, successor) in zip(tenures, tenures[1:]):
            assert begin >= end, f"client {successor} was granted what client {holder} still held"
