"""Handovers, one after the other, beside an archive, a logical subscriber and a standby that is away: nobody needs a new copy, and nobody misses a change.

MATRIARCH_HANDOVERS (200); MATRIARCH_SOAK_SEED repeats their order.
"""
import collections
import os
import random
import time

import psycopg2
import pytest
from herd import system
from herd.cluster import Herd
from herd.node import PASSWORDS
from herd.writer import TABLE, Writer, lost_writes, prepare

pytestmark = [pytest.mark.long, pytest.mark.endurance]

HANDOVERS = int(os.environ.get("MATRIARCH_HANDOVERS", "200"))
AWAY_FOR = 10  # handovers; then another standby leaves. Five nodes: the store keeps its majority when a second one is lost


class Subscriber:
    """A server outside of the cluster that subscribes to its table, wherever the primary is."""

    def __init__(self, herd):
        self.herd, self.directory = herd, system.owned_directory(herd.work / "subscriber")
        self.port = herd.ports.take()
        self.run("initdb", "--no-sync", "--auth=trust", "--username=postgres", "-D", self.directory / "data")
        self.run("pg_ctl", "-w", "-D", self.directory / "data", "-l", self.directory / "log", "start", "-o",
                 f"-p {self.port} -c listen_addresses=127.0.0.1 -c unix_socket_directories={self.directory} -c wal_retrieve_retry_interval=100ms")

    def run(self, program, *arguments):
        done = system.run([*system.unprivileged(), str(system.POSTGRES_BIN / program), *map(str, arguments)], cwd=self.directory)
        assert done.returncode == 0, done.stdout + done.stderr

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        self.run("pg_ctl", "-w", "-m", "immediate", "-D", self.directory / "data", "stop")

    def execute(self, sql):
        connection = psycopg2.connect(host="127.0.0.1", port=self.port, user="postgres", dbname="postgres")
        connection.autocommit = True
        with connection, connection.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall() if cursor.description else []

    def subscribe(self):
        self.execute(TABLE.replace(" PRIMARY KEY", ""))  # what comes twice is there twice
        nodes = self.herd.nodes
        address = (f"host={','.join(node.host for node in nodes)} port={','.join(str(node.postgres_port) for node in nodes)} connect_timeout=2 "
                   f"target_session_attrs=read-write user=postgres password={PASSWORDS['superuser']} dbname=postgres")
        self.execute(f"CREATE SUBSCRIPTION changes CONNECTION '{address}' PUBLICATION everything WITH (create_slot = false, copy_data = false)")

    def rows(self):
        return collections.Counter(row[0] for row in self.execute("SELECT id FROM acknowledged"))


class Copies:
    """Tells whether a data directory was made anew: its files are held open, and a removed file has no name left."""

    def __init__(self, nodes):
        self.files = {node.name: open(node.data / "PG_VERSION") for node in nodes}

    def made_anew(self):
        return [name for name, file in self.files.items() if os.fstat(file.fileno()).st_nlink == 0]


def slot_of(node, owner):
    found = node.query(f"SELECT restart_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = '{owner.name}'")
    return found[0][0] if found else None


class Away:
    """A standby that was stopped: what is kept for it may not move on."""

    def __init__(self, herd, node):
        self.herd, self.node = herd, node
        node.stop()
        self.kept_from = slot_of(herd.wait_leader(), node)

    def check(self):
        kept = {node.name: slot_of(node, self.node) for node in self.herd.nodes if node.process}
        assert all(position is not None and position <= self.kept_from for position in kept.values()), (self.node.name, self.kept_from, kept)

    def come_back(self):
        self.node.start()
        self.herd.wait_healthy(60)


def have_the_slot(herd):
    """Every node that runs could serve the subscriber after a promotion."""
    try:
        return all(node.query("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'changes'") for node in herd.nodes if node.process)
    except psycopg2.OperationalError:
        return False  # one is being restarted


def hand_over(herd, chance):
    """A switchover, or the loss of the primary's host; returns which."""
    leader = herd.leader()
    if chance.random() < 0.5:
        herd.do("switchover", herd.scope, "--leader", leader.name, "--candidate", herd.candidate().name, "--force", timeout=60)
        herd.wait_leader(30, other_than=leader)
        return "switchovers"
    leader.kill_everything()
    herd.wait_leader(30, other_than=leader)
    time.sleep(chance.uniform(0, 2))
    leader.start()
    return "failovers"


def test_nobody_needs_a_new_copy_or_misses_a_change(build):
    seed = int(os.environ.get("MATRIARCH_SOAK_SEED", time.time_ns() % 10**6))
    chance, done = random.Random(seed), collections.Counter()
    print(f"seed {seed}")
    slots = {"changes": {"type": "logical", "database": "postgres", "plugin": "pgoutput"}}
    with Herd(build, size=5, scope="handovers", dynamic={"synchronous_mode": True, "slots": slots}) as herd:
        archive = system.owned_directory(herd.work / "archive")
        herd.dynamic["postgresql"] |= {
            "parameters": {"wal_level": "logical", "hot_standby_feedback": "on", "archive_mode": "on", "archive_command": f"test -f {archive}/%f || cp %p {archive}/%f"},
            "recovery_conf": {"restore_command": f"cp {archive}/%f %p"}}
        herd.start(90)
        prepare(herd.leader())
        connection = herd.leader().connect()
        connection.cursor().execute("CREATE PUBLICATION everything FOR TABLE acknowledged")
        connection.close()
        with Subscriber(herd) as subscriber:
            system.wait_until(lambda: have_the_slot(herd), 30, "every node has the subscriber's slot")
            subscriber.subscribe()
            copies = Copies(herd.nodes)
            with Writer(herd.nodes, pause_s=0.005) as writer:
                while done.total() < HANDOVERS:
                    away = Away(herd, chance.choice(herd.replicas()))
                    for _ in range(AWAY_FOR):
                        done[hand_over(herd, chance)] += 1
                        writer.wait_for_acks(20, 30)
                        system.wait_until(lambda: herd.is_healthy() and have_the_slot(herd), 60, lambda: f"the cluster is whole{herd.diagnosis}")
                        away.check()
                        assert copies.made_anew() == [], herd.diagnosis
                    away.come_back()
            herd.wait_healthy(60)
            last = herd.leader().query("SELECT id FROM acknowledged")
            system.wait_until(lambda: set(subscriber.rows()) >= {row[0] for row in last}, 60, "the subscriber has every row")
            received = subscriber.rows()
        assert lost_writes([writer], herd.leader()) == []
        assert [row for row, times in received.items() if times > 1] == []
        assert copies.made_anew() == []
        print(f"{dict(done)}: {len(writer.acks)} commits, {len(received)} changes received, each once; no data directory was made anew")
