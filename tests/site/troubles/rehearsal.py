"""What only shows when the next failover is rehearsed."""
from contextlib import ExitStack

from manual import until

from . import NOT_AT_A_SITE, SERVICE, trouble

NOT_AT_A_SITE.update(dict.fromkeys(("operation_unfinished", "archive_gap", "repository_trouble", "backup_overdue", "backup_unverified",
                                    "damaged_pages", "foreign_timeline"),
                                   "this story's backups are its own; tests/cluster/backups/test_backups.py"))
NOT_AT_A_SITE["repository_full"] = "this story's backups are its own; tests/cluster/backups/test_repository.py"
NOT_AT_A_SITE["member_held"] = "it takes a restore that loses a host; tests/unit/ctl/judgement_test.cpp"
NOT_AT_A_SITE["operation_failed"] = "tests/cluster/backups/test_operations.py"
NOT_AT_A_SITE.update(dict.fromkeys(("import_diverged", "import_shut", "import_stalled"), "tests/cluster/imports/test_import.py"))

LIBRARY = "/usr/lib/postgresql/15/lib/hstore.so"
CONTROL_FILE = "/usr/share/postgresql/15/extension/hstore.control"


def rehearse(scene):
    """Spares the wait for the next minute."""
    position = scene.primary.ask("SELECT pg_current_wal_lsn()")
    for host in (scene.synchronous, scene.standby):
        until(lambda: host.ask(f"SELECT pg_last_wal_replay_lsn() >= '{position}'", quiet=True) == "t", 30, "it is replayed")
    for host in scene.hosts:
        host.type(f"systemctl reload {SERVICE}")


def forget_a_slot(scene, options):
    scene.configure(f"-s 'ignore_slots=[{{name: forgotten}}]' -p max_wal_size=96MB {options}")
    until(lambda: scene.primary.ask("SHOW max_wal_size", quiet=True) == "96MB", 30, "the configuration is in force")
    scene.primary.ask("SELECT pg_create_physical_replication_slot('forgotten', true)")
    for _ in range(10):
        scene.repository.catch_up()  # begins another WAL file
    scene.primary.ask("CHECKPOINT")


@trouble("replication_login")
def password_changed_in_the_database_alone(scene):
    before = scene.primary.ask("SELECT rolpassword FROM pg_authid WHERE rolname = 'replicator'")
    scene.primary.ask("ALTER ROLE replicator PASSWORD 'another'")
    found = yield
    scene.primary.ask(f"ALTER ROLE replicator PASSWORD '{before}'")
    assert "same password" in found["replication_login"]["next"][0]


@trouble("agent_login", "rewind_login")
def pg_hba_for_replication_alone(scene):
    with scene.file_changed(scene.standby, lambda file: file["postgresql"].update(pg_hba=["hostssl replication all all scram-sha-256"])):
        found = yield
    assert "pg_hba needs a line for rewinder" in found["rewind_login"]["next"][0]


@trouble("primary_read_only", "settings_differ")
def read_only_by_alter_system(scene):
    scene.primary.ask("ALTER SYSTEM SET default_transaction_read_only = on")
    scene.primary.ask("SELECT pg_reload_conf()")
    found = yield
    scene.follow(found["primary_read_only"])


@trouble("library_missing", "libraries_differ")
def package_absent_on_one_host_and_older_on_another(scene):
    scene.primary.ask("CREATE EXTENSION hstore")
    scene.standby.type(f"mv {LIBRARY} /root")
    before = scene.synchronous.read(CONTROL_FILE)
    scene.synchronous.change(CONTROL_FILE, ("default_version.*", "default_version = '1.4'"))
    rehearse(scene)
    yield
    scene.standby.type(f"mv /root/hstore.so {LIBRARY}")
    scene.synchronous.write(CONTROL_FILE, before)
    rehearse(scene)


@trouble("collation_version")
def database_sorted_by_an_earlier_library(scene):
    scene.primary.ask("CREATE DATABASE old TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de' COLLATION_VERSION '1.0'")
    found = yield
    scene.primary.type("runuser -u postgres -- reindexdb old")
    scene.primary.ask(found["collation_version"]["next"][0].split("then ")[1])


@trouble("health_command")
def own_check_that_warns(scene):
    with scene.file_changed(scene.standby, lambda file: file["matriarch"].update(health={"command": "false"})):
        yield


@trouble("script_missing")
def script_that_was_not_installed(scene):
    with scene.file_changed(scene.standby, lambda file: file["postgresql"].update(pre_promote="/usr/local/bin/absent")):
        yield


@trouble("file_refused")
def mistake_in_the_file(scene):
    with scene.file_changed(scene.standby, lambda file: file["restapi"].update(listen="db:port")):
        yield


@trouble("tls_file_unusable")
def key_open_to_all(scene):
    scene.standby.type("chmod 644 /etc/matriarch/main/node.key")
    yield
    scene.standby.type("chmod 600 /etc/matriarch/main/node.key")


@trouble("hba_edited")
def rule_removed_by_hand(scene):
    scene.standby.type("sed -i '0,/^host/{/^host/d}' /var/lib/postgresql/15/main/pg_hba.conf")
    found = yield
    scene.follow(found["hba_edited"], "--force")


@trouble("old_program")
def package_was_installed_again(scene):
    scene.standby.type("cd /usr/lib/postgresql/15/bin && cp -p postgres new && mv new postgres")
    yield
    scene.standby.type(f"matriarch restart --force {scene.standby.name}")


@trouble("archive_behind")
def archive_hangs(scene):
    with scene.repository.hanging():
        scene.primary.ask("SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()")
        yield


@trouble("slot_holds_wal")
def slot_without_consumer(scene):
    forget_a_slot(scene, "")
    found = yield
    scene.follow(found["slot_holds_wal"])
    scene.configure("-s ignore_slots= -p max_wal_size=")


@trouble("slot_lost")
def slot_beyond_its_limit(scene):
    forget_a_slot(scene, "-p max_slot_wal_keep_size=128MB")
    found = yield
    scene.follow(found["slot_lost"])
    scene.configure("-s ignore_slots= -p max_wal_size= -p max_slot_wal_keep_size=")


@trouble("connections_used_up")
def idle_sessions(scene):
    scene.primary.write("/run/idle", "for i in $(seq 110); do sleep 600 | psql & sleep 0.05; done; wait")
    scene.primary.type("systemd-run --unit=idle --uid=postgres sh /run/idle")
    found = yield
    scene.primary.type("systemctl stop idle")
    assert not {"leader_not_running", "agent_login", "rewind_login"} & set(found)


@trouble("virtual_ip")
def address_added_by_a_reload(scene):
    def add(file):
        file.setdefault("matriarch", {})["vip"] = {"address": "10.0.0.100/24", "interface": "eth0"}

    def restart_all():
        for host in (scene.standby, scene.synchronous, scene.primary):
            host.type(f"systemctl daemon-reload && systemctl restart {SERVICE}")
            scene.cluster.settle()

    with ExitStack() as undo:
        undo.callback(restart_all)
        for host in scene.hosts:
            undo.enter_context(scene.file_changed(host, add))
        yield
        for host in scene.hosts:
            host.write(f"/run/systemd/system/{SERVICE}.service.d/vip.conf", "[Service]\nAmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW\n")
        restart_all()
        until(lambda: scene.primary.type("matriarch status --events 0", may_fail=True).split()[1] == "OK", 30, "the restarts have mended it")
        assert "10.0.0.100" in scene.cluster.settle().type("cat /proc/net/fib_trie", quiet=True)


for check in ("router_astray", "router_paused", "router_not_followed", "prepared_statements", "pgbouncer_version"):
    NOT_AT_A_SITE[check] = "it needs a router's host: test_route.py"
for check in ("router_trusted", "router_shut_out"):
    NOT_AT_A_SITE[check] = "it needs a router's host: test_route_neighbours.py"
NOT_AT_A_SITE["router_outdated"] = "it needs a router's host: test_route_upgrade.py"
NOT_AT_A_SITE["router_bypasses_hba"] = "it needs a router's host: test_admission.py"
NOT_AT_A_SITE["pool_unguarded"] = "it needs a router's host: test_pools.py"
