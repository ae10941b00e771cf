"""A client that adds no timeout of its own to a write gap."""
import time
from contextlib import ExitStack
from typing import Any

import psycopg2

from . import system
from .node import Node
from .writer import Ack, Writer, lost_writes


class QuietWriter(Writer):
    """Costs its node little: refused writes are not logged, and a server that stops or starts is not flooded with connections."""

    CONNECT_PATIENCE_S = 10.0
    RECONNECT_AFTER_S = 0.1

    def connect(self, node: Node) -> Any:
        try:
            connection = super().connect(node)
            cursor = connection.cursor()
            cursor.execute("SET log_min_messages = log")
            self.await_answer(connection, None)
            return connection
        except psycopg2.Error:
            self.pause(self.RECONNECT_AFTER_S)
            raise


class Client(ExitStack):
    """One writer for each node, on a connection that it keeps. A context manager; it needs the table of writer.prepare().

    Each writer sits on its node's host, so it also records what a primary confirms while cut off. It rests `pause_s` after a commit
    and `again_after_s` after a standby's refusal: a gap is too long by their sum at most.
    """

    def __init__(self, nodes: list[Node], pause_s: float = 0.004, again_after_s: float = 0.004) -> None:
        super().__init__()
        first_id = time.monotonic_ns()
        self.writers = {node: QuietWriter([node], pause_s, first_id + index, len(nodes), None, again_after_s, node.place and node.place.namespace)
                        for index, node in enumerate(nodes)}

    def __enter__(self) -> "Client":
        for writer in self.writers.values():
            self.enter_context(writer)
        return self

    @property
    def acks(self) -> list[Ack]:
        return sorted((ack for writer in self.writers.values() for ack in writer.acks), key=lambda ack: ack.acknowledged)

    def wait_for_acks(self, count: int, deadline_s: float = 30, other_than: Node | None = None) -> Node:
        """Returns the first node that confirms `count` more commits."""
        wanted = {node: len(writer.acks) + count for node, writer in self.writers.items() if node is not other_than}
        return system.wait_until(lambda: next((node for node in wanted if len(self.writers[node].acks) >= wanted[node]), None), deadline_s,
                                 lambda: f"{count} commits; last errors: {[writer.errors[-1:] for writer in self.writers.values()]}")

    def gap_after(self, moment: float, until: float | None = None) -> float:
        """The longest time without a confirmed commit, from the last one before `moment` to `until` or now. On the monotonic clock."""
        end = time.monotonic() if until is None else until
        times = [ack.acknowledged for ack in self.acks]
        window = [max((at for at in times if at <= moment), default=moment), *(at for at in times if moment < at < end), end]
        return max(later - earlier for earlier, later in zip(window, window[1:]))

    def lost(self, primary: Node) -> list[int]:
        """Stops writing, and returns the ids of the confirmed commits that this node lacks."""
        self.close()
        return lost_writes(self.writers.values(), primary)
