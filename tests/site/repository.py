"""pgBackRest with its repository on a host of its own, reached over TLS. It can be made slow, hanging or full."""
from contextlib import contextmanager

from manual import until

DATA = "/var/lib/postgresql/15/main"
PGBACKREST = "runuser -u postgres -- pgbackrest --stanza=main"
PEM = "/etc/pgbackrest.pem"  # one key and certificate for all ends
COMMON = f"""[global]
compress-type=lz4
start-fast=y
tls-server-address=*
tls-server-port=8433
tls-server-auth=pgbackrest=main
tls-server-ca-file={PEM}
tls-server-cert-file={PEM}
tls-server-key-file={PEM}
"""


def remote(prefix, host, port):
    options = {"": host.name, "-type": "tls", "-port": port, "-ca-file": PEM, "-cert-file": PEM, "-key-file": PEM}
    return "".join(f"{prefix}-host{name}={value}\n" for name, value in options.items())


class Repository:
    SETTINGS = ("-p archive_mode=on -p 'archive_command=pgbackrest --stanza=main archive-push %p' "
                "-s 'postgresql.recovery_conf.restore_command=pgbackrest --stanza=main archive-get %f %p'")

    def __init__(self, host, cluster):
        self.host, self.cluster = host, cluster
        names = ",".join(f"DNS:{one.name}" for one in (host, *cluster.hosts))
        self.pem = host.type(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=pgbackrest -addext subjectAltName={names}",
                             quiet=True)
        servers = "".join(f"{remote(f'pg{number}', one, 8433)}pg{number}-path={DATA}\n" for number, one in enumerate(cluster.hosts, 1))
        self.configure(host, f"repo1-retention-full=2\nrepo1-bundle=y\n[main]\n{servers}")
        host.type("mount -t tmpfs -o size=512m,uid=postgres tmpfs /var/lib/pgbackrest")
        host.serve("gate", "socat TCP-LISTEN:8432,fork,reuseaddr,nodelay EXEC:/src/programs/gate,nofork")
        for one in cluster.hosts:
            self.introduce(one)
        for one in (host, *cluster.hosts):
            one.serve("pgbackrest", "pgbackrest server", user="postgres")

    def configure(self, host, text):
        host.write(PEM, self.pem)
        host.write("/etc/pgbackrest.conf", COMMON + text)
        host.type(f"chown postgres {PEM} && chmod 600 {PEM}", quiet=True)

    def introduce(self, host):
        self.configure(host, f"{remote('repo1', self.host, 8432)}[main]\npg1-path={DATA}\n")

    def take_first_backup(self):
        self.host.type(f"{PGBACKREST} stanza-create && {PGBACKREST} backup --type=full")

    @contextmanager
    def between(self, begin, end):
        self.host.type(begin)
        try:
            yield
        finally:
            self.host.type(end)

    def slow(self):
        """Each call takes 1.5 s longer."""
        return self.between("echo 1.5 > /run/delay", "rm /run/delay")

    def hanging(self):
        """Connections are accepted, and nothing is answered."""
        return self.between("systemctl kill --signal=STOP pgbackrest", "systemctl kill --signal=CONT pgbackrest")

    def full(self):
        return self.between("cat /dev/zero 2>&1 > /var/lib/pgbackrest/ballast | grep 'No space'", "rm /var/lib/pgbackrest/ballast")

    def catch_up(self):
        """Waits until what the primary has written so far is archived."""
        primary = self.cluster.settle()
        primary.ask("SELECT txid_current()")  # so that there is something to switch away from
        segment = primary.ask("SELECT pg_walfile_name(pg_switch_wal() - 1)")
        until(lambda: any(self.host.root.glob(f"var/lib/pgbackrest/archive/main/*/*/{segment}-*.lz4")), 90, f"{segment} is archived")

    def restore_first_backup(self, host):
        """With all of the archive, into a server on that host that has nothing to do with the cluster."""
        self.introduce(host)
        first = min(self.host.root.glob("var/lib/pgbackrest/backup/main/*F")).name
        host.type(f"{PGBACKREST} restore --set={first} --archive-mode=off")
        host.type(f"runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl start -D {DATA} -l /var/log/postgresql/restore.log "
                  "-o '-c ssl=off -c primary_conninfo= -c synchronous_standby_names='")
        until(lambda: host.ask("SELECT pg_is_in_recovery()", quiet=True) == "f", 120, "the recovery ends")
