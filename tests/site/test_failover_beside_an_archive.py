"""The README's cluster loses its primary's host and switches over while its backup repository is in trouble. In this order."""
import math
import re

import pytest
from busy_site import LONG_LEASE, WAITED_FOR_NOBODY_S, WITHOUT_BACKOFF, play_bad_day
from cluster import AUTHORITY
from manual import blocks, until
from routers import ROUTERS, wait_for_answer


def test_the_readme_works_beside_debians_own_cluster(cluster):
    for host in cluster.hosts:
        assert re.search(r"main_unused +5432 +down", host.type("pg_lsclusters"))


def test_the_addresses_of_create_and_the_manual_answer(cluster):
    [address] = re.findall(r"https://\S+", cluster.said_by_create)
    assert "<html" in cluster.type(f"curl -sSf --cacert {AUTHORITY} {address}", quiet=True)
    assert "restapi.authentication from /etc/matriarch/main.yml" in cluster.said_by_create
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
    """For each event, how long each writer stopped. The lost host stays off."""
    cluster.heal()
    cluster.type(f"matriarch edit-config --force {WITHOUT_BACKOFF} {LONG_LEASE}")
    return play_bad_day(request.param, cluster, repository, residents)


def test_every_writer_goes_on(bad_day):
    assert [(event, writer) for event, stops in bad_day.items() for writer, stop in stops.items() if stop == math.inf] == []


@pytest.mark.parametrize("event", ["power cut", "switchover"])
def test_writes_wait_for_no_repository_and_no_lease(bad_day, event):
    assert bad_day[event]["direct"] < WAITED_FOR_NOBODY_S


def test_no_promotion_has_waited_until_it_gave_the_archive_up(bad_day, cluster):
    """That would take only 5 s."""
    for node in cluster.running():
        events = node.type(f"curl -sSf --cacert {AUTHORITY} https://{node.address}:8008/matriarch/events", quiet=True)
        assert "archive_given_up" not in events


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
