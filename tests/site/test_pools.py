"""A client's session is its own, in both pools of `matriarch route pgbouncer`. In this order."""
import json

import pytest
from manual import until
from ways_in import BY_TRANSACTION, POOLED, POOLER, answer, causes, open_session, route, say, wait_for

BOTH = pytest.mark.parametrize("pool", [POOLED, BY_TRANSACTION], ids=["session", "transaction"])


@pytest.fixture(scope="module")
def gate(cluster):
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")
    [host] = cluster.site.begin("app")
    assert "port=6432" in route(host, cluster, "pgbouncer") and "port=6433" in route(host, cluster, "pgbouncer --pool transaction --risk-partial-pipelines")
    return host


def test_both_run_on_one_host_and_a_second_run_changes_nothing(cluster, gate):
    wait_for(cluster)
    assert {way["port"]: way["pool"] for way in json.loads(cluster.type("matriarch route --json"))["ways_in"]} == {6432: "session", 6433: "transaction"}
    for options in ("", "--pool session", "--pool transaction"):
        assert json.loads(route(gate, cluster, f"pgbouncer --json {options}"))["changes"] == []
    assert "pool_mode|transaction" in gate.type("matriarch route console --pool transaction 'SHOW CONFIG' | tr -d ' '", quiet=True)


def test_a_refused_login_is_not_taken_for_a_missing_library(gate):
    said = gate.type("matriarch -d https://db1:8008 route pgbouncer --pool transaction 2>&1", may_fail=True, PATRONI_CTL_CACERT="/root/authority.crt")
    assert "PATRONI_CTL_USERNAME" in said and "matriarch_commits" not in said


def test_a_session_keeps_its_state_and_leaves_none(cluster, gate):
    dsn = f"{POOLED} dbname=postgres"
    open_session(gate, "anna", dsn)
    say(gate, "anna", "SET app.tenant = 'anna'; CREATE TEMP TABLE own AS SELECT 7; LISTEN news; SELECT pg_advisory_lock(1); PREPARE p AS SELECT 8;")
    look = "SELECT coalesce(current_setting($$app.tenant$$, true), $$$$), to_regclass($$own$$), pg_try_advisory_lock(1)"
    assert answer(gate, dsn, f"NOTIFY news; {look}").endswith("||f")
    said = say(gate, "anna", "SHOW app.tenant; TABLE own; EXECUTE p;")
    assert "anna\n" in said and "7\n8\n" in said and 'notification "news"' in gate.read("/root/anna")
    gate.type("echo '\\q' >> /root/anna.sql")
    until(lambda: answer(gate, dsn, look) == "||t", 10, "the next client finds nothing")


def test_a_session_whose_reset_fails_goes_to_no_other_client(cluster, gate):
    """It cannot lock so many temporary tables."""
    dsn = f"{POOLED} dbname=postgres"
    tables = "SELECT format('CREATE TEMP TABLE t%s (a int PRIMARY KEY, b text)', n) FROM generate_series(1, 4000) n \\gexec\n"
    gate.type(f"psql -q '{dsn}'", f"SET search_path = other;\n{tables}")
    for _ in range(8):
        assert answer(gate, dsn, "SELECT current_setting($$search_path$$) = $$other$$ FROM pg_sleep(0.5)") == "f"
    assert "out of shared memory" in cluster.settle().journal()
    # PostgreSQL leaves them to the next session that makes a temporary table, which would fail in the same way.
    orphans = "SELECT format('DROP TABLE %s', oid::regclass) FROM pg_class WHERE relpersistence = 't' AND relkind = 'r' \\gexec\n"
    cluster.settle().type("runuser -u postgres -- psql -Xq", orphans)


@pytest.mark.parametrize("statement", ["SET search_path = other", "CREATE TEMP TABLE t (n int)", "SELECT pg_advisory_lock(1)", "LISTEN news"])
def test_the_transaction_pool_refuses_what_it_would_lose(gate, statement):
    assert "use the session pool" in answer(gate, f"{BY_TRANSACTION} dbname=postgres", statement)


def test_clients_whose_copy_has_failed_do_not_keep_its_connections(cluster, gate):
    primary = cluster.settle()
    primary.ask("CREATE USER loader PASSWORD 'secret'; CREATE TABLE loaded (n int, line text); GRANT ALL ON loaded TO loader")
    gate.write("/root/load.py", f"""import io, time, psycopg2
clients = [psycopg2.connect("{BY_TRANSACTION} dbname=postgres user=loader") for _ in range(4)]
for client in clients:
    client.autocommit = True
    try:
        client.cursor().copy_expert("COPY loaded FROM STDIN", io.StringIO("wrong\\n" + ("1\\t" + "x" * 100 + "\\n") * 200_000))
    except psycopg2.DataError:
        print("failed", flush=True)
time.sleep(3600)
""")
    gate.serve("loader", "sh -c 'python3 /root/load.py > /root/loaded'")
    until(lambda: gate.type("cat /root/loaded", may_fail=True).count("failed") == 4, 30, lambda: gate.type("journalctl -u loader"))
    until(lambda: primary.ask("SELECT count(*) FROM pg_stat_activity WHERE usename = 'loader'") == "0", 25, "the pool has its connections back")
    gate.type("systemctl stop loader")


def test_it_keeps_what_drivers_set_at_login_for_that_client_alone(gate):
    dsn = f"{BY_TRANSACTION} dbname=postgres"
    open_session(gate, "driver", dsn)
    assert "ERROR" not in say(gate, "driver", "SET TIME ZONE 'Asia/Tokyo'; SET application_name = 'shop'; SET extra_float_digits = 3;")
    assert answer(gate, dsn, "SHOW TimeZone") != "Asia/Tokyo"
    assert say(gate, "driver", "SHOW TimeZone; SHOW application_name;") == "Asia/Tokyo\nshop\n"


def test_a_switchover_waits_for_no_session_and_fails_no_transaction(cluster, gate):
    cluster.settle().ask("CREATE TABLE visits (n int); GRANT ALL ON visits TO app")
    open_session(gate, "idle", f"{POOLED} dbname=postgres")
    gate.write("/root/visit.sql", "INSERT INTO visits VALUES (1)")
    gate.type(f"systemd-run --unit=load --remain-after-exit pgbench -n -c 4 -R 50 -t 150 -f /root/visit.sql '{BY_TRANSACTION} dbname=postgres'")
    until(lambda: cluster.settle().ask("SELECT count(*) FROM visits") != "0", 10, "pgbench has begun")
    cluster.type("matriarch switchover --force")
    until(lambda: cluster.settle().ask("SELECT count(*) FROM visits") == "600", 40, lambda: gate.type("journalctl -u load"))
    events = cluster.type("matriarch events")
    assert events.count("clients_held") == 2 and "pooler_trouble" not in events
    assert answer(gate, f"{POOLED} dbname=postgres") == "f"


def test_a_new_client_waits_through_a_pause_that_is_longer_than_its_patience_for_room(gate):
    gate.type("(timeout 30 matriarch route console PAUSE &) > /dev/null 2>&1; sleep 1")
    gate.type(f"psql -Atc 'SELECT 42' '{POOLED} dbname=postgres connect_timeout=0' > /root/held 2>&1 & sleep 16; matriarch route console RESUME; wait")
    assert gate.read("/root/held") == "42\n"


def test_the_pools_leave_a_reserve_and_tell_a_client_too_many(cluster, gate):
    primary = cluster.settle()
    primary.ask("CREATE DATABASE second")
    gate.write("/root/crowd.py", f"""import psycopg2
sessions = []
try:
    while True:
        sessions.append(psycopg2.connect("{POOLED} dbname=" + ("postgres", "second")[len(sessions) % 2]))
        sessions[-1].cursor().execute("SELECT 1")
except psycopg2.Error as error:
    print(len(sessions), error)
direct = [psycopg2.connect("host={primary.address} user=app password=secret dbname=postgres") for _ in range(3)]
transactions = [psycopg2.connect("{BY_TRANSACTION} dbname=postgres") for _ in range(10)]
for connection in transactions:
    connection.cursor().execute("SELECT 1")
""")
    count, error = gate.type("timeout 100 python3 /root/crowd.py").split(maxsplit=1)
    assert int(count) > 60, error  # a fifth is left for the transaction pool
    assert "query_wait_timeout" in gate.journal()
    wait_for(cluster)


@BOTH
def test_a_database_can_be_dropped_after_its_last_client(cluster, gate, pool):
    primary = cluster.settle()
    primary.ask("CREATE DATABASE trial")
    assert answer(gate, f"{pool} dbname=trial") == "f"
    primary.ask("DROP DATABASE trial")


@BOTH
def test_a_role_that_is_made_anew_shares_nothing_with_the_former(cluster, gate, pool):
    primary, dsn = cluster.settle(), f"{pool} user=ana dbname=postgres"
    primary.ask("DROP USER IF EXISTS ana, former_ana; CREATE USER ana PASSWORD 'secret'")
    until(lambda: answer(gate, dsn) == "f", 10, "the first gets in")
    open_session(gate, "former", dsn)
    primary.ask("ALTER USER ana RENAME TO former_ana; CREATE USER ana PASSWORD 'new'")
    until(lambda: answer(gate, f"{dsn} password=new") == "f", 10, "the second gets in")
    assert answer(gate, f"{dsn} password=new", "SELECT current_user") == "ana"
    gate.type("echo 'SELECT current_user;' >> /root/former.sql")
    said = until(lambda: gate.read("/root/former").removeprefix("first\n"), 20, "an answer or an error")
    assert not said.startswith("ana")
    primary.ask("ALTER USER ana CONNECTION LIMIT 0")
    until(lambda: answer(gate, f"{dsn} password=new") != "f", 20, "the limit acts")


def test_without_a_follower_an_old_password_works_for_less_than_a_minute(cluster, gate):
    """Its clients keep the connections warm."""
    primary, pools = cluster.settle(), [f"{pool} user=leaver dbname=postgres" for pool in (POOLED, BY_TRANSACTION)]
    primary.ask("CREATE USER leaver PASSWORD 'secret'")
    until(lambda: [answer(gate, dsn) for dsn in pools] == ["f", "f"], 10, "it gets in")
    gate.type("systemctl stop 'matriarch-*-follower.service'")
    for number, dsn in enumerate(pools * 2):
        gate.serve(f"leaver{number}", f"timeout 3 psql -Atc 'SELECT 42 FROM pg_sleep(0.5)' '{dsn}'", again_after_s=0.2)
    until(lambda: primary.ask("SELECT count(*) > 1 FROM pg_stat_activity WHERE usename = 'leaver'") == "t", 10, "they are in")
    primary.ask("ALTER USER leaver PASSWORD 'other'")
    until(lambda: primary.ask("SELECT count(*) FROM pg_stat_activity WHERE usename = 'leaver'", quiet=True) == "0", 60, "none is left")
    assert not any("42" in gate.type(f"timeout 3 psql -Atc 'SELECT 42' '{dsn}'", may_fail=True) for dsn in pools)
    gate.type(f"systemctl disable --now leaver{{0..3}}; systemctl start {POOLER}-follower {POOLER}_transaction-follower")
    wait_for(cluster)


def test_without_the_library_a_transaction_pool_is_a_choice(cluster, gate):
    cluster.type("matriarch edit-config --force -s matriarch.protect_commits=false && matriarch rolling-restart --force")
    until(lambda: "pool_unguarded" in causes(cluster), 30, lambda: causes(cluster))
    route(gate, cluster, "pgbouncer --pool transaction --remove")
    assert answer(gate, f"{POOLED} dbname=postgres") == "f", "the other pool stays"
    assert "--risk-lost-session-state" in route(gate, cluster, "pgbouncer --pool transaction 2>&1", may_fail=True)
    assert "refused" in answer(gate, f"{BY_TRANSACTION} dbname=postgres")
    route(gate, cluster, "pgbouncer --pool transaction --risk-lost-session-state --risk-partial-pipelines")
    assert answer(gate, f"{BY_TRANSACTION} dbname=postgres", "SET search_path = other") == "SET"
    assert answer(gate, f"{BY_TRANSACTION} dbname=postgres", "SHOW search_path") != "other"
    until(lambda: "pool_unguarded" not in causes(cluster), 30, lambda: causes(cluster))


def test_a_removal_that_is_repeated_leaves_the_other_pool(cluster, gate):
    for _ in range(2):
        assert "add --pool transaction" in route(gate, cluster, "pgbouncer --remove")
    assert answer(gate, f"{BY_TRANSACTION} dbname=postgres") == "f"
