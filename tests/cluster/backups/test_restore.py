"""A new cluster out of the backup of a server whose limits were higher than its own."""
import pytest
from herd import system
from herd.cluster import Herd
from herd.node import PASSWORDS

pytestmark = pytest.mark.long

HIGHER = {"max_connections": 150, "max_worker_processes": 12, "max_wal_senders": 15, "max_prepared_transactions": 5, "max_locks_per_transaction": 80}


def test_a_restore_that_pauses_at_its_target_recovers(build):
    with Herd(build, size=1, dynamic={"postgresql": {"parameters": HIGHER}}) as source, Herd(build, size=1, scope="restored") as restored:
        source.start()
        old, new = source.nodes[0], restored.nodes[0]
        login = f"host={old.host} port={old.postgres_port} user=replication password={PASSWORDS['replication']}"
        method = {"command": f"{system.POSTGRES_BIN}/pg_basebackup -D {new.data} -X fetch -c fast -d '{login}'", "no_params": True,
                  "recovery_conf": {"recovery_target": "immediate", "restore_command": "false"}}
        new.extra = {"bootstrap": {"method": "backup", "backup": method}}
        new.start()
        system.wait_until(lambda: "pausing at the end of recovery" in new.log.read_text(), 60, lambda: f"it has recovered\n{new.tail()}")
        assert new.can_only_be_read()
