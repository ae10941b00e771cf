"""pgbench behind a router, started again whenever it has lost its session."""
import secrets
import subprocess
import threading

from . import system

TABLE = "CREATE TABLE IF NOT EXISTS benched (run text, at timestamptz DEFAULT clock_timestamp()); SELECT 1"


class Pgbench:
    """Use as a context manager. A process a session, since pgbench goes on without one that has failed."""

    def __init__(self, way, sessions=2):
        self.way, self.tag, self.stopping = way, secrets.token_hex(4), threading.Event()
        self.failed, self.refused = [], []  # what it said of transactions, and of attempts to connect
        self.script = way.directory / "pgbench.sql"
        self.script.write_text(f"BEGIN;\nINSERT INTO benched (run) VALUES ('{self.tag}');\n\\sleep 5 ms\nCOMMIT;\n\\sleep 5 ms\n")
        self.threads = [threading.Thread(target=self.run, daemon=True) for _ in range(sessions)]

    def run(self):
        dsn = f"{self.way.dsn()} keepalives_idle=1 keepalives_interval=1 tcp_user_timeout=3000"
        while not self.stopping.is_set():
            process = subprocess.Popen([system.POSTGRES_BIN / "pgbench", "-n", "-T", "600", "-f", self.script, dsn], text=True,
                                       stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
            while process.poll() is None and not self.stopping.wait(0.05):
                pass
            process.kill()
            said = process.communicate()[1]
            if process.returncode > 0:
                (self.failed if process.returncode == 2 else self.refused).append(said)

    def ask(self, sql):
        return self.way.herd.wait_leader().query(f"WITH own AS (SELECT at FROM benched WHERE run = '{self.tag}') {sql}")[0][0]

    def commits(self):
        return self.ask("SELECT count(*) FROM own")

    def wait_for_commits(self, count):
        wanted = self.commits() + count
        system.wait_until(lambda: self.commits() >= wanted, 60, lambda: f"pgbench commits: {self.failed[-1:]} {self.refused[-1:]}")

    def longest_gap_s(self):
        return float(self.ask("SELECT extract(epoch FROM max(gap)) FROM (SELECT at - lag(at) OVER (ORDER BY at) AS gap FROM own) AS gaps"))

    def __enter__(self):
        self.way.herd.wait_leader().query(TABLE)
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(10)
