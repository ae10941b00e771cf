"""From Patroni on etcd to the embedded store and back, as docs/reference/manual-migration.md and docs/consensus-store.md say, under load."""
import re
import time

import pytest
from base_system import PROJECT
from manual import until
from patroni_site import ETCD, FILE, PatroniSite
from routers import LOGIN
from writers import Writer

GUIDE = (PROJECT / "docs/reference/manual-migration.md").read_text()


def follow(step, host):
    for line in re.search(rf"\*\*{step}\.\*\*.*?\n\n((?:    [^\n]*\n)+)", GUIDE, re.S)[1].splitlines():
        host.type(line.replace("FILE", FILE).replace("SCOPE", "main"))


@pytest.fixture(scope="module")
def cluster(site):
    return PatroniSite(site)


@pytest.fixture(scope="module")
def writer(cluster):
    writer = Writer(cluster.app, "direct", [f"host={host.name} {LOGIN}" for host in cluster.hosts])
    writer.start(cluster.settle())
    return writer


def load(cluster, name, dsn):
    """One client, which ends with the first transaction that fails."""
    cluster.app.serve(name, f"pgbench --no-vacuum --rate=50 --time=86400 '{dsn} {LOGIN}'")


def test_there_and_back_without_a_failed_transaction(cluster, writer, record_property):
    primary, began = cluster.settle(), time.time()
    started = [host.ask("SELECT pg_postmaster_start_time()") for host in cluster.hosts]
    cluster.app.type(f"pgbench --initialize --quiet 'host={primary.name} {LOGIN}'")
    load(cluster, "load-direct", f"host={primary.name}")
    load(cluster, "load-haproxy", "host=app port=5000")
    follow("P1", primary)
    follow("H1", cluster.app)
    for host in cluster.hosts:
        host.write("/etc/systemd/system/matriarch.service.d/override.conf", re.search(r"```ini\n(.*?)```", GUIDE, re.S)[1])
        for step in ("P2", "P3", "P4"):
            follow(step, host)
    follow("P5", primary)
    follow("H2", cluster.app)
    assert "store move --to embedded" in cluster.type("matriarch doctor", may_fail=True)

    cluster.type("matriarch store move --to embedded --allow-plain-http", "y\n")
    assert "Key not found" in cluster.key("leader")
    cluster.app.type("systemctl stop etcd")
    assert cluster.type("matriarch store status").count("voter") >= 3 and cluster.settle() is primary
    cluster.app.type("systemctl start etcd")
    cluster.type("matriarch store move --to etcd", "y\n")
    assert primary.name in cluster.key("leader") and cluster.type(f"patronictl -c {FILE} list").count("streaming") == 2

    assert cluster.settle() is primary and [host.ask("SELECT pg_postmaster_start_time()") for host in cluster.hosts] == started
    assert cluster.app.type("systemctl is-active load-direct load-haproxy").split() == ["active"] * 2
    record_property("transactions, none failed", primary.ask("SELECT count(*) FROM pgbench_history"))
    record_property("longest time between two commits", f"{writer.longest_stop_since(began):.2f} s")


def test_the_primarys_host_is_lost_in_the_middle(cluster, writer, record_property):
    """At the worst moment: the old store is closed, and the new one not open. So that it lasts, the primary does not hear of it.

    The primary would close the old store itself. It is cut off by then, so the test does that in its place.
    """
    primary, standby = cluster.settle(), cluster.synchronous_standby()
    standby.type(f"touch /run/move; systemd-run -u move -p StandardOutput=append:/run/move matriarch -c {FILE} store move --to embedded --force"
                 " --allow-plain-http")
    until(lambda: " 2/5 " in standby.read("/run/move"), 60, "the files are changed", every_s=0.01)
    primary.type("ip rule add ipproto tcp dport 2379 blackhole")
    until(lambda: " 3/5 " in standby.read("/run/move"), 30, "the move goes on without the primary", every_s=0.05)
    standby.type(f"curl --silent --fail -X PUT -d value=9999999999999999999 {ETCD}/v2/keys/service/main/initialize")
    assert primary.name in cluster.key("leader")
    at = time.time()
    primary.cut_power()
    until(lambda: "The operation is waiting. Your options" in standby.read("/run/move"), 150, lambda: standby.read("/run/move"))
    assert cluster.settle() is standby and "store move is in progress (step 5/5)" in cluster.type("matriarch status", may_fail=True)
    until(lambda: writer.writes_since(time.time() - 2), 30, "writes go on")
    record_property("without a commit, at a ttl of 30 s", f"{writer.longest_stop_since(at):.1f} s")
    assert cluster.heal() is standby
    # The command has ended with what it waited for, so the agents finish the move, and tell of it.
    journal = f"journalctl -u matriarch --since @{at:.0f}"
    until(lambda: any("The cluster now uses embedded" in host.type(journal, quiet=True) for host in cluster.hosts), 60, "the move goes on by itself")
    assert not any(re.search(r"^(etcd|next_store):", host.read(FILE), re.M) for host in cluster.hosts)  # a comment keeps the way back
    assert cluster.type("matriarch store status").count("voter") >= 3
    writer.stop()
    writer.check(standby)
