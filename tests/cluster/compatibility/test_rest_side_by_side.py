"""A cluster of Patroni and a cluster of Matriarch are driven into the same situations, and every node is asked the same questions.

Statuses must be equal for GET, HEAD and OPTIONS, and so must the fields of the documents with their types (with their values, where words or
flags carry the meaning) and the metrics. INTENDED lists the differences that are meant; one of them that is gone is as wrong as one that is new.
What lasts for a moment is held up: a promotion by its script, a restart by a session that does not end. What cannot be held up in both (a demotion for
want of the store: Matriarch kills what does not stop in time) is a row of tests/unit/rest/health_test.cpp only.
"""
import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import signal
import threading
import time
from pathlib import Path
from typing import Callable, NamedTuple

import pytest
from herd import system
from herd.patroni import SiteHerd

pytestmark = pytest.mark.long

TTL_S = 20
LOOP_S = 2
# n2 is what a standby is as a rule; n3 is kept from load balancers and from synchronous duty.
TAGS = {"n1": {"zone": "north"}, "n2": {"zone": "west", "weight": 3, "spare": True}, "n3": {"zone": "east", "noloadbalance": True, "nosync": True}}


# ---- what is asked ----

METHODS = ("GET", "HEAD", "OPTIONS")
PATHS = (
    "/", "/?lag=1kB", "//primary", "/primary", "/primary?lag=1kB", "/primary?tag_zone=nowhere", "/primary/", "/master", "/read-write", "/%70rimary", "/PRIMARY",
    "/leader", "/leader?tag_zone=nowhere", "/foo/leader", "/standby-leader", "/standby_leader",
    "/replica", "/replica/", "/replica?lag=1kB", "/replica?lag=1GB", "/replica?lag=-1", "/replica?lag=1M", "/replica?lag=", "/replica?lag=1kB&lag=1GB",
    "/replica?replication_state=streaming", "/replica?replication_state=in%20archive%20recovery", "/replica?replication_state=in+archive+recovery",
    "/replica?replication_state=", "/replica?tag_zone=west", "/replica?tag_zone=WEST", "/replica?tag_zone=nowhere", "/replica?tag_zone=", "/replica?tag_none=1",
    "/replica?tag_weight=3", "/replica?tag_spare=true", "/replica?tag_spare=True", "/replica?tag_noloadbalance=false", "/replica?tag_zone=west&tag_weight=3&lag=1GB",
    "/replica?unknown=1",
    "/read-only", "/read-only/", "/read-only?lag=1kB", "/read-only?tag_zone=north", "/read-only?tag_zone=west",
    "/sync", "/synchronous", "/sync/", "/sync?lag=1kB", "/sync?tag_zone=nowhere", "/async", "/asynchronous", "/async/", "/async?lag=1kB", "/quorum", "/quorum?lag=1kB",
    "/read-only-sync", "/read-only-synchronous", "/read-only-sync?lag=1kB", "/read-only-quorum", "/read-only-quorum?tag_zone=north",
    "/health", "/healthz", "/health?tag_zone=nowhere", "/health?tag_zone=west",
    "/liveness", "/liveness?lag=1kB", "/readiness", "/readiness?lag=1kB", "/readiness?lag=1GB", "/readiness?lag=1kB&mode=write", "/readiness?lag=1kB&mode=apply",
    "/readiness?lag=soon", "/nowhere",
    "/patroni", "/patroni/deeper", "/cluster", "/history", "/config", "/failsafe", "/metrics",
    "/restart", "/switchover", "/failover", "/reinitialize", "/reload", "/sigterm", "/citus", "/mpp",
)
DOCUMENTS = ("/patroni", "/primary", "/nowhere", "/cluster", "/history", "/config", "/failsafe")

# Words of the documents that must be the same; of the other values the type.
SAME_WORDS = {"state", "role", "replication_state", "sync_state", "name", "scope", "application_name", "usename", "zone"}
# Metrics of which only the sign must be the same.
ANY_NUMBER = re.compile(r"patroni_(version|postmaster_start_time|xlog_.*location|postgres_(server_version|timeline)|dcs_last_seen)")
# Whether a standby has replayed a commit since its start is chance.
CHANCE = {"replayed_timestamp", "patroni_xlog_replayed_timestamp"}
# So is which of two positions was written last, who streams from whom while nobody leads, and whether the standby leader had led from the beginning
# (or had streamed from another one before).
CHANCE_THERE = re.compile(r".*lag=-1|standby cluster paused, nobody leads \| .*members\[n1\]\.receive_lag|n2 is promoted \| .*(replication|postgres_streaming|readiness|members\[n1\]).*|no store \| .* \.replication.*")


def ask(node, method, path):
    """(status, body); the status is a word when there is none."""
    connection = http.client.HTTPConnection(node.host, node.rest_port, timeout=15)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except TimeoutError:
        return "late", ""
    except (OSError, http.client.HTTPException):
        return "dropped", ""
    finally:
        connection.close()


def fields(value, place="", key=""):
    """A document as {place: type or word}."""
    if isinstance(value, dict):
        if "replication" in value:  # without those who ask for the timeline just now
            there = [sender for sender in value["replication"] if sender.get("state") != "startup"]
            value = {name: there if name == "replication" else inner for name, inner in value.items() if there or name != "replication"}
        return {place: "object"} | {k: v for name, inner in value.items() for k, v in fields(inner, f"{place}.{name}", name).items()}
    if isinstance(value, list):
        found = {place: "array" if value else "empty array"}
        for inner in value:
            index = (inner.get("name") or inner.get("application_name") or "") if isinstance(inner, dict) else ""
            found |= fields(inner, f"{place}[{index}]")
        return found
    if key in CHANCE:
        return {place: "a time, or none yet"}
    is_said = isinstance(value, bool) or key in SAME_WORDS
    return {place: json.dumps(value) if is_said else "null" if value is None else type(value).__name__}


def metrics(text):
    """{name: type and value}"""
    types = dict(re.findall(r"(?m)^# TYPE (\S+) (\S+)$", text))
    found = {}
    for name, labels, value in re.findall(r"(?m)^(\w+)\{(.*)\} (\S+)$", text):
        number = float(value)
        shown = "any" if name in CHANCE else ("positive" if number > 0 else value) if ANY_NUMBER.fullmatch(name) else f"{number:g}"
        found[name] = f"{types.get(name)} {shown} {labels}"
    return found


def answers_of(node):
    """{question: answer} of everything that is asked of a node."""
    found = {f"{method} {path}": str(ask(node, method, path)[0]) for path in PATHS for method in METHODS}
    for path in DOCUMENTS:
        _, body = ask(node, "GET", path)
        try:
            found |= {f"fields of {path} {place}": kind for place, kind in fields(json.loads(body)).items()}
        except ValueError:
            found[f"fields of {path}"] = "no JSON"
    for name, value in metrics(ask(node, "GET", "/metrics")[1]).items():
        found[f"metric {name}"] = value
    return found


# ---- how a cluster is driven ----

def await_all(herd, condition, what, deadline_s=90):
    """Until the condition holds for the document of every node."""
    def holds():
        return all(condition(node.status()) for node in herd.nodes)
    system.wait_until(holds, deadline_s, lambda: f"{what} on every node{herd.diagnosis}")


def member(node, name):
    """What the store has of it, as that node sees it; as long as there is nothing an empty document."""
    return next((member for member in node.members() if member["name"] == name), {})


def await_in_store(herd, name, *states):
    """As every node sees it."""
    for node in herd.nodes:
        system.wait_until(lambda: member(node, name).get("state") in states, 60, lambda: f"{node.name} sees in the store that {name} is {states}{herd.diagnosis}")


def await_status(herd, node, path, status, deadline_s=90):
    system.wait_until(lambda: ask(node, "GET", path)[0] == status, deadline_s, lambda: f"{status} of {path} on {node.name}{herd.diagnosis}")


def try_to(node, method, path, body):
    """(status, text)"""
    connection = http.client.HTTPConnection(node.host, node.rest_port, timeout=60)
    try:
        connection.request(method, path, json.dumps(body), {"Content-Type": "application/json"})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def send(node, method, path, body):
    status, text = try_to(node, method, path, body)
    assert status in (200, 202), f"{method} {path} {body}: {status} {text}"


def configure(herd, **changes):
    send(herd.nodes[0], "PATCH", "/config", changes)


def settle(herd):
    """As at the beginning: n1 leads, both others stream and have everything."""
    first = herd.nodes[0]
    end, answer = time.monotonic() + 90, None
    while (leader := herd.wait_healthy(120)) is not first:
        # Who has just changed places may be refused for a moment.
        assert time.monotonic() < end, f"{first.name} does not lead again: {answer}{herd.diagnosis}"
        answer = try_to(leader, "POST", "/switchover", {"leader": leader.name, "candidate": first.name})
        print(f"{herd.nodes[0].runs}: back from {leader.name}: {answer}{'' if answer[0] == 200 else leader.tail()}")
    for node in herd.nodes[1:]:
        await_status(herd, node, "/replica?lag=0" if node.name == "n2" else "/readiness?lag=1kB", 200)
    system.wait_until(lambda: all(member["state"] in ("running", "streaming") and member.get("lag", 0) == 0 for member in first.members() or [{"state": ""}]), 60,
                      lambda: f"everybody is up to date in the store{herd.diagnosis}")


def is_without_store(status):
    return status.get("cluster_unlocked") and time.time() - status["dcs_last_seen"] > TTL_S + 3


def late_replay(herd):
    """A reader on the standby holds up replay. A pause of it would not do: Patroni ends that."""
    primary, standby, third = herd.nodes
    configure(herd, postgresql={"parameters": {"max_standby_streaming_delay": -1}})
    system.wait_until(lambda: standby.query("SHOW max_standby_streaming_delay") == [("-1",)], 60, lambda: f"n2 waits for readers{herd.diagnosis}")
    with contextlib.closing(primary.connect()) as connection, connection.cursor() as cursor:
        cursor.execute("CREATE TABLE ballast AS SELECT repeat('x', 1000) AS x FROM generate_series(1, 300)")
        system.wait_until(lambda: standby.query("SELECT to_regclass('ballast')") != [(None,)], 60, lambda: f"n2 has the table{herd.diagnosis}")
        herd.reader = standby.connect()
        herd.reader.autocommit = False
        herd.reader.cursor().execute("SELECT count(*) FROM ballast")
        cursor.execute("TRUNCATE ballast")
        cursor.execute("INSERT INTO ballast SELECT repeat('x', 1000) FROM generate_series(1, 300)")
    # A check may answer from positions that are a second old, so also from when the rows were on their way.
    [(end,)] = primary.query("SELECT pg_current_wal_flush_lsn()")
    for node, position, mode in ((standby, "receive", "write"), (third, "replay", "apply")):
        system.wait_until(lambda: node.query(f"SELECT pg_last_wal_{position}_lsn() >= '{end}'") == [(True,)], 60, lambda: f"{node.name} has the rows{herd.diagnosis}")
        await_status(herd, node, f"/readiness?lag=1kB&mode={mode}", 200)
    await_status(herd, standby, "/replica?lag=1kB", 503)
    await_status(herd, standby, "/replica?lag=1GB", 200)
    system.wait_until(lambda: member(primary, "n2").get("replay_lag", 0) not in (0, "unknown"), 60, lambda: f"the lag is known{herd.diagnosis}")


def replay_again(herd):
    herd.reader.close()
    configure(herd, postgresql={"parameters": {"max_standby_streaming_delay": None}})
    settle(herd)


def synchronous(herd):
    configure(herd, synchronous_mode=True)
    await_status(herd, herd.nodes[1], "/sync", 200)
    await_sync_state(herd, "sync")


def quorum(herd):
    configure(herd, synchronous_mode="quorum")
    await_status(herd, herd.nodes[1], "/quorum", 200)
    await_sync_state(herd, "quorum")


def await_sync_state(herd, wanted):
    def states():
        return {row["application_name"]: row["sync_state"] for row in herd.nodes[0].status().get("replication", [])}
    system.wait_until(lambda: states() == {"n2": wanted, "n3": "async"}, 60, lambda: f"n2 is {wanted}{herd.diagnosis}")


def asynchronous(herd):
    configure(herd, synchronous_mode=None)
    await_status(herd, herd.nodes[1], "/async", 200)
    await_sync_state(herd, "async")


def stream_nothing(herd, nostream=True):
    standby = herd.nodes[1]
    standby.extra["tags"] = TAGS["n2"] | ({"nostream": True} if nostream else {})
    standby.write_settings()
    send(standby, "POST", "/reload", {})
    if nostream:
        system.wait_until(lambda: "replication_state" not in standby.status() and "nostream" in standby.status().get("tags", {}), 60, lambda: f"n2 does not stream{herd.diagnosis}")
        await_in_store(herd, "n2", "running")


def stream_again(herd):
    stream_nothing(herd, nostream=False)
    settle(herd)


def holds_promotion(node):
    """As long as this file is there, the node does not promote."""
    return node.directory / "no-promotion-yet"


def start_promotion(herd):
    """n2 has the lock, and its server is a standby still."""
    first, second, third = herd.nodes
    holds_promotion(second).touch()
    herd.request = threading.Thread(target=send, args=(first, "POST", "/switchover", {"leader": "n1", "candidate": "n2"}))
    herd.request.start()
    await_status(herd, second, "/leader", 200)
    for node in (first, third):
        system.wait_until(lambda: node.status().get("state") == "running", 60, lambda: f"{node.name} runs{herd.diagnosis}")
        await_in_store(herd, node.name, "running", "streaming")


def end_promotion(herd):
    holds_promotion(herd.nodes[1]).unlink()
    herd.request.join()
    system.wait_until(lambda: herd.nodes[1].status().get("role") == "primary", 60, lambda: f"n2 is promoted{herd.diagnosis}")
    settle(herd)


def start_restart(herd):
    """The server of n1 stops for as long as a session of it does not end."""
    primary = herd.nodes[0]
    herd.session = primary.connect()
    herd.backend = herd.session.info.backend_pid
    system.send([herd.backend], signal.SIGSTOP)
    herd.request = threading.Thread(target=send, args=(primary, "POST", "/restart", {}))
    herd.request.start()
    system.wait_until(lambda: primary.status().get("state") not in (None, "running"), 60, lambda: f"n1 restarts{herd.diagnosis}")
    for node in herd.nodes:
        system.wait_until(lambda: member(node, "n1").get("state") != "running", 60, lambda: f"{node.name} sees that in the store{herd.diagnosis}")


def end_restart(herd):
    system.send([herd.backend], signal.SIGCONT)
    herd.request.join()
    herd.session.close()
    settle(herd)


def pause(herd):
    configure(herd, pause=True)
    await_all(herd, lambda status: status.get("pause"), "pause")


def freeze_store(herd):
    herd.etcd.freeze()
    await_all(herd, is_without_store, "no store for longer than a lease")


def thaw_store_in_pause(herd):
    herd.etcd.thaw()
    await_all(herd, lambda status: not status.get("cluster_unlocked"), "a leader again")
    await_status(herd, herd.nodes[0], "/readiness", 200)


def give_lock_away(herd):
    """To somebody who is no member. In pause the primary goes on."""
    pause(herd)
    herd.etcd.put(f"/service/{herd.scope}/leader", "somebody")
    system.wait_until(lambda: ask(herd.nodes[0], "GET", "/leader")[0] == 503, 60, lambda: f"n1 knows{herd.diagnosis}")


def give_lock_back(herd):
    herd.etcd.ctl("del", f"/service/{herd.scope}/leader")
    await_status(herd, herd.nodes[0], "/leader", 200)
    await_all(herd, lambda status: not status.get("cluster_unlocked"), "a leader again")
    resume(herd)


def kill_postgres(node):
    system.send(system.family(node.postmaster()), signal.SIGKILL)


def kill_standby(herd):
    """Nobody starts it again in pause."""
    standby = herd.nodes[1]
    kill_postgres(standby)
    system.wait_until(lambda: standby.status().get("state") not in (None, "running"), 60, lambda: f"the server of n2 is missed{herd.diagnosis}")
    for node in herd.nodes:
        system.wait_until(lambda: member(node, "n2").get("state", "running") not in ("running", "streaming"), 60,
                          lambda: f"{node.name} sees that in the store{herd.diagnosis}")


def kill_primary(herd):
    primary = herd.nodes[0]
    kill_postgres(primary)
    system.wait_until(lambda: primary.status().get("state") not in (None, "running"), 60, lambda: f"the server of n1 is missed{herd.diagnosis}")
    await_all(herd, lambda status: status.get("cluster_unlocked"), "no leader")
    system.wait_until(lambda: all(member["role"] == "replica" for member in herd.nodes[2].members()), 60, lambda: f"the store knows no leader{herd.diagnosis}")
    await_in_store(herd, "n3", "running")


def resume(herd):
    send(herd.nodes[2], "PATCH", "/config", {"pause": None})
    await_all(herd, lambda status: "pause" not in status, "an end of the pause")
    settle(herd)


def lose_store(herd):
    """The primary steps down and becomes a standby of nobody."""
    freeze_store(herd)
    system.wait_until(lambda: (status := herd.nodes[0].status()).get("role") == "replica" and status.get("state") == "running", 90, lambda: f"n1 runs as a standby{herd.diagnosis}")


def find_store(herd):
    herd.etcd.thaw()
    settle(herd)


def failsafe(herd):
    configure(herd, failsafe_mode=True)
    for node in herd.nodes:
        system.wait_until(lambda: (answer := ask(node, "GET", "/failsafe"))[0] == 200 and len(json.loads(answer[1])) == 3, 60, lambda: f"{node.name} knows whom to ask{herd.diagnosis}")
    herd.etcd.freeze()
    await_all(herd, lambda status: status.get("failsafe_mode_is_active") and is_without_store(status), "failsafe")


def end_of_failsafe(herd):
    herd.etcd.thaw()
    await_all(herd, lambda status: not status.get("cluster_unlocked") and not status.get("failsafe_mode_is_active"), "the store again")
    configure(herd, failsafe_mode=None)
    settle(herd)


def holds_stop(node):
    """As long as this file is there, the node does not stop its server; beside it another one says that it wants to."""
    return node.directory / "no-stop-yet"


def start_demotion(herd):
    """n1 holds the lock of a standby cluster, and its server is a primary still."""
    holds_stop(herd.nodes[0]).touch()
    configure(herd, standby_cluster={"restore_command": "/bin/false"})
    system.wait_until(Path(f"{holds_stop(herd.nodes[0])}.asked").exists, 60, lambda: f"n1 is to stop{herd.diagnosis}")
    await_in_store(herd, "n1", "stopping")


def end_demotion(herd):
    holds_stop(herd.nodes[0]).unlink()
    Path(f"{holds_stop(herd.nodes[0])}.asked").unlink(missing_ok=True)


def standby_cluster(herd):
    """Of an archive that has nothing: it needs no other cluster. Whoever is first leads it, until n1 does."""
    def leader():
        return next((node for node in herd.nodes if ask(node, "GET", "/standby-leader")[0] == 200 and node.status()["role"] == "standby_leader"), None)

    configure(herd, standby_cluster={"restore_command": "/bin/false"})
    first = system.wait_until(leader, 90, lambda: f"somebody leads the standby cluster{herd.diagnosis}")
    system.wait_until(lambda: all(node.status().get("state") == "running" for node in herd.nodes), 90, lambda: f"everybody runs{herd.diagnosis}")
    if first is not herd.nodes[0]:
        send(first, "POST", "/switchover", {"leader": first.name, "candidate": "n1"})
    await_status(herd, herd.nodes[0], "/standby-leader", 200)
    system.wait_until(lambda: herd.nodes[0].status().get("replication_state") == "in archive recovery", 60, lambda: f"n1 looks into the archive{herd.diagnosis}")
    for node in herd.nodes[1:]:
        system.wait_until(node.is_streaming, 90, lambda: f"{node.name} streams{herd.diagnosis}")
    await_in_store(herd, "n1", "in archive recovery")
    await_in_store(herd, "n2", "streaming")
    await_in_store(herd, "n3", "streaming")


def pause_standby_cluster(herd):
    pause(herd)
    freeze_store(herd)


def thaw_standby_cluster(herd):
    """In pause no standby takes the lock again, not even the one that led. Patroni may create it anew with a renewal that comes late; then once more."""
    for _ in range(5):
        herd.etcd.thaw()
        await_all(herd, lambda status: not is_without_store(status), "the store again")
        time.sleep(2 * LOOP_S)
        if not herd.etcd.get(f"/service/{herd.scope}/leader").get("kvs"):
            return
        freeze_store(herd)
    pytest.fail("the standby leader has the lock after each outage")


def resume_standby_cluster(herd):
    send(herd.nodes[2], "PATCH", "/config", {"pause": None})
    await_all(herd, lambda status: "pause" not in status, "an end of the pause")
    end_of_standby_cluster(herd)


def end_of_standby_cluster(herd):
    configure(herd, standby_cluster=None)
    system.wait_until(lambda: any(ask(node, "GET", "/primary")[0] == 200 and node.status().get("role") == "primary" for node in herd.nodes), 90,
                      lambda: f"there is a primary{herd.diagnosis}")
    settle(herd)


class Situation(NamedTuple):
    name: str
    enter: Callable
    leave: Callable = lambda herd: None


SITUATIONS = (
    Situation("all is well", settle),
    Situation("n2 replays late", late_replay, replay_again),
    Situation("n2 does not stream", stream_nothing, stream_again),
    Situation("synchronous", synchronous, asynchronous),  # Patroni keeps the names of the other mode while the standbys stay the same
    Situation("quorum", quorum, asynchronous),
    Situation("n2 is promoted", start_promotion, end_promotion),
    Situation("n1 restarts", start_restart, end_restart),
    Situation("the cluster is demoted", start_demotion, end_demotion),
    Situation("standby cluster", standby_cluster),
    Situation("standby cluster paused, no store", pause_standby_cluster, thaw_standby_cluster),
    Situation("standby cluster paused, nobody leads", lambda herd: None, resume_standby_cluster),
    Situation("failsafe", failsafe, end_of_failsafe),
    Situation("no store", lose_store, find_store),
    Situation("paused, the lock is another's", give_lock_away, give_lock_back),
    Situation("paused", pause),
    Situation("paused, no store", freeze_store, thaw_store_in_pause),
    Situation("paused, n2 killed", kill_standby),
    Situation("paused, n1 killed too", kill_primary, resume),
    Situation("all is well again", settle),
)


# ---- the differences that are meant ----

class Intended(NamedTuple):
    where: str  # a regular expression for "SITUATION | NODE | QUESTION"
    patroni: str  # one for its answer
    matriarch: str
    why: str


READ_ROUTES = "/(patroni|cluster|history|config|failsafe|metrics|liveness|readiness)"
INTENDED: tuple[Intended, ...] = (
    Intended(rf".* \| (HEAD|OPTIONS) {READ_ROUTES}.*", "503", "200|503|502", "the status of GET (docs/reference/rest.md): a probe by HEAD means what it says"),
    Intended(r"n2 is promoted \| n2 \| \w+ /+(primary/?|master|read-write)?(\?.*)?", "200", "503", "no client is sent to a server that takes no writes yet"),
    Intended(r".* \| fields of \S+ \.matriarch(\..*)?", "absent", ".*", "a field of our own (docs/reference/rest.md)"),
    Intended(r".* \| metric matriarch_.*", "absent", ".*", "a metric of our own (docs/reference/rest.md)"),
    Intended(r"(.*no store|failsafe) \| n\d \| GET /(cluster|history|config)", "dropped", "503", "an answer instead of a dropped connection (docs/reference/rest.md)"),
    Intended(r".* \| \w+ /replica\?replication_state=.*", "200", "503", "a filter that the Patroni beside us does not know yet"),
    Intended(r"paused, the lock is another's \| n\d \| (GET /readiness.*|fields of (/cluster .*\.state|\S+ \.replication.*)|metric patroni_postgres_streaming)",
             r'503|"running"|gauge 0 .*|absent', ".*", "a standby goes on streaming while nobody knows where the new leader is"),
    Intended(r".* \| metric patroni_(failsafe_mode_enabled|failsafe_member|failover_priority)", "absent", ".*", "metrics that the Patroni beside us does not have yet"),
)


# ---- playing it ----

@pytest.fixture(scope="module")
def sites(build):
    """(all Patroni, all Matriarch)"""
    with SiteHerd(build, ["patroni"] * 3, dynamic={"ttl": TTL_S}, bare=True) as patroni, SiteHerd(build, ["matriarch"] * 3, dynamic={"ttl": TTL_S}, bare=True) as matriarch:
        for herd in (patroni, matriarch):
            for node in herd.nodes:
                node.extra = {"tags": TAGS[node.name], "postgresql": {
                    "pre_promote": f"/bin/sh -c 'while test -e {holds_promotion(node)}; do sleep 0.1; done'",
                    "before_stop": f"/bin/sh -c 'while test -e {holds_stop(node)}; do touch {holds_stop(node)}.asked; sleep 0.1; done'"}}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda herd: herd.start(120), (patroni, matriarch)))
        yield patroni, matriarch


def situations():
    """All of them, or those that MATRIARCH_SITUATIONS names, while one of them is being worked on."""
    wanted = re.compile(os.environ.get("MATRIARCH_SITUATIONS", ""))
    return [situation for situation in SITUATIONS if wanted.search(situation.name)]


def play(herd):
    """{"SITUATION | NODE | QUESTION": answer}"""
    answers = {}
    for situation in situations():
        situation.enter(herd)
        for node in herd.nodes:
            answers |= {f"{situation.name} | {node.name} | {question}": answer for question, answer in answers_of(node).items()}
        situation.leave(herd)
    return answers


def test_both_answer_alike(sites):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        patroni, matriarch = pool.map(play, sites)
    asked = [where for where in patroni if re.search(r" \| (GET|HEAD|OPTIONS) ", where)]
    assert len(asked) == len(situations()) * 3 * len(PATHS) * len(METHODS)
    print(f"{len(patroni)} answers of Patroni, {len(matriarch)} of Matriarch")
    assert sum("fields of" in where for where in patroni) > 50 * len(situations()) and sum("| metric" in where for where in patroni) > 50 * len(situations())

    unmeant, used = [], set()
    for where in sorted(patroni.keys() | matriarch.keys(), key=list(patroni | matriarch).index):
        theirs, ours = patroni.get(where, "absent"), matriarch.get(where, "absent")
        if theirs == ours or CHANCE_THERE.fullmatch(where):
            continue
        rows = {row for row in INTENDED if re.fullmatch(row.where, where) and re.fullmatch(row.patroni, theirs) and re.fullmatch(row.matriarch, ours)}
        used |= rows
        if not rows:
            unmeant.append(f"{where}: Patroni {theirs}, Matriarch {ours}")
    assert not unmeant, f"{len(unmeant)} differences:\n" + "\n".join(unmeant)
    assert [row for row in INTENDED if row not in used] == [] or len(situations()) < len(SITUATIONS), "these no longer differ: take them off the table"


# ---- what cannot be held up in both: the primary steps down for want of the store ----

COLUMNS = ("/", "/leader", "/standby-leader", "/replica", "/read-only", "/sync", "/quorum", "/async", "/read-only-sync", "/read-only-quorum", "/health", "/readiness")


def codes(node):
    return " ".join(str(ask(node, "GET", path)[0]) for path in COLUMNS)


def lose_store_while_stop_hangs(herd):
    """The answers of the primary while it is being stopped, and after its lease has ended."""
    primary = herd.nodes[0]
    holds_stop(primary).touch()
    herd.etcd.freeze()
    try:
        system.wait_until(Path(f"{holds_stop(primary)}.asked").exists, 60, lambda: f"n1 is to stop{herd.diagnosis}")
        stopping = codes(primary)
        await_status(herd, primary, "/leader", 503)
        return stopping, codes(primary)
    finally:
        holds_stop(primary).unlink()
        Path(f"{holds_stop(primary)}.asked").unlink(missing_ok=True)
        herd.etcd.thaw()
        settle(herd)


def test_without_store_both_step_down(sites):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        (patroni_stopping, patroni_after), (stopping, after) = pool.map(lose_store_while_stop_hangs, sites)
    print(f"{' '.join(COLUMNS)}\nPatroni   {patroni_stopping}\nMatriarch {stopping}\nPatroni   {patroni_after}\nMatriarch {after}")
    assert patroni_stopping == stopping
    assert patroni_after == after
