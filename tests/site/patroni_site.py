"""A site as it is before Matriarch comes: Patroni 4 on Debian's etcd with the section `etcd`, behind HAProxy."""
import shutil

from base_system import PROJECT, run
from cluster import Cluster
from manual import until

FILE = "/etc/patroni/config.yml"
PACKAGES = "--no-install-recommends patroni python3-etcd python3-systemd"
ETCD = "http://10.0.0.20:2379"
SETTINGS = """scope: main
name: {name}
restapi:
  listen: {address}:8008
  connect_address: {address}:8008
  authentication: {{username: admin, password: secret}}
etcd:
  # on the application's host
  host: 10.0.0.20:2379

bootstrap:
  dcs: {{ttl: 30, loop_wait: 10, retry_timeout: 10, synchronous_mode: true, postgresql: {{use_pg_rewind: true}}}}
  initdb: [data-checksums]
postgresql:
  listen: 0.0.0.0:5432
  connect_address: {address}:5432
  data_dir: {data}
  bin_dir: /usr/lib/postgresql/15/bin
  pg_hba: [local all all peer, host all all all scram-sha-256, host replication all all scram-sha-256]
  authentication:
    superuser: {{username: postgres, password: secret}}
    replication: {{username: replicator, password: secret}}
"""


class PatroniSite(Cluster):
    file, service = FILE, "patroni"

    def __init__(self, site, hosts=None, data="/var/lib/postgresql/15/data"):
        """`hosts`: the application's, then the members'."""
        run("chroot", site.layers[-1], "apt-get", "install", "-qq", "--download-only", *PACKAGES.split(), "etcd-server")
        run(PROJECT / "scripts/fetch-package", "patroni-4")
        shutil.copytree(PROJECT / "build/patroni-4", site.shared / "patroni-4")
        self.site, (self.app, *self.hosts) = site, hosts or site.begin("app", "db1", "db2", "db3")
        self.app.write("/etc/default/etcd", f"ETCD_ENABLE_V2=true\nETCD_LISTEN_CLIENT_URLS={ETCD}\nETCD_ADVERTISE_CLIENT_URLS={ETCD}\n")
        self.app.type("pg_dropcluster --stop 15 main; apt-get install -qq --no-install-recommends -o Dpkg::Options::=--force-confold etcd-server", quiet=True)
        for host in self.hosts:
            host.type(f"pg_dropcluster --stop 15 main; apt-get install -qq {PACKAGES} && rm -r /usr/lib/python3/dist-packages/patroni*", quiet=True)
            host.write(FILE, SETTINGS.format(name=host.name, address=host.address, data=data))
            host.type(f"cp -r /src/patroni-4/usr / && chown postgres {FILE} && systemctl daemon-reload && systemctl restart patroni")
        self.settle().ask("CREATE ROLE app LOGIN PASSWORD 'secret'; GRANT CREATE ON SCHEMA public TO app")
        self.app.type("matriarch -d http://db1:8008 generate haproxy --clients 10.0.0.0/8 --output /etc/haproxy/haproxy.cfg")  # Patroni reports no pg_hba
        self.app.change("/etc/haproxy/haproxy.cfg", ("(?m)^global\n", "global\n  stats socket /run/haproxy/admin.sock level admin\n"))
        self.app.type("systemctl start haproxy")
        until(lambda: self.app.type("PGPASSWORD=secret psql -h app -p 5000 -U app postgres -Atc 'SELECT pg_is_in_recovery()'", may_fail=True) == "f\n", 20, "HAProxy")

    def type(self, command, answers="", **options):
        return super().type(command, answers, MATRIARCH_CONFIG_FILE=FILE, **options)

    def key(self, name):
        return self.app.type(f"curl -s {ETCD}/v2/keys/service/main/{name}", quiet=True)
