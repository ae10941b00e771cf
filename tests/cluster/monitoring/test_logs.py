"""PostgreSQL's log in files, `matriarch logs`, and dead clients (docs/logs.md)."""
import json
import re
import signal
import subprocess
import tarfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress

import psycopg2
import pytest
import requests

from herd import disk, network, system
from herd.cluster import Herd
from herd.created import dynamic_of_create

LOGIN = {"username": "operator", "password": "Open-Sesame-API"}


def as_created(build, size, log_size=None, **options):
    dynamic = dynamic_of_create(build)
    del dynamic["postgresql"]["pg_hba"]
    dynamic["matriarch"]["derive_parameters"] = False
    if log_size:
        dynamic["matriarch"]["server_log_size"] = log_size
    herd = Herd(build, size=size, dynamic=dynamic, bare=True, **options)
    for node in herd.nodes:
        node.extra["restapi"] = {"authentication": LOGIN}
    return herd


@pytest.fixture(scope="module")
def herd(build):
    with as_created(build, 3) as made:
        made.start(180)
        yield made


def files_of(node):
    return sorted((node.directory / "data.log").iterdir())


def text_of(files):
    return "".join(file.read_text(errors="replace") for file in files)


def burst(node, word, lines, width=0):
    """One line for each message, and none for the statement."""
    node.query("SET log_error_verbosity = terse; SET log_min_error_statement = panic; SET log_min_duration_statement = -1; SET statement_timeout = '120s'",
               f"DO $$ BEGIN FOR i IN 1..{lines} LOOP RAISE LOG '{word} % %', i, repeat('x', {width}); END LOOP; END $$")


def logs(herd, *words, **options):
    return system.stdout_of(herd.ctl("logs", *words, **options))


def dropped(node):
    return int(re.search(r"^matriarch_log_lines_dropped_total\S* (\d+)", node.get("/metrics", timeout=30)[1], re.MULTILINE)[1])


def wait_for_finding(herd, words):
    system.wait_until(lambda: words in herd.causes().get("log_lines_dropped", {}).get("text", ""), 60, lambda: f"status says '{words}': {herd.causes()}", every_s=1)


@pytest.mark.smoke
def test_members_are_merged_by_time(herd):
    for turn in range(6):
        burst(herd.nodes[turn % 3], f"turn-{turn}", 1)
        time.sleep(0.3)
    told = re.findall(r"^(n\d)  (\S+ \S+ UTC) \[\d+\] postgres@postgres LOG:  turn-(\d)", logs(herd), re.MULTILINE)
    assert [(member, turn) for member, _, turn in told] == [(f"n{turn % 3 + 1}", str(turn)) for turn in range(6)]
    assert re.findall(r"LOG:  turn-(\d)", logs(herd, "--since", told[2][1], "--until", told[4][1])) == ["2", "3", "4"]
    assert re.findall(r"LOG:  turn-(\d)", logs(herd, "--since", "10min", "--member", "n2")) == ["1", "4"]
    [entry] = [entry for entry in map(json.loads, logs(herd, "--json").splitlines()) if "turn-5" in entry["text"]]
    assert entry["member"] == "n3" and entry["at"].startswith(told[5][1][:19].replace(" ", "T"))
    for node in herd.nodes:
        assert {path.stat().st_mode & 0o777 for path in files_of(node)} == {0o600} and files_of(node)[0].parent.stat().st_mode & 0o777 == 0o700
        assert "turn-" not in node.log.read_text()


def test_slow_statements_and_lock_waits_are_for_admins_alone(herd):
    primary = herd.leader()
    primary.query("CREATE TABLE locked ()")
    with closing(primary.connect()) as holder, ThreadPoolExecutor() as pool:
        holder.cursor().execute("BEGIN; LOCK locked")
        waiter = pool.submit(primary.query, "SELECT 'private-one',\n'FATAL:  private-two', '\x1b[2J' FROM locked")
        system.wait_until(lambda: "still waiting for AccessShareLock" in text_of(files_of(primary)), 30, "the wait is logged")
        holder.cursor().execute("COMMIT")
        waiter.result()
    script = primary.directory / "bound.sql"
    script.write_text("SELECT pg_sleep(1.1), :value::text AS slow_with_value")
    system.check(system.POSTGRES_BIN / "pgbench", "-n", "-t1", "-Mextended", "-Dvalue=bound-value", "-f", script, f"{primary.dsn()} connect_timeout=30")
    with pytest.raises(psycopg2.errors.SyntaxError):
        primary.query("ALTER ROLE nobody PASWORD 'private-three'")
    shown = logs(herd)
    assert re.search(r"postgres@postgres LOG:  duration: .* statement: SELECT 'private-one',\nn\d  \t'FATAL:  private-two', '\\x1b\[2J'", shown)
    assert "slow_with_value" in shown and "bound-value" not in shown and "\x1b" not in shown

    url = primary.url("/matriarch/logs")
    assert requests.post(url, json={}, timeout=30).status_code == 401
    assert b"private-one" in requests.post(url, json={}, auth=tuple(LOGIN.values()), timeout=30).content
    assert requests.post(url, json={"since": "soon"}, auth=tuple(LOGIN.values()), timeout=30).status_code == 400

    herd.do("report", "-o", primary.directory / "report.tar.gz", node=primary, timeout=300)
    with tarfile.open(primary.directory / "report.tar.gz") as archive:
        texts = {entry.name.split("/", 1)[1]: archive.extractfile(entry).read().decode() for entry in archive if entry.isfile()}
    assert "ready to accept connections" in texts["logs/postgres/postgresql-part-00000001.log"]
    assert [name for name, text in texts.items() if "private-" in text or "slow_with_value" in text] == []


def test_a_burst_arrives_whole_while_the_agent_is_killed(herd):
    node = herd.leader()
    postmaster, [agent] = node.postmaster(), node.agent()
    with ThreadPoolExecutor() as pool:
        bursts = [pool.submit(burst, node, f"burst-{session}", 30_000, 60) for session in range(4)]
        system.wait_until(lambda: "burst-" in text_of(files_of(node)), 60, "the burst has begun")
        system.send([agent], signal.SIGKILL)
    for one in bursts:
        one.result()
    system.wait_until(lambda: node.agent() not in ([], [agent]) and node.is_leader(), 60, "another agent leads")
    found = re.findall(r"LOG:  burst-(\d) (\d+) x{60}$", logs(herd, "--member", node.name, timeout=300), re.MULTILINE)
    for session in "0123":
        assert [int(number) for whose, number in found if whose == session] == list(range(1, 30_001))
    assert node.postmaster() == postmaster and dropped(node) == 0


def test_the_log_goes_on_when_the_process_that_writes_it_was_killed(herd):
    node = herd.leader()
    postmaster = node.postmaster()

    def copiers():
        return system.run(["pgrep", "-f", f"copy-log .* {node.directory}/data.log "]).stdout.split()

    def is_logged():
        burst(node, "written-again", 1)
        return "log_lines_dropped" not in herd.causes() and "written-again" in text_of(files_of(node))

    [copier] = copiers()
    system.send([int(copier)], signal.SIGKILL)
    system.wait_until(is_logged, 20, "the log goes on", every_s=1)
    assert node.postmaster() == postmaster and len(copiers()) == 1
    assert "written-again" in logs(herd, "--member", node.name, "--since", "10s")


def test_follow_goes_on_over_a_restart_and_a_stopped_node_still_has_its_log(herd):
    standby, other = herd.replicas()
    seen = herd.work / "followed"
    words = ["-c", other.file, "logs", "--follow", "--member", standby.name]
    follower = system.spawn([*other.prefix, str(herd.programs / "matriarch"), *map(str, words)], seen, cwd=other.directory)
    try:
        burst(standby, "before", 1)
        system.wait_until(lambda: "before 1" in seen.read_text(), 60, "it follows")
        standby.stop()
        system.wait_until(lambda: f"could not read the log of {standby.name}" in seen.read_text(), 60, "it warns")
        assert "database system is shut down" in logs(herd, "--member", standby.name, node=standby)
        standby.start()
        herd.wait_healthy(120)
        burst(standby, "after", 1)
        system.wait_until(lambda: "after 1" in seen.read_text(), 60, "it goes on")
    finally:
        follower.kill()
        follower.wait()
    assert re.findall(r"before 1|database system is shut down|after 1", seen.read_text()) == ["before 1", "database system is shut down", "after 1"]


@pytest.mark.skipif(not disk.is_possible(), reason="needs root and loop devices")
def test_the_disk_of_the_log_stops_no_commit(build):
    with as_created(build, 1, log_size="16MB") as herd, disk.disk(herd.work, 60) as (place, below), ExitStack() as at_end:
        [node] = herd.nodes
        at_end.callback(node.destroy)
        directory = system.owned_directory(place / "logs")
        (foreign := directory / "postgresql-15-main.log").write_text("of the site")
        node.extra["matriarch"] = {"server_log_dir": str(directory)}
        herd.start(180)
        node.query("CREATE TABLE rows ()")

        def ours():
            return sorted(directory.glob("postgresql-part-*"))

        def commit():
            node.query("SET statement_timeout = '30s'; SET log_statement = 'all'", *["INSERT INTO rows DEFAULT VALUES"] * 20)

        def wait_for_line(word):
            burst(node, word, 1)
            system.wait_until(lambda: word in text_of(ours()[-1:]), 60, f"{word} is written")

        def noted():
            return sum(map(int, re.findall(r"WARNING:  (\d+) lines were dropped here", text_of(ours()))))

        burst(node, "rotated", 150_000, 1000)
        wait_for_line("caught-up")
        assert 14 << 20 < sum(file.stat().st_size for file in ours()) <= 16 << 20 and foreign.exists()
        assert "rotated 1 " not in text_of(ours()) and "rotated 150000 " in text_of(ours()) and dropped(node) == 0

        for file in ours():
            file.unlink()
        wait_for_line("begun-anew")
        subprocess.run(["dd", "if=/dev/zero", f"of={place}/filler", "bs=4k"], capture_output=True)
        burst(node, "full", 5_000, 1000)
        wait_for_finding(herd, "No space left on device")
        lost = dropped(node)
        assert lost == 5_000 - text_of(ours()).count("LOG:  full ") > 0
        commit()
        (place / "filler").unlink()
        wait_for_line("has-room")
        assert noted() == dropped(node) >= lost  # short lines may still fit into the last block
        assert all(re.match(r"\d{4}-\S+ \S+ UTC \[\w+\] [^[]*$", line) for line in text_of(ours()).splitlines())

        lost = dropped(node)
        system.check("mount", "-o", "remount,sync", place)  # or the kernel's cache would hide the hang for long
        with disk.hanging(below):
            burst(node, "hung", 60_000, 1000)
            commit()
            wait_for_finding(herd, "to write its log")
            assert dropped(node) > lost and "the disk with the PostgreSQL log is not responding" in herd.says("logs", code=1)
            [agent] = node.agent()
            system.send([agent], signal.SIGKILL)
            system.wait_until(lambda: node.agent() not in ([], [agent]) and node.is_leader(), 60, "another agent leads")
            before = node.postmaster()
            herd.do("restart", herd.scope, node.name, "--force", timeout=180)
            assert node.postmaster() != before
            herd.wait_healthy(120)
            commit()
        wait_for_line("writes-again")
        assert node.query("SELECT count(*) FROM rows") == [(60,)]
        assert noted() == dropped(node) >= lost + 60_000 - text_of(ours()).count("LOG:  hung ")
        wait_for_finding(herd, "is writing its log again")


def test_an_existing_cluster_keeps_its_settings_until_it_takes_the_offers(build):
    with Herd(build, size=1, bare=True, dynamic={"postgresql": {"parameters": {"log_min_duration_statement": "7s"}}}) as herd:
        [node] = herd.nodes
        herd.start(180)
        burst(node, "as-before", 1)
        system.wait_until(lambda: "as-before" in node.log.read_text(), 30, "it logs to its output")
        assert node.query("SHOW log_lock_waits") == [("off",)] and not (node.directory / "data.log").exists()
        assert "requires admin credentials" in herd.says("logs", code=1)
        node.stop()
        node.extra["restapi"] = {"authentication": LOGIN}
        herd.start(180)
        assert "journalctl" in herd.says("logs", code=1)

        def offers():
            return {one["name"]: one["command"] for one in json.loads(herd.ctl("doctor", "--json").stdout)["offers"]}

        for name in ("log_files", "dead_clients"):
            for command in offers()[name].split(" && "):
                system.check(*node.prefix, "sh", "-c", f"PATH={herd.programs}:$PATH; {command} --force")
        herd.wait_healthy(120)
        assert not {"log_files", "dead_clients"} & set(offers())
        burst(node, "in-files", 1)
        assert "postgres@postgres LOG:  in-files" in logs(herd)
        system.wait_until(lambda: node.query("SHOW tcp_keepalives_idle") == [("15",)], 30, "the server has reloaded")
        assert node.query("SHOW log_min_duration_statement") == [("7s",)]

        node.stop()
        with open(node.data / "postgresql.auto.conf", "a") as file:
            file.write("shared_preload_libraries = 'nothing_there'\n")
        node.start()
        system.wait_until(lambda: 'could not access file \\"nothing_there\\"' in node.get("/matriarch/events")[1], 90, "the cause of a failed start is read")
        node.destroy()


@pytest.mark.long
@pytest.mark.skipif(not disk.is_possible(), reason="needs root")
def test_a_dead_clients_transaction_is_freed_and_a_slow_reader_is_spared(build):
    with as_created(build, 2, networked=True) as herd:
        host = herd.nodes.pop().place  # of the application
        [node] = herd.nodes
        herd.start(180)
        with ThreadPoolExecutor(1, initializer=network.enter, initargs=[host.namespace]) as there:
            idle, answered, busy = (there.submit(node.connect).result() for _ in range(3))
        large = "COPY (SELECT repeat('x', 999) FROM generate_series(1, 50000)) TO STDOUT"
        reader = subprocess.Popen([system.POSTGRES_BIN / "psql", f"{node.dsn()} connect_timeout=30", "-Xc", large], stdout=subprocess.PIPE)

        def wait_in_vain(connection, statement):
            with suppress(psycopg2.Error):
                connection.cursor().execute(statement)

        def locks():
            return node.query("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid < 3")[0][0]

        with closing(node.connect()) as gate:
            gate.cursor().execute("SELECT pg_advisory_lock(9)")
            for number, connection in enumerate((idle, answered, busy)):
                connection.cursor().execute(f"BEGIN; SELECT pg_advisory_xact_lock({number})")
            for work in ((answered, "SELECT pg_advisory_xact_lock(9)"), (busy, "SELECT pg_sleep(3600)")):
                threading.Thread(target=wait_in_vain, args=work, daemon=True).start()
            waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event IN ('advisory', 'PgSleep', 'ClientWrite')"
            system.wait_until(lambda: node.query(waiting) == [(3,)], 30, "the statements have arrived")
            host.cut()
        assert locks() == 3
        system.wait_until(lambda: locks() == 0, 60, lambda: f"the transactions end, not {locks()} of them", every_s=1)
        host.mend()
        time.sleep(20)
        assert len(reader.communicate(timeout=120)[0]) == 50_000_000 and reader.returncode == 0
