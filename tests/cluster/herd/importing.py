"""A plain server with a shop in it, a new cluster to import that into, and a client that writes to whichever lets it."""
import contextlib
import copy
import subprocess
import threading
import time
from pathlib import Path

import psycopg2

from . import system
from .day_two import DayTwo, fetched
from .node import PASSWORDS
from .sql import in_session

SECRET = "it's the s0urce \\secret"
SHOP = """
CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, token int UNIQUE, doubled int GENERATED ALWAYS AS (2 * token) STORED);
CREATE TABLE audit (id serial PRIMARY KEY, of_order bigint, at timestamptz DEFAULT clock_timestamp());
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit (of_order) VALUES (new.id); RETURN new; END';
CREATE TRIGGER audit AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION audit();
CREATE TABLE counter (id int PRIMARY KEY, n int);
ALTER TABLE counter ALTER n SET (n_distinct = 5);
INSERT INTO counter VALUES (1, 0);
CREATE TABLE events (id bigserial, kind int, PRIMARY KEY (id, kind)) PARTITION BY LIST (kind);
CREATE TABLE events_0 PARTITION OF events FOR VALUES IN (0);
CREATE SCHEMA "Große Lager";
CREATE TABLE "Große Lager"."it's" (t varchar PRIMARY KEY CHECK (t IN ('ä', 'b')), "order" float8, span interval, price money, raw bytea);
INSERT INTO "Große Lager"."it's" VALUES ('ä', 0.1, '-1 day 2 hours', 12.5, 'x');
CREATE TABLE notes (text text);
INSERT INTO notes VALUES ('twice'), ('twice');
CREATE UNLOGGED TABLE cache (id int);
CREATE VIEW big AS SELECT orders.token FROM orders WHERE token > 10;
CREATE MATERIALIZED VIEW note_count AS SELECT count(*), min(text) FROM notes;
CREATE SEQUENCE spare;
SELECT setval('spare', 500, false)"""
OURS = """SELECT nspname::text FROM pg_namespace WHERE nspname ~ 'matriarch' UNION ALL SELECT pubname FROM pg_publication
    UNION ALL SELECT subname FROM pg_subscription UNION ALL SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'
    UNION ALL SELECT rolname FROM pg_roles WHERE rolname ~ 'matriarch' UNION ALL SELECT datname FROM pg_database WHERE datname ~ 'matriarch'
    UNION ALL SELECT roname FROM pg_replication_origin UNION ALL SELECT relname FROM pg_class WHERE relreplident = 'f'"""


def programs_of(version):
    return system.POSTGRES_BIN if version is None else Path(fetched(version))


def connect(port, database="shop", user="postgres"):
    password = {"postgres": PASSWORDS["superuser"], "mover": SECRET}.get(user, user)
    connection = psycopg2.connect(host="127.0.0.1", port=port, dbname=database, user=user, password=password, connect_timeout=5,
                                  target_session_attrs="read-write")
    connection.autocommit = True
    return connection


def ask(port, sql, database="shop", user="postgres"):
    return in_session(connect(port, database, user), sql) or []


def is_open(port, database="shop"):
    try:
        return bool(ask(port, "SELECT 1", database, "app"))
    except psycopg2.OperationalError as refusal:
        assert "permission denied for database" in str(refusal) or "password authentication failed" in str(refusal)
        return False


class Source:
    """The role `app` owns the data. `mover` is a superuser, or has what a hosted service gives."""

    def __init__(self, herd, version=None, is_hosted=False, databases=("shop",), place=None):
        self.programs, self.port = programs_of(version), herd.ports.take()
        self.directory = system.owned_directory((place or herd.work) / "source")
        self.log, self.hba = self.directory / "log", self.directory / "data/pg_hba.conf"
        self.run("initdb", "-D", "data", "-N", "-U", "postgres", "-E", "UTF8", "--auth-local=trust", "--auth-host=scram-sha-256")
        with self.hba.open("a") as lines:
            lines.write("host all all all scram-sha-256\n")
        self.start()
        rights = "REPLICATION IN ROLE app, pg_signal_backend" if is_hosted else "SUPERUSER"
        self.run("psql", "-h", self.directory, "-p", self.port, "-U", "postgres", "-c", f"ALTER ROLE postgres PASSWORD '{PASSWORDS['superuser']}'")
        self.ask(f"CREATE ROLE app LOGIN PASSWORD 'app'; CREATE ROLE mover LOGIN PASSWORD $${SECRET}$$ {rights}", "postgres")
        for database in databases:
            self.ask("ALTER DATABASE postgres OWNER TO app" if database == "postgres" else f'CREATE DATABASE "{database}" OWNER app', "postgres")
            self.ask(SHOP, database, "app")

    def run(self, program, *words):
        subprocess.run([*system.unprivileged(), self.programs / program, *map(str, words)], cwd=self.directory, check=True, stdout=subprocess.DEVNULL)

    def start(self, settings="-c wal_level=logical"):
        self.run("pg_ctl", "-D", "data", "-l", "log", "start", "-o",
                 f"-p {self.port} -k {self.directory} -c password_encryption=scram-sha-256 {settings}")

    def add_standby(self, herd, name, settings=""):
        """Returns its port."""
        self.run("pg_basebackup", "-D", name, "-h", self.directory, "-p", self.port, "-U", "postgres", "-R", "-N", "-c", "fast")
        port = herd.ports.take()
        self.run("pg_ctl", "-D", name, "-l", name + ".log", "start", "-o", f"-p {port} -k {self.directory} -c cluster_name={name} {settings}")
        system.wait_until(lambda: self.ask(f"SELECT 1 FROM pg_stat_replication WHERE application_name = '{name}'", "postgres"), 20, "it streams")
        return port

    def crash(self):
        self.run("pg_ctl", "-D", "data", "-m", "immediate", "stop")

    def ask(self, sql, database="shop", user="postgres"):
        return ask(self.port, sql, database, user)


class Target(DayTwo):
    """Empty, and with the settings of `create` and of the guide that matter here.
    The library of protect_commits is built for Debian's own version only, so the others show the import without it."""

    def __init__(self, build, size=2, version=None):
        parameters = {"wal_level": "logical", "password_encryption": "scram-sha-256"}
        super().__init__(build, size, postgresql={"use_pg_rewind": True, "parameters": parameters},
                         matriarch={"failover": {"takeover": True}, "protect_commits": version is None, "keep_logical_slots": True})
        for node in self.nodes:
            node.extra["postgresql"] = {"bin_dir": str(programs_of(version))}
        self.password_file = self.work / "password"
        self.password_file.write_text(SECRET + "\n")

    def share_hba(self):
        """Before the start: the nodes' pg_hba goes into the shared configuration, where `create` puts it."""
        for node in self.nodes:
            tree = copy.deepcopy(node.settings())
            tree["bootstrap"]["dcs"]["postgresql"]["pg_hba"] = tree["postgresql"].pop("pg_hba")
            node.settings = lambda tree=tree: tree

    def start(self, deadline_s=60):
        super(DayTwo, self).start(deadline_s)

    def naming(self, source):
        return "--from", f"host=127.0.0.1 port={source.port} user=mover", "--password-file", self.password_file, "--full-identity"

    @property
    def port(self):
        return self.wait_leader().postgres_port

    def ask(self, sql, database="shop", user="postgres"):
        return ask(self.port, sql, database, user)

    def findings(self):
        """Without those that any cluster of two has."""
        found = set(self.causes())
        return found - ({"no_candidate", "store_few_voters"} if len(self.nodes) == 2 else set())


class Customer(threading.Thread):
    """Tries every server for each order, so it would find a second open side at once."""

    def __init__(self, source, target):
        super().__init__(daemon=True)
        self.ports = [source.port, *(node.postgres_port for node in target.nodes)]
        self.confirmed, self.sessions, self.goes_on = [], {}, True

    def run(self):
        token = 0
        while self.goes_on:
            for port in self.ports:
                token += 1
                try:
                    if port not in self.sessions:
                        self.sessions[port] = connect(port, user="app")
                    self.sessions[port].cursor().execute(f"INSERT INTO orders (token) VALUES ({token}); UPDATE counter SET n = n + 1")
                    self.confirmed.append((token, port, time.monotonic()))
                except psycopg2.OperationalError:
                    self.sessions.pop(port, None)
                except psycopg2.Error as error:
                    self.failure = error
                    self.sessions.pop(port, None)

    def __enter__(self):
        self.failure = None
        self.start()
        return self

    def __exit__(self, *_):
        self.goes_on = False
        self.join()
        for session in self.sessions.values():
            session.close()

    def writes_to(self, side):
        known = len(self.confirmed)
        system.wait_until(lambda: sum(port == side.port for _, port, _ in self.confirmed[known:]) >= 10, 30, "orders are confirmed there")

    def changes_of_side(self):
        at_source = [port == self.ports[0] for _, port, _ in self.confirmed]
        return sum(one != other for one, other in zip(at_source, at_source[1:]))

    def assert_all_on(self, side):
        assert self.failure is None
        tokens = {token for token, in side.ask("SELECT token FROM orders")}
        assert {token for token, _, _ in self.confirmed} <= tokens
        assert side.ask("SELECT (SELECT count(*) FROM audit), (SELECT n FROM counter)") == [(len(tokens), len(tokens))]


@contextlib.contextmanager
def sides(build, size=2, version=None, source_version=None, shares_hba=False, **source):
    with Target(build, size, version) as target:
        plain = Source(target, source_version, **source)
        if shares_hba:
            target.share_hba()
        target.start()
        yield plain, target


def start(source, target, *options):
    return target.do("import", "start", *target.naming(source), *options, "--force")


def await_finding(target, code):
    system.wait_until(lambda: code in target.findings(), 30, f"status names {code}")
