"""From a seed: a site, its residents and their day."""
import random

import traits

from campaign.acts import ACTS, Kind
from campaign.story import MEANWHILE, THEN, Layout, Line, Story

SCENES = 12
# With the chance of each. "no-library" and "no-takeover" are as in a cluster that came from Patroni.
FEATURES = {"failsafe": 0.3, "no-library": 0.25, "no-takeover": 0.2}
ROUTERS = {"pgbouncer": 0.5, "haproxy": 0.4, "direct": 0.15, "vip": 0.2}
RESIDENTS = {"subscriber": 0.5, "consumer": 0.35, "feed": 0.4, "mirror": 0.3, "monitors": 0.5, "readers": 0.25, "standby-cluster": 0.15}
# These need nothing of a host that a second site would have to be given.
PORTABLE = (traits.DoomedDatabase, traits.LoginTrigger, traits.UnloggedTable, traits.AlwaysTrigger, traits.OwnFiles)


def some_of(dice, chances):
    return tuple(name for name, chance in chances.items() if dice.random() < chance)


def pick_layout(dice):
    nodes = dice.choice(("3", "3", "3", "3", "2+witness", "4"))
    mode = dice.choice(("async", "sync", "sync", "sync", "strict", "quorum", *["quorum-of-2"] * 4 * (nodes == "4")))
    store = "embedded" if nodes == "2+witness" else dice.choice(("embedded", "embedded", "embedded", "etcd3", "consul"))
    version, residents, age = dice.choice(("15", "15", "15", "17", "17", "18")), some_of(dice, RESIDENTS), dice.choice((0, 0.3, 1))
    # The resident "subscriber" does what that trait does, with a writer.
    possible = [trait for trait in (PORTABLE if "standby-cluster" in residents else traits.OPTIONAL)
                if trait is not traits.Subscribed and trait.SINCE_VERSION <= int(version)]
    past = some_of(dice, {trait.__name__: age * trait.CHANCE for trait in possible})
    return Layout(mode, store, version, nodes, some_of(dice, FEATURES), some_of(dice, ROUTERS), residents, past)


def pick_line(dice, layout, kinds, joint=""):
    possible = [act for act in ACTS.values() if act.kind in kinds and act.needs(layout)]
    [act] = dice.choices(possible, [act.weight for act in possible])
    return Line(act.name, {name: dice.choice(values) for name, values in act.choices.items()}, joint)


def pick_scene(dice, layout):
    first = pick_line(dice, layout, set(Kind) - {Kind.ENDING})
    kind, throw = ACTS[first.act].kind, dice.random()
    if kind in (Kind.FAULT, Kind.COMMAND) and throw < 0.25:
        return [first, pick_line(dice, layout, {Kind.FAULT}, MEANWHILE)]
    if kind is not Kind.OPERATION and throw > 0.75:
        return [first, pick_line(dice, layout, {Kind.FAULT, Kind.COMMAND}, THEN)]
    return [first]


def story_of(seed):
    dice = random.Random(seed)
    layout = pick_layout(dice)
    lines = [line for _ in range(SCENES) for line in pick_scene(dice, layout)]
    if dice.random() < 0.12:
        lines.append(pick_line(dice, layout, {Kind.ENDING}))
    return Story(layout, tuple(lines))
