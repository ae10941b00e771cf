"""What the years do to a cluster. Each trait goes with any other."""
import shutil

import yaml
from manual import until
from old_cluster import SCHEDULE, STANZA, sql
from receivers import Subscriber, admit


class Trait:
    """The methods are called in this order. `CHANCE` is how often the campaign picks it: low where it makes operations refuse."""

    CHANCE, SINCE_VERSION = 0.5, 15
    LIBRARIES, PARAMETERS = (), {}

    def __str__(self):
        return type(self).__name__

    def while_stopped(self, cluster):
        pass

    def before_last_backup(self, cluster, primary):
        pass

    def after_last_backup(self, cluster, primary):
        pass

    def each_day(self, cluster, primary):
        pass

    def in_drill(self, spare):
        pass

    def before_way_back(self, story):
        """The cluster is upgraded, and a standby is kept back."""


def mount(cluster, volume, place):
    """A disk of each member's own, which takes over what lay there."""
    cluster.everywhere(f"""set -e; install -d -o postgres -g postgres -m 700 /mnt/volumes/{volume} {place}
        find {place} -mindepth 1 -maxdepth 1 -exec mv -t /mnt/volumes/{volume} {{}} +
        echo /mnt/volumes/{volume} {place} none bind >> /etc/fstab; mount {place} 2> /dev/null""")


def make_tablespace(cluster, primary, name, place):
    cluster.everywhere(f"runuser -u postgres -- mkdir -p -m 700 {place}")
    cluster.tablespaces.append(place)
    sql(primary, f"""CREATE TABLESPACE {name} LOCATION '{place}';
        CREATE TABLE in_{name} (id serial PRIMARY KEY USING INDEX TABLESPACE {name}, note text) TABLESPACE {name};
        INSERT INTO in_{name} (note) SELECT md5(n::text) FROM generate_series(1, 1000) n""", "shop")


class SeveralTimelines(Trait):
    def before_last_backup(self, cluster, primary):
        for _ in range(2):
            cluster.type(f"matriarch switchover main --candidate {cluster.synchronous_standby().name} --force", quiet=True)
            sql(cluster.settle(), "INSERT INTO orders (note) VALUES ('after a switchover')")


class ManyBackups(Trait):
    def before_last_backup(self, cluster, primary):
        for kind in ("diff", "incr", "full", "diff"):
            sql(primary, f"INSERT INTO orders (note) VALUES ('before a {kind} backup')")
            cluster.type(f"matriarch backup now --type {kind}", quiet=True)


class Powa(Trait):
    CHANCE, LIBRARIES, PARAMETERS = 0.3, ("pg_stat_statements", "powa"), {"powa.frequency": "5s"}

    def before_last_backup(self, cluster, primary):
        sql(primary, "CREATE DATABASE powa; \\c powa\nCREATE EXTENSION powa CASCADE")


class Cron(Trait):
    LIBRARIES, PARAMETERS = ("pg_cron",), {"cron.database_name": "shop", "cron.use_background_workers": "on"}

    def before_last_backup(self, cluster, primary):
        schedule = "* * * * *" if cluster.version == 15 else "5 seconds"  # Debian's for 15 knows no seconds
        sql(primary, f"""CREATE EXTENSION pg_cron SCHEMA pg_catalog; CREATE TABLE ticks (id uuid PRIMARY KEY DEFAULT gen_random_uuid());
            SELECT cron.schedule('{schedule}', 'INSERT INTO ticks DEFAULT VALUES')""", "shop")


class LoginTrigger(Trait):
    CHANCE, SINCE_VERSION = 0.7, 17

    def before_last_backup(self, cluster, primary):
        sql(primary, """CREATE TABLE logins (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), who text);
            INSERT INTO logins (who) SELECT 'app' FROM generate_series(1, 5000);
            CREATE FUNCTION note_login() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS
              $$ BEGIN IF NOT pg_is_in_recovery() THEN INSERT INTO public.logins (who) VALUES (session_user); END IF; END $$;
            CREATE EVENT TRIGGER note_login ON login EXECUTE FUNCTION note_login()""", "shop")


class UnloggedTable(Trait):
    def before_last_backup(self, cluster, primary):
        sql(primary, "CREATE UNLOGGED TABLE baskets (day int, item int, PRIMARY KEY (day, item))", "shop")

    def each_day(self, cluster, primary):
        sql(primary, f"INSERT INTO baskets SELECT {cluster.day}, generate_series(1, 300)", "shop")


class Subscribed(Trait):
    CHANCE, PARAMETERS = 0.3, {"wal_level": "logical"}

    def __init__(self, tables=("orders",)):
        self.tables = tables

    def before_last_backup(self, cluster, primary):
        [warehouse] = cluster.site.begin("warehouse")
        warehouse.type("pg_createcluster --start 15 main -o wal_retrieve_retry_interval=500ms -- --no-sync", quiet=True)
        cluster.subscriber = Subscriber(warehouse, cluster, self.tables)
        admit([cluster.subscriber], cluster)
        cluster.subscriber.start(cluster.settle())


class Tablespace(Trait):
    """As usual: its parent is root's."""

    CHANCE = 0.3

    def before_last_backup(self, cluster, primary):
        cluster.everywhere("mkdir /srv/disk && install -d -o postgres -g postgres -m 700 /srv/disk/usual")
        make_tablespace(cluster, primary, "usual", "/srv/disk/usual")


class TablespaceInHome(Trait):
    """Its parent is postgres's. Somebody has once copied its content."""

    CHANCE = 0.3

    def before_last_backup(self, cluster, primary):
        make_tablespace(cluster, primary, "home", "/var/lib/postgresql/space")
        cluster.everywhere("cd /var/lib/postgresql/space && for own in PG_*; do cp -a $own $own.copy; done")


class TablespaceOnMountPoint(Trait):
    CHANCE = 0.2

    def while_stopped(self, cluster):
        mount(cluster, "ssd", "/srv/ssd")

    def before_last_backup(self, cluster, primary):
        make_tablespace(cluster, primary, "ssd", "/srv/ssd")


class TablespaceInDataDirectory(Trait):
    """PostgreSQL only warns of it. pgBackRest takes no backup from then on."""

    CHANCE = 0.1

    def after_last_backup(self, cluster, primary):
        make_tablespace(cluster, primary, "inside", f"{cluster.data}/pg_tablespaces/inside")


class MountBelowDataDirectory(Trait):
    CHANCE = 0.15

    def while_stopped(self, cluster):
        mount(cluster, "exports", f"{cluster.data}/exports")
        cluster.everywhere(f"runuser -u postgres -- sh -c 'echo exported on $(hostname) > {cluster.data}/exports/customers.csv'")


class MountAtWal(Trait):
    CHANCE = 0.1

    def while_stopped(self, cluster):
        mount(cluster, "wal", f"{cluster.data}/pg_wal")


class KeyOfRoot(Trait):
    """In the data directory, with the owner and mode that PostgreSQL's manual allows. Each member has another."""

    CHANCE = 0.3

    def while_stopped(self, cluster):
        for host in cluster.hosts:
            key = yaml.safe_load(host.read("/etc/matriarch/main.yml"))["postgresql"]["parameters"]["ssl_key_file"]
            host.type(f"install -o root -g postgres -m 640 {key} {cluster.data}/server.key", quiet=True)
            host.change("/etc/matriarch/main.yml", (r"ssl_key_file: .*", "ssl_key_file: server.key"))


class KnownByName(Trait):
    """The members tell their host names, not their addresses."""

    CHANCE = 0.7

    def while_stopped(self, cluster):
        for host in cluster.hosts:
            host.change("/etc/matriarch/main.yml", (rf"(connect_address: \W?){host.address}(:5432|:8008)", rf"\g<1>{host.name}.example.org\2"))


class OwnFiles(Trait):
    """Named like PostgreSQL's, different on each member, and no longer as the last backup has them."""

    CHANCE = 0.6

    @staticmethod
    def type(cluster, script):
        cluster.everywhere(f"cd {cluster.data} && runuser -u postgres -- sh -ec '{script}'")

    def while_stopped(self, cluster):
        self.type(cluster, """mkdir pg_audit backup_scripts notes; echo a dump > backup_2024.sql; echo soon gone > notes/old.txt; hostname > notes/$(hostname).txt
            hostname > pg_audit/2024.log; chmod 640 pg_audit/2024.log; echo exit > backup_scripts/nightly.sh; chmod 750 backup_scripts/nightly.sh""")

    def after_last_backup(self, cluster, primary):
        self.type(cluster, "rm notes/old.txt; hostname > pg_notes.txt")

    def each_day(self, cluster, primary):
        self.type(cluster, f"mkdir -p pg_audit; echo day {cluster.day} on $(hostname) >> pg_audit/2024.log")


class RemovedLogins(Trait):
    """Each member's own pg_hba.conf counts. The last backup has a line and a user that are gone."""

    LINE = "hostnossl shop contractor all trust"

    def before_last_backup(self, cluster, primary):
        sql(primary, "CREATE USER contractor; CREATE USER intern PASSWORD 'secret'")
        cluster.change({"postgresql": {"pg_hba": None}})
        until(lambda: all("pg_hba" not in host.read(f"{cluster.data}/patroni.dynamic.json") for host in cluster.hosts), 30, "all have the new configuration", every_s=0.1)
        cluster.type(f"matriarch hba add --force --first '{self.LINE}'", quiet=True)

    def after_last_backup(self, cluster, primary):
        sql(primary, "DROP USER intern")
        cluster.type(f"matriarch hba remove --force '{self.LINE}'", quiet=True)


class ChecksumsOnSome(Trait):
    CHANCE = 0.25

    def __init__(self, without=("db2",)):
        self.without = without

    def __str__(self):
        return f"ChecksumsOnSome(not {' '.join(self.without)})"

    def while_stopped(self, cluster):
        for host in cluster.hosts:
            if host.name in self.without:
                host.type(f"runuser -u postgres -- /usr/lib/postgresql/{cluster.version}/bin/pg_checksums --disable --no-sync {cluster.data}", quiet=True)


class RaisedLimits(Trait):
    CHANCE = 0.3

    def after_last_backup(self, cluster, primary):
        cluster.restart_with({"max_connections": 150, "max_locks_per_transaction": 128})


class ForeignConfiguration(Trait):
    """The site's own pgbackrest.conf, which root owns and which says how long backups are kept."""

    CHANCE = 0.3

    def before_last_backup(self, cluster, primary):
        for host in cluster.hosts:
            host.write("/etc/pgbackrest.conf", f"# Ask the DBAs before you change this.\n[global]\nrepo1-path={cluster.repository}\nrepo1-bundle=y\n"
                       f"repo1-retention-full={SCHEDULE['matriarch']['backup']['keep']}\ncompress-type=zst\nstart-fast=y\n\n[{STANZA}]\npg1-path={cluster.data}\n")
        cluster.everywhere("chown root:postgres /etc/pgbackrest.conf && chmod 640 /etc/pgbackrest.conf")
        cluster.change({"matriarch": {"backup": None}})
        cluster.type(f"matriarch backup setup --stanza {STANZA} --force", quiet=True)


class DoomedDatabase(Trait):
    """It is dropped on the second day, as the first thing after a quiet night."""

    CHANCE = 0.3

    def before_last_backup(self, cluster, primary):
        sql(primary, "CREATE DATABASE legacy; \\c legacy\nCREATE TABLE contracts AS SELECT generate_series(1, 1000) n")

    def each_day(self, cluster, primary):
        if cluster.day == 2:
            sql(primary, "DROP DATABASE legacy")


class MonitoringView(Trait):
    """Later versions of the extension have other columns."""

    CHANCE, LIBRARIES = 0.3, ("pg_stat_statements",)

    def before_last_backup(self, cluster, primary):
        sql(primary, "CREATE EXTENSION pg_stat_statements; CREATE VIEW slow AS SELECT * FROM pg_stat_statements", "shop")


class AlteredSystem(Trait):
    """It names files that only the members' hosts have."""

    CHANCE = 0.3

    def before_last_backup(self, cluster, primary):
        for host in cluster.hosts:
            host.type(f"install -D -o postgres {sql(host, 'SHOW ssl_cert_file')} /etc/site/server.crt", quiet=True)
            sql(host, "ALTER SYSTEM SET ssl_cert_file = '/etc/site/server.crt'; SELECT pg_reload_conf()")
            host.type("ln -s C.utf8 /usr/lib/locale/xx_XX.utf8", quiet=True)
            sql(host, "ALTER SYSTEM SET lc_monetary = 'xx_XX.utf8'; SELECT pg_reload_conf()")


class BaseConfiguration(Trait):
    """The site's own settings, with an include that only the members' hosts have."""

    def while_stopped(self, cluster):
        for host in cluster.hosts:
            host.write("/etc/site/tuning.conf", "work_mem = 6MB\n")
        cluster.everywhere(f"""printf "include '/etc/site/tuning.conf'\\ngeqo_effort = 7\\n" >> {cluster.data}/postgresql.base.conf""")

    def in_drill(self, spare):
        assert sql(spare, "SHOW geqo_effort") == "7", "what works here stays"


class AlwaysTrigger(Trait):
    """It notes some DDL, and finds its table only by the application's search_path."""

    def before_last_backup(self, cluster, primary):
        sql(primary, """CREATE TABLE ddl_log (tag text);
            CREATE FUNCTION note_ddl() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO ddl_log VALUES (tg_tag); END $$;
            CREATE EVENT TRIGGER note_ddl ON ddl_command_end WHEN TAG IN ('GRANT', 'ALTER SUBSCRIPTION') EXECUTE FUNCTION note_ddl();
            ALTER EVENT TRIGGER note_ddl ENABLE ALWAYS""")


class Subscribing(Trait):
    """To a server elsewhere. While that subscription is enabled, it lacks no row."""

    CHANCE = 0.4

    def before_last_backup(self, cluster, primary):
        [self.publisher] = cluster.site.begin("supplier")
        self.publisher.type("pg_createcluster 15 main -o wal_level=logical -o listen_addresses='*' -o wal_sender_timeout=5s -- --no-sync && "
                            "echo host all all all trust >> /etc/postgresql/15/main/pg_hba.conf && pg_ctlcluster 15 main start", quiet=True)
        sql(self.publisher, "CREATE TABLE prices (day int); CREATE PUBLICATION prices FOR TABLE prices")
        sql(primary, "CREATE TABLE prices (day int); CREATE SUBSCRIPTION prices CONNECTION 'host=supplier dbname=postgres user=postgres' PUBLICATION prices")

    def each_day(self, cluster, primary):
        count = "SELECT count(*) FROM prices"
        published = sql(self.publisher, f"INSERT INTO prices VALUES ({cluster.day}); {count}")
        if sql(primary, "SELECT subenabled FROM pg_subscription WHERE subname = 'prices'") == "t":
            until(lambda: sql(primary, count) == published, 60, "the subscription has every row")

    def in_drill(self, spare):
        sql(spare, "SET statement_timeout = '20s'; DROP SUBSCRIPTION prices")
        assert sql(self.publisher, "SELECT slot_name FROM pg_replication_slots") == "prices"


class LibraryOfOneVersion(Trait):
    """It is taken into use after an upgrade, and only the new version has it."""

    CHANCE = 0.7

    def before_way_back(self, story):
        cluster, name = story.cluster, f"only_for_{story.cluster.version}"
        before = yaml.safe_load(cluster.type("matriarch show-config", quiet=True))["postgresql"]["parameters"].get("shared_preload_libraries")
        libraries = cluster.site.shared / f"postgresql-{cluster.version}/usr/lib/postgresql/{cluster.version}/lib"
        shutil.copy(libraries / "auto_explain.so", libraries / f"{name}.so")
        cluster.change({"postgresql": {"parameters": {"shared_preload_libraries": name}}})
        outcome = story.roll_back_to_kept_standby()
        assert not outcome.has_succeeded and name in outcome.said
        cluster.change({"postgresql": {"parameters": {"shared_preload_libraries": before}}})


# The slow ones, which every old cluster has.
SHARED = [SeveralTimelines(), ManyBackups()]
OPTIONAL = [DoomedDatabase, Powa, Cron, LoginTrigger, UnloggedTable, Subscribed, Tablespace, TablespaceInHome, TablespaceOnMountPoint, TablespaceInDataDirectory,
            MountBelowDataDirectory, MountAtWal, KeyOfRoot, KnownByName, OwnFiles, RemovedLogins, ChecksumsOnSome, RaisedLimits, ForeignConfiguration,
            MonitoringView, AlteredSystem, BaseConfiguration, AlwaysTrigger, Subscribing, LibraryOfOneVersion]
