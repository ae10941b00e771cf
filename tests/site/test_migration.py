"""docs/migrating-from-patroni.md under load: Debian's Patroni with its stock file, in and back."""
import time

import pytest
from debian_site import BACK, CERTIFICATE, CHECK, FILE, MOVE, PATRONICTL, UNITS, DebianSite, document
from manual import until


@pytest.fixture(scope="module")
def cluster(site):
    return DebianSite(site)


@pytest.fixture(scope="module")
def writer(cluster):
    return cluster.start_writer()


def state(cluster):
    return [host.type(f"ls -R /etc/systemd/system; head -1 /var/lib/postgresql/15/main/postmaster.pid; {PATRONICTL} show-config", quiet=True) for host in cluster.hosts]


def test_the_check_passes_and_changes_nothing(cluster, writer):
    before = state(cluster)
    for host in cluster.hosts:
        said = host.type(CHECK)
        assert UNITS[host.name] in said and "Patroni 3.0.2" in said and "pg_clonecluster_patroni is part of Patroni" in said and "rep-pass" not in said
        assert document(host, CHECK)["plan"][-1] == cluster.primary().name
        assert document(host, f"{MOVE} --dry-run")["changed"] is False and document(host, BACK)["changed"] is False
    assert "PATRONI_REPLICATION_PASSWORD" in said
    cluster.hosts[0].type(f"runuser -u postgres -- matriarch --validate-config -i {FILE}")
    assert state(cluster) == before


def test_what_would_keep_a_standby_from_coming_back_stops_the_move(cluster):
    standby, before = cluster.hosts[1], state(cluster)
    good = standby.read(FILE)
    for change, named in [(("rep-pass", "wrong"), "for replication"), (("15/bin", "15/gone"), "bin_dir"), (("(?m)^restapi:", "citus: {group: 0}\nrestapi:"), "citus"),
                          (("(?m)^restapi:", f"restapi:\n  verify_client: optional\n  certfile: {CERTIFICATE}\n  cafile: {CERTIFICATE}"), "ctl.certfile")]:
        standby.change(FILE, change)
        assert [remark for remark in document(standby, CHECK)["remarks"] if remark["kind"] == "obstacle" and named in remark["text"]]
        assert named in document(standby, MOVE)["error"]
        standby.write(FILE, good)
    assert "the primary is migrated last" in document(cluster.primary(), f"{MOVE} --timeout 2s")["error"]
    assert state(cluster) == before


def test_a_matriarch_that_does_not_start_leaves_patroni_running(cluster):
    standby = cluster.hosts[1]
    standby.type("chmod o-x /usr/bin/matriarch-guardian")
    assert "is running Patroni again" in document(standby, MOVE)["error"]
    standby.type("chmod o+x /usr/bin/matriarch-guardian")
    assert cluster.programs() == ["patroni"] * 3 and "migration" not in standby.type(f"{PATRONICTL} show-config")


def test_in_host_by_host(cluster, writer, record_property):
    timeline, began = cluster.timeline(), time.time()
    first, second = cluster.standbys()
    cluster.reinit(first)
    first.type(MOVE)
    assert cluster.programs().count("matriarch") == 1 and document(first, MOVE)["changed"] is False
    cluster.reinit(first)
    cluster.reinit(second)
    second.type(MOVE)
    former = cluster.primary()
    former.type(MOVE)
    assert cluster.programs() == ["matriarch"] * 3 and cluster.timeline() == timeline + 1
    assert cluster.primary().read("/tmp/role") == "master\n"
    cluster.reinit(former)
    record_property("moving in, longest time between two commits", f"{writer.longest_stop_since(began):.1f} s")


def test_a_moved_host_boots_and_keeps_its_replica_method_under_our_names(cluster):
    standby = cluster.hosts[0]
    standby.type("dpkg -i /src/build/packages/matriarch-patroni-names_*.deb")
    standby.cut_power()
    standby.site.boot([standby])
    standby.type("sleep 5; matriarch wait --for streaming=all --for sync --timeout 90s")
    cluster.reinit(standby)
    assert "matriarch-patroni-names" in document(standby, BACK)["error"]
    standby.type("dpkg -r matriarch-patroni-names && patroni --version | grep -x 'patroni 3.0.2'")


def test_a_patroni_that_does_not_start_leaves_matriarch_running(cluster):
    standby = cluster.standbys()[0]
    standby.type("! dpkg -r matriarch && mv /usr/lib/python3/dist-packages/etcd /root")
    assert "is running Matriarch again" in document(standby, BACK)["error"]
    standby.type("mv /root/etcd /usr/lib/python3/dist-packages")
    assert cluster.programs() == ["matriarch"] * 3 and "migration" not in standby.type("matriarch show-config")


def test_a_process_that_only_calls_itself_patroni_is_not_believed(cluster):
    cluster.app.write("/srv/patroni", "import time; time.sleep(600)")
    cluster.app.write("/srv/c.yml", "scope: other\netcd3: {host: 10.0.0.20:2379}\n")
    cluster.app.type("systemd-run --uid=nobody sh -c 'exec python3 /srv/patroni /srv/c.yml' && sleep 1")
    assert "Specify a file with -c" in document(cluster.app, "matriarch list")["error"]


def test_doctor_offers_what_the_site_can_have_now(cluster):
    host = cluster.hosts[2]
    offers = {offer["name"]: offer["command"] for offer in document(host, "matriarch doctor")["offers"]}
    assert list(offers) == ["takeover", "protected_commits", "derived_parameters", "log_files", "dead_clients", "embedded_store", "backups"]
    host.type(offers["takeover"], "y\n")
    host.type("matriarch wait --for protected --timeout 60s")
    assert "takeover" not in [offer["name"] for offer in document(host, "matriarch doctor")["offers"]]
    for member in cluster.hosts:
        member.type("sed -i --follow-symlinks 's/^restapi:/&\\n  authentication: {username: admin, password: secret}/' /etc/patroni/{15-main,own}.yml;"
                    f" systemctl reload {UNITS[member.name]}; chown postgres /etc/pgbackrest.conf")
    host.type(f"install -d -o postgres /mnt/nfs/backups && {offers['backups'].replace('PLACE', '/mnt/nfs/backups')} --force")
    assert document(host, "matriarch backup list")["backups"]
    host.type("matriarch edit-config --force -s ttl=5 -s loop_wait=1 -s retry_timeout=2")
    refusal = document(host, BACK)["error"]
    host.type(refusal[refusal.index("matriarch edit-config"):] + " --force")


def test_a_pooler_on_a_moved_host_is_stopped_after_its_node(cluster):
    host = cluster.hosts[0]
    cluster.hosts[2].type("chown postgres /etc/patroni/own.yml")  # the pooler is entered there
    host.type("matriarch route pgbouncer")
    assert UNITS[host.name] in host.type("systemctl show --property=Before matriarch-15-main-pgbouncer")


def test_back_all_at_once(cluster, writer, record_property):
    timeline, began = cluster.timeline(), time.time()
    cluster.all_at_once(BACK)
    assert cluster.programs() == ["patroni"] * 3 and cluster.timeline() == timeline + 1
    assert not any(host.type("ls /etc/systemd/system/*/zz-*", may_fail=True) for host in cluster.hosts)
    cluster.reinit(cluster.standbys()[0])
    record_property("going back, longest time between two commits", f"{writer.longest_stop_since(began):.1f} s")


def test_that_pooler_can_be_removed_under_patroni(cluster):
    host = cluster.hosts[0]
    assert "DROP ROLE" in host.type("matriarch route pgbouncer --remove 2>&1")
    assert "matriarch-" not in host.type("ls /etc/systemd/system")


def test_in_a_pause_no_server_is_restarted(cluster, writer):
    def started():
        return [host.ask("SELECT pg_postmaster_start_time(), pg_is_in_recovery()") for host in cluster.hosts]
    before = started()
    primary = cluster.primary()
    primary.type("matriarch pause --wait")
    hook = f"/etc/systemd/system/{UNITS[primary.name]}.service.d/fence.conf"
    primary.write(hook, "[Service]\nExecStopPost=/usr/bin/pkill postgres\n")
    assert "stopping the unit runs /usr/bin/pkill" in document(primary, f"systemctl daemon-reload; {MOVE}")["error"]
    primary.type(f"rm {hook}; systemctl daemon-reload")
    for command, program in (MOVE, "matriarch"), (BACK, "patroni"):
        cluster.all_at_once(command)
        assert cluster.programs() == [program] * 3 and started() == before
    cluster.hosts[0].type("matriarch resume --wait")


def test_the_primary_stays_while_a_logical_slot_would_be_lost(cluster):
    primary = cluster.primary()
    primary.type("""matriarch edit-config --force -p wal_level=logical -s 'ignore_slots=[{name: feed}]'""")
    until(lambda: "Pending restart" in primary.type(f"{PATRONICTL} list"), 30, "Patroni has seen it")
    primary.type(f"sleep 10; {PATRONICTL} restart 15-main {primary.name} --force")
    primary.ask("SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
    assert "would lose the logical slot feed" in document(primary, MOVE)["error"]


def test_no_confirmed_commit_was_lost(cluster, writer, record_property):
    until(lambda: writer.writes_since(time.time() - 5), 30, "it still writes")
    writer.stop()
    writer.check(cluster.primary())
    record_property("confirmed commits", len(writer.confirmed()))
