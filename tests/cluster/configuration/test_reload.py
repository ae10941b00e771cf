"""Every key that says "reload" is changed in the file of a running node, and seen in force. A key that no test covers fails the first one."""
import base64
import json
import re
import signal
import socket
import ssl
from contextlib import closing, contextmanager

import psycopg2
import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from herd import system, web
from herd.authority import Authority, publish
from herd.by_hand import psql, send
from herd.cluster import Herd
from herd.etcd import in_base64
from herd.marks import needs_root
from herd.node import PASSWORDS
from herd.reloading import Spy, change, keys_that_say_reload, own_bin_dir, reload, see
from herd.routers import Pgbouncer
from herd.stores import GuardedConsul, GuardedEtcd
from herd.watchdog import StandInDevice
from herd.witness import StoreHerd

COVERED = {"log.traceback_level"}  # the table says that it changes nothing
COVERED |= {f"postgresql.authentication.{user}.next_password" for user in ("superuser", "replication", "rewind")}  # test_logins.py
COVERED |= {"matriarch.failover.fence_command", "matriarch.failover.fence_timeout"}  # test_takeover.py
LIBPQ = {"sslmode": "disable", "sslcert": "/new.crt", "sslkey": "/new.key", "sslpassword": "of-the-key", "sslrootcert": "/root.crt", "sslcrl": "/new.crl",
         "sslcrldir": "/lists", "gssencmode": "disable", "channel_binding": "disable", "sslnegotiation": "postgres"}
LOGIN = " ".join(("username", "password", *LIBPQ))


def covers(section, names=""):
    COVERED.update([f"{section}.{name}" for name in names.split()] or [section])
    return pytest.mark.long


covers("next_store")  # test_store_move.py
covers("embedded", "secret second_secret")  # test_rotate_secrets.py
covers("etcd", "username password")  # test_etcd_api_2.py
# The file is PostgreSQL 19's. test_versions.py changes the first two in the dynamic configuration, not in a node's file.
UNTESTED = {f"postgresql.pg_hosts{role}" for role in ("", "_primary", "_replica", "_standby_leader")}


@pytest.mark.smoke
def test_every_key_that_says_reload_has_a_test():
    assert keys_that_say_reload() == COVERED | UNTESTED


@contextmanager
def running(build, size, dynamic=None, **options):
    with Herd(build, size=size, scope="reload", fsync="off", dynamic={"ttl": 12, "loop_wait": 1, "retry_timeout": 4} | (dynamic or {}), **options) as herd:
        own_bin_dir(herd)
        for node in herd.nodes:
            node.prefix += ["env", f"HOME={node.directory}"]  # libpq looks for certificates there
            change(node, "embedded", two_voters_without_witness=size == 2)
            change(node, "matriarch", run_dir=str(node.directory / "run"))
            change(node, "postgresql", pg_hba=["local all,replication all trust", "host all,replication all all scram-sha-256"])
            change(node, "postgresql.parameters", log_connections="on")
        herd.start(120)
        yield herd


@pytest.fixture
def node(build):
    with running(build, 1) as herd:
        yield herd.nodes[0]


@pytest.fixture
def pair(build):
    """The primary and its standby."""
    with running(build, 2, {"primary_start_timeout": 0, "matriarch": {"failover": {"backoff_after": 0}}}) as herd:
        yield herd.leader(), herd.replicas()[0]


def ask(node, method="DELETE", path="/restart", scheme="http", **options):
    """By default a change that changes nothing: 404 for who is let in."""
    return send(node, method, path, timeout=20, scheme=scheme, **options)


def answers(node, status, *request, **options):
    see(node, lambda: ask(node, *request, **options).status_code == status)


def command(node, name, *words):
    return node.herd.expect(0, name, node.herd.scope, *words, "--force", node=node)


def says(node, pattern, file=None):
    see(node, lambda: re.search(pattern, (file or node.log).read_text()))


def test_what_cannot_come_into_force_is_said_at_the_reload(node):
    agent = node.agent()[0]
    change(node, "matriarch.vip", address="127.0.0.100/8", interface="nothing7")
    change(node, "log", dir=str(node.file / "below"))
    said = command(node, "reload").stderr
    for words in ("matriarch.vip.address has changed", "no interface nothing7", "AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW",
                  "could not apply the new log settings"):
        assert words in said
    assert "applied a reload only partially" in node.herd.ctl("status").stdout
    assert node.is_leader() and agent in node.agent()


def test_the_server_does_not_get_the_language_of_the_service(build):
    with Herd(build, size=1, scope="language", fsync="off") as herd:
        [node] = herd.nodes
        node.prefix += ["env", "LANGUAGE=es_ES:es", "OF_THE_SITE=kept"]
        herd.start(120)
        variables = psql(node, "CREATE TABLE variables (line text)", "COPY variables FROM PROGRAM 'env | grep -e ^LANGUAGE= -e ^OF_THE_SITE='",
                         "SELECT array_agg(line) FROM variables")
        assert variables == ["OF_THE_SITE=kept"]


# ---- the agent itself ----

@covers("log", "type level format dateformat dir static_fields file_num file_size mode deduplicate_heartbeat_logs")
def test_log(node):
    reload(node, "log", format="<%(asctime)s> %(levelname)s %(message)s", dateformat="year %Y", level="DEBUG", deduplicate_heartbeat_logs=False)
    assert node.is_leader()
    says(node, r"<year \d{4}> DEBUG API")
    says(node, r"(?s)(> INFO no action.*){3}")
    file, store = node.directory / "patroni.log", node.store()
    reload(node, "log", type="json", format=["message"], static_fields={"site": "east"}, dir=str(node.directory), mode=0o604)
    assert json.loads(file.read_text().splitlines()[0])["site"] == "east"
    for log in (file, node.directory / "matriarch-store.log"):
        see(node, lambda: log.stat().st_mode & 0o777 == 0o604)
    assert node.store() == store
    change(node, "log", file_size=300, file_num=7)
    command(node, "reload")
    see(node, lambda: node.is_leader() and (node.directory / "patroni.log.7").exists())


def test_log_of_a_witness(build):
    with StoreHerd(build) as herd:
        herd.start()
        witness = herd.stores[0]
        change(witness, "log", dir=str(witness.directory))
        witness.process.send_signal(signal.SIGHUP)
        see(witness, (witness.directory / "matriarch-store.log").exists)
        witness.process.terminate()
        assert witness.process.wait(30) == 0


@covers("restapi", "listen connect_address http_extra_headers server_tokens")
@covers("postgresql", "connect_address proxy_address")
def test_addresses_and_headers(node):
    server = ask(node).headers["Server"]
    node.rest_port = node.herd.ports.take()
    address = f"127.0.0.1:{node.rest_port}"
    reload(node, "restapi", listen=address, connect_address=address, http_extra_headers={"X-Site": "east"}, server_tokens="productonly")
    see(node, lambda: ask(node).headers["X-Site"] == "east")
    assert ask(node).headers["Server"] != server
    says(node, address, node.directory / "run.json")
    reload(node, "postgresql", connect_address=f"localhost:{node.postgres_port}", proxy_address="pool:6432")
    see(node, lambda: all(text in member_key(node) for text in (address, "//localhost:", "//pool:6432")))


def member_key(node):
    found = web.post(f"http://127.0.0.1:{node.store_port}/v3/kv/range", {"key": in_base64(f"/service/{node.herd.scope}/members/{node.name}")}, 10)
    return base64.b64decode(found["kvs"][0]["value"]).decode()


@covers("restapi", "allowlist allowlist_include_members authentication.username authentication.password authentication.second_password")
@covers("ctl.authentication", "username password")
@covers("matriarch", "users lock_commands")
def test_who_may_change_something(node):
    reload(node, "matriarch", lock_commands=True)
    see(node, lambda: "lock_commands" in node.get("/matriarch/status")[1])
    assert ask(node, "PATCH", "/config", json={"postgresql": {"pre_promote": "true"}}).status_code == 400
    reload(node, "restapi", allowlist=["127.0.0.9"])
    answers(node, 403)
    reload(node, "restapi", allowlist_include_members=True)
    answers(node, 404)
    reload(node, "restapi.authentication", username="nodes", password="new")
    answers(node, 401)
    answers(node, 404, auth=("nodes", "new"))
    answers(node, 401, auth=("nodes", "newer"))
    reload(node, "restapi.authentication", second_password="newer")
    answers(node, 404, auth=("nodes", "newer"))
    answers(node, 404, auth=("nodes", "new"))
    digest = node.herd.ctl("hash-password", input="hers\n").stdout.strip()
    reload(node, "matriarch.users.anna", role="operator", password=digest)
    reload(node, "ctl.authentication", username="anna", password="hers")
    answers(node, 200, "POST", "/matriarch/commands", auth=("nodes", "new"), json={"command": "reload", "member": node.name})
    says(node, '"POST /reload".*"user":"anna","status":202')


@covers("matriarch", "insecure_api")
@needs_root
def test_other_hosts(build):
    with running(build, 1, networked=True, capabilities=("net_admin", "net_raw")) as herd:
        node = herd.nodes[0]
        change(node, "matriarch.vip", address=f"{herd.network.prefix}.100/24", interface="eth0")
        said = command(node, "reload").stderr
        assert "has changed" in said and "would fail" not in said
        answers(node, 404)
        reload(node, "matriarch", insecure_api=None)
        answers(node, 403)


def locked_pair(authority, name):
    """A certificate, and its key in another file with a password."""
    def part(ending, *words):
        return publish(authority.directory / (name + ending), system.run(["openssl", *words, "-in", both], check=True).stdout.encode())
    both = authority.issue(name, user=name)
    return {"certfile": part(".crt", "x509"), "keyfile": part(".key", "pkey", "-aes128", "-passout", f"pass:{name}"), "keyfile_password": name}


@covers("restapi", "certfile keyfile keyfile_password cafile ciphers verify_client https_extra_headers")
@covers("ctl", "insecure cacert certfile keyfile keyfile_password")
@covers("matriarch", "authority_keyfile")
def test_tls_of_the_api(node):
    def reaches_itself():
        return ask(node, "POST", "/matriarch/commands", json={"command": "reload", "member": node.name}, **tls).json()["ok"]

    servers, clients, cipher = Authority(node.herd.work), Authority(node.herd.work, "clients"), "ECDHE-ECDSA-AES128-GCM-SHA256"
    tls = {"scheme": "https", "verify": servers.file}
    reload(node, "restapi", **locked_pair(servers, "server"), ciphers=cipher, https_extra_headers={"X-Safe": "yes"})
    see(node, lambda: ask(node, **tls).headers["X-Safe"] == "yes" and "https://" in member_key(node))
    context = ssl.create_default_context(cafile=servers.file)
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    with context.wrap_socket(socket.create_connection((node.host, node.rest_port)), server_hostname=node.host) as line:
        assert line.cipher()[0] == cipher
    assert not reaches_itself()
    reload(node, "ctl", insecure=True)
    assert reaches_itself()
    reload(node, "restapi", cafile=clients.file, verify_client="optional")
    answers(node, 403, **tls)
    tls["cert"] = clients.issue("test")
    assert not reaches_itself()
    reload(node, "ctl", insecure=False, cacert=servers.file, **locked_pair(clients, "client"))
    assert reaches_itself()
    assert not ask(node, "POST", "/matriarch/invitations", **tls).ok
    reload(node, "matriarch", authority_keyfile=publish(node.herd.work / "signs.key", clients.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())))
    see(node, lambda: ask(node, "POST", "/matriarch/invitations", **tls).ok)


@covers("watchdog", "mode device safety_margin driver")
def test_watchdog(node):
    first = StandInDevice(node)
    first.path = first.path.rename(node.directory / "first")
    second = StandInDevice(node)
    for device in (first, second):
        device.start()
    try:
        reload(node, "watchdog", mode="required", driver="testing", device=str(first.path), safety_margin=4)
        see(node, lambda: first.timeout_s == 8)
        reload(node, "watchdog", safety_margin=3)
        see(node, lambda: first.timeout_s == 9)
        reload(node, "watchdog", device=str(second.path))
        see(node, lambda: second.is_armed and not first.is_armed)
        reload(node, "watchdog", mode="off")
        see(node, lambda: not second.is_armed)
        assert node.is_leader()
    finally:
        for device in (first, second):
            device.stopping.set()


@covers("etcd3", "username password")
@covers("postgresql.bin_name", "initdb")
def test_etcd(build):
    with GuardedEtcd(build, size=1) as herd:
        node = herd.nodes[0]
        herd.admit_nodes()
        own_bin_dir(herd)
        change(node, "etcd3", username="former", password="former")
        node.start()
        says(node, "authentication failed")
        initdb = Spy.before(node, "initdb")
        reload(node, "etcd3", username="pg", password=herd.password)
        herd.wait_healthy(90)
        assert "--data-checksums" in initdb.calls()


@covers("consul", "token register_service service_tags")
def test_consul(build):
    with GuardedConsul(build, size=1) as herd:
        node = herd.nodes[0]
        change(node, "consul", register_service=False)
        herd.start()
        herd.replace_password()
        reload(node, "consul", token=herd.password, register_service=True)
        see(node, herd.primaries_in_catalogue)
        reload(node, "consul", service_tags=["east"])
        see(node, lambda: "east" in json.dumps(herd.consul.get(f"catalog/service/{herd.scope}")))
        reload(node, "consul", register_service=False)
        see(node, lambda: herd.consul.get(f"catalog/service/{herd.scope}") == [])


@covers("tags")
@covers("matriarch.health", "command command_timeout")
def test_health_command(node):
    slow = Spy(node, "health", "sleep 2; exit 1")
    reload(node, "matriarch.health", command=str(slow.path))
    see(node, lambda: "exited with code 1" in node.herd.ctl("status").stdout)
    reload(node, "matriarch.health", command_timeout="1s")
    see(node, lambda: "health command, which timed out" in node.herd.ctl("status").stdout)


@covers("tags", "nofailover nosync clonefrom noloadbalance nostream failover_priority sync_priority replicatefrom")
def test_tags(build):
    """The other members decide by the tags that they see."""
    with running(build, 3) as herd:
        leader, (node, other) = herd.leader(), herd.replicas()
        for tags in ({"failover_priority": 7, "sync_priority": 8, "site": "east"}, dict.fromkeys(("nofailover", "nosync", "clonefrom", "noloadbalance"), True)):
            reload(node, "tags", **dict.fromkeys(node.settings().get("tags", ())) | tags)
            see(node, lambda: any(tags.items() <= member.get("tags", {}).items() for member in leader.members()))
        answers(node, 503, "GET", "/replica")
        reload(node, "tags", replicatefrom=other.name)
        see(node, lambda: other.query("SELECT application_name FROM pg_stat_replication") == [(node.name,)])
        reload(node, "tags", nostream=True)
        see(node, lambda: node.query("SHOW primary_conninfo") == [("",)])


@covers("matriarch.pgbouncer", "hosts username password sslmode sslrootcert pause_timeout resume_timeout")
def test_pgbouncer(pair):
    leader, standby = pair
    authority = Authority(leader.herd.work)
    pem = authority.issue("pooler")
    settings = f"pool_mode = transaction\nadmin_users = postgres\nclient_tls_sslmode = require\nclient_tls_cert_file = {pem}\nclient_tls_key_file = {pem}\n"
    way = Pgbouncer(leader.herd, settings)
    way.options = ("--database", "postgres")  # one of `*` is listed only while it has clients
    with way:
        login = {"hosts": [f"127.0.0.1:{way.port}"], "username": "postgres", "password": PASSWORDS["superuser"], "sslrootcert": authority.file}
        reload(leader, "matriarch.pgbouncer", **login, sslmode="verify-ca", pause_timeout="5s", resume_timeout="1s")
        reload(standby, "matriarch.pgbouncer", **login, sslmode="disable")
        way.processes[-1].kill()  # nobody follows the file, and a transaction lasts: both times run out
        with closing(psycopg2.connect(way.dsn(), connect_timeout=20)) as lasting:
            lasting.cursor().execute("SELECT 1")
            command(leader, "switchover")
        held = see(leader, lambda: re.search(r'"held_ms": ?(\d+)', leader.get("/matriarch/events")[1]))
        assert 6000 <= int(held[1]) < 12000
        leader.herd.wait_healthy()
        command(standby, "switchover")
        see(standby, lambda: "SSL required" in standby.get("/matriarch/events")[1])


# ---- PostgreSQL ----

def see_access_files(node, ending):
    hba, name = node.settings()["postgresql"]["pg_hba"], f"marked{ending}"
    reload(node, "postgresql", **{f"pg_hba{ending}": [f"host {name} all all reject", *hba], f"pg_ident{ending}": [f"{name} root postgres"]})
    see(node, lambda: "pg_hba.conf rejects" in system.run([system.POSTGRES_BIN / "psql", f"{node.dsn()} dbname={name}", "-c", ""]).stderr)
    says(node, f"{name} root", node.data / "pg_ident.conf")


@covers("postgresql", "pg_hba pg_hba_primary pg_hba_replica pg_ident pg_ident_primary pg_ident_replica custom_conf recovery_conf")
def test_files_of_postgres(pair):
    leader, standby = pair
    for node, ending in ((leader, ""), (leader, "_primary"), (standby, "_replica")):
        see_access_files(node, ending)
    reload(standby, "postgresql", custom_conf=publish(leader.herd.work / "own.conf", b"work_mem = 7MB\n"), recovery_conf={"recovery_min_apply_delay": "7ms"})
    see(standby, lambda: standby.query("SHOW work_mem") + standby.query("SHOW recovery_min_apply_delay") == [("7MB",), ("7ms",)])


@covers("postgresql", "pg_hba_standby_leader pg_ident_standby_leader")
def test_files_of_a_standby_leader(build, node):
    with running(build, 1, {"standby_cluster": {"host": node.host, "port": node.postgres_port}}) as herd:
        see_access_files(herd.nodes[0], "_standby_leader")


def new_login(leader, name):
    leader.query(f"CREATE ROLE {name} LOGIN SUPERUSER PASSWORD 'of-{name}'; SELECT 1")
    return {"username": name, "password": f"of-{name}"}


def libpq_options(node):
    """Those that both the server and this host's libpq know."""
    version = min(node.status()["server_version"], psycopg2.extensions.libpq_version())
    return {name: value for name, value in LIBPQ.items() if version >= {"sslcrldir": 140000, "sslnegotiation": 170000}.get(name, 0)}


def missing(options, text):
    return [name for name, value in options.items() if f"{name}={value}" not in text]


def see_agent_as(node, user, by_socket=False):
    """A connection that is open may stay."""
    agents = "FROM pg_stat_activity WHERE application_name LIKE 'Matriarch %'"
    node.query(f"SELECT pg_terminate_backend(pid) {agents}")
    see(node, lambda: set(node.query(f"SELECT usename, client_addr IS NULL {agents}")) == {(user, by_socket)})


def see_stream_as(leader, user):
    see(leader, lambda: leader.query("SELECT usename FROM pg_stat_replication") == [(user,)])


@covers("postgresql.authentication.replication", LOGIN)
@covers("postgresql", "krbsrvname use_unix_socket replication superuser pg_rewind")
def test_logins(pair):
    leader, standby = pair
    options = libpq_options(leader)
    change(standby, "postgresql", krbsrvname="ours")
    reload(standby, "postgresql.authentication.replication", **new_login(leader, "streams"), **options)
    see_stream_as(leader, "streams")
    assert not missing(options | {"krbsrvname": "ours"}, standby.query("SHOW primary_conninfo")[0][0])
    reload(standby, "postgresql.authentication.superuser", **new_login(leader, "boss"))
    see_agent_as(standby, "boss")
    reload(standby, "postgresql", authentication=None, replication=new_login(leader, "old_streams"), superuser=new_login(leader, "old_boss"))
    see_stream_as(leader, "old_streams")
    see_agent_as(standby, "old_boss")
    reload(standby, "postgresql", superuser=None, pg_rewind=new_login(leader, "oldest_boss"), use_unix_socket=True)
    see_agent_as(standby, "oldest_boss", by_socket=True)


@covers("postgresql.callbacks", "on_start on_stop on_restart on_reload on_role_change")
@covers("postgresql", "pre_promote before_stop bin_name.postgres bin_name.pg_controldata")
def test_scripts(pair):
    node = pair[1]
    callbacks = {name: Spy(node, name) for name in ("on_start", "on_stop", "on_restart", "on_reload", "on_role_change")}
    scripts = {name: Spy(node, name) for name in ("pre_promote", "before_stop")}
    programs = {name: Spy.before(node, name) for name in ("postgres", "pg_controldata")}
    change(node, "postgresql.callbacks", **{name: str(spy.path) for name, spy in callbacks.items()})
    change(node, "postgresql.parameters", work_mem="7MB")
    reload(node, "postgresql", **{name: str(spy.path) for name, spy in scripts.items()})
    for words in (("restart", node.name, "--timeout", "60"), ("reinit", node.name, "--wait"), ("switchover",)):
        command(node, *words)
        node.herd.wait_healthy()
    for name, spy in (callbacks | scripts | programs).items():
        system.wait_until(spy.calls, 20, f"{name} was run")


@covers("matriarch.callback_timeout")
def test_time_for_a_callback(node):
    hanging = Spy(node, "on_reload", "sleep 100")
    change(node, "postgresql.callbacks", on_reload=str(hanging.path))
    change(node, "postgresql.parameters", work_mem="7MB")
    reload(node, "matriarch", callback_timeout=3)
    see(node, lambda: node.find(str(hanging.path)))
    system.wait_until(lambda: not node.find(str(hanging.path)), 10, "the callback is ended")


@covers("matriarch.memory")
def test_memory_of_a_shared_host(build):
    with running(build, 1, {"matriarch": {"derive_parameters": True}}) as herd:
        reload(herd.nodes[0], "matriarch", memory="1GB")
        see(herd.nodes[0], lambda: herd.nodes[0].query("SHOW effective_cache_size") == [("768MB",)])


@covers("postgresql", "pg_ctl_timeout")
def test_time_for_a_start(pair):
    node = pair[1]
    Spy.before(node, "postgres", 'case "$*" in *--port=*) sleep 100;; esac')
    reload(node, "postgresql", pg_ctl_timeout=1)
    command(node, "reinit", node.name)
    system.wait_until(lambda: node.get("/matriarch/events")[1].count('"copied"') == 2, 45, "the task ends long before the default of 60 s")


@covers("postgresql", "basebackup create_replica_methods create_replica_method bin_name.pg_basebackup")
def test_how_a_standby_is_copied(pair):
    node = pair[1]
    for key in ("create_replica_method", "create_replica_methods"):
        own, basebackup = Spy(node, key, "false"), Spy.before(node, "pg_basebackup")
        reload(node, "postgresql", basebackup={"label": key, "checkpoint": "fast"}, **{key: [f"by_{key}", "basebackup"], f"by_{key}": {"command": str(own.path)}})
        command(node, "reinit", node.name, "--wait")
        node.herd.wait_healthy()
        assert own.calls() and f"--label={key}" in basebackup.calls()


def diverge_and_return(leader, standby):
    """Its server dies with a commit that the standby lacks; its agent stays."""
    system.send([pid for pid, in leader.query("SELECT pid FROM pg_stat_replication")], signal.SIGSTOP)
    leader.query("CREATE TABLE lost (); SELECT 1")
    system.kill_family(leader.postmaster())
    see(leader, standby.is_leader)
    leader.herd.wait_healthy(120)
    assert leader.query("SELECT to_regclass('lost')") == [(None,)]


@covers("postgresql.authentication.rewind", LOGIN)
@covers("postgresql.authentication.superuser", LOGIN)
@covers("postgresql", "rewind bin_name.pg_rewind")
@pytest.mark.parametrize("user", ["rewind", "superuser"])
def test_how_a_former_primary_is_rewound(pair, user):
    leader, standby = pair
    rewind, options = Spy.before(leader, "pg_rewind"), libpq_options(leader)
    change(leader, "postgresql.authentication", **{"rewind": None} | {user: new_login(leader, "mends") | options})
    reload(leader, "postgresql", rewind=["no-sync"])
    see(standby, lambda: standby.query("SELECT FROM pg_roles WHERE rolname = 'mends'"))
    diverge_and_return(leader, standby)
    assert not missing(options | {"user": "mends"}, rewind.calls())
    assert "--no-sync" in rewind.calls() and ":of-mends" in rewind.calls()


@covers("postgresql", "use_pg_rewind remove_data_directory_on_diverged_timelines remove_data_directory_on_rewind_failure")
@pytest.mark.parametrize("rewinds, cause", [(False, "diverged_timelines"), (True, "rewind_failure")])
def test_when_a_former_primary_is_copied_anew(pair, rewinds, cause):
    leader, standby = pair
    rewind, basebackup = Spy.before(leader, "pg_rewind", '[ "$1" = --help ] || exit 1'), Spy.before(leader, "pg_basebackup")
    reload(leader, "postgresql", use_pg_rewind=rewinds, **{f"remove_data_directory_on_{cause}": True})
    diverge_and_return(leader, standby)
    assert basebackup.calls() and ("--source-server" in rewind.calls()) == rewinds


@covers("postgresql", "use_unix_socket_repl")
def test_how_a_standby_is_asked_for_its_timeline(build):
    """One that is left on the old timeline is compared with the new primary."""
    with running(build, 3) as herd:
        node, candidate = herd.replicas()
        change(node, "postgresql.parameters", log_line_prefix="%h ")
        reload(node, "postgresql", use_unix_socket_repl=True)
        node.query("SELECT pg_wal_replay_pause()")
        command(candidate, "switchover", "--candidate", candidate.name)
        says(node, r"\[local\] LOG:  replication connection authorized")
