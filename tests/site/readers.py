"""Residents that read on the standbys."""
import shlex

from manual import until
from routers import dsn_of


class Readers:
    """programs/reader: each application has a session on each standby. Each node has a table of its own for them to lock."""

    USER = "analyst"
    APPLICATIONS = {
        "report": "SELECT count(*), pg_sleep(3600) FROM reported_{node}",
        "spreadsheet": "BEGIN; SELECT count(*) FROM reported_{node}",
        # An open transaction without a snapshot, on a table that nobody changes: no WAL conflicts with it.
        "bystander": "BEGIN; SELECT count(*) FROM untouched",
    }
    BLOCKERS = ("report", "spreadsheet")
    name = "readers"

    def __init__(self, host, cluster):
        self.host, self.cluster = host, cluster

    def start(self, primary):
        tables = "".join(f"CREATE TABLE reported_{node.name} (item int); " for node in self.cluster.hosts)
        primary.ask(f"{tables}CREATE TABLE untouched (); CREATE USER {self.USER} PASSWORD 'secret' IN ROLE pg_read_all_data")
        for node in self.cluster.hosts:
            for name, statement in self.APPLICATIONS.items():
                self.host.serve(f"reader-{name}-{node.name}", shlex.join(["/src/programs/reader", statement.format(node=node.name), dsn_of([node], self.USER, name)]))

    def stop(self):
        self.host.type("systemctl stop 'reader-*'")

    def sessions(self, node):
        """By application, those that hold their table: process, and start of the transaction."""
        rows = node.ask("SELECT application_name, pid, xact_start FROM pg_stat_activity JOIN pg_locks USING (pid) "
                        f"WHERE usename = '{self.USER}' AND granted AND relation::regclass::text ~ '^(reported_|untouched)'", may_fail=True, quiet=True)
        return dict(row.split("|", 1) for row in rows.splitlines())

    def is_at_work(self, primary):
        return all(self.sessions(node).keys() == self.APPLICATIONS.keys() for node in self.cluster.running() if node is not primary)

    def hold_up_replay(self, primary, standbys):
        """DDL on what the BLOCKERS read there. PostgreSQL itself ends them after max_standby_streaming_delay."""
        def waits(node):
            return node.ask("SELECT wait_event_type FROM pg_stat_activity WHERE backend_type = 'startup'", quiet=True) == "Lock"
        for node in standbys:
            primary.ask(f"ALTER TABLE reported_{node.name} ALTER item SET DEFAULT 0")
        until(lambda: all(map(waits, standbys)), 20, "replay waits for the readers")

    def check(self, server):
        """They were promised no data. Whose session must live is for the story to say."""
