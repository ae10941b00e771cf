"""After a restore the cluster is whole, and does nothing behind the operator's back (docs/backups.md)."""
import contextlib
import time
from pathlib import Path

import psycopg2
import pytest
from herd import system
from herd.day_two import DayTwo, fetched

pytestmark = pytest.mark.long

# It fails with the search_path of Matriarch's sessions.
AUDIT = """CREATE TABLE ddl_log (tag text);
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO ddl_log VALUES (tg_tag); END $$;
CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit()"""


@contextlib.contextmanager
def backed_up(build, size=2, **parameters):
    with DayTwo(build, size=size, newer_pgbackrest=True, postgresql={"parameters": {"archive_mode": "on"} | parameters}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        yield cluster


def mark(cluster):
    cluster.write("SELECT pg_create_restore_point('then')")


def restore(cluster):
    return cluster.do("restore", "--to-name", "then", "--force", "--finish")


def test_a_standby_that_cannot_reach_the_primary_replays_nothing_that_was_given_up(build):
    with backed_up(build) as cluster:
        primary, [standby] = cluster.leader(), cluster.replicas()
        mark(cluster)
        for _ in range(3):
            cluster.archive_a_row()
        cluster.kill_in_step(10, "restore", "--to-name", "then", "--force", "--finish", after_s=0)
        refusal = "host replication all 127.0.0.1/32 reject\n"
        (hba := primary.data / "pg_hba.conf").write_text(refusal + hba.read_text())
        primary.query("SELECT pg_reload_conf()")
        assert "Not every standby is streaming" in cluster.do("restore", "--finish")
        assert standby.query("SELECT count(*) FROM rows") == [(1000,)]


def test_the_passwords_of_a_former_cluster_do_not_come_back(build):
    with backed_up(build, size=1) as cluster:
        cluster.write("CREATE USER matriarch SUPERUSER PASSWORD 'lost'; CREATE USER matriarch_replicator PASSWORD 'lost'")
        mark(cluster)
        assert "internal roles have been removed" in restore(cluster)
        assert cluster.leader().query("SELECT rolpassword FROM pg_authid WHERE rolname LIKE 'matriarch%'") == [(None,)] * 2


def test_the_agents_database_is_made_if_the_target_has_none(build):
    with backed_up(build, size=1) as cluster:
        (beside := psycopg2.connect(cluster.leader().dsn(), dbname="template1")).autocommit = True
        for statement in ("ALTER DATABASE postgres ALLOW_CONNECTIONS false", "DROP DATABASE postgres WITH (FORCE)", "SELECT pg_create_restore_point('then')",
                          "CREATE DATABASE postgres TEMPLATE template0"):
            beside.cursor().execute(statement)
        beside.close()
        cluster.write("CREATE TABLE later ()")
        assert "did not exist at the target" in restore(cluster)
        cluster.write("CREATE TABLE later ()")


def test_a_prepared_transaction_does_not_hold_up_a_trial(build):
    with backed_up(build, size=1, max_prepared_transactions=5) as cluster:
        cluster.leader().query("BEGIN; ALTER TABLE rows ADD more int; PREPARE TRANSACTION 'it''s open'")
        cluster.do("backup", "now")
        assert "passed the restore test" in cluster.ctl("backup", "verify", timeout=60).stdout
        assert cluster.leader().query("SELECT gid FROM pg_prepared_xacts") == [("it's open",)]


def test_the_clusters_own_roles_are_made_if_they_are_younger(build):
    with backed_up(build) as cluster:
        roles = [role for role, in cluster.leader().query("SELECT rolname FROM pg_roles WHERE rolcanlogin AND NOT rolsuper")]
        cluster.write(AUDIT)
        cluster.write(";".join(f"ALTER ROLE {role} RENAME TO former_{role}" for role in roles))
        mark(cluster)
        cluster.write(";".join(f"ALTER ROLE former_{role} RENAME TO {role}" for role in roles))
        assert roles and "Not every standby" not in restore(cluster)
        cluster.all_have(cluster.add_row())


def test_a_prepared_transaction_and_a_recovery_conf_of_its_own_stop_no_standby(build):
    with backed_up(build, max_prepared_transactions=5) as cluster:
        [standby] = cluster.replicas()
        standby.extra["postgresql"] = {"recovery_conf": {"recovery_min_apply_delay": "1ms"}}
        type(standby).write_settings(standby)
        cluster.do("reload", cluster.scope, standby.name, "--force")
        system.wait_until(lambda: standby.query("SHOW recovery_min_apply_delay") == [("1ms",)], 20, "it is delayed")
        cluster.leader().query("BEGIN; INSERT INTO rows VALUES (0); PREPARE TRANSACTION 'open'")
        mark(cluster)
        cluster.leader().query("COMMIT PREPARED 'open'")
        assert "Not every standby" not in restore(cluster)
        cluster.leader().query("COMMIT PREPARED 'open'")
        system.wait_until(lambda: standby.rows_so_far("SELECT count(*) FROM rows") == [(1001,)], 10, "the standby follows")


def test_on_13_with_large_wal_files_and_a_login_that_had_expired(build, monkeypatch):
    monkeypatch.setattr(system, "POSTGRES_BIN", Path(fetched(13)))
    parameters = {"archive_mode": "on", "password_encryption": "scram-sha-256"}
    with DayTwo(build, size=2, postgresql={"parameters": parameters}) as cluster:
        for node in cluster.nodes:
            node.extra["bootstrap"] = {"initdb": [{"wal-segsize": "64"}, "data-checksums", {"auth-local": "trust"}, {"auth-host": "scram-sha-256"}]}
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        [(role,)] = cluster.leader().query("SELECT rolname FROM pg_roles WHERE rolreplication AND NOT rolsuper")
        cluster.write(f"ALTER ROLE {role} VALID UNTIL '2020-01-01'")
        mark(cluster)
        cluster.write(f"ALTER ROLE {role} VALID UNTIL '2200-01-01'; INSERT INTO rows VALUES (0)")
        assert "Warning" not in restore(cluster)
        cluster.all_have(1000, 13)
        assert cluster.leader().query(f"SELECT date_part('year', rolvaliduntil) FROM pg_roles WHERE rolname = '{role}'") == [(2200,)]


def test_what_an_earlier_recovery_left_in_a_tablespace_is_not_taken_for_data(build):
    with backed_up(build, size=1) as cluster:
        cluster.leader().query(f"CREATE TABLESPACE brief LOCATION '{system.owned_directory(cluster.work / 'brief')}'")
        mark(cluster)
        cluster.leader().query("DROP TABLESPACE brief")
        assert cluster.rows_beside("--to-name", "then") == 1000
        cluster.do("restore", "--to-name", "then", "--beside", cluster.leader().directory / "first")
        assert "an earlier test or attempt" in cluster.refuses("restore", "--to-name", "then", "--beside", cluster.leader().directory / "again")


def test_a_trial_reads_materialized_views_and_needs_no_lock_for_all(build):
    with backed_up(build, size=1, max_locks_per_transaction=32, max_connections=25) as cluster:
        for first in range(0, 6000, 200):
            cluster.write(";".join(f"CREATE TABLE t{number} ()" for number in range(first, first + 200)))
        assert "the schema was not tested" in cluster.do("upgrade-major", "--to", 17, "--bin-dir", fetched(17), "--check")
        cluster.write("CREATE MATERIALIZED VIEW report AS SELECT 1")
        cluster.do("backup", "verify")
        cluster.leader().query("CHECKPOINT")
        (cluster.leader().data / cluster.leader().query("SELECT pg_relation_filepath('report')")[0][0]).unlink()
        cluster.do("backup", "now", "--type", "full", "--member", cluster.leader().name)
        assert "could not read table public.report in database postgres" in cluster.refuses("backup", "verify")


def test_a_subscription_skips_no_rows_unseen(build):
    logical = {"postgresql": {"parameters": {"wal_level": "logical"}}, "ignore_slots": [{"type": "logical"}]}
    with backed_up(build) as cluster, DayTwo(build, size=1, **logical) as publisher:
        publisher.start()
        publisher.write("CREATE PUBLICATION feed FOR TABLE rows")
        cluster.leader().query(f"CREATE SUBSCRIPTION feed CONNECTION '{publisher.leader().dsn()}' PUBLICATION feed")
        cluster.all_have(2000)
        cluster.write(AUDIT)
        mark(cluster)
        publisher.add_row()
        cluster.all_have(2001)
        cluster.do("restore", "--to-name", "then", "--force")
        assert "to now (to about " in cluster.do("backup", "list"), "at the pause, another target may be wanted"
        assert "subscriptions have been disabled: feed in postgres" in cluster.do("restore", "--finish")
        publisher.add_row()
        time.sleep(2)
        cluster.all_have(2000)
