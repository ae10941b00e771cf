"""An import into a second cluster on the same hosts: docs/reference/import.md."""
from manual import until
from moving_in import Upgrade
from ways_in import causes


def test_no_transaction_fails_and_the_old_nodes_can_leave(cluster):
    upgrade = Upgrade(cluster, is_beside=True)
    old, new = upgrade.old, upgrade.new
    host = new.hosts[1]
    assert "several nodes" in host.type("matriarch status 2>&1", may_fail=True)
    assert "add --beside" in host.type("matriarch create third 2>&1", may_fail=True)
    assert "Nothing was changed" in host.type(f"{new.type('matriarch invite').strip()} && matriarch create new --beside")

    upgrade.start()
    for word, side in (("cut", new), ("back", old), ("cut", new)):
        upgrade.cut(word, side)
    upgrade.end_load()
    new.type("matriarch import finish", "y\n")
    until(lambda: not causes(old) and not causes(new), 60, lambda: f"nothing is wrong: {causes(old)} {causes(new)}")

    new.settle().cut_power()
    new.heal()
    primary = old.settle()
    for host in sorted(old.hosts, key=lambda host: host is primary):
        host.type("matriarch leave --force --skip-cluster-checks", **old.environment)  # of the last two, the standby may have the only vote
    new.settle()
    assert all("new" in host.type("matriarch list") for host in old.hosts), "the one node that is left needs no -c"
    upgrade.routers_lead_to(new)
