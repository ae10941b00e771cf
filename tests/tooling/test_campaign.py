"""What the campaign does without hosts: its stories, its reading of `status`, and its shrinking."""
import itertools
import sys
from pathlib import Path
from unittest.mock import Mock

SITE = Path(__file__).resolve().parents[1] / "site"
sys.path.insert(0, str(SITE))

import pytest  # noqa: E402
from campaign import advice, bets  # noqa: E402
from campaign.acts import ACTS, WITHOUT_ACT  # noqa: E402
from campaign.data import Ledger  # noqa: E402
from campaign.generator import story_of  # noqa: E402
from campaign.shrink import shrink  # noqa: E402
from campaign.stage import Finding, Remedy, Said  # noqa: E402
from campaign.status import Status  # noqa: E402
from campaign.story_file import Mistake, read_story  # noqa: E402
from campaign.tally import Tally, commands_that_change  # noqa: E402
from writers import Commit  # noqa: E402

STORIES = [story_of(seed) for seed in range(500)]


def test_every_command_that_changes_something_has_an_act_or_a_reason():
    with_act = {command for act in ACTS.values() for command in act.commands}
    assert with_act | set(WITHOUT_ACT) == commands_that_change() and not with_act & set(WITHOUT_ACT)


def test_seeds_reach_every_act_and_a_story_is_read_as_it_is_printed(tmp_path):
    assert {line.act for story in STORIES for line in story.lines} == set(ACTS)
    for story in STORIES:
        (tmp_path / "story").write_text(str(story))
        assert read_story(tmp_path / "story") == story


@pytest.mark.parametrize("file", sorted(SITE.glob("stories/*.txt")), ids=lambda file: file.stem)
def test_a_kept_story_can_be_played(file):
    assert read_story(file).lines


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


def test_the_figures_of_promises_are_read_from_their_sentences():
    status = Status({"verdict": "ok", "promises": [
        {"name": "failover", "state": "kept", "text": "ready: db2; fast failover after 1.3 s without a reply"},
        {"name": "commits", "state": "not_asked", "text": "asynchronous: a failover may lose what the new primary has not received, at most 1 MB"}]})
    assert (status.keeps("failover"), status.keeps("commits"), status.failover_s, status.most_bytes_lost) == (True, False, 1.3, 2**20)


@pytest.mark.parametrize("text", ["waits for the lease to expire, ttl 30 s", "only after the lease expires (ttl 30 s), because", "after the ttl of 30 s"])
def test_without_fast_failover_the_time_is_the_ttl(text):
    assert Status({"promises": [{"name": "failover", "state": "kept", "text": f"ready: db2; {text}"}]}).failover_s == 30


@pytest.mark.parametrize("text, said", [
    ("power-cutt on=primary seconds=4", "1: no act is called 'power-cutt'. Did you mean power-cut?"),
    ("reload\npower-cut on=primary secs=4", "2: power-cut takes on=, seconds="),
    ("power-cut primary", "1: power-cut takes on=, seconds="),
    ("power-cut on=primry seconds=4", "1: on= is one of primary, next, other, third"),
    ("power-cut on=primary seconds=four", "1: seconds= is a number"),
    ("mode: quorom\nreload", "1: mode: is one of async, sync"),
    ("router: vip\nreload", "1: a site has mode, store"),
    ("reload\nthen", "2: no act is called ''"),
    ("route how=again", "1: the site lacks what route needs"),
    ("# nothing", " it has no act")])
def test_a_mistake_in_a_story_is_named_before_a_host_boots(tmp_path, text, said):
    (tmp_path / "story").write_text(text)
    with pytest.raises(Mistake) as mistake:
        read_story(tmp_path / "story")
    assert f"story:{said}" in str(mistake.value)


def test_a_story_is_read_as_an_editor_saves_it(tmp_path):
    (tmp_path / "story").write_bytes("\ufeffmode:quorum\r\nreload\r\n".encode())
    assert str(read_story(tmp_path / "story")) == "mode: quorum\nreload\n"


def test_a_hand_does_not_hide_a_command_that_fails_to_help(monkeypatch):
    step = {"host": None, "action": "systemctl start other", "remark": None, "command": "systemctl start other", "sql": None}
    document = {"verdict": "warn", "because": [{"code": "member_lost", "member": "db1", "text": "is lost", "steps": [step]}], "steps": [step]}
    stage = Mock(status=lambda: Status(document), row_of=lambda _: None, type=lambda *_, **__: Said(5, ""), tally=Tally(),
                 remedies=[Remedy("start the service", lambda: document.update(verdict="ok", because=[]))], **{"residents.flows": {}})
    seconds = itertools.count()
    monkeypatch.setattr(advice, "time", Mock(monotonic=lambda: next(seconds)))
    with pytest.raises(Finding, match="advice does not help"):
        advice.Operator(Mock(stage=stage)).follow()


@pytest.mark.parametrize("text, announces", [
    ("may lose 16 kB", True), ("may lose 0 B or more", True), ("All that was committed since is lost.", True),
    ("Everything committed since then will be lost.", True), ("db3 is down, and will be skipped", False),
    ("may lose 0 B", False), ("no acknowledged commit is lost", False), ("db3 is lost, and is left out", False)])
def test_only_an_announced_loss_excuses_one(text, announces):
    assert bool(advice.ANNOUNCES_LOSS.search(text)) == announces


def test_a_status_without_a_verdict_is_not_ok(monkeypatch):
    monkeypatch.setattr(bets, "RETURNS_S", 0)
    scene = Mock(has_harmed=False, is_alone=True, covers=lambda _: False, **{"stage.status": lambda: Status({})})
    with pytest.raises(Finding, match="not OK by itself"):
        bets.returns_to_ok(scene, settles_s=0)
