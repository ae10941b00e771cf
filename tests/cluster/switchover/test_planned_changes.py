"""A switchover, a restart and a major upgrade lose nothing without saying so first."""
import concurrent.futures
import contextlib
import json
import signal
import subprocess
import time

import psycopg2
import pytest
from herd import system
from herd.day_two import DayTwo, upgrade_to
from herd.etcd import EtcdHerd
from herd.sql import in_session

pytestmark = pytest.mark.long


def run(node, *statements, **login):
    return in_session(psycopg2.connect(node.dsn(), client_encoding="UTF8", **login), *statements)


def test_a_clean_restart_of_the_only_node_keeps_unlogged_rows(build):
    with DayTwo(build, size=1) as cluster:
        cluster.start()
        [node] = cluster.nodes
        cluster.write("CREATE UNLOGGED TABLE staging AS SELECT generate_series(1, 500)")
        for _ in range(2):
            node.stop()
            node.start()
            system.wait_until(lambda: node.status().get("state") == "running" and node.is_leader(), 30, "it is the primary again")
            cluster.add_row()
            assert node.query("SELECT count(*) FROM staging") == [(500,)]


def test_a_restart_waits_for_a_session_to_keep_unlogged_rows_and_fails_if_it_kills(build):
    with DayTwo(build, size=1) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        cluster.start()
        [node] = cluster.nodes
        cluster.write("CREATE UNLOGGED TABLE staging AS SELECT generate_series(1, 500)")
        session = node.connect()
        system.send([session.get_backend_pid()], signal.SIGSTOP)
        restart = pool.submit(cluster.ctl, "restart", "--force", timeout=120)
        system.wait_until(lambda: restart.done() or "would empty its unlogged tables" in cluster.ctl("status").stdout, 60, "status says whom it waits for")
        system.send([session.get_backend_pid()], signal.SIGCONT)
        assert restart.result().returncode == 0
        assert node.query("SELECT count(*) FROM staging") == [(500,)]

        session = node.connect()
        system.send([session.get_backend_pid()], signal.SIGSTOP)
        killed = cluster.ctl("restart", "--force", "--timeout", "8", timeout=120)
        assert killed.returncode != 0 and "had to be killed" in killed.stdout and "unlogged tables are empty" in killed.stdout
        system.wait_until(lambda: node.get("/primary")[0] == 200, 60, "it is the primary again")


def test_every_planned_change_of_the_primary_names_unlogged_tables(build):
    with DayTwo(build, size=3) as cluster:
        cluster.start()
        primary, named = cluster.leader(), "SET LOGGED: public.staging in postgres"
        cluster.write("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one")
        assert named not in cluster.says("restart", "--dry-run")
        for words in (["drain"], ["failover", "--candidate", cluster.candidate().name], ["demote-cluster", "--restore-command", "false"]):
            assert named in cluster.says(*words, "--dry-run", node=primary), words
        assert named in cluster.says("drain", node=primary)


def test_a_restart_as_a_standby_names_unlogged_tables(build):
    with EtcdHerd(build, size=2, dynamic={"synchronous_mode": True, "synchronous_mode_strict": True}) as herd:
        herd.start()
        primary, [standby] = herd.leader(), herd.replicas()
        primary.query("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one")
        assert "staging" not in herd.says("restart", herd.scope, primary.name, "--dry-run", node=primary)
        standby.stop()
        assert "staging" in herd.says("restart", herd.scope, primary.name, "--dry-run", node=primary)


def test_a_switchover_names_unlogged_tables_and_leaves_no_logical_slot_behind(build):
    with DayTwo(build, size=2, postgresql={"parameters": {"wal_level": "logical"}}) as cluster:
        cluster.start()
        primary, [standby] = cluster.leader(), cluster.replicas()
        cluster.write("CREATE UNLOGGED TABLE staging AS SELECT 1 AS one; CREATE UNLOGGED TABLE unused (one int)")
        assert json.loads(cluster.do("switchover", "--dry-run", "--json"))["unlogged_tables"] == ["public.staging in postgres"]
        run(primary, "SELECT pg_create_logical_replication_slot('capture', 'test_decoding')", "INSERT INTO rows VALUES (-7)")
        system.wait_until(lambda: "slot capture" in cluster.ctl("status").stdout, 20, "the slot is seen")
        for command in ("switchover", "rolling-restart"):
            assert "would lose a logical slot" in cluster.refuses(command, "--force")
        asked = subprocess.run(["curl", "-su", "admin:secret", "-d", json.dumps({"leader": primary.name}), primary.url("/switchover")], stdout=subprocess.PIPE)
        assert b"[capture] are not permanent" in asked.stdout and cluster.leader() is primary
        cluster.do("edit-config", "--force", "-s", "slots.capture={type: logical, database: postgres, plugin: test_decoding}")
        system.wait_until(lambda: (standby.data / "pg_replslot/capture").exists() and cluster.is_healthy(), 60, "the standby has a copy")
        said = system.wait_until(lambda: (done := cluster.ctl("switchover", "--force")).returncode == 0 and done.stdout, 30, "it switches over")
        assert "public.staging" in said
        assert "-7" in str(standby.query("SELECT data FROM pg_logical_slot_peek_changes('capture', NULL, NULL)"))


def test_after_an_upgrade_no_index_answers_wrongly(build):
    search = "SET enable_seqscan = off", "SELECT count(*) FROM notes WHERE to_tsvector('simple', words) @@ to_tsquery('simple', 'ÄRGER')"
    with DayTwo(build, size=2) as cluster:
        cluster.start()
        primary = cluster.leader()
        run(primary, "CREATE DATABASE shop TEMPLATE template0 ENCODING UTF8 LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'de'")
        run(primary, "CREATE TABLE notes AS SELECT 'viel ÄRGER' AS words, generate_series(1, 200) AS id", "ALTER TABLE notes ADD PRIMARY KEY (words, id)",
            "CREATE INDEX search ON notes USING gin (to_tsvector('simple', words))", "CREATE TYPE mood AS ENUM ('bad')",
            "CREATE FUNCTION as_it_is(words text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN PERFORM 'bad'::mood; RETURN words; END $$",
            "CREATE INDEX mine_ccnew ON notes USING gin (to_tsvector('german', as_it_is(words)))", dbname="shop")
        assert "could not be rebuilt" in cluster.refuses(*upgrade_to(18), "--check")
        run(primary, "ALTER FUNCTION as_it_is SET search_path = public", dbname="shop")
        assert run(primary, *search, dbname="shop") == [(200,)]
        command, answers = cluster.until_step(1, *upgrade_to(18)), set()
        while command.poll() is None:
            for node in cluster.nodes:
                with contextlib.suppress(psycopg2.OperationalError):
                    answers.update(run(node, *search, dbname="shop"))
            time.sleep(0.05)
        assert command.returncode == 0, command.stdout.read()
        assert answers == {(200,)}
        cluster.all_have(1000, 18)
        for node in cluster.nodes:
            assert run(node, "SELECT count(*), bool_and(indisvalid) FROM pg_index WHERE indrelid = 'notes'::regclass", dbname="shop") == [(3, True)]
            assert run(node, *search, dbname="shop") == [(200,)]


def test_an_upgrade_widens_no_right_and_makes_statistics_without_the_repository(build):
    rights = """SELECT has_table_privilege(role, 'pg_stat_statements', 'SELECT'), bool_or(has_function_privilege(role, oid, 'EXECUTE'))
                FROM unnest('{guest, watcher}'::text[]) role, pg_proc WHERE proname = 'pg_stat_statements' GROUP BY role ORDER BY role"""
    with DayTwo(build, size=1, newer_pgbackrest=True, postgresql={"parameters": {"archive_mode": "on", "autovacuum": "off"}}) as cluster:
        cluster.start()
        [node] = cluster.nodes
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        run(node, "CREATE DATABASE año TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'")
        assert "rename it to ASCII" in cluster.refuses(*upgrade_to(17), "--check")
        run(node, "ALTER DATABASE año RENAME TO ano", "CREATE USER guest", "CREATE USER watcher", "CREATE EXTENSION pg_stat_statements",
            "REVOKE ALL ON pg_stat_statements FROM PUBLIC", "REVOKE ALL ON FUNCTION pg_stat_statements(boolean) FROM PUBLIC",
            "GRANT SELECT ON pg_stat_statements TO watcher", "GRANT EXECUTE ON FUNCTION pg_stat_statements(boolean) TO watcher")
        cluster.archive_a_row()
        cluster.repository.chmod(0)
        cluster.refuses(*upgrade_to(17))
        assert node.query("SELECT count(*), current_setting('server_version') LIKE '17%' FROM pg_stats WHERE tablename = 'rows'") == [(1, True)]
        cluster.repository.chmod(0o700)
        cluster.do(*upgrade_to(17))
        assert node.query("SELECT installed_version = default_version FROM pg_available_extensions WHERE name = 'pg_stat_statements'") == [(True,)]
        assert node.query(rights) == [(False, False), (True, True)]
