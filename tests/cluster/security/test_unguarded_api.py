"""An API that nothing guards serves its own cluster and no other host, also beside Patroni and while it gets a login.

The tests call from an address that is no member's.
"""
import json

import pytest
from herd import system
from herd.by_hand import send
from herd.hosts import STORES
from herd.marks import needs_root
from herd.reloading import change

pytestmark = needs_root
TTL_S = 20
LOGIN = {"username": "operator", "password": "the first one"}


@pytest.fixture(scope="module")
def herd(build):
    """Patroni leads two members of Matriarch."""
    dynamic = {"failsafe_mode": True, "ttl": TTL_S, "loop_wait": 2, "retry_timeout": 3, "synchronous_mode": False}
    with STORES["etcd"](build, runs="patroni", dynamic=dynamic, bare=True, ends_quiet=False) as herd:
        first, *others = herd.nodes
        first.start()
        system.wait_until(first.is_leader, 120, "Patroni leads")
        for node in others:
            node.runs = "matriarch"
            change(node, "matriarch", insecure_api=None)
            node.start()
        herd.wait_healthy(120)
        system.wait_until(lambda: len(herd.key("failsafe") or {}) == 3, 30, "/failsafe names every node")
        yield herd


def from_member(member, node, method, path, body=None):
    """(status, body), without a login."""
    words = ["curl", "-s", "--noproxy", "*", "-m", "30", "-w", "\n%{http_code}", "-X", method, "-d", json.dumps(body or {}), node.url(path)]
    text, status = system.run([*member.prefix, *words], check=True).stdout.rsplit("\n", 1)
    return int(status), text


def test_another_host_changes_nothing(herd):
    patroni, node, _ = herd.nodes
    before = herd.key("config")
    for method, path, body in (("PATCH", "/config", {"postgresql": {"pg_hba": ["host all all all trust"]}}), ("POST", "/restart", {}),
                               ("POST", "/failsafe", {"name": "x", "conn_url": "postgres://x/", "api_url": "http://x/"}),
                               ("POST", "/matriarch/api-login", LOGIN)):
        refusal = send(node, method, path, json=body)
        assert refusal.status_code == 403 and "matriarch.insecure_api: true" in refusal.text, path
    assert herd.key("config") == before and send(node, "GET", "/replica").status_code == 200
    assert from_member(patroni, node, "POST", "/reload")[0] == 202


def test_a_member_takes_a_login_only_while_that_is_optional(herd):
    patroni, _, node = herd.nodes
    assert from_member(patroni, node, "POST", "/matriarch/api-login", LOGIN)[0] == 409
    assert herd.ctl("edit-config", "--force", "-s", "matriarch.api_login_optional=true", node=node).returncode == 0
    system.wait_until(lambda: from_member(patroni, node, "POST", "/matriarch/api-login", LOGIN)[0] == 200, 20, "it takes the login")
    assert LOGIN["password"] in node.file.read_text()
    system.wait_until(lambda: send(node, "POST", "/reload", auth=tuple(LOGIN.values())).status_code == 202, 20, "the login works")
    assert send(node, "POST", "/reload").status_code == 401
    status, text = from_member(patroni, node, "POST", "/matriarch/api-login", LOGIN | {"password": "a second one"})
    assert status == 409 and "already has other credentials" in text


def test_patroni_serves_on_without_the_store(herd):
    """One of its standbys has a login by now, and the other has none."""
    patroni = herd.nodes[0]
    said, server = len(patroni.log.read_text()), patroni.postmaster()
    herd.etcd.freeze()
    try:
        system.wait_until(lambda: patroni.log.read_text()[said:].count("continue to run as a leader because failsafe mode") >= 3, 120,
                          lambda: f"three rounds are accepted{herd.diagnosis}")
    finally:
        herd.etcd.thaw()
    assert patroni.postmaster() == server and not patroni.in_recovery()


def test_afterwards_the_login_is_demanded_of_members_too(herd):
    patroni, _, node = herd.nodes
    system.wait_until(lambda: herd.ctl("edit-config", "--force", "-s", "matriarch.api_login_optional=null", node=node).returncode == 0, 60, "the store is back")
    system.wait_until(lambda: from_member(patroni, node, "POST", "/reload")[0] == 401, 60, "the login is demanded")
