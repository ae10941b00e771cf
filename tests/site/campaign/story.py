"""A story as a value, and as the text in which it is printed and kept."""
from dataclasses import dataclass, fields, replace
from typing import NamedTuple

# How an act is joined to the one before. Without such a word, the judges are heard between them.
THEN, MEANWHILE = "then", "meanwhile"


def statement_of(line):
    return line.partition("#")[0].strip()


def is_of_layout(statement):
    return ":" in statement.split()[0]


@dataclass(frozen=True)
class Layout:
    """The site. The defaults are the plainest one, toward which a finding is shrunk."""

    mode: str = "sync"
    store: str = "embedded"
    version: str = "15"
    nodes: str = "3"
    features: tuple = ()
    routers: tuple = ()
    residents: tuple = ()
    traits: tuple = ()

    @property
    def has_witness(self):
        return self.nodes == "2+witness"

    @property
    def members(self):
        return int(self.nodes[0])

    def lines(self):
        values = ((field.name, getattr(self, field.name), field.default) for field in fields(self))
        return [f"{name}: {value if isinstance(value, str) else ' '.join(value)}" for name, value, default in values if value != default]

    def with_line(self, line):
        name, _, words = line.partition(":")
        return replace(self, **{name: words.strip() if isinstance(getattr(self, name), str) else tuple(words.split())})


class Line(NamedTuple):
    """One act. Hosts are named by their role at that moment, so that a line keeps its meaning when others are left out."""

    act: str
    arguments: dict
    joint: str = ""

    def __str__(self):
        return " ".join([*([f"  {self.joint}"] if self.joint else []), self.act, *(f"{name}={value}" for name, value in self.arguments.items())])

    @staticmethod
    def parse(text):
        words = text.split()
        joint = words.pop(0) if words[0] in (THEN, MEANWHILE) else ""
        pairs = (word.split("=", 1) for word in words[1:])
        return Line(words[0], {name: int(value) if value.isdigit() else value for name, value in pairs}, joint)


@dataclass(frozen=True)
class Story:
    layout: Layout
    lines: tuple

    def __str__(self):
        return "\n".join([*self.layout.lines(), *map(str, self.lines)]) + "\n"

    @staticmethod
    def parse(text):
        layout, lines = Layout(), []
        for line in filter(None, map(statement_of, text.splitlines())):
            if is_of_layout(line):
                layout = layout.with_line(line)
            else:
                lines.append(Line.parse(line))
        return Story(layout, tuple(lines))

    def scenes(self):
        """The lines, in the groups between which the judges are heard."""
        groups = []
        for line in self.lines:
            if line.joint and groups:
                groups[-1].append(line)
            else:
                groups.append([line._replace(joint="")])
        return groups
