"""A cluster that has settled does nothing: no reload, no restart, no warning again and again."""
import re
import time

from . import system

QUIET_FOR_S = 2.2  # more than two of the usual loop_wait
SETTLES_WITHIN_S = 20
STIR = re.compile(r"received SIGHUP|starting PostgreSQL|shutdown request|database system is ready")
COMPLAINT = re.compile(r"\b(WARNING|ERROR|FATAL|CRITICAL)\b.*")


class Listener:
    """Follows the log of a node from its present end."""

    def __init__(self, node):
        self.node, self.position, self.complaints = node, node.log.stat().st_size, set()

    def noise(self):
        with open(self.node.log, "rb") as log:
            log.seek(self.position)
            text = log.read()
        text = text[:text.rfind(b"\n") + 1]
        self.position += len(text)
        return [f"{self.node.name}: {line}" for line in text.decode(errors="replace").splitlines() if STIR.search(line) or self.is_repeated(line)]

    def is_repeated(self, line):
        complaint = COMPLAINT.search(line)
        if not complaint:
            return False
        words = re.sub(r"\d+", "0", complaint.group())
        is_known = words in self.complaints
        self.complaints.add(words)
        return is_known


def assert_quiet(nodes, within_s=SETTLES_WITHIN_S):
    listeners = [Listener(node) for node in nodes if node.log.exists()]
    heard, since = [], time.monotonic()

    def is_quiet():
        nonlocal since
        if noise := [line for listener in listeners for line in listener.noise()]:
            heard.extend(noise)
            since = time.monotonic()
        return time.monotonic() >= since + QUIET_FOR_S

    system.wait_until(is_quiet, within_s, lambda: "the settled cluster is quiet:\n" + "\n".join(heard[-12:]))
