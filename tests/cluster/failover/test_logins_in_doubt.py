"""preload/doubt.c: a primary that may have been replaced refuses applications until the agent's note has expired."""
import time

import psycopg2
import psycopg2.extras
import pytest
from herd.lone_server import LoneServer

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
