"""A cluster that has been lived in: an application, a repository, and the traits that it is given."""
import json
from concurrent.futures import ThreadPoolExecutor

from base_system import download
from cluster import Cluster
from day_two import install, install_postgresql
from manual import join_lines, until

EXTENSIONS = ["postgresql-15-cron", "postgresql-15-powa"]
STANZA, REPOSITORY = "main", "/mnt/nfs/first"
# A busy machine must cause no failover, and no backup expires.
CALM = {"ttl": 30, "loop_wait": 1, "retry_timeout": 10, "matriarch": {"failover": {"backoff_after": 0}}}
SCHEDULE = {"matriarch": {"backup": {"keep": 20, "verify_every": 0}}}
APPLICATION = r"""
CREATE USER app PASSWORD 'secret'; GRANT CREATE ON SCHEMA public TO app;
CREATE EXTENSION amcheck;
CREATE TABLE orders (number serial PRIMARY KEY, note text);
INSERT INTO orders (note) SELECT md5(n::text) FROM generate_series(1, 500) n;
\c template1
CREATE EXTENSION amcheck;
\c postgres
CREATE DATABASE shop;
ALTER DATABASE shop SET random_page_cost = 2;
\c shop
CREATE TABLE customers (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text UNIQUE, letter text);
INSERT INTO customers (name, letter) SELECT 'customer ' || n, (SELECT string_agg(md5(i::text), '') FROM generate_series(1, n) i) FROM generate_series(1, 200) n;
CREATE TABLE ledger AS SELECT n, 'entry ' || n AS entry FROM generate_series(1, 2000) n;
VACUUM (FREEZE, ANALYZE) ledger;
SELECT lo_from_bytea(4711, 'a scanned contract');
"""


def on_each(hosts, work):
    """All at once. Returns the results by the hosts' names."""
    with ThreadPoolExecutor() as pool:
        return dict(zip((host.name for host in hosts), pool.map(work, hosts)))


def sql(host, script, database="postgres"):
    """Each statement is a transaction."""
    return host.type(f"runuser -u postgres -- /usr/lib/postgresql/15/bin/psql -XAtq -v ON_ERROR_STOP=1 {database}", script, quiet=True).strip()


class OldCluster(Cluster):
    """Members of PostgreSQL `version`, and perhaps a witness. The databases postgres and shop are the application's."""

    def __init__(self, nodes, version, members):
        self.hosts, self.witnesses, self.site, self.version = nodes[:members], nodes[members:], nodes[0].site, version
        self.data, self.repository = f"/var/lib/postgresql/{version}/main", REPOSITORY
        self.traits, self.tablespaces, self.subscriber, self.day = [], [], None, 0

    def found(self):
        first, *others = self.hosts
        self.make_repository(REPOSITORY)
        first.type(f"matriarch create --bin-dir /usr/lib/postgresql/{self.version}/bin --backup-repo {REPOSITORY}", quiet=True)
        self.change(CALM)
        self.change(SCHEDULE)
        sql(first, APPLICATION)
        for host in [*others, *self.witnesses]:
            self.join(host, "--witness" if host in self.witnesses else "")

    def join(self, host, options=""):
        [line] = join_lines(next(one for one in self.running() if one is not host).type("matriarch invite", quiet=True))
        host.type(f"{line} {options}", quiet=True)

    def start(self, traits):
        for trait in traits:
            trait.while_stopped(self)
        on_each([*self.hosts, *self.witnesses], lambda host: host.type("systemctl -q enable --now matriarch@main", quiet=True))

    def age(self, traits):
        self.traits += traits
        self.settle()
        parameters = {name: value for trait in traits for name, value in trait.PARAMETERS.items()}
        if libraries := [library for trait in traits for library in trait.LIBRARIES]:
            parameters["shared_preload_libraries"] = ",".join(libraries)
        if parameters:
            self.restart_with(parameters)
        for trait in traits:
            trait.before_last_backup(self, self.settle())
        self.type("matriarch backup now --type full", quiet=True)
        for trait in traits:
            trait.after_last_backup(self, self.settle())

    def stop(self):
        """The servers stop cleanly. The last agent would wait long for a store that has no majority any more."""
        primary = self.settle()
        on_each([host for host in self.hosts if host is not primary], lambda host: host.type("systemctl -q disable --now matriarch@main", quiet=True))
        primary.type("systemctl -q disable matriarch@main && systemctl stop --no-block matriarch@main", quiet=True)
        until(lambda: primary.type(f"test -e {self.data}/postmaster.pid || echo stopped", quiet=True), 60, "the primary stops", every_s=0.2)
        on_each(self.witnesses, lambda host: host.type("systemctl -q disable --now matriarch@main", quiet=True))

    def everywhere(self, command):
        return on_each(self.hosts, lambda host: host.type(command, quiet=True))

    def change(self, configuration):
        self.type("matriarch edit-config --force --apply -", json.dumps(configuration), quiet=True)

    def restart_with(self, parameters):
        self.change({"postgresql": {"parameters": parameters}})
        until(lambda: all(row.get("Pending restart") for row in self.members().values()), 30, "all wait for a restart", every_s=0.2)
        self.type("matriarch restart main --force", quiet=True)
        self.settle()

    def give_up_subscriber(self):
        name = self.subscriber.name
        self.subscriber.host.destroy()
        self.subscriber = None
        self.change({"slots": {name: None}})
        slot = f"FROM pg_replication_slots WHERE slot_name = '{name}'"
        # The server does not notice soon that the host is gone.
        until(lambda: not any(sql(host, f"SELECT count(pg_terminate_backend(active_pid)) {slot} HAVING count(*) > 0") for host in self.hosts), 60, "its slot is dropped")

    def make_repository(self, place):
        self.type(f"install -d -o postgres -g postgres -m 750 {place}", quiet=True)

    def seen_from_here(self, place):
        return self.site.nfs / place.removeprefix("/mnt/nfs/")

    def archived(self, segment):
        """Its file in the archive of the newest system, if it is there."""
        archives = self.seen_from_here(self.repository).glob(f"archive/{STANZA}/*-*")
        newest = max(archives, key=lambda archive: int(archive.name.split("-")[1]))
        return next((file for file in newest.glob(f"{segment[:16]}/{segment}-*") if file.suffix != ".tmp"), None)

    def work(self, primary):
        """A day of the application and the operators."""
        self.day += 1
        for trait in self.traits:
            trait.each_day(self, primary)
        sql(primary, f"""INSERT INTO orders (note) SELECT 'day {self.day}' FROM generate_series(1, 100); DELETE FROM orders WHERE number % 50 = {self.day};
            \\c shop
            UPDATE customers SET letter = letter || {self.day} WHERE id % 10 = {self.day % 10}; INSERT INTO customers (name) VALUES ('of day {self.day}');
            CREATE TABLE report_{self.day} AS SELECT * FROM customers WHERE id < 20; DROP TABLE IF EXISTS report_{self.day - 1}""")


class Pasts:
    """What all old clusters of one version and size share takes long, so it happens once, and each gets a copy of the disks."""

    def __init__(self, site, shared_traits):
        """From now on the site's hosts have PostgreSQL 15, 17 and 18 with two extensions, a pgBackRest that knows them, and no cluster of Debian's."""
        self.site, self.shared_traits, self.saved = site, shared_traits, {}
        download(site.layers[-1], ", ".join(EXTENSIONS))
        [image] = site.begin("image")
        image.type(f"pg_dropcluster --stop 15 main && apt-get install -qq {' '.join(EXTENSIONS)}", quiet=True)
        for version in (17, 18):
            install_postgresql([image], version)
        install([image], "pgbackrest", ("fetch-postgresql", "pgbackrest"), "usr/bin/pgbackrest")
        site.add_layer(image)

    def cluster(self, version, traits, members=3, witnesses=0):
        """All hosts of before end."""
        self.site.clear()
        past = f"past-{version}-{members}-{witnesses}"
        if past not in self.saved:
            first = OldCluster(self.site.begin(*(f"db{number + 1}" for number in range(members + witnesses))), version, members)
            first.found()
            first.age(self.shared_traits)
            first.stop()
            self.saved[past] = self.site.save(past)
        cluster = OldCluster(self.site.revive(self.saved[past]), version, members)
        cluster.start(traits)
        cluster.age(traits)
        return cluster
