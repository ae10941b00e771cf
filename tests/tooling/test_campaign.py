"""What the campaign does without hosts: its stories, its reading of `status`, and its shrinking."""
import sys
from pathlib import Path

SITE = Path(__file__).resolve().parents[1] / "site"
sys.path.insert(0, str(SITE))

import pytest  # noqa: E402
from campaign.acts import ACTS, WITHOUT_ACT  # noqa: E402
from campaign.data import Ledger  # noqa: E402
from campaign.generator import story_of  # noqa: E402
from campaign.shrink import shrink  # noqa: E402
from campaign.stage import Finding  # noqa: E402
from campaign.status import Status, Step  # noqa: E402
from campaign.story import Story  # noqa: E402
from campaign.tally import commands_that_change  # noqa: E402
from writers import Commit  # noqa: E402

STORIES = [story_of(seed) for seed in range(500)]


def test_every_command_that_changes_something_has_an_act_or_a_reason():
    with_act = {command for act in ACTS.values() for command in act.commands}
    assert with_act | set(WITHOUT_ACT) == commands_that_change() and not with_act & set(WITHOUT_ACT)


def test_seeds_reach_every_act_and_a_story_is_read_as_it_is_printed():
    assert {line.act for story in STORIES for line in story.lines} == set(ACTS)
    assert all(Story.parse(str(story)) == story for story in STORIES)


@pytest.mark.parametrize("file", sorted(SITE.glob("stories/*.txt")), ids=lambda file: file.stem)
def test_a_kept_story_can_be_played(file):
    story = Story.parse(file.read_text())
    assert story.lines and all(set(line.arguments) == set(ACTS[line.act].choices) and ACTS[line.act].needs(story.layout) for line in story.lines)


def test_a_finding_is_shrunk_to_what_it_needs():
    def has_finding(story):
        acts = [line.act for line in story.lines]
        return "pgbouncer" in story.layout.routers and "reload" in acts and "reboot" in acts[acts.index("reload"):]
    found = [story for story in STORIES if has_finding(story)]
    assert found
    for story in found:
        small = shrink(story, has_finding, lambda: True)
        assert [line.act for line in small.lines] == ["reload", "reboot"] and small.layout.lines() == ["routers: pgbouncer"]


def test_a_commit_on_a_replaced_primary_is_found():
    first_of_new = Commit(1, began=10.0, returned=10.2, timeline=2)
    Ledger.find_second_primary([first_of_new, Commit(2, began=10.1, returned=11.0, timeline=1)])
    with pytest.raises(Finding, match="two primaries"):
        Ledger.find_second_primary([first_of_new, Commit(2, began=10.3, returned=11.0, timeline=1)])


def test_the_sentences_of_an_earlier_program_stand_for_promises_and_steps():
    said = {"verdict": "ok", "because": [], "writes": "possible on db1", "failover": {"possible": True}, "takeover": "after 1.3 s of silence",
            "guarantee": "asynchronous: a failover may lose what the new primary has not received, at most 1 MB"}
    status = Status(said)
    assert (status.keeps("writes"), status.keeps("commits"), status.failover_s, status.most_bytes_lost) == (True, False, 1.3, 2**20)
    assert Step.of_sentence("on db2: systemctl start matriarch@main        (or however)").command == "systemctl start matriarch@main"
    assert not Step.of_sentence("matriarch store add ADDRESS").command
