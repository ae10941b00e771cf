"""Bad days of etcd, and what a cluster of three nodes makes of them. Clients write all the time; in synchronous mode nothing may be lost."""
import json
import signal
import threading
import time
from contextlib import contextmanager

import pytest
from herd import system
from herd.etcd import EtcdHerd
from herd.watch import Uneventful, Watch
from herd.writer import prepare

TTL_S = 8
DYNAMIC = {"synchronous_mode": True, "ttl": TTL_S, "loop_wait": 1, "retry_timeout": 2}
USER, PASSWORD = "root", "s3cret-etcd"


@pytest.fixture(scope="module")
def living(build):
    with EtcdHerd(build, scope="days", dynamic=DYNAMIC, etcd_options=["--auth-token-ttl", "1"]) as herd:
        for node in herd.nodes:
            node.extra = {"etcd3": {"username": USER, "password": PASSWORD}}  # etcd asks for them in one test only
        herd.start(90)
        prepare(herd.leader())
        yield herd


@pytest.fixture
def herd(living):
    living.etcd.thaw()
    living.etcd.start()
    living.wait_healthy(60)
    return living


@contextmanager
def stuttering(servers, stopped_s, running_s=0.1):
    """They work for a moment only, again and again: a disk or a network that keeps everybody waiting."""
    over = threading.Event()

    def stutter():
        while not over.is_set():
            for server in servers:
                server.freeze()
            over.wait(stopped_s)
            for server in servers:
                server.thaw()
            over.wait(running_s)

    thread = threading.Thread(target=stutter, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


# ---- some of etcd, or all of it for a while -------------------------------------------------------------------------------


@pytest.mark.parametrize("fault", ["killed", "frozen", "slow"])
def test_one_server_less(herd, fault):
    """Each in its turn: one of them leads etcd, and one is asked by our primary."""
    etcd = herd.etcd
    with Uneventful(herd) as time_span:
        for server in etcd.servers:
            if fault == "slow":
                with stuttering([server], 0.4):
                    time_span.last(TTL_S / 2)
            elif fault == "frozen":
                server.freeze()
                time_span.last(TTL_S / 2)
                server.thaw()
            else:
                server.kill()
                time_span.last(TTL_S / 2)
            etcd.start()


def test_a_slow_store(herd):
    with Uneventful(herd) as time_span, stuttering(herd.etcd.servers, 0.8):
        time_span.last(TTL_S * 1.5)


def test_all_of_etcd_hangs_for_less_than_the_lease(herd):
    with Uneventful(herd) as time_span:
        herd.etcd.freeze()
        time_span.last(TTL_S / 4)
        herd.etcd.thaw()
        time_span.last(TTL_S)


@pytest.mark.parametrize("lost", [2, 3], ids=["no leader", "all down"])
def test_a_primary_serves_until_its_lease_ends(herd, lost):
    """Without an answer the lease is neither lost nor prolonged."""
    leader, agents = herd.leader(), [node.agent() for node in herd.nodes]
    with Watch(herd) as watch:
        at = time.monotonic()
        herd.etcd.kill(herd.etcd.servers[:lost])
        system.wait_until(lambda: not leader.postmaster_is_primary(), 2 * TTL_S, lambda: f"{leader.name} is no primary any more{herd.diagnosis}")
        demoted = time.monotonic()
        last = max(ack.acknowledged for ack in watch.client.acks)
        assert TTL_S / 4 < last - at < TTL_S
        system.wait_until(lambda: all(node.can_only_be_read() for node in herd.nodes), 20, lambda: f"every node can be read{herd.diagnosis}")
        returned = time.monotonic()
        herd.etcd.start()
        watch.judge()
        first = min(ack.acknowledged for ack in watch.client.acks if ack.acknowledged > last)
        print(f"etcd away at 0: last commit {last - at:.2f} s, demoted {demoted - at:.2f} s; etcd back at {returned - at:.2f} s, next commit {first - at:.2f} s")
    assert herd.leader() is leader and herd.text("leader") == leader.name
    assert [node.agent() for node in herd.nodes] == agents


def test_with_failsafe_mode_a_primary_serves_without_store(herd):
    herd.configure(failsafe_mode="true")
    try:
        system.wait_until(lambda: len(herd.key("failsafe") or {}) == 3, 20, "/failsafe names every node")
        with Uneventful(herd) as time_span:
            herd.etcd.put(herd.path("failsafe"), b"nonsense")
            system.wait_until(lambda: shape(herd.text("failsafe")) == ["n1", "n2", "n3"], 10, "/failsafe names every node again")
            herd.etcd.kill()
            time_span.last(TTL_S * 1.5)
            herd.etcd.start()
            time_span.last(TTL_S)
    finally:
        herd.etcd.start()
        herd.configure(failsafe_mode="false")


# ---- its data -------------------------------------------------------------------------------------------------------------


def test_all_data_lost(herd):
    """Anew at the same addresses, so with the same cluster id, while everything else counts from the beginning again."""
    etcd = herd.etcd
    status = json.loads(etcd.ctl("endpoint", "status", "-w", "json"))
    follower = next(server["Status"]["header"]["member_id"] for server in status if server["Status"]["header"]["member_id"] != server["Status"]["leader"])
    etcd.ctl("move-leader", f"{follower:x}")  # the term is higher than that of a new cluster
    initialize, config = herd.text("initialize"), herd.key("config")
    with Watch(herd) as watch:
        at = time.monotonic()
        etcd.wipe()
        etcd.start()
        watch.judge()
        print(f"{watch.client.gap_after(at):.2f} s without a commit")
    assert herd.text("initialize") == initialize and herd.key("config") == config
    assert herd.text("leader") == herd.leader().name


def test_our_lease_revoked(herd):
    agents = [node.agent() for node in herd.nodes]
    with Watch(herd) as watch:
        revoked, at = herd.lease_of_the_leader(), time.monotonic()
        herd.etcd.ctl("lease", "revoke", f"{revoked:x}")
        system.wait_until(lambda: herd.lease_of_the_leader() not in (None, 0, revoked), 30, lambda: f"somebody leads with another lease{herd.diagnosis}")
        watch.client.wait_for_acks(50, 30)
        watch.judge()
        print(f"{watch.client.gap_after(at):.2f} s without a commit")
    assert herd.text("leader") == herd.leader().name
    assert [node.agent() for node in herd.nodes] == agents


def test_compacted_and_defragmented(herd):
    """A node that slept through it cannot go on watching from where it was."""
    etcd = herd.etcd
    sleeper = herd.replicas()[0]
    with Uneventful(herd) as time_span:
        system.send(sleeper.agent(), signal.SIGSTOP)
        for number in range(20):
            etcd.ctl("put", herd.path("elsewhere"), str(number))
        etcd.ctl("compact", str(etcd.get(herd.path("leader"))["header"]["revision"]))
        etcd.ctl("defrag")
        system.send(sleeper.agent(), signal.SIGCONT)
        time_span.last(TTL_S / 2)


def test_tokens_that_run_out(herd):
    etcd = herd.etcd
    with Uneventful(herd) as time_span:
        etcd.ctl("user", "add", f"{USER}:{PASSWORD}")
        etcd.ctl("user", "grant-role", USER, "root")
        etcd.ctl("auth", "enable")
        try:
            time_span.last(TTL_S * 1.5)
        finally:
            etcd.ctl("--user", f"{USER}:{PASSWORD}", "auth", "disable")


def test_a_lost_race_for_a_record_is_no_demotion(herd):
    """Somebody writes /sync all the time, with its own content, while the leader changes it: it only tries again."""
    etcd, path = herd.etcd, herd.path("sync")
    over = threading.Event()

    def write_it_again():
        while not over.is_set():
            seen = etcd.get(path)["kvs"][0]
            etcd.replace(path, seen["value"], seen["mod_revision"])

    def has_lost():
        wanted = 1 if wanted_before[-1] == 2 else 2
        wanted_before.append(wanted)
        herd.configure(synchronous_node_count=wanted)
        system.wait_until(lambda: len(herd.key("sync")["sync_standby"].split(",")) == wanted, 10, lambda: f"{wanted} synchronous standbys{herd.diagnosis}")
        return "could not write /sync" in time_span.leader.log.read_text()

    wanted_before = [1]
    with Uneventful(herd) as time_span:
        writer = threading.Thread(target=write_it_again)
        writer.start()
        try:
            system.wait_until(has_lost, 60, lambda: f"the leader loses a race for /sync{herd.diagnosis}")
        finally:
            over.set()
            writer.join()
    print(f"lost after {len(wanted_before) - 1} changes")
    herd.configure(synchronous_node_count=1)


# ---- what others write into it ---------------------------------------------------------------------------------------------

# Nothing, no text, no JSON, other JSON, the right fields with wrong types, and more than a parser's stack would bear.
GARBAGE = [b"", b"\xff\xfe\0\x01", b"nonsense", b"[7,[null]]",
           b'{"leader":7,"sync_standby":["n1"],"quorum":-1,"optime":"soon","slots":[],"tags":null,"conn_url":{},"scheduled_at":1}', b"[" * 100_000]
OURS = ["initialize", "config", "status", "sync", "history", "members/n1", "members/n2", "members/n3"]
NOBODYS = ["failover", "failsafe", "members/stranger", "elsewhere"]  # as long as nobody asks for a switchover, and without failsafe mode


def shape(text):
    """A document without the positions, which move on; what is none as it is."""
    try:
        document = json.loads(text)
    except (ValueError, RecursionError):
        return text
    if isinstance(document, list):
        return [line[:3] if isinstance(line, list) else line for line in document]  # of /history: when a timeline began, and with whom, stands nowhere else
    return sorted(document) if isinstance(document, dict) else document


def test_garbage_in_every_key(herd):
    """No agent dies of it, nobody is demoted or promoted, and what is ours is written anew."""
    agents = [node.agent() for node in herd.nodes]
    before = {suffix: herd.text(suffix) or "[]" for suffix in OURS}  # the first timeline has no history
    with Uneventful(herd) as time_span:
        for suffix in NOBODYS + OURS:
            for garbage in GARBAGE:
                if suffix == "config" and garbage.startswith(b"{"):
                    continue  # a configuration, if a strange one
                herd.etcd.put(herd.path(suffix), garbage)
                if suffix in OURS:
                    system.wait_until(lambda: shape(herd.text(suffix)) == shape(before[suffix]), 10, lambda: f"/{suffix} is as it was before {garbage[:60]}{herd.diagnosis}")
                else:
                    time_span.last(0.1)
        for suffix in NOBODYS:
            herd.etcd.ctl("del", herd.path(suffix))
    assert [node.agent() for node in herd.nodes] == agents
    assert herd.text("initialize") == before["initialize"] and json.loads(herd.text("config")) == json.loads(before["config"])


def test_an_old_member_document_that_arrives_late(herd):
    """A request that had to be repeated, the first of which reached etcd after all that came later: under the same lease, and nothing else
    changes meanwhile."""
    suffix = f"members/{herd.replicas()[0].name}"
    for _ in range(5):
        herd.etcd.ctl("put", "--ignore-lease", herd.path(suffix), json.dumps(herd.key(suffix) | {"state": "starting"}))
        system.wait_until(lambda: herd.key(suffix)["state"] == "running", 5, lambda: f"the document is as it should be{herd.diagnosis}")


def test_a_configuration_that_no_node_accepts(herd):
    before = herd.text("config")
    with Uneventful(herd) as time_span:
        herd.etcd.put(herd.path("config"), b'{"ttl":"soon","synchronous_mode":false}')
        time_span.last(1)
        assert herd.key("sync")["sync_standby"]
        herd.etcd.put(herd.path("config"), before.encode())


def test_our_own_name_written_by_hand(herd):
    """It stands under no lease then: the holder takes it back under its own."""
    with Uneventful(herd) as time_span:
        herd.etcd.put(herd.path("leader"), time_span.leader.name.encode())
        time_span.last(TTL_S)
        assert herd.lease_of_the_leader()


def test_the_leader_key_deleted_by_hand(herd):
    """The holder asks for it again. That takes a while when a member is silent, and renewals come in between."""
    mute = next(node for node in herd.replicas() if node is not herd.candidate())
    agent = mute.agent()
    with Uneventful(herd) as time_span:
        system.send(agent, signal.SIGSTOP)
        try:
            for _ in range(20):
                herd.etcd.ctl("del", herd.path("leader"))
                system.wait_until(herd.lease_of_the_leader, 10, "somebody leads again")
                time_span.last(0.3)
        finally:
            system.send(agent, signal.SIGCONT)


def test_the_leader_key_emptied_by_hand(herd):
    """As good as deleted: whoever may lead takes it, the one who did above all."""
    with Watch(herd) as watch:
        herd.etcd.put(herd.path("leader"), b"")
        system.wait_until(herd.lease_of_the_leader, 2 * TTL_S, lambda: f"somebody leads{herd.diagnosis}")
        watch.judge()


def test_another_name_written_by_hand(herd):
    """Who leads is what the key says. Under no lease it stays until an administrator deletes it."""
    leader = herd.leader()
    with Watch(herd) as watch:
        herd.etcd.put(herd.path("leader"), b"nobody")
        system.wait_until(lambda: not leader.postmaster_is_primary(), 10, lambda: f"{leader.name} is no primary any more{herd.diagnosis}")
        system.wait_until(lambda: "names nobody but has no lease" in leader.log.read_text(), 10, lambda: f"{leader.name} says what is wrong{herd.diagnosis}")
        herd.etcd.ctl("del", herd.path("leader"))
        watch.judge()
