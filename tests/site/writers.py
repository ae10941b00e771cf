"""Residents that write on the primary."""
import math
import shlex
import time
from typing import NamedTuple

from manual import until
from routers import dsn_of_primary

LATELY_S = 5


class Commit(NamedTuple):
    number: int
    began: float
    returned: float
    timeline: int


class Writer:
    """programs/writer, into a table of its name."""

    def __init__(self, host, name, dsns, database="postgres", **environment):
        self.host, self.name, self.dsns, self.record = host, name, dsns, f"/run/confirmed-{name}"
        self.database = database
        self.environment = [f"{key}={value}" for key, value in environment.items()]

    def start(self, primary):
        primary.ask(f"CREATE TABLE {self.name} (number bigint PRIMARY KEY); GRANT INSERT ON {self.name} TO app", PGDATABASE=self.database)
        self.host.write(self.record, "")
        self.host.serve(f"writer-{self.name}", shlex.join(["env", *self.environment, "/src/programs/writer", self.name, self.record, *self.dsns]))

    def stop(self):
        self.host.type(f"systemctl stop writer-{self.name}")

    def commits(self):
        return [Commit(int(number), float(began), float(returned), int(timeline))
                for number, began, returned, timeline in map(str.split, self.host.read(self.record).split("\n")[:-1])]

    def confirmed(self):
        """Each row's number, and when its commit returned."""
        return {commit.number: commit.returned for commit in self.commits()}

    def writes_since(self, moment):
        return sum(at > moment for at in self.confirmed().values()) >= 50

    def wait_for_writes(self):
        now = time.time()
        until(lambda: self.writes_since(now), 60, f"writes into {self.name} are confirmed")

    def longest_stop_since(self, moment):
        """In seconds between two commits."""
        times = sorted(self.confirmed().values())
        return max((later - earlier for earlier, later in zip(times, times[1:]) if later > moment), default=math.inf)

    def is_at_work(self, primary):
        return self.writes_since(time.time() - LATELY_S)

    def rows_on(self, server):
        return set(map(int, server.ask(f"SELECT number FROM {self.name}", quiet=True, PGDATABASE=self.database).split()))

    def check(self, server):
        confirmed = set(self.confirmed())
        lost = confirmed - self.rows_on(server)
        assert confirmed and not lost, f"{server.name} lacks {len(lost)} of the {len(confirmed)} confirmed rows of {self.name}"


class Pgbench:
    """Its own transactions, at a rate that leaves the processors to the cluster."""

    name = "pgbench"
    AMOUNTS = {"pgbench_accounts": "abalance", "pgbench_tellers": "tbalance", "pgbench_branches": "bbalance", "pgbench_history": "delta"}

    def __init__(self, host, cluster):
        self.host, self.dsn = host, dsn_of_primary(cluster, "app", self.name)

    def start(self, primary):
        self.host.type(f"pgbench --initialize --quiet '{self.dsn}'")
        self.host.serve(self.name, f"pgbench --no-vacuum --client=2 --rate=20 --time=86400 '{self.dsn}'", again_after_s=1)

    def stop(self):
        self.host.type(f"systemctl stop {self.name}")

    def is_at_work(self, primary):
        return has_recent(primary, "pgbench_history", "mtime")

    def check(self, server):
        sums = {table: int(server.ask(f"SELECT sum({column}) FROM {table}", quiet=True)) for table, column in self.AMOUNTS.items()}
        assert len(set(sums.values())) == 1, f"pgbench's books do not balance on {server.name}: {sums}"


class Maintenance:
    """programs/maintenance.sql, again and again."""

    name = "maintenance"

    def __init__(self, host, cluster):
        self.host, self.dsn = host, dsn_of_primary(cluster, "app", self.name)

    def start(self, primary):
        primary.ask("CREATE TABLE maintained (at timestamptz); GRANT INSERT ON maintained TO app")
        self.host.serve(self.name, f"psql -q -v ON_ERROR_STOP=1 -f /src/programs/maintenance.sql '{self.dsn}'", again_after_s=3)

    def stop(self):
        self.host.type(f"systemctl stop {self.name}")

    def is_at_work(self, primary):
        return has_recent(primary, "maintained", "at")

    def check(self, server):
        assert server.ask("SELECT count(*) FROM maintained", quiet=True) != "0"


def has_recent(server, table, column):
    return server.ask(f"SELECT max({column}) > now() - interval '{LATELY_S} s' FROM {table}", quiet=True) == "t"
