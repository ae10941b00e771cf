"""After a restore the cluster is whole, and does nothing behind the operator's back (docs/backups.md)."""
import contextlib
import time

import pytest
from herd import system
from herd.day_two import DayTwo

pytestmark = pytest.mark.long


def alone(node, statement, *values):
    with contextlib.closing(node.connect()) as connection:
        connection.cursor().execute(statement, values or None)


@contextlib.contextmanager
def pair(build, **parameters):
    with DayTwo(build, size=2, postgresql={"parameters": {"archive_mode": "on"} | parameters}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        yield cluster


def mark(cluster):
    cluster.write("SELECT pg_create_restore_point('then')")


def restore(cluster):
    return cluster.do("restore", "--to-name", "then", "--force", "--finish")


def test_a_standby_that_cannot_reach_the_primary_replays_nothing_that_was_given_up(build):
    with pair(build) as cluster:
        primary, [standby] = cluster.leader(), cluster.replicas()
        mark(cluster)
        for _ in range(3):
            cluster.archive_a_row()
        cluster.kill_in_step(10, "restore", "--to-name", "then", "--force", "--finish", after_s=0)
        refusal = "host replication all 127.0.0.1/32 reject\n"
        (hba := primary.data / "pg_hba.conf").write_text(refusal + hba.read_text())
        primary.query("SELECT pg_reload_conf()")
        assert "Not every standby streams" in cluster.do("restore", "--finish")
        assert standby.query("SELECT count(*) FROM rows") == [(1000,)]


def test_the_clusters_own_roles_are_made_if_they_are_younger(build):
    with pair(build) as cluster:
        roles = [role for role, in cluster.leader().query("SELECT rolname FROM pg_roles WHERE rolcanlogin AND NOT rolsuper")]
        cluster.write(";".join(f"ALTER ROLE {role} RENAME TO former_{role}" for role in roles))
        mark(cluster)
        cluster.write(";".join(f"ALTER ROLE former_{role} RENAME TO {role}" for role in roles))
        assert roles and "Not every standby" not in restore(cluster)
        cluster.all_have(cluster.add_row())


def test_a_prepared_transaction_and_a_recovery_conf_of_its_own_stop_no_standby(build):
    with pair(build, max_prepared_transactions=5) as cluster:
        [standby] = cluster.replicas()
        standby.extra["postgresql"] = {"recovery_conf": {"recovery_min_apply_delay": "1ms"}}
        type(standby).write_settings(standby)
        cluster.do("reload", cluster.scope, standby.name, "--force")
        system.wait_until(lambda: standby.query("SHOW recovery_min_apply_delay") == [("1ms",)], 20, "it is delayed")
        alone(cluster.leader(), "BEGIN; INSERT INTO rows VALUES (0); PREPARE TRANSACTION 'open'")
        mark(cluster)
        alone(cluster.leader(), "COMMIT PREPARED 'open'")
        assert "Not every standby" not in restore(cluster)
        alone(cluster.leader(), "COMMIT PREPARED 'open'")
        system.wait_until(lambda: standby.rows_so_far("SELECT count(*) FROM rows") == [(1001,)], 10, "the standby follows")


def test_a_subscription_skips_no_rows_unseen(build):
    logical = {"postgresql": {"parameters": {"wal_level": "logical"}}, "ignore_slots": [{"type": "logical"}]}
    with pair(build) as cluster, DayTwo(build, size=1, **logical) as publisher:
        publisher.start()
        publisher.write("CREATE PUBLICATION feed FOR TABLE rows")
        alone(cluster.leader(), "CREATE SUBSCRIPTION feed CONNECTION %s PUBLICATION feed", publisher.leader().dsn())
        cluster.all_have(2000)
        mark(cluster)
        publisher.add_row()
        cluster.all_have(2001)
        cluster.do("restore", "--to-name", "then", "--force")
        assert "Any time from" in cluster.do("backup", "list"), "at the pause, another target may be wanted"
        assert "subscriptions are disabled: feed in postgres" in cluster.do("restore", "--finish")
        publisher.add_row()
        time.sleep(2)
        cluster.all_have(2000)
