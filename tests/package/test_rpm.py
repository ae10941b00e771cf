"""The rpm under `rpm`, and the commands in the layouts of PGDG (db1) and Red Hat (db2). db3 stays Debian's."""
import pytest
import yaml
from base_system import PROJECT, download, output, run
from day_two import install_postgresql
from manual import join_lines, streams, until
from rpm_layout import PGDG, RED_HAT, RPM, rearrange


@pytest.fixture(scope="module")
def hosts(site):
    download(site.layers[-1], "rpm")
    hosts = site.begin("db1", "db2", "db3")
    for host, layout in zip(hosts, (PGDG, RED_HAT)):
        rearrange(host, layout)
    return hosts


def configured(hosts, key):
    return [yaml.safe_load(host.read("/etc/matriarch/main.yml"))["postgresql"][key] for host in hosts]


def refusal(host, command):
    return host.type(f"! {command} 2>&1")


@pytest.mark.parametrize("number, layout", enumerate((PGDG, RED_HAT)), ids=("pgdg", "red-hat"))
def test_a_server_is_taken_over_and_given_back(site, hosts, number, layout):
    host, other, take = hosts[number], hosts[1 - number], f"matriarch create --from {layout.data}"
    host.type(f"systemctl enable {layout.unit}")
    assert f"{layout.data} belongs to {layout.unit}" in refusal(host, f"matriarch create --data-dir {layout.data}")
    host.type(f"runuser -u postgres -- {layout.prefix}/bin/initdb --no-sync --auth=ident {layout.data}", quiet=True)
    assert f"port 5432 belongs to {layout.unit}" in refusal(host, "matriarch create")
    host.type(f"echo 'work_mem = 7MB' >> {layout.data}/postgresql.conf; systemctl start {layout.unit}")
    host.ask("CREATE TABLE kept AS SELECT 7")
    host.ask("ALTER SYSTEM SET lock_timeout = '9s'")
    checksums = f"cd {layout.data} && sha256sum postgresql.conf postgresql.auto.conf pg_hba.conf pg_ident.conf"
    before = host.type(checksums)

    drop_in = f"/etc/systemd/system/{layout.unit}.d/own.conf"
    host.write(drop_in, '[Service]\nEnvironment="NOTE=two words"\nEnvironmentFile=-/etc/keys\n')
    assert "sets NOTE, /etc/keys for the server," in host.type(f"systemctl daemon-reload; ! {take} 2>&1")
    host.type(f"rm {drop_in}; systemctl daemon-reload")

    stock = (RED_HAT, PGDG)[number]  # hosts that are alike get this directory by default
    other.type(f"rm -rf {stock.data}; {join_lines(host.type(take))[0]} --data-dir {stock.data}")
    assert "refused" in refusal(other, f"systemctl start {stock.unit}")
    assert other.ask("SELECT *, current_setting('work_mem'), current_setting('lock_timeout') FROM kept") == "7|7MB|9s"
    other.type(f"matriarch leave --force && rm -r {stock.data}/* /etc/systemd/system/{stock.unit}.d && systemctl daemon-reload")
    assert "refused" in refusal(host, f"systemctl start {layout.unit}")
    host.cut_power()
    site.boot([host])
    until(lambda: host.ask("SELECT current_setting('cluster_name'), pg_is_in_recovery()", may_fail=True) == "main|f", 60, "the node serves after a boot")
    assert host.type(f"systemctl show --value --property=ActiveState {layout.unit}") == "inactive\n"

    assert f"is managed by {layout.unit} again" in host.type("matriarch leave --force")
    assert host.type(checksums) == before and host.ask("DELETE FROM kept") == "DELETE 1"
    host.type(f"systemctl is-active {layout.unit} && systemctl is-enabled {layout.unit} && systemctl disable --now {layout.unit}")


@pytest.fixture(scope="module")
def nodes(hosts):
    for host, line in zip(hosts[1:], join_lines(hosts[0].type("matriarch create"))):
        host.type(line)
    until(lambda: streams(hosts[0], 2), 30, "two standbys stream")
    return hosts


def test_each_node_uses_the_layout_of_its_host(nodes):
    assert configured(nodes, "bin_dir") == ["/usr/pgsql-15/bin", "/usr/bin", "/usr/lib/postgresql/15/bin"]
    assert configured(nodes, "data_dir") == ["/var/lib/pgsql/15/main", "/var/lib/pgsql/15/main", "/var/lib/postgresql/15/main"]
    assert nodes[1].type("patronictl -c /etc/matriarch/main.yml list").count("streaming") == 2
    assert [node.ask("SHOW matriarch.commits_protected") for node in nodes] == ["on"] * 3


def later_rpm(work):
    """The same files under a higher version."""
    for component, pattern in (("matriarch", "matriarch-[0-9]*"), ("patroni-names", "matriarch-patroni*")):
        (work / component).mkdir(parents=True)
        run("bash", "-ec", f"rpm2archive - < {PROJECT}/build/packages/{pattern}.rpm | tar -xz", cwd=work / component)
    macros = {"_topdir": work, "_dbpath": work / "db", "staged": work, "built_version": 99, "scripts": PROJECT / "packaging/debian"}
    output("rpmbuild", "--quiet", "-bb", *(f"--define={name} {value}" for name, value in macros.items()), PROJECT / "packaging/rpm/matriarch.spec")


def test_an_upgrade_replaces_the_programs_and_leaves_postgresql_running(site, nodes):
    later_rpm(site.shared / "later")
    state = "SELECT pg_postmaster_start_time(), pg_is_in_recovery()"
    for host in nodes[:2]:
        before = host.ask(state)
        assert "failed" not in host.type(f"{RPM} --upgrade /src/later/RPMS/*/*.rpm 2>&1")
        assert host.type("rpm -q --queryformat %{VERSION} matriarch") == "99"
        programs = host.type("main=$(systemctl show --value --property=MainPID matriarch@main); "
                             "for pid in $main $(pgrep -P $main -f 'matriarch (store|agent)'); do readlink /proc/$pid/exe; done")
        assert programs.splitlines() == ["/usr/bin/matriarch-guardian", "/usr/bin/matriarch", "/usr/bin/matriarch"]
        assert host.ask(state) == before


def test_a_major_upgrade_finds_the_new_programs(nodes):
    nodes[0].ask("CREATE TABLE kept AS SELECT 7")
    assert refusal(nodes[0], "matriarch upgrade-major --to 17 --check").count("/usr/pgsql-17/bin has no pg_upgrade: dnf install postgresql17-server") == 2
    for host in nodes[:2]:
        host.type("mkdir /usr/lib/postgresql")
    install_postgresql(nodes, 17)
    for host in nodes[:2]:
        host.type("mv /usr/lib/postgresql/17 /usr/pgsql-17 && rmdir /usr/lib/postgresql")
    nodes[0].type("matriarch upgrade-major --to 17", "y\n")
    assert configured(nodes, "bin_dir") == ["/usr/pgsql-17/bin", "/usr/pgsql-17/bin", "/usr/lib/postgresql/17/bin"]
    assert all(host.ask("SELECT *, version() FROM kept").startswith("7|PostgreSQL 17.") for host in nodes)


def test_removing_it_hands_over_and_keeps_the_data(nodes):
    first, *others = nodes
    until(lambda: "Sync Standby" in first.type("matriarch list"), 30, "a standby is synchronous")
    assert first.ask("SELECT pg_is_in_recovery()") == "f"
    first.type(f"{RPM} --erase matriarch matriarch-patroni-names")
    first.type("test ! -e /usr/bin/matriarch && test -f /etc/matriarch/main.yml && test -f /var/lib/pgsql/15/main/PG_VERSION && ! pgrep -x postgres")
    until(lambda: "f" in [host.ask("SELECT pg_is_in_recovery()") for host in others], 30, "another node leads")
