"""What stories have reached, and what they have found. Each adds a line to a file, so a campaign may take several sittings."""
import json
import re
from collections import Counter
from dataclasses import dataclass, field

from base_system import PROJECT

from campaign.acts import ACTS, WITHOUT_ACT


@dataclass
class Tally:
    seconds: float = 0
    steps_run: int = 0
    acts: Counter = field(default_factory=Counter)
    refusals: Counter = field(default_factory=Counter)
    prose: Counter = field(default_factory=Counter)  # first steps that were no command
    left_to_a_person: Counter = field(default_factory=Counter)  # checks that stayed, without a command
    commands: set = field(default_factory=set)
    checks: set = field(default_factory=set)
    findings: list = field(default_factory=list)  # kind, and the story's name

    def append_to(self, file):
        with open(file, "a") as lines:
            lines.write(json.dumps(vars(self), default=sorted) + "\n")

    @staticmethod
    def sum_of(file):
        """Returns the number of stories too."""
        total, lines = Tally(), file.read_text().splitlines() if file.exists() else []
        for line in lines:
            for name, value in json.loads(line).items():
                if isinstance(getattr(total, name), (Counter, set)):
                    getattr(total, name).update(value)
                else:
                    setattr(total, name, getattr(total, name) + value)
        return total, len(lines)


def commands_that_change():
    text = (PROJECT / "docs/reference/commands.md").read_text()
    return {part.split("\n")[0] for part in text.split("\n## ")[1:] if "It has `--dry-run`" in part}


def checks_of_status():
    return set(re.findall(r"^\| `(\w+)` \|", (PROJECT / "docs/reference/checks.md").read_text().split("## Further checks")[0], re.M))


def report(file):
    total, stories = Tally.sum_of(file)
    hours, acts = total.seconds / 3600, sum(total.acts.values())

    def counted(counter):
        return "".join(f"\n  {count:4} {name}" for name, count in counter.most_common()) or " none"

    def missing(what, wanted, reached):
        return f"{what} never reached, {len(wanted - reached)} of {len(wanted)}: {', '.join(sorted(wanted - reached)) or 'none'}"
    kinds = {kind: [name for one, name in total.findings if one == kind] for kind, _ in total.findings}
    return "\n".join([
        f"{stories} stories and {acts} acts in {hours:.1f} hours of a site: {acts / max(hours, 0.001):.0f} acts an hour",
        missing("acts", set(ACTS), set(total.acts)), missing("commands", commands_that_change() - set(WITHOUT_ACT), total.commands),
        missing("checks", checks_of_status(), total.checks), f"refused:{counted(total.refusals)}",
        f"advice: {total.steps_run} steps run; {sum(total.prose.values())} times no command:{counted(total.prose)}",
        f"left to a person:{counted(total.left_to_a_person)}",
        "findings:" + ("".join(f"\n  {kind}: {' '.join(names)}" for kind, names in sorted(kinds.items())) or " none")])
