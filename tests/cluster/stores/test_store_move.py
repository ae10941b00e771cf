"""`store move` between real stores, under a client that writes (docs/consensus-store.md)."""
import contextlib
import json
import re
import signal
import subprocess
import time
import urllib.error
import urllib.request

import pytest
from herd import system
from herd.client import Client
from herd.hosts import STORES, takeover_settings
from herd.marks import needs_root

pytestmark = needs_root
MOVED_AWAY = "9999999999999999999"


@contextlib.contextmanager
def serving(build, store="etcd", is_guarded=True, dynamic=None, **options):
    times = {"ttl": 6, "loop_wait": 1, "retry_timeout": 2}
    with STORES[store](build, dynamic=takeover_settings() | times | (dynamic or {}), bare=True, ends_quiet=False, **options) as herd:
        for node in herd.nodes:
            node.extra["restapi"] = {"authentication": {"username": "admin", "password": "secret"}} if is_guarded else {}
            node.write_settings()
            node.write_settings = lambda: None
        herd.start()
        with Client(herd.nodes, 0.01, 0.05) as client:
            yield herd, client.wait_for_acks(20), client


@contextlib.contextmanager
def undisturbed(build, *arguments, members_stay=True, **options):
    with serving(build, *arguments, **options) as (herd, primary, client):
        servers, said = [node.postmaster() for node in herd.nodes], len(primary.log.read_text())
        yield herd, primary
        assert herd.wait_ready(30) is primary is client.wait_for_acks(20) and [node.postmaster() for node in herd.nodes] == servers
        assert not client.writers[primary].errors and not client.lost(primary)
        assert not members_stay or "Assigning synchronous_standby_names" not in primary.log.read_text()[said:]
        assert all("next_store" not in node.file.read_text() for node in herd.nodes) and "store move is in progress" not in herd.ctl("status").stdout


def begin(node, *words):
    command = [*node.prefix, node.programs / "matriarch", "-c", node.file, "store", "move", "--force", "--allow-plain-http", *words]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def read_until(command, text):
    said = ""
    while text not in said:
        line = command.stdout.readline()
        assert line, said
        said += line
    return said


def move(node, *words, code=0):
    command = begin(node, *words)
    said = command.communicate(timeout=150)[0]
    print(said)
    assert command.returncode == code, said + node.herd.diagnosis
    return said


def kill_in_step(number, node, *words):
    """The move stands still there: no agent drives it."""
    command = begin(node, *words, "--attached")
    read_until(command, f" {number}/5 ")
    command.kill()
    command.wait()


def wait_for_store(nodes, kind):
    def uses_it(node):
        code, body = node.get("/matriarch/status")
        return code == 200 and json.loads(body)["store"]["kind"] == kind
    system.wait_until(lambda: all(map(uses_it, nodes)), 60, lambda: f"all use {kind}{nodes[0].herd.diagnosis}")


@pytest.mark.parametrize("store", [pytest.param("etcd", marks=pytest.mark.smoke),
                                   *(pytest.param(name, marks=[pytest.mark.long, pytest.mark.stores]) for name in ("consul", "zookeeper", "kubernetes"))])
def test_to_the_embedded_store_and_back(build, store):
    with undisturbed(build, store) as (herd, primary):
        [section], configuration = herd.store_section(primary), herd.ctl("show-config").stdout
        for to in ("embedded", section, "embedded"):
            assert "will no longer find a leader there" in move(herd.nodes[1], "--to", to)
            wait_for_store(herd.nodes, to)
            system.wait_until(lambda: all(bool(node.store()) == (to == "embedded") for node in herd.nodes), 10, "only a store in use runs")
        assert herd.ctl("show-config").stdout == configuration.replace("ttl: 6", "ttl: 20" if store == "consul" else "ttl: 6")  # its least


def test_the_new_stores_secret_neither_travels_in_clear_nor_stays_in_a_comment(build):
    with undisturbed(build, size=1, dynamic={"synchronous_mode": False, "matriarch": {}}) as (herd, primary):
        before, refused = primary.file.read_text(), herd.ctl("store", "move", "--to", "embedded", "--force")
        assert refused.returncode == 1 and "does not use TLS" in refused.stderr and primary.file.read_text() == before
        move(primary, "--to", "embedded", "--set", "secret=Sesame-which-is-long-enough")
        assert "Sesame" in primary.file.read_text()
        assert herd.ctl("store", "move", "--to", "etcd3", "--force").returncode == 0  # that section has no secret
        assert "before `store move`, embedded" in primary.file.read_text() and "Sesame" not in primary.file.read_text()


def test_two_stores_never_both_name_a_leader(build):
    with undisturbed(build, size=2, etcd_options=("--enable-v2",)) as (herd, primary):
        def leads_in(store):
            if store == "etcd3":
                return "kvs" in herd.etcd.get(herd.path("leader"))
            with contextlib.suppress(urllib.error.HTTPError), urllib.request.urlopen(f"http://{herd.etcd.endpoint}/v2/keys{herd.path('leader')}"):
                return True
        assert "two members need a witness" in move(primary, "--to", "embedded", code=1)
        assert "has none of hosts" in move(primary, "--to", "etcd", code=1)
        assert "did you mean etcd.hosts?" in move(primary, "--to", "etcd", "--set", f"hots={herd.etcd.endpoint}", code=1)
        for old, new in (("etcd3", "etcd"), ("etcd", "etcd3")):
            command = begin(primary, "--to", new, "--set", f"hosts={herd.etcd.endpoint}")
            while not leads_in(new):
                assert command.poll() is None, command.stdout.read()
            assert not leads_in(old) and command.wait(60) == 0


def test_files_that_are_not_ours_are_waited_for(build):
    with undisturbed(build, is_guarded=False, size=1, dynamic={"synchronous_mode": False, "matriarch": {}}) as (herd, primary):
        herd.configure(ttl="null")
        before, command = primary.file.read_text(), begin(primary, "--to", "embedded")
        lines = re.search(r"^next_store.*?\n\n", read_until(command, "Waiting for this change"), re.S | re.M)[0]
        assert primary.file.read_text() == before and "wait for you to edit" in herd.ctl("status").stdout
        primary.file.write_text(before + lines)
        read_until(command, "Remove the section `etcd3`")
        herd.etcd.kill()
        system.send(primary.agent(), signal.SIGKILL)
        primary.file.write_text(re.sub(r"etcd3:\n( .*\n)*|next_store.*\n", "", before + lines))
        assert command.wait(60) == 0, command.stdout.read()
        herd.wait_for_lease_of(30)


def test_a_move_goes_on_without_its_command(build):
    with undisturbed(build) as (herd, primary):
        command = begin(herd.replicas()[0], "--to", "embedded")
        read_until(command, " 2/5 ")
        command.kill()
        command.wait()
        wait_for_store(herd.nodes, "embedded")
        assert "The cluster now uses embedded" in move(primary, "--finish")


@pytest.mark.long
def test_a_killed_command_goes_on_or_back(build):
    with undisturbed(build) as (herd, primary):
        kill_in_step(3, primary, "--to", "embedded")
        assert "run `store move --rollback`" in move(primary, "--to", "embedded", "--set", "secret=another", code=1)
        assert "continues to use etcd3" in move(herd.replicas()[0], "--rollback")
        for step in range(1, 6):
            kill_in_step(step, herd.nodes[step % 3], "--to", "embedded")
        assert "already uses embedded" in move(primary, "--rollback", code=1)
        move(primary, "--finish")
        herd.etcd.put(herd.path("initialize"), "7000000000000000001")
        assert "already contains another cluster" in move(primary, "--to", "etcd3", code=1)
        assert herd.text("initialize") == "7000000000000000001"


@pytest.mark.long
@pytest.mark.parametrize("when", ["before", "closed", 0, 0.02, 0.05, "after"])
def test_the_primary_is_cut_off_in_the_middle(build, when):
    """It runs on, and would confirm commits if it could. A number: seconds after the store was closed."""
    with serving(build, dynamic={"failsafe_mode": True}) as (herd, primary, client):
        standby = herd.replicas()[0]
        kill_in_step(5 if when == "after" else 3, standby, "--to", "embedded")
        if not isinstance(when, str):
            command = begin(standby, "--finish")
            while herd.etcd.get(herd.path("initialize"))["kvs"][0]["value"][:8] != "OTk5OTk5":
                assert command.poll() is None, command.stdout.read()
            time.sleep(when)
            command.kill()
        at = herd.cut_off(primary)
        if when == "closed":
            herd.etcd.put(herd.path("initialize"), MOVED_AWAY)
        successor = client.wait_for_acks(20, 60, other_than=primary)
        print(f"{when}: {client.gap_after(at):.1f} s without a commit")
        assert client.writers[primary].acks[-1].acknowledged < client.writers[successor].acks[0].acknowledged
        assert f"{primary.name} is unreachable" in move(standby, "--finish", code=1)
        herd.etcd.kill()
        herd.bring_back(primary)
        wait_for_store(herd.nodes, "embedded")
        move(standby, "--finish")
        assert herd.wait_ready(90) is successor and not client.lost(successor)


@pytest.mark.long
def test_a_lost_primary_follows_to_where_nobody_else_may_lead(build):
    with serving(build) as (herd, primary, client):
        standbys = herd.replicas()
        for node in standbys:
            node.file.write_text(node.file.read_text() + "tags: {nofailover: true}\n")
        kill_in_step(3, primary, "--to", "embedded")
        herd.kill(primary)
        herd.etcd.put(herd.path("initialize"), MOVED_AWAY)
        wait_for_store(standbys, "embedded")
        herd.etcd.kill()
        herd.bring_back(primary)
        assert client.wait_for_acks(20, 60) is primary and not client.lost(primary)


@pytest.mark.long
def test_the_primary_serves_while_the_next_store_hangs(build):
    """So long that the members' keys there run out, as in any outage of a store."""
    with undisturbed(build, members_stay=False) as (herd, primary):
        kill_in_step(3, primary, "--to", "embedded")
        stores = [pid for node in herd.nodes for pid in node.store()]
        system.send(stores, signal.SIGSTOP)
        herd.etcd.put(herd.path("initialize"), MOVED_AWAY)
        end = time.monotonic() + 5 * herd.dynamic["ttl"]
        while time.monotonic() < end:
            assert "is moving to another store" in herd.ctl("list").stderr and primary.is_leader()
        system.send(stores, signal.SIGCONT)
        wait_for_store(herd.nodes, "embedded")
        move(primary, "--finish")
