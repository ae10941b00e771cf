"""A standby that receives WAL at once and replays it slowly, as on a disk that has run out of IOPS."""
import contextlib
import signal
import threading
import time
from pathlib import Path
from typing import Iterator

from . import system


def bytes_read(pid: int) -> str:
    return Path(f"/proc/{pid}/io").read_text().partition("\n")[0]


@contextlib.contextmanager
def slow_replay(startup: int, pause_s: float = 0.25) -> Iterator[None]:
    """After each pause that startup process runs until it has read something, so it never stands still."""
    ended = threading.Event()

    def throttle() -> None:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it ends with a promotion
            while not ended.is_set():
                system.send([startup], signal.SIGSTOP)
                ended.wait(pause_s)
                before, until = bytes_read(startup), time.monotonic() + pause_s
                system.send([startup], signal.SIGCONT)
                while bytes_read(startup) == before and time.monotonic() < until:
                    time.sleep(0.0002)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
