"""Who gets in through the routers of `route` and `generate`, and what a new client sees there. `./check --full pgbouncers` runs it with other versions."""
import json
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

import psycopg2
import pytest
from herd import network, system
from herd.bare_login import SASL, BareLogin
from herd.cluster import Herd
from herd.marks import needs_root
from herd.router_host import API_LOGIN, RouterHost
from herd.routers import Haproxy, Pgbouncer, two_ports
from herd.sql import execute

pytestmark = needs_root


def version_of(program):
    return tuple(map(int, re.search(r"(\d+)\.(\d+)\.?(\d*)", system.output(program, "--version")).groups()[:2]))


@pytest.fixture(scope="module")
def herd(build):
    """Its server has no TLS."""
    with Herd(build, size=1, scope="access", networked=True, dynamic={"ttl": 30, "matriarch": {"protect_commits": True}}) as cluster:
        node = cluster.nodes[0]
        node.extra = {"restapi": {"authentication": API_LOGIN}, "postgresql": {"use_unix_socket": True}}
        cluster.start(90)
        node.query("CREATE USER shop PASSWORD 'secret'")
        yield cluster


@pytest.fixture(scope="module")
def host(herd):
    with RouterHost(herd) as running:
        running.pools = {pool: herd.ports.take() for pool in ("session", "transaction")}
        system.stdout_of(running.route("pgbouncer", "--port", running.pools["session"]))
        system.stdout_of(running.route("pgbouncer", "--pool", "transaction", "--port", running.pools["transaction"], "--risk-partial-pipelines"))
        yield running


def elsewhere(herd, work):
    """On the node's host. A router admits its own host whatever pg_hba says."""
    with ThreadPoolExecutor(1, initializer=network.enter, initargs=(herd.nodes[0].place.namespace,)) as thread:
        return thread.submit(work).result()


def begin_login(herd, port, user):
    return BareLogin(elsewhere(herd, lambda: socket.create_connection((f"{herd.network.prefix}.254", port), 60)), user, "postgres")


def connect(herd, port, address=None):
    return elsewhere(herd, lambda: psycopg2.connect(host=address or f"{herd.network.prefix}.254", port=port, user="shop", password="secret",
                                                    dbname="postgres", connect_timeout=20))


def ask(herd, port, statement="SELECT 1"):
    """A new client's first value. None: it is refused."""
    try:
        with closing(connect(herd, port)) as session:
            return execute(session, statement)[0][0]
    except psycopg2.OperationalError:
        return None


def until(host, condition, what):
    return system.wait_until(condition, 40, lambda: f"{what}:\n{host.journal.read_text()[-3000:]}", every_s=0.2)


@contextmanager
def hba_line(herd, line):
    herd.do("hba", "add", "--force", "--allow-lock-out", "--first", line)
    try:
        yield
    finally:
        herd.do("hba", "remove", "--force", line)


@contextmanager
def parameter(herd, name, value):
    herd.nodes[0].query(f"ALTER SYSTEM SET {name} = '{value}'", "SELECT pg_reload_conf()")
    try:
        yield
    finally:
        herd.nodes[0].query(f"ALTER SYSTEM RESET {name}", "SELECT pg_reload_conf()")


def promise(herd):
    return next(one for one in herd.report()["promises"] if one["name"] == "ways_in")


def test_a_refused_user_gets_in_with_no_password_and_not_by_a_login_that_began_earlier(herd, host):
    port = host.pools["session"]
    herd.nodes[0].query("CREATE USER leaver PASSWORD 'secret'")
    until(host, lambda: begin_login(herd, port, "leaver").is_accepted_with("secret"), "the user gets in")
    earlier = begin_login(herd, port, "leaver")
    assert earlier.method == SASL
    herd.nodes[0].query("ALTER USER leaver REPLICATION")
    until(host, lambda: not begin_login(herd, port, "leaver").is_accepted_with("secret"), "the user is refused")
    assert not begin_login(herd, port, "leaver").is_accepted_with("")
    assert not earlier.is_accepted_with("")
    assert not begin_login(herd, port, "pgbouncer").is_accepted_with(""), "PgBouncer's built-in user has no password either"


def test_a_scram_line_still_refuses_an_md5_hash(herd, host):
    port = host.pools["session"]
    herd.nodes[0].query("SET password_encryption = md5; CREATE USER old PASSWORD 'secret'")
    with hba_line(herd, f"host all old {host.address}/32 md5"):
        with hba_line(herd, f"host all old {herd.nodes[0].host}/32 md5"):
            until(host, lambda: begin_login(herd, port, "old").is_accepted_with("secret"), "an md5 line admits it")
        until(host, lambda: not begin_login(herd, port, "old").is_accepted_with("secret"), "a scram-sha-256 line does not")


def test_a_line_with_a_warning_does_not_stop_pgbouncer_from_following_pg_hba(herd, host):
    port = host.pools["session"]
    with hba_line(herd, "hostssl reports all 192.0.2.0/24 scram-sha-256"), hba_line(herd, f"host all shop {herd.nodes[0].host}/32 reject"):
        until(host, lambda: ask(herd, port) is None, "the host is kept out")
    until(host, lambda: ask(herd, port), "it gets in again")


def test_each_client_of_the_session_pool_has_a_server_process_of_its_own(herd, host):
    port = host.pools["session"]
    assert len({ask(herd, port, "SELECT pg_backend_pid()") for _ in range(10)}) == 10
    seeded = ask(herd, port, "SELECT random() FROM setseed(0.5)")
    assert ask(herd, port, "SELECT 1 FROM setseed(0.5)") == 1
    assert ask(herd, port, "SELECT random()") not in (seeded, None)


@pytest.mark.parametrize("name, value", [("TimeZone", "Asia/Tokyo"), ("default_transaction_read_only", "on"), ("IntervalStyle", "iso_8601")])
def test_a_new_client_sees_the_present_settings_of_the_server(herd, host, name, value):
    def seen(port, address=None):
        try:
            with closing(connect(herd, port, address)) as session:
                return session.get_parameter_status(name), execute(session, f"SHOW {name}")
        except psycopg2.OperationalError as error:
            return error

    def pools_agree():
        return all(seen(port) == seen(node.postgres_port, node.host) for port in host.pools.values())
    node = herd.nodes[0]
    until(host, pools_agree, "at first")
    with parameter(herd, name, value):
        until(host, lambda: node.query(f"SHOW {name}") == [(value,)], "the server has reloaded")
        until(host, pools_agree, "after the change")
    until(host, pools_agree, "after it was taken back")


def test_status_relies_on_a_login_and_on_the_pg_hba_that_is_in_force(herd, host):
    node = herd.nodes[0]
    until(host, lambda: promise(herd)["state"] == "kept", "the routers work")
    (node.data / "pg_hba.conf").touch()
    until(host, lambda: "has changed since the last reload" in json.dumps(promise(herd)), "status claims nothing")
    assert "has changed since the last reload" in host.route("haproxy", "--port", two_ports(herd.ports)).stderr
    node.query("SELECT pg_reload_conf()")
    until(host, lambda: promise(herd)["state"] == "kept", "the routers work again")


def test_route_haproxy_sees_trust_in_the_files_that_pg_hba_names(herd, host):
    named = herd.nodes[0].data / "jobs.conf"
    if version_of(system.POSTGRES_BIN / "postgres") >= (16, 0):
        named.write_text(f"host all postgres {host.address}/32 trust\n")
        line = f"include {named}"
    else:
        named.write_text("postgres\n")
        line = f"host all @{named} {host.address}/32 trust"
    with hba_line(herd, line):
        until(host, lambda: f"host all postgres {host.address}/32 trust" in host.route("haproxy", "--dry-run", "--port", two_ports(herd.ports)).stderr,
              "it is refused")


def test_doctor_names_the_faults_that_the_package_has_not_fixed(herd, host):
    def named():
        return [one["text"] for one in json.loads(herd.ctl("doctor", "--json").stdout)["because"] if one["code"] == "pgbouncer_version"]
    texts = until(host, named, "doctor names a version")
    assert any(f":{host.pools['transaction']}," in text and "runs the package" in text and "CVE-2026-145683" in text for text in texts)
    assert not any(avoided in text for text in texts for avoided in ("CVE-2026-6664", "CVE-2026-6668", "CVE-2026-145680", "CVE-2026-145687"))


def test_only_a_new_transaction_pool_needs_a_version_that_keeps_pipelines_whole(herd, host):
    words = ("pgbouncer", "--pool", "transaction", "--port", host.pools["transaction"])
    assert "Nothing to change" in system.stdout_of(host.route(*words))
    system.stdout_of(host.matriarch("route", "pgbouncer", "--pool", "transaction", "--remove"))
    done = host.route(*words)
    assert (done.returncode == 0) == (version_of(system.PGBOUNCER) >= (1, 21)), done.stderr
    if done.returncode != 0:
        assert "from Debian 13" in done.stderr and ask(herd, host.pools["transaction"]) is None
        system.stdout_of(host.route(*words, "--risk-partial-pipelines"))


def test_generated_routers_do_not_undo_a_reject(herd, host):
    rejected = herd.nodes[0].host
    with Haproxy(herd) as way:
        until(host, lambda: ask(herd, way.port), "the host gets in at first")
        way.follow(*way.words, "--reload", f"kill -USR2 {way.main.pid}")
        with hba_line(herd, f"host all all {rejected}/32 reject"):
            until(host, lambda: ask(herd, way.port) is None, "HAProxy keeps it out")
            for refusal in (host.matriarch("generate", "pgbouncer"), system.run(Pgbouncer(herd).command())):  # with credentials, and without
                assert refusal.returncode == 1 and f"from {rejected}/32" in refusal.stderr
            assert f"src {rejected}/32" in system.stdout_of(host.matriarch("generate", "haproxy"))
        until(host, lambda: ask(herd, way.port), "it gets in again")


def test_a_generated_pgbouncer_follows_the_shared_settings(herd, host):
    with Pgbouncer(herd) as way:
        def zone():
            with closing(psycopg2.connect(way.dsn(), connect_timeout=20)) as session:
                return execute(session, "SHOW TimeZone")
        assert zone() != [("Asia/Tokyo",)]
        herd.do("edit-config", "--force", "-p", "timezone=Asia/Tokyo")
        until(host, lambda: zone() == [("Asia/Tokyo",)], "a new client has it")


def test_pgbouncer_tells_new_clients_whether_its_server_is_a_standby(herd, host):
    if version_of(system.POSTGRES_BIN / "postgres") < (14, 0):
        pytest.skip("PostgreSQL 13 does not report in_hot_standby")

    def all_say(value):
        try:
            sessions = [connect(herd, port) for port in host.pools.values()] + [psycopg2.connect(way.dsn(), connect_timeout=20)]
        except psycopg2.OperationalError:
            return False
        said = {session.get_parameter_status("in_hot_standby") for session in sessions}
        for session in sessions:
            session.close()
        return said == {value}
    with Pgbouncer(herd) as way:
        until(host, lambda: all_say("off"), "at first")
        herd.configure(**{"standby_cluster.restore_command": "/bin/false"})
        until(host, lambda: all_say("on"), "in a standby cluster")
        herd.configure(standby_cluster="")
        until(host, lambda: all_say("off"), "after its promotion")
