"""Who may do what through the API, and what is recorded of it."""
import base64
import hashlib
import json
import os
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

import pytest
from herd import by_hand, system
from herd.cluster import Herd
from herd.marks import needs_root
from herd.reloading import change, reload

ROLES = ("viewer", "operator", "admin")
PASSWORD = "sesam: ü"
SECTION_USER = ("node", "of the section")
# The least role for each request. None of them changes anything in a cluster of one; the last one ends it.
MATRIX = [
    ("viewer", "POST", "/matriarch/commands", {"command": "pause", "dry_run": True}),
    ("operator", "POST", "/matriarch/commands", {"command": "resume"}),
    ("operator", "POST", "/matriarch/commands", {"command": "resume", "dry_run": "true"}),
    ("operator", "POST", "/restart", {"role": "replica"}),
    ("operator", "DELETE", "/restart", None),
    ("operator", "POST", "/switchover", {"leader": "nobody"}),
    ("operator", "DELETE", "/switchover", None),
    ("operator", "POST", "/failover", {"candidate": "nobody"}),
    ("operator", "POST", "/reinitialize", None),
    ("operator", "POST", "/reload", None),
    ("operator", "PATCH", "/config", {"pause": False}),
    ("admin", "PATCH", "/config", {"pause": False, "ttl": "long"}),
    ("admin", "PATCH", "/config", {"matriarch": {"failover": {"window": "wide"}}}),
    ("admin", "PUT", "/config", {"ttl": "long"}),
    ("admin", "POST", "/matriarch/history/unmasked", None),
    ("admin", "POST", "/matriarch/activity/end", {"session": "1@then"}),
    ("admin", "POST", "/failsafe", {}),
    ("admin", "POST", "/citus", {}),
    ("admin", "POST", "/mpp", {}),
    ("admin", "POST", "/matriarch/invitations", None),
    ("admin", "POST", "/sigterm", None),
]


def hash_of(build, password):
    return system.run([build / "matriarch", "hash-password"], input=password + "\r\n", check=True).stdout.strip()


@pytest.fixture(scope="module")
def node(build):
    dynamic = {"postgresql": {"parameters": {"archive_cleanup_command": "from the store", "work_mem": "5MB"}}}
    with Herd(build, size=1, scope="users", dynamic=dynamic) as herd:
        users = {f"the.{role}": {"role": role, "password": hash_of(build, PASSWORD + role)} for role in ROLES}
        herd.nodes[0].extra = {"restapi": {"authentication": dict(zip(("username", "password"), SECTION_USER))},
                               "matriarch": {"users": users, "lock_commands": True}}
        herd.start(90)
        yield herd.nodes[0]


def login(role):
    return f"the.{role}", (PASSWORD + role).encode()


def send(node, auth, method, path, body=None):
    return by_hand.send(node, method, path, auth, json=body)


def test_the_hash_is_scrypt(build):
    _, name, cost, salt, key = hash_of(build, PASSWORD).split("$")
    assert (name, cost) == ("scrypt", "ln=14,r=8,p=5")
    assert hashlib.scrypt(PASSWORD.encode(), salt=base64.b64decode(salt), n=1 << 14, r=8, p=5, dklen=33) == base64.b64decode(key)


def test_a_patch_replaces_another_spelling_of_its_parameter(node):
    for name, zone in (("TimeZone", "UTC"), ("timezone", "Europe/Berlin")):
        answer = send(node, SECTION_USER, "PATCH", "/config", {"postgresql": {"parameters": {name: zone}}})
        assert answer.status_code == 200, answer.text
        assert [key for key in answer.json()["postgresql"]["parameters"] if key.lower() == "timezone"] == [name]
        system.wait_until(lambda: node.query("SHOW timezone") == [(zone,)] and name in node.get("/config")[1], 10, f"the zone is {zone}")
    answer = send(node, SECTION_USER, "PATCH", "/config", {"postgresql": {"parameters": {"TimeZone": None}}})
    assert answer.status_code == 200 and "timezone" not in answer.text.lower(), answer.text


@pytest.mark.parametrize("parameters", [{"Work_Mem": None}, {"WORK_MEM": "5MB"}], ids=json.dumps)
def test_an_operator_changes_no_parameter_by_another_spelling(node, parameters):
    answer = send(node, login("operator"), "PATCH", "/config", {"pause": False, "postgresql": {"parameters": parameters}})
    assert answer.status_code == 403 and "work_mem" in node.get("/config")[1]


def test_an_operator_pauses_by_the_command_line_and_is_on_record(node):
    environment = os.environ | {"PATRONI_CTL_USERNAME": "the.operator", "PATRONI_CTL_PASSWORD": PASSWORD + "operator"}
    for words in (("pause", "--for", "1h", "--reason", "disks"), ("resume",)):
        node.herd.do(*words, "--wait", env=environment)
    node.herd.configure(**{"postgresql.parameters.work_mem": "6MB"})
    system.wait_until(lambda: "postgresql.parameters.work_mem=5MB -> 6MB" in node.herd.ctl("events", "--audit").stdout, 10, "the change is on record")
    events = [json.loads(line) for line in node.herd.ctl("events", "--audit", "--json").stdout.splitlines()]
    assert {event["kind"] for event in events} == {"api_request", "config_changed", "config_edited"}
    assert {"request": "PATCH /config", "from": "127.0.0.1", "user": "the.operator", "status": 200} in [event["details"] for event in events]
    assert '"user":"the.operator"' in node.log.read_text() and "sesam" not in node.log.read_text()


def test_wrong_passwords_keep_nobody_out_who_was_in(node):
    assert send(node, login("operator"), "POST", "/reload").status_code == 202
    with ThreadPoolExecutor(24) as pool:
        wrong = [pool.submit(send, node, ("the.operator", f"guess {i}"), "POST", "/reload") for i in range(24)]
        assert send(node, login("operator"), "POST", "/reload").status_code == 202
        assert node.is_leader()
    assert {one.result().status_code for one in wrong} == {401, 429}


def test_who_hangs_up_or_lacks_the_role_is_on_record_too(node):
    """Neither has logged in before: the connections break while their passwords are checked."""
    connections = [socket.create_connection((node.host, node.rest_port)) for _ in range(2)]
    for connection, (name, password) in zip(connections, (login("admin"), login("viewer"))):
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.sendall(b"POST /reload HTTP/1.1\r\nHost: x\r\nAuthorization: Basic %s\r\n\r\n" % base64.b64encode(name.encode() + b":" + password))
    assert node.is_leader()  # so the requests have been read
    for connection in connections:
        connection.close()
    for record in ("user=the.admin status=202", "user=the.viewer status=403"):
        system.wait_until(lambda: record in node.herd.ctl("events", "--audit").stdout, 30, lambda: f"{record}\n{node.tail()}")


@pytest.mark.parametrize("user, words", [
    ({"role": "boss", "password": "$scrypt$a$b$c"}, "viewer"), ({"role": "admin", "password": "in clear"}, "matriarch hash-password"),
    ({"role": "admin", "password": "$scrypt$a$b$c"}, "requires restapi.authentication")])
def test_a_user_that_cannot_work_is_named(build, user, words):
    with Herd(build, size=1) as herd:
        herd.nodes[0].extra = {"matriarch": {"users": {"anna": user}}}
        code, said = herd.nodes[0].run_to_its_end()
    assert code == 1 and words in said and "in clear" not in said, said


@pytest.mark.parametrize("change", [
    {"postgresql": {"parameters": {"Archive_Command": "id"}}}, {"postgresql": {"parameters_primary": {"session_preload_libraries": "x"}}},
    {"postgresql": {"recovery_conf": {"restore_command": "id"}}}, {"postgresql": {"callbacks": {"on_reload": "id"}}}, {"postgresql": {"bin_dir": "/tmp"}},
    {"postgresql": {"create_replica_methods": ["sh -c id"]}}, {"standby_cluster": {"create_replica_methods": ["id"]}},
    {"postgresql": {"mine": {"command": "id"}}}, {"standby_cluster": {"restore_command": "id"}}], ids=json.dumps)
def test_commands_are_kept_out_of_the_dynamic_configuration(node, change):
    answer = send(node, login("admin"), "PATCH", "/config", change)
    assert answer.status_code == 400 and "matriarch.lock_commands" in answer.text
    done = node.herd.ctl("edit-config", "--apply", "-", "--force", input=json.dumps(change))
    assert done.returncode == 1 and "matriarch.lock_commands" in done.stderr


def test_a_command_that_is_in_the_store_has_no_effect(node):
    assert "from the store" in send(node, SECTION_USER, "GET", "/config").text
    assert "from the store" not in (node.data / "postgresql.conf").read_text()
    assert "archive_cleanup_command has no effect" in node.log.read_text()
    assert "archive_cleanup_command has no effect" in node.herd.ctl("status").stdout


def test_a_reload_that_is_refused_shows(node):
    good = node.file.read_text()
    node.file.write_text(good.replace("role: viewer", "role: boss"))
    assert send(node, SECTION_USER, "POST", "/reload").status_code == 202
    system.wait_until(lambda: "reload_refused" in node.get("/matriarch/events")[1], 10, "an event tells")
    node.file.write_text(good)
    assert "refused a reload" in node.herd.ctl("status").stdout


@pytest.mark.parametrize("least, method, path, body", MATRIX, ids=[" ".join(row[:3]) for row in MATRIX])
def test_each_role_on_each_route(node, least, method, path, body):
    for stranger in (None, ("the.admin", login("viewer")[1]), ("nobody", SECTION_USER[1])):
        assert send(node, stranger, method, path, body).status_code == 401, stranger
    for role in ROLES[:ROLES.index(least)]:
        answer = send(node, login(role), method, path, body)
        assert answer.status_code == 403 and least in answer.text, role
    for allowed in (*map(login, ROLES[ROLES.index(least):]), *([SECTION_USER] if path != "/sigterm" else [])):
        assert send(node, allowed, method, path, body).status_code not in (401, 403, 429), allowed


@needs_root
def test_an_api_that_nothing_guards(build):
    with Herd(build, size=1, scope="open", networked=True) as herd:
        node = herd.nodes[0]
        change(node, "matriarch", insecure_api=None)
        herd.start(90)
        assert "can change this cluster" in node.log.read_text()
        refusal = send(node, None, "DELETE", "/restart")
        assert refusal.status_code == 403 and "matriarch.insecure_api: true" in refusal.text
        reload(node, "matriarch", insecure_api=True)
        system.wait_until(lambda: send(node, None, "DELETE", "/restart").status_code == 404, 10, "other hosts are let in")
        assert node.is_leader()
