"""docs/migrating-a-database.md between two clusters, from 15 to 18. bench/import measures how long writes stop."""
from manual import until
from moving_in import Upgrade
from ways_in import causes

OURS = "SELECT count(*) FROM (SELECT FROM pg_publication UNION ALL SELECT FROM pg_subscription UNION ALL SELECT FROM pg_replication_slots WHERE plugin > '') a"


def test_no_transaction_fails_while_both_clusters_switch_over_and_the_import_is_cut_forth_and_back(cluster):
    upgrade = Upgrade(cluster)
    old, new = upgrade.old, upgrade.new

    def switch_both_over(open_side):
        for side in (old, new):
            side.type("matriarch wait --for protected && matriarch switchover --force")
            upgrade.serves(open_side)
        until(lambda: not causes(old) and new.findings() == {"operation_unfinished"}, 60, lambda: f"nothing is wrong: {causes(old)} {causes(new)}")

    old.type("matriarch edit-config --force -s synchronous_mode=false")
    assert "Set synchronous_mode=true in the source cluster" in new.type(f"{upgrade.move.start} --full-identity --force 2>&1", may_fail=True)
    old.type("matriarch edit-config --force -s synchronous_mode=true")
    upgrade.start()
    switch_both_over(old)
    upgrade.cut("cut", new)
    switch_both_over(new)
    upgrade.cut("back", old)
    upgrade.cut("cut", new)
    upgrade.end_load()
    new.type("matriarch import finish", "y\n")

    assert [upgrade.ask(side, OURS) for side in (old, new)] == ["0", "0"]
    until(lambda: not causes(old) and not causes(new), 60, lambda: f"nothing is wrong: {causes(old)} {causes(new)}")
    for host in old.hosts:
        host.cut_power()
    upgrade.app.cut_power()
    old.site.boot([upgrade.app])
    new.type("matriarch switchover --force")
    upgrade.routers_lead_to(new, 30)  # they need the old cluster no more
