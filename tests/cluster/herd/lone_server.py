"""PostgreSQL with our preloaded library, and without Matriarch."""
import os
import re
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2

from . import system
from .sql import in_session

ACTIVITY = "SELECT backend_type, wait_event, query FROM pg_stat_activity"
# `./check --full module` repeats the module's tests with each of these.
SANITIZER = os.environ.get("MATRIARCH_TEST_LIBASAN")  # the path of that library
EXTENSIONS = os.environ.get("MATRIARCH_TEST_EXTENSIONS", "").split()  # loaded before our module, as the agent does it
SETTINGS_OF_EXTENSIONS = {"pgaudit": "pgaudit.log = 'all'", "pg_stat_statements": "pg_stat_statements.track = all",
                          "timescaledb": "timescaledb.telemetry_level = off"}


class LoneServer:
    """Use as a context manager."""

    def __init__(self, build):
        self.directory = system.owned_directory(Path(tempfile.mkdtemp(prefix="library-", dir="/tmp")))
        self.environment = None
        self.run("initdb", "-N", "-A", "trust", "-U", "postgres")
        major = (self.directory / "data/PG_VERSION").read_text().strip()
        library = shutil.copy(build / f"matriarch_commits-{major}{'-asan' if SANITIZER else ''}.so", self.directory)
        with open(self.directory / "data/postgresql.conf", "a") as file:
            file.write(f"listen_addresses = ''\nunix_socket_directories = '{self.directory}'\n"
                       f"shared_preload_libraries = '{','.join([*EXTENSIONS, library])}'\n"
                       "wal_level = logical\nmax_prepared_transactions = 2\nautovacuum = off\nmax_worker_processes = 16\n")
            file.writelines(SETTINGS_OF_EXTENSIONS.get(name, "") + "\n" for name in EXTENSIONS)
        self.environment = os.environ | {"MATRIARCH_GUARDED": f"postgres:{self.directory}"}
        if SANITIZER:
            self.environment |= {"LD_PRELOAD": SANITIZER, "ASAN_OPTIONS": "detect_leaks=0:detect_stack_use_after_return=0:abort_on_error=1"}
        self.run("pg_ctl", "start", "-l", "log")
        self.pool = ThreadPoolExecutor()
        for name in EXTENSIONS:
            self.ask(f"CREATE EXTENSION {name}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        log = (self.directory / "log").read_text(errors="replace")
        self.run("pg_ctl", "stop", "-m", "immediate")
        shutil.rmtree(self.directory)
        crash = re.search(r"AddressSanitizer|was terminated by signal", log)
        assert not crash, log[max(crash.start() - 500, 0):][:5000]

    def run(self, program, *words):
        subprocess.run([*system.unprivileged(), system.POSTGRES_BIN / program, "-D", "data", *words], cwd=self.directory, check=True,
                       stdout=subprocess.DEVNULL, timeout=60, env=self.environment)

    def connect(self, **more):
        connection = psycopg2.connect(host=str(self.directory), **{"user": "postgres"} | more)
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
