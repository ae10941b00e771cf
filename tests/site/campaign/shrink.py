"""The fewest acts, at the plainest site, that still have a finding."""
from dataclasses import fields, replace

from campaign.acts import ACTS
from campaign.story import Layout


def with_fewer_acts(story):
    """The boldest cuts first: most findings come of the last scene."""
    lines, scenes = story.lines, story.scenes()
    for kept in (1, 2, 4):
        if kept < len(scenes):
            yield replace(story, lines=tuple(line for scene in scenes[-kept:] for line in scene))
    size = len(lines) // 2
    while size:
        for first in range(0, len(lines), size):
            rest = list(lines[:first] + lines[first + size:])
            if first < len(rest):
                rest[first] = rest[first]._replace(joint="")
            yield replace(story, lines=tuple(rest))
        size //= 2


def at_plainer_sites(story):
    layout = story.layout
    plainer = [Layout(), Layout(mode=layout.mode, nodes=layout.nodes, features=layout.features)]
    plainer += [replace(layout, **{field.name: field.default}) for field in reversed(fields(Layout))]
    for name in ("residents", "routers", "features"):
        plainer += [replace(layout, **{name: tuple(other for other in getattr(layout, name) if other != one)}) for one in getattr(layout, name)]
    for one in plainer:
        if one != layout and (one.mode != "quorum-of-2" or one.nodes == "4") and all(ACTS[line.act].needs(one) for line in story.lines):
            yield replace(story, layout=one)


def shrink(story, has_finding, may_go_on):
    """Each try is a whole story on real hosts, so it ends when `may_go_on` says no. What depends on timing may stay longer than it need be."""
    tried = {str(story)}
    for smaller in (with_fewer_acts, at_plainer_sites):
        candidates = smaller(story)
        while (candidate := next(candidates, None)) and may_go_on():
            if str(candidate) not in tried:
                tried.add(str(candidate))
                if has_finding(candidate):
                    story, candidates = candidate, smaller(candidate)
    return story
