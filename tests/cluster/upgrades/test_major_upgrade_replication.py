"""upgrade-major with logical slots, subscriptions and replication origins (docs/upgrading.md)."""
import contextlib
import threading
import time

import psycopg2
import psycopg2.extras
import pytest
from herd import system
from herd.day_two import DayTwo, upgrade_to

pytestmark = pytest.mark.long

LOGICAL = {"postgresql": {"parameters": {"wal_level": "logical", "wal_retrieve_retry_interval": "200ms"}}, "ignore_slots": [{"type": "logical"}]}
SLOTS = "SELECT slot_name, plugin, database, two_phase FROM pg_replication_slots WHERE slot_type = 'logical' ORDER BY 1"


@pytest.fixture(scope="module")
def cluster(build):
    with DayTwo(build, size=2, **LOGICAL, slots={"orders": {"type": "logical", "database": "postgres", "plugin": "pgoutput"}}) as herd:
        herd.start()
        herd.write("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one; CREATE TABLE orders (id serial); CREATE TABLE prices (id serial)")
        herd.write("CREATE PUBLICATION orders FOR TABLE orders")
        yield herd


@pytest.fixture(scope="module")
def partner(build, cluster):
    """It subscribes to the cluster's orders, and the cluster to its prices. Without keys, a row that comes twice shows."""
    with DayTwo(build, size=1, **LOGICAL) as herd:
        herd.start()
        herd.write("CREATE TABLE orders (id serial); CREATE TABLE prices (id serial); CREATE PUBLICATION prices FOR TABLE prices")
        system.wait_until(lambda: cluster.leader().query(SLOTS), 20, "the permanent slot is made")
        cluster.write("SELECT pg_replication_slot_advance('orders', pg_current_wal_lsn())")  # it is older than the publication
        for subscriber, publisher, name, options in ((herd, cluster, "orders", "create_slot = off"), (cluster, herd, "prices", "enabled")):
            with contextlib.closing(subscriber.leader().connect()) as connection:
                connection.cursor().execute(f"CREATE SUBSCRIPTION {name} CONNECTION %s PUBLICATION {name} WITH ({options})", [publisher.leader().dsn()])
            system.wait_until(lambda: subscriber.leader().query("SELECT srsubstate FROM pg_subscription_rel") == [("r",)], 30, f"{name} is copied")
        yield herd
        cluster.write("ALTER SUBSCRIPTION prices DISABLE")


@contextlib.contextmanager
def inserts_into(node, table):
    """Yields the times of the commits."""
    commits, ends = [], threading.Event()

    def insert():
        while not ends.wait(0.02):
            with contextlib.suppress(psycopg2.Error):
                node.query(f"INSERT INTO {table} DEFAULT VALUES RETURNING id")
                commits.append(time.monotonic())

    writer = threading.Thread(target=insert)
    writer.start()
    try:
        yield commits
        so_far = len(commits)
        system.wait_until(lambda: len(commits) > so_far + 5, 20, f"{table} takes rows")
    finally:
        ends.set()
        writer.join()


def both_agree(cluster, partner):
    for table in ("orders", "prices"):
        rows = f"SELECT id FROM {table} ORDER BY id"
        system.wait_until(lambda: cluster.leader().query(rows) == partner.leader().query(rows) != [], 30, f"both have the same {table}")


def test_a_slot_that_is_not_drained_is_named_and_nothing_is_lost(cluster, partner):
    primary = cluster.leader()
    primary.query("SELECT pg_create_logical_replication_slot('capture', 'test_decoding')")
    rows = cluster.add_row()
    assert "slot capture holds changes that its consumer has not acknowledged, and no consumer is connected" in cluster.refuses(*upgrade_to(17), "--check")

    with contextlib.closing(psycopg2.connect(primary.dsn(), connection_factory=psycopg2.extras.LogicalReplicationConnection)) as silent:
        silent.cursor().start_replication("capture")
        with inserts_into(primary, "orders"), inserts_into(partner.leader(), "prices"):
            said = cluster.refuses(*upgrade_to(17))

    assert "slot capture holds changes" in said and "All changes were rolled back" in said, said
    cluster.all_have(rows, 15)
    assert primary.query("SELECT one FROM staging") == [(1,)]
    assert primary.query("SELECT FROM pg_logical_slot_peek_changes('capture', NULL, NULL) WHERE data ~ 'public.rows: INSERT'")
    primary.query("SELECT pg_drop_replication_slot('capture')")
    both_agree(cluster, partner)


@pytest.mark.parametrize("version", [17, 18])
def test_both_directions_go_on_under_load(cluster, partner, version, record_property):
    primary = cluster.wait_healthy()
    if version == 17:
        cluster.write("SELECT pg_replication_origin_create('loader'); SELECT pg_replication_origin_advance('loader', '12/34')")
        with contextlib.closing(psycopg2.connect(primary.dsn(), dbname="template1")) as quiet:
            quiet.autocommit = True
            quiet.cursor().execute("SELECT pg_create_logical_replication_slot('idle', 'test_decoding', twophase => true)")
    else:  # PostgreSQL 17.12 gives columns an option that 18.6 does not know
        cluster.write("UPDATE pg_attribute SET attoptions = NULL WHERE attrelid >= 16384 AND attoptions IS NOT NULL")
    slots = primary.query(SLOTS)

    with inserts_into(primary, "orders") as commits, inserts_into(partner.leader(), "prices"):
        assert "drained at the shutdown, and then recreated" in cluster.do(*upgrade_to(version))

    record_property(f"to {version}, seconds without a commit", round(max(b - a for a, b in zip(commits, commits[1:])), 1))
    assert primary.status()["server_version"] // 10000 == version
    both_agree(cluster, partner)
    assert primary.query(SLOTS) == slots == [("idle", "test_decoding", "template1", True), ("orders", "pgoutput", "postgres", False)]
    assert primary.query("SELECT pg_replication_origin_progress('loader', false)::text") == [("12/34",)]
    standby = cluster.replicas()[0]

    def has_only_the_permanent_slot():
        with contextlib.suppress(psycopg2.OperationalError):  # it restarts for the copy
            return standby.query(SLOTS) == slots[1:]
    system.wait_until(has_only_the_permanent_slot, 60, "the standby has its copy of the permanent slot")
