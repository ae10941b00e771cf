"""The first copy of an import beside pg_dump with pg_restore, and pgcopydb, into one cluster with a synchronous standby.

Source, cluster and tools share this machine, and its whole CPU counts. Each way ends when the standby has replayed all.
"""
import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Callable

from figures import ROOT, goal, machine, print_table, spread

sys.path.insert(0, str(ROOT / "tests/cluster"))
from herd import system  # noqa: E402
from herd.importing import SECRET, Source, Target  # noqa: E402
from herd.node import PASSWORDS  # noqa: E402

GOAL_OF_TIME, GOAL_OF_CPU = 0.5, 0.8
JOBS = 4  # the default of `import start`
TABLE = """CREATE TABLE {0} (id bigint PRIMARY KEY, customer int, made timestamptz, amount numeric(12, 2), reference uuid, remark text);
    INSERT INTO {0} SELECT n, hashint4(n) % 50000, '2026-01-01'::timestamptz + n * interval '7 s', n % 99991 / 100.0, md5(n::text)::uuid,
        repeat(md5((-n)::text), 1 + n % 3) FROM generate_series(1, {1}) n;
    CREATE INDEX ON {0} (customer);"""
# For each database its statements.
SHAPES = {"one-table": {"shop": [TABLE.format("sales", 5_000_000) + "CREATE INDEX ON sales (made); CREATE UNIQUE INDEX ON sales (reference)"]},
          "2000-tables": {"shop": [TABLE.format(f"sales_{number}", 1000) for number in range(2000)]},
          "50-databases": {f"shop_{number}": [TABLE.format(f"sales_{table}", 5000) for table in range(10)] for number in range(50)}}
ROOM_FOR_50 = {"max_replication_slots": 60, "max_wal_senders": 60, "max_logical_replication_workers": 60, "max_worker_processes": 70}
ROWS = "SELECT sum((xpath('//n/text()', query_to_xml('SELECT count(*) n FROM ' || oid::regclass, false, true, '')))[1]::text::bigint) " \
       "FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace"


def busy_seconds() -> float:
    user, nice, kernel, _idle, _waiting, interrupts, soft = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + kernel + interrupts + soft) / os.sysconf("SC_CLK_TCK")


class Contest:
    def __init__(self, source: Any, target: Any, databases: list[str]) -> None:
        self.source, self.target, self.databases = source, target, databases
        self.files = target.work / "files"
        self.passwords = target.work / "pgpass"
        self.passwords.touch(0o600)
        escaped = SECRET.replace("\\", "\\\\")
        self.passwords.write_text(f"*:*:*:mover:{escaped}\n*:*:*:postgres:{PASSWORDS['superuser']}\n")

    def run(self, *command: object) -> None:
        environment = {"PATH": f"{system.POSTGRES_BIN}:/usr/bin", "PGPASSFILE": str(self.passwords), "HOME": str(self.files)}
        done = subprocess.run(list(map(str, command)), env=environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr[-2000:]

    def each_database(self, copy: Callable[[str, str, Path], None]) -> None:
        port = self.target.port
        self.target.ask("CREATE ROLE app", "postgres")
        for name in self.databases:
            self.target.ask(f"CREATE DATABASE {name} OWNER app", "postgres")
            copy(f"postgres://mover@127.0.0.1:{self.source.port}/{name}", f"postgres://postgres@127.0.0.1:{port}/{name}", self.files / name)

    def dump_and_restore(self) -> None:
        def copy(source: str, target: str, files: Path) -> None:
            self.run("pg_dump", "-Fd", "-j", JOBS, "-f", files, "-d", source)
            self.run("pg_restore", "-j", JOBS, "-d", target, files)
            self.run("vacuumdb", "--analyze-only", "-j", JOBS, "-d", target)
        self.each_database(copy)

    def pgcopydb(self) -> None:
        self.each_database(lambda source, target, files: self.run("pgcopydb", "clone", "--source", source, "--target", target, "--dir", files))

    def import_start(self) -> None:
        self.target.do("import", "start", *self.target.naming(self.source), "--force")

    def settle(self) -> None:
        [(position,)] = self.target.ask("SELECT pg_current_wal_flush_lsn()", "postgres")
        system.wait_until(lambda: self.target.ask(f"SELECT 1 FROM pg_stat_replication WHERE replay_lsn >= '{position}'", "postgres"), 600, "it is replayed")

    def measure(self, way: Callable[[], None]) -> tuple[float, float]:
        """Seconds, and seconds of CPU."""
        self.files.mkdir()
        self.target.ask("CHECKPOINT", "postgres")
        self.settle()
        os.sync()
        began, busy = time.monotonic(), busy_seconds()
        way()
        self.settle()
        figures = time.monotonic() - began, busy_seconds() - busy
        assert [self.target.ask(ROWS, name) for name in self.databases] == [self.source.ask(ROWS, name) for name in self.databases]
        if way == self.import_start:
            self.target.do("import", "back", "--force")
        else:
            for statement in [*(f"DROP DATABASE {name} (FORCE)" for name in self.databases), "DROP ROLE app"]:
                self.target.ask(statement, "postgres")
        shutil.rmtree(self.files)
        return figures


def measure_shape(build: str, shape: str, rounds: int) -> dict[str, list[tuple[float, float]]]:
    room = ROOM_FOR_50 if len(SHAPES[shape]) > 2 else {}  # as `import check` asks
    with Target(build) as target:
        target.dynamic["postgresql"]["parameters"] |= room
        target.dynamic["matriarch"]["derive_parameters"] = True
        for node in target.nodes:
            node.extra["postgresql"]["parameters"] = {"shared_buffers": "512MB"}  # three servers on one machine
        source = Source(target, databases=())
        source.run("pg_ctl", "-D", "data", "stop")
        source.start(" ".join(f"-c {name}={value}" for name, value in (room | {"wal_level": "logical", "shared_buffers": "512MB"}).items()))
        for name, statements in SHAPES[shape].items():
            source.ask(f"CREATE DATABASE {name} OWNER app", "postgres")
            for first in range(0, len(statements), 100):
                source.ask("".join(statements[first:first + 100]), name, "app")
            source.ask("VACUUM (FREEZE, ANALYZE)", name)
        source.ask("CHECKPOINT", "postgres")
        target.start()
        contest = Contest(source, target, list(SHAPES[shape]))
        ways = {"dump and restore": contest.dump_and_restore, "pgcopydb": contest.pgcopydb, "import start": contest.import_start}
        results: dict[str, list[tuple[float, float]]] = {name: [] for name in ways}
        for name, way in list(ways.items()) * rounds:
            results[name].append(contest.measure(way))
            print(f"  {shape}, {name}: {results[name][-1][0]:.1f} s, {results[name][-1][1]:.1f} s of CPU", file=sys.stderr, flush=True)
        return results


def compare(build: str, shapes: list[str], rounds: int) -> None:
    rows, loads = [], []
    for shape in shapes:
        with open(ROOT / f"build/import-{shape}.log", "w", buffering=1) as log, contextlib.redirect_stdout(log):
            results = measure_shape(build, shape, rounds)
        loads.append(os.getloadavg()[0])
        seconds, cpu = ({name: [figures[kind] for figures in values] for name, values in results.items()} for kind in (0, 1))

        def against(figures: dict[str, list[float]], peer: str, most: float) -> str:
            share = statistics.median(figures["import start"]) / statistics.median(figures[peer])
            return f"{share:.2f} (goal {goal([share], most, 'times')})"

        rows += [[shape, name, spread(seconds[name], 1), spread(cpu[name], 1)] for name in results]
        rows += [[shape, "against dump and restore", against(seconds, "dump and restore", GOAL_OF_TIME), against(cpu, "dump and restore", GOAL_OF_CPU)],
                 [shape, "against pgcopydb", against(seconds, "pgcopydb", 1), ""]]
    print_table(["shape", "way", "seconds", "seconds of CPU"], rows)
    print(f"{machine(loads)}.")
