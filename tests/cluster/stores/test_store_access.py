"""Who gets into the store: its keys name commands that run as the user of PostgreSQL."""
import http.server
import json
import os
import re
import subprocess
import threading

import pytest
import requests
from herd import patroni, system
from herd.authority import Authority
from herd.cluster import Herd
from herd.etcd import in_base64
from herd.witness import StoreHerd

LOGIN = {"client_username": "patroni", "client_password": "hers"}
CONFIG = {"key": in_base64("/service/stores/config")}
PATHS = {"/v3/kv/range": CONFIG, "/v3/kv/put": CONFIG | {"value": in_base64("{}")}, "/v3/kv/txn": {}, "/v3/lease/grant": {"TTL": 5}, "/v3/lease/leases": {},
         "/v3/watch": {"create_request": CONFIG}, "/v3/maintenance/status": {}, "/matriarch/store/status": {}, "/matriarch/store/snapshot": {},
         "/matriarch/store/remove": {"member": "n1"}, "/matriarch/store/restore": {}}


@pytest.fixture
def herd(build):
    if os.geteuid() != 0:
        pytest.skip("asks as several users, which needs root")
    with StoreHerd(build) as herd:
        yield herd


def ask(store, path, body, user="games", token=None):
    """Status and text of one request by that user of this machine."""
    words = ["setpriv", f"--reuid={user}", "--clear-groups", "curl", "-s", "-m", "5", "-w", "\n%{http_code}", "-d", json.dumps(body)]
    words += ["-H", f"Authorization: {token}"] if token else []
    answer = subprocess.run([*words, f"http://{store.host}:{store.store_port}{path}"], capture_output=True, text=True, check=False).stdout
    text, _, status = answer.rpartition("\n")
    return int(status), text


def test_other_users_of_the_machine_are_refused(herd):
    herd.start()
    for store in herd.stores:
        for path, body in PATHS.items():
            status, text = ask(store, path, body)
            assert status == 403 and "client_username" in text, (path, status, text)
        assert ask(store, "/v3/kv/range", CONFIG, user="root")[0] == 200
        assert ask(store, "/v3/kv/put", PATHS["/v3/kv/put"], user="postgres")[0] == 403, "a function in PostgreSQL could send this"
    herd.put(herd.stores[0], "k", "v")  # as the tests run: root
    assert herd.command(herd.stores[0], "status").returncode == 0  # as the service's user


def test_who_logs_in_is_let_in(herd):
    for store in herd.stores:
        store.extra = {"embedded": LOGIN}
    herd.start()
    store = herd.stores[0]
    assert ask(store, "/v3/kv/range", CONFIG)[0] == 400  # as etcd says it
    assert ask(store, "/v3/auth/authenticate", {"name": "patroni", "password": "wrong"})[0] == 400
    status, text = ask(store, "/v3/auth/authenticate", {"name": "patroni", "password": "hers"})
    assert status == 200, text
    token = json.loads(text)["token"]
    for other in herd.stores:  # a token is good everywhere
        assert ask(other, "/v3/kv/put", PATHS["/v3/kv/put"], token=token)[0] == 200
    assert ask(store, "/v3/kv/range", CONFIG, user="root")[0] == 200


def test_a_copy_of_a_directory_is_named_by_its_status(herd):
    herd.start()
    leader = herd.wait_voters(3)
    old = next(store for store in herd.stores if store is not leader)
    directory = old.directory / "consensus"
    old.kill_everything()
    system.run(["cp", "-a", directory, f"{directory}.copy"])
    old.start()
    herd.wait_voters(3)
    for number in range(20):
        herd.put(leader, "k", str(number))
    # The other two are a majority, and the copy has forgotten only what its node had confirmed.
    system.wait_until(lambda: not any(member["behind"] for member in herd.status(leader)["members"]), 20, "everybody has confirmed the changes")
    old.kill_everything()
    assert herd.command(leader, "status").returncode in (0, 1)
    system.wait_until(lambda: herd.command(leader, "status").returncode == 1, 20, "a missing voter is told by the exit code")
    system.run(["rm", "-rf", directory])
    system.run(["mv", f"{directory}.copy", directory])
    old.start()
    herd.wait_voters(3)
    assert "is outdated" in old.log.read_text()
    system.wait_until(lambda: herd.command(leader, "status").returncode == 0, 20, "all is well again")


def ask_with_patroni(herd, code, **login):
    """`patronictl list` of Debian's Patroni, with the store in `etcd3:`, as another user of the machine."""
    hosts = [f"{store.host}:{store.store_port}" for store in herd.stores]
    file = herd.work / "patroni.yml"
    file.write_text(json.dumps({"scope": herd.scope, "etcd3": {"hosts": hosts} | login}), encoding="utf-8")
    file.chmod(0o644)
    environment = {"PYTHONPATH": str(code / "usr/lib/python3/dist-packages"), "PYTHONDONTWRITEBYTECODE": "1", "PATH": os.environ["PATH"], "HOME": "/nonexistent"}
    return subprocess.run(["setpriv", "--reuid=games", "--clear-groups", "/usr/bin/python3", str(code / "usr/bin/patronictl"), "-c", str(file), "list", "-f", "json"],
                          capture_output=True, text=True, env=environment, timeout=60, check=False)


def test_a_patroni_of_another_user_needs_the_login(herd):
    patroni.fetch(herd.work / "patroni")
    for store in herd.stores:
        store.extra = {"embedded": LOGIN}
    herd.start()
    herd.put(herd.stores[0], "/service/stores/members/pg9", json.dumps({"conn_url": "postgres://10.0.0.9:5432/postgres", "api_url": "http://10.0.0.9:8008/patroni"}))
    allowed = ask_with_patroni(herd, herd.work / "patroni", username="patroni", password="hers")
    assert allowed.returncode == 0 and "pg9" in allowed.stdout, allowed.stdout + allowed.stderr
    refused = ask_with_patroni(herd, herd.work / "patroni")
    assert refused.returncode != 0 and "pg9" not in refused.stdout


class Listener(http.server.BaseHTTPRequestHandler):
    """What a forged member key may point at: it notes who asks, and whether with a password."""

    def do_GET(self):
        self.server.heard.append((self.command, "Authorization" in self.headers))
        self.send_error(404)

    do_POST = do_GET


def test_a_forged_member_gets_no_password_by_being_looked_at(build):
    login = ("node", "of the section")
    with Herd(build, size=1, scope="forged") as herd, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Listener) as forged:
        forged.heard = []
        threading.Thread(target=forged.serve_forever, daemon=True).start()
        node = herd.nodes[0]
        node.extra = {"restapi": {"authentication": dict(zip(("username", "password"), login))}}
        herd.start(90)
        api = f"http://{node.host}:{node.rest_port}"
        member = {"api_url": f"http://127.0.0.1:{forged.server_port}/patroni", "state": "running", "role": "replica"}
        key = {"key": in_base64("/service/forged/members/x"), "value": in_base64(json.dumps(member))}
        requests.post(f"http://127.0.0.1:{node.store_port}/v3/kv/put", json=key, timeout=5).raise_for_status()
        system.wait_until(lambda: len(json.loads(node.get("/cluster")[1])["members"]) == 2, 10, "the agent knows the member")
        looks = {"the agent": lambda: requests.post(f"{api}/failover", json={"candidate": "x"}, auth=login, timeout=15),
                 "status": lambda: herd.ctl("status"), "events": lambda: herd.ctl("events"), "version": lambda: herd.ctl("version", herd.scope)}
        for who, look in looks.items():
            forged.heard.clear()
            look()
            assert set(forged.heard) == {("GET", False)}, who
        herd.ctl("reload", herd.scope, "x", "--force")
        assert ("POST", True) in forged.heard
        forged.shutdown()


def test_the_end_of_the_stores_certificate_is_a_metric(build):
    with Herd(build, size=1, scope="ending") as herd:
        node, authority = herd.nodes[0], Authority(herd.work)
        node.extra = {"embedded": {"secret": None, "certfile": authority.issue("n1"), "cafile": authority.file}}
        herd.start(90)

        def days_left():
            return float(re.search(r"^matriarch_store_certificate_seconds_left\S* (\S+)", node.get("/metrics")[1], re.MULTILINE)[1]) / 86400
        assert days_left() == pytest.approx(2, abs=0.01)
        authority.issue("n1", expired=True)
        assert days_left() == pytest.approx(-1, abs=0.01)
