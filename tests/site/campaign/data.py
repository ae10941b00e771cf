"""The first judge: rows, files, and who gets in."""
import math
import time

import inventory
import judge
from manual import within
from routers import LOGIN

from campaign.residents import rows_of
from campaign.stage import Finding

INTRUDERS = ("user=postgres dbname=postgres", LOGIN.replace("secret", "guessed"))


class Ledger:
    """Every commit that a writer was told of is on the primary, unless its loss was announced or not covered."""

    def __init__(self, stage):
        self.stage, self.forgiven, self.scenes = stage, set(), []

    def hear(self, scene):
        """Without a primary, the scene is judged with the next one."""
        self.scenes.append(scene)
        primary = self.stage.primary()
        commits = {writer.name: [one for one in writer.commits() if one.timeline not in self.stage.strays] for writer in self.stage.residents.writers}
        rows = {table: primary and rows_of(table, primary) for table in commits}
        if None in rows.values() or self.stage.primary() is not primary:
            return False
        scenes, self.scenes = self.scenes, []
        lost = [(table, one) for table, all_of_table in commits.items() for one in all_of_table
                if one.number not in rows[table] and one.number not in self.forgiven]
        self.forgiven |= {one.number for _, one in lost}
        announced = min(scene.lost_since for scene in scenes)
        is_at_risk = any("commits" in one.voided or one.has_fault and not one.before.keeps("commits") for one in scenes)
        if unannounced := [(table, one) for table, one in lost if one.returned < announced]:
            first, last = (time.strftime("%T", time.gmtime(pick(one.returned for _, one in unannounced))) for pick in (min, max))
            said = f"{primary.name} lacks {len(unannounced)} rows of {', '.join(sorted({table for table, _ in unannounced}))}, confirmed from {first} to {last}"
            if not is_at_risk:
                raise Finding("confirmed commits are lost", f"{said}. Before, status said: {scenes[0].before.sentence('commits')}")
            scene.notes.append(f"not covered: {said}")
        if announced == math.inf and not any("timelines" in one.voided for one in scenes):
            self.find_second_primary([one for table in commits.values() for one in table if one.began > scenes[0].began])
        return True

    @staticmethod
    def find_second_primary(commits):
        """No commit begins and returns on a timeline after one has returned on a later timeline."""
        first_of = {}
        for commit in commits:
            first_of[commit.timeline] = min(first_of.get(commit.timeline, math.inf), commit.returned)
        for commit in commits:
            if later := [timeline for timeline, first in first_of.items() if timeline > commit.timeline and first < commit.began]:
                raise Finding("two primaries confirm commits", f"{commit} began {commit.began - first_of[later[0]]:.2f} s after one of timeline {later[0]} had returned")


def nobody_else_gets_in(stage):
    """Past a router, `status` may also say so."""
    def let_in(places):
        return [dsn for dsn, result in stage.residents.log_in([f"{place} {who}" for place in places for who in INTRUDERS]).items() if result in ("reads", "writes")]
    if found := let_in([f"host={host.name}" for host in stage.cluster.running()]):
        raise Finding("somebody is let in", f"by {found[0]}")
    routers = [dsn.replace(LOGIN, "") for dsn in stage.residents.ways_in.values()] + [f"host={host.name} port=5000" for host in stage.cluster.running()]
    if not within(75, lambda: not let_in(routers) or "router_trusted" in stage.status().all_codes, every_s=3):
        raise Finding("somebody is let in", f"by {let_in(routers)}, while status says {stage.status()}")


def compare_inventories(stage, before):
    """What no act means to change is as it was: the application's data on each member, its logins, and the site's files in the data directory."""
    with stage.residents.resting():
        after = inventory.of_cluster(stage.cluster)
    found = []
    for name, member in after.members.items():
        found += [one for one in judge.differences_of_data(name, before.data, member) if one.kind != "unlogged table" and not (one.kind == "object" and one.how == "new")]
        found += judge.compare(name, "busy table", after.data, member) + judge.compare(name, "login", before.members[name], member)
        if name not in stage.copied_anew:
            found += [one for one in judge.compare(name, "file", before.members[name], member) if one.how == "gone" and one.name.startswith(f"{stage.cluster.data}/")]
    # A router's login goes with it, and a trigger of the site notes the operator's DDL.
    found = [one for one in found if "matriarch_pgbouncer" not in one.name and not (one.name.endswith(".ddl_log") and one.how == "changed")]
    if found:
        raise Finding(f"a {found[0].kind} differs", "; ".join(map(str, found[:8])))
