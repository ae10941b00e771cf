"""A PgBouncer in front of the Service, as docs/kubernetes.md has it."""
import subprocess
import tempfile
from pathlib import Path

import pytest
from database import PASSWORD, SECRETS, Database
from herd import system
from kubernetes_cluster import CONTROL
from machines import until

POOLED = f"host={CONTROL} port=6432 user=postgres password={PASSWORD} dbname=postgres"
SETTINGS = """[databases]
* = host={service} connect_query='SET matriarch.transaction_pool = ''application_name,client_encoding,DateStyle,TimeZone'''
[pgbouncer]
listen_addr = *
unix_socket_dir =
pool_mode = transaction
server_reset_query_always = 1
auth_type = scram-sha-256
auth_file = {users}
admin_users = postgres
server_connect_timeout = 2
server_login_retry = 0.2
"""


@pytest.fixture(scope="module")
def main(kubernetes):
    with Database(kubernetes, "pooled") as database, tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        database.install({"node": {"matriarch": {"pgbouncer": {"hosts": [CONTROL], "username": "postgres", "password": PASSWORD}}}}, *SECRETS)
        directory.chmod(0o755)
        (directory / "users").write_text(f'"postgres" "{PASSWORD}"\n')
        (directory / "pgbouncer.ini").write_text(SETTINGS.format(service=database.service().host, users=directory / "users"))
        with subprocess.Popen([*system.unprivileged(), "/usr/sbin/pgbouncer", directory / "pgbouncer.ini"]) as pooler:
            try:
                yield database
            finally:
                pooler.kill()


def test_an_eviction_of_the_primary_fails_no_transaction(main):
    main.wait_whole()
    main.service().query("CREATE TABLE visits ()")
    (main.directory / "visit.sql").write_text("INSERT INTO visits DEFAULT VALUES")

    def visits():
        return main.service().query("SELECT count(*) FROM visits")[0][0]
    with subprocess.Popen(["pgbench", "-n", "--client=4", "--rate=100", "--transactions=400", "--file", main.directory / "visit.sql", POOLED]) as load:
        until(visits, 10, "pgbench has begun")
        primary = main.primary()
        assert main.evict(primary).ok
        main.wait_replaced(primary)
        assert visits() < 1600, "it is not over yet"
        assert load.wait(60) == 0
    assert visits() == 1600
