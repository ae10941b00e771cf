"""What `status --json` says."""
import re
from typing import NamedTuple

UNITS = {"B": 1, "kB": 2**10, "MB": 2**20, "GB": 2**30}
WRITES_CONTINUE = ("writes continue", "writes go on")  # as `what-if` says it now, and up to 0.5.0
HARMED_CONSUMERS = {"slot_lost", "slot_dropped", "consumer_ahead"}  # checks that stay until a consumer has begun anew
TTL_S = 12  # as `create` sets it


class Step(NamedTuple):
    host: str | None
    action: str
    remark: str | None
    command: str | None
    sql: str | None

    def __str__(self):
        return (f"on {self.host}: " if self.host else "") + self.action


class Status:
    def __init__(self, document, tolerated=()):
        """Findings of the checks in `tolerated` were there before the story began, or have been reported."""
        self.document = document
        self.all_codes = {cause["code"] for cause in document.get("because", ())}
        # After several failovers the cluster is patient for ten minutes, which no story waits for. Its promises say what that costs.
        patient = [cause for cause in document.get("because", ()) if cause["code"] == "no_takeover" and "failover.window" in str(cause)]
        self.is_backing_off = "backoff_after" in str(patient)
        self.causes = [cause for cause in document.get("because", ()) if cause["code"] not in tolerated and cause not in patient]
        self.codes = {cause["code"] for cause in self.causes}
        self.leader = document.get("leader")
        self.is_ok = document.get("verdict", "unknown") != "unknown" and not self.causes

    def __str__(self):
        causes = "; ".join(" ".join(filter(None, (cause["member"], cause["text"]))) for cause in self.causes)
        return f"{self.document.get('verdict', 'nothing').upper()}{': ' if causes else ''}{causes}"

    @property
    def steps(self):
        def of(holder):
            return [Step(**step) for step in holder.get("steps", ())]
        wanted = [step for cause in self.causes for step in of(cause)]
        return [step for step in of(self.document) if step in wanted]

    def members(self, *roles):
        return [row["name"] for row in self.document.get("members", ()) if row["live"] and row["role"] in roles]

    def sentence(self, promise):
        if "promises" not in self.document:  # `status` has failed
            return ""
        return next(row["text"] or "" for row in self.document["promises"] if row["name"] == promise)

    def keeps(self, promise):
        return any(row["name"] == promise and row["state"] == "kept" for row in self.document.get("promises", ()))

    @property
    def failover_s(self):
        """After how long a lost primary is said to be replaced."""
        named = re.search(r"(?:after|ttl|ttl of) ([\d.]+) s", self.sentence("failover"))
        return float(named[1]) if named else TTL_S

    @property
    def most_bytes_lost(self):
        """If it names a bound for the loss of a failover."""
        named = re.search(r"at most ([\d.]+) (\w+)", self.sentence("commits"))
        return named and float(named[1]) * UNITS[named[2]]
