"""What the campaign has found stays mended, and its tools do what they say."""
from pathlib import Path

import pytest
from campaign.play import Play
from campaign.stage import prepare
from campaign.story import Story
from campaign.tally import Tally
from hosts import Site

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def saved_pasts():
    with Site(loses_unsynced=True) as own:
        own.install()
        yield prepare(own)


def test_a_power_cut_loses_what_was_not_synced(saved_pasts):
    [host] = saved_pasts.site.begin("db1")
    host.type("echo kept > /root/synced && sync /root/synced /root && echo lost > /root/written && echo more >> /root/synced")
    host.cut_power()
    host.site.boot([host])
    assert host.type("cat /root/synced /root/written", may_fail=True) == "kept\n"


@pytest.mark.parametrize("file", sorted(Path(__file__).with_name("stories").glob("*.txt")), ids=lambda file: file.stem)
def test_a_kept_story_has_no_finding(saved_pasts, file):
    story, tally = Story.parse(file.read_text()), Tally()
    play = Play(story, tally)
    play.run(saved_pasts)
    assert not play.findings and not tally.refusals and tally.acts.total() == len(story.lines), "\n".join(play.told)
