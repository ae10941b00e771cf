"""matriarch.protect_commits: the agent adds its library at each start, and nothing about it keeps a server from starting."""
import re
import shutil
import subprocess
import time
from contextlib import contextmanager

import psycopg2.extras
import pytest
from herd import system
from herd.cluster import Herd

SITE_LIBRARY = "pg_stat_statements"


@pytest.fixture(scope="module")
def herd(build):
    parameters = {"shared_preload_libraries": SITE_LIBRARY, "wal_level": "logical"}
    dynamic = {"synchronous_mode": True, "loop_wait": 1, "ttl": 12, "retry_timeout": 3, "postgresql": {"use_pg_rewind": True, "parameters": parameters}}
    with Herd(build, dynamic=dynamic, scope="protected", bare=True) as herd:
        herd.start()
        yield herd


def causes(herd):
    return {cause["code"]: cause["text"] for cause in herd.report()["because"]}


def is_protected(node):
    return node.query("SELECT current_setting('matriarch.commits_protected', true)") == [("on",)]


def restart(herd, node):
    herd.do("restart", herd.scope, node.name, "--force")
    herd.wait_healthy()


def major_of(herd):
    return int((herd.nodes[0].data / "PG_VERSION").read_text())


def library_of(herd):
    return herd.programs / f"matriarch_commits-{major_of(herd)}.so"


def test_a_restart_turns_it_on_and_leaves_no_trace(herd):
    told = herd.ctl("edit-config", "--force", "-s", "matriarch.protect_commits=true").stdout
    assert "Changing matriarch.protect_commits requires a restart" in told
    system.wait_until(lambda: all(node.status().get("pending_restart") for node in herd.nodes), 20, "the restart is pending")
    assert "commits_unprotected" not in causes(herd)
    herd.do("rolling-restart", "--force", timeout=120)
    assert herd.ctl("reload", herd.scope, "--force").returncode == 0
    for node in herd.nodes:
        assert is_protected(node)
        assert node.query("SELECT setting, pending_restart FROM pg_settings WHERE name = 'shared_preload_libraries'") == [(SITE_LIBRARY, False)]
        assert node.query(f"SELECT current_setting('{SITE_LIBRARY}.max', true)") != [(None,)]
        found = subprocess.run(["grep", "-rl", "--exclude-dir=pg_wal", "matriarch_commits", node.data], capture_output=True, text=True)
        assert found.stdout == ""
    system.wait_until(lambda: not {"pending_restart", "commits_unprotected"} & set(causes(herd)), 20, lambda: causes(herd))


def test_taking_the_own_library_out_needs_a_restart(herd):
    for libraries, is_pending in (("null", True), (SITE_LIBRARY, None)):
        herd.configure(**{"postgresql.parameters.shared_preload_libraries": libraries})
        system.wait_until(lambda: all(node.status().get("pending_restart") is is_pending for node in herd.nodes), 20, f"pending_restart is {is_pending}")


@pytest.mark.parametrize("replacement, said", [(None, "is not installed"), ("/etc/passwd", "could not load"), ("auto_explain.so", "could not load")])
def test_a_library_that_is_missing_or_does_not_fit_is_left_out(herd, replacement, said):
    library, standby = library_of(herd), herd.replicas()[0]
    kept = library.rename(library.with_suffix(".kept"))
    try:
        if replacement:
            shutil.copy(system.POSTGRES_BIN.parent / "lib" / replacement, library)
        restart(herd, standby)
        assert not is_protected(standby) and said in causes(herd)["commits_unprotected"]
    finally:
        kept.rename(library)
    restart(herd, standby)
    assert is_protected(standby) and "commits_unprotected" not in causes(herd)


@contextmanager
def started_by(herd, script):
    """A standby whose `postgres` first runs that, if it is started with the library."""
    standby, program = herd.replicas()[0], herd.programs / "picky"
    program.write_text(f'#!/bin/sh\n[ -z "$MATRIARCH_SITE_LIBRARIES" ] || {script}\nexec {system.POSTGRES_BIN}/postgres "$@"\n')
    program.chmod(0o755)
    standby.stop()
    standby.extra = {"postgresql": {"bin_name": {"postgres": str(program)}}}
    standby.start()
    herd.wait_healthy()
    yield standby
    standby.stop()
    standby.extra = {}
    standby.start()
    herd.wait_healthy()


def test_a_start_that_fails_with_it_is_repeated_without(herd):
    with started_by(herd, "exit 1") as standby:
        assert not is_protected(standby) and "with the module loaded, PostgreSQL exited" in causes(herd)["commits_unprotected"]


def test_another_library_that_is_taken_out_between_two_tries_is_not_blamed_on_it(herd):
    with open(herd.replicas()[0].data / "postgresql.auto.conf", "a") as settings:
        settings.write("shared_preload_libraries = not_installed\n")
    with started_by(herd, 'sed -i /not_installed/d "$2/postgresql.auto.conf"') as standby:
        assert is_protected(standby) and "commits_unprotected" not in causes(herd)


def test_one_failed_start_is_not_blamed_on_it(herd):
    """As when somebody's `pg_ctl restart` holds the lock file for a moment."""
    with started_by(herd, '{ mkdir "$2.has-failed" && exit 1; }') as standby:
        assert is_protected(standby) and "commits_unprotected" not in causes(herd)


def test_a_replay_that_fails_for_a_while_is_not_blamed_on_it(herd):
    """As with a tablespace that is full."""
    fails_thrice = '{ { mkdir "$2.1" || mkdir "$2.2" || mkdir "$2.3"; } && touch "$2/global/pg_control" && exit 1; }'
    with started_by(herd, fails_thrice) as standby:
        assert is_protected(standby) and "commits_unprotected" not in causes(herd)


def consumer(node, slot, **start):
    """It never answers, and holds its slot until it is closed."""
    cursor = psycopg2.connect(node.dsn(), options="-c wal_sender_timeout=0", connection_factory=psycopg2.extras.LogicalReplicationConnection).cursor()
    cursor.start_replication(slot, **start)
    return cursor


def test_status_tells_what_consumers_are_promised_and_names_one_that_is_ahead(herd):
    old = herd.leader()
    herd.configure(**{"slots.changes": "{type: logical, database: postgres, plugin: test_decoding}"})
    system.wait_until(lambda: all('"name":"changes"' in node.get("/matriarch/status")[1].replace(" ", "") for node in herd.nodes), 90, "all have the slot")
    herd.wait_healthy()
    system.wait_until(lambda: any((one["text"] or "").startswith("logical consumers receive only what") for one in herd.report()["promises"]), 20, lambda: herd.report())
    assert [(one["slot"], one["member"]) for one in herd.report()["consumers"]] == [("changes", old.name)]
    assert 'matriarch_consumer_lag_bytes{scope="protected"' in old.get("/metrics")[1]

    assert herd.ctl("switchover", "--force").returncode == 0
    new = herd.wait_healthy()
    assert new is not old and "consumer_ahead" not in causes(herd)
    ahead = consumer(new, "changes", start_lsn="1/0")
    system.wait_until(lambda: "reconnected at 1/0" in causes(herd).get("consumer_ahead", ""), 20, lambda: causes(herd))
    ahead.connection.close()
    herd.configure(slots="null")
    system.wait_until(lambda: "consumer_ahead" not in causes(herd), 40, lambda: causes(herd))


def run(node, sql):
    subprocess.run([system.POSTGRES_BIN / "psql", "-qXc", sql, node.dsn()], check=True, stdout=subprocess.DEVNULL)


def slots_named(herd, name, column):
    try:
        return [value for node in herd.nodes for (value,) in node.query(f"SELECT {column} FROM pg_replication_slots WHERE slot_name = '{name}'")]
    except psycopg2.OperationalError:  # a standby restarts for its copy
        return []


def test_the_copies_learn_that_the_consumer_takes_prepared_transactions(herd):
    if major_of(herd) < 15:
        pytest.skip("a consumer can turn two_phase on since PostgreSQL 15")
    primary = herd.wait_healthy()
    run(primary, "CREATE PUBLICATION both_phases")
    herd.configure(**{"slots.prepared": "{type: logical, database: postgres, plugin: pgoutput}"})
    system.wait_until(lambda: slots_named(herd, "prepared", "two_phase") == [False] * 3, 90, "all have the slot")
    reading = consumer(primary, "prepared", options={"proto_version": "3", "two_phase": "on", "publication_names": "both_phases"})
    system.wait_until(lambda: slots_named(herd, "prepared", "two_phase") == [True] * 3, 90, "the copies are of the same kind")
    reading.connection.close()
    herd.configure(slots="null")


def test_a_lost_slot_stays_lost_and_a_consumer_that_goes_on_with_a_new_one_is_named(herd):
    primary = herd.wait_healthy()
    herd.configure(**{"slots.weekly": "{type: logical, database: postgres, plugin: test_decoding}"})
    system.wait_until(lambda: len(slots_named(herd, "weekly", "1")) == 3, 90, "all have the slot")
    herd.wait_healthy()
    [(read_to,)] = primary.query("SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = 'weekly'")
    herd.configure(**{"postgresql.parameters.max_slot_wal_keep_size": "48MB"})

    def loses_it():
        for sql in ("SELECT pg_logical_emit_message(true, '', '')", "SELECT pg_switch_wal()", "CHECKPOINT"):
            run(primary, sql)
        for standby in herd.replicas():
            run(standby, "CHECKPOINT")
        return slots_named(herd, "weekly", "wal_status") == ["lost"] * 3
    system.wait_until(loses_it, 60, "the slot is invalidated")
    herd.configure(**{"postgresql.parameters.max_slot_wal_keep_size": "null"})
    system.wait_until(lambda: "weekly" in causes(herd).get("slot_lost", ""), 40, lambda: causes(herd))
    # The servers lose the slot one after another, and the standbys hear of the primary's loss with their next loop.
    system.wait_until(lambda: "lacks_slots" not in causes(herd), 5, "there is nothing to copy")
    assert herd.ctl("switchover", "--force").returncode == 0
    primary = herd.wait_healthy()
    with pytest.raises(psycopg2.Error):
        consumer(primary, "weekly", start_lsn=read_to)

    primary.query("SELECT pg_drop_replication_slot('weekly')")
    system.wait_until(lambda: herd.ctl("events").stdout.count("created slot weekly") == 2, 20, "it is made anew")
    late = consumer(primary, "weekly", start_lsn=read_to)
    read_to = re.sub(r"/0*(?=.)", "/", read_to)  # PostgreSQL 19 fills it up with zeros
    system.wait_until(lambda: f"reconnected at {read_to}" in causes(herd).get("consumer_ahead", ""), 20, lambda: causes(herd))
    system.wait_until(lambda: slots_named(herd, "weekly", "wal_status") == ["reserved"] * 3, 90, "the lost copies are replaced")
    herd.wait_healthy()
    herd.configure(**{"slots.weekly.plugin": "pgoutput"})
    system.wait_until(lambda: len(slots_named(herd, "weekly", "1")) == 1, 30, "the copies of another kind are dropped")
    started = [node.query("SELECT pg_postmaster_start_time()") for node in herd.nodes]
    time.sleep(6)  # in which they were copied again and again
    assert [node.query("SELECT pg_postmaster_start_time()") for node in herd.nodes] == started
    late.connection.close()
    herd.configure(slots="null")


def test_a_failover_slot_outlives_the_way_there_and_back(herd):
    if major_of(herd) < 17:
        pytest.skip("failover slots came with PostgreSQL 17: ./check --full versions runs this")
    old = herd.wait_healthy()
    new = herd.candidate()
    old.query("SELECT pg_create_logical_replication_slot('nightly', 'test_decoding', false, false, true)")
    old.query("CREATE TABLE t AS SELECT 1; SELECT 1")
    herd.configure(**{"manage_synchronized_standby_slots": "true", "postgresql.parameters.sync_replication_slots": "on",
                      "postgresql.parameters.hot_standby_feedback": "on"})
    system.wait_until(lambda: old.query("SHOW synchronized_standby_slots") == [(new.name,)], 20, "the standby's slot is named")
    system.wait_until(lambda: "nightly" in causes(herd).get("lacks_slots", ""), 30, lambda: causes(herd))
    refused = herd.ctl("switchover", "--force")
    assert refused.returncode == 1 and "no copy of the logical slots [nightly]" in refused.stdout, refused.stdout + refused.stderr

    reading = [*system.unprivileged(), system.POSTGRES_BIN / "pg_recvlogical", "--slot=nightly", "--start", "-n", "-s", "1", "-F", "1", "-f", "/dev/null"]
    for primary, successor in ((old, new), (new, old)):
        with subprocess.Popen([*reading, "-d", primary.dsn()], cwd="/") as reader:
            try:
                system.wait_until(lambda: herd.ctl("switchover", "--candidate", successor.name, "--force").returncode == 0, 90, lambda: causes(herd))
            finally:
                reader.kill()
        assert herd.wait_healthy() is successor
        assert successor.query("SELECT temporary, wal_status FROM pg_replication_slots WHERE slot_name = 'nightly'") == [(False, "reserved")]
