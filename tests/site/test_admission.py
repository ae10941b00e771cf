"""Who is kept out at the server is kept out at the routers of `matriarch route`. In this order."""
import contextlib

import pytest
from manual import until
from ways_in import answer, causes, hba, route, wait_for

SERVER, POOLER, PROXY = "host=db1,db2,db3 target_session_attrs=primary", "host=app port=6432", "host=app port=5000"
EVERYBODY = "hostssl all all all scram-sha-256"


@pytest.fixture(scope="module")
def gate(cluster):
    [host] = cluster.site.begin("app")
    for program in ("pgbouncer", "haproxy"):
        route(host, cluster, program)
    cluster.settle().ask("CREATE ROLE staff; CREATE ROLE clerks IN ROLE staff; CREATE USER bob PASSWORD 'secret' IN ROLE clerks")
    return host


@pytest.fixture(scope="module")
def client(cluster, gate):
    [host] = cluster.site.begin("warehouse")
    return host


@contextlib.contextmanager
def first_line(cluster, line, options=""):
    try:
        yield hba(cluster, f"add --first {options} '{line}'")
    finally:
        hba(cluster, f"remove --allow-lock-out '{line}'")


def gets_in_by(host, ways, user="app", database="postgres"):
    def open_ways():
        return [way for way in (SERVER, POOLER, PROXY) if answer(host, f"{way} user={user} password=secret dbname={database} connect_timeout=5") == "f"]
    until(lambda: open_ways() == ways, 20, open_ways)


@pytest.mark.parametrize("address", ["10.0.0.21/32", "10.0.0.21/31", "10.0.0.21 255.255.255.255", "warehouse.example.org"])
def test_a_rejected_host_gets_in_nowhere(cluster, gate, client, address):
    gets_in_by(client, [SERVER, POOLER, PROXY])
    with first_line(cluster, f"host all all {address} reject", "--allow-lock-out"):
        gets_in_by(client, [])
        assert answer(client, "host=app port=5001 user=app password=secret dbname=postgres") not in "tf"
        if "/31" not in address:  # that has the router too
            gets_in_by(gate, [SERVER, POOLER, PROXY])
            wait_for(cluster)


def test_pgbouncer_follows_a_group_and_haproxy_is_a_risk(cluster, gate, client):
    with first_line(cluster, "host all +staff 10.0.0.21/32 reject") as said:
        assert "would not be enforced by HAProxy" in said and "enforced by PgBouncer" not in said
        gets_in_by(client, [PROXY], "bob")
        gets_in_by(client, [SERVER, POOLER, PROXY])
        wait_for(cluster, "router_bypasses_hba")
        cluster.settle().ask("GRANT clerks TO app")
        gets_in_by(client, [PROXY])
        cluster.settle().ask("REVOKE clerks FROM app")
        route(gate, cluster, "haproxy --remove")
        assert "the user +staff" in route(gate, cluster, "haproxy 2>&1", may_fail=True)
        gets_in_by(client, [], "bob")
        route(gate, cluster, "haproxy --risk-bypassing-hba")
        wait_for(cluster)


def test_pgbouncer_follows_samerole_and_asks_for_no_less_than_the_server(cluster, gate, client):
    cluster.settle().ask("CREATE DATABASE staff")
    with first_line(cluster, "host samerole all 10.0.0.21/32 reject"):
        gets_in_by(client, [PROXY], "bob", "staff")
        gets_in_by(client, [SERVER, POOLER, PROXY], "app", "staff")
    with first_line(cluster, "host all bob 10.0.0.21/32 ident"):
        gets_in_by(client, [PROXY], "bob")


def test_pgbouncer_goes_by_what_the_server_has_loaded_and_not_by_its_disk(cluster, gate, client):
    for node in cluster.hosts:
        node.type("echo bob > /etc/banned")
    with first_line(cluster, "host all @/etc/banned,+strangers 10.0.0.21/32 reject"):
        primary = cluster.settle()
        gets_in_by(client, [PROXY], "bob")
        primary.type("echo nobody > /etc/banned; sleep 7")
        gets_in_by(client, [PROXY], "bob")
        primary.type("mv /etc/banned /etc/away; sleep 7")
        primary.ask("CREATE ROLE strangers ROLE app")
        gets_in_by(client, [PROXY])
        primary.ask("DROP ROLE strangers")
        primary.type("mv /etc/away /etc/banned")


def test_a_keyword_in_quotes_lets_nobody_else_in(cluster, gate, client):
    cluster.settle().ask('CREATE DATABASE "sameuser"')
    with first_line(cluster, 'host "sameuser" bob 10.0.0.21/32 reject'):
        gets_in_by(client, [PROXY], "bob", "sameuser")
    with first_line(cluster, "host staff all 10.0.0.21/32 reject"), first_line(cluster, 'hostssl staff "all" 10.0.0.21/32 scram-sha-256'):
        gets_in_by(client, [PROXY], "bob", "staff")


def test_addresses_that_no_router_can_know_are_refused_and_then_keep_all_out(cluster, gate, client):
    line = "host all all .elsewhere.example reject"
    assert "would lock out the clients of PgBouncer" in hba(cluster, f"add --first '{line}'", may_fail=True)
    with first_line(cluster, line, "--allow-lock-out"):
        gets_in_by(client, [SERVER])
        until(lambda: "router_shut_out" in causes(cluster), 20, lambda: causes(cluster))


def test_only_whom_pg_hba_admits_and_whom_the_operator_names(cluster, gate, client):
    hba(cluster, "add 'hostssl all all 10.0.0.0/29 scram-sha-256'")
    hba(cluster, f"add 'hostssl all all {gate.address}/32 scram-sha-256'")
    hba(cluster, f"remove '{EVERYBODY}'")
    gets_in_by(client, [])
    for program in ("pgbouncer", "haproxy"):
        route(gate, cluster, f"{program} --clients 10.0.0.16/28")
    gets_in_by(client, [POOLER, PROXY])
    wait_for(cluster)
    with first_line(cluster, "host all all 10.0.0.21/32 reject"):
        gets_in_by(client, [])
    hba(cluster, f"add '{EVERYBODY}'")


def test_a_router_for_localhost_serves_no_other_host(cluster, gate, client):
    for program in ("pgbouncer", "haproxy"):
        assert "host=127.0.0.1" in route(gate, cluster, f"{program} --listen localhost --clients none")
    gets_in_by(client, [SERVER])
    cluster.type("matriarch switchover --force")
    until(lambda: [answer(gate, f"host=localhost port={port} user=app password=secret dbname=postgres") for port in (6432, 5000)] == ["f", "f"], 20, "it serves")
    assert "clients_held" in cluster.type("matriarch events")
    wait_for(cluster)
    assert "unknown" not in cluster.type("matriarch status")


def test_a_wrong_login_leaves_no_router(cluster, gate):
    route(gate, cluster, "haproxy --remove")
    assert "401" in gate.type("PATRONI_CTL_CACERT=/root/authority.crt PATRONI_CTL_USERNAME=operator PATRONI_CTL_PASSWORD=wrong "
                              "matriarch -d https://db1:8008 route haproxy 2>&1", may_fail=True)
    assert "haproxy" not in gate.type("ls /etc/systemd/system")
