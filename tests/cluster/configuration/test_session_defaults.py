"""Copy, failover and rewind work whatever the applications' defaults and libpq's variables say."""
import shutil
import signal

import psycopg2
import pytest
from herd import system
from herd.pair import pair
from herd.sql import in_session

# name, value, first version. transaction_timeout also limits the login, before any option counts. PostgreSQL's WAL receiver goes by the
# defaults: it needs a moment between its commands, and before 15 its sender loads the libraries.
DEFAULTS = [
    ("default_transaction_isolation", "serializable", 12), ("default_transaction_read_only", "on", 12), ("default_transaction_deferrable", "on", 12),
    ("statement_timeout", "1", 12), ("lock_timeout", "1", 12), ("idle_in_transaction_session_timeout", "1", 12), ("idle_session_timeout", "500", 14),
    ("transaction_timeout", "500", 17), ("exit_on_error", "on", 12), ("temp_file_limit", "0", 12), ("work_mem", "64", 12), ("row_security", "off", 12),
    ("search_path", "nowhere", 12), ("array_nulls", "off", 12), ("transform_null_equals", "on", 12), ("backslash_quote", "off", 12),
    ("standard_conforming_strings", "off", 12), ("client_encoding", "SJIS", 12), ("client_min_messages", "debug5", 12), ("DateStyle", "German", 12),
    ("IntervalStyle", "iso_8601", 12), ("TimeZone", "Asia/Kathmandu", 12), ("bytea_output", "escape", 12), ("extra_float_digits", "-15", 12),
    ("quote_all_identifiers", "on", 12), ("jit_above_cost", "0", 12), ("jit_optimize_above_cost", "0", 12), ("enable_seqscan", "off", 12),
    ("enable_nestloop", "off", 12), ("parallel_setup_cost", "0", 12), ("debug_parallel_query", "on", 16), ("stats_fetch_consistency", "snapshot", 15),
    ("session_replication_role", "replica", 12), ("track_activities", "off", 12), ("local_preload_libraries", "absent", 15), ("role", "pg_monitor", 12),
]
VARIABLES = {
    "PGHOST": "/nowhere", "PGHOSTADDR": "no address", "PGPORT": "1", "PGDATABASE": "absent", "PGUSER": "absent", "PGPASSWORD": "wrong", "PGPASSFILE": "/nowhere",
    "PGSERVICE": "absent", "PGOPTIONS": "-c absent=1", "PGAPPNAME": "n1", "PGTARGETSESSIONATTRS": "standby", "PGLOADBALANCEHOSTS": "never",
    "PGCONNECT_TIMEOUT": "soon", "PGCLIENTENCODING": "absent", "PGDATESTYLE": "German", "PGTZ": "Nowhere/Town", "PGGEQO": "perhaps",
}


def defaults_for(node):
    version = int((node.data / "PG_VERSION").read_text())
    return {name: value for name, value, first in DEFAULTS if first <= version and (name != "standard_conforming_strings" or version < 19)}


def ask(node, *statements):
    """In a session that leaves the isolation level to the site, but can work."""
    own = {name: 0 for name in defaults_for(node) if name.endswith("timeout")}
    own |= {"default_transaction_read_only": "off", "local_preload_libraries": "", "role": "none", "jit": "off"}
    connection = psycopg2.connect(node.dsn(), connect_timeout=10, options=" ".join(f"-c {name}={value}" for name, value in own.items()))
    return in_session(connection, *statements)


def copy_fail_over_and_rewind(herd, first, second):
    second.start()
    herd.wait_healthy(90)
    directory = first.data.stat().st_ino
    system.send(first.find("walsender"), signal.SIGSTOP)
    ask(first, "CREATE TABLE public.lost ()")
    first.kill_everything()
    herd.wait_leader(60, other_than=first)
    first.start()
    herd.wait_healthy(90)
    assert ask(first, "BEGIN ISOLATION LEVEL READ COMMITTED", "SELECT to_regclass('public.lost')") == [(None,)]
    assert first.data.stat().st_ino == directory and "pg_rewind failed" not in first.log.read_text()
    assert "terminating connection due to idle" not in first.log.read_text() + second.log.read_text()


@pytest.mark.parametrize("owners", [["SYSTEM"], ["DATABASE postgres"], ["ROLE postgres", "ROLE replication", "ROLE rewind"]], ids=lambda owners: owners[0].split()[0])
def test_defaults_of_applications(build, owners):
    with pair(build) as herd:
        first, second = herd.nodes
        first.start()
        herd.wait_leader(90)
        defaults = defaults_for(first).items()
        ask(first, *[f"ALTER {owner} SET {name} = '{value}'" for owner in owners for name, value in defaults if (owner, name) != ("SYSTEM", "role")],
            "GRANT pg_monitor TO replication, rewind", "SELECT pg_reload_conf()")
        copy_fail_over_and_rewind(herd, first, second)
        assert ask(second, "SHOW default_transaction_isolation") == [("serializable",)]


def test_variables_of_libpq_reach_only_scripts(build):
    with pair(build) as herd:
        first, second = herd.nodes
        seen = first.directory / "environment"
        first.extra = {"postgresql": {"callbacks": {"on_start": f"sh -c 'env > {seen}'"}}}
        variables = [f"{name}={value}" for name, value in VARIABLES.items()]
        for node in herd.nodes:
            node.prefix += ["env", *variables]
        first.start()
        herd.wait_leader(90)
        copy_fail_over_and_rewind(herd, first, second)
        system.wait_until(lambda: set(variables) <= set(seen.read_text().splitlines()), 10, "the callback has all variables")


@pytest.mark.parametrize("variable, content", [("PGSSLMODE=require", ""), ("PGSERVICE=site", "[site]\nsslmode=require\nhostaddr=none\n")], ids=["variable", "service"])
def test_tls_that_the_environment_demands_is_demanded(build, variable, content):
    with pair(build) as herd:
        first, second = herd.nodes
        (herd.work / "services").write_text(content)
        second.prefix += ["env", variable, f"PGSERVICEFILE={herd.work}/services"]
        first.start()
        herd.wait_leader(90)
        second.start()
        system.wait_until(lambda: "SSL was required" in second.log.read_text(), 30, second.tail)


def test_passwords_may_come_from_the_file_that_the_environment_names(build):
    with pair(build) as herd:
        first, second = herd.nodes
        users = second.settings()["postgresql"]["authentication"]
        file = second.directory / "passwords"
        file.write_text("".join(f"*:*:*:{user['username']}:{user.pop('password')}\n" for user in users.values()))
        file.chmod(0o600)
        shutil.chown(file, second.directory.owner())
        second.extra = {"postgresql": {"authentication": users}}
        second.prefix += ["env", f"PGPASSFILE={file}"]
        first.start()
        herd.wait_leader(90)
        second.start()
        assert herd.wait_healthy(90) is first
