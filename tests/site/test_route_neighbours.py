"""The routers of `matriarch route` beside a site's pg_hba, monitors, dumps and changing passwords. In this order."""
import json
import time

import pytest
from manual import until
from ways_in import BY_TRANSACTION, POOLED, POOLER, answer, causes, hba, logins_failed_by_reloads, open_session, route, wait_for

PROXIED = "host=app port=5000 user=app password=secret connect_timeout=10"
EVERYBODY = "hostssl all all all scram-sha-256"


@pytest.fixture(scope="module")
def gate(cluster):
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")
    [host] = cluster.site.begin("app")
    for program in ("pgbouncer", "pgbouncer --pool transaction --risk-partial-pipelines", "haproxy"):
        route(host, cluster, program)
    return host


def ways(cluster):
    return {way["port"]: way for way in json.loads(cluster.type("matriarch route --json"))["ways_in"]}


def follow_advice(cluster, check, command="status"):
    """Its first step, without the host and the remark."""
    [cause, *_] = (one for one in json.loads(cluster.type(f"matriarch {command} --json", may_fail=True, quiet=True))["because"] if one["code"] == check)
    return cause["next"][0].split("        ")[0]


def test_the_ways_in_are_listed_as_the_routers_tell(cluster, gate):
    primary = cluster.settle()
    for name, dsn in (("pooled", POOLED), ("proxied", PROXIED)):
        open_session(gate, name, f"{dsn} dbname=postgres")
    expected = {6432: ([primary.name], 1, 0), 6433: ([primary.name], 0, 0),
                5000: ([primary.name], 1, 0), 5001: ([host.name for host in cluster.hosts if host is not primary], 0, 0)}
    until(lambda: {port: (way["leads_to"], way["clients"], way["waiting"]) for port, way in ways(cluster).items()} == expected, 10, lambda: ways(cluster))
    assert f"{gate.address}:6432 | {primary.name}" in cluster.type("matriarch route")
    promises = json.loads(cluster.type("matriarch status --json", quiet=True))["promises"]
    assert [one["state"] for one in promises if one["name"] == "ways_in"] == ["kept"]
    assert "matriarch_pgbouncer" in gate.type("matriarch route console 'SHOW POOLS'")
    assert "pooler error" not in gate.journal(), "the looks of status leave no trace"
    assert "startup packet" not in primary.journal() and "GSS" not in primary.journal()


@pytest.mark.parametrize("way, in_recovery", [("pgbouncer", "f"), ("haproxy", "f"), ("app-haproxy --role replica", "t")])
def test_dsn_prints_a_string_through_each(cluster, gate, way, in_recovery):
    assert answer(gate, cluster.type(f"matriarch dsn --via {way}").strip() + " user=app password=secret dbname=postgres") == in_recovery


def test_a_node_whose_loopback_is_trusted_gets_no_router_unasked(cluster, gate):
    """Its own name leads to 127.0.1.1, as Debian's installer has it."""
    node, line = cluster.settle(), "host all postgres 127.0.0.1/32 trust"
    node.write("/etc/hosts", f"127.0.1.1 {node.name}.own\n" + node.read("/etc/hosts"))
    node.change("/etc/matriarch/main.yml", (r"connect_address: '?[^'\n]*:5432'?", f"connect_address: {node.name}.own:5432"))
    for other in (*cluster.hosts, gate):
        other.write("/etc/hosts", other.read("/etc/hosts") + f"{node.address} {node.name}.own\n")
    node.type("systemctl reload matriarch@main")
    until(lambda: f"{node.name}.own" in node.type("matriarch list"), 20, "it has its name")
    hba(cluster, f"add --first '{line}'")
    said = node.type("matriarch route haproxy 2>&1", may_fail=True)
    assert line in said and "Nothing was changed" in said and "refused" in answer(gate, f"host={node.address} port=5000 user=postgres")
    node.type("matriarch route haproxy --risk-logins-without-password")
    assert answer(gate, f"host={node.address} port=5000 user=postgres") == "f", "the danger is real"
    wait_for(cluster)
    hba(cluster, f"remove '{line}'")
    assert "would trust" in hba(cluster, f"add --first '{line}'")
    wait_for(cluster, "router_trusted")
    node.type("matriarch route haproxy --remove")
    hba(cluster, f"remove '{line}'")


def test_a_line_that_trusts_a_router_later_is_a_risk(cluster, gate):
    line = f"host all all {gate.address}/32 ident"
    assert "would trust the address of HAProxy" in hba(cluster, f"add '{line}'")
    wait_for(cluster, "router_trusted")
    hba(cluster, f"remove '{line}'")
    wait_for(cluster)


def test_narrowing_pg_hba_shuts_no_router_out(cluster, gate):
    for line in ("hostssl all rewinder all", "hostssl postgres app 10.9.0.0/16", "hostssl all matriarch_pgbouncer all"):
        hba(cluster, f"add '{line} scram-sha-256'")
    said = hba(cluster, f"remove '{EVERYBODY}'", may_fail=True)
    assert "nothing was changed" in said and "would lock out PgBouncer" in said and "the clients of HAProxy" in said
    hba(cluster, f"add 'hostssl postgres app {gate.address}/32 scram-sha-256'")
    hba(cluster, f"remove --allow-lock-out '{EVERYBODY}'")
    until(lambda: "router_shut_out" in causes(cluster), 20, lambda: causes(cluster))
    cluster.type(follow_advice(cluster, "router_shut_out") + " --force")
    gate.type(f"systemctl restart {POOLER}")
    until(lambda: [answer(gate, f"{dsn} dbname=postgres") for dsn in (POOLED, PROXIED)] == ["f", "f"], 10, "both let the application in")
    wait_for(cluster)
    hba(cluster, f"add '{EVERYBODY}'")


def test_a_new_database_works_at_once_and_no_dump_has_anything_of_ours(cluster, gate):
    primary = cluster.settle()
    primary.ask("CREATE DATABASE fresh OWNER app TEMPLATE template0")
    primary.ask("REVOKE CONNECT ON DATABASE fresh FROM PUBLIC")
    assert answer(gate, f"{POOLED} dbname=fresh") == "f"
    for database in ("postgres", "template1", "fresh"):
        assert "matriarch" not in primary.type(f"cd / && runuser -u postgres -- pg_dump --create {database}", quiet=True)
    assert 'database "frehs" does not exist' in answer(gate, f"{POOLED} dbname=frehs")


def test_failed_logins_hold_no_slot(cluster, gate):
    before = ways(cluster)[6432]["clients"]
    for login in ("user=monitor dbname=pgbouncer", "dbname=pgbouncer", "password=wrong dbname=postgres", "dbname=nowhere"):
        gate.type(f"for _ in $(seq 5); do timeout 5 psql -c 'SHOW POOLS' '{POOLED} {login}'; [ $? = 2 ] || exit 1; done", quiet=True)
    until(lambda: ways(cluster)[6432]["clients"] <= before, 10, "the primary's next look counts none of them")
    wait_for(cluster)


@pytest.mark.parametrize("by_hba", [True, False])
def test_a_warm_pool_lets_nobody_in_whom_the_server_now_refuses(cluster, gate, by_hba):
    primary, name = cluster.settle(), f"closed_{by_hba}".lower()
    primary.ask(f"CREATE DATABASE {name}")
    until(lambda: answer(gate, f"{POOLED} dbname={name}") == "f", 10, "it gets in")
    if by_hba:
        hba(cluster, f"add --first --allow-lock-out 'hostssl {name} app all reject'")
    else:
        primary.ask(f"REVOKE CONNECT ON DATABASE {name} FROM PUBLIC")
    until(lambda: answer(gate, f"{POOLED} dbname={name}") != "f", 15, "it is refused")
    assert answer(gate, f"{POOLED} dbname=postgres") == "f", "only there"
    assert answer(gate, f"{POOLED} dbname={name}") != "f", "and not just once"


def test_a_long_pause_ends_nobody(cluster, gate):
    """Before any switchover: a new primary ends a pause."""
    open_session(gate, "patient", f"{BY_TRANSACTION} dbname=postgres")
    for held in ("", " postgres"):
        console = "matriarch route console --pool transaction"
        gate.type(f"{console} 'PAUSE{held}'; echo 'SELECT 2;' >> /root/patient.sql; sleep 8; {console} 'RESUME{held}'")
    until(lambda: gate.read("/root/patient") == "first\n2\n2\n", 10, lambda: gate.read("/root/patient"))


@pytest.mark.parametrize("is_shared", [False, True])
def test_a_changed_password_hangs_no_session_and_ends_no_other(cluster, gate, is_shared):
    primary, user = cluster.settle(), f"clerk_{is_shared}".lower()
    primary.ask(f"CREATE USER {user} PASSWORD 'secret'")
    primary.ask(f"CREATE DATABASE {user}")
    until(lambda: answer(gate, f"{BY_TRANSACTION} user={user} dbname={user}") == "f", 10, "it gets in")
    open_session(gate, user, f"{BY_TRANSACTION} user={user} dbname={user}")
    open_session(gate, f"beside_{user}", f"{BY_TRANSACTION} dbname={user if is_shared else 'postgres'}")
    primary.ask(f"ALTER USER {user} PASSWORD 'other'")
    cluster.type("matriarch switchover --force")
    gate.type(f"echo 'SELECT 2;' >> /root/{user}.sql")
    until(lambda: gate.read(f"/root/{user}") != "first\n", 30, "an answer or an error")
    gate.type(f"echo 'SELECT 2;' >> /root/beside_{user}.sql")
    until(lambda: gate.read(f"/root/beside_{user}") == "first\n2\n", 10, lambda: gate.read(f"/root/beside_{user}"))
    assert "authentication failed" in answer(gate, f"{BY_TRANSACTION} user={user} dbname={user}")
    assert answer(gate, f"{BY_TRANSACTION} user={user} password=other dbname={user}") == "f"


def test_a_changed_password_makes_nobody_wait_for_an_open_transaction(cluster, gate):
    primary, dsn = cluster.settle(), f"{BY_TRANSACTION} user=teller dbname=postgres"
    primary.ask("CREATE USER teller PASSWORD 'secret'")
    until(lambda: answer(gate, dsn) == "f", 10, "it gets in")
    for name in ("open", "other"):
        open_session(gate, name, dsn)
    gate.type("echo 'BEGIN;' >> /root/open.sql")
    until(lambda: "BEGIN" in gate.read("/root/open"), 10, "its transaction is open")
    primary.ask("ALTER USER teller PASSWORD 'other'")
    until(lambda: primary.ask("SELECT rolpassword FROM pg_authid WHERE rolname = 'teller'") in gate.read(f"/var/lib/{POOLER}_transaction/users"), 10, "it is known")
    gate.type("sleep 1; echo 'SELECT 2;' >> /root/other.sql")
    until(lambda: gate.read("/root/other") != "first\n", 24, "an answer or an error")
    gate.type("echo 'COMMIT;' >> /root/open.sql")
    until(lambda: gate.read("/root/open") == "first\nBEGIN\nCOMMIT\n", 10, lambda: gate.read("/root/open"))


def test_a_full_pool_ends_nobody_after_a_changed_password(cluster, gate):
    dsn = f"{BY_TRANSACTION} user=teller password=other dbname=postgres"
    assert gate.type(f"for _ in $(seq 22); do psql -Atc 'SELECT 1 FROM pg_sleep(9)' '{dsn}' 2>&1 & done; wait") == "1\n" * 22


def test_a_limit_of_the_role_ends_nobody_who_has_the_new_password(cluster, gate):
    cluster.settle().ask("ALTER USER teller CONNECTION LIMIT 2; SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = 'teller'")
    dsn = f"{BY_TRANSACTION} user=teller password=other dbname=postgres"
    assert gate.type(f"sleep 1; for _ in $(seq 3); do psql -Atc 'SELECT 1 FROM pg_sleep(9)' '{dsn}' 2>&1 & done; wait") == "1\n" * 3


@pytest.mark.parametrize("trouble, mend", [
    (f"echo 'default_pool_sise = 30' >> /etc/{POOLER}/site.ini", f"sed -i /pool_sise/d /etc/{POOLER}/site.ini"),
    (f"chmod a-w /var/lib/{POOLER} /var/lib/{POOLER}/users", f"chmod u+w /var/lib/{POOLER} /var/lib/{POOLER}/users")], ids=["typo", "disk"])
def test_users_that_do_not_reach_pgbouncer_are_named(cluster, gate, trouble, mend):
    gate.type(trouble)
    cluster.settle().ask("DROP USER IF EXISTS newcomer; CREATE USER newcomer PASSWORD 'secret'")
    try:
        until(lambda: "misses changes to them" in causes(cluster).get("router_not_followed", ""), 30, lambda: causes(cluster))
    finally:
        gate.type(mend)
    until(lambda: answer(gate, f"{POOLED} user=newcomer dbname=postgres") == "f", 30, "the new user gets in")
    wait_for(cluster)


def test_a_read_only_window_begins_and_ends_for_a_warm_pool(cluster, gate):
    primary = cluster.settle()
    primary.ask("CREATE DATABASE windowed")
    for value in ("off", "on", "off"):
        primary.ask(f"ALTER DATABASE windowed SET default_transaction_read_only = {value}")
        until(lambda: answer(gate, f"{POOLED} dbname=windowed", "SHOW transaction_read_only") == value, 10, f"it is {value}")


@pytest.mark.parametrize("closes, opens", [("DISABLE postgres", "ENABLE postgres"), ("SET max_client_conn = 1", "RELOAD")])
def test_a_pooler_that_takes_no_new_client_is_named(cluster, gate, closes, opens):
    assert answer(gate, f"{POOLED} dbname=postgres") == "f"
    gate.type(f"matriarch route console '{closes}'")
    try:
        assert answer(gate, f"{POOLED} dbname=postgres") != "f"
        wait_for(cluster, "router_astray")
    finally:
        gate.type(f"matriarch route console '{opens}'")
    wait_for(cluster)


@pytest.mark.parametrize("lines, check", [("auth_type = trust", "router_trusted"), ("[databases]\nown = host={standby}", "router_astray"),
                                          ("[databases]\nown = pool_size=5", "router_astray")], ids=["trust", "standby", "no host"])
def test_settings_of_the_site_that_break_the_promise_are_named(cluster, gate, lines, check):
    standby = (set(cluster.hosts) - {cluster.settle()}).pop()
    gate.type(f"cd /etc/{POOLER}; cp site.ini /tmp; echo '{lines.format(standby=standby.address)}' >> site.ini; systemctl reload {POOLER}")
    try:
        wait_for(cluster, check)
    finally:
        gate.type(f"cat /tmp/site.ini > /etc/{POOLER}/site.ini; systemctl reload {POOLER}")
    wait_for(cluster)


def test_a_reading_port_that_leads_nowhere_is_not_promised(cluster, gate):
    def promise():
        return next(one["state"] for one in json.loads(cluster.type("matriarch status --json", may_fail=True, quiet=True))["promises"] if one["name"] == "ways_in")
    primary = cluster.settle()
    for change, state in (("add", "unknown"), ("del", "kept")):
        for standby in set(cluster.hosts) - {primary}:
            standby.type(f"ip rule {change} to {gate.address} ipproto tcp sport 5432 blackhole")
        until(lambda: promise() == state, 20, promise)


def test_a_reload_of_haproxy_fails_no_login(cluster, gate):
    cluster.settle()
    assert logins_failed_by_reloads(gate) == ""


def test_lag_stops_only_new_sessions(cluster, gate):
    primary = cluster.settle()
    route(gate, cluster, "haproxy --lag 1MB")
    assert json.loads(route(gate, cluster, "haproxy --json"))["changes"] == [], "the lag stays"
    reading, standbys = f"{PROXIED} port=5001 dbname=postgres", [host for host in cluster.hosts if host is not primary]
    until(lambda: answer(gate, reading) == "t", 10, "a standby")
    open_session(gate, "report", reading)
    for standby in standbys:
        standby.ask("SELECT pg_wal_replay_pause()")
    primary.ask("CREATE TABLE bulk AS SELECT repeat('x', 200) FROM generate_series(1, 10000)")
    until(lambda: answer(gate, reading) == "f", 20, "new sessions go to the primary")
    until(lambda: ways(cluster)[5001]["leads_to"] == [primary.name], 10, lambda: ways(cluster))
    time.sleep(2)
    gate.type("echo 'SELECT pg_is_in_recovery();' >> /root/report.sql")
    until(lambda: gate.read("/root/report") == "first\nt\n", 10, lambda: gate.read("/root/report"))
    for standby in standbys:
        standby.ask("SELECT pg_wal_replay_resume()")
    until(lambda: answer(gate, reading) == "t", 20, "a standby again")


def test_a_restart_waits_for_no_client(cluster, gate):
    gate.serve("long", f"psql -c 'SELECT pg_sleep(100)' '{POOLED} dbname=postgres'")
    until(lambda: cluster.settle().ask("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "1", 10, "it runs")
    gate.type(f"timeout 20 systemctl restart {POOLER} matriarch-main-haproxy")
    until(lambda: [answer(gate, f"{dsn} dbname=postgres") for dsn in (POOLED, PROXIED)] == ["f", "f"], 10, "both let the application in")
    wait_for(cluster)


def test_the_follower_alone_is_refused_where_it_could_end_nothing(cluster, gate):
    """Without the kernel's support, ss ends nothing and exits with 0."""
    gate.type("mount --bind /bin/true $(command -v ss)")
    said = route(gate, cluster, "direct 2>&1", may_fail=True)
    gate.type("umount $(command -v ss)")
    assert "CONFIG_INET_DIAG_DESTROY" in said and "direct" not in cluster.type("matriarch show-config")


def test_the_follower_alone_frees_a_client_that_names_all_hosts(cluster, gate):
    for program in ("pgbouncer", "pgbouncer --pool transaction --risk-partial-pipelines", "haproxy"):
        route(gate, cluster, f"{program} --remove")
    dsn = json.loads(route(gate, cluster, "direct --json"))["dsn"] + " user=app password=secret dbname=postgres"
    assert "tcp_user_timeout" not in dsn and "Nothing to change" in route(gate, cluster, "direct")
    wait_for(cluster)
    open_session(gate, "direct", dsn)
    primary = cluster.settle()
    primary.cut_power()
    gate.type("echo 'SELECT 2;' >> /root/direct.sql")
    until(lambda: "lost" in gate.read("/root/direct"), 20, "its statement ends")
    lost_first = f"{dsn} host={primary.address},{cluster.settle().address} port=5432 connect_timeout=30"
    assert gate.type(f"timeout 1.9 psql -Atc 'SELECT pg_is_in_recovery()' '{lost_first}'") == "f\n"
    cluster.heal()
    route(gate, cluster, "direct --remove")
    assert "direct" not in cluster.type("matriarch show-config") + gate.type("ls /etc/systemd/system")
