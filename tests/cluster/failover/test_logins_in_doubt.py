"""preload/doubt.c: a primary refuses applications while it may have been replaced, or would show commits that no standby has."""
import time

import psycopg2
import psycopg2.extras
import pytest
from herd import system
from herd.by_hand import receiving_wal
from herd.lone_server import LoneServer
from herd.sql import execute

pytestmark = pytest.mark.smoke


@pytest.fixture(scope="module")
def server(build):
    with LoneServer(build) as running:
        running.ask("CREATE ROLE app LOGIN REPLICATION")
        yield running


def note(server, ends_in_s):
    end = "null" if ends_in_s is None else int(1000 * (time.clock_gettime(time.CLOCK_BOOTTIME) + ends_in_s))
    (server.directory / "doubt.json").write_text(str(end))
    (server.directory / "doubt.json").chmod(0o644)


@pytest.mark.parametrize("kind", [{}, {"connection_factory": psycopg2.extras.LogicalReplicationConnection}])
def test_applications_and_logical_consumers_are_refused(server, kind):
    note(server, 600)
    with pytest.raises(psycopg2.OperationalError, match="cut off from its cluster"):
        server.connect(user="app", dbname="postgres", **kind)


def test_superusers_and_standbys_get_in(server):
    note(server, 600)
    server.connect().close()
    server.connect(user="app", connection_factory=psycopg2.extras.PhysicalReplicationConnection).close()


@pytest.mark.parametrize("ends_in_s", [None, -1])
def test_a_note_that_is_withdrawn_or_has_expired_refuses_nobody(server, ends_in_s):
    note(server, ends_in_s)
    server.connect(user="app", dbname="postgres").close()


def logs_in(server):
    try:
        server.connect(user="app", dbname="postgres").close()
    except psycopg2.OperationalError as error:
        assert "synchronous standby" in str(error)
        return False
    return True


@pytest.fixture
def recovered(build):
    """A server after crash recovery, which has made visible a commit that no standby has."""
    with LoneServer(build) as server:
        server.ask("CREATE ROLE app LOGIN; CREATE TABLE t (id int)")
        server.name_standby("absent")
        commit = server.pool.submit(execute, server.connect(), "INSERT INTO t VALUES (1)")
        server.waiting()
        server.run("pg_ctl", "restart", "-m", "immediate", "-l", "log")
        assert isinstance(commit.exception(10), psycopg2.OperationalError) and server.ask("TABLE t") == [(1,)]
        yield server


def test_after_a_crash_applications_get_in_once_the_standby_has_the_wal(recovered):
    assert not logs_in(recovered)
    with receiving_wal(f"host={recovered.directory} user=postgres application_name=absent options='-c matriarch.member=on'", recovered.directory):
        system.wait_until(lambda: logs_in(recovered), 5, "the application gets in")
    assert logs_in(recovered), "it stays open without the standby"


def test_after_a_crash_a_primary_that_continues_alone_refuses_nobody(recovered):
    recovered.name_standby("")
    assert logs_in(recovered)


def test_after_a_crash_a_standby_that_never_comes_does_not_keep_readers_out(recovered):
    system.wait_until(lambda: logs_in(recovered), 20, "the application gets in")


def test_a_clean_restart_refuses_nobody(recovered):
    recovered.run("pg_ctl", "restart", "-l", "log")
    assert logs_in(recovered)
