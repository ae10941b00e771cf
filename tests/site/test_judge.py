"""The judge notices planted faults, and nothing else."""
import inventory
import judge
import pytest
import traits
from old_cluster import sql

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def old(pasts):
    return pasts.cluster(15, [traits.Powa(), traits.UnloggedTable(), traits.OwnFiles(), traits.RemovedLogins()])


@pytest.fixture
def before(old):
    old.work(old.settle())
    return inventory.of_cluster(old, thorough=False)


def found(cluster, before, plan=""):
    return {(one.where, one.kind, one.name, one.how) for one in judge.findings(cluster, before, plan)}


def replace_on_disk(cluster, host, table, text, instead):
    """With new checksums, so that PostgreSQL notices nothing."""
    file = host.root / cluster.data.lstrip("/") / sql(host, f"SELECT pg_relation_filepath('{table}')", "shop")
    # Otherwise the replay after its start would write the page anew.
    sql(cluster.settle(), "CHECKPOINT")
    inventory.prove_service(cluster)
    host.type("systemctl stop matriarch@main")
    assert file.read_bytes().count(text) == 1
    file.write_bytes(file.read_bytes().replace(text, instead))
    for option in ("--disable", "--enable"):
        host.type(f"runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_checksums {option} --no-sync {cluster.data}", quiet=True)
    host.type("systemctl start matriarch@main")


def test_a_cluster_that_is_left_alone(old, before):
    assert not found(old, before)


def test_a_row_that_has_changed_on_one_standbys_disk(old, before):
    standby = old.synchronous_standby()
    replace_on_disk(old, standby, "ledger", b"entry 1999", b"Entry 1999")
    assert found(old, before, "All rows of ledger are lost.") == {(standby.name, "table", "shop.public.ledger", "changed")}
    replace_on_disk(old, standby, "ledger", b"Entry 1999", b"entry 1999")


def test_a_file_with_another_owner_and_one_that_is_gone(old, before):
    old.hosts[1].type(f"cd {old.data} && chown root pg_audit/2024.log && rm backup_2024.sql")
    owner, gone = ("db2", "file", f"{old.data}/pg_audit/2024.log", "changed"), ("db2", "file", f"{old.data}/backup_2024.sql", "gone")
    assert found(old, before, "backup_2024.sql stays. Something else is removed.") == {owner, gone}
    assert found(old, before, "backup_2024.sql is removed.") == {owner}
    old.hosts[1].type(f"chown postgres {old.data}/pg_audit/2024.log")


def test_somebody_who_is_let_in(old, before):
    host = old.hosts[2]
    host.change(f"{old.data}/pg_hba.conf", (r"\A", f"{traits.RemovedLogins.LINE}\n"))
    host.ask("SELECT pg_reload_conf()")
    assert found(old, before, "pg_hba.conf changes.") == {("db3", "login", "contractor to shop without TLS", "changed")}


def test_unlogged_rows_and_a_backup_may_go_if_the_plan_says_so(old, before):
    sql(old.settle(), "TRUNCATE baskets", "shop")
    backup = min(before.shared["backup"])
    label = backup.split("/")[1]
    next(old.site.nfs.glob(f"*/backup/*/{label}/backup.manifest")).unlink()
    emptied, gone = (before.primary, "unlogged table", "shop.public.baskets", "emptied"), ("repository", "backup", backup, "gone")
    assert found(old, before, "Unlogged tables are kept.") == {emptied, gone}
    assert not found(old, before, f"Unlogged tables are emptied. {label} expires.")


def test_an_index_that_lacks_a_row(old, before):
    standby = old.synchronous_standby()
    replace_on_disk(old, standby, "customers_name_key", b"customer 177", b"customer 1  ")
    assert found(old, before) == {(standby.name, "damage", "shop.customers_name_key", "new")}
