"""Clients always find the primary: the files of `matriarch generate` with the real programs, around real faults.

`pytest -s -m "" tests/cluster/routing/test_routing.py` prints their times.
"""
import json
import os
import threading
import time

import pytest
import yaml
from herd import system
from herd.cluster import Herd
from herd.marks import needs_root
from herd.pgbench import Pgbench
from herd.routers import Client, Haproxy, Pgbouncer, Pgpool, VipManager, cut, first_after, kill, writes_to_an_old_primary
from herd.writer import Writer, lost_writes, prepare

MEMBERS = {"scope": "shop", "members": [{"name": name, "host": f"10.0.0.{i}", "port": 5432, "api_url": f"http://10.0.0.{i}:8008/patroni"}
                                        for i, name in enumerate(("db1", "db2", "db3"), 1)]}


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, dynamic={"synchronous_mode": True}, scope="routes", networked=True) as cluster:
        for node in cluster.nodes:  # each has an address of its own, and an address that moves needs one port
            node.postgres_port = cluster.nodes[0].postgres_port
            node.extra = {"postgresql": {"listen": f"0.0.0.0:{node.postgres_port}"}}
        cluster.start(90)
        prepare(cluster.leader())
        yield cluster


def switch_over(herd, leader, way):
    """Like the faults of herd.routers."""
    at = time.monotonic()
    herd.do("switchover", "--force", node=leader)
    return at, lambda: None


class Direct:
    """A writer on every node, without a router: the first commit on a new timeline is the moment from which the new primary serves."""

    def __init__(self, herd):
        base = time.monotonic_ns()
        self.writers = [Writer([node], pause_s=0.02, first_id=base + (i + 1) * 10**13, patience_s=1.0, again_after_s=0.005) for i, node in enumerate(herd.nodes)]

    def __enter__(self):
        for writer in self.writers:
            writer.start()
        return self

    def __exit__(self, *_):
        for writer in self.writers:
            writer.stop()


ROUTERS = {"haproxy": Haproxy, "pgbouncer": Pgbouncer, "pgpool": Pgpool, "vip-manager": VipManager}
FAULTS = {"switchover": switch_over, "killed node": kill, "cut network": cut}
SHORT = {("haproxy", "switchover")}
CASES = [pytest.param(router, fault, id=f"{router}-{fault}", marks=[] if (router, fault) in SHORT else pytest.mark.long) for router in ROUTERS for fault in FAULTS]


class Clients:
    """Four sessions through the router."""

    def __init__(self, way):
        base = time.monotonic_ns()
        self.all = [Client(way, first_id=base + i, step=4, pause_s=0.01) for i in range(4)]

    def __enter__(self):
        for client in self.all:
            client.start()
        return self

    def __exit__(self, *_):
        for client in self.all:
            client.stop()

    def wait_for_acks(self, count):
        for client in self.all:
            client.wait_for_acks(count, 60)


@needs_root
@pytest.mark.parametrize("router, fault", CASES)
def test_clients_find_the_new_primary(herd, router, fault):
    leader = herd.wait_healthy(90)
    timeline = leader.status()["timeline"]
    with ROUTERS[router](herd) as way, Direct(herd) as direct, Clients(way) as clients, Pgbench(way) as bench:
        bench.wait_for_commits(20)
        clients.wait_for_acks(50)
        at, make_good = FAULTS[fault](herd, leader, way)
        try:
            for client in clients.all:
                system.wait_until(lambda: first_after([client], timeline), 60, lambda: f"every client writes to a new primary; errors: {client.errors[-3:]}")
            clients.wait_for_acks(50)
            bench.wait_for_commits(20)
        finally:
            make_good()
        herd.wait_healthy(90)
    served, found = first_after(direct.writers, timeline), max(first_after([client], timeline) for client in clients.all)
    silence, failed = max(client.gap_after(at) for client in clients.all), sum(client.failed for client in clients.all)
    print(f"| {router} | {fault} | {silence:.1f} s | {max(0, found - served):.1f} s | {failed} |",
          f"{bench.longest_gap_s():.1f} s | {len(bench.failed)} | {len(bench.refused)} |")
    assert writes_to_an_old_primary(clients.all, direct.writers) == []
    assert lost_writes(clients.all, herd.leader()) == []


@pytest.fixture
def rarely_looking(build):
    with Herd(build, dynamic={"synchronous_mode": True, "ttl": 60, "loop_wait": 30, "retry_timeout": 10}, scope="rare") as cluster:
        cluster.start(90)
        prepare(cluster.leader())
        yield cluster


def test_primary_says_yes_when_it_accepts_writes_and_not_before(rarely_looking):
    """Nor as late as its next look, a loop_wait later."""
    herd = rarely_looking
    leader = herd.leader()
    candidate = herd.candidate()
    answers, stopping = [], threading.Event()

    def ask():
        while not stopping.is_set():
            sent = time.monotonic()
            if candidate.get("/primary")[0] == 200:
                answers.append((sent, time.monotonic(), candidate.can_only_be_read()))

    asking = threading.Thread(target=ask, daemon=True)
    with Writer([candidate], first_id=time.monotonic_ns(), again_after_s=0.002) as writer:
        asking.start()
        herd.do("switchover", "--candidate", candidate.name, "--force", node=leader)
        writer.wait_for_acks(50, 30)
        system.wait_until(lambda: answers, 10, "/primary says 200")
        stopping.set()
        asking.join(10)
    accepted = writer.acks[0].acknowledged
    print(f"/primary said 200 {1000 * (answers[0][1] - accepted):+.0f} ms after the first commit")
    assert not any(reads_only for _, _, reads_only in answers)
    assert answers[0][1] - accepted < 5


@needs_root
@pytest.mark.long
def test_members_that_join_and_leave_are_followed(herd):
    herd.wait_healthy(90)
    going = next(node for node in herd.replicas() if node is not herd.candidate())
    with Haproxy(herd) as way:
        way.wait_true("SELECT pg_is_in_recovery()", way.port + 1, "the second port leads to a standby")
        way.wait_true("SELECT NOT pg_is_in_recovery()", way.port, "the first port leads to the primary")
        way.follow(*way.words, "--forget-after", "1s", "--reload", f"kill -USR2 {way.main.pid}")
        with Client(way, first_id=time.monotonic_ns()) as client:
            client.wait_for_acks(50)
            workers = set(system.children(way.main.pid))
            going.stop()
            system.wait_until(lambda: going.host not in way.file.read_text(), 30, lambda: f"{going.name} left the file: {way.log.read_text()}")
            system.wait_until(lambda: set(system.children(way.main.pid)) - workers, 10, "HAProxy has read it")
            client.wait_for_acks(50)
            going.start()
            system.wait_until(lambda: going.host in way.file.read_text(), 60, lambda: f"{going.name} is back in the file: {way.log.read_text()}")
            client.wait_for_acks(50)
            assert client.errors == [], "a reload leaves sessions alone"
    herd.wait_healthy(90)


def test_checks_of_an_api_with_certificates_and_login(build):
    with Herd(build, size=1, scope="tls") as cluster:
        node = cluster.nodes[0]
        pem = node.directory / "it's own.pem"
        made = system.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj", "/CN=node",
                           "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", str(pem), "-out", str(pem.with_suffix(".crt"))])
        assert made.returncode == 0, made.stderr
        pem.write_text(pem.read_text() + pem.with_suffix(".crt").read_text())
        pem.chmod(0o644)
        node.extra = {"restapi": {"certfile": str(pem), "cafile": str(pem), "verify_client": "required", "authentication": {"username": "a", "password": "b"}},
                      "ctl": {"certfile": str(pem)}}  # `generate` asks the primary for its pg_hba
        node.start()
        way = Haproxy(cluster, "--ca-file", pem, "--cert-file", pem)
        way.source = ["-c", str(node.file)]
        system.wait_until(lambda: node.can_only_be_read() is False and node.postmaster_is_primary(), 60, f"the node serves:\n{node.tail()}")
        with way:
            way.wait_true("SELECT NOT pg_is_in_recovery()", way.port, "the checks succeed")
            way.wait_true("SELECT NOT pg_is_in_recovery()", way.port + 1, "without a standby the primary is read from")


# ---- alerts: what Prometheus says in the minutes after the primary's host was lost, with nobody fit to take over ----

INCIDENT = {
    # series of a member: at the start, then each 15 s; "stale" is a scrape that failed
    'patroni_primary{scope="shop",name="db1"}': "1x8 stale",
    'patroni_primary{scope="shop",name="db2"}': "0x68",
    'patroni_version{scope="shop",name="db1"}': "40104x8 stale",
    'patroni_version{scope="shop",name="db2"}': "40104x68",
    'patroni_version{scope="shop",name="db3"}': "40104x68",
    'patroni_postgres_streaming{scope="shop",name="db2"}': "1x8 0x60",
    'patroni_replica{scope="shop",name="db2"}': "1x68",
    'patroni_failover_priority{scope="shop",name="db2"}': "1x68",
    'matriarch_store_reachable{scope="shop",name="db2"}': "1x8 0x60",
    'matriarch_store_reachable{scope="shop",name="db3"}': "1x68",
    'matriarch_check{scope="shop",name="db2",check="no_candidate"}': "0x8 2x60",
    'matriarch_check{scope="shop",name="db3",check="no_candidate"}': "0x8 1x60",
}
# Alerts by the minute: before the fault, shortly after it, and when everything has been said.
FIRING = {"1m": set(), "4m": {"PostgresHasNoPrimary", "PostgresStoreIsUnreachable"},
          "12m": {"PostgresHasNoPrimary", "PostgresStoreIsUnreachable", "PostgresNobodyCanTakeOver", "PostgresMemberIsGone", "PostgresStandbyDoesNotStream",
                  "MatriarchNoCandidate"}}


def generated(build, tmp_path, program, *words):
    """The file for a program, of a cluster that exists as a list of members only."""
    members = tmp_path / "members.json"
    members.write_text(json.dumps(MEMBERS))
    words = words or ("--from", str(members), *(("--clients", "10.0.0.0/8") if program == "haproxy" else ()))
    done = system.run([str(build / "matriarch"), "generate", program, *words], env=os.environ | {"PATRONI_SCOPE": "shop", "PATRONI_ETCD3_HOSTS": "127.0.0.1:1"})
    assert done.returncode == 0, done.stderr
    file = tmp_path / program
    file.write_text(done.stdout)
    return file


@pytest.mark.long
def test_alerts_tell_of_an_incident(build, tmp_path):
    rules = generated(build, tmp_path, "prometheus-alerts")
    known = yaml.safe_load(rules.read_text())["groups"][0]["rules"]
    checked = system.run(["promtool", "check", "rules", str(rules)])
    assert checked.returncode == 0 and f"{len(known)} rules found" in checked.stdout, checked.stdout + checked.stderr
    tests = {"rule_files": [str(rules)], "evaluation_interval": "15s", "tests": [{
        "interval": "15s", "input_series": [{"series": series, "values": values} for series, values in INCIDENT.items()],
        "promql_expr_test": [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": at,
                              "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in sorted(names)]} for at, names in FIRING.items()]}]}
    file = tmp_path / "tests.yml"
    file.write_text(yaml.safe_dump(tests))
    tested = system.run(["promtool", "test", "rules", str(file)])
    assert tested.returncode == 0, tested.stdout + tested.stderr


@pytest.mark.long
def test_every_panel_asks_what_prometheus_understands(build, tmp_path):
    panels = json.loads(generated(build, tmp_path, "grafana", "shop").read_text())["panels"]
    asked = [target["expr"].replace("$scope", "shop") for panel in panels for target in panel["targets"]]
    file = tmp_path / "panels.yml"
    file.write_text(yaml.safe_dump({"groups": [{"name": "panels", "rules": [{"record": f"panel:{i}", "expr": text} for i, text in enumerate(asked)]}]}))
    checked = system.run(["promtool", "check", "rules", str(file)])
    assert checked.returncode == 0 and f"{len(asked)} rules found" in checked.stdout, checked.stdout + checked.stderr


def test_haproxy_takes_its_file(build, tmp_path):
    checked = system.run(["haproxy", "-c", "-f", str(generated(build, tmp_path, "haproxy"))])
    assert checked.returncode == 0, checked.stdout + checked.stderr
    assert "WARNING" not in checked.stderr
