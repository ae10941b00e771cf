"""`status` names what the next failover would run into, and nothing else."""
import json
import shutil
import signal
from contextlib import ExitStack, closing

import psycopg2
import pytest
from herd import system
from herd.by_hand import psql
from herd.node import PASSWORDS
from herd.pair import pair

pytestmark = pytest.mark.long
RELOAD = "SELECT pg_reload_conf()"
ACCESS = ["local all all trust", "host replication replication all scram-sha-256", "host all all all scram-sha-256"]


@pytest.fixture(scope="module")
def herd(build):
    """Its members differ in all that they may."""
    with pair(build) as herd:
        herd.fsync = "off"
        herd.dynamic |= {"ttl": 30, "retry_timeout": 10, "ignore_slots": [{"name": "forgotten"}]}
        for node in herd.nodes:
            own = {"shared_buffers": f"{16 * node.index}MB", "log_line_prefix": f"%m {node.name} ", "log_directory": node.name,
                   "work_mem": ["8MB", 8192][node.index % 2], "hot_standby_feedback": node.index == 1, "max_wal_size": "64MB", "min_wal_size": "32MB",
                   "archive_mode": "on", "archive_command": f"while test -e {node.directory}/hang; do sleep 0.2; done # hunter2",
                   "dynamic_library_path": f"{node.directory}:$libdir"}
            node.extra["postgresql"] = {"parameters": node.settings()["postgresql"]["parameters"] | own, "parameters_replica": {"jit": "off"}}
        herd.start(120)
        psql(herd.leader(), "CREATE DATABASE shop")
        yield herd


@pytest.fixture(autouse=True)
def begins_and_ends_well(herd):
    named(herd)
    yield
    named(herd)


def status(herd):
    """With the leader's file, because a test breaks that of the standby."""
    return herd.report(node=herd.leader())


def named(herd, *codes, within_s=20):
    """Waits until just these checks fail. Returns their causes."""
    causes = []

    def is_so():
        causes[:] = status(herd)["because"]
        return {cause["code"] for cause in causes} == set(codes)

    system.wait_until(is_so, within_s, lambda: f"status names {codes}:\n{herd.ctl('status').stdout}")
    return causes


def follow(herd, cause):
    where, statements = cause["next"][0].split("        ")[0].split(": ")
    psql(next(node for node in herd.nodes if where == f"on {node.name}"), *statements.split("; "))


def reconfigure(node, **postgresql):
    node.extra["postgresql"] |= postgresql
    node.write_settings()
    node.process.send_signal(signal.SIGHUP)


def in_shop(node, statement):
    with closing(psycopg2.connect(node.dsn(), dbname="shop")) as connection, connection:
        connection.cursor().execute(statement)
    lsn = psql(node, "SELECT pg_current_wal_lsn()")
    [standby] = node.herd.replicas()
    system.wait_until(lambda: psql(standby, f"SELECT pg_last_wal_replay_lsn() >= '{lsn}'"), 20, "it is replayed")
    for one in node.herd.nodes:
        psql(one, RELOAD)


@pytest.mark.parametrize("check, words, harm, repair", [
    ("replication_login", "password", "ALTER ROLE replication PASSWORD 'x'", f"ALTER ROLE replication PASSWORD '{PASSWORDS['replication']}'"),
    ("replication_login", "as replication on n", "ALTER ROLE replication NOREPLICATION", "ALTER ROLE replication REPLICATION"),
    ("agent_login", "as postgres on its own server", "ALTER ROLE postgres VALID UNTIL '2001-01-01'", "ALTER ROLE postgres VALID UNTIL 'infinity'"),
    ("rewind_login", "too many connections", "ALTER ROLE rewind CONNECTION LIMIT 0", "ALTER ROLE rewind CONNECTION LIMIT -1"),
    ("rewind_login", "pg_stat_file", "REVOKE ALL ON FUNCTION pg_stat_file(text, bool) FROM rewind", "GRANT ALL ON FUNCTION pg_stat_file(text, bool) TO rewind"),
], ids=["password", "attribute", "expired", "limit", "grant"])
def test_a_role_that_could_not_do_its_job(herd, check, words, harm, repair):
    psql(herd.leader(), harm)
    assert words in named(herd, check)[0]["text"]
    psql(herd.leader(), repair)


def test_the_pg_hba_of_a_standby_is_named_without_filling_its_log(herd):
    [standby] = herd.replicas()
    reconfigure(standby, pg_hba=[line for line in ACCESS if "replication" not in line])
    [cause] = named(herd, "replication_login")
    assert cause["member"] == herd.leader().name and f"as replication on {standby.name}: no pg_hba.conf entry" in cause["text"]
    for _ in range(60):
        assert "pg_hba" in herd.leader().get("/matriarch/status")[1]
    assert standby.log.read_text().count("no pg_hba.conf entry") <= 3
    reconfigure(standby, pg_hba=ACCESS)


@pytest.mark.parametrize("name, value, shown", [("work_mem", "4MB", "8MB on"), ("effective_cache_size", "1GB", "1GB on"),
                                                ("archive_command", "true hunter2", "set to #")])
def test_alter_system_on_one_member(herd, name, value, shown):
    psql(herd.leader(), f"ALTER SYSTEM SET {name} = '{value}'", RELOAD)
    [cause] = named(herd, "settings_differ")
    assert name in cause["text"] and shown in cause["text"]
    assert "hunter2" not in herd.leader().get("/matriarch/status")[1]
    psql(herd.replicas()[0], f"ALTER SYSTEM SET {name} = '{value}'", RELOAD)
    named(herd)
    follow(herd, cause)
    follow(herd, named(herd, "settings_differ")[0])


def test_a_file_that_a_reload_has_refused(herd):
    [standby] = herd.replicas()
    standby.file.write_text(standby.file.read_text() + "\ntags: {nofailover: [\n")
    standby.process.send_signal(signal.SIGHUP)
    assert named(herd, "file_refused")[0]["member"] == standby.name
    refused = herd.ctl("reload", herd.scope, standby.name, "--force", node=herd.leader())
    assert refused.returncode == 1 and "the previous settings remain in effect" in refused.stderr
    reconfigure(standby)


def test_a_pg_hba_that_was_edited_by_hand(herd):
    [standby] = herd.replicas()
    (file := standby.data / "pg_hba.conf").write_text("host all all 10.0.0.0/24 trust\n" + file.read_text())
    assert f" reload {herd.scope} {standby.name}" in named(herd, "hba_edited")[0]["next"][0]
    herd.ctl("reload", herd.scope, standby.name, "--force")
    named(herd, "hba_overwritten")
    herd.ctl("clear", f"hba_overwritten:{standby.name}")


def shown_certificate(node):
    said = system.run(["openssl", "s_client", "-starttls", "postgres", "-connect", f"{node.host}:{node.postgres_port}"], input="").stdout
    return said[said.find("-----BEGIN"):said.find("subject=")]


def test_a_key_that_is_open_and_a_certificate_that_was_not_loaded(herd):
    [standby] = herd.replicas()
    before = standby.extra["postgresql"]["parameters"]
    key, certificate = standby.directory / "server.key", standby.directory / "server.crt"

    def renew():
        done = system.run([*standby.prefix, "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=db", "-keyout", key, "-out", certificate])
        assert done.returncode == 0, done.stderr
    renew()
    reconfigure(standby, parameters=before | {"ssl": "on", "ssl_key_file": str(key), "ssl_cert_file": str(certificate)})
    named(herd, "settings_differ")
    key.chmod(0o644)
    assert "needs mode 600" in str(named(herd, "settings_differ", "tls_file_unusable"))
    key.chmod(0o600)
    renew()
    named(herd, "settings_differ")
    system.wait_until(lambda: shown_certificate(standby) == certificate.read_text(), 20, "the server shows the new certificate")
    standby.stop()
    system.run(["chmod", "-R", "g+rwX", standby.directory], check=True)  # as a kubelet does for fsGroup
    standby.start()
    herd.wait_healthy()
    reconfigure(standby, parameters=before)


def test_a_list_of_libraries_that_alter_system_has_emptied(herd):
    """PostgreSQL writes it as one library with an empty name, and does not start with that."""
    [standby] = herd.replicas()
    psql(standby, "ALTER SYSTEM SET shared_preload_libraries = ''", "SELECT pg_reload_conf()")
    system.wait_until(lambda: "library_missing" in str(status(herd)["because"]), 20, lambda: herd.ctl("status").stdout)
    follow(herd, next(cause for cause in status(herd)["because"] if cause["code"] == "library_missing"))


def test_a_setting_in_the_file_of_one_member(herd):
    [standby] = herd.replicas()
    before = standby.extra["postgresql"]["parameters"]
    reconfigure(standby, parameters=before | {"statement_timeout": "1h"})
    assert f"1h on {standby.name}" in named(herd, "settings_differ")[0]["text"]
    reconfigure(standby, parameters=before)


@pytest.mark.parametrize("scope", ["SYSTEM", "ROLE ALL", "DATABASE shop"])
def test_a_read_only_primary(herd, scope):
    psql(herd.leader(), f"ALTER {scope} SET default_transaction_read_only = on", RELOAD)
    cause, *_ = named(herd, "primary_read_only", *["settings_differ"] * (scope == "SYSTEM"))
    assert f"ALTER {scope}" in cause["text"]
    follow(herd, cause)


def test_a_library_that_the_standby_lacks_or_has_in_another_version(herd):
    primary, [standby] = herd.leader(), herd.replicas()
    library = psql(primary, "SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'") + "/autoinc.so"
    shutil.copy(library, primary.directory / "own.so")
    in_shop(primary, "CREATE EXTENSION hstore; CREATE FUNCTION autoinc() RETURNS trigger LANGUAGE c AS 'own'")
    [cause] = named(herd, "library_missing")
    assert (cause["member"], cause["text"]) == (standby.name, "lacks the library own, which database shop needs")
    (standby.directory / "own.so").write_bytes(b"another")
    psql(standby, RELOAD)
    named(herd, "libraries_differ")
    shutil.copy(library, standby.directory / "own.so")
    psql(standby, "ALTER SYSTEM SET shared_preload_libraries = auto_explain, absent")
    missing, differs = named(herd, "library_missing", "settings_differ")
    assert "absent, which shared_preload_libraries needs" in missing["text"]
    follow(herd, differs)


def test_a_collation_counts_when_it_is_in_use(herd):
    if not herd.leader().query("SELECT FROM pg_collation WHERE collname = 'de-x-icu'"):
        pytest.skip("this PostgreSQL is built without ICU")
    in_shop(herd.leader(), "CREATE COLLATION german (provider = icu, locale = 'de', version = '1.0')")
    named(herd)
    in_shop(herd.leader(), "CREATE TABLE names (name text COLLATE german PRIMARY KEY)")
    cause = named(herd, "collation_version")[0]
    assert "public.german, but database shop was sorted with version 1.0" in cause["text"]
    in_shop(herd.leader(), cause["next"][0].split("then ")[1])


def test_a_database_whose_locale_the_host_lacks(herd):
    primary = herd.leader()
    psql(primary, "CREATE DATABASE abroad", "UPDATE pg_database SET datcollate = 'xx_XX.UTF-8' WHERE datname = 'abroad'")
    system.wait_until(lambda: len(named(herd, "database_closed")) == len(herd.nodes), 20, "each member is named")
    assert herd.leader() is primary
    for cause in named(herd, "database_closed"):
        assert "database abroad" in cause["text"] and "install that locale" in cause["next"][0]
    psql(herd.leader(), "DROP DATABASE abroad")


def test_a_slot_that_holds_wal_until_it_is_lost(herd):
    primary = herd.leader()
    psql(primary, "SELECT pg_create_physical_replication_slot('forgotten', true)", *["SELECT txid_current()", "SELECT pg_switch_wal()"] * 10)
    assert "forgotten, which is inactive" in named(herd, "slot_holds_wal")[0]["text"]
    herd.wait_healthy()
    herd.configure(**{"postgresql.parameters.max_slot_wal_keep_size": "128MB"})
    system.wait_until(lambda: psql(primary, "CHECKPOINT", "SELECT bool_or(wal_status = 'lost') FROM pg_replication_slots"), 20, "it is lost")
    follow(herd, named(herd, "slot_lost")[0])


def test_an_archiver_that_hangs(herd):
    hang = herd.leader().directory / "hang"
    hang.touch()
    psql(herd.leader(), "SELECT txid_current()", "SELECT pg_switch_wal()")
    assert "hangs" in named(herd, "archive_behind", within_s=50)[0]["text"]
    hang.unlink()


@pytest.mark.parametrize("user", ["rewind", "postgres"])
def test_all_connections_taken_is_no_outage_and_no_failed_login(herd, user):
    primary = herd.leader()
    with ExitStack() as sessions:
        def is_full():
            with pytest.raises(psycopg2.OperationalError, match="too many clients|slots are reserved"):
                while True:
                    sessions.enter_context(closing(psycopg2.connect(host=str(primary.directory), port=primary.postgres_port, user=user, dbname="shop")))
            system.send([primary.postmaster()], signal.SIGHUP)
            return "found no free connection" in json.dumps(status(herd)["unknown"])

        system.wait_until(is_full, 30, "a rehearsal finds it full")
        assert [cause["member"] for cause in named(herd, "connections_used_up")] == [primary.name]


def test_every_check_passes_after_a_switchover(herd):
    assert herd.ctl("switchover", "--force").returncode == 0
    herd.wait_healthy()
    system.wait_until(lambda: all(check["state"] == "ok" for check in status(herd)["checks"]), 5, lambda: herd.ctl("status").stdout)


def test_a_dead_member_is_no_failed_login(herd):
    primary, [standby] = herd.leader(), herd.replicas()
    standby.kill_everything()
    psql(primary, RELOAD)

    def has_given_up():
        return any("unknown" not in found for found in json.loads(primary.get("/matriarch/status")[1])["probes"]["replication_login"])

    system.wait_until(has_given_up, 15, "it has tried twice")
    assert not [cause for cause in status(herd)["because"] if cause["code"].endswith("login")]
    standby.start()
    herd.wait_healthy()
