"""docs/upgrading.md as it is written: 15 to 17 to 18, with 500 tables and a tablespace, under pgbench through PgBouncer."""
import pytest
from day_two import FOR_OLDER_MINOR_VERSION, S3, ObjectStore, install, install_postgresql, make_tablespace
from manual import blocks, until
from pooled_load import POOLER, PooledLoad, let_cluster_pause
from writers import Pgbench

TABLES = """DO $$ BEGIN FOR i IN 1..500 LOOP
EXECUTE format('CREATE TABLE t%s (id int PRIMARY KEY, note text) TABLESPACE %s', i, CASE WHEN i % 5 = 0 THEN 'fast' ELSE 'pg_default' END);
EXECUTE format('INSERT INTO t%s SELECT n, md5(n::text) FROM generate_series(1, 20) n', i); END LOOP; END $$; CREATE EXTENSION amcheck"""
CHECKSUMS = """SELECT md5(string_agg(query_to_xml(format('SELECT count(*), sum(hashtext(t::text)) FROM %I t', tablename), false, true, '')::text, '' ORDER BY tablename))
FROM pg_tables WHERE schemaname = 'public'"""


@pytest.fixture(scope="module")
def shop(cluster, app):
    ObjectStore(cluster.site).introduce(cluster.hosts)
    install(cluster.hosts, "pgbackrest", ("fetch-postgresql", "pgbackrest"), "usr/bin/pgbackrest")
    cluster.type("matriarch backup setup --repo s3://backups --force", **S3)
    make_tablespace(cluster)
    cluster.settle().ask(f"{TABLES}; GRANT CREATE ON SCHEMA public TO app")
    app.type(f"pgbench --initialize --init-steps=dtp {POOLER}")
    let_cluster_pause(app, cluster)
    return cluster


def all_agree(cluster, version):
    position = cluster.settle().ask("SELECT pg_current_wal_lsn()")
    for host in cluster.hosts:
        until(lambda: host.ask(f"SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '{position}'") == "t", 30, "it is replayed")
        assert host.ask("SHOW server_version").startswith(str(version))
        host.type(f"runuser -u postgres -- /usr/lib/postgresql/{version}/bin/pg_amcheck postgres")
    [checksum] = {host.ask(CHECKSUMS, quiet=True) for host in cluster.hosts}
    return checksum


def upgrade_under_load(cluster, app, version, scale):
    """Returns the longest time between two commits, in seconds."""
    install_postgresql(cluster.hosts, version)
    app.type(f"pgbench --initialize --init-steps=Gv --scale={scale} {POOLER}", quiet=True)
    cluster.settle().ask(FOR_OLDER_MINOR_VERSION, quiet=True)
    load = PooledLoad(app, cluster, f"load{version}")
    for command in blocks("docs/upgrading.md", "## PostgreSQL, major version", "\n##")[0]:
        assert "Warning" not in cluster.type(command.replace("18", str(version)), "y\n")
    return load.end()


@pytest.fixture(scope="module")
def stops():
    return {}


@pytest.mark.parametrize("version, scale", [(17, 2), (18, 20)])
def test_no_transaction_fails_and_all_members_agree(shop, app, stops, version, scale, record_property):
    stops[version] = upgrade_under_load(shop, app, version, scale)
    record_property(f"to {version} at scale {scale}, seconds without a commit", round(stops[version], 1))
    checksum = all_agree(shop, version)
    shop.settle().cut_power()
    Pgbench(app, shop).check(shop.settle())
    shop.heal()
    assert all_agree(shop, version) == checksum


def test_writes_stop_briefly_whatever_the_size(stops):
    assert max(stops.values()) <= 15 and stops[18] <= 1.2 * stops[17]
