"""docs/backups.md as it is written: a table is dropped under load, after two failovers, and comes back in each of the three ways."""
import time

import pytest
from day_two import S3, ObjectStore, make_tablespace
from manual import blocks, join_lines, until
from routers import ROUTERS
from writers import Writer

EXAMPLE_TIME = "2030-05-29 14:32:00+02"
DIGEST = "SELECT count(*), sum(number) FROM orders"


def commands(heading):
    return blocks("docs/backups.md", f"## {heading}", r"\n## |\Z")


@pytest.fixture(scope="module")
def object_store(cluster):
    store = ObjectStore(cluster.site)
    store.introduce(cluster.hosts)
    make_tablespace(cluster)
    assert "instead" not in cluster.type(commands("Setting up backups")[0][-1], "y\n", **S3), "the backup comes from a standby"
    return store


@pytest.fixture(scope="module")
def before_the_drop(cluster, object_store, app):
    """A time, and what the table had then."""
    writer = Writer(app, "orders", [ROUTERS["haproxy"]])
    writer.start(primary := cluster.settle())
    primary.ask("ALTER TABLE orders SET TABLESPACE fast")
    for command in commands("Taking and verifying backups")[0]:
        cluster.type(command)
    for _ in range(2):
        primary.cut_power()
        cluster.settle()
        primary, now = cluster.heal(), time.time()
        until(lambda: writer.writes_since(now), 30, "the application writes")
    writer.check(primary)
    digest, moment = primary.ask(f"LOCK orders; {DIGEST}; SELECT clock_timestamp()").splitlines()[-2:]
    until(lambda: primary.ask(DIGEST) != digest, 10, "it goes on writing")
    primary.ask("DROP TABLE orders")
    writer.stop()
    return moment, digest


def test_no_secret_is_in_the_store_or_a_log(cluster, object_store):
    assert not cluster.type(f"journalctl | grep -rl {S3['AWS_SECRET_ACCESS_KEY']} - /var/lib/matriarch /run/matriarch /var/log/pgbackrest", may_fail=True)


def test_the_table_comes_back_alone(cluster, before_the_drop):
    (moment, digest), primary = before_the_drop, cluster.settle()
    [searches], [knows_the_moment] = commands("Restoring a single table")
    assert "dropped at" in primary.type(f"{searches} --dry-run")
    primary.type(knows_the_moment.replace(EXAMPLE_TIME, moment))
    assert primary.ask(DIGEST) == digest
    primary.ask("DROP TABLE orders")


def test_a_second_server_has_the_table(cluster, before_the_drop):
    (moment, digest), primary = before_the_drop, cluster.settle()
    [[starts, _, removes]] = commands("Restoring to a temporary instance")
    primary.type(starts.replace(EXAMPLE_TIME, moment))
    assert primary.type(f"runuser -u postgres -- psql -h /var/lib/postgresql/then -Atc '{DIGEST}'").strip() == digest
    primary.type(removes)


def test_the_whole_cluster_goes_back(cluster, before_the_drop):
    moment, digest = before_the_drop
    for command in commands("Point-in-time recovery of the whole cluster")[0]:
        cluster.type(command.replace(EXAMPLE_TIME, moment), "y\n")
    cluster.settle().cut_power()
    cluster.settle()
    cluster.heal()
    assert [host.ask(DIGEST) for host in cluster.hosts] == [digest] * 3


def test_new_hosts_begin_from_the_backup(cluster, object_store, before_the_drop):
    primary = cluster.settle()
    primary.ask("INSERT INTO orders VALUES (1)")
    digest = primary.ask(DIGEST)
    primary.type("runuser -u postgres -- pgbackrest --stanza=main check")
    for host in cluster.hosts:
        host.destroy()
    first, second = hosts = cluster.site.begin("db4", "db5")
    object_store.introduce(hosts)
    for host in hosts:
        host.type("install -d -o postgres /srv/fast")
    assert "backups of another cluster" in first.type("matriarch create --backup-repo s3://backups/postgresql 2>&1", may_fail=True, **S3)
    second.type(join_lines(first.type(commands("Restoring after losing all hosts")[0][0], **S3))[0])
    assert first.ask(DIGEST) == second.ask(DIGEST) == digest
    until(lambda: "repo1-s3-bucket" in second.read("/etc/pgbackrest.conf"), 30, "the new member has the repository's configuration")
    assert "passed the restore test" in first.type("matriarch backup verify")


def test_a_cluster_has_backups_from_its_start(site, object_store):
    [host] = site.begin("db6")
    object_store.introduce([host])
    host.type("matriarch create fresh --backup-repo s3://backups/fresh", MATRIARCHCTL_BACKUP_PASSPHRASE="secret", **S3)
    assert "passed the restore test" in host.type("matriarch backup verify")


def test_a_drill_and_a_successor_have_the_configuration_and_touch_nothing_of_the_other(site):
    site.clear()
    lost, spare, new = site.begin("db1", "db2", "db3")
    lost.type("install -d -o postgres /mnt/nfs/backups && matriarch create --backup-repo /mnt/nfs/backups")
    lost.ask("""CREATE USER leaver PASSWORD 'secret'; CREATE USER shop SUPERUSER PASSWORD 'secret'; CREATE TABLE kept AS SELECT 7 AS n;
        CREATE EXTENSION dblink; CREATE EXTENSION postgres_fdw; CREATE SERVER living FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host 'db1');
        CREATE USER MAPPING FOR postgres SERVER living OPTIONS (user 'shop', password 'secret');
        CREATE FOREIGN TABLE far (n int) SERVER living OPTIONS (table_name 'kept')""")
    lost.type("matriarch route pgbouncer && matriarch backup now && matriarch hba add --force --first 'host all leaver all reject'")
    lost.type("matriarch edit-config --force -p timezone=Asia/Tokyo -p work_mem=7168 -s synchronous_mode_strict=true")
    until(lambda: lost.type("grep -rl Asia/Tokyo /mnt/nfs/backups/archive", may_fail=True), 10, "the repository has the change")

    def is_as_the_lost_one(host):
        def gets_in(user):
            return host.type(f"psql -h localhost -U {user} -Atc 'TABLE kept' postgres", PGPASSWORD="secret", may_fail=True) == "7\n"
        return (host.ask("SHOW timezone"), host.ask("SHOW work_mem")) == ("Asia/Tokyo", "7MB") and gets_in("shop") and not gets_in("leaver")

    spare.type("matriarch create trial --from-backup /mnt/nfs/backups --stanza main --drill")
    assert is_as_the_lost_one(spare)
    for statement in "DELETE FROM far", "SELECT dblink_exec('host=db1 dbname=postgres user=shop password=secret', 'DELETE FROM kept')":
        spare.ask(statement, may_fail=True)
    assert spare.ask("DELETE FROM kept") == "DELETE 1" and lost.ask("TABLE kept") == "7"

    lost.cut_power()
    left = new.type("matriarch create --from-backup /mnt/nfs/backups").split("Remaining manual steps")[1]
    assert "strict mode" in left and "matriarch route pgbouncer" in left
    assert is_as_the_lost_one(new)
    assert new.ask("SELECT count(*), count(rolpassword) FROM pg_authid WHERE rolname LIKE 'matriarch_pgbouncer_%'") == "1|0"


def test_recovered_data_outlasts_a_first_start_that_fails(site):
    site.clear()
    lost, new = site.begin("db1", "db2")
    lost.type("install -d -o postgres /mnt/nfs/backups && matriarch create --backup-repo /mnt/nfs/backups")
    lost.ask("CREATE TABLE kept AS SELECT 7 AS n; ALTER ROLE replicator VALID UNTIL '2020-01-01'")
    lost.type("echo synchronous_standby_names = gone >> /var/lib/postgresql/15/main/postgresql.base.conf; matriarch backup now")
    lost.cut_power()
    new.type("mount -t tmpfs -o ro none /var/run/postgresql")
    command = "matriarch create --from-backup /mnt/nfs/backups --port 5440 --data-dir /var/lib/postgresql/recovered"
    said = new.type(f"{command} 2>&1", may_fail=True)
    assert "/var/run/postgresql" in said and "The recovered data remains" in said
    assert "already has a node" in new.type(f"{command} --drill 2>&1", may_fail=True)
    new.type("systemctl stop matriarch@main; umount /var/run/postgresql; rm -r /mnt/nfs/backups/backup/main/2*/bundle")
    assert "matriarch join" in new.type(command)
    assert new.ask("UPDATE kept SET n = 8 WHERE n = 7", PGPORT=5440) == "UPDATE 1"
    assert new.ask("SELECT count(*) FROM pg_roles WHERE rolvaliduntil < now()", PGPORT=5440) == "0"
