"""`create --from`: a server that Debian's scripts made becomes the first node of a cluster."""
import pytest
from manual import streams, until

DATA = "/var/lib/postgresql/15/main"


@pytest.fixture(scope="module")
def hosts(site):
    return site.begin("db1", "db2")


def test_what_would_be_left_behind_is_named(hosts):
    first, _ = hosts
    drop_in = "/etc/systemd/system/postgresql@15-main.service.d/socket.conf"
    first.type(f"mkdir $(dirname {drop_in}) && printf '[Service]\\nRuntimeDirectory=app\\n' > {drop_in} && systemctl daemon-reload")
    first.ask("CREATE DATABASE shop")
    first.type("runuser -u postgres -- psql shop -c 'CREATE UNLOGGED TABLE staging AS SELECT 1; CREATE UNLOGGED TABLE empty ()'")

    said = first.type(f"matriarch create --from {DATA} 2>&1", may_fail=True)
    assert "shop: public.staging" in said and "public.empty" not in said
    assert first.type("runuser -u postgres -- psql -At shop -c 'TABLE staging'") == "1\n"
    assert drop_in in first.type(f"matriarch create --from {DATA} --empty-unlogged --dry-run 2>&1")

    first.ask("DROP DATABASE shop")
    first.type(f"rm -r $(dirname {drop_in}) && systemctl daemon-reload")


def test_what_was_there_stays(hosts):
    first, second = hosts
    # What people do to a server: a setting, a user with a network, a standby with a slot.
    first.type("printf \"work_mem = '5MB'\nWork_Mem = '7MB'\napp.tenant = 'one'\n\" >> /etc/postgresql/15/main/postgresql.conf")
    first.type("echo 'host all app 10.0.0.0/24 scram-sha-256' >> /etc/postgresql/15/main/pg_hba.conf; pg_ctlcluster 15 main restart")
    first.ask("CREATE TABLE kept AS SELECT generate_series(1, 1000) AS n")
    first.ask("CREATE ROLE app LOGIN PASSWORD 'secret'")
    first.ask("ALTER SYSTEM SET log_min_duration_statement = 5000")
    first.type("pg_ctlcluster 15 main reload")
    first.ask("SELECT pg_create_physical_replication_slot('old_standby')")
    identity = first.ask("SELECT system_identifier FROM pg_control_system()")

    shown = first.type(f"matriarch create --from {DATA} --dry-run")
    assert "work_mem: 7MB" in shown and "old_standby" in shown
    assert [shown.lower().count(f" {name}:") for name in ("datestyle", "timezone", "work_mem")] == [1, 1, 1]
    assert "online" in first.type("pg_lsclusters") and not list((first.root / "etc/matriarch").iterdir())
    assert "is not the data directory of a Debian cluster" in first.type("matriarch create --from /var/lib/postgresql 2>&1", may_fail=True)

    # It can be had back, even where the new node does not come up.
    first.type(f"matriarch create --from {DATA}; systemctl stop matriarch@main; matriarch leave --force --skip-cluster-checks")
    is_as_before(first)

    line = next(line for line in first.type(f"matriarch create --from {DATA}").splitlines() if "matriarch join" in line)
    second.type(line.strip())
    assert streams(first, 1)
    for host in hosts:
        assert host.ask("SELECT count(*) FROM kept") == "1000"
        assert host.ask("SELECT system_identifier FROM pg_control_system()") == identity
        assert host.ask("SHOW work_mem") == "7MB"
        assert host.ask("SHOW app.tenant") == "one" and host.ask("SHOW log_min_duration_statement") == "5s"
        until(lambda host=host: host.ask("SELECT slot_name FROM pg_replication_slots WHERE slot_name = 'old_standby'"), 30, "the slot is there")
        assert second.type(f"psql 'host={host.address} user=app dbname=postgres' -Atc 'SELECT 1'", PGPASSWORD="secret") == "1\n"


def is_as_before(host):
    assert "online" in host.type("pg_lsclusters")
    assert host.ask("SELECT pg_is_in_recovery()") == "f"
    assert host.ask("SELECT count(*) FROM kept") == "1000"
    assert host.ask("SHOW app.tenant") == "one" and host.ask("SHOW log_min_duration_statement") == "5s"
    assert host.ask("SHOW hba_file") == "/etc/postgresql/15/main/pg_hba.conf"
    assert host.type("grep -v '#' /etc/postgresql/15/main/start.conf").strip() == "auto"
    assert host.type("systemctl is-enabled postgresql@15-main", may_fail=True).strip() == "enabled-runtime"


def test_debians_scripts_leave_it_alone(hosts, minor_versions):
    pid = (hosts[0].root / DATA.lstrip("/") / "postmaster.pid").read_text().splitlines()[0]
    assert "disabled" in hosts[0].type("pg_ctlcluster 15 main start 2>&1", may_fail=True)
    hosts[0].type("dpkg -i /src/minor/newer/postgresql-15_*.deb")
    assert (hosts[0].root / DATA.lstrip("/") / "postmaster.pid").read_text().splitlines()[0] == pid


def test_the_last_node_gives_the_server_back(hosts):
    first, second = hosts
    second.type("matriarch leave --force")
    first.type(f"systemctl stop matriarch@main; mv {DATA} /srv/disk; mkdir {DATA}; echo '/srv/disk {DATA} none bind,noauto' >> /etc/fstab")
    assert f"{DATA} is not mounted" in first.type("matriarch leave --force --skip-cluster-checks 2>&1", may_fail=True)
    first.type(f"sed -i /srv.disk/d /etc/fstab; rmdir {DATA}; mv /srv/disk {DATA}; systemctl start matriarch@main")
    until(lambda: first.ask("SELECT pg_is_in_recovery()", may_fail=True) == "f", 60, "it leads again")
    first.type("matriarch leave --force")
    is_as_before(hosts[0])
    hosts[0].type("! grep -ri matriarch /etc/postgresql")


@pytest.mark.parametrize("taken_by_an_earlier_version", [False, True])
def test_dropping_debians_cluster_deletes_no_data(hosts, taken_by_an_earlier_version):
    """`apt purge postgresql-15` does that after a major upgrade."""
    host = hosts[0]
    host.type(f"matriarch create --from {DATA}")
    if taken_by_an_earlier_version:
        host.type("cd /etc/postgresql/15/main && rm -r *matriarch* && sed -i /matriarch.conf/d postgresql.conf")
        host.type("dpkg -i /src/build/packages/matriarch_*.deb")
    host.type("cp -aT /etc/postgresql /root/debians && pg_dropcluster --stop 15 main")
    assert host.ask("SELECT count(*) FROM kept") == "1000"
    host.type("cp -aT /root/debians /etc/postgresql && matriarch leave --force")
    is_as_before(host)
