"""`rotate-secrets` after a host was removed, while clients write. That host still runs, and has its files."""
import json
import shlex
import subprocess

import pytest
import yaml
from busy_site import host_without_server
from cluster import AUTHORITY
from manual import join_lines, until
from routers import dsn_of_primary
from ways_in import POOLED, answer, causes, route
from writers import Writer

FILE, KEYS, SERVICE = "/etc/matriarch/main.yml", "/etc/matriarch/main", "matriarch@main"
# It waits for the other side's word on its certificate, which comes after the handshake.
ENTER_STORE = """
import socket, ssl, sys
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
tls.load_cert_chain("/etc/matriarch/main/node.crt", "/etc/matriarch/main/node.key")
link = tls.wrap_socket(socket.create_connection((sys.argv[1], 7400)))
link.settimeout(2)
try:
    print("closed" if link.recv(1) == b"" else "spoken to")
except TimeoutError:
    print("in")
except (ssl.SSLError, ConnectionResetError):
    print("refused")
"""


def secrets_of(host):
    settings = yaml.safe_load(host.read(FILE))
    users = settings["postgresql"]["authentication"].values()
    logins = [settings["restapi"]["authentication"], *users]
    assert not [key for login in logins for key in login if key.endswith("_password")], "a second password is left"
    return {login["username"]: login["password"] for login in logins} | {"authority": host.read(f"{KEYS}/authority.key")}


def login(node, user, password):
    return f"host={node.address} user={user} password={password} dbname=postgres sslmode=require connect_timeout=10"


def ways_in(host, secrets, node):
    """What lets `host` in at `node`, of these secrets and its own certificate."""
    def passes(command):
        return host.type(f"{command} >/dev/null 2>&1 && echo passed", may_fail=True, quiet=True).strip() == "passed"
    ways = {user for user in ("postgres", "replicator", "rewinder") if passes(f"psql -w '{login(node, user, secrets[user])}' -c 'SELECT 1'")}
    status = host.type(f"curl -sk -o /dev/null -w '%{{http_code}}' -u operator:{secrets['operator']} -X POST https://{node.address}:8008/reload", quiet=True)
    store = host.type(f"python3 -c {shlex.quote(ENTER_STORE)} {node.address}", quiet=True).strip()
    assert status in ("202", "401") and store in ("in", "refused")
    return ways | {way for way, is_open in (("api", status == "202"), ("store", store == "in")) if is_open}


def verifies(app, node, authority):
    app.write("/root/tried.crt", authority)
    dsn = f"host={node.name}.example.org user=app password=secret dbname=postgres sslmode=verify-full sslrootcert=/root/tried.crt"
    return app.type(f"psql -w '{dsn}' -Atc 'SELECT 1'", may_fail=True).strip() == "1"


def enters_console(host, node):
    """That of the PgBouncer on app, with the login in that node's file."""
    console = yaml.safe_load(node.read(FILE))["matriarch"]["pgbouncer"]
    return "PgBouncer" in answer(host, f"host=app port=6432 dbname=pgbouncer user={console['username']} password={console['password']}", "SHOW VERSION")


def routers_serve(app):
    return all(answer(app, f"{POOLED} dbname=postgres port={port}") == "f" for port in (6432, 5000))


def await_causes(host, wanted):
    until(lambda: causes(host).keys() == wanted, 90, lambda: f"status names {wanted}:\n{host.type('matriarch status', may_fail=True)}")


@pytest.fixture(scope="module")
def removed(cluster):
    [host] = cluster.site.begin("db4")
    host.type(cluster.type("matriarch invite").strip())
    host.type("matriarch route pgbouncer")
    host.type(f"systemctl disable --now {SERVICE}")
    until(lambda: "Removing db4 drops" in cluster.type("matriarch member remove db4 --dry-run 2>&1", may_fail=True), 60, "db4 counts as lost")
    assert "matriarch rotate-secrets" in cluster.type("matriarch member remove db4 --force 2>&1")
    return host


@pytest.fixture(scope="module")
def app(cluster):
    host = host_without_server(cluster.site, "app")
    for way in "pgbouncer", "haproxy":
        route(host, cluster, way)
    return host


@pytest.fixture(scope="module")
def writer(cluster, app):
    """It verifies the servers by the first authority, and logs in again and again."""
    app.write("/etc/authority.crt", cluster.hosts[0].read(AUTHORITY))
    writer = Writer(app, "renewal", [dsn_of_primary(cluster, "app", "renewal")], PATIENCE_S=10)
    writer.start(cluster.settle())
    writer.wait_for_writes()
    return writer


def test_no_old_password_or_key_lets_the_removed_host_in(cluster, removed, app, writer):
    primary, old = cluster.settle(), secrets_of(removed)
    assert [ways_in(removed, old, node) for node in cluster.hosts] == [{"postgres", "replicator", "rewinder", "api", "store"}] * 3
    pooler_roles = "SELECT string_agg(rolname, ' ') FROM pg_roles WHERE rolname LIKE 'matriarch_pgbouncer_%'"
    assert enters_console(primary, removed) and "db4" in primary.ask(pooler_roles)
    [invitation] = join_lines(cluster.type("matriarch invite"))
    removed.serve("lingering", f"psql '{login(primary, 'postgres', old['postgres'])}' -c 'SELECT pg_sleep(3600)'")
    lingers = f"SELECT count(*) FROM pg_stat_activity WHERE client_addr = '{removed.address}' AND usename = 'postgres'"
    until(lambda: primary.ask(lingers) == "1", 30, "the removed host has a session")

    said = cluster.type("matriarch rotate-secrets 2>&1", "y\n")
    assert "rotate-secrets --finish" in said
    assert cluster.settle() is primary
    writer.wait_for_writes()
    new = secrets_of(primary)
    assert [secrets_of(node) for node in cluster.hosts] == [new] * 3 and not set(new.values()) & set(old.values())
    assert [ways_in(removed, old, node) for node in cluster.hosts] == [set()] * 3
    assert ways_in(primary, new, primary) == {"postgres", "replicator", "rewinder", "api", "store"}
    assert primary.ask(lingers) == "0"
    until(lambda: enters_console(primary, primary), 30, "the console takes the new password")
    assert not enters_console(primary, removed) and primary.ask(pooler_roles) == "matriarch_pgbouncer_app" and routers_serve(app)
    assert removed.address not in cluster.type("matriarch dsn --via pgbouncer") and f"{removed.address}:6432" not in primary.read(FILE)
    assert "Nothing was changed" not in (refusal := app.type(f"{invitation} --dry-run 2>&1; echo code $?")) and "code 1" in refusal and "token" in refusal

    seen = said + primary.type("matriarch store snapshot /root/snapshot >/dev/null && strings /root/snapshot; matriarch events --audit", quiet=True)
    seen += "".join(node.journal() for node in cluster.hosts)
    assert "/service/main/leader" in seen
    assert not [name for name, secret in new.items() if (secret.splitlines()[1] if name == "authority" else secret) in seen]


def test_both_authorities_count_until_the_finish(cluster, removed, app, writer):
    former, both = removed.read(AUTHORITY), cluster.hosts[0].read(AUTHORITY)
    said = cluster.type("matriarch rotate-secrets --finish --force 2>&1; echo code $?")
    assert "code 1" in said and all(f"router {name}:" in said for name in ("app-pgbouncer", "app-haproxy"))
    own_login = "head -1 /etc/matriarch-main-pgbouncer/users"
    earlier = app.type(own_login, quiet=True)
    for way in "pgbouncer", "haproxy":
        route(app, cluster, way)
    assert app.type(own_login, quiet=True) != earlier
    generated = cluster.hosts[0].type("matriarch generate haproxy", quiet=True)
    await_causes(cluster.hosts[0], {"renewal_unfinished"})
    assert all(verifies(app, node, authority) for node in cluster.hosts for authority in (former, both))
    app.write("/etc/authority.crt", both)
    cluster.type("matriarch rotate-secrets --finish --force")
    present = cluster.hosts[0].read(AUTHORITY)
    assert cluster.hosts[0].type("matriarch generate haproxy", quiet=True) != generated  # so that its --reload runs
    assert present.count("BEGIN") == 1 and present != former
    for node in cluster.hosts:
        assert node.read(AUTHORITY) == present
        until(lambda: not verifies(app, node, former), 30, f"{node.name} has lost the former authority's signature")
        assert verifies(app, node, both) and verifies(app, node, present)
    assert "There is nothing to finish" in cluster.type("matriarch rotate-secrets --finish 2>&1")
    before = cluster.settle()
    cluster.type("matriarch switchover --force")
    assert cluster.settle() is not before
    writer.wait_for_writes()
    until(lambda: routers_serve(app), 30, "the routers follow")
    assert answer(app, f"{POOLED} dbname=postgres sslmode=verify-full sslrootcert=/root/tried.crt") == "f"  # the new authority alone
    await_causes(before, set())


def test_it_goes_on_when_its_command_and_its_driver_are_killed(cluster, writer):
    first = cluster.hosts[0]
    old, killed_at = secrets_of(first), []
    command = subprocess.Popen(first.shell("echo $$ > /run/command.pid; exec matriarch rotate-secrets --force"), stdout=subprocess.DEVNULL)

    def operation():
        return json.loads(first.type("matriarch operation --json", quiet=True))["operation"] or {}

    def has_reached(sentence):
        now = operation()
        assert now.get("state") != "ended" or not killed_at, now
        return now.get("state") == "running" and sentence in now["steps"][now["step"] - 1] and now
    for sentence in "change the REST API password", "CA":
        now = until(lambda: has_reached(sentence), 120, sentence, every_s=0.02)
        driver = next(host for host in cluster.hosts if host.name == now["driver"])
        driver.type("kill -KILL $(pgrep -f '^/usr/bin/matriarch agent ')")
        if not killed_at:
            first.type("kill -KILL $(cat /run/command.pid)")
        killed_at.append(now["text"])
    assert command.wait(30) != 0
    assert "Success" in first.type("matriarch operation follow 2>&1")
    new = secrets_of(first)
    assert [secrets_of(node) for node in cluster.hosts] == [new] * 3 and not set(new.values()) & set(old.values())
    writer.wait_for_writes()


def test_a_witness_that_came_before_is_waited_for(cluster, app, writer):
    """It joins while two authorities count, and then a third one comes."""
    [witness] = cluster.site.begin("db5")
    witness.type(f"{cluster.type('matriarch invite').strip()} --witness")
    until(lambda: "db5" in cluster.type("matriarch store status"), 60, "the witness is a member of the store")
    assert "the store on db5" in cluster.type("matriarch rotate-secrets --force 2>&1")
    assert "the store on db5" in (said := cluster.type("matriarch rotate-secrets --finish --force 2>&1; echo code $?")) and "code 1" in said
    witness.type("matriarch leave --force")
    witness.type(f"{cluster.type('matriarch invite').strip()} --witness")
    until(lambda: "db5" in cluster.type("matriarch store status"), 60, "the witness is a member again")
    app.write("/etc/authority.crt", cluster.hosts[0].read(AUTHORITY))
    for way in "pgbouncer", "haproxy":
        route(app, cluster, way)
    cluster.type("matriarch rotate-secrets --finish --force")
    assert routers_serve(app)
    assert witness.read(AUTHORITY) == cluster.hosts[0].read(AUTHORITY)
    await_causes(cluster.settle(), set())
    writer.wait_for_writes()
    witness.type("matriarch leave --force")  # or it would hold up the next renewal


def test_no_confirmed_row_is_lost(cluster, writer, record_property):
    writer.stop()
    primary = cluster.settle()
    writer.check(primary)
    record_property("confirmed rows through three renewals", len(writer.confirmed()))


def test_a_router_that_is_cut_off_loses_its_role(cluster, app):
    cluster.type("matriarch rotate-secrets --force")
    cluster.type("matriarch rotate-secrets --finish --force --without app-pgbouncer --without app-haproxy")
    assert cluster.settle().ask("SELECT count(*) FROM pg_roles WHERE rolname = 'matriarch_pgbouncer_app'") == "0"
    assert json.loads(cluster.type("matriarch route --json"))["ways_in"] == []
