"""`matriarch import` from a plain server (docs/migrating-a-database.md), judged by the rows and by who gets in."""
import contextlib
import subprocess
import time

import psycopg2
import pytest
from herd import system
from herd.importing import OURS, Customer, await_finding, connect, is_open, sides, start
from herd.node import PASSWORDS


def await_same_orders(source, target):
    digest = "SELECT count(*), sum(id), sum(token) FROM orders"
    system.wait_until(lambda: source.ask(digest) == target.ask(digest), 30, "both sides have the same orders")


@pytest.mark.smoke
def test_cut_back_cut_and_finish_lose_nothing_and_leave_nothing(build):
    with sides(build, version=17) as (source, target):
        source.ask("""CREATE ROLE readers; GRANT readers TO app WITH ADMIN OPTION; ALTER ROLE app SET search_path = public, "Große Lager";
                      ALTER DATABASE shop SET work_mem = '7MB'; REVOKE ALL ON DATABASE shop FROM PUBLIC; GRANT CONNECT ON DATABASE shop TO readers""")
        privileges = "SELECT array(SELECT unnest(datacl)::text ORDER BY 1) FROM pg_database WHERE datname = 'shop'"
        before = source.ask(privileges)
        moves = system.owned_directory(target.work / "moves") / "log"
        target.do("edit-config", "--force", "-p", "log_statement=ddl")  # where the password must not get
        with Customer(source, target) as customer:
            start(source, target)
            assert not is_open(target.port)
            target.do("import", "cut", "--force", "--move-clients", f"echo $MATRIARCH_CLIENTS_TO >> {moves}")
            customer.writes_to(target)
            assert target.ask("""SELECT nextval('spare'), current_setting('work_mem'), (SELECT span::text FROM "it's"), (SELECT count FROM note_count)""",
                              user="app") == [(500, "7MB", "-1 days +02:00:00", 2)]
            target.do("import", "back", "--force")
            customer.writes_to(source)
            assert source.ask(privileges) == before and source.ask("SELECT nextval('spare')") == [(501,)]
            target.do("import", "cut", "--force")
            customer.writes_to(target)
        await_same_orders(source, target)
        assert target.findings() == {"operation_unfinished"}

        target.do("import", "finish", "--force")

        customer.assert_all_on(target)
        customer.assert_all_on(source)
        assert customer.changes_of_side() == 3 and moves.read_text().split() == ["target", "source", "target"]
        assert not is_open(source.port) and target.ask(privileges) == before
        assert source.ask(OURS) == target.ask(OURS) == []
        assert "matriarch_import" not in target.do("show-config")
        beside_data = [place for node in target.nodes for place in node.directory.iterdir() if place != node.data]  # a standby may be dropping a database
        written = [path for place in beside_data for path in (place, *place.rglob("*")) if path.is_file()]
        written += [path for node in target.nodes for path in node.data.glob("base/pgsql_tmp/*")]
        assert [path for path in written if b"s0urce" in path.read_bytes()] == []
        assert target.do("events", "--all").count("a cutover was completed") == 3


def test_a_hosted_source_with_three_databases_has_a_way_back(build):
    databases = ("postgres", "shop", "Läden = 2")
    with sides(build, version=18, source_version=17, is_hosted=True, databases=databases) as (source, target):
        assert "Rollback will not be possible after the cutover" in target.do("import", "check", *target.naming(source))
        source.ask("ALTER ROLE mover SET log_statement = ddl")
        source.ask("GRANT pg_create_subscription TO mover; CREATE ROLE rds_superuser; GRANT rds_superuser TO mover")
        with Customer(source, target) as customer:
            assert "Rollback will not be possible" not in start(source, target)
            assert [("s0urce" in conninfo) for conninfo, in target.ask("SELECT subconninfo FROM pg_subscription")] == [False] * 3
            assert "could not log in: app, mover." in target.refuses("import", "cut", "--force")
            target.ask("ALTER ROLE app PASSWORD 'app'; ALTER ROLE mover PASSWORD 'another'")
            with contextlib.closing(connect(source.port, user="mover")):
                assert "sessions of roles that cannot be locked out: mover." in target.refuses("import", "cut", "--force")
            target.do("import", "cut", "--force")
            customer.writes_to(target)
            assert [(is_open(source.port, name), is_open(target.port, name)) for name in databases] == [(False, True)] * 3
            target.ask("DELETE FROM notes WHERE ctid = '(0,1)'", databases[2], "app")
            target.do("import", "back", "--force")
            customer.writes_to(source)
        await_same_orders(source, target)
        target.do("import", "finish", "--force")

        assert "CREATE PUBLICATION" in (log := source.log.read_text()) and "password=" not in log
        customer.assert_all_on(source)
        assert customer.changes_of_side() == 2 and source.ask("TABLE notes", databases[2], "app") == [("twice",)]
        assert [(source.ask(OURS, name), target.ask(OURS, name), is_open(target.port, name)) for name in databases] == [([], [], False)] * 3


def test_check_names_every_obstacle_and_nothing_is_changed(build):
    with sides(build, is_hosted=True) as (source, target):
        def refusal(*words):
            return target.refuses("import", "start", *(words or target.naming(source)), "--force")

        assert "every user of this host could read" in refusal("--from", "postgres://mover:secret@127.0.0.1/shop")
        assert "requires a connection string" in refusal("--from", "old.example.com")
        assert "password authentication failed" in refusal("--from", f"host=127.0.0.1 port={source.port} user=app", "--password-file", target.password_file)
        assert "database shpo does not exist" in refusal(*target.naming(source), "--database", "shpo")
        assert "UPDATE would fail on tables that have no primary key, or a deferrable one: public.notes" in refusal(*target.naming(source)[:-1])

        source.ask("""CREATE TABLE helper (id int PRIMARY KEY); CREATE FUNCTION fits(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN PERFORM FROM helper;
                      RETURN true; END'; ALTER TABLE counter ADD CHECK (fits(n)); CREATE TABLE documents (body json)""", user="app")
        assert "could become superusers: public.fits(integer)" in refusal()
        said = refusal(*target.naming(source), "--trust-functions-of", "app")
        assert "ALTER FUNCTION public.fits(integer) SET search_path" in said and "public.documents needs a primary key" in said

        source.ask("""SELECT lo_create(0); CREATE TABLE of_another (id int PRIMARY KEY); ALTER TABLE orders ENABLE ALWAYS TRIGGER audit;
                      ALTER TABLE audit ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; REVOKE pg_signal_backend FROM mover;
                      ALTER ROLE mover NOREPLICATION; ALTER DATABASE shop SET statement_timeout = '1min';
                      ALTER ROLE app SET session_preload_libraries = passwordcheck, not_installed""")
        target.ask("CREATE DATABASE used", "postgres")
        source.ask("""ALTER DATABASE shop SET array_nulls = off; REVOKE UPDATE ON SEQUENCE spare FROM app; REVOKE ALL ON events_0 FROM app;
                      ALTER TABLE counter ADD CONSTRAINT positive CHECK (n > 0) NOT VALID; CREATE FUNCTION note() RETURNS event_trigger
                      LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.notes VALUES (tg_tag); END'; CREATE EVENT TRIGGER notes ON sql_drop EXECUTE FUNCTION note()""")
        source.crash()
        source.start("-c wal_level=replica -c synchronous_standby_names='*'")
        said = refusal()
        for remedy in ("array_nulls", "public.events_0, public.spare", "positive is NOT VALID", "event trigger notes",
                       "large objects", "owners of the database or its data: postgres", "audit on public.orders", "BYPASSRLS",
                       "GRANT pg_signal_backend", "Give it REPLICATION",
                       "SET statement_timeout = 0", "wal_level=logical", "it has the database used", "List the standbys by name",
                       "preload the library not_installed"):
            assert remedy in said
        assert source.ask(OURS) == target.ask(OURS, "postgres") == [] and target.findings() == set()


def test_what_differs_stops_the_cut_and_back_abandons(build):
    with sides(build, databases=("postgres", "shop")) as (source, target):
        def refusal():
            said = target.refuses("import", "cut", "--force")
            assert is_open(source.port) and not is_open(target.port)
            return said

        start(source, target)
        source.ask("CREATE ROLE newcomer")
        assert "Run this on this cluster: CREATE ROLE newcomer" in refusal()
        source.ask("DROP ROLE newcomer")
        partition = "CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1); ALTER TABLE events_1 OWNER TO app"
        source.ask(partition + "; INSERT INTO events (kind) VALUES (1)")
        assert "TABLE events_1" in refusal()
        target.ask(partition + "; UPDATE counter SET n = 7")
        await_finding(target, "import_diverged")
        said = refusal()
        assert "the rows of public.counter differ" in said and "events_1" not in said
        assert target.ask("SELECT kind FROM events") == [(1,)]
        target.ask("UPDATE counter SET n = 0")
        assert "exited with code 3" in target.refuses("import", "cut", "--force", "--move-clients", "exit 3")
        assert is_open(source.port) and not is_open(target.port) and "import_diverged" not in target.findings()
        assert "there has been no cutover yet" in target.refuses("import", "finish", "--force")

        target.do("import", "back", "--force")

        assert source.ask(OURS) == target.ask(OURS, "postgres") == [] and is_open(source.port)
        assert "No blocking problems found" in target.do("import", "check", *target.naming(source)), "the cluster is as new"


def test_bytes_that_are_no_text_and_forced_row_security_come_along(build):
    with sides(build, version=17) as (source, target):
        source.ask("CREATE DATABASE old OWNER app TEMPLATE template0 ENCODING SQL_ASCII LOCALE 'C'")
        source.ask("""CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (own text, PRIMARY KEY (id)) INHERITS (parent);
                      ALTER TABLE parent ADD later int""", "old", "app")
        source.ask("ALTER TABLE events_0 ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; INSERT INTO events (kind) VALUES (0)")
        assert "the column order of public.child" in start(source, target)
        source.ask(r"INSERT INTO child VALUES (1, E'\377', 2)", "old")
        target.do("import", "cut", "--force")
        assert target.ask("SELECT ascii(own), later FROM child", "old") == [(255, 2)] and target.ask("SELECT count(*) FROM events") == [(1,)]
        target.do("import", "back", "--force")


def test_extensions_come_along_and_a_tablespace_is_named_as_left_behind(build):
    with sides(build) as (source, target):
        source.ask("ALTER SYSTEM SET allow_in_place_tablespaces = on")
        source.ask("SELECT pg_reload_conf()")
        system.wait_until(lambda: source.ask("SHOW allow_in_place_tablespaces") == [("on",)], 10, "the setting")
        source.ask("CREATE TABLESPACE fast LOCATION ''")
        source.ask("CREATE EXTENSION citext; CREATE TABLE far (id citext PRIMARY KEY) TABLESPACE fast; INSERT INTO far VALUES ('A')")
        assert "the assignment of objects to the tablespaces fast" in start(source, target)
        target.do("import", "cut", "--force")
        assert target.ask("SELECT count(*) FROM far WHERE id = 'a'") == [(1,)]


def test_materialized_views_are_computed_as_their_owner_would(build):
    with sides(build) as (source, target):
        source.ask("ALTER DATABASE shop SET timezone = 'America/New_York'; ALTER ROLE app SET datestyle = 'ISO, DMY'; ALTER ROLE app SET site.region = north")
        source.ask("""CREATE FUNCTION days() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT max(day) FROM public.daily); END';
                      CREATE MATERIALIZED VIEW latest AS SELECT days() WITH NO DATA;
                      CREATE TABLE sale (at timestamptz PRIMARY KEY, typed text); INSERT INTO sale VALUES ('2026-03-01 22:00-05', '02/03/2026');
                      CREATE MATERIALIZED VIEW daily AS SELECT at::date::text AS day, typed::date::text FROM sale WHERE current_setting('site.region', true) > '';
                      REFRESH MATERIALIZED VIEW latest""", user="app")
        start(source, target)
        for word, side in (("cut", target), ("back", source)):
            target.do("import", word, "--force")
            assert side.ask("SELECT * FROM daily, latest") == [("2026-03-01", "2026-03-02", "2026-03-01")]


def test_what_changes_between_two_tries_of_a_cut_comes_along(build):
    """A password that is taken away, a privilege on a parameter, and a table that a job has dropped and made anew."""
    with sides(build) as (source, target):
        source.ask("CREATE ROLE leaver LOGIN PASSWORD 'leaver'; GRANT SET ON PARAMETER log_statement TO app")
        prices = "DROP TABLE IF EXISTS prices; CREATE TABLE prices (id int PRIMARY KEY); INSERT INTO prices VALUES ({})"
        source.ask(prices.format(1), user="app")
        start(source, target)
        target.refuses("import", "cut", "--force", "--move-clients", "exit 3")
        source.ask("ALTER ROLE leaver PASSWORD NULL")
        source.ask(prices.format(2), user="app")

        target.do("import", "cut", "--force", "--move-clients", "")

        assert target.ask("SET log_statement = none; TABLE prices", user="app") == [(2,)]
        with pytest.raises(psycopg2.OperationalError, match="password authentication failed"):
            connect(target.port, user="leaver")


def test_access_that_is_withdrawn_before_the_cut_ends_stays_withdrawn(build):
    with sides(build) as (source, target):
        source.ask("CREATE ROLE leaver LOGIN PASSWORD 'leaver'; GRANT SELECT ON pg_authid TO app")
        start(source, target)
        source.ask("REVOKE SELECT ON pg_authid FROM app")
        assert "ACL TABLE pg_authid" in target.refuses("import", "cut", "--force")
        target.ask("REVOKE SELECT ON pg_authid FROM app")
        with contextlib.closing(connect(source.port, user="app")) as batch:
            batch.cursor().execute("BEGIN; INSERT INTO orders (token) VALUES (-1)")
            command = target.until_step(1, "import", "cut", "--force")
            assert any("waiting for a long transaction" in line for line in command.stdout)
            source.ask("ALTER ROLE leaver PASSWORD NULL")
            batch.cursor().execute("COMMIT")
        assert command.wait(60) == 0
        with pytest.raises(psycopg2.OperationalError, match="password authentication failed"):
            connect(target.port, user="leaver")


def test_a_hosted_source_loses_no_rows_by_a_table_that_is_copied_anew(build):
    with sides(build, version=17, source_version=17, is_hosted=True) as (source, target):
        key = "ALTER TABLE audit ADD CONSTRAINT kind FOREIGN KEY (of_order) REFERENCES kinds ON DELETE CASCADE"
        kinds = f"DROP TABLE IF EXISTS kinds CASCADE; CREATE TABLE kinds (id bigint PRIMARY KEY); INSERT INTO kinds VALUES (1); {key}"
        source.ask(f"{kinds}; INSERT INTO audit (of_order) VALUES (1)", user="app")
        source.ask("GRANT pg_create_subscription TO mover")
        start(source, target)
        target.ask("ALTER ROLE app PASSWORD 'app'; ALTER ROLE mover PASSWORD 'another'")
        target.do("import", "cut", "--force")
        assert "Only a superuser can empty public.kinds" in target.refuses("import", "back", "--force", "--copy-anew", "shop.public.kinds")
        target.ask("INSERT INTO kinds VALUES (2)")
        system.wait_until(lambda: source.ask("SELECT count(*) FROM kinds") == [(2,)], 30, "the source still follows")
        target.ask(kinds, user="app")
        system.wait_until(lambda: "except for new tables (1)" in target.ctl("status").stdout, 30, "status says so")

        assert "Drop the foreign keys that reference it" in target.refuses("import", "back", "--force")

        for side in (source, target):
            side.ask("ALTER TABLE audit DROP CONSTRAINT kind")
        target.do("import", "back", "--force")
        assert source.ask("SELECT of_order FROM audit UNION ALL TABLE kinds") == [(1,), (1,)]


def test_a_source_that_is_lost_in_the_way_back_is_a_risk_with_a_way_out(build):
    with sides(build) as (source, target):
        start(source, target)
        target.do("import", "cut", "--force")
        moving = system.owned_directory(target.work / "moves") / "begun"
        command = target.until_step(2, "import", "back", "--force", "--move-clients", f"touch {moving}; sleep 3")
        system.wait_until(moving.exists, 20, "the clients are being moved")
        source.crash()
        await_finding(target, "import_shut")
        command.kill()

        said = target.do("import", "finish", "--without-source", "--force")

        assert "This cluster rejects applications" in said and not is_open(target.port)
        target.ask("".join(line for line in said.splitlines() if line.strip().startswith("GRANT")))
        assert is_open(target.port)


def test_a_long_transaction_delays_the_comparison_and_no_writer_fails(build):
    with sides(build) as (source, target), Customer(source, target) as customer:
        start(source, target)
        with contextlib.closing(connect(source.port, user="app")) as batch:
            batch.cursor().execute("BEGIN; INSERT INTO orders (token) VALUES (-1)")
            command = target.until_step(1, "import", "cut", "--force")
            assert any("waiting for a long transaction" in line for line in command.stdout)
            customer.writes_to(source)
            batch.cursor().execute("UPDATE counter SET n = n + 1; COMMIT")
        assert command.wait(60) == 0
        customer.writes_to(target)
        assert customer.failure is None and target.ask("SELECT 1 FROM orders WHERE token = -1")


def test_a_write_at_the_closed_source_is_a_risk_and_a_lost_source_is_left(build):
    with sides(build) as (source, target):
        start(source, target)
        target.do("import", "cut", "--force")
        source.ask("INSERT INTO notes VALUES ('by a superuser')")
        await_finding(target, "import_diverged")
        assert target.report()["verdict"] == "risk"
        assert "the rows of public.notes differ" in target.refuses("import", "back", "--force")
        source.crash()
        await_finding(target, "import_stalled")
        assert "--without-source" in target.refuses("import", "finish", "--force")

        target.do("import", "finish", "--without-source", "--force")

        assert is_open(target.port) and target.ask(OURS) == []


def test_a_slot_that_the_source_has_lost_is_noticed(build):
    with sides(build) as (source, target):
        start(source, target)
        target.ask("ALTER SUBSCRIPTION matriarch_import_1 DISABLE")
        system.wait_until(lambda: source.ask("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active"), 20, "it is dropped")
        await_finding(target, "import_stalled")
        assert "has lost replication slot" in target.refuses("import", "cut", "--force")
        target.do("import", "back", "--force")
        start(source, target)
        target.do("import", "cut", "--force")
        assert is_open(target.port)


def test_the_source_follows_a_member_that_was_away_at_the_cut(build):
    with sides(build, size=3) as (source, target):
        start(source, target)
        away = next(node for node in target.nodes[1:] if node is not target.leader())
        away.stop()
        system.wait_until(lambda: away.name not in target.do("list"), 30, "it is no member")
        target.do("import", "cut", "--force")
        away.start()
        system.wait_until(lambda: str(away.postgres_port) in source.ask("SELECT subconninfo FROM pg_subscription")[0][0], 30, "the source knows of it")
        target.ask("INSERT INTO orders (token) VALUES (1)")
        await_same_orders(source, target)


def test_no_session_on_a_standby_outlasts_the_cut(build):
    """It could write after a failover, on the closed side."""
    with sides(build) as (source, target):
        start(source, target)
        target.do("import", "cut", "--force")
        [standby] = [node for node in target.nodes if node is not target.leader()]
        system.wait_until(lambda: standby.query("SELECT has_database_privilege('app', 'shop', 'connect')") == [(True,)], 10, "the standby is open")
        count = f"psql -XAt 'host=127.0.0.1 port={standby.postgres_port} user=postgres password={PASSWORDS['superuser']}'"
        with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=standby.postgres_port, dbname="shop", user="app", password="app")):
            target.do("import", "back", "--force", "--move-clients", f"""test $({count} -c "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'") = 0""")
        assert is_open(source.port)


def test_a_standby_that_cannot_be_closed_calls_the_cut_off(build):
    with sides(build) as (source, target):
        def refusal():
            said = target.refuses("import", "back", "--force")
            assert is_open(target.port) and not is_open(source.port)
            return said

        start(source, target)
        target.do("import", "cut", "--force")
        [standby] = [node for node in target.nodes if node is not target.leader()]
        with contextlib.closing(standby.connect()) as session:
            run = session.cursor().execute
            run("ALTER SYSTEM SET pre_auth_delay = 3")
            run("SELECT pg_reload_conf()")
            assert f"could not connect to {standby.name} to terminate its sessions" in refusal()
            run("ALTER SYSTEM RESET pre_auth_delay")
            run("SELECT pg_reload_conf(), pg_wal_replay_pause()")
            assert "lags by more than 2 s" in refusal()
            run("SELECT pg_wal_replay_resume()")

        target.do("import", "back", "--force")

        assert is_open(source.port) and not is_open(target.port)


def test_a_slot_that_the_closed_side_has_lost_is_made_anew(build):
    with sides(build) as (source, target):
        start(source, target)
        target.do("import", "cut", "--force")
        system.wait_until(lambda: source.ask("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active"), 20, "it is dropped")
        for word in ("back", "cut"):
            target.do("import", word, "--force")
        assert is_open(target.port) and not is_open(source.port)


def test_a_table_whose_copy_has_lost_its_slot_is_copied_anew(build):
    """PostgreSQL drops that slot before it has saved that the copy is complete. A crash or failover in between leaves the state that is made here."""
    with sides(build) as (source, target):
        source.ask("ALTER TABLE audit ADD FOREIGN KEY (of_order) REFERENCES orders", user="app")
        with Customer(source, target) as customer:
            start(source, target)
            target.ask("UPDATE pg_subscription_rel SET srsubstate = 'f', srsublsn = NULL WHERE srrelid IN ('orders'::regclass, 'notes'::regclass)")
            customer.writes_to(source)
            target.do("import", "cut", "--force")
            customer.writes_to(target)
        await_same_orders(source, target)
        customer.assert_all_on(target)
        assert target.ask("TABLE notes") == source.ask("TABLE notes") == [("twice",)] * 2


@pytest.mark.long
def test_a_copy_that_nobody_works_on_is_not_waited_for_in_silence(build):
    with sides(build) as (source, target):
        start(source, target)
        target.do("edit-config", "--force", "-p", "max_sync_workers_per_subscription=0")
        for side in (source, target):
            side.ask("CREATE TABLE later (id int PRIMARY KEY)")
        system.wait_until(lambda: target.ask("SHOW max_sync_workers_per_subscription") == [("0",)], 10, "the setting")
        command = target.until_step(1, "import", "cut", "--force")
        assert any("no table has been copied for" in line for line in command.stdout)
        target.do("edit-config", "--force", "-p", "max_sync_workers_per_subscription=2")
        assert command.wait(60) == 0


@pytest.mark.long
@pytest.mark.parametrize("lost", ["target", "source"])
def test_a_server_is_lost_in_each_phase(build, lost):
    def lose_in(number, *words):
        """The operator repeats the command until it has succeeded."""
        command = target.until_step(number, "import", *words, "--force")
        time.sleep(0.05)
        if lost == "source":
            source.crash()
            source.start()
        else:
            (primary := target.leader()).kill_everything()
            target.wait_leader(other_than=primary)
            primary.start()
        with contextlib.suppress(subprocess.TimeoutExpired, AttributeError):
            print(command.communicate(timeout=120)[0])
        target.wait_healthy()

    with sides(build, size=3) as (source, target):
        target.do("edit-config", "--force", "-s", "matriarch.failover.backoff_after=0")  # for so many failovers in a row
        with Customer(source, target) as customer:
            for number in range(2, 7):
                lose_in(number, "start", *target.naming(source))
                start(source, target)
                if number < 6:
                    target.do("import", "back", "--force")
            for number in range(1, 5):
                for word, side in (("cut", target), ("back", source)):
                    lose_in(number, word)
                    target.do("import", word, "--force")
                    customer.writes_to(side)
            target.do("import", "cut", "--force")
        await_same_orders(source, target)
        lose_in(1, "finish")

        customer.assert_all_on(target)
        assert customer.changes_of_side() == 9 and not is_open(source.port)
        assert source.ask(OURS) == target.ask(OURS) == []
