"""README.md on Debian 13, from the same deb as on 12."""
import json

import pytest
from base_system import download, run
from cluster import Cluster
from hosts import Site
from manual import until
from ways_in import answer, logins_failed_by_reloads, route, wait_for

POOLER = "matriarch-main-pgbouncer_transaction"
POOLED = "host=app port=6432 user=app password=secret dbname=postgres"


@pytest.fixture(scope="module")
def installed_site():
    with Site("trixie") as site:
        download(site.layers[0], "pgbouncer")
        run("chroot", site.layers[0], "apt-get", "install", "-qq", "--download-only", "--reinstall", "pgbouncer")
        site.install()
        yield site


@pytest.fixture(scope="module")
def cluster(site):
    return Cluster(site.begin("db1", "db2", "db3"))


@pytest.fixture(scope="module")
def gate(cluster):
    """`route` finds no PgBouncer there."""
    [host] = cluster.site.begin("app")
    host.type("apt-get purge -qq pgbouncer", quiet=True)
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")
    assert "install the package" in route(host, cluster, "pgbouncer --pool transaction --port 6432")
    return host


def test_the_readme_and_a_failover(cluster):
    primary = cluster.settle()
    assert primary.read("/etc/debian_version").startswith("13.") and primary.ask("SHOW server_version").startswith("17.")
    primary.ask("CREATE TABLE kept AS SELECT 7 AS n")
    primary.cut_power()
    assert cluster.settle().ask("UPDATE kept SET n = 8 WHERE n = 7") == "UPDATE 1"
    assert cluster.heal() is not primary


def test_prepared_statements_outlast_a_switchover(cluster, gate):
    cluster.settle().ask("CREATE TABLE prepared (n int); GRANT ALL ON prepared TO app")
    gate.write("/root/insert.sql", "INSERT INTO prepared VALUES (1)")
    gate.type(f"systemd-run --unit=load --remain-after-exit pgbench -n -M prepared -c 4 -R 100 -t 200 -f /root/insert.sql '{POOLED}'")
    until(lambda: cluster.settle().ask("SELECT count(*) FROM prepared") != "0", 10, "pgbench has begun")
    cluster.type("matriarch switchover --force")
    assert cluster.settle().ask("SELECT count(*) FROM prepared") != "800", "it is not over yet"
    until(lambda: cluster.settle().ask("SELECT count(*) FROM prepared") == "800", 30, lambda: gate.type("journalctl -u load"))
    codes = {cause["code"] for cause in json.loads(cluster.type("matriarch doctor --json", may_fail=True))["because"]}
    assert not any(code == "prepared_statements" or code.startswith("router") for code in codes)


def test_a_follower_without_capabilities_frees_stuck_clients_and_keeps_idle_ones(cluster, gate):
    assert gate.type(f"systemctl show --value -p AmbientCapabilities {POOLER}-follower").strip() == ""
    primary = cluster.settle()
    wait = "\\! until [ -e /root/woken ]; do sleep 0.1; done"
    gate.type(f"psql -At -c 'SELECT 1' -c '{wait}' -c 'SELECT 42' '{POOLED}' > /root/idle 2>&1 &")
    gate.type(f"psql -c 'SELECT pg_sleep(100)' '{POOLED}' > /root/stuck 2>&1 &")
    until(lambda: gate.read("/root/idle") and primary.ask("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "1", 10, "both are in")
    primary.cut_power()
    until(lambda: "lost" in gate.read("/root/stuck"), 5, lambda: gate.journal())
    gate.write("/root/woken", "")
    until(lambda: gate.read("/root/idle").split() == ["1", "42"], 5, lambda: gate.read("/root/idle"))


def test_logins_that_ask_a_lost_host_are_freed(cluster, gate):
    primary = cluster.heal()
    gate.type(f"pgbench -n -C -c 10 -j 10 -t 3 -f <(echo 'SELECT 1') '{POOLED}'")
    primary.cut_power()
    gate.type(f"for _ in $(seq 10); do timeout 8 psql -c '' '{POOLED}' || echo $? & done > /root/ended; wait")
    assert "124" not in gate.read("/root/ended")
    assert gate.type(f"psql -Atc 'SELECT pg_is_in_recovery()' '{POOLED}'") == "f\n"


def test_status_names_a_pause_without_waiting_clients(cluster, gate):
    cluster.heal()
    gate.type("matriarch route console PAUSE")
    until(lambda: "it is paused" in cluster.type("matriarch status", may_fail=True), 40, "status names it")
    gate.type("matriarch route console RESUME")


def test_haproxy_leads_through_a_reload_and_a_switchover(cluster, gate):
    route(gate, cluster, "haproxy")
    assert gate.type("haproxy -v").startswith("HAProxy version 3.")
    assert gate.type("haproxy -c -dW -f /var/lib/matriarch-main-haproxy/followed 2>&1") == "", "no line is deprecated"
    assert logins_failed_by_reloads(gate) == ""
    cluster.type("matriarch switchover --force")
    cluster.settle()
    until(lambda: [answer(gate, f"{POOLED} port={port}") for port in (5000, 5001)] == ["f", "t"], 10, gate.journal)
    wait_for(cluster)
