"""The service under systemd: its disks, its watchdog, and who may speak for it."""
import pytest
from manual import join_lines, until

UNIT = "matriarch@main"
DISK = "/usr/local/pgsql"
DROP_INS = f"/etc/systemd/system/{UNIT}.service.d"


def shown(host, name):
    return host.type(f"systemctl show --value --property={name} {UNIT}", quiet=True).strip()


@pytest.fixture(scope="module")
def hosts(site):
    hosts = node, witness = site.begin("db1", "db2")
    for host in hosts:
        host.write(f"{DROP_INS}/watchdog.conf", "[Service]\nWatchdogSec=4\n")
    node.type(f"install -d -o postgres /srv/disk {DISK}; echo '/srv/disk {DISK} none bind,noauto' >> /etc/fstab; systemctl daemon-reload")
    create = f"matriarch create --data-dir {DISK}/data"
    assert "is not mounted" in node.type(f"{create} 2>&1", may_fail=True)
    join = join_lines(node.type(f"mount {DISK} && {create}"))[0]
    witness.type(f"{join} --witness --no-start && systemctl enable --now {UNIT}")
    return hosts


def test_the_watchdog_is_fed_by_a_node_and_by_a_witness(hosts):
    for host in hosts:
        until(lambda host=host: int(shown(host, "WatchdogTimestampMonotonic")) - int(shown(host, "ActiveEnterTimestampMonotonic")) > 6e6, 30,
              f"{host.name} outlives its watchdog's interval")
        assert shown(host, "NRestarts") == "0"


def test_an_upgrade_restarts_a_witness_only_if_it_would_start(hosts):
    witness, install = hosts[1], "dpkg -i /src/build/packages/matriarch_*.deb 2>&1"
    before = shown(witness, "MainPID")
    witness.type("cd /etc/matriarch/main; mv node.key aside")
    assert "node.key" in witness.type(install)
    assert shown(witness, "MainPID") == before
    witness.type("cd /etc/matriarch/main; mv aside node.key")
    assert "matriarch: " not in witness.type(install)
    assert shown(witness, "MainPID") != before and shown(witness, "ActiveState") == "active"


def test_a_guardian_that_hangs_is_replaced(hosts):
    hosts[0].type(f"systemctl kill --kill-whom=main --signal=STOP {UNIT}")
    until(lambda: shown(hosts[0], "NRestarts") == "1" and hosts[0].ask("SELECT pg_is_in_recovery()", may_fail=True) == "f", 60, "the node serves again")


def test_scripts_cannot_speak_for_the_service(hosts):
    node = hosts[0]
    node.write("/usr/local/bin/note", "#!/bin/sh\nenv > /tmp/noting && mv /tmp/noting /tmp/noted\n")
    node.change("/etc/matriarch/main.yml", ("\npostgresql:\n", "\npostgresql:\n  callbacks: {on_start: /usr/local/bin/note, on_role_change: /usr/local/bin/note}\n"))
    node.type(f"chmod +x /usr/local/bin/note && systemctl restart {UNIT}")
    until((node.root / "tmp/noted").exists, 30, "the callback runs")
    noted = node.read("/tmp/noted")
    assert "INVOCATION_ID" in noted and "NOTIFY_SOCKET" not in noted and "WATCHDOG_" not in noted


def test_the_disk_is_mounted_before_the_node_starts(hosts):
    hosts[0].type(f"systemctl stop {UNIT} {DISK} && test ! -e {DISK}/data")
    hosts[0].type(f"systemctl start {UNIT} && mountpoint {DISK}")


def test_a_node_waits_for_a_disk_that_its_unit_does_not_know(hosts):
    node = hosts[0]
    node.change(f"{DROP_INS}/disks.conf", ("RequiresMountsFor=.*", ""))
    node.type(f"systemctl daemon-reload && systemctl stop {UNIT} && systemctl stop {DISK} && systemctl start --no-block {UNIT}")
    until(lambda: f"{DISK} is not mounted" in node.journal(), 30, "the node says what it lacks")
    assert not node.type(f"ls -A {DISK}")
    node.type(f"mount {DISK}")
    until(lambda: node.ask("SELECT pg_is_in_recovery()", may_fail=True) == "f", 60, "the node serves again")
