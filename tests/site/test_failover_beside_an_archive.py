"""The README's cluster loses its primary's host and switches over while its backup repository is in trouble. In this order."""
import math
import re

import pytest
from cluster import AUTHORITY, BOUNDS_S
from manual import blocks, until
from routers import ROUTERS, wait_for_answer


def test_the_readme_works_beside_debians_own_cluster(cluster):
    for host in cluster.hosts:
        assert re.search(r"main_unused +5432 +down", host.type("pg_lsclusters"))


def test_the_addresses_of_create_and_the_manual_answer(cluster):
    [address] = re.findall(r"https://\S+", cluster.said_by_create)
    assert "<html" in cluster.type(f"curl -sSf --cacert {AUTHORITY} {address}", quiet=True)
    assert "restapi.authentication in /etc/matriarch/main.yml" in cluster.said_by_create
    members, health = (cluster.type(command) for command in blocks("docs/reference/rest.md")[0])
    assert '"db3"' in members and health == "503\n"


@pytest.mark.parametrize("router", ROUTERS)
def test_a_generated_router_leads_to_the_primary(app, router):
    wait_for_answer(app, ROUTERS[router], "SELECT pg_is_in_recovery()", "f")


def test_a_full_repository_stops_no_write(cluster, repository, residents):
    primary, failures = cluster.settle(), "SELECT failed_count FROM pg_stat_archiver"
    before = primary.ask(failures)
    with repository.full():
        primary.ask("SELECT pg_switch_wal()")
        until(lambda: primary.ask(failures) != before, 30, "the archiver fails")
        residents.wait_for_writes()
    repository.catch_up()
    primary.type("grep -q 'archive command failed' /var/log/postgresql/*.csv")


@pytest.fixture(scope="module", params=["slow", "hanging"])
def bad_day(request, cluster, repository, residents):
    """The trouble, and for each event how long each writer stopped. The lost host stays off."""
    cluster.heal()
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")  # four changes of primary follow
    primary, stops = residents.settle(), {}
    with getattr(repository, request.param)():
        residents.wait_for_writes()
        primary.ask("SELECT pg_switch_wal()")  # a segment that this host will not get into the archive
        with residents.stops() as stops["power cut"]:
            primary.cut_power()
        successor = cluster.settle()
        with residents.stops() as stops["switchover"]:
            successor.type("matriarch switchover --force")
    assert cluster.settle() is not successor
    return request.param, stops


def test_every_writer_goes_on(bad_day):
    _, stops = bad_day
    assert [(event, writer) for event in stops for writer, stop in stops[event].items() if stop == math.inf] == []


@pytest.mark.parametrize("event", BOUNDS_S)
def test_writes_stop_briefly(bad_day, event, record_property):
    trouble, stops = bad_day
    figures = ", ".join(f"{writer} {stop:.2f} s" for writer, stop in stops[event].items())
    record_property(f"without writes, {event}, {trouble} repository", f"{figures} (bound for direct: {BOUNDS_S[event]} s)")
    assert stops[event]["direct"] <= BOUNDS_S[event]


def test_no_confirmed_row_is_lost(cluster, residents):
    residents.stop()
    residents.check(cluster.settle())


def test_the_first_backup_restores_every_confirmed_row(repository, residents, app, record_property):
    """Before the lost host is back, which might bring WAL that the archive lacks."""
    repository.catch_up()
    repository.restore_first_backup(app)
    residents.check(app)
    record_property("confirmed rows, all restored", sum(len(writer.confirmed()) for writer in residents.writers))


def test_the_lost_host_comes_back_by_itself(cluster):
    cluster.heal()
    until(lambda: cluster.type("matriarch status", may_fail=True).startswith("main  OK"), 30, "nothing is wrong")
