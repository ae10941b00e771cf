"""Debian's Patroni with its stock file, under load: where docs/migrating-from-patroni.md begins."""
import json
import subprocess

from base_system import download
from manual import blocks, until
from routers import LOGIN
from writers import Writer

(_, CHECK, MOVE), (BACK,) = blocks("docs/migrating-from-patroni.md", "# Migrating", "\n## ")
FILE = "/etc/patroni/15-main.yml"
PATRONICTL = f"patronictl -c {FILE}"
CERTIFICATE = "/etc/ssl/certs/ssl-cert-snakeoil.pem"
ETCD = "http://10.0.0.20:2379"
# As pip's users write it: another name, the user by number, Python by its path, a file relative to the directory, and a password in the environment.
OWN_UNIT = """[Service]
User=USER
WorkingDirectory=/etc/patroni
Environment=PATRONI_REPLICATION_PASSWORD=rep-pass
ExecStart=/usr/bin/python3 /usr/bin/patroni own.yml
KillMode=process
[Install]
WantedBy=multi-user.target
"""
UNITS = {"db1": "patroni@15-main", "db2": "patroni", "db3": "database"}


class DebianSite:
    def __init__(self, site):
        download(site.layers[-1], "patroni, python3-etcd, etcd-server")
        self.app, *self.hosts = site.begin("app", *UNITS)
        self.app.write("/etc/default/etcd", f"ETCD_LISTEN_CLIENT_URLS={ETCD}\nETCD_ADVERTISE_CLIENT_URLS={ETCD}\n")
        self.app.type("pg_dropcluster --stop 15 main; apt-get install -qq --no-install-recommends -o Dpkg::Options::=--force-confold etcd-server", quiet=True)
        for host in self.hosts:
            host.type("pg_dropcluster --stop 15 main; apt-get install -qq --no-install-recommends patroni python3-etcd", quiet=True)
            host.write("/etc/patroni/dcs.yml", "etcd3:\n  host: 10.0.0.20:2379\n")
            host.type("ip route add default via 10.0.0.254 && pg_createconfig_patroni 15 main")
            host.write("/usr/local/bin/note-role", '#!/bin/sh\necho "$2" > /tmp/role\n')
            host.type("chmod 755 /usr/local/bin/note-role")
            host.change(FILE, ("(?m)^postgresql:", "postgresql:\n  callbacks: {on_role_change: /usr/local/bin/note-role}"))
        _, second, third = self.hosts
        second.type(f"ln -s {FILE} /etc/patroni/config.yml")
        third.type(f"sed '/rep-pass/d' {FILE} > /etc/patroni/own.yml")
        third.write("/etc/systemd/system/database.service", OWN_UNIT.replace("USER", third.type("id -u postgres").strip()))
        for host in self.hosts:
            host.type(f"systemctl enable --now {UNITS[host.name]}")
            until(lambda: host.ask("SELECT 1", may_fail=True, quiet=True), 90, f"{host.name} runs")
        primary = self.primary()
        # The line that the stock file offers for applications; and without a synchronous mode nothing is promised.
        primary.ask("CREATE ROLE app LOGIN PASSWORD 'secret'")
        self.hosts[0].type(f"{PATRONICTL} show-config | sed 's/^  pg_hba:/&\\n  - host all all 10.0.0.0\\/24 md5/' > /root/config"
                           f" && {PATRONICTL} edit-config --force --replace /root/config && {PATRONICTL} edit-config --force -s synchronous_mode=true")
        self.hosts[0].type("matriarch wait --for primary --for streaming=all --for sync --timeout 90s")

    def start_writer(self):
        writer = Writer(self.app, "direct", [f"host={host.name} {LOGIN}" for host in self.hosts])
        writer.start(self.primary())
        until(lambda: writer.writes_since(0), 40, "it writes")
        return writer

    def primary(self):
        [primary] = [host for host in self.hosts if host.ask("SELECT pg_is_in_recovery()", quiet=True) == "f"]
        return primary

    def standbys(self):
        primary = self.primary()
        return [host for host in self.hosts if host is not primary]

    def timeline(self):
        return int(self.primary().ask("SELECT pg_walfile_name(pg_current_wal_lsn())")[:8], 16)

    def programs(self):
        return [host.type(f"basename $(readlink /proc/$(systemctl show -P MainPID {UNITS[host.name]})/exe)").startswith("matriarch") and "matriarch" or "patroni"
                for host in self.hosts]

    def all_at_once(self, command):
        running = [subprocess.Popen(host.shell(command), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) for host in self.hosts]
        said = [one.communicate(timeout=400)[0] for one in running]
        print(*said, sep="\n")
        assert [one.returncode for one in running] == [0, 0, 0], said

    def reinit(self, standby):
        """By Patroni's tool, and judged by the files."""
        mark = "/var/lib/postgresql/15/main/base/1/from-before"
        standby.type(f"runuser -u postgres touch {mark} && {PATRONICTL} reinit 15-main {standby.name} --force")
        until(lambda: not (standby.root / mark[1:]).exists(), 60, "the old data is gone")
        until(lambda: standby.ask("SELECT status FROM pg_stat_wal_receiver", may_fail=True, quiet=True) == "streaming", 90, "it streams again")
        standby.type("matriarch wait --for streaming=all --for sync --timeout 90s")


def document(host, command):
    return json.loads(host.type(f"{command} --json", may_fail=True))
