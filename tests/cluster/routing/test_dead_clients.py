"""An application's host dies while an answer is on its way to it through a router (docs/connecting.md)."""
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

import psycopg2
import pytest

from herd import disk, network, system
from herd.cluster import Herd
from herd.routers import Haproxy, Pgbouncer

LARGE = "COPY (SELECT repeat('x', 999) FROM generate_series(1, 50000)) TO STDOUT"


def wait_in_vain(connection, statement):
    with suppress(psycopg2.Error):
        connection.cursor().execute(statement)


@pytest.mark.long
@pytest.mark.skipif(not disk.is_possible(), reason="needs root")
def test_the_follower_frees_its_transaction_and_spares_a_slow_reader(build):
    with Herd(build, size=2, networked=True, bare=True) as herd:
        host = herd.nodes.pop().place  # of the application
        [node] = herd.nodes
        herd.start(180)
        with Haproxy(herd) as haproxy, Pgbouncer(herd) as pgbouncer:
            haproxy.follow(*haproxy.words)
            haproxy.wait_true("SELECT true", haproxy.port, "HAProxy has found the primary")
            ways = [f"{router.dsn()} host={herd.network.prefix}.254 connect_timeout=30" for router in (haproxy, pgbouncer)]
            with ThreadPoolExecutor(1, initializer=network.enter, initargs=[host.namespace]) as there:
                clients = list(there.map(psycopg2.connect, ways))
            readers = [subprocess.Popen([system.POSTGRES_BIN / "psql", way, "-Xc", LARGE], stdout=subprocess.PIPE) for way in ways]

            def locks():
                return node.query("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid < 2")[0][0]

            with closing(node.connect()) as gate:
                gate.cursor().execute("SELECT pg_advisory_lock(9)")
                for number, client in enumerate(clients):
                    client.cursor().execute(f"SELECT pg_advisory_xact_lock({number})")
                    threading.Thread(target=wait_in_vain, args=(client, "SELECT pg_advisory_xact_lock_shared(9)"), daemon=True).start()
                waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event IN ('advisory', 'ClientWrite')"
                system.wait_until(lambda: node.query(waiting) == [(4,)], 30, "the statements have arrived")
                host.cut()
            assert locks() == 2
            system.wait_until(lambda: locks() == 0, 60, lambda: f"the transactions end, not {locks()} of them", every_s=1)
            host.mend()
            for reader in readers:
                assert len(reader.communicate(timeout=120)[0]) == 50_000_000 and reader.returncode == 0
