"""A stop that reaches PostgreSQL while it starts again after a crash. Before the redo has begun, a fast one would never end."""
import signal
import threading
import time
from pathlib import Path

from herd import system
from herd.cluster import Herd


def child_named(postmaster, title):
    for pid in Path(f"/proc/{postmaster}/task/{postmaster}/children").read_text().split():
        try:
            if title in Path(f"/proc/{pid}/cmdline").read_text():
                return int(pid)
        except (FileNotFoundError, ProcessLookupError):
            continue
    return None


def test_the_service_stops(build):
    with Herd(build, 1) as herd:
        herd.start(60)
        node = herd.leader()
        postmaster = node.postmaster()
        system.send([child_named(postmaster, "checkpointer")], signal.SIGKILL)
        deadline = time.monotonic() + 10
        while not (startup := child_named(postmaster, "startup")):  # without a pause: it must not get as far as the redo
            assert time.monotonic() < deadline
        system.send([startup], signal.SIGSTOP)

        def let_go_on():
            system.wait_until(lambda: "shutdown request" in node.log.read_text(), 20, "the stop has begun")
            system.send([startup], signal.SIGCONT)
        (waker := threading.Thread(target=let_go_on)).start()
        node.stop(20)
        waker.join()

        node.start()
        herd.wait_leader()
