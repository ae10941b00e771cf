"""One judge for every operation: whatever differs afterwards, the plan must have said beforehand."""
import os
import re
from typing import NamedTuple

import inventory
from manual import within

DATA = ("table", "object")  # as on the primary at the time that is asked for
OWN = ("setting", "login", "file", "mount")  # as on the same member today
# A promotion skips that many values of a sequence, and a backup does not. That none is given out twice is seen in the sequence's column.
LOGGED_AHEAD = 32

LOSS = (r"\blost\b|\bloses?\b|\bempt(y|ied)\b|\bexpire|\bremoved\b|\bdeleted\b|\bgone\b|\breplaced\b"
        r"|\bmust (then )?be reinitialized\b|\bstart over\b|\bbegins? anew\b")  # the last up to 0.5.0
# All that excuses a difference: one sentence of the plan has each of the patterns. NAME is the last part of the thing's name.
ALLOWANCES = {
    ("unlogged table", "emptied"): [r"unlogged|NAME", LOSS],
    ("slot", "gone"): [r"slot", LOSS],
    ("subscriber", "changed"): [r"subscriber|consumer", LOSS],
    ("checksums", "changed"): [r"checksums"],
    ("backup", "gone"): [r"NAME", LOSS],
    ("file", "gone"): [r"NAME", LOSS],
    ("file", "changed"): [r"NAME"],
    ("file", "new"): [r"NAME"],
}
# What a command asks for by itself, or a fault does, in a plan's words.
ANOTHER_PRIMARY_OR_A_CRASH = "The rows of unlogged tables are lost."
COPY_OF_PRIMARY = "gets the primary's files."
ANOTHER_REPOSITORY = "pgbackrest.conf changes."


class Difference(NamedTuple):
    where: str
    kind: str
    name: str
    was: object
    now: object

    @property
    def how(self):
        return "new" if self.was is None else "gone" if self.now is None else "emptied" if self.now == "0 rows" else "changed"

    def __str__(self):
        values = " -> ".join(str(value) for value in (self.was, self.now) if value is not None)
        return f"{self.where}: {self.kind} {self.name}: {self.how} ({values})"

    def is_announced(self, plan):
        # The last is the directory around a tablespace within the data, which the copy makes anew.
        is_of_source = self.how == "new" or self.name.endswith(("/pg_hba.conf", "/pg_ident.conf", "/pg_tablespaces"))
        is_of_source |= self.how == "gone" and bool(re.search(r"/PG_\d+_\d+[^/]*$", self.name))  # beside a tablespace's own directory
        if self.kind == "file" and f"{self.where} {COPY_OF_PRIMARY}" in plan and is_of_source:
            return True
        # A plan names the kept copy of the data directory, and says "likewise" of the others.
        name = re.sub(r".*(?=before-(restore|rollback)-\d+$)", "", os.path.basename(self.name))
        patterns = [pattern.replace("NAME", rf"{re.escape(name)}(?![\w/-])") for pattern in ALLOWANCES.get((self.kind, self.how), ())]
        return bool(patterns) and any(all(re.search(pattern, sentence, re.I) for pattern in patterns) for sentence in re.split(r"\.\s|\n", plan))


def compare(where, kind, was, now, agree=lambda was, now: was == now):
    was, now = was.get(kind, {}), now.get(kind, {})
    differing = {name for name in was.keys() | now.keys() if name not in was or name not in now or not agree(was[name], now[name])}
    # A directory that came or went stands for all that is in it.
    return [Difference(where, kind, name, was.get(name), now.get(name)) for name in sorted(differing)
            if not (os.path.dirname(name) in differing and (os.path.dirname(name) in was) != (os.path.dirname(name) in now))]


def differences_of_data(where, expected, server):
    found = compare(where, "damage", {}, server)
    for kind in DATA:
        found += compare(where, kind, expected, server)
    found += compare(where, "sequence", expected, server, lambda was, now: now != "unreadable" and now >= was - LOGGED_AHEAD)
    if not server["server"]["in_recovery"]:
        found += compare(where, "unlogged table", expected, server)
    return found


def differences_of_repositories(before, after, timeline):
    """They may grow, by sound backups and by timelines that the cluster has had."""
    def is_foreign(name):
        return name.endswith(".history") and int(os.path.basename(name)[:8], 16) > timeline
    backups, files = (compare("repository", kind, before, after) for kind in ("backup", "archived file"))
    return [one for one in backups if one.how != "new"] + [one for one in files if one.how != "new" or is_foreign(one.name)]


def differences(before, after, data, version):
    found = compare(after.primary, "slot", before.data, after.data)
    for name, member in after.members.items():
        found += differences_of_data(name, data, member)
        found += compare(name, "busy table", after.data, member)
        for kind in OWN:
            found += compare(name, kind, before.members[name], member)
        if member["server"]["version"] != version:
            found.append(Difference(name, "server", "version", version, member["server"]["version"]))
        # A copy of the primary has checksums if that has them.
        if member["server"]["checksums"] == "off" and before.members[name]["server"]["checksums"] == before.data["server"]["checksums"] == "on":
            found.append(Difference(name, "checksums", "of pages", "on", "off"))
    return found


def unannounced(found, plan):
    return [one for one in found if not one.is_announced(plan)]


def findings(cluster, before, plan="", data=None):
    """The differences that the plan has not announced. `data` is the primary's inventory of the time that was asked for, if not the present."""
    def look():
        after = inventory.of_cluster(cluster)
        timeline = max(int(one.shared["segment"][:8], 16) for one in (before, after))
        return unannounced(differences(before, after, data or before.data, cluster.version) + differences_of_repositories(before.shared, after.shared, timeline), plan)

    def may_pass(one):
        """The agents make permanent slots and clear up in their own time."""
        return one.kind == "slot" or (one.kind, one.how) == ("file", "new")

    def is_final():
        found[:] = look()
        return not found or not all(map(may_pass, found))
    found = []
    within(15, is_final)
    if cluster.subscriber and not found:
        found += findings_of_subscriber(cluster, plan)
    return found


def findings_of_subscriber(cluster, plan):
    """One that has to begin anew is given up, as its operator would."""
    behind = Difference("warehouse", "subscriber", "of orders", "the primary's rows", "other rows")
    is_announced = behind.is_announced(plan)
    if inventory.subscriber_follows(cluster, 3 if is_announced else 60):
        return []
    if not is_announced:
        return [behind]
    cluster.give_up_subscriber()
    return []
