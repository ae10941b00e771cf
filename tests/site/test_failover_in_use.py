"""Five switchovers and a power cut, with residents in the way. In this order."""
import json
import math
from typing import NamedTuple

import pytest
from busy_site import LONG_LEASE, SCENES, WAITED_FOR_NOBODY_S, WITHOUT_BACKOFF, Scene, play, set_the_scene
from manual import until
from readers import Readers


class Outcome(NamedTuple):
    scene: Scene
    stops: dict
    successor: str
    ended: dict  # by standby, the readers that lost their sessions
    told: str  # by the successor's events of ended sessions


def sessions_ended(node):
    events = map(json.loads, node.type("matriarch events --json 2> /dev/null", quiet=True).splitlines())
    return [event for event in events if event["kind"] == "sessions_ended" and event["member"] == node.name]


@pytest.fixture(scope="module", params=SCENES, ids=lambda scene: f"{scene.event}, {scene.title}")
def outcome(request, cluster, residents):
    scene, readers = request.param, residents.readers
    cluster.type(f"matriarch edit-config --force {WITHOUT_BACKOFF} {LONG_LEASE}")
    primary, standbys = set_the_scene(cluster, residents)
    sessions, events = {node: readers.sessions(node) for node in standbys}, {node: sessions_ended(node) for node in standbys}
    stops = play(scene, residents, primary, standbys)
    successor = cluster.settle()
    assert successor is not primary
    ended = {node.name: {name for name, _ in sessions[node].items() - readers.sessions(node).items()} for node in standbys}
    told = json.dumps([event for event in sessions_ended(successor) if event not in events[successor]])
    return Outcome(scene, stops, successor.name, ended, told)


def test_writes_wait_for_no_resident_and_no_lease(outcome):
    assert outcome.stops["direct"] < WAITED_FOR_NOBODY_S


def test_everybody_goes_on(outcome, residents):
    assert math.inf not in outcome.stops.values()
    residents.settle()


def test_a_reader_that_blocked_nothing_keeps_its_session(outcome):
    assert outcome.ended[outcome.successor] == set(Readers.BLOCKERS if outcome.scene.held_standbys else ())
    if outcome.scene.event == "switchover":  # after a power cut the other standby may be ahead, and is then rewound
        assert not any("bystander" in names for names in outcome.ended.values()), outcome.ended


def test_an_event_names_the_readers_that_were_ended(outcome):
    ended = outcome.ended[outcome.successor]
    assert {name for name in Readers.APPLICATIONS if name in outcome.told} == ended, outcome.told
    assert (Readers.USER in outcome.told) == bool(ended), outcome.told


def test_no_confirmed_row_is_lost_and_every_receiver_has_all(cluster, residents, record_property):
    residents.stop()
    residents.check(cluster.settle())
    record_property("confirmed rows, all with the primary, the subscriber, the consumer and the stream", sum(len(writer.confirmed()) for writer in residents.writers))


def test_the_lost_host_comes_back_by_itself(cluster):
    cluster.heal()
    until(lambda: cluster.type("matriarch status", may_fail=True).startswith("main  OK"), 60, "nothing is wrong")
