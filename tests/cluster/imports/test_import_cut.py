"""After the cut of `matriarch import`, nobody else can write, or it is noticed (docs/reference/import.md)."""
import contextlib
import subprocess

from herd import system
from herd.importing import await_finding, is_open, sides, start
from herd.node import PASSWORDS


def psql_at(source):
    return ["psql", "-X", f"host=127.0.0.1 port={source.port} user=postgres password={PASSWORDS['superuser']} dbname=shop"]


@contextlib.contextmanager
def running(*command, **options):
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def test_a_standby_that_is_not_named_gets_the_closing_and_a_delayed_one_needs_a_flag(build):
    with sides(build, is_hosted=True) as (source, target):
        prompt = source.add_standby(target, "prompt")
        source.add_standby(target, "delayed", "-c recovery_min_apply_delay=1h")
        assert "GRANT pg_read_all_stats" in start(source, target)
        target.ask("ALTER ROLE app PASSWORD 'app'; ALTER ROLE mover PASSWORD 'another'")
        assert "GRANT pg_read_all_stats" in target.refuses("import", "cut", "--force")
        for side in (source, target):
            side.ask("GRANT pg_read_all_stats TO mover")
        with running(source.programs / "pg_receivewal", "-h", source.directory, "-p", source.port, "-U", "postgres", "-D", system.owned_directory(target.work / "wal")):
            assert "if it were promoted: delayed. Let" in target.refuses("import", "cut", "--force")
            assert "cutover was cancelled" not in target.do("events"), "the source was never closed"
            target.do("import", "cut", "--force", "--without-standby", "delayed")
        source.crash()
        source.run("pg_ctl", "-D", "prompt", "promote")
        assert not is_open(prompt)


def test_a_standby_in_the_list_of_hosts_can_be_left_out_by_its_name(build):
    with sides(build) as (source, target):
        port = source.add_standby(target, "paused")
        target.do("import", "start", "--from", f"host=127.0.0.1,127.0.0.1 port={source.port},{port} user=mover", *target.naming(source)[2:], "--force")
        source.run("psql", "-h", source.directory, "-p", port, "-U", "postgres", "-c", "SELECT pg_wal_replay_pause()")
        assert "if it were promoted: paused" in target.refuses("import", "cut", "--force")
        target.do("import", "cut", "--force", "--without-standby", "paused")


def test_a_standby_that_is_away_is_known_by_its_slot(build):
    with sides(build) as (source, target):
        source.ask("SELECT pg_create_physical_replication_slot('away', true)")
        start(source, target)
        assert "if they were promoted: away" in target.refuses("import", "cut", "--force") and is_open(source.port)
        target.do("import", "cut", "--force", "--without-standby", "away")


def test_a_write_after_the_mark_calls_the_cut_off(build):
    with sides(build) as (source, target):
        source.add_standby(target, "slow", "-c recovery_min_apply_delay=1s")  # so that the cut lasts
        source.ask("CREATE ROLE watcher LOGIN SUPERUSER")
        target.do("import", "start", *target.naming(source), "--leave-out", "watcher", "--force")
        with running("psql", "-X", "-h", source.directory, "-p", source.port, "-U", "watcher", "shop", stdin=subprocess.PIPE, text=True) as watcher:
            print(r"UPDATE counter SET n = n + 1 \watch 0.1", file=watcher.stdin, flush=True)
            assert "database shop on the source was written to after applications were locked out" in target.refuses("import", "cut", "--force")
        assert is_open(source.port) and not is_open(target.port)
        target.do("import", "cut", "--force")


def test_a_write_before_the_replication_is_turned_is_a_risk(build):
    with sides(build) as (source, target):
        start(source, target)
        write = subprocess.list2cmdline([*psql_at(source), "-c", "UPDATE counter SET n = 7"])
        target.do("import", "cut", "--force", "--move-clients", f"{write}; sleep 3")
        await_finding(target, "import_diverged")
