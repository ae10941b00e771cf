"""The chart's PgBouncers, as docs/kubernetes.md has them."""
import contextlib
import json
import os
import subprocess

import psycopg2
import pytest
from database import Database
from kubernetes_cluster import is_ready
from machines import until


@pytest.fixture(scope="module")
def main(kubernetes):
    with Database(kubernetes, "pooled") as database:
        database.install({"app": {"database": "shop"}, "pooler": {"replicas": 2}}, "--wait", "--timeout=400s")
        database.wait_whole()
        yield database


def way_in(main):
    """From outside the Pods' name server: the name in the URL is only verified."""
    app = main.secret("app")
    (authority := main.directory / "ca.crt").write_text(app["ca.crt"])
    return app["pooler-url"], {"PGHOSTADDR": main.service("-pooler").host, "PGSSLROOTCERT": str(authority)}


def through_pooler(main, *statements, **more):
    """The rows of the last, each in a transaction of its own; or the error."""
    url, variables = way_in(main)
    try:
        with contextlib.closing(psycopg2.connect(url, hostaddr=variables["PGHOSTADDR"], sslrootcert=variables["PGSSLROOTCERT"], connect_timeout=5, **more)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            for statement in statements:
                cursor.execute(statement)
            return cursor.description and cursor.fetchall()
    except psycopg2.Error as error:
        return str(error)


def routers(main):
    return sorted(json.loads(main.matriarch(main.primary(), "show-config", "--json"))["matriarch"].get("routers", {}))


def roles_of_poolers(main):
    return main.service().query("SELECT rolname FROM pg_roles WHERE rolname LIKE 'matriarch_pgbouncer_%' ORDER BY 1")


def wait_poolers(main, *names):
    until(lambda: routers(main) == list(names), 180, f"the routers are {names}")
    until(lambda: [is_ready(pod) for name, pod in main.objects("pods").items() if "-pooler-" in name] == [True] * len(names), 120, "they are ready")
    main.wait_content()


def test_the_url_leads_through_a_session_pool(main):
    wait_poolers(main, "pooler-0-pgbouncer", "pooler-1-pgbouncer")
    assert through_pooler(main, "CREATE TABLE visits ()", "SET work_mem = '9MB'", "SELECT current_user, current_setting('work_mem')") == [("shop", "9MB")]
    assert "authentication failed" in through_pooler(main, password="another")
    assert "authentication failed" in through_pooler(main, user="postgres", password=main.password())
    assert "SSL required" in through_pooler(main, sslmode="disable")
    files = main.kubectl("exec", "main-pooler-0", "--", "sh", "-c", "env; find /etc/matriarch-* /var/lib/matriarch-* /tls/ -type f -exec cat {} +")
    assert not any(secret in files for secret in (main.password(), main.secret("passwords")["PATRONI_RESTAPI_PASSWORD"], main.secret("authority")["ca.key"]))


def test_a_pooler_whose_role_is_gone_gets_it_back(main):
    before = roles_of_poolers(main)
    main.service().query('DROP ROLE "matriarch_pgbouncer_pooler-0"')
    until(lambda: roles_of_poolers(main) == before, 120, "the role is back")
    main.wait_content()


def test_it_admits_whom_pg_hba_admits(main):
    main.service().query("CREATE ROLE other LOGIN PASSWORD 'other'")
    until(lambda: through_pooler(main, "SELECT 1", user="other", password="other") == [(1,)], 30, "a new user gets in")
    main.install({"config": {"postgresql": {"pg_hba": ["hostssl shop shop all scram-sha-256", "hostssl all postgres all scram-sha-256"]}}})
    until(lambda: all(isinstance(through_pooler(main, user="other", password="other"), str) for _ in range(8)), 60, "both keep the other out")
    print(through_pooler(main, user="other", password="other"))
    assert "pg_hba.conf" not in through_pooler(main, user="other", password="other"), "it got as far as the server"
    assert through_pooler(main, "SELECT 1") == [(1,)]
    main.wait_content()


def test_a_line_that_route_would_refuse_keeps_no_pooler_from_coming_back(main):
    lines = main.values["config"]["postgresql"]["pg_hba"]
    main.install({"config": {"postgresql": {"pg_hba": [*lines, "hostssl other other all trust"]}}})
    until(lambda: "RISK" in main.try_matriarch(main.primary(), "status"), 60, "status names the line")
    main.kubectl("delete", "pod", "main-pooler-0")
    until(lambda: "main-pooler-0" in (pods := main.objects("pods")) and is_ready(pods["main-pooler-0"]), 120, "it is back")
    main.install({"config": {"postgresql": {"pg_hba": lines}}})
    main.wait_content()


def test_no_client_waits_for_a_lost_primary(main):
    def pooler_elsewhere():
        return next(pod for name, pod in main.objects("pods").items() if "-pooler-" in name and pod["spec"]["nodeName"] != host.name)["status"]["podIP"]
    primary = main.primary()
    host, (url, variables) = main.host_of(primary), way_in(main)
    environment = os.environ | variables | {"PGHOSTADDR": pooler_elsewhere()}
    psql = ["psql", "-X", url.replace(":5432/", ":6432/"), "-c"]
    with subprocess.Popen([*psql, "SELECT pg_sleep(600)"], env=environment) as waiting:
        until(lambda: main.service().query("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), 20, "the statement runs")
        main.kubernetes.power_off(host)
        try:
            assert waiting.wait(30) != 0
            subprocess.run([*psql, "CREATE TABLE afterwards ()"], env=environment, check=True, timeout=30)
        finally:
            waiting.kill()
            main.kubernetes.power_on(host)
    main.wait_replaced(primary)
    main.wait_whole()
    wait_poolers(main, "pooler-0-pgbouncer", "pooler-1-pgbouncer")


def test_an_eviction_of_the_primary_fails_no_transaction(main):
    main.install({"pooler": {"replicas": 1, "pool": "transaction"}})
    wait_poolers(main, "pooler-0-pgbouncer_transaction")
    assert "transaction" in until(lambda: through_pooler(main, "SET work_mem = '9MB'"), 30, "a SET that would be lost is refused")
    (main.directory / "visit.sql").write_text("INSERT INTO visits DEFAULT VALUES")

    def visits():
        return through_pooler(main, "SELECT count(*) FROM visits")[0][0]
    url, variables = way_in(main)
    command = ["pgbench", "-n", "--client=4", "--rate=100", "--transactions=600", "--file", main.directory / "visit.sql", url]
    with subprocess.Popen(command, env=os.environ | variables) as load:
        until(visits, 10, "pgbench has begun")
        primary = main.primary()
        assert main.evict(primary).ok
        main.wait_replaced(primary)
        assert visits() < 2400, "it is not over yet"
        assert load.wait(90) == 0
    assert visits() == 2400


def test_without_poolers_nothing_of_them_stays(main):
    main.wait_whole()
    main.install({"pooler": {"replicas": 0}})
    wait_poolers(main)
    until(lambda: not roles_of_poolers(main) and not main.secret("app").get("pooler-url"), 60, "roles and URL are gone")
