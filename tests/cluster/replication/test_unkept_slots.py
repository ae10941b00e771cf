"""Logical slots that the next primary would not have."""
import json
import shlex
from contextlib import closing

import psycopg2.extras
import pytest
from herd import system
from herd.by_hand import psql
from herd.cluster import Herd

pytestmark = pytest.mark.long
SETTINGS = {"ttl": 20, "retry_timeout": 5, "ignore_slots": [{"name": "ignored"}], "postgresql": {"parameters": {"wal_level": "logical"}}}
DATABASE = "the shop's, #1"


def consumer(node, slot, lifetime=""):
    connection = psycopg2.connect(node.dsn(), dbname=DATABASE, connection_factory=psycopg2.extras.LogicalReplicationConnection)
    cursor = connection.cursor()
    cursor.execute(f"CREATE_REPLICATION_SLOT {slot} {lifetime} LOGICAL test_decoding")
    cursor.start_replication(slot)
    return closing(connection)


def unkept(herd):
    return json.loads(herd.ctl("switchover", "--force", "--dry-run", "--json").stdout)["unkept_slots"]


def test_it_is_named_with_a_command_that_keeps_it(build):
    with Herd(build, fsync="off", dynamic=SETTINGS) as herd:
        herd.start(90)
        primary, standby = herd.leader(), herd.replicas()[0]
        psql(primary, f'CREATE DATABASE "{DATABASE}"')
        assert herd.ctl("pause", "--wait").returncode == 0  # or a slot may be dropped before its consumer has begun
        with consumer(primary, "ignored"), consumer(primary, "passing", "TEMPORARY"), consumer(primary, "capture"):
            assert herd.ctl("resume", "--wait").returncode == 0
            system.wait_until(lambda: unkept(herd) == ["capture"], 20, "the slot is named")
            refusal = herd.ctl("switchover", "--force")
            warning = refusal.stdout
            assert refusal.returncode == 1 and herd.leader() is primary
            command = warning[warning.index("edit-config"):].splitlines()[0]
            status = herd.ctl("status").stdout
            print(status)
            assert "logical slot capture" in status and command in status and "rejects writes" not in status
            assert herd.ctl(*shlex.split(command), "--force").returncode == 0
            assert unkept(herd) == []
            system.wait_until(lambda: (standby.data / "pg_replslot/capture").exists(), 60, "the standby has a copy")
