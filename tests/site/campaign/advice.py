"""The third judge: do what `status` says, until it says OK."""
import re
import time

from campaign.stage import Finding
from campaign.status import HARMED_CONSUMERS

MOST_STEPS = 10
READING_S = 5  # an operator does not act on what is gone in a moment
EFFECT_S = 75  # until a step is repeated
DOUBT_S = 30  # until a step that has a condition is taken, for lack of another
STUCK_S = 100
# These also match the wording of releases up to 0.5.0, for --earlier.
CONDITION = re.compile(r"^(only )?if |^once |^after |^first copy out ")
NEVER_TRUE = re.compile(r"permanently|want to cancel|for good|not wanted")  # in a story, all hosts and consumers come back
NAMES_A_LINE = re.compile(r"error: /etc/matriarch/\S+:\d+: ")
ANNOUNCES_LOSS = re.compile(r"\bmay lose\b(?! (up to )?0 B(?! or more))|\bwill be lost\b|\bare lost\b|\bsince is lost\b")


class Operator:
    def __init__(self, scene):
        self.scene, self.stage, self.tally = scene, scene.stage, scene.stage.tally
        self.seen_at, self.taken_at, self.taken, self.moved_at = {}, {}, [], time.monotonic()
        self.explained = set()  # starts that have failed, and whose journal names the line to correct

    def mends(self, step):
        """Whether it can be run, and does more than look."""
        row = step.command and self.stage.row_of(step.command)
        looks = row and not row["changes"] or re.match(r"systemctl status|matriarch (operation|hba list|invite)$", step.action)
        return bool(step.command or step.sql) and not looks and not NEVER_TRUE.search(step.remark or "")

    def is_due(self, step, now):
        waits = DOUBT_S if CONDITION.match(step.remark or "") else READING_S
        return self.mends(step) and now - self.seen_at[step] >= waits and now - self.taken_at.get(step, -EFFECT_S) >= EFFECT_S and self.taken.count(step) < 2

    def take(self, step):
        self.taken.append(step)
        self.tally.steps_run += 1
        if len(self.taken) > MOST_STEPS:
            raise Finding("advice takes too many steps", "; ".join(map(str, self.taken)))
        host = self.stage.host(step.host) if step.host else self.stage.well_member()
        if not host:
            raise Finding("advice names no host that there is", str(step))
        said = self.stage.sql(host, step.sql) if step.sql else self.stage.type(host, step.command, answers=self.answers_to(step))
        if ANNOUNCES_LOSS.search(f"{step.remark} {said.text}"):
            self.scene.void("commits", "consumers", "subscriptions")
        if said.code and " start " in step.action and NAMES_A_LINE.search(self.stage.type(host, "journalctl -n 20 -u 'matriarch@*'").text):
            self.explained.add(step)
        self.stage.copied_anew.update(re.findall(r" reinit \S+ (\S+)", step.action))
        self.scene.notes.append(f"advice: {step}" + (" (failed)" if said.code else ""))
        self.taken_at[step] = time.monotonic()

    @staticmethod
    def answers_to(step):
        """`switchover` first proposes the primary, the candidate and the time; `restart` the time, and later the version."""
        if re.match(r"matriarch restart ", step.action):
            return "\ny\n\n\n"
        return "\n\n\ny\n" if " switchover" in step.action and "flush" not in step.action else "y\n" * 4

    def do_by_hand(self, status):
        """What a person would make of advice that is no command. Returns whether there was anything."""
        flows = [flow for flow in self.stage.residents.flows.values()
                 if any(cause["code"] in HARMED_CONSUMERS and re.search(rf"\b{flow.name}\b", cause["text"]) for cause in status.causes)]
        if self.stage.remedies:
            what, undo, _ = self.stage.remedies.pop()
        elif flows and self.stage.primary() and flows[0] not in self.taken:
            what, undo = f"synchronise the {flows[0].name} anew", flows[0].begin_anew
            self.taken.append(flows[0])
        else:
            return False
        print(f"{time.strftime('%T')} by hand: {what}", flush=True)
        self.tally.prose[re.sub(r"db\d", "MEMBER", str(status.steps[0])) if status.steps else "(none)"] += 1
        self.scene.notes.append(f"by hand: {what}")
        undo()
        return True

    def move(self, status):
        """The first step if it can be run; else what a person makes of it; else a later one."""
        now, steps = time.monotonic(), status.steps
        self.seen_at = {step: self.seen_at.get(step, now) for step in steps}
        first = steps[0] if steps and not status.codes & HARMED_CONSUMERS else None
        if first and self.is_due(first, now):
            return self.take(first) or True
        # A hand that undid the slip now would hide that this command does not help.
        must_help = first and self.mends(first) and first not in self.explained and not CONDITION.match(first.remark or "")
        if not must_help and now - self.moved_at >= READING_S + 1 and self.do_by_hand(status):
            return True
        due = [step for step in steps if self.is_due(step, now) and not self.stage.remedies]
        return bool(due) and (self.take(due[0]) or True)

    def give_up(self, status):
        said = f"status says {status}; its steps: {'; '.join(map(str, status.steps)) or 'none'}"
        codes = " ".join(sorted(status.codes))
        if any(step in self.taken for step in status.steps):
            raise Finding(f"advice does not help ({codes})", said)
        if not self.stage.primary():
            raise Finding(f"no service, and no command that brings it back ({codes})", said)
        self.tally.left_to_a_person[codes] += 1
        self.scene.notes.append(f"left to a person: {said}")

    def follow(self):
        """Returns whether it has ended with OK."""
        while True:
            status = self.stage.status()
            if status.is_ok and not self.stage.remedies:
                return True
            if status.is_ok:  # a slip of which `status` has nothing to say
                self.stage.remedies.pop().undo()
                self.moved_at = time.monotonic()
            elif self.move(status):
                self.moved_at = time.monotonic()
            elif time.monotonic() - self.moved_at > STUCK_S:
                self.give_up(status)
                return False
            time.sleep(1)
