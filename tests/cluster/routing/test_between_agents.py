"""What a load balancer sees while one agent follows another: after a crash, an upgrade or a move to another store."""
import contextlib
import http.client
import signal
import socket
import time

import pytest
from herd import system
from herd.cluster import Herd


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, dynamic={"synchronous_mode": True, "ttl": 10}) as cluster:
        cluster.start(90)
        yield cluster


def check(node, path):
    with contextlib.closing(http.client.HTTPConnection(node.host, node.rest_port, timeout=10)) as connection:
        connection.request("HEAD", path)
        return connection.getresponse().status


def is_refused(host, port):
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) != 0


def answers_after_a_kill(node, path):
    system.wait_until(lambda: check(node, path) == 200, 20, f"{node.name} is good for {path}")
    system.send(node.agent(), signal.SIGKILL)
    with contextlib.suppress(ConnectionResetError):  # the dying agent may have taken this one
        assert check(node, path) == 200
    answers, end = set(), time.monotonic() + 1.5
    while time.monotonic() < end:
        answers.add(check(node, path))
        time.sleep(0.005)
    return answers


def test_no_check_fails(herd):
    assert answers_after_a_kill(herd.leader(), "/primary") == {200}
    assert answers_after_a_kill(herd.candidate(), "/replica?lag=16MB") == {200}
    assert answers_after_a_kill(herd.candidate(), "/sync") == {200}


def test_nor_after_the_guardian_has_replaced_itself(herd):
    """As a package does it."""
    primary = herd.wait_healthy()
    system.send([primary.guardian()], signal.SIGUSR2)
    system.wait_until(lambda: "re-executed" in primary.log.read_text(), 10, "the guardian is replaced")
    time.sleep(1)
    assert answers_after_a_kill(primary, "/primary") == {200}


@pytest.mark.parametrize("by", [signal.SIGHUP, signal.SIGKILL], ids=["a reload", "the next agent"])
def test_the_address_can_be_changed(herd, by):
    node = herd.replicas()[by == signal.SIGKILL]
    node.extra["restapi"] = {"listen": f"0.0.0.0:{node.rest_port}"}
    node.write_settings()
    system.send(node.agent(), by)
    system.wait_until(lambda: not is_refused("127.0.0.2", node.rest_port), 20, lambda: f"it listens on every address{node.tail()}")
    old_port, node.rest_port = node.rest_port, herd.ports.take()
    del node.extra["restapi"]
    node.write_settings()
    system.send(node.agent(), by)
    system.wait_until(lambda: node.is_streaming() and is_refused(node.host, old_port), 20, "it listens on the new port only")
    assert "is in use" not in node.log.read_text()
    time.sleep(10)  # an agent that keeps dying is started ever later
    assert answers_after_a_kill(node, "/replica") == {200}


def test_nobody_waits_for_an_agent_that_cannot_start(herd):
    herd.wait_healthy()
    node = herd.replicas()[0]
    node.file.write_text("[")
    system.send(node.agent(), signal.SIGKILL)
    system.wait_until(lambda: is_refused(node.host, node.rest_port), 10, "the port is closed")
    node.write_settings()
    herd.wait_healthy()
