"""Reads a story that a person has written. A mistake in it would otherwise show minutes later, as a finding."""
from difflib import get_close_matches

import traits

from campaign.acts import ACTS
from campaign.generator import FEATURES, RESIDENTS, ROUTERS
from campaign.scene import HOST_ARGUMENTS, ROLES
from campaign.stage import MODES, STORES
from campaign.story import MEANWHILE, THEN, Story, is_of_layout, statement_of

SITES = {"mode": [*MODES], "store": ["embedded", *STORES], "version": ["15", "17", "18"], "nodes": ["3", "4", "2+witness"],
         "features": [*FEATURES], "routers": [*ROUTERS], "residents": [*RESIDENTS], "traits": [trait.__name__ for trait in traits.OPTIONAL]}


class Mistake(Exception):
    pass


def mistake_in_site(statement):
    name, _, words = statement.partition(":")
    if name not in SITES:
        return f"a site has {', '.join(SITES)}"
    if not words.split() or not set(words.split()) <= set(SITES[name]):
        return f"{name}: is one of {', '.join(SITES[name])}"


def mistake_in_act(statement):
    words = statement.split()
    name, *arguments = (words[1:] if words[0] in (THEN, MEANWHILE) else words) or [""]
    if name not in ACTS:
        return f"no act is called '{name}'." + "".join(f" Did you mean {other}?" for other in get_close_matches(name, ACTS, 1))
    choices, given = ACTS[name].choices, dict(argument.partition("=")[::2] for argument in arguments)
    if set(given) != set(choices):
        return f"{name} takes {', '.join(f'{key}=' for key in choices) or 'no argument'}"
    for key, value in given.items():
        allowed = ROLES if key in HOST_ARGUMENTS else choices[key]
        if isinstance(allowed[0], int) and not value.isdigit():
            return f"{key}= is a number"
        if isinstance(allowed[0], str) and value not in allowed:
            return f"{key}= is one of {', '.join(dict.fromkeys(allowed))}"


def read_story(file):
    try:
        text = file.read_text("utf-8-sig")
    except (OSError, UnicodeError) as error:
        raise Mistake(f"{file}: {getattr(error, 'strerror', 'it is not in UTF-8')}")
    statements = {number: statement for number, line in enumerate(text.splitlines(), 1) if (statement := statement_of(line))}
    for number, statement in statements.items():
        if mistake := (mistake_in_site if is_of_layout(statement) else mistake_in_act)(statement):
            raise Mistake(f"{file}:{number}: {mistake}")
    story = Story.parse(text)
    if not story.lines:
        raise Mistake(f"{file}: it has no act")
    for number, line in zip((number for number, statement in statements.items() if not is_of_layout(statement)), story.lines):
        if not ACTS[line.act].needs(story.layout):
            raise Mistake(f"{file}:{number}: the site lacks what {line.act} needs")
    return story
