"""A site with a repository, routers and residents, and the changes of primary that tests and bench/site play at it."""
from contextlib import nullcontext
from typing import NamedTuple

from manual import until
from repository import Repository
from residents import Residents
from routers import start_routers

# Each scene changes the primary, which must not make the next take-over more patient.
WITHOUT_BACKOFF = "-s matriarch.failover.backoff_after=0"
# A change of primary takes a second or two on a busy machine. With the long lease, a wait for a resident, a hanging repository
# or the lease's end takes 30 s or more.
LONG_LEASE, WAITED_FOR_NOBODY_S = "-s ttl=60", 10


def host_without_server(site, name):
    [host] = site.begin(name)
    host.type("pg_dropcluster --stop 15 main")
    return host


def add_repository(cluster):
    repository = Repository(host_without_server(cluster.site, "backup"), cluster)
    # One restart for all.
    cluster.configure(f"{Repository.SETTINGS} {Residents.SETTINGS} -p logging_collector=on -p log_destination=csvlog -p log_directory=/var/log/postgresql")
    repository.take_first_backup()
    return repository


def add_app(cluster):
    host = host_without_server(cluster.site, "app")
    start_routers(host, cluster)
    return host


def add_residents(cluster, app):
    [warehouse] = cluster.site.begin("warehouse")
    return Residents(app, warehouse, cluster)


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


def set_the_scene(cluster, residents):
    """Returns the primary, and the standbys with the candidate first. A conflict that is left from the last scene takes PostgreSQL 30 s."""
    primary, candidate = residents.settle(), cluster.synchronous_standby()
    standbys = [candidate, *(node for node in cluster.hosts if node not in (primary, candidate))]
    replayed = f"SELECT pg_last_wal_replay_lsn() >= '{primary.ask('SELECT pg_current_wal_flush_lsn()')}'"
    until(lambda: all(node.ask(replayed, quiet=True) == "t" for node in standbys), 60, "the standbys replay", every_s=1)
    until(lambda: residents.readers.is_at_work(primary), 30, "the readers are back")
    return primary, standbys


def play(scene, residents, primary, standbys):
    """Returns how long each writer stopped."""
    residents.readers.hold_up_replay(primary, standbys[:scene.held_standbys])
    with residents.receivewal.silent() if scene.is_receivewal_silent else nullcontext(), residents.consumer.stalled(), residents.stops() as stops:
        if scene.event == "power cut":
            primary.cut_power()
        else:
            primary.type(f"matriarch switchover --candidate {standbys[0].name} --force")
    return stops


def play_bad_day(trouble, cluster, repository, residents):
    """A power cut and a switchover while the repository is in that trouble. Returns for each how long each writer stopped. The lost host stays off."""
    primary, stops = residents.settle(), {}
    with getattr(repository, trouble)():
        residents.wait_for_writes()
        # A segment that this host will not get into the archive. A commit follows, since pg_receivewal cannot leave a timeline that ends there.
        primary.ask("SELECT pg_switch_wal(); COMMENT ON SCHEMA public IS 'switched'")
        with residents.stops() as stops["power cut"]:
            primary.cut_power()
        successor = cluster.settle()
        with residents.stops() as stops["switchover"]:
            successor.type("matriarch switchover --force")
    assert cluster.settle() is not successor
    return stops
