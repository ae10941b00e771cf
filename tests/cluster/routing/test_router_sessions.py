"""Sessions through the generated routers: with servers that demand TLS, with peers that pause, and with a host that is lost."""
import io
import os
import random
import select
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

import psycopg2
import psycopg2.extras
import pytest
from herd.authority import Authority
from herd.cluster import Herd
from herd.marks import needs_root
from herd.node import PASSWORDS
from herd.routers import Haproxy, Pgbouncer, Pgpool
from herd.sql import in_session

PAUSE_S = 12  # longer than any time-out that would be of use in a failover


@pytest.fixture(scope="module")
def herd(build):
    """As after `create`: nobody gets in without TLS."""
    with Herd(build, size=1, scope="sessions", dynamic={"ttl": 20}) as cluster:
        node = cluster.nodes[0]
        pem = Authority(cluster.work).issue("server")
        shutil.chown(pem, node.directory.stat().st_uid)
        os.chmod(pem, 0o600)
        parameters = node.settings()["postgresql"]["parameters"] | {"ssl": "on", "ssl_cert_file": pem, "ssl_key_file": pem}
        node.extra = {"postgresql": {"parameters": parameters, "use_unix_socket": True, "pg_hba": ["local all all trust", "hostssl all all all scram-sha-256"]}}
        cluster.start(90)
        yield cluster


def send(way, sql):
    """A session whose statement is on its way. Nothing is read until it is polled."""
    session = psycopg2.connect(way.dsn(), async_=True)
    psycopg2.extras.wait_select(session)
    cursor = session.cursor()
    cursor.execute(sql)
    return session, cursor


@pytest.mark.parametrize("verifies", [False, True])
@pytest.mark.parametrize("router", [Pgbouncer, Pgpool])
def test_poolers_reach_servers_that_demand_tls(herd, router, verifies):
    way = router(herd)
    way.options = ("--ca-file", str(herd.work / "authority.crt")) if verifies else ()
    with way, closing(psycopg2.connect(way.dsn(), connect_timeout=20)) as session:
        cursor = session.cursor()
        cursor.execute("SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()")
        assert cursor.fetchall() == [(True,)]


def test_pgbouncer_survives_reloads_during_handshakes_with_the_server(herd):
    """Each client of a session pool makes one. 1.24 frees the TLS settings at a reload."""
    way = Pgbouncer(herd)
    way.options = ("--ca-file", str(herd.work / "authority.crt"))

    def come_and_go():
        for _ in range(60):
            with suppress(psycopg2.OperationalError):  # a reload has ended its login
                in_session(psycopg2.connect(way.dsn(), connect_timeout=20), "SELECT 1")
            time.sleep(0.03)
    with way, ThreadPoolExecutor(1) as thread:
        clients = thread.submit(come_and_go)
        while not clients.done():
            way.main.send_signal(signal.SIGHUP)
            time.sleep(random.uniform(0, 0.1))
        clients.result()
        assert way.main.poll() is None


@pytest.mark.long
@pytest.mark.parametrize("router", [Pgbouncer, Pgpool])
def test_poolers_refuse_a_server_of_another_authority(herd, router):
    way = router(herd)
    way.options = ("--ca-file", Authority(herd.work, "other").file)
    with way:
        with pytest.raises(psycopg2.OperationalError):
            psycopg2.connect(way.dsn(), connect_timeout=5)
        assert "certificate verify failed" in way.log.read_text()


@pytest.mark.long
@pytest.mark.parametrize("router", [Pgbouncer, Haproxy])
def test_a_reader_that_pauses_gets_every_row(herd, router):
    with router(herd) as way:
        session, cursor = send(way, "SELECT repeat('x', 100) FROM generate_series(1, 300000)")
        time.sleep(PAUSE_S)
        psycopg2.extras.wait_select(session)
        assert cursor.rowcount == 300000


@pytest.mark.long
def test_a_server_that_pauses_gets_every_row(herd):
    dsn = herd.ctl("dsn", "--all").stdout
    with closing(psycopg2.connect(dsn, user="postgres", password=PASSWORDS["superuser"])) as session:
        cursor = session.cursor()
        cursor.execute(f"CREATE TEMP TABLE slow (line text CHECK (line <> 'wait' OR pg_sleep({PAUSE_S}) IS NOT NULL))")
        cursor.copy_from(io.StringIO("wait\n" + ("x" * 100 + "\n") * 300000), "slow")
        assert cursor.rowcount == 300001


@pytest.mark.long
@needs_root
def test_a_statement_for_a_lost_primary_gives_up_its_place_in_the_pool(build):
    with Herd(build, scope="lost", dynamic={"ttl": 6}, networked=True) as cluster:
        cluster.start(120)
        with Pgbouncer(cluster, "default_pool_size = 1\n") as way:
            session, cursor = send(way, "BEGIN")
            psycopg2.extras.wait_select(session)
            cluster.leader().place.cut()
            cursor.execute("COMMIT")
            assert select.select([session], [], [], 30)[0], way.log.read_text()
            with pytest.raises(psycopg2.Error):
                psycopg2.extras.wait_select(session)
            session, cursor = send(way, "SELECT pg_is_in_recovery()")
            psycopg2.extras.wait_select(session)
            assert cursor.fetchall() == [(False,)]
