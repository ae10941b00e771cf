"""An hour of ordinary days behind both routers, or MINUTES: no client hangs, no stranger gets in, `status` stays OK."""
import collections
import itertools
import os
import random
import time

import pytest
from manual import until
from ways_in import POOLED, POOLER, answer, causes, route

pytestmark = pytest.mark.long
MINUTES = int(os.environ.get("MINUTES", 60))
PROXIED = "host=app port=5000 user=app password=secret connect_timeout=10"
LONGEST_WAIT_S = 20  # who waits longer hangs: PgBouncer would let them wait for 120 s


class Days:
    """Each public method is something that happens at a site."""

    def __init__(self, cluster, gate):
        self.cluster, self.gate, self.numbers = cluster, gate, itertools.count()

    def _tries(self, dsn):
        said = self.gate.type(f"timeout {LONGEST_WAIT_S} psql -wAtc 'SELECT 42' '{dsn}' 2>&1; [ $? != 124 ]", quiet=True)
        return said == "42\n"

    def strangers(self):
        logins = ["password=wrong dbname=shop", "user=nobody dbname=shop", "user=postgres password= dbname=shop", "dbname=nowhere", "user=nobody dbname=pgbouncer"]
        assert not [login for way in (POOLED, PROXIED) for login in logins if self._tries(f"{way} {login}")]

    def the_same_password_again(self):
        self.cluster.settle().ask("ALTER USER app PASSWORD 'secret'")

    def a_new_password(self):
        old, new = f"old{next(self.numbers)}", f"new{next(self.numbers)}"
        for password in (old, new):
            self.cluster.settle().ask(f"ALTER USER clerk PASSWORD '{password}'")
            until(lambda: self._tries(f"{POOLED} user=clerk password={password} dbname=shop"), 10, "the new password works")
        assert not any(self._tries(f"{way} user=clerk password={old} dbname=shop") for way in (POOLED, PROXIED))

    def a_database_comes_and_goes(self):
        primary, name = self.cluster.settle(), f"review{next(self.numbers)}"
        primary.ask(f"CREATE DATABASE {name} OWNER app TEMPLATE template0")
        assert all(self._tries(f"{way} dbname={name}") for way in (POOLED, PROXIED))
        primary.ask(f"DROP DATABASE {name} (FORCE)")
        assert not any(self._tries(f"{way} dbname={name}") for way in (POOLED, PROXIED))

    def a_dump_and_its_restore(self):
        primary = self.cluster.settle()
        primary.ask("CREATE DATABASE staging OWNER app")
        self.gate.type(f"set -o pipefail; pg_dump -Fc '{PROXIED} dbname=shop' | pg_restore --single-transaction -d '{POOLED} dbname=staging'")
        assert answer(self.gate, f"{PROXIED} dbname=staging", "SELECT count(*) > 0 FROM visits") == "t"
        primary.ask("DROP DATABASE staging (FORCE)")

    def a_restart_of_a_router(self):
        self.gate.type(f"systemctl restart {random.choice([POOLER, 'matriarch-main-haproxy'])}{random.choice(['', '-follower'])}")

    def a_switchover(self):
        self.cluster.type("matriarch switchover --force")
        self.cluster.settle()


def test_ordinary_days(cluster, record_property):
    primary, [gate] = cluster.settle(), cluster.site.begin("app")
    primary.ask("CREATE DATABASE shop OWNER app")
    primary.type("runuser -u postgres -- psql shop -c 'SET ROLE app; CREATE TABLE visits (at timestamptz DEFAULT now())'")
    primary.ask("CREATE USER clerk; CREATE USER exporter PASSWORD 'secret'")
    for program in ("pgbouncer", "haproxy"):
        route(gate, cluster, program)
    gate.type(f"echo 'stats_users = exporter' >> /etc/{POOLER}/site.ini && systemctl reload {POOLER}")
    gate.write("/run/wake", "")
    gate.serve("clients", f"/src/programs/clients /run/commits 'pooled={POOLED} dbname=shop' 'proxied={PROXIED} dbname=shop'")
    gate.serve("exporter", f"psql -o /run/scraped -c 'SHOW STATS' -c 'SHOW POOLS' '{POOLED} user=exporter dbname=pgbouncer'", again_after_s=2)
    gate.serve("stale_monitor", f"psql -c 'SHOW POOLS' '{POOLED} user=gone dbname=pgbouncer'", again_after_s=2)
    days, happened, looks = Days(cluster, gate), collections.Counter(), 0
    events = [name for name in vars(Days) if not name.startswith("_")]
    end = time.monotonic() + 60 * MINUTES
    while time.monotonic() < end:
        for event in random.sample(events, len(events)):
            getattr(days, event)()
            happened[event] += 1
            if event in ("a_switchover", "a_restart_of_a_router"):
                until(lambda: not causes(cluster), 30, lambda: causes(cluster))
            for _ in range(4):
                time.sleep(3)
                assert causes(cluster) == {}, f"after {event}"
                looks += 1
            gate.write("/run/wake", str(time.time()))
    time.sleep(LONGEST_WAIT_S)
    commits = [line.split() for line in gate.read("/run/commits").split("\n")[:-1]]
    assert len({(way, name) for way, name, at, _, _ in commits if float(at) > time.time() - 2 * LONGEST_WAIT_S}) == 20, "every session commits"
    longest = {way: max(float(wait) for its, _, _, wait, _ in commits if its == way) for way in ("pooled", "proxied")}
    assert max(longest.values()) < LONGEST_WAIT_S and int(answer(gate, f"{PROXIED} dbname=shop", "SELECT count(*) FROM visits")) >= len(commits)
    until(lambda: "cl_active" in gate.read("/run/scraped"), 10, "the exporter gets in")
    record_property("ordinary days", f"{dict(happened)}; {len(commits)} commits, longest waits {longest}; OK at {looks} looks")
