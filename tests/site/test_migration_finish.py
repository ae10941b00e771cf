"""docs/migrating-from-patroni.md to its end: Debian's Patroni is moved, finished and purged, and the hosts boot."""
import json
import time

import pytest
import yaml
from debian_site import MOVE, UNITS, DebianSite, document
from manual import blocks, until

[(FINISH, PURGE)] = blocks("docs/migrating-from-patroni.md", "## Removing Patroni", "\n## ")
UNIT = "matriarch@15-main"
pytestmark = pytest.mark.usefixtures("writer")


@pytest.fixture(scope="module")
def cluster(site):
    return DebianSite(site)


@pytest.fixture(scope="module")
def writer(cluster):
    return cluster.start_writer()


def findings(host, check):
    said = document(host, "matriarch doctor")
    return [one["text"] for one in said["because"] + said["unknown"] if check in one.get("checks", [one.get("code")])]


def test_it_comes_after_the_move(cluster):
    assert "migrate move" in document(cluster.hosts[0], FINISH)["error"]
    cluster.all_at_once(MOVE)


def test_doctor_misses_a_unit_that_is_gone(cluster):
    host, file = cluster.hosts[1], "/lib/systemd/system/patroni.service"
    assert not findings(host, "cannot_start")
    host.type(f"mv {file} /root")
    said = until(lambda: findings(host, "cannot_start"), 10, "the next examination")
    assert said == ["would not start after a reboot: the file of its systemd unit patroni.service is missing"]
    host.type(f"mv /root/patroni.service {file}")


def test_doctor_names_a_server_that_debian_would_start_too(cluster):
    host, file = cluster.hosts[1], "/etc/postgresql/15/main/start.conf"
    before = host.read(file)
    host.write(file, "# manual\nauto  # since the upgrade\n")
    until(lambda: any(f'write "manual" into {file}' in text for text in findings(host, "cannot_start")), 20, "the next examination")
    host.write(file, before)
    until(lambda: not findings(host, "cannot_start"), 20, "it is gone")


def test_advice_names_the_unit_that_the_host_has(cluster):
    standby, primary = cluster.standbys()[0], cluster.primary()
    standby.type(f"systemctl stop {UNITS[standby.name]}")
    advice = until(lambda: [step["command"] for step in document(primary, "matriarch status")["steps"] if step["host"] == standby.name], 60, "advice")
    assert advice[0] == f"systemctl start {UNITS[standby.name]}"
    standby.type(advice[0])
    primary.type("matriarch wait --for streaming=all --for sync --timeout 90s")


def test_a_unit_that_does_not_start_leaves_the_former_one_running(cluster):
    standby, broken = cluster.standbys()[0], f"/etc/systemd/system/{UNIT}.service.d/broken.conf"
    standby.write(broken, "[Service]\nExecStartPre=/bin/false\n")
    assert "is running again" in document(standby, FINISH)["error"]
    assert cluster.programs() == ["matriarch"] * 3 and "migration" not in standby.type("matriarch show-config")
    assert not standby.type(f"rm {broken}; ls /etc/matriarch")


def test_units_that_are_tied_to_patronis_are_named_first(cluster):
    host = cluster.hosts[0]
    for tie in f"[Unit]\nPartOf={UNITS[host.name]}.service\n", f"[Install]\nWantedBy={UNITS[host.name]}.service\n":
        host.write("/etc/systemd/system/pooler.service", f"[Service]\nExecStart=/bin/sleep 1000\n{tie}")
        host.type("systemctl daemon-reload; systemctl enable --now pooler")
        assert "pooler.service would" in document(host, FINISH)["error"]
        host.type("systemctl disable --now pooler; rm /etc/systemd/system/pooler.service; systemctl daemon-reload")


def test_all_finish_at_once_with_one_switchover(cluster):
    timeline = cluster.timeline()
    assert not document(cluster.hosts[0], f"{FINISH} --dry-run")["changed"] and not cluster.hosts[0].type("ls /etc/matriarch")
    cluster.hosts[0].write("/etc/matriarch/15-main.yml", "# By `matriarch migrate finish`, from an attempt that lost its power\n")
    mounts = f"[Unit]\nBefore={UNITS['db1']}.service\n[Service]\nType=oneshot\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n"
    cluster.hosts[0].write("/etc/systemd/system/mounts.service", mounts)
    cluster.hosts[0].type("systemctl enable mounts")
    cluster.all_at_once(FINISH)
    assert "mounts.service" in cluster.hosts[0].type(f"systemctl show -P After {UNIT}")
    assert cluster.timeline() == timeline + 1
    for host in cluster.hosts:
        assert not document(host, FINISH)["changed"]
        host.type(f"systemctl start {UNITS[host.name]}")
        assert host.type(f"systemctl is-active {UNIT} {UNITS[host.name]}", may_fail=True).split() == ["active", "inactive"]


def test_the_last_host_has_given_the_api_a_login(cluster):
    [(user, password)] = {tuple(yaml.safe_load(host.read("/etc/matriarch/15-main.yml"))["restapi"]["authentication"].values()) for host in cluster.hosts}
    assert len(password) >= 20 and "api_login_optional" not in cluster.hosts[0].type("matriarch show-config")
    for host in cluster.hosts:
        reload = f"curl -s -o /dev/null -w %{{http_code}} -X POST http://{host.address}:8008/reload"
        assert cluster.hosts[0].type(reload) == "401" and cluster.app.type(f"{reload} -u {user}:{password}") == "202"
        assert not findings(host, "api_unguarded")


def test_the_node_goes_by_its_file_and_may_do_what_it_did_before(cluster):
    host = cluster.hosts[2]
    main = f"/proc/$(systemctl show -P MainPID {UNIT})"
    assert "PATRONI_" not in host.type(f"cat {main}/environ") and "rep-pass" in host.read("/etc/matriarch/15-main.yml")
    host.type(f"touch {main}/root/usr/local/writable")


def test_without_patroni_the_hosts_boot_and_can_be_copied_anew(cluster):
    for host in cluster.hosts:
        host.type(f"{PURGE} && rm -r /etc/patroni", "y\n")
        assert host.type(f"systemctl is-active {UNIT}") == "active\n" and not host.type("which patroni", may_fail=True)
    for _ in range(2):
        for host in cluster.standbys():
            host.cut_power()
            host.site.boot([host])
            until(lambda host=host: host.ask("SELECT status FROM pg_stat_wal_receiver", may_fail=True, quiet=True) == "streaming", 120, "it streams again")
            host.type("matriarch wait --for protected --timeout 90s")
        cluster.hosts[0].type("matriarch switchover --force && matriarch wait --for protected --timeout 90s")
    standby, mark = cluster.standbys()[0], "/var/lib/postgresql/15/main/base/1/from-before"
    standby.type(f"runuser -u postgres touch {mark} && matriarch reinit {standby.name} --force --wait && test ! -e {mark}")
    standby.type("matriarch wait --for protected --timeout 90s")
    assert not findings(standby, "cannot_start") and not findings(standby, "script_missing")
    standby.type(f"systemctl disable {UNIT}")
    assert "is disabled" in until(lambda: findings(standby, "cannot_start"), 10, "the next examination")[0]
    assert json.loads(standby.type("matriarch wait --for primary --json"))["seen"].count("is streaming") == 2


def test_no_confirmed_commit_was_lost(cluster, writer):
    until(lambda: writer.writes_since(time.time() - 5), 30, "it still writes")
    writer.stop()
    writer.check(cluster.primary())
