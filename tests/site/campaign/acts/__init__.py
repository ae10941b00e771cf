"""All that may happen in a story. An act is a function of the scene and of its arguments; `on`, `to` and `at` name a host by its role.

    @act(Kind.FAULT, weight=2, on=ANY, seconds=(1, 4))      # the generator picks one value of each
    def power_cut(scene, on, seconds): ...
"""
import enum
import importlib
from typing import Callable, NamedTuple


class Kind(enum.Enum):
    FAULT = "it ends by itself"
    AILMENT = "a member runs on and cannot serve, until that is mended"
    COMMAND = "of Matriarch; a fault may strike meanwhile"
    BY_HAND = "what operators and applications do past Matriarch"
    OPERATION = "a long one, with a fault of its own, between two inventories"
    ENDING = "no cluster may be left"


class Act(NamedTuple):
    name: str
    kind: Kind
    play: Callable
    weight: float
    commands: tuple  # of the table, which it runs or calls for
    needs: Callable  # of the layout
    needs_ok: bool  # the advice is followed first
    choices: dict


ACTS = {}
STANDBYS = ("next", "other")
MEMBERS = ("primary", "primary", *STANDBYS)
ANY = ("primary", "primary", "next", "third")

# The commands that change something, and that no act runs.
WITHOUT_ACT = {
    "migrate move": "It needs a site that runs Patroni: test_migration.py.",
    "migrate back": "The same.",
    "migrate finish": "The same.",
    "remove": "It erases the cluster from its store, after which nothing is promised: tests/cluster.",
    "read-only": "The judges count on every standby of a story to take over: tests/cluster/replication/test_read_only_member.py.",
    "top": "It changes nothing but the session that is named: tests/cluster/monitoring/test_top.py.",
    "rotate-secrets": "The residents and the judges keep the authority and the passwords that they began with: test_rotate_secrets.py.",
    "site move": "It needs two sites: test_site_moves.py has the faults.",
    "site follow": "It needs two sites: test_second_site.py.",
    "site forget": "The same.",
    "backup expire": "The stories go back to any moment since their first backup: tests/cluster/backups/test_repository.py.",
    "store add": "Only for a node with a file of its own whose peers are all gone; `join` does the same for those of a story.",
    "store force-new-cluster": "Another name of `store recover`.",
}


def act(kind, weight=1, commands=(), needs=lambda layout: True, needs_ok=False, **choices):
    def register(play):
        name = play.__name__.replace("_", "-")
        ACTS[name] = Act(name, kind, play, weight, commands, needs, needs_ok, choices)
        return play
    return register


for module in ("faults", "ailing", "commands", "by_hand", "operations"):
    importlib.import_module(f"{__name__}.{module}")
