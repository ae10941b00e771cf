"""`matriarch route` sets up each way in, `status` watches it, and `--remove` takes it away. In this order."""
import json

import pytest
from cluster import AUTHORITY
from manual import join_lines, streams, until
from ways_in import VIP, add_virtual_ip, route

VERIFIED = "dbname=postgres sslmode=verify-full sslrootcert=/root/authority.crt"
POOLER = "matriarch-main-pgbouncer"


@pytest.fixture(scope="module")
def gate(cluster):
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")
    [host] = cluster.site.begin("app")
    host.write("/root/authority.crt", cluster.hosts[0].read(AUTHORITY))
    return host


def answer(host, dsn, statement="SELECT pg_is_in_recovery()"):
    return host.type(f"psql -Atc '{statement}' '{dsn}' 2>&1", may_fail=True).strip()


def causes(cluster, command="status"):
    return {cause["code"]: cause["text"] for cause in json.loads(cluster.type(f"matriarch {command} --json", may_fail=True, quiet=True))["because"]}


def wait_for(cluster, *checks):
    until(lambda: set(causes(cluster)) == set(checks), 40, lambda: f"{checks}, not {causes(cluster)}")


def files(host):
    return host.type("find /etc/matriarch* /etc/systemd/system -type f -printf '%p %T@\\n' | sort", quiet=True)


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


def test_it_lets_no_superuser_in_and_its_certificate_opens_no_store(cluster, gate):
    primary = cluster.settle()
    primary.ask("CREATE USER boss SUPERUSER PASSWORD 'secret'")
    assert "failed" in answer(gate, f"host=app.example.org port=6432 user=boss password=secret {VERIFIED}")
    assert gate.type(f"openssl x509 -noout -ext extendedKeyUsage -in /etc/{POOLER}/server.crt").split("\n")[1].strip() == "TLS Web Server Authentication"


def test_haproxy_that_reaches_no_primary_is_no_success(cluster, gate):
    gate.type("ip rule add dport 5432 blackhole")
    said = route(gate, cluster, "haproxy 2>&1", may_fail=True)
    gate.type("ip rule del dport 5432 blackhole")
    assert "leads to no primary" in said and "-haproxy" not in cluster.type("matriarch show-config")


def test_haproxy_leads_to_the_primary_and_to_a_standby(cluster, gate):
    route(gate, cluster, "haproxy")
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
    primary.ask("DROP SCHEMA matriarch_pgbouncer CASCADE")
    gate.type(f"rm /etc/{POOLER}/pgbouncer.ini")
    planned, made = (json.loads(route(gate, cluster, f"pgbouncer --json {options}"))["changes"] for options in ("--dry-run", ""))
    assert planned == made and "matriarch_pgbouncer.login" in made[0] and made[1].endswith("pgbouncer.ini")


def test_a_node_takes_a_second_pgbouncer(cluster, gate):
    node = cluster.hosts[2]
    node.type("matriarch route pgbouncer")
    assert answer(node, "host=localhost port=6432 user=app password=secret dbname=postgres") == "f"
    wait_for(cluster)
    node.type("matriarch route pgbouncer --remove")
    wait_for(cluster)


def test_status_names_a_pause_and_doctor_prepared_statements(cluster, gate):
    console = f"runuser -u matriarch-router -- psql -h /run/{POOLER} -p 6432 -U pgbouncer pgbouncer -c"
    assert "prepared_statements" in causes(cluster, "doctor"), "Debian 12 has PgBouncer 1.18"
    gate.type(f"{console} PAUSE")
    gate.serve("waiting", "psql -c SELECT 'host=app port=6432 user=app password=secret dbname=postgres'")
    wait_for(cluster, "router_paused")
    gate.type(f"{console} RESUME; {console} 'PAUSE postgres'; systemctl restart waiting")
    until(lambda: "database postgres is paused" in causes(cluster).get("router_paused", ""), 30, lambda: causes(cluster))
    gate.type(f"{console} 'RESUME postgres'")
    wait_for(cluster)
    assert "invalid command" not in gate.journal()


def test_status_names_a_router_that_is_not_followed_and_then_astray(cluster, gate):
    gate.type(f"systemctl stop {POOLER}-follower")
    wait_for(cluster, "router_not_followed")
    cluster.type("matriarch switchover --force")
    cluster.settle()
    assert answer(gate, "host=app port=6432 user=app password=secret dbname=postgres") == "t"
    until(lambda: "6432 leads to" in causes(cluster).get("router_astray", ""), 30, lambda: causes(cluster))
    route(gate, cluster, "pgbouncer")
    wait_for(cluster)
    gate.type("systemctl stop matriarch-main-haproxy")
    wait_for(cluster, "router_astray")
    route(gate, cluster, "haproxy")
    wait_for(cluster)


def test_a_running_cluster_gets_a_virtual_ip(cluster, gate):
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
    wait_for(cluster)


def test_create_and_join_bring_the_virtual_ip_along(site):
    site.clear()
    first, second = site.begin("db1", "db2")
    assert "no free address in a network of this host" in first.type("matriarch create --vip 192.0.2.1 2>&1", may_fail=True)
    second.type(join_lines(first.type(f"matriarch create --vip {VIP}"))[0])
    until(lambda: streams(first, 1) and "Sync Standby" in first.type("matriarch list"), 30, "the standby streams")
    first.ask("CREATE USER app PASSWORD 'secret'")
    dsn = f"{first.type('matriarch dsn --for app').strip()} user=app password=secret dbname=postgres sslmode=verify-full sslrootcert=/etc/matriarch/main/authority.crt"
    assert answer(second, dsn, "SELECT inet_server_addr()") == VIP
    first.type("matriarch switchover --force")
    until(lambda: answer(first, dsn) == "f", 10, "the address has moved")
