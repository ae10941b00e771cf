"""What `status` promises beside a site's neighbours, and the harm that it remembers."""
import contextlib
import json
import shutil
import tempfile
import time
from pathlib import Path

import psycopg2.extras
import pytest
from herd import system
from herd.by_hand import psql, receiving_wal, tool
from herd.cluster import Herd
from herd.etcd import EtcdHerd
from herd.node import PASSWORDS

DYNAMIC = {"synchronous_mode": True, "loop_wait": 1, "ttl": 12, "retry_timeout": 3,
           "postgresql": {"use_pg_rewind": True, "parameters": {"wal_level": "logical", "wal_keep_size": "16MB", "wal_retrieve_retry_interval": "200ms"}}}
PERMANENT = "{type: logical, database: postgres, plugin: test_decoding}"


def promise(herd, name):
    return next(one for one in herd.report()["promises"] if one["name"] == name)


def finding(herd, code):
    return next((cause for cause in herd.report()["because"] if cause["code"] == code), None)


def until(herd, condition, seconds=30):
    return system.wait_until(condition, seconds, lambda: herd.ctl("status").stdout)


def until_ok(herd):
    until(herd, lambda: herd.report()["verdict"] == "ok", 90)
    return herd.wait_healthy()


def run(herd, *words):
    return herd.do(*words, timeout=120)


def switch_over(herd, to=None):
    old = herd.leader()
    run(herd, "switchover", "--force", *(["--candidate", to.name] if to else []))
    herd.wait_leader(other_than=old)
    return herd.wait_healthy()


def has_slot(node, name):
    with contextlib.suppress(psycopg2.OperationalError):  # a standby restarts for its copy
        return bool(node.query(f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{name}'"))


@pytest.fixture(scope="module")
def protected(build):
    """As `create` makes it."""
    ours = {"protect_commits": True, "keep_logical_slots": True, "failover": {"backoff_after": 0}}
    with Herd(build, dynamic=DYNAMIC | {"matriarch": ours}, scope="promises", bare=True) as herd:
        herd.start()
        yield herd


@pytest.fixture(scope="module")
def plain(build):
    with Herd(build, dynamic=DYNAMIC, scope="plain", bare=True) as herd:
        herd.start()
        yield herd


def test_a_healthy_cluster_says_what_it_promises_and_what_is_left_out(protected):
    primary = until_ok(protected)
    states = {"writes": 0, "commits": 0, "failover": 0, "consumers": 3, "subscriptions": 3, "ways_in": 3, "restore": 3, "sites": 3}
    assert {one["name"]: one["state"] for one in protected.report()["promises"]} == {name: "not asked for" if n else "kept" for name, n in states.items()}
    until(protected, lambda: {line.split('"')[-2]: int(line[-1]) for line in primary.get("/metrics")[1].splitlines() if line.startswith("matriarch_promise{")} == states)
    psql(primary, "CREATE ROLE loader", "ALTER ROLE loader IN DATABASE postgres SET synchronous_commit = 'OFF'")
    for command in (["status"], ["what-if", f"{primary.name}=down"]):
        assert "except for the role loader in the database postgres" in run(protected, *command)
    psql(primary, "DROP ROLE loader")


def stranger(herd, name):
    primary = herd.leader()
    return receiving_wal(f"host={primary.host} port={primary.postgres_port} user=replication password={PASSWORDS['replication']} application_name={name}", herd.work)


def test_a_stranger_confirms_nothing_also_while_the_member_is_away(protected):
    primary, member = until_ok(protected), protected.candidate()
    senders = "SELECT application_name, sync_state FROM pg_stat_replication WHERE application_name LIKE 'not a member%'"
    with stranger(protected, member.name):
        until(protected, lambda: f"which do not count: not a member: {member.name}" in protected.ctl("status").stdout)
        assert protected.report()["verdict"] == "ok" and promise(protected, "commits")["state"] == "kept"
        member.stop()
        until(protected, lambda: member.name not in [one["name"] for one in primary.members()])
        time.sleep(2)  # two of the primary's loops
        assert primary.query(senders) == [(f"not a member: {member.name}", "async")]
    member.start()


def test_a_standby_that_is_pointed_by_hand_in_a_pause_confirms_commits(protected):
    primary, member = until_ok(protected), protected.candidate()
    [(conninfo,)] = member.query("SHOW primary_conninfo")
    by_hand = conninfo.replace("matriarch.member=on", "work_mem=1MB")
    assert by_hand != conninfo
    run(protected, "pause", "--wait")
    [(sender,)] = primary.query(f"SELECT pid FROM pg_stat_replication WHERE application_name = '{member.name}'")
    psql(member, f"ALTER SYSTEM SET primary_conninfo = $${by_hand}$$", "SELECT pg_reload_conf()")
    try:
        until(protected, lambda: primary.query(f"SELECT 1 FROM pg_stat_replication WHERE application_name = '{member.name}' AND pid <> {sender}"
                                               " AND state = 'streaming'"))
    finally:
        psql(member, "ALTER SYSTEM RESET primary_conninfo", "SELECT pg_reload_conf()")
        run(protected, "resume", "--wait")


def test_without_the_library_a_stranger_is_a_risk_and_is_avoided(plain):
    primary, member = until_ok(plain), plain.candidate()
    with stranger(plain, member.name):
        assert until(plain, lambda: finding(plain, "stranger_confirms"))["severity"] == "risk"
        assert promise(plain, "commits")["state"] == "not kept"
        assert json.loads(run(plain, "what-if", f"{primary.name}=down", "--json"))["may_lose_confirmed_commits"]
        until(plain, lambda: member.name not in primary.query("SHOW synchronous_standby_names")[0][0])
    until_ok(plain)


@contextlib.contextmanager
def subscription(herd, *on_publisher):
    """The cluster subscribes to a server of its own, which the function that is yielded stops and starts."""
    primary = herd.leader()
    home = system.owned_directory(Path(tempfile.mkdtemp(dir=herd.work)))

    def pg_ctl(action):
        tool(primary, "pg_ctl", action, "-D", home / "data", "-l", home / "log", "-o", f"-k {home} -h '' -c wal_level=logical")
    tool(primary, "initdb", "-N", "-A", "trust", "-U", "postgres", home / "data")
    pg_ctl("start")
    tool(primary, "psql", "-h", home, "-U", "postgres", "-c", "; ".join(["CREATE PUBLICATION prices", *on_publisher]))
    psql(primary, f"CREATE SUBSCRIPTION \"Prices\" CONNECTION 'host={home} user=postgres' PUBLICATION prices WITH (slot_name = prices)")
    pg_ctl.home = home
    try:
        yield pg_ctl
    finally:
        psql(herd.leader(), 'DROP SUBSCRIPTION "Prices"')
        pg_ctl("stop")
        shutil.rmtree(home)


def test_a_subscription_is_promised_only_while_it_runs(protected):
    primary = until_ok(protected)
    with subscription(protected) as pg_ctl:
        until(protected, lambda: promise(protected, "subscriptions")["state"] == "kept")
        pg_ctl("stop")
        until(protected, lambda: finding(protected, "subscription_stopped"))
        assert promise(protected, "subscriptions")["state"] == "not kept"
        psql(primary, 'ALTER SUBSCRIPTION "Prices" DISABLE')
        assert 'disabled subscriptions: "Prices"' in run(protected, "status")
        pg_ctl("start")


def test_a_subscription_is_not_promised_while_a_table_cannot_be_copied(protected):
    primary = until_ok(protected)
    table = "CREATE TABLE fares (id int PRIMARY KEY); INSERT INTO fares VALUES (1)"
    psql(primary, table)
    with subscription(protected, table, "INSERT INTO fares VALUES (2)", "ALTER PUBLICATION prices ADD TABLE fares"):
        assert "fails to copy table public.fares" in until(protected, lambda: finding(protected, "subscription_incomplete"))["text"]
        psql(primary, "TRUNCATE fares")
        until(protected, lambda: promise(protected, "subscriptions")["state"] == "kept", 90)
        assert primary.query("SELECT id FROM fares ORDER BY 1") == [(1,), (2,)]


def test_a_subscription_that_waits_for_a_lock_is_not_called_running(protected):
    primary = until_ok(protected)
    protected.configure(**{"postgresql.parameters.wal_receiver_timeout": "4s"})
    psql(primary, "CREATE TABLE tolls (id int)")
    with subscription(protected, "CREATE TABLE tolls (id int)", "ALTER PUBLICATION prices ADD TABLE tolls") as pg_ctl:
        until(protected, lambda: promise(protected, "subscriptions")["state"] == "kept", 90)
        with contextlib.closing(primary.connect()) as holder:
            holder.cursor().execute("BEGIN; LOCK tolls")
            tool(primary, "psql", "-h", pg_ctl.home, "-U", "postgres", "-c", "INSERT INTO tolls VALUES (1)")
            assert "its worker is blocked" in until(protected, lambda: finding(protected, "subscription_stopped"))["text"]
        until(protected, lambda: promise(protected, "subscriptions")["state"] == "kept")
    protected.configure(**{"postgresql.parameters.wal_receiver_timeout": "null"})


def test_without_the_library_the_statement_that_is_named_protects_a_subscription(plain):
    primary = until_ok(plain)
    with subscription(plain):
        [step] = until(plain, lambda: finding(plain, "subscription_unprotected"))["next"]
        psql(primary, step.removeprefix(f"on {primary.name}: ").split("        ")[0])
        until(plain, lambda: promise(plain, "subscriptions")["state"] == "kept")


def test_an_idle_slot_is_kept_with_a_warning_and_missed_after_a_failover(protected):
    primary = until_ok(protected)
    psql(primary, "SELECT pg_create_logical_replication_slot('nightly', 'test_decoding')")
    assert "slots.nightly=" in until(protected, lambda: finding(protected, "slot_not_kept"))["next"][0]
    assert not finding(protected, "slot_holds_vacuum")
    protected.configure(**{"postgresql.parameters.vacuum_freeze_min_age": 0})
    psql(primary, "SET synchronous_commit = off", "DO 'BEGIN FOR i IN 0..100000 LOOP PERFORM txid_current(); COMMIT; END LOOP; END'")
    until(protected, lambda: finding(protected, "slot_holds_vacuum"))
    assert has_slot(primary, "nightly")
    time.sleep(3)  # three loops: the standbys learn of a slot from the primary's key

    assert "would lose a logical slot" in protected.ctl("switchover", "--force").stderr
    run(protected, "failover", "--candidate", protected.candidate().name, "--force")
    assert "the primary changed" in until(protected, lambda: finding(protected, "slot_dropped"))["text"]
    assert run(protected, "clear").split() == ["slot_dropped:nightly"]
    assert protected.ctl("clear", "slot_dropped:other").returncode == 1
    run(protected, "clear", "slot_dropped:nightly")
    until_ok(protected)


def test_a_dropped_slot_outlasts_a_switchover_and_a_restart_until_it_is_cleared(plain):
    plain.configure(**{"matriarch.keep_logical_slots": "false"})
    primary = until_ok(plain)
    psql(primary, "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
    until(plain, lambda: finding(plain, "slot_dropped"))
    assert "no longer has slot feed" in run(plain, "events")
    switch_over(plain)
    assert plain.report()["changed"].startswith("a planned change")
    primary.stop()
    primary.start()
    plain.wait_healthy()
    assert "was inactive" in finding(plain, "slot_dropped")["text"]
    plain.configure(**{"slots.feed": PERMANENT})
    until(plain, lambda: all(has_slot(node, "feed") for node in plain.nodes))
    assert finding(plain, "slot_dropped"), "its consumer would go on with a gap"
    run(plain, "clear", "slot_dropped:feed")
    until_ok(plain)
    plain.configure(slots="null")
    until(plain, lambda: not has_slot(plain.leader(), "feed"))
    until_ok(plain)


def test_no_member_makes_a_lost_slot_anew_until_it_is_cleared(protected):
    primary = until_ok(protected)
    protected.configure(**{"slots.orders": PERMANENT})
    until(protected, lambda: all(has_slot(node, "orders") for node in protected.nodes) and promise(protected, "consumers")["state"] == "kept", 90)
    protected.configure(**{"matriarch.slot_wal_budget": "48MB"})

    def loses_it():
        psql(primary, "SELECT pg_logical_emit_message(true, '', '')", "SELECT pg_switch_wal()", "CHECKPOINT")
        time.sleep(1)  # the members' slots follow
        return primary.query("SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'orders'") == [("lost",)]
    until(protected, loses_it, 60)
    protected.configure(**{"matriarch.slot_wal_budget": "null"})
    rebuilt = protected.candidate()
    run(protected, "reinit", "--force", "--wait", rebuilt.name)
    protected.wait_healthy()
    assert switch_over(protected, rebuilt) is rebuilt
    time.sleep(3)  # three of its loops
    assert not has_slot(rebuilt, "orders") and promise(protected, "consumers")["checks"] == ["slot_lost"]
    assert "clear slot_lost:orders" in finding(protected, "slot_lost")["next"][-1]
    run(protected, "clear", "slot_lost:orders")
    until(protected, lambda: has_slot(rebuilt, "orders"))
    until_ok(protected)


def test_a_consumer_that_is_ahead_is_named_until_a_new_one_begins(protected):
    def consumer(position):
        cursor = psycopg2.connect(protected.leader().dsn(), connection_factory=psycopg2.extras.LogicalReplicationConnection).cursor()
        cursor.start_replication("orders", start_lsn=position)
        return contextlib.closing(cursor.connection)
    protected.configure(**{"slots.orders": PERMANENT})
    until(protected, lambda: all(has_slot(node, "orders") for node in protected.nodes), 90)
    until_ok(protected)
    switch_over(protected)
    with consumer("1/0"):
        until(protected, lambda: "consumer_ahead:orders" in run(protected, "clear"))
    primary = switch_over(protected)
    assert "reconnected at 1/0" in finding(protected, "consumer_ahead")["text"]
    until(protected, lambda: not primary.query("SELECT 1 FROM pg_replication_slots WHERE active AND slot_name = 'orders'"))
    with consumer("0/0"):
        until_ok(protected)
    protected.configure(slots="null")


def test_rules_that_were_added_by_hand_are_kept_in_a_copy(plain):
    until_ok(plain)
    standby, rule = plain.replicas()[0], "host shop shop 10.0.0.0/8 ldap ldapserver=x ldapbasedn=y ldapbinddn=z ldapbindpasswd=secret"
    with open(standby.data / "pg_hba.conf", "a") as file:
        file.write(f"{rule}\n")
    plain.configure(**{"postgresql.parameters.work_mem": "5MB"})
    found = until(plain, lambda: finding(plain, "hba_overwritten"))
    assert found["member"] == standby.name and rule in Path(found["text"].split()[-1]).read_text()
    assert "secret" not in run(plain, "events", "--json") + standby.log.read_text()
    run(plain, "clear", f"hba_overwritten:{standby.name}")
    run(plain, "hba", "add", "--force", "host shop shop 10.0.0.0/8 scram-sha-256")
    run(plain, "hba", "remove", "--force", "4")
    until_ok(plain)


def test_a_forced_failover_says_what_it_has_lost(build):
    with EtcdHerd(build, servers=1, size=2, scope="forced", bare=True, dynamic={"synchronous_mode": False, "ttl": 6, "loop_wait": 1, "retry_timeout": 2}) as herd:
        herd.start()
        primary, [behind] = herd.leader(), herd.replicas()
        behind.stop()
        psql(primary, "CREATE TABLE late AS SELECT repeat('x', 500) FROM generate_series(1, 6000)")
        written = psql(primary, "SELECT pg_current_wal_flush_lsn() - '0/0'")
        until(herd, lambda: herd.key("status")["optime"] >= written)
        primary.kill_everything()
        behind.start()
        until(herd, lambda: "has not received will be lost" in herd.ctl("failover", "--candidate", behind.name, "--dry-run").stderr, 60)
        until(herd, lambda: herd.ctl("failover", "--candidate", behind.name, "--force").returncode == 0, 60)
        until(herd, lambda: "a forced failover" in (herd.report()["changed"] or ""))
        assert "lost at least 3." in herd.report()["changed"] and "losing at least 3" in run(herd, "events")
