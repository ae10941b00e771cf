"""Clients around a fault, and the verdict on what they saw."""
import time

from .writer import Writer, lost_writes, two_writers

# A busy machine delays a commit by fractions of a second. What takes this long has waited for something else.
STANDSTILL_S = 5


class Watch:
    """Writers through every node at once: one as a client would, one pinned to each node, which must not get a word in edgeways.

    `beside`: nodes whose pinned client sits in the node's own network, so that it goes on reaching it when the node is cut off.
    """

    def __init__(self, herd, beside=()):
        self.herd = herd
        base = time.monotonic_ns()
        self.client = Writer(herd.nodes, first_id=base)
        self.pinned = {
            node.name: Writer([node], pause_s=0.005, first_id=base + (i + 1) * 10**13, patience_s=None, again_after_s=0.02,
                              namespace=node.place.namespace if node in beside else None)
            for i, node in enumerate(herd.nodes)}
        self.writers = [self.client, *self.pinned.values()]

    def __enter__(self):
        for writer in self.writers:
            writer.start()
        self.client.wait_for_acks(100, 30)
        return self

    def __exit__(self, kind, error, trace):
        self.stop()

    def stop(self):
        for writer in self.writers:
            writer.stop()

    def heal(self):
        """Waits until clients are served again and the herd is whole; then the writers end."""
        self.client.wait_for_acks(50, 60)
        self.herd.wait_healthy(90)
        self.stop()

    def judge(self, two_writers_are_known=False, nothing_may_be_lost=False):
        """After the fault: heals, then nothing may have gone wrong. Asynchronous replication loses commits only with a node."""
        self.heal()
        assert sum(len(writer.acks) for writer in self.writers) > 200, "too few writes to show anything"
        if not two_writers_are_known:
            assert two_writers(self.writers) == []
        if nothing_may_be_lost or self.herd.dynamic["synchronous_mode"]:
            assert lost_writes(self.writers, self.herd.leader()) == []
        assert len({node.status()["timeline"] for node in self.herd.nodes}) == 1

    def assert_undisturbed(self, primary):
        """The session on that primary was never ended, and commits never stood still."""
        session = self.pinned[primary.name]
        assert [error for at, error in session.errors if at > session.acks[0].acknowledged] == [], self.herd.diagnosis
        assert self.client.silences(STANDSTILL_S) == [], self.herd.diagnosis

    def late_acks(self, node, woken):
        """Commits that a node acknowledged on an outdated timeline after it had been woken: sent or acknowledged later than that."""
        acks = [ack for writer in self.writers for ack in writer.acks]
        newest = max(ack.timeline for ack in acks)
        return [ack for ack in acks if ack.node == node.name and ack.timeline < newest and ack.acknowledged > woken]


class Uneventful:
    """A stretch of time in which clients must notice nothing: no ended session, the same leader on the same timeline."""

    def __init__(self, herd):
        self.herd, self.leader = herd, herd.leader()
        self.timeline = self.leader.status()["timeline"]
        self.watch = Watch(herd)

    def __enter__(self):
        self.watch.__enter__()
        self.watch.pinned[self.leader.name].wait_for_acks(1)
        self.began = time.monotonic()
        return self

    def last(self, seconds):
        """Looks on for so long. Commits must go on meanwhile, so one that waits for the end of the fault hangs here."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.watch.client.wait_for_acks(10)
            assert self.leader.postmaster_is_primary(), f"{self.leader.name} was demoted{self.herd.diagnosis}"

    def __exit__(self, kind, error, trace):
        if kind is not None:
            self.watch.stop()
            return
        self.watch.judge(nothing_may_be_lost=True)
        print(f"at most {self.watch.client.gap_after(self.began) * 1000:.0f} ms without a commit")
        self.watch.assert_undisturbed(self.leader)
        assert self.herd.leader() is self.leader and self.leader.status()["timeline"] == self.timeline
