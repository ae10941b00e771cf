"""What every store has to see a cluster through: it hangs for a moment, a switchover, the loss of a host, its own outage."""
import time

from . import system
from .writer import Writer, lost_writes, prepare, two_writers


def live_through_its_days(herd, store, on_leader=lambda node: None):
    """`store` can be frozen, thawed, killed and started; `on_leader` waits until it shows that this node leads."""
    herd.start(90)
    first = herd.leader()
    prepare(first)
    on_leader(first)
    with Writer(herd.nodes) as writer:
        writer.wait_for_acks(100)
        store.freeze()  # the lease goes on
        time.sleep(3)
        store.thaw()
        assert herd.wait_leader(20) is first
        assert herd.wait_healthy(20) is first  # which also waits until it has the store again

        herd.do("switchover", herd.scope, "--leader", first.name, "--candidate", herd.candidate().name, "--force")
        second = herd.wait_leader(30, other_than=first)
        on_leader(second)
        herd.wait_healthy(60)

        killed_at = second.kill_everything()
        third = herd.wait_leader(45, other_than=second)
        writer.wait_for_acks(100, 20)
        print(f"writes again {writer.gap_after(killed_at):.1f} s after the primary's host was lost")
        second.start()
        herd.wait_healthy(90)

        store.kill()
        system.wait_until(lambda: not third.postmaster_is_primary(), 30, "without the store nobody writes when the lease has run out")
        store.start()
        herd.wait_healthy(90)
        writer.wait_for_acks(100, 30)
    assert two_writers([writer]) == []
    assert lost_writes([writer], herd.leader()) == []


def hand_over_both_ways(site):
    """A node of Patroni and one of Matriarch share the store: each leads, by the other's command."""
    site.start()
    assert [member["role"] for member in site.nodes[1].members()] == ["leader", "replica"]
    site.switch_to(site.nodes[1], "matriarch")
    site.wait_healthy(60)
    site.switch_to(site.nodes[0], "patronictl")
    site.wait_healthy(60)


def fail_over_both_ways(site):
    """Each kind takes over when the host of the other is lost, and the other comes back as its standby."""
    site.start()
    for lost, other in (site.nodes, reversed(site.nodes)):
        lost.kill_everything()
        assert site.wait_leader(60, other_than=lost) is other
        lost.start()
        site.wait_healthy(90)
