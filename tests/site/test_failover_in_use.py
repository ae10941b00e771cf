"""Five switchovers and a power cut, with residents in the way. In this order."""
import json
import math
from contextlib import nullcontext
from typing import NamedTuple

import pytest
from cluster import AUTHORITY
from manual import until
from readers import Readers

# Six busy hosts share this machine's processors. Waiting for any resident would take 5 s or more.
BOUNDS_S = {"power cut": 3, "switchover": 1.5}


class Scene(NamedTuple):
    """The late consumer is in the way of every stop."""

    title: str
    event: str = "switchover"
    held_standbys: int = 0  # on how many the readers hold up replay, the candidate first
    is_receivewal_silent: bool = False


SCENES = [
    Scene("an ordinary day"),
    Scene("readers block the candidate", held_standbys=1),
    Scene("pg_receivewal is silent", is_receivewal_silent=True),
    Scene("readers block both standbys", held_standbys=2),
    Scene("readers block the candidate and pg_receivewal is silent", held_standbys=1, is_receivewal_silent=True),
    Scene("readers block both standbys", "power cut", held_standbys=2),
]


class Outcome(NamedTuple):
    scene: Scene
    stops: dict
    successor: str
    ended: dict  # by standby, the readers that lost their sessions
    told: str  # by the successor's events of ended sessions


def sessions_ended(node):
    events = json.loads(node.type(f"curl -sSf --cacert {AUTHORITY} https://{node.address}:8008/matriarch/events", quiet=True))
    return [event for event in events if event["kind"] == "sessions_ended"]


def wait_for_replay(primary, standbys):
    """A conflict that is left from the last scene takes PostgreSQL 30 s."""
    replayed = f"SELECT pg_last_wal_replay_lsn() >= '{primary.ask('SELECT pg_current_wal_flush_lsn()')}'"
    until(lambda: all(node.ask(replayed, quiet=True) == "t" for node in standbys), 60, "the standbys replay", every_s=1)


@pytest.fixture(scope="module", params=SCENES, ids=lambda scene: f"{scene.event}, {scene.title}")
def outcome(request, cluster, residents):
    scene, readers = request.param, residents.readers
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")  # each scene changes the primary
    primary, candidate = residents.settle(), cluster.synchronous_standby()
    standbys = [candidate, *(node for node in cluster.hosts if node not in (primary, candidate))]
    wait_for_replay(primary, standbys)
    until(lambda: readers.is_at_work(primary), 30, "the readers are back")
    sessions, events = {node: readers.sessions(node) for node in standbys}, {node: sessions_ended(node) for node in standbys}
    readers.hold_up_replay(primary, standbys[:scene.held_standbys])
    with residents.receivewal.silent() if scene.is_receivewal_silent else nullcontext(), residents.stops() as stops:
        if scene.event == "power cut":
            primary.cut_power()
        else:
            primary.type(f"matriarch switchover --candidate {candidate.name} --force")
    successor = cluster.settle()
    assert successor is not primary
    ended = {node.name: {name for name, _ in sessions[node].items() - readers.sessions(node).items()} for node in standbys}
    told = json.dumps([event for event in sessions_ended(successor) if event not in events[successor]])
    return Outcome(scene, stops, successor.name, ended, told)


def test_writes_stop_briefly(outcome, record_property):
    event = outcome.scene.event
    figures = ", ".join(f"{writer} {stop:.2f} s" for writer, stop in outcome.stops.items())
    record_property(f"without writes, {event}, {outcome.scene.title}", f"{figures} (bound for direct: {BOUNDS_S[event]} s)")
    assert outcome.stops["direct"] <= BOUNDS_S[event]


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
