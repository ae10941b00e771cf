"""`matriarch route` sets up each way in, `status` watches it, and `--remove` takes it away. In this order."""
import json
import uuid

import pytest
from cluster import AUTHORITY
from manual import join_lines, streams, until
from ways_in import POOLED, POOLER, VIP, add_virtual_ip, answer, causes, route, wait_for

VERIFIED = "dbname=postgres sslmode=verify-full sslrootcert=/root/authority.crt"


@pytest.fixture(scope="module")
def gate(cluster):
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")
    [host] = cluster.site.begin("app")
    host.write("/root/authority.crt", cluster.hosts[0].read(AUTHORITY))
    return host


def files(host):
    return host.type("find /etc/matriarch* /etc/systemd/system -type f -printf '%p %T@\\n' | sort", quiet=True)


def admits_a_new_user(primary, gate):
    user = "new_" + uuid.uuid4().hex
    primary.ask(f"CREATE USER {user} PASSWORD 'secret'")
    until(lambda: answer(gate, f"{POOLED} user={user} dbname=postgres") == "f", 10, "a new user gets in")
    primary.ask(f"DROP USER {user}")


def refuses(primary, gate, user):
    """Although it knows a user that was made later."""
    admits_a_new_user(primary, gate)
    assert "authentication failed" in answer(gate, f"host=app.example.org port=6432 user={user} password=secret {VERIFIED}")


def test_a_dry_run_changes_nothing(cluster, gate):
    before = files(gate)
    assert "would" in route(gate, cluster, "pgbouncer --dry-run") + route(gate, cluster, "haproxy --dry-run")
    assert files(gate) == before and "routers" not in cluster.type("matriarch show-config")


def test_pgbouncer_lets_the_users_of_the_database_in_by_tls(cluster, gate):
    assert f"host={gate.address} port=6432" in route(gate, cluster, "pgbouncer")
    assert answer(gate, f"host=app.example.org port=6432 user=app password=secret {VERIFIED}") == "f"
    assert "failed" in answer(gate, f"host=app.example.org port=6432 user=app password=wrong {VERIFIED}")
    assert "postgres" not in gate.type(f"systemctl show --value -p User {POOLER} {POOLER}-follower")
    wait_for(cluster)


@pytest.mark.parametrize("rights", ["SUPERUSER", "REPLICATION", "CREATEROLE", "NOINHERIT IN ROLE postgres",
                                    "IN ROLE pg_read_server_files", "IN ROLE pg_execute_server_program"])
def test_it_lets_nobody_in_who_could_reach_the_files(cluster, gate, rights):
    user = "boss_" + "".join(filter(str.isalpha, rights.lower()))
    primary = cluster.settle()
    primary.ask(f"CREATE USER {user} PASSWORD 'secret' {rights}")
    refuses(primary, gate, user)


@pytest.mark.parametrize("function", ["pg_read_file(text)", "lo_export(oid, text)"])
def test_nor_anybody_who_may_do_so_in_one_database(cluster, gate, function):
    primary, user = cluster.settle(), function[:2] + "_user"
    primary.ask(f"CREATE DATABASE {user}")
    primary.type(f"runuser -u postgres -- psql {user}", f"CREATE USER {user} PASSWORD 'secret' \\; GRANT EXECUTE ON FUNCTION {function} TO {user};")
    refuses(primary, gate, user)


def test_the_function_tells_only_poolers(cluster, gate):
    assert "only the PgBouncers" in answer(gate, f"{POOLED} dbname=matriarch_pgbouncer", "SELECT matriarch.users($$$$)")


def test_no_role_takes_the_place_of_the_console(cluster, gate):
    primary = cluster.settle()
    primary.ask("CREATE USER matriarch_console PASSWORD 'secret'")
    refuses(primary, gate, "matriarch_console")
    assert "authentication failed" in answer(gate, f"{POOLED} user=matriarch_console dbname=pgbouncer", "SHOW POOLS")


@pytest.mark.parametrize("slip", ["REVOKE CONNECT ON DATABASE matriarch_pgbouncer FROM PUBLIC, matriarch_pgbouncer", "REVOKE ALL ON SCHEMA matriarch FROM PUBLIC",
                                  "ALTER ROLE matriarch_pgbouncer_app PASSWORD $$other$$"])
def test_another_run_mends_what_keeps_it_out(cluster, gate, slip):
    primary = cluster.settle()
    primary.type(f"runuser -u postgres -- psql matriarch_pgbouncer -c '{slip}'")
    assert "set up the role" in route(gate, cluster, "pgbouncer")
    admits_a_new_user(primary, gate)


def test_status_names_a_pooler_that_has_lost_its_login(cluster, gate):
    """As after a restore to a time before `route`."""
    cluster.settle().ask("DROP ROLE matriarch_pgbouncer_app")
    gate.type(f"systemctl restart {POOLER} {POOLER}-follower")
    until(lambda: "cannot read or apply the users" in causes(cluster).get("router_not_followed", ""), 30, lambda: causes(cluster))
    assert answer(gate, f"{POOLED} dbname=postgres") == "f", "it knows the last users"
    route(gate, cluster, "pgbouncer")
    wait_for(cluster)


def test_the_idle_pools_of_many_users_lock_nobody_out(cluster, gate):
    primary = cluster.settle()
    for user in (f"clerk{number}" for number in range(6)):
        primary.ask(f"CREATE USER {user} PASSWORD 'secret'")
        until(lambda: answer(gate, f"{POOLED} user={user} dbname=postgres") == "f", 10, "it gets in")
        gate.type(f"pgbench -n -c 20 -t 1 -f <(echo 'SELECT pg_sleep(1.5)') '{POOLED} user={user} dbname=postgres'", quiet=True)
    assert answer(gate, f"host={primary.address} user=app password=secret dbname=postgres") == "f"


def test_another_host_of_the_same_name_takes_nothing_from_it(cluster, gate):
    node = cluster.hosts[1]
    assert f"app-pgbouncer is already the name of the router at {gate.address}" in node.type("matriarch route pgbouncer --name app 2>&1", may_fail=True)
    assert json.loads(route(gate, cluster, "pgbouncer --json --dry-run"))["changes"] == []


def test_its_certificate_opens_no_store(gate):
    assert gate.type(f"openssl x509 -noout -ext extendedKeyUsage -in /etc/{POOLER}/server.crt").split("\n")[1].strip() == "TLS Web Server Authentication"


def test_haproxy_that_reaches_no_primary_is_no_success(cluster, gate):
    gate.type("ip rule add dport 5432 blackhole")
    said = route(gate, cluster, "haproxy 2>&1", may_fail=True)
    gate.type("ip rule del dport 5432 blackhole")
    assert "could not reach a primary through port" in said and "-haproxy" not in cluster.type("matriarch show-config")


def test_haproxy_leads_to_the_primary_and_to_a_standby(cluster, gate):
    assert "port=5001" in route(gate, cluster, "haproxy")
    for port, in_recovery in ((5000, "f"), (5001, "t")):
        until(lambda: answer(gate, f"host=app port={port} user=app password=secret dbname=postgres") == in_recovery, 10, f"port {port}")
    wait_for(cluster)


@pytest.mark.parametrize("program", ["pgbouncer", "haproxy"])
def test_a_second_run_changes_nothing(cluster, gate, program):
    before = [files(host) for host in (gate, *cluster.hosts)]
    for options in ("--dry-run", ""):
        assert json.loads(route(gate, cluster, f"{program} --json {options}"))["changes"] == []
    assert [files(host) for host in (gate, *cluster.hosts)] == before


def test_a_dry_run_sees_what_is_missing(cluster, gate):
    primary = cluster.settle()
    primary.ask("DROP DATABASE matriarch_pgbouncer (FORCE)")
    gate.type(f"rm /etc/{POOLER}/pgbouncer.ini")
    planned, made = (json.loads(route(gate, cluster, f"pgbouncer --json {options}"))["changes"] for options in ("--dry-run", ""))
    assert planned == made and "matriarch.users" in made[0] and made[1].endswith("pgbouncer.ini")


def test_a_node_takes_a_second_pgbouncer(cluster, gate):
    node = cluster.hosts[2]
    node.type("matriarch route pgbouncer --name second")
    assert answer(node, "host=localhost port=6432 user=app password=secret dbname=postgres") == "f"
    wait_for(cluster)
    node.type("matriarch route pgbouncer --remove")
    assert "second" not in cluster.type("matriarch show-config") and f"{POOLER}.service" not in files(node)
    wait_for(cluster)


def test_status_names_a_pause_and_doctor_prepared_statements(cluster, gate):
    console = "matriarch route console"
    assert "prepared_statements" not in causes(cluster, "doctor")
    route(gate, cluster, "pgbouncer --pool transaction --risk-partial-pipelines")
    until(lambda: "prepared_statements" in causes(cluster, "doctor"), 20, "Debian 12 has PgBouncer 1.18")
    route(gate, cluster, "pgbouncer --pool transaction --remove")
    gate.type(f"{console} PAUSE")
    gate.serve("waiting", "psql -c SELECT 'host=app port=6432 user=app password=secret dbname=postgres'")
    wait_for(cluster, "router_paused")
    gate.type(f"{console} RESUME; {console} 'PAUSE postgres'; systemctl restart waiting")
    until(lambda: "database postgres is paused" in causes(cluster).get("router_paused", ""), 30, lambda: causes(cluster))
    assert "RESUME postgres" in cluster.type("matriarch status", may_fail=True)
    gate.type(f"{console} 'RESUME postgres'")
    wait_for(cluster)
    assert "invalid command" not in gate.journal()


def test_status_names_a_router_that_is_not_followed_and_then_astray(cluster, gate):
    gate.type(f"systemctl stop {POOLER}-follower")
    wait_for(cluster, "router_not_followed")
    cluster.type("matriarch switchover --force")
    cluster.settle()
    assert answer(gate, "host=app port=6432 user=app password=secret dbname=postgres") == "t"
    until(lambda: "6432 routes to" in causes(cluster).get("router_astray", ""), 30, lambda: causes(cluster))
    route(gate, cluster, "pgbouncer")
    wait_for(cluster)
    gate.type("systemctl stop matriarch-main-haproxy")
    wait_for(cluster, "router_astray")
    route(gate, cluster, "haproxy")
    wait_for(cluster)


def test_a_router_is_followed_again_when_the_package_is_back(cluster, gate):
    assert f"{POOLER}.service keeps running, but" in gate.type("dpkg --remove matriarch 2>&1")
    cluster.type("matriarch switchover --force")
    cluster.settle()
    gate.type("dpkg --install /src/build/packages/matriarch_*.deb")
    until(lambda: answer(gate, f"{POOLED} dbname=postgres") == "f", 30, "it leads to the new primary")
    wait_for(cluster)


def test_a_node_that_the_removal_has_stopped_is_named_when_the_package_is_back(cluster):
    standby = cluster.synchronous_standby()
    said = standby.type("dpkg --remove matriarch && dpkg --install /src/build/packages/matriarch_*.deb 2>&1")
    standby.type(said.partition("To start it, run: ")[2].splitlines()[0])
    wait_for(cluster)


def test_a_member_that_was_down_is_named(cluster, gate):
    primary = cluster.settle()
    absent = next(host for host in cluster.hosts[1:] if host is not primary)
    absent.type("systemctl stop matriarch@main")
    assert f"{absent.name} is not running" in route(gate, cluster, "pgbouncer --remove 2>&1")
    absent.type("systemctl start matriarch@main")
    cluster.settle()
    route(gate, cluster, "pgbouncer --remove")
    assert "pgbouncer" not in absent.read("/etc/matriarch/main.yml") + cluster.type("matriarch show-config")
    absent.type("systemctl stop matriarch@main")
    assert f"{absent.name} is not running" in route(gate, cluster, "pgbouncer 2>&1")
    absent.type("systemctl start matriarch@main")
    until(lambda: "lacks app-pgbouncer" in causes(cluster).get("router_astray", ""), 40, lambda: causes(cluster))
    route(gate, cluster, "pgbouncer")
    wait_for(cluster)


def test_clients_from_before_a_reload_of_haproxy_are_freed(cluster, gate):
    gate.type(f"systemctl stop {POOLER}-follower")  # it would free them too
    primary = cluster.settle()
    gate.type("echo 'SELECT 1 \\watch 0.1' | psql 'host=app port=5000 user=app password=secret dbname=postgres' > /root/watched 2>&1 &")
    until(lambda: gate.read("/root/watched"), 10, "it is in")
    gate.type("systemctl reload matriarch-main-haproxy; sleep 1")
    primary.cut_power()
    until(lambda: "lost" in gate.read("/root/watched"), 8, "it is told")
    gate.type(f"systemctl start {POOLER}-follower")
    cluster.heal()


def test_a_running_cluster_gets_a_virtual_ip(cluster, gate):
    assert "is in use by another host" in cluster.type(f"matriarch route vip {gate.address} 2>&1", may_fail=True)
    add_virtual_ip(cluster)
    assert "Nothing to change" in cluster.type(f"matriarch route vip {VIP}")
    dsn = cluster.type("matriarch dsn --for app").strip()
    assert dsn.startswith(f"host={VIP} ") and answer(gate, f"{dsn} user=app password=secret {VERIFIED}") == "f"
    wait_for(cluster)


def test_remove_leaves_nothing_to_watch(cluster, gate):
    for program in ("pgbouncer", "haproxy"):
        route(gate, cluster, f"{program} --remove")
    assert "matriarch-" not in gate.type("systemctl list-units --plain --no-legend --state=running")
    assert not any("pgbouncer" in host.read("/etc/matriarch/main.yml") for host in cluster.hosts)
    assert cluster.settle().ask("SELECT count(*) FROM pg_roles WHERE rolname ~ 'pgbouncer' AND rolcanlogin") == "0"
    assert cluster.settle().ask("SELECT count(*) FROM pg_database WHERE datname ~ 'pgbouncer'") == "0"
    wait_for(cluster)


def test_create_and_join_bring_the_virtual_ip_along(site):
    site.clear()
    first, second = site.begin("db1", "db2")
    assert "not an unused address in one of this host's subnets" in first.type("matriarch create --vip 192.0.2.1 2>&1", may_fail=True)
    assert "is in use by another host" in first.type(f"matriarch create --vip {second.address} 2>&1", may_fail=True)
    second.type(join_lines(first.type(f"matriarch create --vip {VIP}"))[0])
    until(lambda: streams(first, 1) and "Sync Standby" in first.type("matriarch list"), 30, "the standby streams")
    first.ask("CREATE USER app PASSWORD 'secret'")
    dsn = f"{first.type('matriarch dsn --for app').strip()} user=app password=secret dbname=postgres sslmode=verify-full sslrootcert=/etc/matriarch/main/authority.crt"
    assert answer(second, dsn, "SELECT inet_server_addr()") == VIP
    first.type("matriarch switchover --force")
    until(lambda: answer(first, dsn) == "f", 10, "the address has moved")
