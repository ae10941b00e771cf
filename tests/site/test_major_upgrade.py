"""docs/upgrading.md as it is written: 15 to 17 under load, and then a failover. bench/major-upgrade measures how long writes stop."""
from shop import Shop
from writers import Pgbench


def test_no_transaction_fails_and_all_members_agree(cluster, app):
    shop = Shop(cluster, app)
    shop.upgrade_under_load(17, scale=2)
    checksum = shop.check(17)
    cluster.settle().cut_power()
    Pgbench(app, cluster).check(cluster.settle())
    cluster.heal()
    assert shop.check(17) == checksum
