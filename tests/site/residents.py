"""Who uses the database while a story goes on. Each is a service on the applications' host."""
import math
import shlex
import time
from contextlib import contextmanager

from manual import until, within
from routers import LOGIN, ROUTERS, VERIFIED


class Writer:
    """programs/writer, into a table of its name."""

    def __init__(self, host, name, dsns):
        self.host, self.name, self.dsns, self.record = host, name, dsns, f"/run/confirmed-{name}"

    def start(self, primary):
        primary.ask(f"CREATE TABLE {self.name} (number bigint PRIMARY KEY); GRANT INSERT ON {self.name} TO app")
        self.host.write(self.record, "")
        self.host.serve(f"writer-{self.name}", shlex.join(["/src/programs/writer", self.name, self.record, *self.dsns]))

    def stop(self):
        self.host.type(f"systemctl stop writer-{self.name}")

    def confirmed(self):
        """Each row's number, and when its commit returned."""
        return {int(number): float(at) for number, at in map(str.split, self.host.read(self.record).split("\n")[:-1])}

    def writes_since(self, moment):
        return sum(at > moment for at in self.confirmed().values()) >= 50

    def longest_stop_since(self, moment):
        """In seconds between two commits."""
        times = sorted(self.confirmed().values())
        return max((later - earlier for earlier, later in zip(times, times[1:]) if later > moment), default=math.inf)

    def check(self, server):
        confirmed = set(self.confirmed())
        lost = confirmed - set(map(int, server.ask(f"SELECT number FROM {self.name}", quiet=True).split()))
        assert confirmed and not lost, f"{server.name} lacks {len(lost)} of the {len(confirmed)} confirmed rows of {self.name}"


class Residents:
    def __init__(self, host, cluster):
        # With a session on every node, so that its stops are the cluster's own and no client's timeouts.
        self.direct = Writer(host, "direct", [f"host={node.name}.example.org {VERIFIED} {LOGIN}" for node in cluster.hosts])
        self.writers = [self.direct, *(Writer(host, name, [dsn]) for name, dsn in ROUTERS.items())]
        self.all = [*self.writers]
        primary = cluster.settle()
        for resident in self.all:
            resident.start(primary)

    def stop(self):
        for resident in self.all:
            resident.stop()

    def check(self, server):
        """That host's PostgreSQL has all that they were promised."""
        for resident in self.all:
            resident.check(server)

    def wait_for_writes(self):
        now = time.time()
        until(lambda: self.direct.writes_since(now), 60, "writes are confirmed")

    @contextmanager
    def stops(self):
        """Yields a dictionary that afterwards has each writer's longest stop: infinite, if it has not ended. Judges nothing."""
        stops, began = {}, time.time()
        yield stops
        ended = time.time()
        within(30, lambda: all(writer.writes_since(ended) for writer in self.writers))
        stops.update({writer.name: writer.longest_stop_since(began) if writer.writes_since(ended) else math.inf for writer in self.writers})
