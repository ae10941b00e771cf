"""Residents that receive the primary's WAL and are no members, each on a permanent slot of its name."""
import json
import re
import shlex
from contextlib import contextmanager

from cluster import AUTHORITY
from manual import until
from routers import dsn_of_primary

USER = "capture"


def admit(receivers, cluster):
    """Their login and their slots. All at once, since the standbys restart for logical slots."""
    # pgoutput fails on changes that are older than its publication.
    cluster.settle().ask(f"CREATE USER {USER} REPLICATION PASSWORD 'secret' IN ROLE pg_read_all_data; CREATE PUBLICATION {Subscriber.name}")
    cluster.type(f"matriarch hba add --force 'hostssl replication {USER} all scram-sha-256'")
    cluster.type("matriarch edit-config --force --apply -", answers=json.dumps({"slots": {one.name: one.SLOT for one in receivers}}))
    until(lambda: all(one.has_slots() for one in receivers), 120, "every node has the permanent slots", every_s=1)


class Receiver:
    def __init__(self, host, cluster):
        self.host, self.cluster, self.dsn = host, cluster, dsn_of_primary(cluster, USER, self.name)

    def stop(self):
        """It stays, to receive the rest."""

    def has_slots(self):
        return all(node.ask(f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{self.name}'", may_fail=True, quiet=True) for node in self.cluster.running())

    def is_at_work(self, primary):
        return primary.ask(f"SELECT state FROM pg_stat_replication WHERE application_name = '{self.name}'", quiet=True) == "streaming" and self.has_slots()


class Subscriber(Receiver):
    """The PostgreSQL of its host subscribes to those tables."""

    name, SLOT = "subscriber", {"type": "logical", "database": "postgres", "plugin": "pgoutput"}

    def __init__(self, host, cluster, tables):
        super().__init__(host, cluster)
        self.tables = tables

    def start(self, primary):
        self.host.write("/etc/authority.crt", primary.read(AUTHORITY))
        schema = primary.type(f"runuser -u postgres -- pg_dump --schema-only --no-owner --no-privileges -t '{'|'.join(self.tables)}'", quiet=True)
        schema = re.sub(r"(?m)^SET .*", "", schema)  # a newer pg_dump sets what this server does not know
        self.host.type("runuser -u postgres -- psql -v ON_ERROR_STOP=1", schema, quiet=True)
        primary.ask(f"ALTER PUBLICATION {self.name} ADD TABLE {', '.join(self.tables)}")
        self.subscribe()

    def subscribe(self):
        self.host.ask(f"CREATE SUBSCRIPTION {self.name} CONNECTION '{self.dsn}' PUBLICATION {self.name} WITH (create_slot = false)")
        until(lambda: self.host.ask("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel", quiet=True) == "t", 90, "the subscriber has copied the tables")

    def contents(self, server):
        """Of each table, the count and a digest of its rows."""
        digests = (f"SELECT '{table}', count(*), sum(hashtextextended(one::text, 0)) FROM {table} one" for table in self.tables)
        return sorted(server.ask(" UNION ALL ".join(digests), quiet=True).split())

    def check(self, server):
        until(lambda: self.contents(self.host) == self.contents(server), 60,
              lambda: f"the subscriber has {self.contents(server)} as {server.name} does, not {self.contents(self.host)}", every_s=2)


class LateConsumer(Receiver):
    """programs/consumer. While anybody writes, it has never confirmed the end of the WAL."""

    name, SLOT = "consumer", {"type": "logical", "database": "postgres", "plugin": "test_decoding"}
    DELAY_S, RECORD, STALL = 10, "/run/consumed", "/run/consumer-stalls"

    def __init__(self, host, cluster, writers):
        super().__init__(host, cluster)
        self.writers = writers

    def start(self, primary):
        self.host.serve(self.name, shlex.join(["/src/programs/consumer", self.name, str(self.DELAY_S), self.RECORD, self.STALL, self.dsn]), again_after_s=1)

    @contextmanager
    def stalled(self):
        """It reads and answers, but confirms nothing more."""
        self.host.write(self.STALL, "")
        try:
            yield
        finally:
            self.host.type(f"rm {self.STALL}", quiet=True)

    def check(self, server):
        """A change may come twice: the copy of a slot is a little behind."""
        def missed():
            return written - set(self.host.read(self.RECORD).splitlines())
        written = {f"{writer.name} {number}" for writer in self.writers for number in writer.rows_on(server)}
        until(lambda: written and not missed(), self.DELAY_S + 50, lambda: f"the consumer gets the {len(missed())} of {len(written)} rows that it lacks")


class JsonStream(Receiver):
    """pg_recvlogical with wal2json. It confirms at once, and so keeps whatever it was sent."""

    name, SLOT = "stream", {"type": "logical", "database": "postgres", "plugin": "wal2json"}
    RECORD = "/var/lib/stream.json"

    def __init__(self, host, cluster, writers):
        super().__init__(host, cluster)
        self.writers = writers

    def start(self, primary):
        tables = ",".join(f"public.{writer.name}" for writer in self.writers)
        self.host.serve(self.name, shlex.join(["pg_recvlogical", "--start", "--no-loop", "--slot", self.name, "-f", self.RECORD, "-d", self.dsn,
                                               "--status-interval=1", "--fsync-interval=1", "-o", "format-version=2", "-o", f"add-tables={tables}"]),
                        again_after_s=1)

    def rows(self):
        changes = map(json.loads, self.host.read(self.RECORD).split("\n")[:-1])
        return {(change["table"], change["columns"][0]["value"]) for change in changes if change["action"] == "I"}

    def check(self, server):
        """Row by row. One may come twice, but none that the server has not."""
        written = {(writer.name, number) for writer in self.writers for number in writer.rows_on(server)}
        until(lambda: written and self.rows() == written, 60,
              lambda: f"the stream has the rows of {server.name}: it lacks {len(written - self.rows())}, and has {len(self.rows() - written)} too many", every_s=2)


class ReceiveWal(Receiver):
    name, SLOT = "receivewal", {"type": "physical"}
    DIRECTORY = "/var/lib/received"

    def start(self, primary):
        self.host.type(f"mkdir {self.DIRECTORY}")
        self.host.serve(self.name, shlex.join(["pg_receivewal", "--no-loop", "--slot", self.name, "-D", self.DIRECTORY, "-d", self.dsn]), again_after_s=1)

    @contextmanager
    def silent(self):
        """It keeps its connection and answers nothing."""
        self.host.type(f"systemctl kill --signal=STOP {self.name}")
        try:
            yield
        finally:
            self.host.type(f"systemctl kill --signal=CONT {self.name}")

    def check(self, server):
        """It has followed the cluster to its timeline, and left out no segment."""
        def files():
            return self.host.type(f"ls {self.DIRECTORY}", quiet=True).split()

        def number(segment):
            return int(segment[8:16] + segment[22:24], 16)
        last = self.cluster.settle().ask("SELECT pg_walfile_name(pg_current_wal_flush_lsn())")
        until(lambda: any(name.startswith(last) for name in files()), 60, lambda: f"pg_receivewal reaches {last}: {files()}")
        segments = [name for name in files() if not name.endswith(".history")]
        whole = {number(name) for name in segments if not name.endswith(".partial")}
        assert whole >= set(range(number(segments[0]), number(last))), f"pg_receivewal has a gap: {segments}"
