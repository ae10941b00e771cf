"""A cluster made as README.md says: `create` on one plain host, `join` on the others."""
import json
import re
import subprocess
import time
from pathlib import Path

import pytest
from manual import answers_to, blocks, commands_in, streams, until

EXPIRE = "cd /etc/matriarch/main; openssl x509 -in /root/matriarch/main/node.crt -signkey node.key -days -1 > node.crt"
STORE_AND_AGENT = "pgrep -f '^/usr/bin/matriarch (store|agent) '"


def typed(host, command):
    """The line that `create` or `invite` printed, on that host."""
    return host.type(command.strip())


@pytest.fixture(scope="module")
def hosts(site):
    hosts = site.begin("db1", "db2", "db3")
    _, install, make, _, look = blocks("README.md")
    assert install[1].startswith("apt install") and make[0].startswith("matriarch create")
    # Everything that passes between the hosts meanwhile.
    capture = subprocess.Popen(["ip", "netns", "exec", site.network, "tcpdump", "-i", "lan", "-w", site.work / "traffic", "-U", "-s", "0"], stderr=subprocess.DEVNULL)
    began = time.monotonic()
    lines = [line for line in hosts[0].type(make[0].split("#")[0]).splitlines() if "matriarch join" in line]
    assert len(lines) == 2
    for host, line in zip(hosts[1:], lines):
        typed(host, line)
    took = time.monotonic() - began
    print(f"three nodes stream {took:.1f} s after the first command")
    assert streams(hosts[0], 2)
    capture.terminate()
    capture.wait()
    return hosts


def test_nothing_secret_passes_in_clear_or_lies_open(site, hosts):
    traffic = (site.work / "traffic").read_bytes()
    assert len(traffic) > 100_000
    for host in hosts:
        text = (host.root / "etc/matriarch/main.yml").read_text()
        secrets = re.findall(r"password: (\w+)", text)
        assert len(set(secrets)) == 4
        assert not [secret for secret in secrets if secret.encode() in traffic]
        log = host.journal()
        assert log and not [secret for secret in secrets if secret in log]
        for file in [host.root / "etc/matriarch/main.yml", *(host.root / "etc/matriarch/main").iterdir()]:
            assert file.stat().st_mode & 0o777 == 0o600, file


def test_the_readme(hosts):
    for command in blocks("README.md")[4]:
        hosts[0].type(command, answers_to(command), PGPASSWORD="secret")
    until(lambda: streams(hosts[0], 2), 30, "the former primary follows")


def password_of(host):
    """Of the superuser."""
    text = (host.root / "etc/matriarch/main.yml").read_text()
    return re.search(r"superuser:\n\s+password: (\w+)", text)[1]


def test_a_second_create_changes_nothing(hosts):
    before = (hosts[0].root / "etc/matriarch/main.yml").read_text()
    said = hosts[0].type("matriarch create 2>&1; echo code $?")
    assert "is already a node of main. Nothing was changed" in said and "code 0" in said
    assert (hosts[0].root / "etc/matriarch/main.yml").read_text() == before


def test_everybody_on_a_host_may_look(hosts):
    """Without reading a password."""
    hosts[0].type("runuser -u nobody -- test ! -r /etc/matriarch/main.yml")
    look = "runuser -u nobody -- matriarch"
    assert hosts[0].type(f"{look} list").count("streaming") == 2
    assert hosts[0].type(f"{look} status").startswith("main  OK")
    assert "run this command as root or postgres" in hosts[0].type(f"{look} switchover --force 2>&1", may_fail=True)
    assert 'not of "mian"' in hosts[0].type(f"{look} list mian 2>&1", may_fail=True)
    assert 'The configured cluster is "main"' in hosts[0].type("matriarch list mian 2>&1", may_fail=True)


def test_a_token_is_good_for_one_node_of_one_cluster(site, hosts):
    line = hosts[0].type("matriarch invite").strip()
    [fourth] = site.begin("db4")
    shown = fourth.type(f"{line} --dry-run")
    assert "name: db4" in shown and "generated when the command runs" in shown
    typed(fourth, f"{line} --witness")
    until(lambda: "witness" in hosts[0].type("matriarch store status", may_fail=True), 30, "the witness is a member")
    assert "password" not in (fourth.root / "etc/matriarch/main.yml").read_text()
    assert fourth.type("matriarch status").startswith("main  OK")
    [fifth] = site.begin("db5")
    assert "already used by db4" in fifth.type(f"{line} 2>&1", may_fail=True)
    assert not list((fifth.root / "etc/matriarch").iterdir())
    # Of another cluster.
    other = next(line for line in fifth.type("matriarch create other").splitlines() if "matriarch join" in line)
    token = other.split("--token ")[1]
    [sixth] = site.begin("db6")
    assert "is not a node of the cluster that issued this token" in sixth.type(f"matriarch join 10.0.0.1 --token {token} 2>&1", may_fail=True)
    for host in (fourth, fifth, sixth):
        host.destroy()


def test_a_host_that_is_not_free_is_found_before_the_token_is_used(site, hosts):
    """Debian's package starts a server of its own, and somebody has used it."""
    line = hosts[0].type("matriarch invite").strip()
    [seventh] = site.begin("db7")
    seventh.ask("CREATE USER somebody")
    for command in (line, "matriarch create"):
        assert "it belongs to the Debian cluster 15/main" in seventh.type(f"{command} 2>&1", may_fail=True)
    assert "is not an address of this host. Its addresses are: 10.0.0.7" in seventh.type(f"{line} --address 10.0.0.77 2>&1", may_fail=True)
    assert not list((seventh.root / "etc/matriarch").iterdir())
    seventh.type("pg_dropcluster --stop 15 main; install -d /var/lib/postgresql/15/main")  # of root, as a new disk is
    typed(seventh, line)
    seventh.type("matriarch leave --force")
    # The last node of a cluster ends it.
    seventh.type("rm -r /var/lib/postgresql/15/main && matriarch create own && matriarch leave --force && test ! -e /etc/matriarch/own.yml")
    seventh.destroy()


def test_certificates_are_renewed_without_a_restart(hosts):
    before = hosts[0].type("cat /etc/matriarch/main/node.crt")
    assert hosts[0].type("matriarch tls renew").count("expires") == 3
    assert hosts[0].type("cat /etc/matriarch/main/node.crt") != before
    shown = "openssl s_client -connect 10.0.0.1:{} {} < /dev/null 2> /dev/null | openssl x509 -noout -serial"
    wanted = hosts[0].type("openssl x509 -noout -serial -in /etc/matriarch/main/node.crt")
    for port, more in ((8008, ""), (5432, "-starttls postgres")):
        until(lambda port=port, more=more: hosts[1].type(shown.format(port, more), may_fail=True) == wanted, 90, f"port {port} shows the new certificate")


@pytest.mark.parametrize("make, certificate, key", [
    ("cp /etc/matriarch/main/node.key server.key", "/etc/matriarch/main/node.crt", "server.key"),
    ("cp /etc/matriarch/main/node.crt server.crt", "server.crt", "/etc/matriarch/main/node.key"),
    ("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop -keyout server.key -out server.crt", "server.crt", "server.key")])
def test_after_a_renewal_postgresql_starts_with_copies_and_keeps_the_sites_certificate(hosts, make, certificate, key):
    host, file, data = hosts[2], "/etc/matriarch/main.yml", "/var/lib/postgresql/15/main"
    as_made, look, is_the_sites = host.read(file), f"cd {data} && cat {certificate}", make.startswith("openssl")
    host.type(f"cd {data} && runuser -u postgres -- {make}")
    host.change(file, ("ssl_cert_file: .*", f"ssl_cert_file: {certificate}"), ("ssl_key_file: .*", f"ssl_key_file: {key}"))
    before = host.type(look)
    said = host.type("matriarch tls renew 2>&1")
    assert (host.type(look) == before) == (f"PostgreSQL keeps using {data}/server.crt" in said) == is_the_sites
    host.type("systemctl restart matriarch@main && matriarch wait --for streaming=all --timeout 30s")
    host.write(file, as_made)
    host.type(f"systemctl restart matriarch@main && matriarch wait --for streaming=all --timeout 30s && rm {data}/server.*")


def test_a_renewal_keeps_the_stores_address_and_names_what_it_drops(hosts):
    host, file = hosts[2], "/etc/matriarch/main.yml"
    as_made = host.read(file)
    host.type("matriarch tls renew --tls-name former.example.org && sed -i /former/d /etc/matriarch/main/tls-names")
    host.change(file, (r"(connect_address: \W?)10.0.0.3(:5432|:8008)", r"\g<1>db3\2"))
    assert "is not valid for former.example.org. " in host.type("matriarch tls renew 2>&1")
    assert "IP Address:10.0.0.3" in host.type("openssl x509 -noout -text -in /etc/matriarch/main/node.crt")
    host.write(file, as_made)


def test_a_new_key_replaces_a_damaged_one(hosts):
    host, key = hosts[2], "/etc/matriarch/main/node.key"
    before = host.read(key)
    host.type(f"echo damaged > {key}")
    said = host.type("! matriarch tls renew 2>&1")
    assert key in said and "--new-key" in said
    host.type("matriarch tls renew --new-key && systemctl restart matriarch@main && matriarch wait --for streaming=all --timeout 30s")
    assert host.read(key) != before and host.type(f"stat -c %a:%U {key}") == "600:postgres\n"


def test_a_certificate_by_alter_system_is_named_and_keeps_its_key(hosts):
    host, key = hosts[2], "/etc/matriarch/main/node.key"
    before = host.read(key)
    host.type("cd /var/lib/postgresql/15/main && cp -p /etc/matriarch/main/node.crt copy.crt")
    host.ask("ALTER SYSTEM SET ssl_cert_file = 'copy.crt'")
    said = host.type("matriarch tls renew 2>&1")
    assert "ssl_cert_file was set with ALTER SYSTEM" in said and said.count("expires") == 2
    assert "ALTER SYSTEM" in host.type("! matriarch tls renew --new-key 2>&1") and host.read(key) == before
    host.ask("ALTER SYSTEM RESET ssl_cert_file")
    host.type("matriarch tls renew && rm /var/lib/postgresql/15/main/copy.crt")


def test_a_node_leaves_and_comes_back(hosts):
    said = json.loads(hosts[2].type("matriarch leave --force --json"))
    assert said["left"] == "main"
    assert (hosts[2].root / said["data_dir"].lstrip("/") / "PG_VERSION").exists()
    until(lambda: "10.0.0.3" not in hosts[0].type("matriarch store status; matriarch list", may_fail=True), 30, "it is no member any more")
    hosts[2].type(f"rm -r {said['data_dir']}")
    typed(hosts[2], hosts[0].type("matriarch invite"))
    assert streams(hosts[0], 2)


def test_the_first_node_founds_no_second_cluster_after_it_lost_everything(hosts):
    hosts[0].type("systemctl stop matriarch@main; rm -r /var/lib/matriarch/main /var/lib/postgresql/15/main; systemctl start matriarch@main")
    until(lambda: streams(hosts[1], 2), 60, "it is a standby of the cluster that it had begun")


def test_haproxy_finds_the_primary_and_a_standby(hosts):
    hosts[0].type(blocks("docs/reference/routers.md", "## HAProxy")[0][0])
    hosts[0].type("systemctl start haproxy")
    ask = "psql 'host=10.0.0.1 port={} user=postgres dbname=postgres' -Atc 'SELECT pg_is_in_recovery()'"
    for port, answer in ((5000, "f\n"), (5001, "t\n")):
        until(lambda port=port, answer=answer: hosts[0].type(ask.format(port), may_fail=True, PGPASSWORD=password_of(hosts[0])) == answer, 20, f"port {port}")


def pids_of_postgresql(host):
    return (host.root / "var/lib/postgresql/15/main/postmaster.pid").read_text().splitlines()[0]


@pytest.mark.parametrize("slip, said", [("chown root: /etc/matriarch/main.yml", "Permission denied"),
                                        ("echo 'tags: [' >> /etc/matriarch/main.yml", "its configuration file has an error"),
                                        ("chown root: /etc/matriarch/main/node.key", "node.key: Permission denied"),
                                        (EXPIRE, "node.crt has expired"),
                                        ("sed -i 's/^name: .*/name: other/' /etc/matriarch/main.yml", "its name, scope"),
                                        ("sed -i 's,postgresql/15/main,postgresql/15/new,' /etc/matriarch/main.yml", "is not postgresql.data_dir"),
                                        ("groupadd late; usermod -aG late postgres; chown root:late /etc/matriarch/main.yml; chmod 640 /etc/matriarch/main.yml",
                                         "Permission denied")])
def test_an_upgrade_ends_no_program_that_would_not_start_again(hosts, slip, said):
    host = hosts[1]
    before = host.type(STORE_AND_AGENT)
    host.type(f"cp -a /etc/matriarch /root; {slip}")
    told = host.type("dpkg -i /src/build/packages/matriarch_*.deb 2>&1")
    host.type("cp -a /root/matriarch /etc")
    assert said in told and "is still running the old version" in told
    assert host.type(STORE_AND_AGENT) == before


def test_an_upgrade_ends_no_store_that_the_majority_needs(hosts):
    standby, other = sorted(hosts, key=lambda host: host.type("runuser -u postgres -- psql -Atc 'SELECT NOT pg_is_in_recovery()'"))[:2]
    before = other.type(STORE_AND_AGENT)
    standby.type("systemctl stop matriarch@main")
    until(lambda: "store_voter_silent" in other.type("matriarch status --json", may_fail=True), 20, "its store is missed")
    told = other.type("dpkg -i /src/build/packages/matriarch_*.deb 2>&1")
    standby.type("systemctl start matriarch@main")
    assert f"would lose its quorum, because there is no response from {standby.name}" in told
    assert other.type(STORE_AND_AGENT) == before
    other.type("matriarch wait --for streaming=all")


def test_an_upgrade_replaces_a_store_that_has_no_leader(hosts):
    """The new program may be the cure."""
    alone, *others = sorted(hosts, key=lambda host: host.type("runuser -u postgres -- psql -Atc 'SELECT NOT pg_is_in_recovery()'"))
    before = set(alone.type(STORE_AND_AGENT).split())
    for host in others:
        host.type("systemctl stop matriarch@main")
    until(lambda: "store_unreachable" in alone.type("matriarch status --json", may_fail=True), 60, "its store has no leader")
    told = alone.type("dpkg -i /src/build/packages/matriarch_*.deb 2>&1")
    after = set(alone.type(STORE_AND_AGENT).split())
    for host in others:
        host.type("systemctl start matriarch@main")
    assert "restarting it with the new version anyway" in told and "failed to start" not in told
    assert len(after) == 2 and not after & before
    alone.type("matriarch wait --for streaming=all")


def test_an_upgrade_under_load_is_not_noticed(hosts):
    """The same version once more: its files are new, and each running program is replaced."""
    password, before = password_of(hosts[0]), [pids_of_postgresql(host) for host in hosts]
    uri = hosts[0].type("matriarch dsn --all").strip() + " user=postgres dbname=postgres"
    hosts[0].type(f'psql "{uri}" -c "CREATE TABLE load (at timestamptz)"', PGPASSWORD=password)
    # A pause of fixed length: the pauses of pgbench's own --rate are random, up to 70 ms in so many rows.
    hosts[0].type("printf 'INSERT INTO load VALUES (clock_timestamp());\\n\\\\sleep 5 ms\\n' > /tmp/load.sql; "
                  f"nohup /usr/lib/postgresql/15/bin/pgbench -n -c 1 -T 45 -f /tmp/load.sql '{uri}' > /tmp/load.log 2>&1 &", PGPASSWORD=password)
    # The guardian, the store and the agent. What copies PostgreSQL's log belongs to that server, and goes with it.
    programs = ("main=$(systemctl show --value --property=MainPID matriarch@main); readlink /proc/$main/exe; "
                "for child in $(cat /proc/$main/task/*/children); do readlink /proc/$child/exe; done | grep 'matriarch\\b[^-]*$'")
    for host in hosts:
        host.type("dpkg -i /src/build/packages/matriarch_*.deb")
        running = host.type(programs)
        assert [Path(program).name for program in running.splitlines()] == ["matriarch-guardian", "matriarch", "matriarch"]
    until(lambda: "number of transactions" in hosts[0].type("cat /tmp/load.log"), 60, "the load has ended")
    assert "number of failed transactions: 0" in hosts[0].type("cat /tmp/load.log")
    gap = "SELECT max(gap) FROM (SELECT 1000 * extract(epoch FROM at - lag(at) OVER (ORDER BY at)) AS gap FROM load) g"
    longest = float(hosts[0].type(f'psql "{uri}" -Atc "{gap}"', PGPASSWORD=password))
    print(f"longest time without a write: {longest:.0f} ms")
    assert longest < 5000, "commits stood still"  # bench/site measures how long they wait
    assert [pids_of_postgresql(host) for host in hosts] == before


def install_postgresql(hosts, which):
    for host in hosts:
        host.type(f"dpkg -i /src/minor/{which}/postgresql-15_*.deb")
    return hosts[0].type("/usr/lib/postgresql/15/bin/postgres --version").split()[2]


def test_a_new_minor_version_is_taken_into_use(hosts, minor_versions):
    older = install_postgresql(hosts, "older")
    before = [pids_of_postgresql(host) for host in hosts]
    began = hosts[0].type("date -Iseconds").strip()
    assert "done" in hosts[0].type("matriarch rolling-restart --force")
    # Had it been interrupted, it would go on there.
    assert "no member needs a restart" in hosts[0].type(f"matriarch rolling-restart --force --since {began}")
    assert not set(before) & {pids_of_postgresql(host) for host in hosts}
    assert "no member needs a restart" in hosts[0].type(f"matriarch upgrade-minor --to {older} --force")
    newer = install_postgresql(hosts, "newer")
    if older == newer:
        pytest.skip(f"Debian has one minor version of PostgreSQL 15 today: {newer}")
    password, uri = password_of(hosts[0]), hosts[0].type("matriarch dsn --all").strip() + " user=postgres dbname=postgres"
    hosts[0].type(f'psql "{uri}" -c "CREATE TABLE orders (number int)"', PGPASSWORD=password)
    # Writes one row after the other and remembers which were confirmed. A login takes as long as many rows, so a session writes fifty.
    (hosts[0].root / "tmp/order").write_text(rf"""for first in $(seq 1 50 100000); do
  seq $first $((first + 49)) | sed 's/.*/INSERT INTO orders VALUES (&);\n\\echo &/' | psql "{uri}" -q -v ON_ERROR_STOP=1 >> /tmp/confirmed
  test -e /tmp/enough && break; done""")
    hosts[0].type("nohup bash /tmp/order > /dev/null 2>&1 &", PGPASSWORD=password)
    switchovers = len(hosts[0].type("matriarch history -f tsv").splitlines())
    assert "done" in hosts[0].type(f"matriarch upgrade-minor --to {newer} --force")
    hosts[0].type("touch /tmp/enough; sleep 1")
    assert len(hosts[0].type("matriarch history -f tsv").splitlines()) == switchovers + 1
    confirmed = set((hosts[0].root / "tmp/confirmed").read_text().split())
    there = set(hosts[0].type(f'psql "{uri}" -Atc "SELECT number FROM orders"', PGPASSWORD=password).split())
    print(f"{older} to {newer}: {len(confirmed)} rows confirmed meanwhile, {len(confirmed - there)} lost")
    assert len(confirmed) > 20 and confirmed <= there
    for host in hosts:
        assert host.type("runuser -u postgres -- psql -Atc 'SHOW server_version'").split()[0] == newer
    assert "install the new version there" in hosts[0].type("matriarch upgrade-minor --to 15.99 --force 2>&1", may_fail=True)


def test_running_a_cluster(hosts):
    for command in commands_in("docs/administration.md", "## Checking cluster status", "## Changing a setting"):
        hosts[1].type(command, may_fail="status" in command)  # its code tells what is wrong
    for block in [*blocks("docs/administration.md"), blocks("docs/upgrading.md")[1]]:
        for command in block:
            for host in hosts if "on each node" in command else hosts[:1]:
                until(lambda: streams(hosts[0], 2), 60, "two standbys stream")
                host.type(command, answers_to(command), PGPASSWORD="secret")
