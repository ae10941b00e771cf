"""A cluster whose tables are dropped, for `restore --table`."""
import contextlib
import re
import subprocess
import threading

import psycopg2

from . import sql, system
from .day_two import VERSION, DayTwo

PARTITIONED = """
CREATE TABLE {0} (id bigserial, region int, note text CHECK (note <> ''), twice bigint GENERATED ALWAYS AS (id * 2) STORED, PRIMARY KEY (id, region))
  PARTITION BY LIST (region);
CREATE TABLE {0}_0 PARTITION OF {0} FOR VALUES IN (0);
CREATE TABLE {0}_rest PARTITION OF {0} DEFAULT PARTITION BY HASH (id);
CREATE TABLE {0}_even PARTITION OF {0}_rest FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE {0}_odd PARTITION OF {0}_rest FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX ON {0} (lower(note));
INSERT INTO {0} (region, note) SELECT n % 3, md5(n::text) || E'\\t\\\\\\n' FROM generate_series(1, {1}) n"""


class Shop(DayTwo):
    def __init__(self, build, size, wal_megabytes=1):
        """Its WAL files are small, for each search reads them all."""
        super().__init__(build, size, newer_pgbackrest=VERSION > 15, ttl=20, postgresql={"parameters": {"wal_level": "logical"}})
        for node in self.nodes:
            node.extra["bootstrap"] = {"initdb": [*node.settings()["bootstrap"]["initdb"], {"wal-segsize": str(wal_megabytes)}]}

    def connect(self, database="postgres"):
        connection = psycopg2.connect(self.wait_leader().dsn(), dbname=database, application_name="shop", connect_timeout=30)
        connection.autocommit = True
        return connection

    def in_copy(self, said, statement, database="postgres"):
        """By the psql command that `restore --table` has printed."""
        [command] = re.findall(r"(?:PGOPTIONS=.* )?psql -h .* -d postgres", said)
        return system.output("sh", "-c", f'PATH={system.POSTGRES_BIN}; {command} -XAt -d "$0" -c "$1"', database, statement).strip()

    def definition(self, tables):
        dump = system.output(system.POSTGRES_BIN / "pg_dump", "--schema-only", "--table", tables, self.wait_leader().dsn() + " connect_timeout=30")
        return [line for line in dump.splitlines() if not line.startswith("\\")]

    def sql(self, *statements, database="postgres"):
        return sql.in_session(self.connect(database), *statements)

    def digest(self, table, **where):
        return self.sql(f"SELECT count(*), sum(hashtext(t::text)) FROM {table} t", **where)[0]

    def fill(self, table, rows=300, **where):
        self.sql(f"CREATE TABLE {table} (id serial PRIMARY KEY, note text); INSERT INTO {table} (note) SELECT n FROM generate_series(1, {rows}) n", **where)
        return self.digest(table, **where)

    def restore(self, *words, answer="", code=0, timeout=300):
        said = self.says("restore", "--table", *map(str, words), input=answer, code=code, timeout=timeout)
        assert code != 0 or not self.copy.exists()
        return said

    def sees(self, role, query):
        """None if it may not ask."""
        with contextlib.suppress(psycopg2.errors.InsufficientPrivilege):
            return self.sql(f"SET ROLE {role}", query)[0][0]
        return None

    @property
    def copy(self):
        return self.wait_leader().data.with_suffix(".table")

    def begin_restore(self, *words):
        node = self.wait_leader()
        return subprocess.Popen([*node.prefix, self.programs / "matriarch", "-c", node.file, "restore", "--table", *words],
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def fill_waiting(self, table):
        """Whoever inserts into it waits while the advisory lock 1 is held."""
        self.sql("CREATE OR REPLACE FUNCTION waits() RETURNS bool LANGUAGE sql AS 'SELECT pg_advisory_xact_lock_shared(1) IS NOT NULL'",
                 f"CREATE DOMAIN {table}_id int CHECK (waits()); CREATE TABLE {table} (id {table}_id); INSERT INTO {table} SELECT generate_series(1, 50)")
        return self.digest(table)

    def is_waiting(self):
        return bool(self.sql("SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"))

    @contextlib.contextmanager
    def in_the_middle(self, table):
        """The command, while it inserts the rows of a table of fill_waiting()."""
        with contextlib.closing(self.connect()) as holder:
            sql.execute(holder, "SELECT pg_advisory_lock(1)")
            command = self.begin_restore(table)
            system.wait_until(lambda: self.is_waiting() or command.poll() is not None, 300, "it inserts the rows", 0.5)
            assert command.poll() is None, command.stdout.read()
            yield command

    def at_work(self):
        """The processes of the command's steps, and of its copies."""
        lines = {pid: system.command_line(pid) for pid in system.of_directory(self.work)}
        return {pid: line for pid, line in lines.items() if " step " in line or "data.table" in line}

    @contextlib.contextmanager
    def under_writes(self):
        stops, written = threading.Event(), []

        def write():
            with contextlib.closing(self.connect()) as connection:
                while not stops.wait(0.05):
                    written.append(sql.execute(connection, "INSERT INTO rows VALUES (-1)"))

        before, writer = self.digest("rows")[0], threading.Thread(target=write)
        writer.start()
        try:
            yield
            assert writer.is_alive(), "no write has failed"
        finally:
            stops.set()
            writer.join()
        assert self.digest("rows")[0] == before + len(written) > before
