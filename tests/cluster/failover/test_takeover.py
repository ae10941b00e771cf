"""A silent primary is replaced long before its lease of 30 s ends, and confirms nothing that its successor lacks (docs/fast-failover.md)."""
import contextlib
import signal
import subprocess
import time

import pytest
from herd import system
from herd.client import Client
from herd.hosts import STORES, takeover_settings
from herd.marks import needs_root
from herd.reloading import reload

LONG_BEFORE_THE_LEASE_ENDS_S = 10


@contextlib.contextmanager
def running(build, store="embedded", networked=True, **dynamic):
    with STORES[store](build, dynamic=takeover_settings() | {"loop_wait": 2} | dynamic, networked=networked, ends_quiet=False) as herd:
        herd.start()
        with Client(herd.nodes) as client:
            yield herd, client.wait_for_acks(20), client


def successor_of(primary, client):
    return client.wait_for_acks(20, LONG_BEFORE_THE_LEASE_ENDS_S, other_than=primary)


def wait_for_line(node, text, deadline_s=15):
    system.wait_until(lambda: text in node.log.read_text(errors="replace"), deadline_s, f"{node.name} logs '{text}'")


def route(node, action, *rule):
    subprocess.run(["ip", "-n", node.place.name, "rule", action, *map(str, rule)], check=True)


def leave_only_postgresql(node):
    """The worst partition: the host seems lost, but any standby could go on confirming its commits."""
    route(node, "add", "priority", 10, "ipproto", "tcp", "sport", node.postgres_port, "lookup", "main")
    route(node, "add", "priority", 20, "ipproto", "tcp", "blackhole")
    # Else the store's news could still come in on an open connection, and the agent would end its server.
    deaf = f'table inet deaf {{ chain in {{ type filter hook input priority 0; iifname != "lo" tcp dport != {node.postgres_port} drop; }}; }}'
    subprocess.run(["ip", "netns", "exec", node.place.name, "nft", "-f", "-"], input=deaf, text=True, check=True)


@pytest.mark.smoke
def test_a_killed_primary_is_replaced_and_returns_as_a_standby(build):
    with running(build, networked=False) as (herd, primary, client):
        by_api = ("-d", primary.url(""), "status")
        system.wait_until(lambda: "; fast failover after" in herd.ctl(*by_api).stdout, 20, "who may not read the store sees it too")
        assert "runs Patroni" not in herd.ctl(*by_api).stdout
        herd.kill(primary)
        successor = successor_of(primary, client)
        assert "fenced" in herd.ctl("list", node=successor).stdout
        herd.bring_back(primary)
        assert herd.wait_ready() is successor and not client.lost(successor)
        for said in (herd.ctl("events").stdout, herd.ctl("why", "-n", "0").stdout):
            assert "and it was fenced" in said and ". The failover took " in said
        said = herd.ctl("events", "--json").stdout
        assert all(f'"{phase}_ms"' in said for phase in ("seal", "grace", "cut", "votes", "store", "promotion"))


@needs_root
@pytest.mark.parametrize("store", ["embedded", "etcd-on-hosts", *(pytest.param(name, marks=[pytest.mark.long, pytest.mark.stores])
                                                                  for name in ("consul", "zookeeper", "kubernetes"))])
def test_a_primary_that_is_cut_off_fails_its_health_checks(build, store):
    with running(build, store, synchronous_mode="quorum") as (herd, primary, client):
        herd.cut_off(primary)
        successor = successor_of(primary, client)
        ask = [*primary.place.command_prefix, "curl", "--noproxy", "*", "-so", "/dev/null", "-w", "%{http_code}", primary.url("/primary")]
        system.wait_until(lambda: subprocess.run(ask, capture_output=True, text=True).stdout == "503", 3, "the old primary says 503")
        assert primary.postmaster_is_primary()
        herd.bring_back(primary)
        assert herd.wait_ready() is successor and not client.lost(successor)


@needs_root
def test_a_primary_that_may_be_replaced_sends_new_sessions_on(build):
    settings = takeover_settings()["matriarch"] | {"protect_commits": True}
    with running(build, "etcd", matriarch=settings) as (herd, primary, client):
        primary.query("CREATE ROLE app LOGIN PASSWORD 'secret'")

        def log_in(hosts):
            """From the primary's own host, which stands for one that still reaches it."""
            dsn = f"host={','.join(node.host for node in hosts)} port={','.join(str(node.postgres_port) for node in hosts)} user=app password=secret dbname=postgres"
            return system.run([*primary.place.command_prefix, system.POSTGRES_BIN / "psql", f"{dsn} connect_timeout=2", "-XAtc", "SELECT inet_server_addr()"])

        assert log_in([primary]).stdout.strip() == primary.host
        herd.cut_off(primary)
        successor = successor_of(primary, client)
        wait_for_line(primary, "another member may have become the primary")
        system.wait_until(lambda: "cut off from its cluster" in log_in([primary]).stderr, 3, "the login is refused")
        assert f'"{successor.host}"' in log_in([primary, successor]).stderr, "libpq has not tried its next host"
        herd.bring_back(primary)
        assert herd.wait_ready() is successor
        assert log_in([primary]).stdout.strip() == primary.host
        herd.do("switchover", "--force", "--candidate", herd.candidate().name)
        herd.wait_ready()
        assert [log_in([node]).stdout.strip() for node in herd.nodes] == [node.host for node in herd.nodes]


@needs_root
@pytest.mark.parametrize("had_doubted", [True, False])
def test_an_agent_that_starts_on_a_cut_off_primary_sends_clients_on_too(build, had_doubted):
    settings = takeover_settings()["matriarch"] | {"protect_commits": True}
    with running(build, "etcd", matriarch=settings, ttl=60) as (herd, primary, client):
        primary.query("CREATE ROLE app LOGIN PASSWORD 'secret'")
        log_in = [*primary.place.command_prefix, system.POSTGRES_BIN / "psql", f"host={primary.host} port={primary.postgres_port} user=app password=secret", "-l"]
        ask = [*primary.place.command_prefix, "curl", "--noproxy", "*", "-so", "/dev/null", "-w", "%{http_code}", primary.url("/primary")]

        def is_closed():
            return "cut off from its cluster" in system.run(log_in).stderr and system.run(ask).stdout == "503"

        [agent] = primary.agent()
        if not had_doubted:
            system.send([agent], signal.SIGSTOP)
        herd.cut_off(primary)
        if had_doubted:
            system.wait_until(is_closed, 10, "it doubts")
        system.send([agent], signal.SIGKILL)
        successor = successor_of(primary, client)
        system.wait_until(lambda: primary.agent() not in ([], [agent]), 10, "another agent runs")
        assert is_closed() if had_doubted else system.within(25, is_closed, 0.5)
        herd.bring_back(primary)
        assert herd.wait_ready() is successor and not client.lost(successor)


@needs_root
def test_agents_that_are_killed_again_and_again_do_not_keep_a_cut_off_primary_open(build):
    with running(build, "etcd", ttl=30) as (herd, primary, client):
        ask = [*primary.place.command_prefix, "curl", "--noproxy", "*", "-so", "/dev/null", "-w", "%{http_code}", primary.url("/primary")]
        system.send(primary.agent(), signal.SIGSTOP)
        herd.cut_off(primary)
        for _ in range(5):
            system.send(primary.agent(), signal.SIGKILL)
            time.sleep(3.5)
        assert system.run(ask).stdout == "503" and "the store has not responded since the agent started" in primary.log.read_text()
        successor = successor_of(primary, client)
        herd.bring_back(primary)
        assert herd.wait_ready() is successor and not client.lost(successor)


@needs_root
def test_nobody_returns_to_the_fenced_primary_by_tag_reload_or_restart(build):
    with running(build, "etcd", synchronous_mode="quorum") as (herd, primary, client):
        other = herd.replicas()[0]
        other.extra["tags"] = {"replicatefrom": primary.name, "failover_priority": 1}
        preferred = herd.replicas()[1]
        preferred.extra["tags"] = {"replicatefrom": primary.name, "failover_priority": 2}
        for node in (other, preferred):
            node.write_settings()
            system.send([node.guardian()], signal.SIGHUP)
            wait_for_line(node, "configuration reloaded")
        herd.wait_ready()
        leave_only_postgresql(primary)
        successor = successor_of(primary, client)
        standby = other if successor is preferred else preferred
        herd.kill(standby)
        herd.bring_back(standby)
        system.wait_until(standby.is_streaming, 15, "the standby streams again")
        assert standby.query("SELECT sender_host FROM pg_stat_wal_receiver") == [(successor.host,)]
        # An agent that starts rehearses its replication login at every member, and is listed there for a moment.
        assert primary.query("SELECT pg_is_in_recovery(), count(*) FROM pg_stat_replication WHERE state <> 'startup'") == [(False, 0)]
        system.wait_until(lambda: primary.query("SELECT count(*) FROM pg_stat_replication") == [(0,)], 5, "nobody stays at the fenced primary")
        assert not client.lost(successor)


@needs_root
def test_a_standby_whose_replay_is_paused_has_no_vote(build):
    with running(build, "etcd", synchronous_mode="quorum") as (herd, primary, client):
        held = herd.replicas()[0]
        held.query("SELECT pg_wal_replay_pause()")
        leave_only_postgresql(primary)
        wait_for_line(held, "could not yet confirm that replication has stopped: replay has not finished, waiting for: RecoveryPause")
        assert client.wait_for_acks(20) is primary
        held.query("SELECT pg_wal_replay_resume()")
        assert not client.lost(successor_of(primary, client))


@needs_root
def test_a_query_that_holds_up_replay_does_not_hold_up_the_vote(build):
    with running(build, "etcd") as (herd, primary, client):
        standby = herd.candidate()
        primary.query("SET synchronous_commit = remote_apply; CREATE TABLE report (i int); SELECT 1")
        with contextlib.closing(standby.connect()) as reader:
            reader.cursor().execute("BEGIN; SELECT * FROM report")
            primary.query("DROP TABLE report; SELECT 1")
            leave_only_postgresql(primary)
            assert not client.lost(successor_of(primary, client))


@needs_root
def test_a_primary_that_reaches_the_store_vetoes(build):
    with running(build, "etcd", **takeover_settings(1.5)) as (herd, primary, client):
        standby = herd.candidate()
        receiver = standby.query("SELECT pid FROM pg_stat_wal_receiver")
        route(primary, "add", "ipproto", "tcp", "sport", primary.rest_port, "to", standby.host, "blackhole")
        wait_for_line(standby, "the next one starts only after 2800 ms without a reply")
        assert client.wait_for_acks(20) is primary and standby.query("SELECT pid FROM pg_stat_wal_receiver") == receiver


def test_an_agent_that_hangs_or_dies_is_no_reason(build):
    with running(build, networked=False) as (herd, primary, client):
        agent = primary.agent()
        system.send(agent, signal.SIGSTOP)
        assert client.wait_for_acks(300) is primary
        system.send(agent, signal.SIGKILL)
        assert client.wait_for_acks(300) is primary and herd.wait_ready() is primary
        assert not any("starting a fast failover" in node.log.read_text() for node in herd.nodes)


def test_the_primary_of_a_pause_is_fenced_after_resume(build):
    with running(build, networked=False, ttl=4, loop_wait=1, retry_timeout=1) as (herd, primary, client):
        standby = herd.candidate()
        assert herd.ctl("pause", "--wait").returncode == 0
        herd.kill(primary)
        system.wait_until(lambda: standby.status().get("cluster_unlocked"), 20, "the lease has ended")
        assert herd.ctl("resume", node=standby).returncode == 0
        assert not client.lost(successor_of(primary, client))


@pytest.mark.parametrize("ending, complaint", [("exit 0", None), ("exit 3", "keeps its lease"), ("sleep 60", "keeps its lease")])
def test_an_asynchronous_primary_is_replaced_only_if_fence_command_succeeds(build, ending, complaint):
    with running(build, networked=False, synchronous_mode=False, matriarch={}) as (herd, primary, client):
        for node in herd.replicas():
            command = f"sh -c 'echo $1 $2 > {node.directory}/fenced; {ending}' fence"
            reload(node, "matriarch.failover", fence_command=command, fence_timeout="1s")
            system.wait_until(lambda: node.status()["matriarch"].get("probes_arrive"), 10, "it watches the primary")
        assert "until fence_command" in herd.ctl("what-if", f"{primary.name}=down").stdout
        standby, at = herd.replicas()[0], herd.kill(primary)
        if complaint:
            wait_for_line(standby, complaint)
            assert "waiting for fence_command" in herd.ctl("why", standby.name, node=standby).stdout
            with pytest.raises(TimeoutError):
                client.wait_for_acks(1, at + 4 - time.monotonic(), other_than=primary)
        else:
            standby = successor_of(primary, client)
        assert (standby.directory / "fenced").read_text().split() == [primary.name, herd.scope]


def test_status_names_a_fence_command_that_is_not_installed(build):
    with running(build, networked=False, synchronous_mode=False, matriarch={}) as (herd, _, _):
        reload(herd.replicas()[0], "matriarch.failover", fence_command="/absent/power-off --now")
        system.wait_until(lambda: "cannot run its fence_command" in herd.ctl("status").stdout, 10, "status says so")
