"""Who uses the database while a story goes on."""
import math
import time
from contextlib import contextmanager

from manual import until, within
from readers import Readers
from receivers import JsonStream, LateConsumer, ReceiveWal, Subscriber, admit
from routers import LOGIN, ROUTERS, VERIFIED
from writers import Maintenance, Pgbench, Writer


class Residents:
    """Services on the applications' host, and a subscriber on `warehouse`."""

    SETTINGS = "-p wal_level=logical -p output_plugin_libraries=pgoutput,test_decoding,wal2json"

    def __init__(self, host, warehouse, cluster):
        self.cluster = cluster
        # With a session on every node, so that its stops are the cluster's own and no client's timeouts.
        self.direct = Writer(host, "direct", [f"host={node.name}.example.org {VERIFIED} {LOGIN}" for node in cluster.hosts])
        self.writers = [self.direct, *(Writer(host, name, [dsn]) for name, dsn in ROUTERS.items())]
        self.readers, self.receivewal = Readers(host, cluster), ReceiveWal(host, cluster)
        self.consumer = LateConsumer(host, cluster, self.writers)
        tables = [*(writer.name for writer in self.writers), *Pgbench.AMOUNTS]
        receivers = [Subscriber(warehouse, cluster, tables), self.consumer, JsonStream(host, cluster, self.writers), self.receivewal]
        self.all = [*self.writers, Pgbench(host, cluster), Maintenance(host, cluster), *receivers, self.readers]
        admit(receivers, cluster)
        primary = cluster.settle()
        primary.ask("GRANT CREATE ON SCHEMA public TO app")
        for resident in self.all:
            resident.start(primary)
        self.settle()

    def settle(self):
        """Waits until the cluster has settled and all are at work in it. Returns the primary's host."""
        primary = self.cluster.settle()
        for resident in self.all:
            until(lambda: resident.is_at_work(primary), 90, f"{resident.name} at work, with {primary.name} as the primary", every_s=1)
        return primary

    def stop(self):
        for resident in self.all:
            resident.stop()

    def check(self, server):
        """After `stop`: that host's PostgreSQL has all that was confirmed, and the receivers have the same."""
        for resident in self.all:
            resident.check(server)

    def wait_for_writes(self):
        self.direct.wait_for_writes()

    @contextmanager
    def stops(self):
        """Yields a dictionary that afterwards has each writer's longest stop: infinite, if it has not ended. Judges nothing."""
        stops, began = {}, time.time()
        yield stops
        ended = time.time()
        within(30, lambda: all(writer.writes_since(ended) for writer in self.writers))
        stops.update({writer.name: writer.longest_stop_since(began) if writer.writes_since(ended) else math.inf for writer in self.writers})
