"""The old cluster goes from 15 to 17 under pgbench through PgBouncer."""
import inventory
import judge
import pytest
import traits
from commands import type_command
from pooled_load import PooledLoad, let_cluster_pause
from routers import LOGIN, serve_routers
from writers import Pgbench

REFUSED = [traits.MountAtWal]


class PgbenchTables(traits.Trait):
    def before_last_backup(self, cluster, primary):
        primary.type(f"pgbench --initialize --quiet 'host={primary.name} {LOGIN}'", quiet=True)


@pytest.fixture(scope="module")
def old(pasts):
    chosen = [trait(["orders", *Pgbench.AMOUNTS]) if trait is traits.Subscribed else trait()
              for trait in traits.OPTIONAL if trait.SINCE_VERSION <= 15 and trait not in REFUSED]
    cluster = pasts.cluster(15, [PgbenchTables(), *chosen])
    cluster.work(cluster.settle())
    return cluster


@pytest.fixture(scope="module")
def app(old):
    [host] = old.site.begin("app")
    serve_routers(host, old, ["pgbouncer"])
    let_cluster_pause(host, old)
    return host


@pytest.fixture(scope="module")
def upgraded(old, app):
    """The inventory of before, the plan, and the longest time without a commit."""
    before = inventory.of_cluster(old, thorough=False)
    load = PooledLoad(app, old, "load")
    outcome = type_command(old, old.hosts[0], "matriarch upgrade-major --to 17 --force")
    assert outcome.has_succeeded, outcome.said
    old.version = 17
    return before, outcome.plan, load.end()


def test_the_judge_has_no_finding(old, upgraded, record_property):
    """What pgbench has written is judged below. Here it only has to be the same on all members."""
    before, plan, stop_s = upgraded
    record_property("the old cluster to 17, seconds without a commit", round(stop_s, 1))
    written = {name: digest for name, digest in inventory.of_server(old.settle(), "data")["table"].items() if ".pgbench_" in name}
    assert not judge.findings(old, before, plan, before.data | {"table": before.data["table"] | written})


def test_the_books_balance_and_the_subscriber_has_the_same_rows(old, app, upgraded):
    Pgbench(app, old).check(old.settle())
    assert old.subscriber and inventory.subscriber_follows(old, 60), "it follows, whatever the plan has said"
