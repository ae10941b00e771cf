"""A cluster with pgBackRest, for restores and upgrades."""
import contextlib
import functools
import re
import subprocess
from pathlib import Path

import psycopg2

from . import system
from .cluster import Herd
from .system import PROJECT

VERSION = int(system.output(system.POSTGRES_BIN / "postgres", "--version").split()[2][:2])


@functools.cache
def fetched(what):
    return system.output(PROJECT / "scripts/fetch-postgresql", what)


class DayTwo(Herd):
    def __init__(self, build, size=3, newer_pgbackrest=False, networked=False, **dynamic):
        super().__init__(build, size, {"synchronous_mode": True, "matriarch": {"failover": {"backoff_after": 0, "takeover": True}}} | dynamic, bare=True,
                         networked=networked)
        self.repository = system.owned_directory(self.work / "repository")
        if newer_pgbackrest:
            (self.programs / "pgbackrest").symlink_to(f"{fetched('pgbackrest' if VERSION < 18 else 'pgbackrest-newest')}/pgbackrest")
        for node in self.nodes:
            file = node.directory / "pgbackrest.conf"
            subprocess.run([*system.unprivileged(), "touch", file], check=True)
            node.prefix += ["env", f"PATH={self.programs}:/usr/bin:/bin", f"PGBACKREST_CONFIG={file}", f"PGBACKREST_LOCK_PATH={node.directory}/locks",
                            f"PGBACKREST_LOG_PATH={node.directory}"]
            node.extra["restapi"] = {"authentication": {"username": "admin", "password": "secret"}}

    def store_section(self, node):
        return {"embedded": super().store_section(node)["embedded"] | {"two_voters_without_witness": len(self.nodes) == 2}}

    def start(self, deadline_s=60):
        super().start(deadline_s)
        for node in self.nodes:
            node.write_settings = lambda: None  # an upgrade changes the file
        self.write("CREATE TABLE rows AS SELECT generate_series(1, 1000) AS number")

    def refuses(self, *words):
        done = self.ctl(*map(str, words), stdin=subprocess.DEVNULL)
        assert done.returncode != 0, done.stdout
        return done.stderr

    def write(self, statement):
        self.wait_leader().query(f"{statement}; SELECT")

    def add_row(self):
        """Returns how many there are."""
        self.write("INSERT INTO rows VALUES (0)")
        return self.leader().query("SELECT count(*) FROM rows")[0][0]

    def now(self):
        return self.leader().query("SELECT clock_timestamp()::text")[0][0]

    def archive_a_row(self):
        """Returns its file in the repository."""
        self.add_row()
        [(name,)] = self.leader().query(f"SELECT pg_walfile_name(pg_switch_wal(){' - 1' * (VERSION > 13)})")
        return system.wait_until(lambda: next(self.repository.rglob(f"{name}-*.lz4"), None), 20, "it is archived")

    def rows_beside(self, *target):
        beside = self.nodes[0].directory / "beside"
        self.do("restore", *target, "--beside", beside)
        with contextlib.closing(psycopg2.connect(host=beside, port=5432, user="postgres")) as connection:
            (cursor := connection.cursor()).execute("SELECT count(*) FROM rows")
            [rows] = cursor.fetchone()
        self.do("restore", "--beside", beside, "--remove")
        assert not beside.exists()
        return rows

    @contextlib.contextmanager
    def before_pgbackrest(self, line):
        """That line of shell runs before every call, with its arguments. `$real` is the program."""
        file = self.programs / "pgbackrest"
        newer = file.readlink() if file.is_symlink() else None
        file.unlink(missing_ok=True)  # or this would write into the program that it links to
        file.write_text(f'#!/bin/bash\nreal={newer or "/usr/bin/pgbackrest"}\n{line}\nexec $real "$@"\n')
        file.chmod(0o755)
        try:
            yield
        finally:
            file.unlink()
            if newer:
                file.symlink_to(newer)

    def all_have(self, rows, version=None):
        self.wait_healthy()
        for node in self.nodes:
            system.wait_until(lambda: node.rows_so_far("SELECT count(*) FROM rows") == [(rows,)], 10, f"{node.name} has {rows} rows")
            assert version in (None, node.status()["server_version"] // 10000)

    def until_step(self, number, *words):
        """The command, at the moment when it begins that step; None if it has ended before."""
        node = self.nodes[0]
        command = subprocess.Popen([*node.prefix, self.programs / "matriarch", "-c", node.file, *map(str, words)], stdout=subprocess.PIPE, text=True)
        for line in command.stdout:
            print(line, end="")
            if (step := re.search(r" s  (\d+)/", line)) and int(step[1]) >= number:
                self.step_begun = int(step[1])
                return command
        assert command.wait() == 0
        return None

    def kill_in_step(self, number, *words, after_s=0.1, and_then=lambda: None):
        """The operation stands still there: no agent drives it."""
        if command := self.until_step(number, *words, "--attached"):
            with contextlib.suppress(subprocess.TimeoutExpired):
                command.wait(after_s)
            command.kill()
            command.communicate()
            and_then()
        return command is not None and command.returncode != 0

    def kill_agents(self):
        system.send([pid for node in self.nodes for pid in node.agent()], 9)

    def reboot(self):
        for node in self.nodes:
            node.kill_everything()
        for node in self.nodes:
            node.start()
        system.wait_until(lambda: self.ctl("show-config").returncode == 0, 30, "the store is back")


def upgrade_to(version, bin_dir=None):
    return "upgrade-major", "--to", version, "--bin-dir", bin_dir or fetched(version), "--force"


def programs_with(cluster, name, before_pg_upgrade=":", after_pg_upgrade=":"):
    """PostgreSQL 17, with something that happens in the real run of pg_upgrade."""
    real, directory = Path(fetched(17)), cluster.work / name
    directory.mkdir()
    for program in real.iterdir():
        (directory / program.name).symlink_to(program)
    (directory / "pg_upgrade").unlink()
    (directory / "pg_upgrade").write_text(f"""#!/bin/sh -e
case "$*" in *--check*) exec {real}/pg_upgrade "$@";; esac
{before_pg_upgrade}
{real}/pg_upgrade "$@"
{after_pg_upgrade}
""")
    (directory / "pg_upgrade").chmod(0o755)
    return directory
