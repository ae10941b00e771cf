"""PostgreSQL with our preloaded library, and without Matriarch."""
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2

from . import system
from .sql import in_session

ACTIVITY = "SELECT backend_type, wait_event, query FROM pg_stat_activity"


class LoneServer:
    """Use as a context manager."""

    def __init__(self, build):
        self.directory = system.owned_directory(Path(tempfile.mkdtemp(prefix="library-", dir="/tmp")))
        self.run("initdb", "-N", "-A", "trust", "-U", "postgres")
        major = (self.directory / "data/PG_VERSION").read_text().strip()
        library = shutil.copy(build / f"matriarch_commits-{major}.so", self.directory)
        with open(self.directory / "data/postgresql.conf", "a") as file:
            file.write(f"listen_addresses = ''\nunix_socket_directories = '{self.directory}'\nshared_preload_libraries = '{library}'\n"
                       "wal_level = logical\nmax_prepared_transactions = 2\nautovacuum = off\n")
        self.run("pg_ctl", "start", "-l", "log")
        self.pool = ThreadPoolExecutor()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.run("pg_ctl", "stop", "-m", "immediate")
        shutil.rmtree(self.directory)

    def run(self, program, *words):
        subprocess.run([*system.unprivileged(), system.POSTGRES_BIN / program, "-D", "data", *words], cwd=self.directory, check=True,
                       stdout=subprocess.DEVNULL, timeout=60)

    def connect(self, **more):
        connection = psycopg2.connect(host=str(self.directory), user="postgres", **more)
        if "connection_factory" not in more:
            connection.autocommit = True
        return connection

    def ask(self, sql):
        """Its commit waits for nobody."""
        return in_session(self.connect(options="-c synchronous_commit=local"), sql)

    def name_standby(self, name):
        self.ask(f"ALTER SYSTEM SET synchronous_standby_names = '{name}'")
        self.ask("SELECT pg_reload_conf()")
        system.wait_until(lambda: self.ask("SHOW synchronous_standby_names") == [(name,)], 10, "the names are read")
        self.ask("CHECKPOINT")  # the checkpointer tells the others

    def waiting(self):
        return system.wait_until(lambda: self.ask("SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"), 10,
                                 lambda: f"somebody waits: {self.ask(ACTIVITY)}")[0][0]
