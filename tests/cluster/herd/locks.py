"""Sessions that hold locks and wait for them, without a thread for each."""
import contextlib
import select

import psycopg2
from psycopg2.extensions import POLL_OK, POLL_READ

from . import system


class Session:
    """A client that need not wait for its answer."""

    def __init__(self, dsn, **options):
        self.connection = psycopg2.connect(dsn, async_=True, **options)
        self.finish()
        self.cursor = self.connection.cursor()

    def send(self, statement):
        self.cursor.execute(statement)
        return self

    def finish(self, deadline_s=60):
        """Waits for the answer, and raises its error."""
        while (state := self.connection.poll()) != POLL_OK:
            poller = select.poll()
            poller.register(self.connection, select.POLLIN if state == POLL_READ else select.POLLOUT)
            if not poller.poll(1000 * deadline_s):
                raise TimeoutError(f"no answer within {deadline_s} s")
        return self

    def begin(self, statement):
        """Leaves it idle in a transaction. Afterwards `pid` is that of the server's process, also behind a pooler."""
        self.send(f"BEGIN; {statement}; SELECT pg_backend_pid()").finish()
        [self.pid] = self.cursor.fetchone()
        return self


class Sessions(contextlib.ExitStack):
    """Those of one test, which end with it. `node` is their server."""

    def __init__(self, node, dsn=None):
        super().__init__()
        self.node, self.dsn = node, dsn or node.dsn()

    def open(self, **options):
        session = Session(self.dsn, **options)
        self.callback(session.connection.close)
        return session

    def wait_until_blocked(self, count):
        def blocked():
            return self.node.query("SELECT count(*) FROM pg_locks WHERE NOT granted")[0][0]
        system.wait_until(lambda: blocked() == count, 60, lambda: f"{count} sessions wait for a lock, not {blocked()}", every_s=0.1)

    def pile_up(self, table, readers, at_server=None):
        """An ALTER TABLE that waits for whoever has used the table, and readers behind it. Returns them all. `at_server`: how many
        of the readers a pooler lets through."""
        later = [self.open() for _ in range(readers)]
        alter = self.open(application_name="migration").send(f"ALTER TABLE {table} ALTER id SET DEFAULT 0")
        self.wait_until_blocked(1)
        for reader in later:
            reader.send(f"SELECT count(*) FROM {table}")
        self.wait_until_blocked(1 + (readers if at_server is None else at_server))
        return [alter, *later]
