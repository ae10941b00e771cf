"""docs/os-patching.md, under load through PgBouncer."""
import json
import subprocess

import pytest
from base_system import download
from manual import blocks, until
from pooled_load import POOLER, PooledLoad
from ways_in import route

(NIGHT,), (AFTERWARDS,) = blocks("docs/os-patching.md", "# Patching", "\n## ")


@pytest.fixture(scope="module", autouse=True)
def needrestart(site):
    download(site.layers[-1], "needrestart")


def exit_code(host, command):
    return int(host.type(f"{command} >&2; echo $?").strip())


def timeline(cluster):
    return cluster.members()[cluster.settle().name]["TL"]


def test_a_drained_host_keeps_the_others_waiting_until_it_ends(cluster):
    primary, standby = cluster.settle(), cluster.synchronous_standby()
    assert exit_code(standby, "matriarch drain --dry-run") == 0 and "maintenance" not in cluster.type("matriarch show-config")
    standby.type("matriarch drain && matriarch drain")
    assert primary.ask("SHOW synchronous_standby_names") not in ("", standby.name)
    for command in ("drain --dry-run", "drain --timeout 1s", "wait --for protected --timeout 1s"):
        assert f"{standby.name}: is in maintenance" in primary.type(f"matriarch {command} 2>&1", may_fail=True)
        assert exit_code(primary, f"matriarch {command}") == 4
    standby.type("systemctl restart matriarch@main")
    assert exit_code(primary, "matriarch drain --timeout 4s") == 4, "only a boot ends it"
    standby.type("matriarch drain --end")
    primary.type(AFTERWARDS)
    assert cluster.settle() is primary and "maintenance" not in cluster.type("matriarch show-config")


def test_it_waits_for_a_lost_host_and_warnings_do_not_count(cluster):
    primary, standby = cluster.settle(), cluster.synchronous_standby()
    next(host for host in cluster.hosts if host not in (primary, standby)).cut_power()
    assert exit_code(standby, "matriarch drain --timeout 2s") == 4 and "maintenance" not in cluster.type("matriarch show-config")
    cluster.heal()
    cluster.type("matriarch edit-config --force -p max_connections=120")
    until(lambda: exit_code(primary, "matriarch status") == 1, 20, "a restart is pending")
    primary.type(AFTERWARDS)


def test_the_primary_stays_while_a_consumer_would_lose_its_slot(cluster):
    cluster.configure("-p wal_level=logical")
    primary = cluster.settle()
    primary.ask("SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
    primary.serve("feed", "pg_recvlogical -d postgres -S feed --start -f /dev/null", user="postgres")
    until(lambda: "feed" in primary.type("matriarch drain --dry-run 2>&1", may_fail=True), 20, "the slot is named")
    assert exit_code(primary, "matriarch drain --timeout 5s") == 4 and cluster.settle() is primary
    primary.type("systemctl disable --now feed")
    until(lambda: primary.ask("SELECT active FROM pg_replication_slots WHERE slot_name = 'feed'") == "f", 20, "a new cluster keeps the idle slot")
    primary.ask("SELECT pg_drop_replication_slot('feed')")


def test_needrestart_leaves_the_primary_and_status_names_its_old_program(cluster):
    primary = cluster.settle()
    primary.type("apt-get install -qq needrestart", quiet=True)
    started = primary.ask("SELECT pg_postmaster_start_time()")
    primary.type("for file in /usr/lib/postgresql/15/bin/postgres /usr/lib/*/libssl.so.3; do cp -p $file $file.new && mv $file.new $file; done")
    assert "matriarch@main.service" in primary.type("needrestart -r a 2>&1").partition("being deferred")[2]
    assert primary.ask("SELECT pg_postmaster_start_time()") == started
    assert "replaced since" in primary.type("matriarch status", may_fail=True)


def test_all_hosts_are_told_at_once(cluster, record_property):
    [app] = cluster.site.begin("app")
    route(app, cluster, "pgbouncer --pool transaction --port 6432 --risk-partial-pipelines")
    cluster.settle().ask("GRANT CREATE ON SCHEMA public TO app")
    app.type(f"pgbench --initialize --quiet {POOLER}")
    before, load = timeline(cluster), PooledLoad(app, cluster, "load")
    # A host of the site cannot boot itself, and has no network but packages in /src.
    line = NIGHT.replace("upgrade --with-new-pkgs", "install --reinstall /src/build/packages/matriarch_*.deb").replace("reboot", "systemctl poweroff")
    told = {host: subprocess.Popen(host.shell(line)) for host in cluster.hosts}
    while told:
        [host] = until(lambda: [host for host in told if host.nspawn.poll() is not None], 120, "the next host goes down")
        told.pop(host).wait(10)
        host.cut_power()
        cluster.site.boot([host])
    cluster.type(AFTERWARDS)
    record_property("patch night, longest wait", f"{load.end():.2f} s")
    assert timeline(cluster) == before + 1
    assert json.loads(cluster.type("matriarch status --json"))["because"] == []
