"""The second judge: `status` is a bet. Each function raises a Finding where the bet is lost."""
import time

from manual import within

from campaign.stage import Finding
from campaign.status import HARMED_CONSUMERS, WRITES_CONTINUE

# A member repeats its own trials once a minute, so `status` may be that late.
NOTICES_S = 75
RETURNS_S = 90
# Beyond the time that is named, for a promotion on a busy machine. A take-over that fails costs the 12 s of the lease.
SLACK_S = 7
BRIEF_S = 10
ROUTED_S = 30
BUSY = 0.15  # of a core; a calm agent takes 0.03
AGENTS_TICKS = "pid=$(pgrep -of 'matriarch [a]gent') && awk '{print $14 + $15}' /proc/$pid/stat"


def writes_since(writer, moment):
    return any(commit.began > moment for commit in writer.commits()[-20:])


def outlast_loss_of(scene, host):
    """That host has just been lost, and nothing else has happened. What `status` and `what-if` said of this must come true while it stays away."""
    outlook, residents, lost_at = scene.what_if.get(host.name, {}), scene.residents, time.time()
    said = outlook.get("writes", "")
    successors = [row["name"] for row in outlook.get("members", ()) if row["leads"]]
    is_primary = host.name == scene.before.leader
    if not scene.covers("writes") or not (said.startswith(WRITES_CONTINUE) or is_primary and scene.covers("failover") and said.startswith("no writes") and successors):
        return
    named = scene.before.failover_s + 15 * ("plus 15 s" in said or "15 s more" in said) if is_primary else BRIEF_S
    if not within(named + SLACK_S, lambda: writes_since(residents.direct, lost_at + 0.5), every_s=0.2):
        late = within(RETURNS_S, lambda: writes_since(residents.direct, lost_at + 0.5), every_s=0.2)
        raise Finding("writes return late" if late else "writes do not return",
                      f"{time.time() - lost_at:.0f} s after the loss of {host.name}; what-if had said: {said}")
    if scene.covers("ways_in"):
        for way, writer in residents.routed.items():
            if not within(ROUTED_S, lambda: writes_since(writer, lost_at + 0.5), every_s=0.2):
                raise Finding(f"{way} does not follow", f"no commit for {ROUTED_S} s after the loss of {host.name}")
    leader = within(RETURNS_S, lambda: (name := scene.stage.status().leader) != host.name and name)
    # Asynchronous standbys differ from one moment to the next in who has the most.
    if leader not in successors and scene.layout.mode in ("sync", "strict"):
        raise Finding("another member leads than what-if said", f"{leader}, not {successors}, after the loss of {host.name}")


def writes_paused_briefly(scene):
    """For commands that say nothing of an outage."""
    if scene.has_fault or scene.has_harmed or not scene.before.is_ok or not scene.covers("writes"):
        return
    ended, direct = max(time.time(), scene.began + 1), scene.residents.direct
    within(RETURNS_S, lambda: writes_since(direct, ended), every_s=0.2)
    if (longest := direct.longest_stop_since(scene.began + 1)) > BRIEF_S:
        raise Finding("a command stops writes", f"for {longest:.0f} s")


def returns_to_ok(scene, settles_s):
    """After acts that harm nothing. Where faults have come together, `status` may ask for a command."""
    stage = scene.stage
    if scene.has_harmed or not scene.before.is_ok:
        within(settles_s, lambda: stage.status().is_ok, every_s=1)
    elif not within(RETURNS_S, lambda: stage.status().is_ok, every_s=1):
        status = stage.status()
        is_foretold = status.codes and status.codes <= HARMED_CONSUMERS and not scene.covers("consumers")
        if status.is_ok or is_foretold or not scene.is_alone and any(step.command for step in status.steps):
            return
        raise Finding(f"not OK by itself ({' '.join(sorted(status.codes))})", f"after {RETURNS_S} s status says {status}")


def agents_are_calm(stage):
    """An agent whose decision calls for itself again starves its own look at the server, and its API."""
    def seconds_used():
        return {host.name: int(host.type(AGENTS_TICKS, may_fail=True, quiet=True) or 0) / 100 for host in stage.cluster.running()}

    def busiest():
        before, began = seconds_used(), time.monotonic()
        time.sleep(1)
        return max(((used - before.get(name, used)) / (time.monotonic() - began), name) for name, used in seconds_used().items())
    if not within(15, lambda: busiest()[0] < BUSY):
        share, name = busiest()
        raise Finding("an agent spins", f"that of {name} takes {share:.0%} of a core; status says {stage.status()}")


def what_is_promised_works(stage):
    """Sessions that are open commit, and new ones get in."""
    residents, began = stage.residents, time.time()
    ways = [("writes", "the primary", residents.direct, residents.listed), *(("ways_in", way, residents.routed[way], dsn) for way, dsn in residents.ways_in.items())]
    broken = {}

    def holds():
        status, logins = stage.status(), residents.log_in([dsn for *_, dsn in ways])
        broken.clear()
        for promise, way, writer, dsn in ways:
            if status.keeps(promise) and status.keeps("writes") and (logins[dsn] != "writes" or not writes_since(writer, began)):
                broken[way] = "an open session gets no answer" if logins[dsn] == "writes" else f"a new login: {logins[dsn]}"
        return not broken
    if not within(NOTICES_S, holds, every_s=1):
        way = next(iter(broken))
        raise Finding(f"no commit through {way}, though promised", f"for {NOTICES_S} s, {broken[way]}; status says {stage.status()}")


def flow_misses_nothing(scene, flow):
    """While `status` says OK, rows arrive. While it has made its promise, all of them do, and no other."""
    stage = scene.stage
    is_known_to_be_lost = any(code.startswith(("slot_lost", "slot_dropped")) for code in scene.before.codes)
    flow.is_covered &= flow.promise not in scene.voided and (not scene.may_move_primary or scene.before.keeps(flow.promise) or is_known_to_be_lost)
    primary = stage.primary()
    sent = primary and flow.sent(primary)
    if not sent or not stage.status().keeps("writes"):
        return

    def flows_or_is_named():
        return max(flow.arrived(primary) or [0]) >= max(sent) or not stage.status().is_ok
    if not within(RETURNS_S, flows_or_is_named, every_s=1):
        said = stage.status().sentence(flow.promise)
        flow.begin_anew()
        if flow.promise not in scene.voided or flow.promise == "subscriptions":
            raise Finding(f"the {flow.name} gets nothing, under OK", f"for {RETURNS_S} s; status says: {said}")
        return
    arrived = flow.arrived(primary)
    if not arrived or max(arrived) < max(sent) or stage.primary() is not primary:
        return
    # Two sessions of a writer may commit out of order, so the newest rows are left for the next time.
    settled = sorted(sent)[-3:][0]
    missed = {row for row in sent - arrived if row < settled} - flow.forgiven
    invented = arrived - (flow.sent(primary) or arrived) - flow.forgiven
    is_lost_bet = bool(missed or invented) and flow.is_covered
    if is_lost_bet and is_known_to_be_lost and not stage.status().is_ok:
        return
    flow.forgiven |= missed | invented
    flow.is_covered = True
    if is_lost_bet:
        raise Finding(f"the {flow.name} " + ("misses rows" if missed else "has rows that never counted"),
                      f"it lacks {len(missed)}, and has {len(invented)} too many. Before, status said: {scene.before.sentence(flow.promise) or scene.before}")
